/**
 * The rules that let `verify` answer `fixed` beside another failure. `../README.md` has them for users.
 *
 * | question                                           | function                   |
 * | Is another failure new since the edit?             | `newerIn`, `failsAsBefore` |
 * | May it have hidden the named one in this try?      | `hidingFailure`            |
 * | Is a failure of a nearby plan that of another bug? | `besideIn`, `sortedNearby` |
 *
 * This module is frozen. Released exit codes depend on each rule, so remove none. Add none either: if a store with several
 * bugs is `undecided`, its owner fixes them with `faultline test`, which does not use these rules, and proves them afterwards.
 * Change a rule only to correct a wrong `fixed`.
 */
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import type { Kind, RunFailure } from '../../../results/findings/failures.ts'
import { explains, isSame, isStaleRead, isVague, type Layer, namesOf } from '../../../results/findings/relation.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { shows } from '../../../results/findings/wanted.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { fewOks } from '../../run/judge/reasons.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { isBeyondChance } from './chance.ts'
import { drawnFrom, failuresOf, hadBug, hasKind, isFailed, isRarer, kindsIn, rateOf, triesIn } from './counting.ts'
import type { LedgerEvent } from './events.ts'
import type { RatedPlan } from './rated-plan.ts'
import type { Judgement, TriedKind } from './try.ts'

/** A reproducer, as far as these rules need it. */
interface Subject extends RatedPlan {
  readonly layer?: Layer | undefined
  readonly operations?: number
  readonly shownMs?: number
}

/** The failures of these tries that are neither old nor a symptom. Old tries count only if their call saw the bug. */
export function newerIn(
  tries: readonly LedgerEvent[],
  before: readonly LedgerEvent[],
  { layer, named }: Pick<Subject, 'layer'> & { readonly named: string },
): string[] {
  // The old code had the other forms of its bug too, so it cannot exempt them.
  const forms = kindsIn(tries, ({ isOtherForm }) => isOtherForm === true).map(({ signature }) => signature)
  const others = kindsIn(tries, ({ isAside, isSymptom, signature }) => !isAside && !isSymptom && signature !== named)
  if (others.length === 0 || forms.length > 0) return forms
  const unfixed = new Set(before.filter((each) => each.code === 'old' && hadBug(each)).map(({ call }) => call))
  const known = before.filter(({ call, code }) => code === 'current' || unfixed.has(call))
  const older = kindsIn(known).map(({ signature }) => signature)
  const isOld = ({ alias = named, signature }: Kind): boolean =>
    isSame(signature, ...older) || (!isSame(alias, named) && isSame(alias, ...older))
  const all = tries.flatMap(failuresOf)
  const remaining = others.filter(({ signature }) => all.every((each) => each.signature !== signature || isOld(each)))
  // An old stale read stands for a rare one with another role, unless it may have been a form of the named failure.
  const mayBeRead = layer === undefined || isVague(failureNamed({ signature: named, layer }))
  const hadReads =
    !mayBeRead &&
    kindsIn(known, ({ isSymptom }) => !isSymptom)
      .map(failureNamed)
      .some(isStaleRead)
  const rules = remaining.filter((kind) => kind.layer === 'rule')
  // A broken rule corrupts the state, which can crash a node. An assertion of the named bug would be about as frequent as that.
  const followsRule = (showing: readonly LedgerEvent[]): boolean =>
    showing.every((each) => rules.some(({ signature }) => hasKind(each, signature))) &&
    isRarerThanNamed(showing.length, { known, tries })
  const isNew = (kind: Kind): boolean => {
    const showing = tries.filter((each) =>
      failuresOf(each).some((own) => !own.isAside && isSame(own.signature, kind.signature)),
    )
    const isRare = showing.length <= rareShare * tries.length
    if (remaining.includes(kind)) return hasNewRole(kind, { known, tries }) && !(isRare && hadReads)
    return (
      !remaining.some((other) => standsFor(other, kind)) && !(isRare && kind.layer === 'crash' && followsRule(showing))
    )
  }
  return others.filter(isNew).map(({ signature }) => signature)
}

/** Chance decides the name of a lost write or a wrong read, so one that remains stands for the others that it can explain. */
function standsFor(remaining: Kind, other: Kind): boolean {
  const [a, b] = [failureNamed(remaining), failureNamed(other)]
  return isVague(a) && isVague(b) && !explains(b, a)
}

/** Whether the named failure had clearly more than so many hits, with the reproducers of these tries. */
function isRarerThanNamed(hits: number, { known, tries }: Record<'known' | 'tries', readonly LedgerEvent[]>): boolean {
  const drawn = triesIn(tries).filter(({ isExact }) => !isExact)
  const earlier = [...new Set(drawn.map(({ reproducer }) => reproducer))].flatMap((id) => drawnFrom(known, id))
  return isRarer({ hits, tries: drawn.length }, rateOf(earlier, isFailed))
}

/** The old code could easily pass all its tries if a failure has this rate. */
const rareShare = 0.1

/** Whether stale reads now occur only under names that the old code did not have. The edit may cause them. */
function hasNewRole(kind: Kind, { known, tries }: Record<'known' | 'tries', readonly LedgerEvent[]>): boolean {
  const { signature } = kind
  if (!isStaleRead(failureNamed(kind))) return false
  const namesIn = (some: readonly LedgerEvent[]): string[] =>
    some
      .flatMap(failuresOf)
      .map((each) => each.signature)
      .filter((name) => isSame(name, signature))
  const old = new Set(namesIn(known).map(causeOf))
  return old.size > 0 && !namesIn(tries).some((name) => old.has(causeOf(name)))
}

/** Whether these tries have another form of the bug, and the earlier rates consist of such forms. */
export function failsAsBefore(tries: readonly LedgerEvent[], before: readonly LedgerEvent[]): boolean {
  if (!triesIn(tries).some(({ isRelated }) => isRelated)) return false
  const drawn = triesIn(before).filter(({ isExact }) => !isExact)
  return drawn.some(({ isRelated }) => isRelated) && !drawn.some(isFailed)
}

/** `beside` has the signatures of the failures that have occurred in one run with the named one. */
export function hidingFailure(
  reproducer: Subject,
  finished: FinishedRun,
  beside: readonly string[],
): RunFailure | undefined {
  return finished.run.failures.find(
    (each) => displaces(each, reproducer, finished) || cutsOff(reproducer, finished, isSame(each.signature, ...beside)),
  )
}

/** Whether another failure has left the run unchecked, or may have taken the place of the named one. */
function displaces(other: RunFailure, { finding }: Subject, { outcome }: FinishedRun): boolean {
  // A run names one kind of stall, and one example of its lost writes or wrong reads.
  const isReplaced =
    (isVague(failureNamed(other)) && other.layer === finding.layer) ||
    [other.signature, ...other.explains].some((each) => isSame(each, ...namesOf(finding.signature).own))
  return isReplaced || !isOfSystem(other) || outcome.verdict === 'unknown'
}

/**
 * Whether another failure has ended a run too early, or stopped most operations. If the named one has occurred beside it,
 * the earlier rate includes that effect, and a run with about as many operations counts.
 */
function cutsOff(reproducer: Subject, finished: FinishedRun, isPricedIn: boolean): boolean {
  const { finding, operations = fewOks, plan, shownMs = Number.POSITIVE_INFINITY } = reproducer
  const { counts, examinations: livenessResults, isInterrupted, problems = [] } = finished.outcome
  if (isPricedIn && counts.ok * 2 >= operations) return false
  const [runawayUs = 0] = problems.find(({ outcome }) => outcome === 'runaway')?.timesUs ?? []
  const lastedMs = isInterrupted ? planTimeUs(runawayUs, livenessResults) / 1000 : (finished.mainMs ?? plan.durationMs)
  // An interrupted run has no recovery and no final reads.
  const isOver = isInterrupted
    ? failureNamed(finding).layer === 'recovery' || lastedMs < shownMs
    : lastedMs < Math.min(shownMs, plan.durationMs)
  return isOver || counts.ok * 2 < operations * Math.min(1, lastedMs / plan.durationMs)
}

export function isOfSystem({ outcome }: Pick<RunFailure, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === 1
}

/** The other failures in the tries of the reproducer. */
export interface Beside {
  /** The signatures of those that the unfixed code had so often that their absence would be no chance. */
  readonly before: readonly string[]
  readonly now: readonly Kind[]
}

/** Takes the tries of the reproducer before and after the edit. */
export function besideIn({ before, now }: Record<'before' | 'now', readonly LedgerEvent[]>): Beside {
  const unfixed = triesIn(before).filter((each) => each.seed !== '' && (isFailed(each) || each.isRelated))
  // A rare failure can be absent by chance. A try that has ended early says nothing about the failures that it lacks.
  const isRemoved = (signature: string): boolean => {
    const hits = unfixed.filter((each) => hasKind(each, signature)).length
    const misses = unfixed.filter((each) => !hasKind(each, signature) && !each.isCutShort).length
    return misses === 0 || isBeyondChance(now.length, { hits, tries: hits + misses })
  }
  const signatures = kindsIn(unfixed).map(({ signature }) => signature)
  return { before: signatures.filter(isRemoved), now: now.flatMap(failuresOf) }
}

/**
 * A nearby plan reaches other bugs too, so another failure does not affect the answer, and neither do its symptoms. The
 * exception is a failure that may be the named one in another form:
 *
 * - It has the same layer, in which chance decides the name. Both are wrong reads, for example.
 * - Or the edit has removed it from the reproducer, together with the named failure.
 * - Or the named rule of Raft broke again after it. One mistake often breaks several rules, in any order.
 *
 * A failure that remains in the reproducer, or was a finding before the edit, belongs to another bug.
 */
export function sortedNearby(
  { finding, isFromFile, layer, older = [] }: Subject,
  { finished, judgement }: { readonly finished: FinishedRun; readonly judgement: Judgement },
  beside: Beside,
): Judgement {
  const otherCauses = (finding.otherCauses ?? []).filter((cause) => older.some((each) => isSame(each, cause)))
  const isOtherForm = (failure: RunFailure): boolean => {
    const isAlike =
      failure.layer === layer && (isVague(failureNamed(failure)) || shows(failure, { ...finding, otherCauses }))
    const isOfOtherBug =
      isSame(failure.signature, ...otherCauses, ...beside.now.map(({ signature }) => signature)) ||
      (!isAlike && beside.now.some((kind) => !kind.isSymptom && standsFor(kind, failure)))
    const leadsToRule = layer === 'rule' && failure.explains.some((each) => isSame(each, finding.signature))
    return !isFromFile && !isOfOtherBug && (isAlike || leadsToRule || isSame(failure.signature, ...beside.before))
  }
  const forms = finished.run.failures.filter((each) => isOfSystem(each) && isOtherForm(each))
  const failures = judgement.failures.map((kind): TriedKind => {
    if (kind.signature === finding.signature && !kind.isSymptom) return kind
    const isForm = !kind.isSymptom && forms.some(({ signature }) => signature === kind.signature)
    return isForm ? { ...kind, isOtherForm: true } : { ...kind, isAside: true }
  })
  const named = failures.filter(({ signature }) => signature === finding.signature)
  if (named.some(({ isSymptom }) => !isSymptom)) return { ...judgement, failures }
  const other = failures.find((kind) => kind.isOtherForm) ?? (named.length > 0 ? failures[0] : undefined)
  if (other === undefined) return { ...judgement, failures }
  return {
    ...judgement,
    failures: failures.filter((kind) => !named.includes(kind)),
    result: 'neither',
    reason: `${other.signature} may ${other.isOtherForm ? 'be another form of' : 'have hidden'} this failure`,
  }
}

/** Whether a nearby plan had a failure that may be the named one. See `sortedNearby`. */
export function mayRefute(event: LedgerEvent): boolean {
  return failuresOf(event).some(({ isOtherForm }) => isOtherForm)
}

/** Whether only nearby plans had this failure, and it does not affect the answer. */
export function isOnlyAside(events: readonly LedgerEvent[], signature: string): boolean {
  const occurrences = events.flatMap(failuresOf).filter((each) => isSame(each.signature, signature))
  return occurrences.length > 0 && occurrences.every(({ isAside }) => isAside)
}
