/** The chosen message in full: its body, and its request or its replies. */

import { duration, timestamp } from '../../format/figures.ts'
import { type Diagram, type Message, messageWithId } from '../run/messages/message-rows.ts'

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
  readonly diagram: Diagram
  readonly message: Message
  onOpen(message: Message): void
}

export function MessageDetails({ diagram, message, onOpen }: DetailsProps) {
  const partners = partnersOf(diagram, message)
  return (
    <div class="message-details">
      <MessageCard message={message} />
      {partners.map((partner) => (
        <MessageCard key={partner.id} message={partner}>
          <button type="button" onClick={() => onOpen(partner)}>
            {relationOf(partner, message)}
          </button>
        </MessageCard>
      ))}
      {message.requestId !== undefined && partners.length === 0 && <p>Its request was not stored.</p>}
    </div>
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
        Sent at {timestamp(sentUs)}, {fate}
        {duplicatesUs?.map((timeUs) => `, and again after ${duration(timeUs - sentUs)}`)}.
      </p>
      <pre>
        {path !== undefined && <b>{`${path} `}</b>}
        {status !== undefined && <b>{`HTTP ${status} `}</b>}
        {body !== undefined ? <Json value={body} /> : (path ?? status) === undefined && text}
      </pre>
      {isAbridged && <p>Long lists and strings were cut.</p>}
    </section>
  )
}

/** JSON that wraps between its fields. Each item of a long list has its own line, so that entries read like a table. */
function Json({ value }: { value: unknown }) {
  const line = JSON.stringify(value)
  if (typeof value !== 'object' || value === null || line.length <= lineLength) return <>{line}</>
  const isList = Array.isArray(value)
  const items = Object.entries(value).map(([name, item], at, { length }) => (
    <span key={name} class={isList ? 'item' : 'field'}>
      {!isList && <i>{`${at === 0 ? '{' : ''}${JSON.stringify(name)}: `}</i>}
      <Json value={item} />
      {at < length - 1 ? ', ' : !isList && '}'}
    </span>
  ))
  return isList ? <>[{items}]</> : items
}
