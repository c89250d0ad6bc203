/** Reduces a message of Raft to the facts that are stored with it. */
import type { RaftFacts } from '../../interfaces/raft-facts.ts'
import type { RaftMessage } from './reader.ts'

export function raftFacts(message: RaftMessage): RaftFacts {
  const { kind, fields, isYes } = message
  switch (kind) {
    case 'pre-vote':
    case 'vote':
      return { kind, index: fields.lastIndex, logTerm: fields.lastTerm }
    case 'append':
    case 'heartbeat':
      return {
        kind,
        index: fields.prevIndex,
        logTerm: fields.prevTerm,
        entries: runsOf(message),
        commit: fields.commit,
      }
    case 'append-reply':
      return { kind, isYes, index: isYes ? fields.match : fields.refusedIndex }
    case 'snapshot':
      return { kind, index: fields.snapshotIndex, logTerm: fields.snapshotTerm }
    case 'snapshot-reply':
      return { kind, isYes, index: fields.match }
    default:
      return { kind, isYes }
  }
}

export function entryCount({ entries = [] }: RaftFacts): number {
  return entries.reduce((sum, [, count]) => sum + count, 0)
}

/** The number of entries that a follower surely stores. A heartbeat may carry a placeholder. */
export function realEntries({ entryTerms, fields: { entries = [] }, firstTerm }: RaftMessage): number {
  if (entryTerms.length === 1 && /beat/i.test(typeOfEntry(entries[0]))) return 0
  const unknown = entryTerms.findIndex((term) => term === undefined || term < firstTerm)
  return unknown < 0 ? entryTerms.length : unknown
}

/** In an array, any word may be the type. */
export function typeOfEntry(entry: unknown): string {
  if (Array.isArray(entry))
    return entry.filter((item) => typeof item === 'string' && /^[a-z_-]+$/i.test(item)).join(' ')
  if (typeof entry !== 'object' || entry === null) return ''
  const { kind, type, Type, entryType, entry_type } = entry as Readonly<Record<string, unknown>>
  const name = kind ?? type ?? Type ?? entryType ?? entry_type
  return typeof name === 'string' ? name : ''
}

function runsOf(message: RaftMessage): RaftFacts['entries'] {
  const { entryTerms } = message
  if (entryTerms.length === 0) return undefined
  const real = realEntries(message)
  const runs: [number, number][] = []
  for (let at = 0; at < entryTerms.length; at++) {
    const term = at < real ? (entryTerms[at] ?? 0) : 0
    const run = runs.at(-1)
    if (run?.[0] === term) run[1]++
    else runs.push([term, 1])
  }
  return runs
}
