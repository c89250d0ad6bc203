/** What the trace of a simulation shows of a message between nodes: its fate, and a brief description. */
import type { NodeId, NodeMessage, Unreachable } from '../../interfaces/system.ts'
import type { LogPosition, Message } from '../raft/message.ts'

/**
 * The fate of a message, with times in simulated microseconds. A duplicated message has two deliveries; one that a cut
 * link still holds has none yet.
 */
export interface Delivery {
  readonly sentUs: number
  /** When the message arrived; a paused node reads it later. Missing if the message was lost. */
  readonly receivedUs?: number
  /** Why the message was lost. The sender learns this cause, unless the weather has `dropped` the message. */
  readonly lost?: Unreachable | 'dropped'
  readonly from: NodeId
  readonly to: NodeId
  readonly message: Message
}

export function describedMessage({ message, ...delivery }: Delivery): NodeMessage {
  const { sentUs, receivedUs, lost, from, to } = delivery
  return {
    sentUs,
    ...(receivedUs === undefined ? {} : { receivedUs }),
    ...(lost === undefined ? {} : { lost }),
    from,
    to,
    type: message.type,
    term: message.term,
    text: describeMessage(message),
  }
}

/** For example `append 12..14 prev 11/3 commit 10`; `11/3` is index 11, term 3. */
export function describeMessage(message: Message): string {
  switch (message.type) {
    case 'append-request': {
      const { entries, prev, commit } = message
      return `${entries.length === 0 ? 'heartbeat' : `append ${range(entries.map(({ index }) => index))}`} prev ${place(prev)} commit ${commit}`
    }
    case 'append-reply':
      return message.ok
        ? `append ok match ${message.match}`
        : `append refused at ${message.refused} conflict ${place(message.conflict)}`
    case 'vote-request':
      return `${message.pre ? 'pre-vote' : 'vote'} for me? last ${place(message.last)}`
    case 'vote-reply':
      return `${message.pre ? 'pre-vote' : 'vote'} ${message.granted ? 'granted' : 'refused'}${message.isRemoved ? ': you were removed' : ''}`
    case 'snapshot-request':
      return `snapshot ${place(message.chunk)} chunk ${message.chunk.offset}${message.chunk.done ? ', the last' : ''}`
    case 'snapshot-reply':
      return `snapshot chunks ${message.received} commit ${message.match}`
    case 'timeout-now':
      return 'take over the leadership'
    default:
      return message satisfies never
  }
}

function place({ index, term }: LogPosition): string {
  return `${index}/${term}`
}

function range(indexes: readonly number[]): string {
  const [first, last] = [indexes[0], indexes.at(-1)]
  return first === last ? String(first) : `${first}..${last}`
}
