/** Turns what the tape and the events have recorded into the rows of a trail. */
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { FileCall, Instant, TapedMessage, TracedWrite } from '../../../../cluster/interfaces/tape.ts'
import type { CallRow, MessageRow, NodeEvent, Row, Subject } from '../../../store/trail.ts'
import type { Records } from '../../records/records.ts'
import { mentions } from './finder.ts'
import { after, before, type RunData, type Window } from './messages.ts'
import { printable, quoteBriefly, quoteBytes, quoteMessage } from './quote.ts'

/** A view before it is cut to the screen. */
export interface Draft {
  readonly subject: Subject
  /** The most direct facts about the subject come first, and the last ones are cut first. */
  readonly rows: readonly (Placed | undefined)[]
}

export interface Placed {
  readonly at: Instant
  readonly row: Row
}

type Extras = Partial<Pick<MessageRow, 'remark' | 'text'>>

export function sentRow(data: RunData, message: TapedMessage | undefined, extras: Extras = {}): Placed | undefined {
  if (message === undefined) return undefined
  const { from: node, to: peer, sent: at, received, stack } = message
  const fate = received
    ? { peerUs: received.timeUs }
    : data.messages.mayHaveArrived(message) && { isFateUnknown: true as const }
  const content = { ...contentOf(message, data), ...fate, ...extras }
  return { at, row: { type: 'sent', timeUs: at.timeUs, node, peer, ...content, ...(stack && { stack }) } }
}

export function receivedRow(data: RunData, message: TapedMessage | undefined, extras: Extras = {}): Placed | undefined {
  if (message?.received === undefined) return undefined
  const { from: peer, to: node, sent, received: at } = message
  const content = { ...contentOf(message, data), peerUs: sent.timeUs, ...extras }
  return { at, row: { type: 'received', timeUs: at.timeUs, node, peer, ...content } }
}

/** The last message of Raft that the node of a row had read by then. */
export function lastInputRow(data: RunData, { at, row }: Placed): Placed | undefined {
  const inputs = row.type === 'damage' ? [] : data.messages.inputsOf(row.node, { to: at })
  return receivedRow(
    data,
    inputs.findLast(({ raft }) => raft),
  )
}

/** The message is called the first of its term only if no earlier one can be missing. */
export function leaderRow(data: RunData, first: TapedMessage | undefined): Placed | undefined {
  const isFirst = first?.term !== undefined && data.messages.tape.isComplete(-Infinity, first.sent.timeUs)
  return sentRow(data, first && { ...first, stack: undefined }, isFirst ? { remark: { type: 'first-of-term' } } : {})
}

export function callRow(call: FileCall | TracedWrite, extras: Pick<CallRow, 'removesValue'> = {}): Placed {
  const { at, node, path, type } = call
  const stack = 'stack' in call && call.stack
  const content = { call: type, path: pathText(path), ...detailsOf(call), ...extras }
  return { at, row: { type: 'call', timeUs: at.timeUs, node, ...content, ...(stack && { stack }) } }
}

export function pathText(path: string): string {
  return printable(path, 200).split('/').slice(-2).join('/')
}

/** What the tester did to a node or saw of its process, the latest first. */
export function eventRows({ events, stacks }: Records, node: string, { from, to }: Window): Placed[] {
  const fromUs = from?.timeUs ?? -Infinity
  const own = events.filter((each) => 'node' in each && each.node === node && each.type !== 'trace')
  const deathsUs = own.flatMap(({ timeUs, type }) => (type === 'node-dead' ? timeUs : []))
  return own
    .filter(({ timeUs }) => fromUs <= timeUs && timeUs <= to.timeUs)
    .flatMap((each): Placed[] => {
      const { timeUs, type } = each
      if (each.type === 'disk-hit') {
        const { order, stack } = stacks?.ofHit(each) ?? {}
        const row = { ...each, file: pathText(each.file), ...(stack && { stack }) }
        return [{ at: order === undefined ? after(timeUs) : { timeUs, order }, row }]
      }
      const event = nodeEventOf(each, own)
      // Events have no order on the tape. A node works before it stops, and after it starts.
      const at = type === 'node-paused' || deathsUs.includes(timeUs) ? after(timeUs) : before(timeUs)
      return event ? [{ at, row: { type: 'event', timeUs, node, event } }] : []
    })
    .reverse()
}

export function isDeath({ row }: Placed): boolean {
  return row.type === 'event' && row.event.type === 'node-dead'
}

function contentOf(
  message: TapedMessage,
  { focus, messages }: RunData,
): Pick<MessageRow, 'messageId' | 'text' | 'answers'> {
  const request = messages.requestOf(message)
  const answers = request && {
    text: printable(quoteBriefly(request), 60),
    sentUs: request.sent.timeUs,
    ...(request.isDelayed && { isDelayed: true as const }),
  }
  return {
    messageId: message.id,
    text: quoteMessage(message, (json) => mentions(json, focus?.value ?? null)),
    ...(answers && { answers }),
  }
}

function detailsOf(call: FileCall | TracedWrite): Pick<CallRow, 'offset' | 'size' | 'text'> {
  switch (call.type) {
    case 'write':
      if ('size' in call) return { size: call.size, text: quoteBytes(call.bytes) }
      return { offset: call.offset, size: call.bytes.length, text: quoteBytes(call.bytes) }
    case 'truncate':
      return { size: call.size }
    case 'rename':
      return { text: pathText(call.to) }
    case 'error':
      return { text: `${call.code} from ${call.call}` }
    default:
      return {}
  }
}

function nodeEventOf(event: SystemEvent, all: readonly SystemEvent[]): NodeEvent | undefined {
  switch (event.type) {
    case 'node-dead': {
      const { type, cause, how, wanted, lostBytes } = event
      const previous = all
        .slice(0, all.indexOf(event))
        .findLast((each) => (each.type === 'node-dead' || each.type === 'node-started') && each.node === event.node)
      return {
        type,
        how: printable(how, 80),
        wanted,
        ...(cause === 'runaway' && { cause }),
        ...(lostBytes !== undefined && { lostBytes }),
        ...(previous?.type === 'node-dead' && { wasDown: true }),
      }
    }
    case 'member':
      return { ...event, why: printable(event.why, 80) }
    case 'node-started':
    case 'node-wiped':
    case 'node-paused':
    case 'node-resumed':
    case 'clock-set':
    case 'clock-reset':
    case 'leadership-transferred':
      return event
    default:
      return undefined
  }
}
