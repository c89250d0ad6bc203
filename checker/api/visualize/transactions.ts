/**
 * Draws a cycle of transactions from top to bottom: a box for each, and arrows that say why it must come before the next
 * one. The last arrow leads back to the first box. Plain HTML, so that long reasons wrap on a phone.
 */
import type { Arrow } from '../../base/object-model.ts'
import { type Html, html } from './html.ts'
import type { Row } from './picture.ts'

/** The arrows refer to transactions by their places in the core, and each begins where the one before it ends. */
export function transactionsPicture(core: readonly Row[], arrows: readonly Arrow[]): Html {
  const first = arrows.findIndex(({ from }) => arrows.every((other) => from <= other.from))
  const steps = [...arrows.slice(first), ...arrows.slice(0, first)].map(({ from, text: reason }, place) => {
    const { name = '', text = '' } = core[from] ?? {}
    return html`<div class="transaction"><span class="op-number">${from + 1}</span> <b>${name}</b> <code>${text}</code></div>
<div class="edge${place === arrows.length - 1 ? ' closing' : ''}">${reason}</div>`
  })
  return html`<h3>The dependency cycle</h3>
<p class="note">Each arrow points to a transaction that must come later. No order can satisfy a cycle.</p>
<figure class="cycle"><div class="back" style="grid-row:1/span ${arrows.length * 2}"></div>${steps}</figure>`
}
