/** The chosen row of the message diagram in full: a message with its body, and its request or its replies. */

import { stackText } from '../../../cluster/interfaces/stacks.ts'
import { duration } from '../../format/figures.ts'
import { type Diagram, type Message, messageOf, messageWithId, type Row } from '../run/messages/message-rows.ts'
import { exact } from './explorer.tsx'

const repliesAtMost = 3
const lineLength = 44

/** The request of a reply, or the replies to a request. If no id or transport pairs them, the nearest that may fit. */
export function partnersOf(diagram: Diagram, message: Message): Message[] {
  const { messages } = diagram
  if (message.requestId !== undefined) return [messageWithId(diagram, message.requestId) ?? []].flat()
  const replies = messages.filter(({ requestId }) => requestId === message.id)
  if (replies.length > 0) return replies.slice(0, repliesAtMost)
  const nearest =
    messages.findLast((each) => mayRespond(message, each)) ?? messages.find((each) => mayRespond(each, message))
  return nearest ? [nearest] : []
}

function mayRespond(reply: Message, request: Message): boolean {
  if (reply.from !== request.to || reply.to !== request.from || reply.requestId !== undefined) return false
  const waitedUs = reply.sentUs - (request.receivedUs ?? Number.POSITIVE_INFINITY)
  return (
    waitedUs >= 0 &&
    waitedUs < 1e6 &&
    reply.type !== request.type &&
    reply.type === request.type.replace('-request', '-reply')
  )
}

function relationOf(partner: Message, message: Message): string {
  if (partner.id < message.id) return partner.id === message.requestId ? '↑ Its request' : '↑ The request before it'
  return partner.requestId === message.id ? '↓ Its reply' : '↓ The next reply'
}

interface DetailsProps {
  readonly selected: Row | undefined
  readonly partners: readonly Message[]
  onOpen(message: Message): void
}

export function MessageDetails({ selected, partners, onOpen }: DetailsProps) {
  const message = messageOf(selected)
  return (
    <aside class="message-details" aria-live="polite">
      {message && <MessageCard message={message} />}
      {selected && 'text' in selected && (
        <section>
          <h3>{`${('node' in selected && selected.node) || ''} ${selected.text}`}</h3>
          <p>At {exact(selected.timeUs)}. Choose a message to see its body.</p>
        </section>
      )}
      {partners.map((partner) => (
        <MessageCard key={partner.id} message={partner}>
          <button type="button" title="Go there (r)" onClick={() => onOpen(partner)}>
            {message && relationOf(partner, message)}
          </button>
        </MessageCard>
      ))}
      {message?.requestId !== undefined && partners.length === 0 && <p>Its request was not stored.</p>}
      <p class="keys">
        <kbd>↑</kbd> <kbd>↓</kbd> choose · <kbd>e</kbd> next election · <kbd>f</kbd> next fault · with <kbd>Shift</kbd>{' '}
        back · <kbd>r</kbd> reply · <kbd>h</kbd> heartbeats · <kbd>0</kbd> the failure
      </p>
    </aside>
  )
}

function MessageCard({ message, children }: { message: Message; children?: preact.ComponentChildren }) {
  const { from, to, type, text, path, status, body, isAbridged, sentUs, receivedUs, lost, duplicatesUs } = message
  const loss = lost === undefined ? 'not delivered' : `lost (${lost})`
  const fate = receivedUs === undefined ? loss : `arrived after ${duration(receivedUs - sentUs)}`
  return (
    <section data-type={type}>
      {children}
      <h3>
        {from} → {to} <span>{type}</span>
      </h3>
      <p>
        Sent at {exact(sentUs)}, {fate}
        {duplicatesUs?.map((timeUs) => `, and again after ${duration(timeUs - sentUs)}`)}.
      </p>
      {message.stack && <p class="stack">Sent from {stackText(message.stack)}.</p>}
      <pre>
        {path !== undefined && <b>{`${path}\n`}</b>}
        {status !== undefined && <b>{`HTTP ${status}\n`}</b>}
        {body !== undefined ? indented(body) : (path ?? status) === undefined && text}
      </pre>
      {isAbridged && <p>Long lists and strings were cut.</p>}
    </section>
  )
}

/** JSON in which short objects stay on one line, so that a list of entries reads like a table. */
function indented(value: unknown, indent = ''): string {
  const line = JSON.stringify(value)
  if (typeof value !== 'object' || value === null || indent.length + line.length <= lineLength) return line
  const inner = `${indent}  `
  const isList = Array.isArray(value)
  const items = Object.entries(value).map(
    ([name, item]) => `${inner}${isList ? '' : `${JSON.stringify(name)}: `}${indented(item, inner)}`,
  )
  return `${isList ? '[' : '{'}\n${items.join(',\n')}\n${indent}${isList ? ']' : '}'}`
}
