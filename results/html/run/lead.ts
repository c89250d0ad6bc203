/** What follows the title on the page of a run or a finding. */

import { type Html, html } from '../../format/html.ts'
import type { ClueLine } from '../../headline/clues.ts'
import { testLines } from '../../headline/exposing-test.ts'
import type { Headline } from '../../headline/headline.ts'
import { trailPanel } from './panels/trail.ts'

export function leadOf({ test, example, cause, isCircumstantial, trail }: Omit<Headline, 'title'>): Html {
  // Without a trail, the label must say how much the sentences prove.
  const label = trail.length > 0 ? 'Facts.' : isCircumstantial ? 'Clues, but no proven cause.' : 'Cause.'
  return html`${testLines(test).map((line) => html`<p class="lead" id="test">${line}</p>`)}<p class="lead">${example}</p>
${cause === '' ? undefined : html`<p class="lead" id="cause"><b>${label}</b> ${cause}</p>`}`
}

/** The faults, the trail, and what the nodes printed. `report` is the address of the page with the diagram. Without it, messages have no links. */
export function quotesOf(
  { advice, clues, faults, output, trail }: Omit<Headline, 'title'>,
  report: string | undefined,
): Html {
  const items = [...clues, ...advice.map((text): ClueLine => ({ text }))].map(({ text, messageId }) =>
    messageId === undefined || report === undefined
      ? html`<li>${text}</li>`
      : html`<li><a href="${report}#message-${messageId}">${text}</a></li>`,
  )
  return html`${preformatted(faults)}${trailPanel(trail, report)}
${items.length === 0 ? undefined : html`<ul class="output clues" id="clues">${items}</ul>`}
${preformatted(output)}`
}

function preformatted(lines: readonly string[]): Html | undefined {
  return lines.length === 0 ? undefined : html`<pre class="output">${lines.map((line) => html`${line}\n`)}</pre>`
}
