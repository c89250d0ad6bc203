/** Describes a message of Raft in one line, for diagrams. `11/3` is index 11, term 3. */

import type { RaftFacts } from '../../interfaces/raft-facts.ts'
import { entryCount, raftFacts } from './facts.ts'
import type { RaftMessage } from './reader.ts'

export interface RaftDescription {
  /** `vote-request`, `append-reply` … */
  readonly type: string
  readonly raft: RaftFacts
  readonly term?: number
  /** An append without entries, or a reply that is known to accept one. */
  readonly isHeartbeat?: boolean
}

/** `undefined` for a message that is not one of Raft. */
export function describeRaft(message: RaftMessage): RaftDescription | undefined {
  const { kind, fields, request, isYes } = message
  if (kind === 'other') return undefined
  const type = `${kind.replace('pre-', '')}${kind.endsWith('-reply') ? '' : '-request'}`
  const term = fields.term ?? request?.fields.term
  const isHeartbeat = isBeat(message) || (isYes !== false && request !== undefined && isBeat(request))
  return { type, raft: raftFacts(message), ...(term !== undefined && { term }), ...(isHeartbeat && { isHeartbeat }) }
}

function isBeat({ kind, entryTerms, isYes }: RaftMessage): boolean {
  return (
    kind === 'heartbeat' ||
    (kind === 'heartbeat-reply' && isYes !== false) ||
    (kind === 'append' && entryTerms.length === 0)
  )
}

/** `append 12..14 prev 11/3 commit 10` */
export function raftText(facts: RaftFacts): string {
  const { kind, isYes, index, logTerm, commit } = facts
  const answer = (yes: string): string => (isYes === undefined ? 'reply' : isYes ? yes : 'refused')
  switch (kind) {
    case 'pre-vote':
    case 'vote':
      return `${kind} for me?${position('last', index, logTerm)}`
    case 'pre-vote-reply':
      return `pre-vote ${answer('granted')}`
    case 'vote-reply':
      return `vote ${answer('granted')}`
    case 'append':
    case 'heartbeat': {
      const [first, count] = [(index ?? 0) + 1, entryCount(facts)]
      const range = index === undefined ? `of ${count}` : `${first}${count > 1 ? `..${first + count - 1}` : ''}`
      const unit = index === undefined ? (count === 1 ? ' entry' : ' entries') : ''
      const what = count === 0 ? 'heartbeat' : `append ${range}${unit}`
      return `${what}${position('prev', index, logTerm)}${position('commit', commit)}`
    }
    case 'append-reply':
      return `append ${answer('ok')}${position(isYes ? 'match' : 'at', index)}`
    case 'snapshot':
      return `snapshot${position('up to', index, logTerm)}`
    case 'snapshot-reply':
      return `snapshot reply${position('match', index)}`
    default:
      return `heartbeat ${answer('ok')}`
  }
}

function position(name: string, index: number | undefined, term?: number): string {
  return index === undefined ? '' : ` ${name} ${index}${term === undefined ? '' : `/${term}`}`
}
