/** Releases up to 0.2.0 stored what a message of Raft says only as a line of text. This reads the facts back from it. */
import { isObject } from '../../../cluster/base/schema.ts'
import type { MessageKind } from '../../../cluster/interfaces/audit-settings.ts'
import type { RaftFacts } from '../../../cluster/interfaces/raft-facts.ts'
import type { NodeMessage } from '../../../cluster/interfaces/system.ts'

const kinds: readonly (readonly [MessageKind, RegExp])[] = [
  ['pre-vote', /^pre-vote for me/],
  ['vote', /^vote for me/],
  ['pre-vote-reply', /^pre-vote /],
  ['vote-reply', /^vote /],
  ['append', /^(append \d|heartbeat prev \S+\/)/],
  ['append-reply', /^append /],
  ['snapshot', /^snapshot (up to|\d)/],
]

export function migratedMessage(message: NodeMessage): NodeMessage {
  const { raft, term, text } = message
  const kind = raft || term === undefined ? undefined : kinds.find(([, pattern]) => pattern.test(text))?.[0]
  if (kind === undefined) return message
  const [index, logTerm] = numbersIn(text, /\b(?:last|prev|match|at|up to|snapshot) (-?\d+)(?:\/(-?\d+))?/)
  const [first, last = first] = numbersIn(text, /^append (\d+)(?:\.\.(\d+))?/)
  const [commit] = numbersIn(text, / commit (-?\d+)/)
  const isYes = / (ok|granted)/.test(text) || (text.includes(' refused') ? false : undefined)
  const entries = first === undefined || last === undefined ? undefined : entriesOf(message, last - first + 1, logTerm)
  return { ...message, raft: { kind, isYes, index, logTerm, entries, commit } }
}

function numbersIn(text: string, pattern: RegExp): (number | undefined)[] {
  return (pattern.exec(text) ?? []).slice(1).map((digits) => (digits === undefined ? undefined : Number(digits)))
}

/** The line lacks the terms of the entries. The body may have them, and after an entry of the leader's term come no others. */
function entriesOf({ body, term = 0 }: NodeMessage, count: number, prevTerm?: number): RaftFacts['entries'] {
  const listed: unknown[] = isObject(body) && Array.isArray(body.entries) ? body.entries : []
  const terms = listed.flatMap((entry) => (isObject(entry) && typeof entry.term === 'number' ? entry.term : []))
  return terms.length === count ? terms.map((each) => [each, 1]) : [[prevTerm === term ? term : 0, count]]
}
