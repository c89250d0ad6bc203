/** The part of a node's log that its messages have shown. Indexes that are in no run are unknown. */
import type { RaftFacts } from '../../../cluster/interfaces/raft-facts.ts'

/** Consecutive entries of one term. The node may have compacted them into its snapshot. */
export interface Run {
  readonly from: number
  readonly to: number
  readonly term: number
  /** The node held these entries earlier, but its latest message does not confirm them. */
  readonly isOld?: boolean
}

export interface ShownLog {
  /** Ascending. */
  readonly runs: readonly Run[]
  /** The log has no entry after the last run. Only a request for a vote reveals that. */
  readonly isEnded: boolean
}

/** The entries that a request names, up to the index `upTo`. Stores send the term 0 or -1 for "no entry". */
export function namedRuns({ index, logTerm = 0, entries = [] }: RaftFacts, upTo = Number.POSITIVE_INFINITY): Run[] {
  if (index === undefined) return []
  const runs = [{ from: index, to: index, term: logTerm }]
  let end = index
  for (const [term, count] of entries) {
    runs.push({ from: end + 1, to: end + count, term })
    end += count
  }
  return merged(within(runs, 0, upTo).filter(({ term }) => term > 0))
}

interface Premises {
  /** The node has been the leader since it last showed entries. */
  readonly onlyAppended: boolean
  /** The term of the first new entry may have had several leaders, so it confirms no old entry. */
  readonly isTermShared: boolean
}

/**
 * Adds the entries that a node has just shown. Since its last stored message, it may have lost or replaced any suffix of
 * its log, unless it only appended as a leader. An earlier entry is confirmed if the new entries begin in its term or in
 * that of a confirmed entry after it: one leader made all entries of that term, in a row and on top of one log (Raft 5.3).
 * No entry is ever taken from the log of another node.
 */
export function withRuns(
  known: readonly Run[],
  shown: readonly Run[],
  { onlyAppended, isTermShared }: Premises,
): readonly Run[] {
  const [first, last] = [shown[0], shown.at(-1)]
  if (first === undefined || last === undefined) return known
  const start = known.find(
    ({ from, term, isOld }) => term === first.term && from <= first.from && !(isOld && isTermShared),
  )
  const from = start?.from ?? first.from
  const below = within(known, 0, from - 1).filter(({ term }) => term <= first.term)
  const above = within(known, last.to + 1, Number.POSITIVE_INFINITY).filter(({ term }) => term >= last.term)
  const isReplaced = shown.some((run) => within(known, run.from, run.to).some(({ term }) => term !== run.term))
  const isKept = onlyAppended && !isReplaced
  return merged([
    ...(isKept || (start && !start.isOld) ? below : below.map(asOld)),
    { ...first, from },
    ...shown.slice(1),
    ...(isKept ? above : isReplaced ? [] : above.map(asOld)),
  ])
}

export function within(runs: readonly Run[], from: number, to: number): Run[] {
  return runs
    .filter((run) => run.to >= from && run.from <= to)
    .map((run) =>
      run.from >= from && run.to <= to ? run : { ...run, from: Math.max(from, run.from), to: Math.min(to, run.to) },
    )
}

export function runAt(runs: readonly Run[], index: number): Run | undefined {
  return runs.find(({ from, to }) => from <= index && index <= to)
}

export function asOld(run: Run): Run {
  return run.isOld ? run : { ...run, isOld: true }
}

function merged(runs: readonly Run[]): Run[] {
  const joined: Run[] = []
  for (const run of runs) {
    const last = joined.at(-1)
    const continues = last?.term === run.term && last.to + 1 === run.from && last.isOld === run.isOld
    if (continues) joined[joined.length - 1] = { ...last, to: run.to }
    else joined.push(run)
  }
  return joined
}
