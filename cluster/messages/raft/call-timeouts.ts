/**
 * Notices how long the nodes wait for a response, and for their leader. A caller that closes its connection at a timeout
 * cannot get a response that a scenario has held for longer. No verdict depends on these times.
 */
import type { NodeId } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import { termOf } from './positions.ts'
import type { RaftMessage } from './reader.ts'

/** A call whose caller closed the connection while its request or its response was on its way. */
export interface ClosedCall {
  readonly caller: NodeId
  readonly callee: NodeId
  /** The message that had not arrived. A `vote` was granted. */
  readonly pending: 'append' | 'ack' | 'vote'
  readonly sentUs: number
  readonly closedUs: number
}

export interface SeenTimeouts {
  readonly closedCalls: readonly ClosedCall[]
  /** The shortest time from a message of the leader to a candidacy of its receiver. Absent if no follower has stood. */
  readonly electionUs?: number
}

/** Only a long run has more. Its later scenarios then miss their aims without this explanation. */
const mostCalls = 10_000

export class CallTimeouts {
  readonly #closedCalls: ClosedCall[] = []
  /** When each follower last heard from a leader. */
  readonly #heard = new Map<NodeId, { readonly term: number; readonly timeUs: number }>()
  #electionUs = Number.POSITIVE_INFINITY

  /** `startUs` becomes time 0. */
  seen(startUs = 0): SeenTimeouts {
    const closedCalls = this.#closedCalls.map((call) => ({
      ...call,
      sentUs: call.sentUs - startUs,
      closedUs: call.closedUs - startUs,
    }))
    return { closedCalls, ...(Number.isFinite(this.#electionUs) && { electionUs: this.#electionUs }) }
  }

  /** A paused node has not read the messages that reached it, so its timer may expire at once. */
  observe(event: SystemEvent): void {
    if (event.type === 'node-resumed' || event.type === 'node-started') this.#heard.delete(event.node)
  }

  sent(message: RaftMessage): void {
    const { isYes, kind, request, wire } = message
    const term = termOf(message) ?? 0
    // Only an accepted message has certainly reset the election timer.
    if (isAck(message) && isYes !== false)
      this.#heard.set(wire.from, { term, timeUs: request?.deliveredUs ?? wire.sentUs })
    const heard = this.#heard.get(wire.from)
    // A request of an earlier election may have waited for its connection until now.
    const isCandidacy = kind === 'pre-vote' || (kind === 'vote' && term > (heard?.term ?? 0))
    if (heard === undefined || !isCandidacy) return
    this.#heard.delete(wire.from)
    this.#electionUs = Math.min(this.#electionUs, wire.sentUs - heard.timeUs)
  }

  abandoned(message: RaftMessage, closedUs: number): void {
    const { request, from, to, sentUs } = message.wire
    const pending = pendingOf(message)
    if (pending === undefined || this.#closedCalls.length >= mostCalls) return
    if (pending === 'append') this.#closedCalls.push({ caller: from, callee: to, pending, sentUs, closedUs })
    else if (request) this.#closedCalls.push({ caller: to, callee: from, pending, sentUs: request.sentUs, closedUs })
  }
}

function pendingOf(message: RaftMessage): ClosedCall['pending'] | undefined {
  const { isYes, kind } = message
  if (kind === 'append' || kind === 'heartbeat') return 'append'
  if (isYes === false) return undefined
  if (kind === 'vote-reply') return 'vote'
  return isAck(message) ? 'ack' : undefined
}

function isAck({ kind }: RaftMessage): boolean {
  return kind === 'append-reply' || kind === 'heartbeat-reply'
}
