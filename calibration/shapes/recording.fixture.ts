/** Records the messages of the built-in store, in the words of the Raft paper. */

import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { WireListener, WireMessage } from '../../cluster/interfaces/wire.ts'
import { decodingTap } from '../../cluster/messages/decode/tap.ts'
import type { Message } from '../../cluster/raft-kv/raft/message.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { withChanges } from '../../controller/planning/inputs/read-plan.ts'
import { simulateHere } from '../../controller/run/simulate/simulate-here.ts'
import { storedPlan } from '../../controller/tests/fixtures/stored-plans.ts'

export type Body = Readonly<Record<string, unknown>>

export interface Recorded extends Pick<WireMessage, 'from' | 'to' | 'sentUs' | 'openedUs'> {
  readonly type: string
  readonly body: Body
  readonly group: number
  /** The request that a reply responds to. */
  readonly request: Recorded | undefined
  deliveredUs?: number
}

export interface Recording {
  readonly messages: readonly Recorded[]
  readonly events: readonly SystemEvent[]
}

export async function record(seed: number, { bug = '', group = 0 } = {}): Promise<Recording> {
  const stored = storedPlan(`shapes/${seed}`)
  const plan = bug === '' ? stored : withChanges(stored, { ...bugs[bug]?.reproduction.options, bug })
  const messages = new Map<WireMessage, Recorded>()
  const unanswered: WireMessage[] = []
  let lastUs = 0
  // Distinct times keep the order of the messages.
  const tick = (timeUs: number): number => (lastUs = Math.max(timeUs, lastUs + 0.01))
  const listener: WireListener = {
    sent(wire) {
      const at = unanswered.findLastIndex((request) => answers(wire.body as Message, request.body as Message))
      const [asked] = at < 0 ? [] : unanswered.splice(at, 1)
      const request = asked && messages.get(asked)
      messages.set(wire, { ...wire, ...translated(wire.body as Message), sentUs: tick(wire.sentUs), group, request })
    },
    delivered(wire, timeUs) {
      const message = messages.get(wire)
      if (message) message.deliveredUs ??= tick(timeUs)
      if ((wire.body as Message).type.endsWith('request')) unanswered.push(wire)
    },
    gap: () => undefined,
  }
  const { events, startUs } = await simulateHere(plan, { wire: { listener, tap: decodingTap(listener) } })
  return {
    messages: [...messages.values()],
    events: events.map((each) => ({ ...each, timeUs: each.timeUs + startUs })),
  }
}

function answers(reply: Message, request: Message): boolean {
  if (reply.from !== request.to || reply.to !== request.from) return false
  if (reply.type === 'vote-reply')
    return (
      request.type === 'vote-request' && request.pre === reply.pre && (!reply.granted || request.term === reply.term)
    )
  if (reply.type === 'snapshot-reply') return request.type === 'snapshot-request'
  if (reply.type !== 'append-reply' || request.type !== 'append-request') return false
  if (request.term !== reply.term) return request.term < reply.term && !reply.ok && reply.refused === request.prev.index
  if (request.round !== reply.round) return false
  return reply.ok ? reply.match === request.prev.index + request.entries.length : reply.refused === request.prev.index
}

function translated(message: Message): Pick<Recorded, 'type' | 'body'> {
  const as = (type: string, fields: Body = {}) => ({ type, body: { term: message.term, ...fields } })
  switch (message.type) {
    case 'vote-request':
      return as(message.pre ? 'PreVote' : 'RequestVote', {
        lastLogIndex: message.last.index,
        lastLogTerm: message.last.term,
      })
    case 'vote-reply':
      return as(message.pre ? 'PreVoteReply' : 'RequestVoteReply', { voteGranted: message.granted })
    case 'append-request':
      return as('AppendEntries', {
        prevLogIndex: message.prev.index,
        prevLogTerm: message.prev.term,
        entries: message.entries.map(({ term, index }) => ({ term, command: { op: 'read', key: `k${index}` } })),
        leaderCommit: message.commit,
      })
    case 'append-reply':
      return as(
        'AppendEntriesReply',
        message.ok ? { success: true, matchIndex: message.match } : { success: false, rejectedIndex: message.refused },
      )
    case 'snapshot-request':
      return as('InstallSnapshot', {
        lastIncludedIndex: message.chunk.index,
        lastIncludedTerm: message.chunk.term,
        data: { k1: 1, k2: 2 },
      })
    case 'snapshot-reply':
      return as('InstallSnapshotReply', { matchIndex: message.match })
    default:
      return as('TimeoutNow')
  }
}
