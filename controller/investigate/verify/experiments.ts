import type { Options } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { codeFingerprintOf, isOfTwoVersions } from '../../run/code-fingerprint.ts'
import { doRunsHere, type RunsOptions } from '../../run/parallel/do-runs.ts'
import { type FinishedRun, finishedRun } from '../../run/parallel/finished-run.ts'
import { hasOldCode, type OldCode, type OldCodeOptions, oldCodeOf } from '../../run/simulate/old-code.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import { type Beside, besideIn, isOfSystem } from '../ledger/beside.ts'
import { compare, longestServedMs } from '../ledger/comparison.ts'
import { isFailed, isOfTest, kindsIn, triesIn } from '../ledger/counting.ts'
import type { LedgerEvent, Unfinished } from '../ledger/events.ts'
import { branchOf, idOf } from '../ledger/rated-plan.ts'
import { newCall } from '../ledger/rates.ts'
import { enter, type NewEvent, readEvents, storeEvents } from '../ledger/tries.ts'
import type { Try } from '../ledger/try.ts'
import { focusedPlans } from '../shrink/focus.ts'
import { withoutLivenessChecks } from '../shrink/loop.ts'
import { hurryFor, isStall, mayHaveStalled } from '../stalls.ts'
import {
  lastSeedOf,
  longestTimerMs,
  overheadOf,
  runningToEnd,
  type Trials,
  tryPlans,
  usualOverheadMs,
  withSeed,
} from '../try-plans.ts'
import { hidingFields, observedIn, type RunBehaviour } from './changes.ts'
import { inOrder } from './in-order.ts'
import { judged, judgedNearby, remainingGrowth } from './judged.ts'
import { isNearby, nearbySeed, nearbySeedOf } from './nearby/nearby.ts'
import {
  type Evidence,
  type PlanSearch,
  type Refutation,
  type Runs,
  refutingTry,
  type VerifyExperiment,
} from './next.ts'
import { type Assignments, changesOf, currentSystem } from './options.ts'
import { candidateOf, delayed, nearbyPlanOf, planOfTry, randomSeed } from './plans.ts'
import { distinct, needsOf, type Reproducer, runOf } from './reproducer.ts'
import { type BetterSearch, betterThan, knownBetter } from './search.ts'

export interface ExperimentOptions {
  readonly trials: Omit<Trials, 'mode'>
  /** The options of the system that contain the fix. Default: those of the reproducer. */
  readonly set?: Assignments | undefined
  /** Allows the kept code to run. Default: it does not. */
  readonly keptCode?: OldCodeOptions | undefined
  /** Allows the search for a better reproducer. Default: there is none. */
  readonly search?: Pick<BetterSearch, 'onExample' | 'onProgress'> | undefined
  /** Whether a fix must also pass nearby plans. Default: false, for a campaign that searches by itself. */
  readonly refutes?: boolean
  /** Draws the seed of each try. Default: random, as a repeated simulated try would count twice. */
  readonly nextSeed?: () => string
  readonly onTry?: (made: Made, evidence: Evidence) => void
}

/** A try of this call, with its run. */
export interface Made extends Try {
  readonly finished: FinishedRun
  readonly observed: RunBehaviour
}

export class Experiments {
  readonly given: Reproducer
  /** The options that differ from those of the reproducer. */
  readonly changes: Options
  readonly made: Made[] = []
  /** All runs of the old code, also those of a search. */
  readonly observedOld: RunBehaviour[] = []
  /** The stored run now differs before its branch, so the rate of that branch is not used. */
  hasDiverged = false
  evidence: Evidence
  readonly #options: ExperimentOptions
  readonly #reproducers = new Map<string, Reproducer>()
  /** The ids of those that the ledger is known to have. */
  readonly #entered = new Set<string>()
  #keptCode: OldCode | undefined
  #overheadMs = usualOverheadMs

  /** Throws a `UsageError` for a wrong option. */
  constructor(given: Reproducer, options: ExperimentOptions) {
    const { keptCode, refutes, search, set = {}, trials } = options
    const { finding, isFromFile, mode, otherPlans = [], plan, title } = given
    this.given = given
    this.changes = changesOf(plan, mode, set)
    this.#options = options
    const repeated = (isFromFile ? [] : otherPlans).map((other) => ({
      finding,
      title,
      mode,
      plan: other,
      keepsSeed: false,
      faults: [],
    }))
    const others = [...(search ? knownBetter(given, trials.root) : []), ...(mode === 'sim' ? repeated : [])]
    this.#reproducers.set(idOf(given), given)
    const run = keptCode && runOf(given)
    const seen = finding.sightings.filter(({ hits, isFromReruns }) => hits > 0 && !isFromReruns)
    const sum = (field: 'hits' | 'runs'): number => seen.reduce((total, each) => total + each[field], 0)
    this.evidence = {
      named: finding.signature,
      layer: finding.layer,
      mode,
      isFromFile,
      runsPerFailure: sum('runs') / Math.max(1, sum('hits')),
      call: newCall(),
      candidates: [candidateOf(given)],
      failedCode: Object.keys(this.changes).length === 0 ? given.codeFingerprint : undefined,
      events: this.#storedEvents(),
      old: run && hasOldCode(run) ? 'kept code' : this.#oldOptions(),
      searches: search && [],
      // A saved reproducer without other plans gets no nearby ones.
      refutation: refutes && (!isFromFile || given.otherPlans) ? refutationOf(given) : undefined,
      isHidden: hidingFields(given).length > 0,
    }
    for (const other of others) if (!this.#reproducers.has(idOf(other))) this.#offer(other)
  }

  /** Notes which code the first try will run. This may build it. */
  readCode(): void {
    this.evidence = { ...this.evidence, codeFingerprint: this.#codeOnDisk() }
  }

  reproducer(id: string): Reproducer {
    return this.#reproducers.get(id) ?? this.given
  }

  /** Returns false if there was no time for it. `isOver` is asked before each further run. */
  async run(experiment: VerifyExperiment, limits: { forMs: number; isOver: () => boolean }): Promise<boolean> {
    try {
      if (experiment.reason === 'search') await this.#search(experiment)
      else if (experiment.code === 'old' && this.evidence.old === 'kept code' && !this.#keptCode)
        return await this.#open(limits.forMs)
      else return await this.#repeat(experiment, limits)
    } catch (error) {
      // The old code may need a file or a program that today's project no longer has.
      if (!(error instanceof UsageError) || experiment.code === 'current') throw error
      this.evidence = { ...this.evidence, old: undefined }
    }
    return true
  }

  /** Judges and stores a try. */
  add(finished: FinishedRun, runs: Pick<Runs, 'code' | 'firstTurn' | 'isExact' | 'reproducer' | 'seed'>): Made {
    const { code, firstTurn, isExact, reproducer, seed: asked = '' } = runs
    const own = this.reproducer(reproducer)
    const isOfNearby = firstTurn !== undefined || isNearby({ seed: asked })
    const judgement = isOfNearby
      ? judgedNearby(own, finished, this.#besideNearby())
      : judged(own, finished, this.#besideFailure())
    const isEdited = isOfTwoVersions(finished.run.codeFingerprint) && judgement.result !== 'failed'
    const { codeFingerprint } = isEdited ? this.evidence : code === 'old' ? finished.run : this.#codeIn(finished)
    if (code === 'current') this.evidence = { ...this.evidence, codeFingerprint }
    const tried: Try = {
      type: 'try',
      ...judgement,
      ...(isEdited && { result: 'neither', reason: 'The code changed during the try' }),
      code,
      codeFingerprint,
      reproducer,
      seed: isOfNearby ? nearbySeedOf(finished.plan) : lastSeedOf(finished.plan),
      ...(finished.effects && { effects: finished.effects }),
      call: this.evidence.call,
      purpose: code === 'old' ? 'measure' : 'test',
      ...(isExact && { isExact }),
    }
    this.#store({ ...tried, outcome: finished.run.outcome, seconds: Math.round(finished.run.seconds * 10) / 10 })
    const made = { ...tried, finished, observed: observedIn(finished) }
    this.made.push(made)
    if (code === 'old') this.observedOld.push(made.observed)
    const isHidden = this.evidence.isHidden || (code === 'current' && remainingGrowth(own, finished) !== undefined)
    this.evidence = { ...this.evidence, isHidden, events: [...this.evidence.events, tried] }
    this.#options.onTry?.(made, this.evidence)
    return made
  }

  /** Records that the answer was `fixed`. The next call then counts its passes from zero. */
  storeProof(): void {
    const { call, codeFingerprint } = this.evidence
    this.#store({ type: 'proof', code: 'current', codeFingerprint, reproducer: idOf(this.given), call })
  }

  /** The options of another plan may select other files. Its try still tests the same version of the store. */
  #codeIn({ plan, run: { codeFingerprint } }: FinishedRun): Pick<Try, 'codeFingerprint'> {
    const differs = codeFingerprint !== this.evidence.codeFingerprint
    const isOnDisk = differs && codeFingerprint === codeFingerprintOf(plan.system, this.given.mode)
    return { codeFingerprint: isOnDisk ? this.#codeOnDisk() : codeFingerprint }
  }

  #codeOnDisk(): string | undefined {
    const { mode, plan } = this.given
    return codeFingerprintOf(currentSystem(plan, mode, this.changes), mode)
  }

  /** The signatures of the failures that have occurred in one try with the named one. */
  #besideFailure(): string[] {
    const failed = triesIn(this.evidence.events).filter((each) => isFailed(each) && each.seed !== '')
    return kindsIn(failed).map(({ signature }) => signature)
  }

  #besideNearby(): Beside {
    const { before, count, outdated } = compare(this.evidence)
    const own = (events: readonly LedgerEvent[]) => events.filter((each) => each.type !== 'try' || !isNearby(each))
    return besideIn({ before: own(before), now: own([...outdated, ...count]) })
  }

  /** The old options run today's code, so their failure also ends a count of calls without `--set`. */
  #store(event: NewEvent): void {
    const code = event.code === 'old' && this.#keptCode ? 'old' : 'current'
    const changes = event.code === 'old' ? {} : this.changes
    const [{ root }, reproducer] = [this.#options.trials, this.reproducer(event.reproducer)]
    if (!this.#entered.has(event.reproducer)) enter(root, reproducer)
    this.#entered.add(event.reproducer)
    storeEvents(root, [{ ...event, code }], reproducer, changes)
  }

  #storedEvents(): LedgerEvent[] {
    const { changes, given } = this
    const all = [...this.#reproducers.values()].flatMap((each) => [each, ...branchOf(each)])
    const reproducers = [...new Map(all.map((each) => [idOf(each), each])).values()]
    return readEvents(this.#options.trials.root, { given, reproducers, changes })
  }

  async #repeat(runs: Runs, { forMs, isOver }: { forMs: number; isOver: () => boolean }): Promise<boolean> {
    const { mode, plan } = this.given
    // A built-in store is simulated in this thread. With one job, each try can still decide the next one.
    const hasCores = mode === 'sim' && isIsolated(plan.system.name) && this.#options.trials.jobs !== 1
    const isParallel = mode === 'real' || runs.firstTurn !== undefined || hasCores
    const plans = isParallel
      ? [...Array<Runs>(Math.min(runs.times, 100)).fill(runs), ...(runs.following ?? [])]
      : [runs]
    const isFirstOfKind = (finished: FinishedRun): boolean => runs.code === 'current' && this.#isFirstOfKind(finished)
    const { finding } = this.given
    const own = this.reproducer(runs.reproducer)
    const hurry = isStall(finding) ? hurryFor(finding, runOf(own) ?? own, this.#servedMs) : undefined
    // Only the whole bound can show that the current code still stalls.
    const isDeciding = (): boolean => runs.code === 'current' && !this.#hasFailed
    const onTry = (finished: FinishedRun): void => {
      this.#overheadMs = overheadOf(finished) ?? this.#overheadMs
      const made = this.add(finished, plans[Number(finished.run.id) - 1] ?? runs)
      if (runs.reason === 'stored run' && runs.code === 'current') this.#offerBranch(made)
      if (runs.reason === 'refutation' && refutingTry(this.made) === made) this.#adopt(made)
    }
    const isOrdered = hasCores && runs.reason !== 'refutation'
    const isUrgent = (finished: FinishedRun): boolean =>
      runs.code === 'current' && runs.reason !== 'rate' && judged(own, finished).result === 'failed'
    const { interrupted, tries } = await tryPlans(this.#plans(plans), this.#trials(isFirstOfKind), {
      repeatsProbe: runs.code === 'current',
      forMs,
      isParallel,
      // The plans of the other runs come first, and a fix must pass them.
      skipsLongPlans: (runs.firstTurn ?? -1) >= (own.otherPlans?.length ?? 0),
      hurry: isDeciding() || runs.other ? undefined : hurry,
      overheadMs: this.#overheadMs,
      isHit: () => false,
      isOver: (tried) => tried.tries > 0 && isOver(),
      onTry: isOrdered ? inOrder(onTry, isUrgent) : onTry,
    })
    const mayHaveFailed = (each: FinishedRun): boolean =>
      mayHaveStalled(finding, each) || judged(own, each).result === 'failed'
    if (isDeciding() && interrupted.some(mayHaveFailed)) this.#addUnfinished(runs)
    return tries > 0
  }

  #addUnfinished({ reproducer }: Runs): void {
    const { call, codeFingerprint, events } = this.evidence
    const unfinished: Unfinished = { type: 'unfinished', code: 'current', codeFingerprint, reproducer, call }
    this.#store(unfinished)
    this.evidence = { ...this.evidence, events: [...events, unfinished] }
  }

  get #hasFailed(): boolean {
    return this.made.some((each) => each.code === 'current' && isFailed(each))
  }

  get #servedMs(): number {
    return longestServedMs(triesIn(this.evidence.events))
  }

  *#plans(all: readonly Runs[]): Generator<Plan> {
    const { nextSeed = randomSeed } = this.#options
    for (const [at, { code, firstTurn, isDelayed, other, reproducer, runsToEnd, seed }] of all.entries()) {
      const random = seed ?? `${isDelayed ? delayed.prefix : ''}${nextSeed()}`
      const drawn = firstTurn === undefined ? random : nearbySeed(firstTurn + at, random)
      const own = planOfTry(this.reproducer(reproducer), code === 'old' ? {} : this.changes, drawn)
      const aimed = other?.focus === undefined ? own : this.#aimedAt(other.signature, other.focus, own)
      // With another end, a run would have another fingerprint before its branch.
      const isBranch =
        aimed === own && !isNearby({ seed: drawn }) && this.reproducer(reproducer).keptFingerprint !== undefined
      const plan = runsToEnd && !isBranch ? runningToEnd(aimed) : aimed
      const asBefore = code === 'old' && this.#keptCode
      const stored = this.reproducer(reproducer)
      const { system } = asBefore && isNearby({ seed: drawn }) ? nearbyPlanOf(stored, drawn) : stored.plan
      yield asBefore ? asBefore.planOf({ ...plan, system }) : plan
    }
  }

  /**
   * Two plans that repeat the faults around another failure take turns with its whole plan. That one has no liveness checks,
   * because the named failure may end a run in the first of them.
   */
  #aimedAt(signature: string, turn: number, own: Plan): Plan {
    const [plan] = this.made.flatMap(({ code, finished }) => {
      const failure = code === 'current' && finished.run.failures.find((each) => each.signature === signature)
      if (!failure) return []
      const plans = [...focusedPlans(finished, soughtOf(failure)).slice(0, 2), withoutLivenessChecks(finished).plan]
      return plans[turn % plans.length] ?? []
    })
    return plan ? { ...withSeed(plan, own.seed), system: own.system } : own
  }

  /** The files of a real try stay if the answer may cite it. */
  #isFirstOfKind(finished: FinishedRun): boolean {
    const current = this.made.filter(({ code }) => code === 'current')
    const firstWith = ({ signature }: RunFailure): Made | undefined =>
      current.find((each) => each.finished.run.failures.some((other) => other.signature === signature))
    const firsts = [current.find(isFailed), ...finished.run.failures.filter(isOfSystem).map(firstWith)]
    return firsts.some((each) => each?.finished === finished)
  }

  /** Kept code that does not repeat its run may have other bugs, so it is not used. Returns false if it was cut short. */
  async #open(forMs: number): Promise<boolean> {
    const { keptCode, trials } = this.#options
    const timeUp = new AbortController()
    const timer = trials.nowMs ? undefined : setTimeout(() => timeUp.abort(), Math.min(forMs, longestTimerMs)).unref()
    const signal = AbortSignal.any([trials.signal, timeUp.signal])
    const run = runOf(this.given)
    this.#keptCode = run && (await oldCodeOf(run, { ...keptCode, signal }))
    clearTimeout(timer)
    if (signal.aborted) return false
    if (this.#keptCode === undefined) {
      this.evidence = { ...this.evidence, old: this.#oldOptions() }
      return true
    }
    const { outcome, seconds } = this.#keptCode.again
    const finished = finishedRun({ id: '1', mode: 'sim', group: '', plan: this.given.plan }, outcome, { seconds })
    this.add(finished, { code: 'old', reproducer: idOf(this.given), isExact: true })
    return true
  }

  async #search(search: PlanSearch): Promise<void> {
    const { events, searches = [] } = this.evidence
    this.evidence = { ...this.evidence, searches: [...searches, search] }
    const { onExample = () => undefined, ...options } = this.#options.search ?? {}
    const isOld = search.code === 'old'
    // A search runs the reproducer's own options, so its failures say nothing about other ones.
    const isCurrent = !isOld && this.#oldOptions() === undefined
    const known = isCurrent ? this.made.find((each) => each.code === 'current' && isFailed(each))?.finished : undefined
    // With the seeds of an earlier search, this one would end as that one did.
    const round = new Set(events.filter(isOfTest).map(({ call }) => call)).size + searches.length
    const { hit, reproducer } = await betterThan(this.given, {
      ...options,
      ...search,
      ...(round > 1 && { seedPrefix: `try-${round}` }),
      onExample,
      trials: isCurrent ? this.#trials(this.#options.trials.isKept) : this.#observing(this.#trials(undefined)),
      oldCode: isOld ? this.#keptCode : undefined,
      isForProof: isOld,
      servedMs: this.#servedMs,
      hit: known,
    })
    if (hit && isCurrent && !known) this.add(hit, { code: 'current', reproducer: idOf(this.given), isExact: true })
    // Its stored run is one of its failed seeds. Only a branch needs the exact repetition.
    if (reproducer) this.#offer(reproducer, { repeatsRun: reproducer.branch !== undefined })
  }

  /** A reproducer with the plan of an earlier one only adds its tries. */
  #offer(reproducer: Reproducer, { repeatsRun = true } = {}): void {
    const { call, candidates, events } = this.evidence
    const { finding, layer, otherPlans = [], plan } = this.given
    const own = { ...reproducer, finding, layer, otherPlans: distinct([...otherPlans, plan], reproducer.plan) }
    const { storedSeed, ...drawn } = candidateOf(own)
    const isSpare = reproducer.planFile === undefined && otherPlans.includes(reproducer.plan)
    const candidate = {
      ...drawn,
      ...(isSpare && { isSpare }),
      ...(repeatsRun && storedSeed !== undefined && { storedSeed }),
    }
    const isKnown = this.#reproducers.has(candidate.id)
    if (!isKnown) this.#reproducers.set(candidate.id, own)
    this.evidence = {
      ...this.evidence,
      candidates: isKnown ? candidates : [...candidates, candidate],
      events: [
        ...this.#storedEvents().filter((each) => each.call !== call),
        ...events.filter((each) => each.call === call),
      ],
    }
  }

  /** The plan that has refuted the fix replaces all reproducers, so that the remaining tries measure its rate. */
  #adopt({ finished }: Made): void {
    const { finding, mode, title } = this.given
    const { evidence = [], outcome, plan } = finished
    const own = { finding, title, mode, plan, keepsSeed: mode === 'real', ...needsOf({ evidence, outcome }) }
    this.#reproducers.set(idOf(own), own)
    this.evidence = { ...this.evidence, candidates: [candidateOf(own)], searches: undefined }
  }

  /** The rate of a branch holds only for code that reaches it in the same way. */
  #offerBranch({ finished, reproducer }: Made): void {
    for (const branch of branchOf(this.reproducer(reproducer))) {
      if (finished.branchFingerprint === branch.keptFingerprint) this.#offer(branch)
      else this.hasDiverged = true
    }
  }

  #oldOptions(): Evidence['old'] {
    return Object.keys(this.changes).length > 0 ? 'options' : undefined
  }

  #observing({ doRuns = doRunsHere, ...trials }: Trials): Trials {
    const observed = (options: RunsOptions): RunsOptions => ({
      ...options,
      onFinished: (finished) => {
        this.observedOld.push(observedIn(finished))
        return options.onFinished(finished)
      },
    })
    return { ...trials, doRuns: (options) => doRuns(observed(options)) }
  }

  #trials(isKept: Trials['isKept']): Trials {
    return { ...this.#options.trials, mode: this.given.mode, isKept: isKept ?? (() => false) }
  }
}

function refutationOf(given: Reproducer): Refutation {
  const { mode, otherPlans = [], plan } = given
  const longestMs = Math.max(plan.durationMs, ...otherPlans.map(({ durationMs }) => durationMs))
  const longestPassMs =
    (candidateOf(given).passMs * (longestMs + usualOverheadMs)) / (plan.durationMs + usualOverheadMs)
  // A real try begins only if it fits into the time that is left.
  return { otherPlans: otherPlans.length, reserveMs: mode === 'real' ? 0 : 2 * longestPassMs }
}
