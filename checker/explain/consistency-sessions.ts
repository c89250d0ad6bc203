/**
 * Tests the session guarantees of Terry et al. ("Session Guarantees for Weakly Consistent Replicated Data", PDIS 1994),
 * as Burckhardt defines them for a register ("Principles of Eventual Consistency", 2014, chapter 5). There is one order
 * of all changes, the arbitration order, and an operation sees the last change that is visible to it. The change that
 * an operation saw is the source of its observation. If the sources are known, each guarantee demands that certain
 * changes come before others. These demands are edges between changes, and the guarantee holds if the edges have no
 * cycle:
 *
 * - read your writes: a session's earlier changes come before the change that it sees, or are that change;
 * - monotonic reads: the changes that a session saw earlier come before the change that it sees, or are that change;
 * - monotonic writes: a session's changes are in the order of the session;
 * - writes follow reads: the changes that a session saw come before its next change.
 *
 * On a single register, some arbitration order always keeps the changes of each session in order, so monotonic writes
 * alone cannot be violated. Each of the other three guarantees is tested together with monotonic writes, because it
 * would be too weak alone. For example, a client writes 1, then 2, and then reads 1. If the arbitration order could put
 * 2 before 1, the client would have read its last write.
 *
 * Times are ignored: a client may see a change that another client made later, unless versions exclude it.
 *
 * A compare-and-set first sees a value and then changes it. No operation sees a later change of its own session. If a
 * value has several writers, a guarantee holds if it holds for at least one choice of sources. Only the likeliest choice
 * is tried. If that gives a cycle, the observations with a single possible source can prove that there always is one.
 * Refused compare-and-sets that do not return the value found, and pending changes that no operation saw, cannot violate
 * a guarantee.
 */

import type { KvValue } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import { isPending } from '../base/operation.ts'
import { observedValue, writtenValue } from '../engines/register/kv-facts.ts'

/** `unknown`: a budget ran out, or the guarantee is not defined for these operations. */
export type Answer = 'yes' | 'no' | 'unknown'

export interface Guarantees {
  /** A session never reads a value older than its own writes. */
  readonly readYourWrites: Answer
  /** A session never reads a value older than one it has already read. */
  readonly monotonicReads: Answer
  /** The changes of a session take effect in the order of the session. */
  readonly monotonicWrites: Answer
  /** The changes of a session take effect after the changes that the session had seen. */
  readonly writesFollowReads: Answer
}

/** The operations of one session in their order. Pending ones are separate, as later operations may overtake them. */
export interface SessionHistory {
  readonly answered: readonly RecordedOperation[]
  /** `after` is the number of operations in `answered` that came before the pending one. */
  readonly pending: readonly { readonly operation: RecordedOperation; readonly after: number }[]
}

/** An operation that changed the key, or the initial value, which comes before all changes. */
type Change = RecordedOperation | 'initial'
type Edge = readonly [earlier: Change, later: Change]
/** The change that an operation saw, if it saw a value and its source is settled. */
type Sources = ReadonlyMap<RecordedOperation, Change>
type Rule = (session: readonly RecordedOperation[], sources: Sources) => readonly Edge[]

export function sessionGuarantees(given: readonly SessionHistory[], initial: KvValue): Guarantees {
  const sessions = given.map(({ answered, pending }) => [
    ...answered.flatMap((each, place) => [...pendingAt(pending, place), each]),
    ...pendingAt(pending, answered.length),
  ])
  const operations = sessions.flat()
  const isOfRegister = operations.every(
    ({ input, output }) =>
      input.f !== 'append' && (input.f !== 'cas' || output === undefined || output.swapped !== undefined),
  )
  const candidates = isOfRegister ? sourcesIn(sessions, initial) : []
  // For a value that no operation wrote there is no source, so the guarantees are not defined.
  const isDefined = isOfRegister && candidates.every(([, sources]) => sources.length > 0)
  const settled = (those: typeof candidates) =>
    new Map(those.flatMap(([reader, [likely]]) => (likely === undefined ? [] : [[reader, likely]])))
  const likely = settled(candidates)
  const certain = settled(candidates.filter(([, { length }]) => length === 1))
  const decide = (rule: Rule): Answer => {
    const isPossible = (sources: Sources) =>
      isAcyclic(sessions.flatMap((session) => [...monotonicWrites(session, sources), ...rule(session, sources)]))
    if (!isDefined) return 'unknown'
    return isPossible(likely) ? 'yes' : isPossible(certain) ? 'unknown' : 'no'
  }
  return {
    readYourWrites: decide(readYourWrites),
    monotonicReads: decide(monotonicReads),
    monotonicWrites: decide(monotonicWrites),
    writesFollowReads: decide(writesFollowReads),
  }
}

function pendingAt(pending: SessionHistory['pending'], place: number): readonly RecordedOperation[] {
  return pending.flatMap(({ operation, after }) => (after === place ? [operation] : []))
}

/** Monotonic writes put all other changes of the session before its last one. */
const readYourWrites: Rule = (session, sources) => {
  let last: Change = 'initial'
  return session.flatMap((each): readonly Edge[] => {
    const source = sources.get(each)
    const edges: readonly Edge[] = source === undefined ? [] : [[last, source]]
    if (writtenValue(each) !== undefined && !isPending(each)) last = each
    return edges
  })
}

const monotonicReads: Rule = (session, sources) => {
  const seen = session.flatMap((each) => sources.get(each) ?? [])
  return seen.slice(1).map((source, place): Edge => [seen[place] ?? 'initial', source])
}

const monotonicWrites: Rule = (session) => {
  let last: Change = 'initial'
  return session.flatMap((change): readonly Edge[] => {
    if (writtenValue(change) === undefined) return []
    const edge: Edge = [last, change]
    // A pending change may take effect after later operations of its session.
    if (!isPending(change)) last = change
    return [edge]
  })
}

/**
 * A change that the session saw comes before its next own change. Monotonic writes, which is always tested too, then puts
 * it before the later ones.
 */
const writesFollowReads: Rule = (session, sources) => {
  const seen = new Set<Change>()
  return session.flatMap((each) => {
    const source = sources.get(each)
    if (source !== undefined) seen.add(source)
    if (writtenValue(each) === undefined) return []
    const edges = Array.from(seen, (earlier): Edge => [earlier, each])
    if (!isPending(each)) seen.clear()
    return edges
  })
}

/** The changes that each observation may have seen. The one that was called last before the observation comes first. */
function sourcesIn(
  sessions: readonly (readonly RecordedOperation[])[],
  initial: KvValue,
): readonly (readonly [reader: RecordedOperation, sources: readonly Change[]])[] {
  const placed = sessions.flatMap((session, own) => session.map((each, place) => ({ each, own, place })))
  const writers = Map.groupBy(placed, ({ each }) => writtenValue(each))
  return placed.flatMap(({ each: reader, own, place }) => {
    const value = observedValue(reader)
    if (value === undefined) return []
    // A returned version includes the operation's own change.
    const version = reader.output?.version && reader.output.version - (writtenValue(reader) === undefined ? 0 : 1)
    const changes = (writers.get(value) ?? []).flatMap((writer) => {
      const written = writer.each.output?.version
      const hasOtherVersion = version !== undefined && written !== undefined && written !== version
      const isOwnLater = writer.own === own && writer.place >= place
      return isOwnLater || hasOtherVersion ? [] : [writer.each]
    })
    const isLate = ({ call }: RecordedOperation) => Number(call > reader.return)
    const away = ({ call }: RecordedOperation) => Math.abs(reader.return - call)
    changes.sort((a, b) => isLate(a) - isLate(b) || away(a) - away(b))
    return [[reader, value === initial && (version ?? 0) === 0 ? [...changes, 'initial' as const] : changes] as const]
  })
}

/** Kahn's algorithm. No change may come before the initial value, and an edge from a change to itself is ignored. */
function isAcyclic(given: readonly Edge[]): boolean {
  const edges = given.filter(([earlier, later]) => earlier !== later)
  if (edges.some(([, later]) => later === 'initial')) return false
  const after = Map.groupBy(edges, ([earlier]) => earlier)
  const waits = new Map<Change, number>(edges.flat().map((change) => [change, 0]))
  for (const [, later] of edges) waits.set(later, (waits.get(later) ?? 0) + 1)
  const free = [...waits].flatMap(([change, left]) => (left === 0 ? [change] : []))
  for (const change of free) {
    for (const [, later] of after.get(change) ?? []) {
      const left = (waits.get(later) ?? 0) - 1
      waits.set(later, left)
      if (left === 0) free.push(later)
    }
  }
  return free.length === waits.size
}
