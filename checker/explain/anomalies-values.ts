/**
 * Anomalies of values that were seen after they had been replaced. An earlier operation shows that the value was
 * replaced (`findContradiction`), and no operation in between can have written it again.
 */

import type { KvValue } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import {
  changesBetween,
  contradictsValue,
  findContradiction,
  latestBefore,
  observedValue,
  requiredValue,
  writtenValue,
} from '../engines/register/kv-facts.ts'
import type { Explanation } from './key-facts.ts'
import {
  type Anomaly,
  acknowledged,
  afterwards,
  conflictOf,
  firstOf,
  firstPair,
  firstPairInGroup,
  hasAppends,
  ignoring,
  isAckedChange,
  type KeyFacts,
  nameOf,
  precedes,
  readsIn,
  writersOf,
} from './key-facts.ts'
import { endsWithout, isLost } from './loss.ts'

/** Two acknowledged compare-and-sets changed the same value, although the key had that value only once. */
export const splitBrainCas: Anomaly = ({ core, history, key, initial, did }) => {
  const all = history.filter(({ input, output }) => input.f === 'cas' && output?.swapped === true)
  const groups = Map.groupBy(all, requiredValue)
  const rivals = all.filter((each) => (groups.get(requiredValue(each))?.length ?? 0) > 1)
  // Each pair takes a pass over the history. So if values repeat, only those up to the end of the core are compared.
  const end = core.reduce((latest, { call }) => Math.max(latest, call), Number.NEGATIVE_INFINITY)
  const swaps = rivals.length > maxExamined ? rivals.filter(({ call }) => call <= end).slice(-maxExamined) : rivals
  return firstPairInGroup(swaps, requiredValue, (a, b) => {
    const value = requiredValue(a)
    if (value === undefined || value !== requiredValue(b) || writtenValue(a) === value || writtenValue(b) === value)
      return undefined
    const [first, last] = [a.call < b.call ? a : b, a.return > b.return ? a : b]
    // Since this change, each write of the value can have given it to the key once. A read of another value may be stale.
    const before = latestBefore(first, history, (each) => isAckedChange(each) && contradictsValue(each, value))
    const writers = writersOf(value, history)
    const since = writers.filter((each) => each.call <= last.return && each.return >= (before?.call ?? 0))
    if (since.length + (before === undefined && value === initial ? 1 : 0) !== 1) return undefined
    const was = value === null ? 'was absent' : 'had that value'
    const text = `${did(a)}. ${did(b)}. But ${key} ${was} only once${writers.length > 1 ? ' in that time' : ''}.`
    return { kind: 'split-brain CAS', text, operations: [a, b], focus: conflictOf(a, b) }
  })
}

/** Only so many of the last operations are examined. This is fast in long histories. */
const maxExamined = 40

/** An operation that saw an outdated value, with the proof that the value had been replaced. */
interface Outdated {
  /** The operation that shows that the value had been replaced. */
  readonly before: RecordedOperation
  /** The operation that saw the outdated value. */
  readonly later: RecordedOperation
  /** Why no operation can have written the value again, as a sentence without its full stop. */
  readonly reason: string
  /** Further operations that `reason` mentions. */
  readonly mentioned: readonly RecordedOperation[]
}

/**
 * From some moment on, no operation saw an acknowledged change, and at least two saw the old value. This also
 * searches the last operations of the history, because the final reads are often not in the core.
 */
export const lostWrite: Anomaly = (facts) =>
  firstOf([...facts.core, ...suspectsAtEnd(facts)], (later) => {
    const found = outdated(later, facts, 'change')
    if (found === undefined || !isLost(found.before, facts)) return undefined
    return sentence(facts, found, 'lost acknowledged write')
  })

/** The number of operations, and of changes, that stand for the end of a long history. */
const lengthOfEnd = 1000

/** The last operations. Each takes several passes over the history, so a long one gets two that its end shows as outdated. */
function suspectsAtEnd(facts: KeyFacts): readonly RecordedOperation[] {
  const { history } = facts
  const last = history.slice(-maxExamined)
  if (history.length <= 5 * lengthOfEnd) return last
  const changes = history.slice(0, -lengthOfEnd).filter(isAckedChange)
  const end = { ...facts, history: [...changes.slice(-lengthOfEnd), ...history.slice(-lengthOfEnd)] }
  return last.filter((later) => outdated(later, end, 'change') !== undefined).slice(-2)
}

/**
 * A read had returned a value, and the history of the key ends with at least two reads of the value before it. So no later
 * write has replaced it. If several nodes had shown the value, each of them must have lost it, or the reads may be stale.
 */
export const lostAfterRead: Anomaly = (facts) => {
  const { core, history } = facts
  const final = history.slice(-2)
  if (final.length < 2 || !final.every(({ input, output }) => input.f === 'read' && output !== undefined))
    return undefined
  return firstOf(core, (later) => {
    const old = observedValue(later)
    if (old === undefined || final.some((each) => observedValue(each) !== old)) return undefined
    const found = outdated(later, facts, 'any')
    if (found === undefined) return undefined
    const value = isAckedChange(found.before) ? writtenValue(found.before) : observedValue(found.before)
    if (value === undefined) return undefined
    const showing = history.filter((each) => observedValue(each) === value)
    // The very last read shows the same loss as the one before it.
    const fromTime = Math.min(later.call, ...final.map(({ call }) => call))
    const since = history.filter((each) => each === later || each.return >= fromTime)
    const isOldSince = since.every((each) => !isAckedChange(each) && [old, undefined].includes(observedValue(each)))
    if (showing.length === 0 || !isOldSince) return undefined
    if (writersOf(old, history).some((each) => each.call >= fromTime)) return undefined
    const nodes = [...new Set(showing.map(({ node }) => node))]
    const hasLost = (node: string | undefined) =>
      since.some((each) => each.node === node && observedValue(each) === old)
    if (nodes.length > 1 && !nodes.every(hasLost)) return undefined
    if (!endsWithout(value, facts)) return undefined
    const reason = `${found.reason}, and the last reads still lack the newer value`
    return sentence(facts, { ...found, reason }, 'lost acknowledged write')
  })
}

/** A compare-and-set changed a value that had been replaced. */
export const lostUpdate: Anomaly = (facts) =>
  firstOf(facts.core, (later) => {
    if (!isAckedChange(later)) return undefined
    const found = outdated(later, facts, 'change') ?? outdated(later, facts, 'any')
    return found && sentence(facts, found, 'lost update')
  })

/**
 * A compare-and-set replaced a newer value than the one that it expected. The two changes overlapped, but at least two
 * later operations saw the value of the compare-and-set, and none the newer one. (If only one did, that may be a stale
 * read.)
 */
export const lostOverlappingUpdate: Anomaly = (facts) => {
  const { core, history, key, initial, did } = facts
  if (hasAppends(history)) return undefined
  return firstPair(core.filter(isAckedChange), (cas, newer) => {
    const [expected, written, lost] = [requiredValue(cas), writtenValue(cas), writtenValue(newer)]
    if (expected === undefined || written === undefined || lost === undefined) return undefined
    if (new Set([expected, written, lost]).size < 3 || precedes(cas, newer) || precedes(newer, cas)) return undefined
    const isExpectedAgain = writersOf(expected, history).some(
      (each) => each.return >= newer.call && each.call <= cas.return,
    )
    if (isExpectedAgain || writersOf(written, history).length > 1 || written === initial) return undefined
    const end = Math.max(cas.return, newer.return)
    const later = history.filter((each) => each.call > end)
    const readers = later.filter((each) => observedValue(each) === written)
    if (readers.length < 2 || later.some((each) => observedValue(each) === lost)) return undefined
    const text =
      `${acknowledged(facts, newer, changeOf(newer, key))}, which replaced ${JSON.stringify(expected)}. ` +
      `Yet ${did(cas)}, and later reads returned that value.`
    return { kind: 'lost update', text, operations: [newer, cas, ...readers.slice(0, 1)], focus: ignoring(cas, newer) }
  })
}

/** An operation saw a value that an acknowledged change had replaced before the operation began. */
export const staleRead: Anomaly = (facts) =>
  firstOf(facts.core, (later) => {
    const found = outdated(later, facts, 'change')
    return found && sentence(facts, found, 'stale read')
  })

/**
 * A read saw the value from before an acknowledged change. A change that timed out could have written it again, but the
 * history ends with two reads of the acknowledged value, which nothing else wrote. So that value was never replaced.
 */
export const staleDespiteTimeout: Anomaly = (facts) => {
  const { core, history, initial } = facts
  const [first, last] = history.slice(-2)
  const kept = last && observedValue(last)
  if (first === undefined || kept === undefined || kept === initial || observedValue(first) !== kept) return undefined
  const [before, ...others] = writersOf(kept, history)
  if (before === undefined || others.length > 0 || !isAckedChange(before) || hasAppends(history)) return undefined
  return firstOf(readsIn(core), (later) => {
    const old = observedValue(later)
    if (old === undefined || !precedes(before, later) || !precedes(later, first)) return undefined
    const acked = writersOf(old, history).filter(isAckedChange)
    if ((old !== initial && acked.length === 0) || !acked.every((each) => precedes(each, before))) return undefined
    const reason = `${nothingCanHaveWritten(old)}, because the last reads still show the acknowledged change`
    return sentence(facts, { before, later, reason, mentioned: [] }, 'stale read')
  })
}

/** An operation saw a value although another operation had already seen that this value was replaced. */
export const nonMonotonicRead: Anomaly = (facts) =>
  firstOf(facts.core, (later) => {
    const found = outdated(later, facts, 'any')
    return found && sentence(facts, found, 'non-monotonic read')
  })

/** Two operations saw different values although every write of either value had ended before both began. */
export const divergingReads: Anomaly = ({ core, history, did }) =>
  firstPair(
    core.filter((each) => observedValue(each) !== undefined),
    (a, b) => {
      const values = [observedValue(a), observedValue(b)]
      const start = Math.min(a.call, b.call)
      const end = Math.max(a.return, b.return)
      const isWrittenAgain = history.some((each) => {
        const writes = each.input.f === 'append' || values.includes(writtenValue(each))
        return writes && each.call <= end && each.return >= start
      })
      if (values[0] === values[1] || isWrittenAgain) return undefined
      const text = `${did(a)}. ${did(b)}. Nothing wrote either value between them.`
      return { kind: 'diverging reads', text, operations: [a, b], focus: conflictOf(a, b) }
    },
  )

/**
 * Tests whether `later` saw an outdated value. With `change`, only an acknowledged change proves that the value had
 * been replaced. With `any`, an operation that saw another value proves it, too.
 */
function outdated(later: RecordedOperation, facts: KeyFacts, proof: 'change' | 'any'): Outdated | undefined {
  const { history } = facts
  if (hasAppends(history)) return undefined
  const witnesses = proof === 'change' ? history.filter(isAckedChange) : history
  const pair = findContradiction(later, witnesses, history)
  if (pair !== undefined) return { ...pair, reason: whyNotWrittenAgain(pair, facts), mentioned: [] }
  const overwritten = overwrittenSources(later, witnesses, facts)
  if (overwritten === undefined) return undefined
  const effects = overwritten.sources.map(({ writer, observation }) => {
    const which = `${nameOf(writer)}'s ${writer.output === undefined ? 'indeterminate ' : ''}${writer.input.f}`
    return `the effect of ${which} had already been seen ${facts.at(observation.return)}`
  })
  const value = requiredValue(later) ?? null
  const reason = `${nothingCanHaveWritten(value)}, because ${effects.join(', and ')}`
  return {
    before: overwritten.before,
    later,
    reason,
    mentioned: overwritten.sources.flatMap(({ writer, observation }) => [writer, observation]),
  }
}

function whyNotWrittenAgain(
  { before, later }: Pick<Outdated, 'before' | 'later'>,
  { history, failed }: KeyFacts,
): string {
  const value = requiredValue(later)
  const refused = changesBetween(before, later, failed)
  // A refused compare-and-set that does not report the value that it found.
  if (value === undefined)
    return refused.length > 0 ? 'No change in between succeeded' : 'Nothing changed it in between'
  // An operation tried to write the value in between, but it cannot have taken effect there.
  const isAttempted = changesBetween(before, later, history).some((each) => writtenValue(each) === value)
  const byThen = writersOf(value, history).some(({ call }) => call > later.return) ? ' by then' : ''
  if (isAttempted) return nothingCanHaveWritten(value)
  // A failed operation may have taken effect in spite of its response.
  if (writersOf(value, refused).length > 0)
    return `Each ${value === null ? 'delete' : `write of ${JSON.stringify(value)}`} in between failed`
  return value === null ? `Nothing deleted it${byThen}` : `Nothing wrote ${JSON.stringify(value)} again${byThen}`
}

function nothingCanHaveWritten(written: KvValue): string {
  return written === null ? 'Nothing can have deleted it' : `Nothing can have written ${JSON.stringify(written)} again`
}

function sentence(facts: KeyFacts, found: Outdated, kind: NamedKind): Explanation {
  const { key, didPlainly } = facts
  const { before, later, reason, mentioned } = found
  const proof = isAckedChange(before) ? acknowledged(facts, before, changeOf(before, key)) : didPlainly(before)
  const text = `${proof}. ${afterwards(facts, before, later)} ${didPlainly(later)}. ${reason}.`
  return { kind, text, operations: [...mentioned, before, later], focus: ignoring(later, before) }
}

function changeOf(change: RecordedOperation, key: string): string {
  const value = writtenValue(change) ?? null
  if (value === null) return `a delete of ${key}`
  return change.input.f === 'cas'
    ? `a change of ${key} to ${JSON.stringify(value)}`
    : `a write of ${JSON.stringify(value)} to ${key}`
}

type NamedKind = 'lost acknowledged write' | 'lost update' | 'stale read' | 'non-monotonic read'

/** A change that had taken effect, as an observation of its value shows, and was overwritten again. */
interface OverwrittenSource {
  readonly writer: RecordedOperation
  readonly observation: RecordedOperation
}

interface OverwrittenSources {
  /** An operation after those observations that found or wrote another value. */
  readonly before: RecordedOperation
  readonly sources: readonly OverwrittenSource[]
}

/** Only the latest observations before the witness are examined, which is fast in long histories. */
const maxObservations = 50

/**
 * Explains why no change can have written the value that `later` saw after a witness had shown another value, although
 * unanswered changes might seem to have done so. The proof for a change is an earlier observation of the value whose
 * only possible source is that change. Returns `undefined` if one of the changes may have taken effect after the
 * witness, or if there are no such changes.
 */
function overwrittenSources(
  later: RecordedOperation,
  witnesses: readonly RecordedOperation[],
  { history, initial }: Pick<KeyFacts, 'history' | 'initial'>,
): OverwrittenSources | undefined {
  const value = observedValue(later)
  const contradicts = (each: RecordedOperation) => value !== undefined && contradictsValue(each, value)
  const before = value === undefined ? undefined : latestBefore(later, witnesses, contradicts)
  if (value === undefined || before === undefined) return undefined
  const writers = writersOf(value, history)
  const isOnlySource = (writer: RecordedOperation, observation: RecordedOperation) => {
    if (writer.call > observation.return) return false
    const other = latestBefore(observation, history, contradicts)
    if (other === undefined && value === initial) return false
    const possible =
      other === undefined
        ? writers.filter((each) => each.call <= observation.return && each !== observation)
        : changesBetween(other, observation, writers)
    return possible.length === 1 && possible[0] === writer
  }
  const observations = history
    .filter((each) => observedValue(each) === value && each.return < before.call)
    .slice(-maxObservations)
  const possible = changesBetween(before, later, writers)
  const sources = possible.flatMap((writer) => {
    const observation = observations.findLast((each) => isOnlySource(writer, each))
    return observation === undefined ? [] : [{ writer, observation }]
  })
  return possible.length > 0 && sources.length === possible.length ? { before, sources } : undefined
}
