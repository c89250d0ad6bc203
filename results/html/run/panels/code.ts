/** The frames of a stack, each with its excerpt if there is one. It runs in `serve` and in the browser. */
import { type Stack, sourceText } from '../../../../cluster/interfaces/stacks.ts'
import { type Html, html } from '../../../format/html.ts'
import type { Excerpts } from '../../../headline/code.ts'

export function drawFrames(stack: Stack, excerpts: Excerpts = {}): Html {
  const frames = stack.map((frame, at) => {
    const lines = (excerpts[sourceText(frame)] ?? []).map(
      ({ number, text }) =>
        html`<div${number === frame.line ? html` aria-current="true"` : undefined}><i>${number}</i><code>${text}</code></div>`,
    )
    return html`<li><p>${at > 0 ? '← ' : ''}<b>${frame.name}</b> ${frame.file}:${frame.line}</p>${lines}</li>`
  })
  return html`<ol class="frames">${frames}</ol>`
}
