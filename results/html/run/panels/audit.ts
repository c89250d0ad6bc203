/** The report's panel on the audits of traces and of messages. */

import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import { type Html, html } from '../../../format/html.ts'
import { type Audited, hints, originOf, textOf, violations } from '../../../text/run/audit.ts'

export function auditPanel(audited: Audited): Html | undefined {
  const entries = [...violations(audited), ...hints(audited)]
  if (entries.length === 0) return undefined
  const isOfMessages = entries.some(({ lines }) => lines.some(({ to }) => to !== undefined))
  const quote = (line: QuotedLine): Html =>
    line.messageId === undefined
      ? html`<div class="mono">${textOf(line)}</div>`
      : html`<div class="mono"><a href="#message-${line.messageId}">${originOf(line)}</a> ${line.text}</div>`
  return html`<section class="panel" id="audit"><h2>${isOfMessages ? 'What the messages show' : 'What the nodes recorded'}</h2>${entries.map(
    ({ sentence, lines, advice }) =>
      html`<p>${sentence}</p>${lines.map(quote)}${advice.map((text) => html`<p>${text}</p>`)}`,
  )}</section>`
}
