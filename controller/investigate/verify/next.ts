/**
 * The one decision of `verify`: from the tries so far, the next experiment or the answer. It is a pure function, and the
 * first of its steps that returns something decides. `comparison.ts` has the statistics.
 */
import type { Rate } from '../../../results/findings/finding.ts'
import { wilson } from '../../../results/findings/findings.ts'
import { isRare } from '../../../results/findings/reproducers.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { mayRefute } from '../ledger/beside.ts'
import { mostPassesWithoutBranch, passesNeeded, proofHits, simulatedPassesNeeded } from '../ledger/chance.ts'
import {
  assumedRate,
  type Comparison,
  compare,
  hasOtherForm,
  measured,
  type Question,
  type Standing,
  standingOf,
} from '../ledger/comparison.ts'
import { drawnFrom, failuresOf, hasKind, isDrawn, isFailed, kindsIn, rateOf, triesIn } from '../ledger/counting.ts'
import type { LedgerEvent } from '../ledger/events.ts'
import type { Try } from '../ledger/try.ts'
import { isNearby, nearbyPlansIn, redrawnSeeds } from './nearby/nearby.ts'

export type Answer = 'fixed' | 'still failing' | 'undecided'

export interface Evidence extends Question {
  /** The given reproducer comes first. */
  readonly candidates: readonly [Candidate, ...Candidate[]]
  /** The fingerprint of the code in the run of that reproducer, if this call has its options. */
  readonly failedCode?: string | undefined
  /** What can run as the old code. */
  readonly old?: 'kept code' | 'options' | undefined
  /** The searches of this call. Absent if it may not search. */
  readonly searches?: readonly PlanSearch[] | undefined
  /** Present if the call tries to refute a fix with nearby plans. */
  readonly refutation?: Refutation | undefined
  /** An edit of the definition can hide the failure, or a leak may remain below its limit. */
  readonly isHidden?: boolean
}

export interface Refutation {
  /** The number of other plans that have shown the failure. */
  readonly otherPlans: number
  /** With less time left, only the nearby tries begin that a fix needs. */
  readonly reserveMs: number
}

/** A reproducer, as far as the decision needs it. */
export interface Candidate {
  readonly id: string
  /** The time of one pass. */
  readonly passMs: number
  /** Repeats its stored run exactly. Only a simulation can do that. */
  readonly storedSeed?: string
  /** Its tries vary only the end of a stored run, which tests only one path to the bug. */
  readonly isBranch?: boolean
  /** It is the plan of another run with the failure. Without a rate, it only repeats that run. */
  readonly isSpare?: boolean
  /** Its liveness checks can be delayed. */
  readonly mayDelay?: boolean
}

/** So many runs of one reproducer. They may stop earlier, if the decision changes. */
export interface Runs extends Pick<Try, 'code' | 'reproducer' | 'isExact'> {
  readonly reason: 'stored run' | 'failed seed' | 'rate' | 'test' | 'other failure' | 'refutation'
  readonly times: number
  /** Default: a new one for each run. */
  readonly seed?: string
  readonly isDelayed?: boolean
  /** The single runs that follow this one if it passes. They can run beside it. */
  readonly following?: readonly Runs[]
  /** The runs have nearby plans, from this turn on. */
  readonly firstTurn?: number
  /** Default: a run ends at its first violation. */
  readonly runsToEnd?: boolean
  /** The failure that the old code may have too. With a `focus`, the runs repeat only the faults around it. */
  readonly other?: { readonly signature: string; readonly focus?: number }
}

/** A search for a plan that fails more often. */
export interface PlanSearch extends Pick<Try, 'code'> {
  readonly reason: 'search'
  readonly forMs: number
  /** The failures that occur now. The search must not take them for the named one. */
  readonly others: readonly string[]
  /** One of those failures may be the same bug in another form, so only the named failure counts. */
  readonly isNarrowed: boolean
}

export type VerifyExperiment = Runs | PlanSearch

/** The comparison, and the standing of the reproducer that needs the fewest further passes. */
export interface State extends Comparison, Evidence, Standing {
  readonly plan: Candidate
  readonly leftMs: number
}

/** With so many failures, a rate is known well enough: more would save fewer passes than they cost. */
const enoughHits = { current: measured.hits, real: 4, sim: proofHits }
/** A call that has seen the failure ends after so many tries, even if its rate is not known well. */
const mostMeasuring = { real: 20, sim: 100 }
/** The fewest tries before a call gives up on a rate, or turns to the other failures. */
const fewTries = { real: 5, sim: 10 }
/** A call ends after so many tries in a row that were neither failures nor passes. */
const mostUseless = { real: 5, sim: 20 }
/** The most tries that search the old code for a new failure. One bug hides another, so it may have been much rarer there. */
const mostLooks = { real: 15, sim: 30 }
/** The most tries of the current code beside another failure that prevents a proof. */
const mostBesideOther = 30
/** A count in the table needs so many tries. */
export const fewestInTable = 3
/** A search pays if the proof needs more passes and more time than this. It gets this share of the remaining time. */
const searching = { old: { passes: 40, ms: 45_000, share: 0.8 }, current: { passes: 100, ms: 0, share: 0.5 } }

/** The new nearby plans that a fix needs, and those that it gets if the time allows. A regression test gets only the first. */
const variations = { sim: { least: 6, wanted: 30 }, real: { least: 2, wanted: 16 } }
/** A real try need not fail again, so a nearby plan that has refuted an earlier edit also gets so many other seeds. */
const redraws = { sim: 0, real: 3 }

/** The most runs that are chosen before the first of them has ended. */
const mostAhead = 32

type Step = (state: State) => VerifyExperiment | 'answer' | undefined

const steps: readonly Step[] = [
  storedRuns,
  rateOfUnfixedCode,
  hopeless,
  brokenSetup,
  failedSeeds,
  searchOfOldCode,
  rateOfOldCode,
  newFailures,
  searchOfCurrentCode,
  onlyOtherForms,
  passes,
  refutation,
]
/** A regression test fails at once, and has no other evidence than its file. */
const savedSteps: readonly Step[] = [
  storedRuns,
  ({ now }) => (now.some(isFailed) ? 'answer' : undefined),
  hopeless,
  passes,
  refutation,
]

export function next(evidence: Evidence, leftMs: number): VerifyExperiment | Answer {
  const state = stateOf(evidence, leftMs)
  for (const step of leftMs <= 0 ? [] : evidence.isFromFile ? savedSteps : steps) {
    const experiment = step(state)
    if (experiment === 'answer') break
    if (experiment) return firstOnOldCode(experiment, state) ?? experiment
  }
  if (state.now.some(isFailed)) return 'still failing'
  return isGone(state) && state.newer.length === 0 && missingNearby(state) <= 0 ? 'fixed' : 'undecided'
}

/** The stored run of the given reproducer. Real processes cannot repeat it, and get one try of its plan. */
export function firstRun({ candidates: [given] }: Evidence): Runs {
  if (given.storedSeed !== undefined) return exactly(given, 'current')
  return { reason: 'test', code: 'current', reproducer: given.id, runsToEnd: true, times: 1 }
}

export function stateOf(evidence: Evidence, leftMs = 0): State {
  const comparison = compare(evidence)
  const [best, ...others] = evidence.candidates
    .map((plan) => ({ ...evidence, ...comparison, ...standingOf(comparison, plan.id), plan, leftMs }))
    .filter(({ plan, rate }) => !plan.isSpare || rate.hits > 0)
    .sort((a, b) => Number(a.plan.isBranch ?? false) - Number(b.plan.isBranch ?? false) || closerToProof(a, b))
  if (best === undefined) throw new Error('there is a candidate')
  const branch = others.find((each) => each.plan.isBranch && closerToProof(each, best) < 0)
  return branch && best.needed > mostPassesWithoutBranch ? branch : best
}

/** Whether the count is complete. It needs a pass of this call, because a fingerprint can miss an edit. */
export function isGone(state: State): boolean {
  const hasPassed = drawnFrom(state.now, state.plan.id).some(({ result }) => result === 'passed')
  return missing(state) <= 0 && hasPassed && !state.isHidden && !state.hasOnlyOtherForms
}

/** The nearby tries that a fix still has to pass. */
export function missingNearby({ count, mode, refutation }: State): number {
  return refutation === undefined ? 0 : refutation.otherPlans + variations[mode].least - nearbyPlansIn(triesIn(count))
}

/** The further nearby tries that a call with more time would make. */
export function skippedNearby(state: State): number {
  const { least, wanted } = variations[state.mode]
  return state.refutation === undefined || state.isFromFile ? 0 : missingNearby(state) + wanted - least
}

/** The try with which a nearby plan has shown the failure in this call. Its plan is the reproducer from then on. */
export function refutingTry<Tried extends Try>(now: readonly Tried[]): Tried | undefined {
  return now.find((each) => each.code === 'current' && isFailed(each) && isNearby(each))
}

function missing({ needed, passes }: Standing): number {
  return needed - passes
}

function closerToProof(a: Standing, b: Standing): number {
  return Number(a.hasOnlyOtherForms) - Number(b.hasOnlyOtherForms) || missing(a) - missing(b)
}

/** A simulation repeats its failure for certain while the code behaves as before, however rare the failure is. */
function storedRuns({ candidates, now }: State): Runs | undefined {
  const isOpen = ({ id, storedSeed }: Candidate): boolean =>
    storedSeed !== undefined && !triesIn(now).some(({ reproducer, seed }) => reproducer === id && seed === storedSeed)
  return now.some(isFailed) ? undefined : sideBySide(candidates.filter(isOpen).map((each) => exactly(each, 'current')))
}

function sideBySide([first, ...following]: readonly Runs[]): Runs | undefined {
  return first && { ...first, following }
}

function exactly({ id, storedSeed = '' }: Candidate, code: Try['code']): Runs {
  return { reason: 'stored run', code, reproducer: id, seed: storedSeed, isExact: true, times: 1 }
}

/** The old code says nothing until it has shown that it has the bug. */
function firstOnOldCode({ code }: VerifyExperiment, { before, call, candidates: [given] }: State): Runs | undefined {
  const isFirst = code === 'old' && given.storedSeed !== undefined && !before.some((each) => each.call === call)
  return isFirst ? exactly(given, 'old') : undefined
}

/** The answer is known. Further tries give the rate that the next edit must rule out, which a partial fix has lowered. */
function rateOfUnfixedCode(state: State): VerifyExperiment | 'answer' | undefined {
  const { mode, old, plan, rate } = state
  if (!state.now.some(isFailed)) return undefined
  const refuting = refutingTry(triesIn(state.now))
  const now = refuting ? state.now.slice(state.now.indexOf(refuting)) : state.now
  const own = rateOf(drawnFrom(now, plan.id), isFailed, ({ result }) => result !== 'neither')
  // One failed run cannot tell a partial fix from none. A few more tries can, if the failure was frequent.
  const hasFewTries = mode === 'sim' && !isRare(rate) && own.tries < fewestInTable
  const mayBeRarer = hasFewTries || own.hits < own.tries * wilson(rate).low
  const hits = own.hits + (mayBeRarer ? 0 : rate.hits)
  // The next call can measure kept code instead.
  const most = old === 'kept code' && rate.hits === 0 ? fewTries[mode] : mostMeasuring[mode]
  if (hits >= enoughHits.current || now.length >= most || hopeless(state) || hasMoved(state)) return 'answer'
  const afterwards = standingOf(compare({ ...state, call: '' }), plan.id)
  const search =
    old === 'kept code' && !afterwards.partialFix ? undefined : searchOfCurrentCode({ ...state, ...afterwards })
  return search ?? { reason: 'rate', code: 'current', reproducer: plan.id, times: enoughHits.current - hits }
}

/** Whether the best reproducer now passes, and the failure occurs with another one, perhaps for a second cause. */
export function hasMoved({ now, plan, rate }: State): boolean {
  const passed = drawnFrom(now, plan.id).filter(({ result }) => result === 'passed').length
  const failed = triesIn(now).filter(isFailed)
  const isElsewhere = failed.length > 0 && failed.every(({ reproducer }) => reproducer !== plan.id)
  return isElsewhere && rate.hits > 0 && passed >= passesNeeded(rate)
}

function hopeless({ isHidden, mode, now }: State): 'answer' | undefined {
  const own = now.filter((each) => each.type !== 'try' || !isNearby(each))
  const useless = own.length - 1 - own.findLastIndex((each) => each.type === 'try' && each.result !== 'neither')
  const isInconclusive = now.some(mayRefute) && !now.some(isFailed)
  return isHidden || isInconclusive || useless >= mostUseless[mode] ? 'answer' : undefined
}

/** An edit after which the nodes do not start or serve is not worth a search of the old code. */
function brokenSetup({ mode, now, plan }: State): Runs | 'answer' | undefined {
  const isBroken = (event: LedgerEvent): boolean =>
    failuresOf(event).some((kind) => failureNamed(kind).outcome === 'harness')
  if (mode === 'real' || now.length === 0 || !now.every(isBroken)) return undefined
  if (drawnFrom(now, plan.id).length >= fewestInTable) return 'answer'
  return { reason: 'test', code: 'current', reproducer: plan.id, times: 1 }
}

/** A partial fix can close the path of one plan. The others have reached the bug on other paths. */
function failedSeeds(state: State): Runs | undefined {
  const others = state.candidates.filter((each) => each !== state.plan && !each.isBranch)
  const failed = others.flatMap(({ id }) => unrepeated(state, id).slice(0, enoughHits.sim))
  const left = state.candidates.length + enoughHits.sim - state.now.filter((each) => !isDrawn(each)).length
  const runs = { reason: 'failed seed', code: 'current', isExact: true, runsToEnd: true, times: 1 } as const
  return sideBySide(failed.slice(0, Math.max(0, left)).map(({ reproducer, seed }) => ({ ...runs, reproducer, seed })))
}

/** The simulated tries of a reproducer that have failed, and have not run since. The latest comes first. */
function unrepeated({ before, call, candidates, count, mode, tries }: State, id: string): Try[] {
  const { storedSeed } = candidates.find((each) => each.id === id) ?? {}
  const seeds = (among: readonly LedgerEvent[]): Try[] => triesIn(among).filter(({ reproducer }) => reproducer === id)
  const latest = new Map(seeds(tries).map((each) => [each.seed, each]))
  const counted = new Set(seeds(count).map(({ seed }) => seed))
  // A try that has looked for another failure may have had another plan, and its repetition would be no pass.
  const isLook = (each: Try): boolean => each.call === call && each.isExact === true
  const isOpen = (each: Try): boolean =>
    isFailed(each) &&
    !isNearby(each) &&
    !isLook(each) &&
    latest.get(each.seed) === each &&
    !counted.has(each.seed) &&
    ![storedSeed, ''].includes(each.seed)
  return mode === 'sim' ? seeds(before).filter(isOpen).reverse() : []
}

export function searchOfOldCode(state: State): PlanSearch | undefined {
  const { mode, old, partialFix, rate } = state
  // Real tries are too slow for a search before the plain rate, and a frequent failure needs only more tries.
  const waits = (mode === 'real' || !isRare(rate)) && rateOfOldCode(state) !== undefined
  return old === undefined || partialFix || waits ? undefined : search(state, 'old')
}

/** Without old code, a search can still show that the bug is there. */
function searchOfCurrentCode(state: State): PlanSearch | undefined {
  const { mode, newer, now, searches } = state
  const isTried =
    triesIn(now).filter(({ isExact, result }) => !isExact && result !== 'neither').length >= fewTries[mode]
  const isBlocked = newer.length > 0 && !now.some(isFailed)
  return isTried && !isBlocked && searches?.length === 0 ? search(state, 'current') : undefined
}

/** A search is repeated only if another form of the bug has turned out to remain. */
function search(state: State, code: Try['code']): PlanSearch | undefined {
  const { leftMs, named, now, passes, plan, searches } = state
  const { share, ...least } = searching[code]
  const others = kindsIn(now, ({ signature }) => signature !== named).map(({ signature }) => signature)
  const isNarrowed = hasOtherForm(state)
  // A count that has begun goes on if it can end in time.
  const mostMs = code === 'old' && passes > 0 ? Math.max(least.ms, leftMs) : least.ms
  const isLong = missing(state) >= least.passes && missing(state) * plan.passMs > mostMs
  if (searches === undefined || !isLong || searches.some((each) => each.isNarrowed === isNarrowed)) return undefined
  return { reason: 'search', code, forMs: share * leftMs, others, isNarrowed }
}

/** More failures of the old code pay if they save more passes than they cost tries. They get half of the time. */
function rateOfOldCode(state: State): Runs | undefined {
  const { attempt, before, call, leftMs, mode, old, plan, rate, runsPerFailure } = state
  const enough = enoughHits[mode]
  if (old === undefined || state.partialFix || rate.hits >= enough) return undefined
  const own = drawnFrom(before, plan.id).filter((each) => each.call === call)
  const earlier = rate.hits > 0 ? rate : assumedRate(runsPerFailure, 0)
  const better: Rate = { hits: enough, tries: Math.ceil((enough * earlier.tries) / earlier.hits) }
  const needed = (mode === 'sim' ? simulatedPassesNeeded : passesNeeded)(better, attempt)
  const pays = rate.hits === 0 || better.tries - rate.tries + needed < state.needed
  // The old options may have lost the bug too.
  const misses = own.length - 1 - own.findLastIndex(isFailed)
  const isFutile = misses >= (3 * Math.max(1, earlier.tries - misses)) / earlier.hits
  if (!pays || isFutile || own.length * plan.passMs >= leftMs) return undefined
  return { ...onOldCode(state), reason: 'rate', times: enough - rate.hits }
}

function onOldCode({ named, now, plan }: State): Omit<Runs, 'reason'> {
  const runsToEnd = now.flatMap(failuresOf).some(({ signature }) => signature !== named)
  return { code: 'old', reproducer: plan.id, runsToEnd, times: 1 }
}

/** Looks for a new failure in the old code: in the same tries, and then by turns in new ones and in plans that aim at it. */
function newFailures(state: State): Runs | 'answer' | undefined {
  const { mode, needed, newer, now, old, plan } = state
  const [signature] = newer
  const drawn = drawnFrom(now, plan.id).length
  if (signature === undefined || drawn < Math.min(needed, fewTries[mode])) return undefined
  const showing = triesIn(now).filter((each) => hasKind(each, signature))
  const looks = looksSince(state, showing[0])
  if (old === undefined || looks >= mostLooks[mode])
    return drawn >= Math.min(needed, mostBesideOther) ? 'answer' : undefined
  const runs = { ...onOldCode(state), reason: 'other failure', isExact: true, other: { signature } } as const
  const same = looks < 3 ? showing[looks] : undefined
  if (same && mode === 'sim') return { ...runs, reproducer: same.reproducer, seed: same.seed }
  if (looks % 2 === 1) return { ...runs, other: { signature, focus: looks >> 1 } }
  return { ...runs, reproducer: (drawnFrom(showing, plan.id)[0] ?? showing[0])?.reproducer ?? plan.id }
}

/** The number of tries that the old code has had since this one, apart from its stored run. */
function looksSince({ candidates: [given], tries }: State, first: Try | undefined): number {
  const later = first === undefined ? [] : tries.slice(tries.indexOf(first))
  const looks = later.filter(({ code }) => code === 'old')
  return looks.length - Number(looks.length > 0 && looks[0]?.seed === given.storedSeed)
}

/** No measurement or search has given the named failure a rate. Further tries can only show that it still occurs. */
function onlyOtherForms({ hasOnlyOtherForms, now, plan }: State): 'answer' | undefined {
  return hasOnlyOtherForms && drawnFrom(now, plan.id).length >= mostBesideOther ? 'answer' : undefined
}

/**
 * The seeds that failed with the old code come first. A rare failure may need a timer of the store to fire just before the
 * next step of a liveness check, so a small change of that timer can hide it. Every third try therefore delays those steps.
 */
function passes(state: State): Runs | undefined {
  const { isFromFile, now, plan, rate } = state
  if (isGone(state)) return undefined
  const times = Math.max(1, missing(state))
  const runs = { reason: 'test', code: 'current', reproducer: plan.id, runsToEnd: !isFromFile, times } as const
  const failed = unrepeated(state, plan.id)
  const mayDelay = plan.mayDelay === true && isRare(rate) && !isFromFile
  if (failed.length === 0 && !mayDelay) return runs
  const runAt = (at: number): Runs => {
    const earlier = failed[at]
    if (earlier) return { ...runs, seed: earlier.seed, isExact: earlier.isExact ?? false, times: 1 }
    return { ...runs, ...(mayDelay && (now.length + at) % 3 === 0 && { isDelayed: true, isExact: true }), times: 1 }
  }
  return sideBySide(Array.from({ length: Math.min(times, mostAhead) }, (_none, at) => runAt(at)))
}

/** The reproducer passes. Looks for the failure beside it, first with the plans that have refuted an earlier edit. */
function refutation(state: State): Runs | undefined {
  const { count, leftMs, mode, plan, tries } = state
  if (state.refutation === undefined || !isGone(state)) return undefined
  const runs = { reason: 'refutation', code: 'current', reproducer: plan.id, isExact: true, runsToEnd: true } as const
  const tried = triesIn(count).filter(isNearby)
  const refuting = tries.filter((each) => isNearby(each) && (isFailed(each) || mayRefute(each)))
  // Beside another reproducer, the same seed gives only a plan of the same kind.
  const seeds = new Set(
    refuting.flatMap(({ reproducer, seed }) => [
      seed,
      ...redrawnSeeds(seed, reproducer === plan.id ? redraws[mode] : 0),
    ]),
  )
  const open = [...seeds].filter((seed) => !tried.some((each) => each.seed === seed))
  if (open.length > 0) return sideBySide(open.map((seed) => ({ ...runs, seed, times: 1 })))
  const firstTurn = tried.filter(({ seed }) => !seeds.has(seed)).length
  const times = Math.max(missingNearby(state), leftMs > state.refutation.reserveMs ? skippedNearby(state) : 0)
  return times > 0 ? { ...runs, firstTurn, times } : undefined
}
