/**
 * Tests an anomaly against its own run. Suppose that all writes whose values were read got the response `OK`, and that
 * some others got `ERR dropped`. If the history is legal without those, the definition probably takes a refusal for a
 * success. If it is still illegal, the remaining anomalies are the store's.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Outcome } from '../../../../results/store/outcome.ts'
import { contradicts, hasMarks, kindOf, type Mark, marksOf } from './kinds.ts'
import type { Sample } from './samples.ts'

type Verdict = Pick<Outcome, 'verdict' | 'checker' | 'counts'>

/** Divides the responses to one operation. */
export interface Split {
  readonly all: readonly Sample[]
  /** The responses that seem to be no successes. */
  readonly suspects: readonly Sample[]
  /** Only the other responses have all of these. Empty if no condition is known. */
  readonly marks: readonly Mark[]
}

export interface Misread {
  readonly splits: readonly Split[]
  /** The result of `decide` without the suspect responses, if that is still `illegal`. Otherwise `unknown`. */
  readonly verdict: Verdict
}

type Decide = (events: readonly HistoryEvent[]) => Verdict

/** Fewer successes do not show which of their parts vary. */
const minSuccesses = 5
/** A kind of response is a success if its changes are read at least this often, relative to the usual kind. */
const reliableShare = 0.75
/** HTTP defines this status as "accepted, but not done yet". */
const accepted = 202
/** Each try checks the history again. */
const maxTriedKinds = 3

/** `history` is illegal. */
export function misreadIn(
  samples: readonly Sample[],
  history: readonly HistoryEvent[],
  decide: Decide,
): Misread | undefined {
  const byOperation = [...Map.groupBy(samples, ({ f }) => f).values()]
  const unseen = withSameKinds(
    byOperation.map((all) =>
      splitBy(
        all.filter(({ isSeen }) => isSeen),
        all,
      ),
    ),
  )
  const rest = suspectsIn(unseen).length > 0 ? decide(without(history, suspectsIn(unseen))) : undefined
  if (rest && rest.verdict !== 'illegal') return { splits: unseen, verdict: undecided(rest) }

  // These readings have weaker evidence, so they count only if they explain all anomalies.
  const unconfirmed = withSameKinds(byOperation.map((all) => splitBy(confirmedIn(all), all)))
  const indeterminate = suspectsIn(unconfirmed)
  const ranked = Array.from({ length: maxTriedKinds }, (_, rank) => unconfirmed.map((each) => splitByKind(each, rank)))
  const keyOf = (splits: readonly Split[]): string =>
    suspectsIn(splits)
      .map(({ operation }) => operation.invocation.index)
      .join()
  const tried = new Set(['', keyOf(unseen)])
  for (const splits of [unconfirmed, ...ranked.map(withSameKinds)]) {
    if (tried.has(keyOf(splits))) continue
    tried.add(keyOf(splits))
    const verdict = decide(without(history, indeterminate, suspectsIn(splits)))
    if (verdict.verdict !== 'valid') continue
    // The trusted kind must have had an effect. If no delete works, the response for an absent key is no better one.
    const changes = splits.flatMap(({ all, suspects }) =>
      suspects.length > 0 ? all.filter((each) => each.claimsChange) : [],
    )
    const hasEffect =
      changes.some(({ isSeen }) => isSeen) ||
      decide(without(history, indeterminate, [...suspectsIn(splits), ...changes])).verdict !== 'valid'
    if (hasEffect) return { splits, verdict: undecided(verdict) }
  }
  return rest && { splits: unseen, verdict: rest }
}

export function suspectsIn(splits: readonly Split[]): Sample[] {
  return splits.flatMap(({ suspects }) => suspects)
}

function splitBy(successes: readonly Sample[], all: readonly Sample[], atLeast = minSuccesses): Split {
  if (successes.length < atLeast) return { all, suspects: [], marks: [] }
  const changes = all.filter(({ claimsChange }) => claimsChange)
  const ofChanges = marksOf(successes, changes)
  const others = Map.groupBy(
    changes.filter((each) => !hasMarks(each, ofChanges)),
    kindOf,
  )
  const suspects = [...others.values()].filter((kind) => !isAboutAbsentKeys(kind, changes)).flat()
  return splitOff(suspects, all)
}

/** A condition must also accept the other results, such as a compare-and-set that has found another value. */
function splitOff(suspects: readonly Sample[], all: readonly Sample[]): Split {
  const excluded = new Set(suspects)
  const trusted = all.filter((each) => !excluded.has(each))
  // If no other read has found a key absent, the suspect response may be the one that says so.
  const results = new Set(trusted.map(({ result }) => result))
  const isClear =
    suspects.length > 0 && suspects.every(({ result }) => (result !== null && result !== false) || results.has(result))
  return { all, suspects, marks: isClear ? marksOf(trusted, all) : [] }
}

/** The response with which a store refuses writes is no result of a delete or a read either. */
function withSameKinds(splits: readonly Split[]): readonly Split[] {
  const outlines = new Set(suspectsIn(splits).map(({ outline }) => outline))
  if (outlines.size === 0) return splits
  const kinds = new Set(suspectsIn(splits).map(kindOf))
  for (const { all, suspects } of splits.filter((each) => each.suspects.length > 0)) {
    const excluded = new Set(suspects)
    for (const each of all) if (each.claimsChange && !excluded.has(each)) kinds.delete(kindOf(each))
  }
  return splits.map(({ all, suspects }) => {
    const same = all.filter((each) => !each.isSeen && (outlines.has(each.outline) || kinds.has(kindOf(each))))
    return splitOff([...new Set([...suspects, ...same])], all)
  })
}

/** A change may take effect although its response is an error, as after a timeout of its commit. */
function confirmedIn(all: readonly Sample[]): Sample[] {
  const seen = all.filter(({ isSeen }) => isSeen)
  const usual = commonestFirst(seen)[0]?.[0]
  if (usual === undefined) return []
  const byKind = Map.groupBy(all, kindOf)
  const seenIn = (kind: readonly Sample[]): Sample[] => kind.filter(({ isSeen }) => isSeen)
  const shareOf = (kind: readonly Sample[] = []): number => seenIn(kind).length / kind.length
  const minShare = reliableShare * shareOf(byKind.get(kindOf(usual)))
  return [...byKind.values()].flatMap((kind) => {
    const isReliable = seenIn(kind).length >= 2 * minSuccesses && shareOf(kind) >= minShare
    return seenIn(kind).filter(
      ({ outline }) => outline.get('$status') !== accepted && (isReliable || !contradicts(outline, usual.outline)),
    )
  })
}

/** No read shows which delete or increment took effect. So one kind is assumed to, and the checker tests that no other did. */
function splitByKind(split: Split, rank: number): Split {
  const { all } = split
  if (all.filter(({ isSeen }) => isSeen).length >= minSuccesses) return split
  const kind = commonestFirst(all.filter(({ claimsChange }) => claimsChange))[rank]
  return kind ? splitBy(kind, all, 2) : split
}

/** Many stores have a second success for an absent key, such as the status 201 or `deleted: false`. */
function isAboutAbsentKeys(kind: readonly Sample[], changes: readonly Sample[]): boolean {
  // Keys also stay absent while all their writes are refused.
  const writes = kind.filter(({ operation }) => operation.invocation.value !== undefined)
  if (writes.length >= minSuccesses && !writes.some(({ isSeen }) => isSeen)) return false
  const atAbsent = (samples: readonly Sample[]): number => samples.filter(({ wasAbsent }) => wasAbsent).length
  return 2 * atAbsent(kind) >= kind.length && 2 * atAbsent(kind) > atAbsent(changes)
}

function commonestFirst(samples: readonly Sample[]): Sample[][] {
  return [...Map.groupBy(samples, kindOf).values()].sort((a, b) => b.length - a.length)
}

/** The history in which these operations have not succeeded. An operation in both lists is indeterminate. */
function without(
  history: readonly HistoryEvent[],
  indeterminate: readonly Sample[],
  failed: readonly Sample[] = [],
): HistoryEvent[] {
  const replaced = new Map<number, HistoryEvent>()
  // A process ends with an indeterminate operation, so each one gets a new process.
  let process = history.reduce((highest, event) => Math.max(highest, event.process), 0)
  const end = ({ operation: { invocation, completion = invocation } }: Sample, type: 'info' | 'fail'): void => {
    const { output: _output, ...ended } = completion
    replaced.set(invocation.index, { ...invocation, process: ++process })
    replaced.set(completion.index, { ...ended, process, type, error: 'the response seems to be no success' })
  }
  for (const sample of failed) end(sample, 'fail')
  for (const sample of indeterminate) end(sample, sample.result === null ? 'fail' : 'info')
  return history.map((event) => replaced.get(event.index) ?? event)
}

/** The store may really have acknowledged these changes, so the history is never `valid`. */
function undecided({ checker, counts }: Verdict): Verdict {
  return { checker, counts, verdict: 'unknown' }
}
