/** The trail of a failure on a page. Each row links to its message or its moment, and so does a cell with a message. */
import { stackText } from '../../../../cluster/interfaces/stacks.ts'
import { timeFragment } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import { type ShownView, shownTrail, type TrailPart } from '../../../headline/trail.ts'
import type { Row, Trail } from '../../../store/trail.ts'

/** `report` is the address of the page with the diagram. Without it, the trail has no links. */
export function trailPanel(trail: Trail, report: string | undefined): Html | undefined {
  const linked: Linked = ({ text, messageId }) =>
    messageId === undefined || report === undefined ? text : html`<a href="${report}#message-${messageId}">${text}</a>`
  const views = shownTrail(trail).map(
    (view, at) =>
      html`<h2>${view.heading}</h2>${tableOf(view, linked)}${rowsOf(view, trail[at]?.rows ?? [], report)}\n`,
  )
  return views.length === 0 ? undefined : html`<div class="trail">${views}</div>`
}

type Linked = (part: TrailPart) => Html | string

const legend = html`<p class="note"><code>-</code> had not happened by then<br><code>?</code> not visible<br><code>n/a</code> does not apply<span class="narrow-only"><br>A wide table scrolls sideways.</span></p>`

function tableOf({ table: [names, ...copies] }: ShownView, linked: Linked): Html | undefined {
  if (names === undefined) return undefined
  const head = names.map(({ text }) => html`<th scope="col">${text || 'node'}</th>`)
  const body = copies.map(
    ([node, ...cells]) =>
      html`<tr><th scope="row">${node?.text}</th>${cells.map((cell) => html`<td>${linked(cell)}</td>`)}</tr>`,
  )
  return html`<div class="copies"><div class="wide" tabindex="0"><table><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table></div>${legend}</div>`
}

/** A row shows at most two frames, and has its whole stack in a tooltip. */
function rowsOf({ rows }: ShownView, stored: readonly Row[], report: string | undefined): Html | undefined {
  const items = rows.map(({ time, text, source, messageId }, at) => {
    const { timeUs = 0, stack = [] } = stored[at] ?? {}
    const row = html`<time>${time}</time> <div><span>${text}</span>${source && html` <small title="${stackText(stack)}"><span>${source}</span></small>`}</div>`
    const fragment = messageId === undefined ? timeFragment(timeUs) : `#message-${messageId}`
    return report === undefined
      ? html`<li><div>${row}</div></li>`
      : html`<li><a href="${report}${fragment}" draggable="false">${row}</a></li>`
  })
  return items.length === 0 ? undefined : html`<ol>${items}</ol>`
}
