/** What follows the title on the page of a run or a finding. */

import { type Html, html } from '../../format/html.ts'
import type { Headline } from '../../headline/headline.ts'
import { trailPanel } from './panels/trail.ts'

/** `report` is the address of the page with the diagram. Without it, the quoted messages have no links. */
export function leadOf(headline: Omit<Headline, 'title'>, report: string | undefined): Html {
  const { example, cause, clues, isCircumstantial, output, trail } = headline
  // Older releases, which had no trail, also named events that were only near in time.
  const label = trail.length > 0 ? 'Facts.' : isCircumstantial ? 'Clues, but no proven cause.' : 'Cause.'
  const items = clues.map(({ text, messageId }) =>
    messageId === undefined || report === undefined
      ? html`<li>${text}</li>`
      : html`<li><a href="${report}#message-${messageId}">${text}</a></li>`,
  )
  return html`<p class="lead">${example}</p>
${cause === '' ? undefined : html`<p class="lead" id="cause"><b>${label}</b> ${cause}</p>`}
${items.length === 0 ? undefined : html`<ul class="output clues" id="clues">${items}</ul>`}
${trailPanel(trail, report)}
${output.length === 0 ? undefined : html`<pre class="output">${output.map((line) => html`${line}\n`)}</pre>`}`
}
