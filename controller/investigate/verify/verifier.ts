/** Runs the tries of each step of `verify`, stores them in the ledger, and derives the state that `next` reads. */

import type { Options } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { type Plan, withEnd } from '../../../nemesis/plan/plan.ts'
import { codeFingerprintOf, isOfTwoVersions } from '../../run/code-fingerprint.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { hasOldCode, type OldCode, oldCodeOf } from '../../run/simulate/old-code.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import {
  countsOf,
  type IsTolerated,
  isOfVersion,
  lastCampaignOf,
  longestServedMs,
  otherFailuresIn,
  ratedTries,
  rateOf,
  unfixedTries,
  type Version,
} from '../ledger/counts.ts'
import { newCall } from '../ledger/rates.ts'
import { enter, type NewTry, readTries, storeTries } from '../ledger/tries.ts'
import { isFailed, type Judgement, type Try } from '../ledger/try.ts'
import { hurryFor, isStall, mayHaveStalled } from '../stalls.ts'
import {
  endingAtViolation,
  hurriedFor,
  lastSeedOf,
  nowOf,
  runningToEnd,
  type Trials,
  tryPlans,
  withTimeLimit,
} from '../try-plans.ts'
import { hidingFields } from './changes.ts'
import { judged, judgedElsewhere, knownIssuesIn, tolerating } from './judged.ts'
import { enough, next, type State, type Step } from './next.ts'
import { type Assignments, changesOf, currentSystem, runnablePlan } from './options.ts'
import { idOf, isTryOf, type PlannedTry, plannedTriesOf, type WantedTries } from './planned-tries.ts'
import { failedCodesOf, needsOf, type Reproducer, runOf } from './reproducer.ts'

export interface VerifierOptions extends Pick<WantedTries, 'nextSeed'> {
  readonly trials: Omit<Trials, 'mode'>
  /** The options of the system that contain the fix. Default: those of the reproducer. */
  readonly set?: Assignments | undefined
  /** The nearby plans that a fix must pass. */
  readonly nearby: number
  /** Called before the kept code runs. */
  readonly onOldCode?: (source: string) => void
  readonly onTry?: (made: Made, progress: Progress) => void
}

/** A try of this command, with its run. */
export interface Made extends Try {
  readonly step: Step
  readonly finished: FinishedRun
}

export interface Progress extends State {
  /** When each try of this command has ended, and the length of its run. That of a simulation is in simulated time. */
  readonly ends: readonly { readonly atMs: number; readonly lengthMs: number }[]
  /** The options that differ from those of the reproducer. */
  readonly changes: Options
  /** The fingerprint of the current code. Absent if that code is unknown. */
  readonly codeFingerprint: string | undefined
  /** The tries of this command with that code. */
  readonly made: readonly Made[]
  /** The first of them with each other failure. The files of a real one are kept. */
  readonly others: ReadonlyMap<string, Made>
  /** The reproducer has passed, and another plan has failed. The rate is now that of this plan. */
  readonly hasMoved: boolean
  /** The time limit has ended a try that may have been about to fail. */
  readonly hasUnfinished: boolean
  /** All tries of the reproducer, also those of earlier commands. */
  readonly tries: readonly Try[]
}

export class Verifier {
  readonly #given: Reproducer
  readonly #options: VerifierOptions
  readonly #changes: Options
  readonly #issues: readonly string[]
  readonly #isHidden: boolean
  readonly #made: Made[] = []
  readonly #ends: Progress['ends'][number][] = []
  readonly #others = new Map<string, Made>()
  /** The given reproducer, until another plan fails. */
  #reproducer: Reproducer
  /** Its tries, also those of earlier commands. */
  #tries: Try[]
  #current: Version
  /** What can run as the unfixed code. The kept code is opened when it is needed. */
  #old: OldCode | 'kept code' | 'options' | undefined

  /** Throws a `UsageError` for a wrong option. It may build the store, to take the fingerprint of its code. */
  constructor(given: Reproducer, options: VerifierOptions) {
    const { set = {}, trials } = options
    this.#given = this.#reproducer = given
    this.#options = options
    this.#changes = changesOf(given.plan, given.mode, set)
    this.#issues = given.isFromFile ? [] : knownIssuesIn(trials.root)
    this.#isHidden = hidingFields(given).length > 0
    this.#tries = readTries(trials.root, given, this.#changes)
    const changed = Object.keys(this.#changes).length > 0 && { set: this.#changes }
    this.#current = { call: newCall(), code: 'current', codeFingerprint: this.#codeOnDisk(), ...changed }
    const run = runOf(given)
    this.#old = run && hasOldCode(run) ? 'kept code' : this.#oldOptions()
  }

  get failure(): FinishedRun | undefined {
    return this.#made.find(isFailed)?.finished
  }

  get progress(): Progress {
    const [given, current, tries, made] = [this.#given, this.#current, this.#tries, this.#made]
    const { isFromFile, mode, otherPlans = [] } = given
    const { call, codeFingerprint, set } = current
    const counted = countsOf(this.#reproducer, tries, { current, isTolerated: this.#isTolerated })
    const own = made.filter(({ step }) => step === 'stored plan' || step === 'new seeds')
    const countOf = (kind: PlannedTry['kind']): number => counted.count.filter((each) => isTryOf(each, kind)).length
    // A try that could not have shown the failure is no part of a rate, but it has taken its time.
    const measured = tries.filter(({ isExact, purpose }) => !isExact && purpose !== 'test')
    return {
      ...counted,
      mode,
      hasBegun: made.length > 0,
      hasFailed: made.some(isFailed),
      hasOtherFailure: this.#others.size > 0,
      uncounted: own.length - 1 - own.findLastIndex(({ result }) => result !== 'neither'),
      currentRate: isFromFile ? undefined : rateOf(unfixedTries(tries).filter((each) => isOfVersion(each, current))),
      oldRate: this.#old && { hits: rateOf(ratedTries(tries, mode)).hits, tries: measured.length },
      otherPlansLeft: otherPlans.filter((_plan, at) => !this.#hasRun('stored plan', at + 1, counted.count)).length,
      nearbyLeft: Math.max(0, this.#options.nearby - countOf('nearby plan')),
      isHidden: this.#isHidden,
      isUnchanged:
        (set === undefined && (failedCodesOf(given) ?? []).some((code) => code === codeFingerprint)) ||
        tries.some((each) => isFailed(each) && each.call !== call && isOfVersion(each, current)),
      ends: this.#ends,
      changes: this.#changes,
      codeFingerprint,
      made,
      tries,
      others: this.#others,
      hasUnfinished: tries.some((each) => each.call === call && each.isUnfinished),
      hasMoved: this.#reproducer !== given,
    }
  }

  /** Runs tries until `next` asks for something else. Returns false if there was no time for one. */
  async run(step: Step, forMs: number): Promise<boolean> {
    const isOld = step === 'old rate'
    if (isOld && this.#old === 'kept code') return this.#openKeptCode(forMs)
    try {
      return await this.#runTries(step, forMs)
    } catch (error) {
      // The old code may need a file or a program that today's project no longer has.
      if (!isOld || !(error instanceof UsageError)) throw error
      this.#old = undefined
      return true
    }
  }

  /** Stores a line that ends the count of passes. */
  mark(mark: 'isProof' | 'isUnfinished'): void {
    const line = { result: 'neither', failures: [], seed: '', purpose: 'test', isExact: true } as const
    this.#store({ ...this.#current, ...line, [mark]: true })
  }

  async #runTries(step: Step, forMs: number): Promise<boolean> {
    const reproducer = this.#reproducer
    const { finding, mode, plan } = reproducer
    const isRate = step === 'old rate' || step === 'current rate'
    const plannedTries: PlannedTry[] = []
    const isOver = (): boolean => {
      const decision = next(this.progress)
      return !('step' in decision) || decision.step !== step
    }
    const isCited = (finished: FinishedRun): boolean =>
      finished === this.failure || [...this.#others.values()].some((each) => each.finished === finished)
    const { interrupted, tries } = await tryPlans(
      this.#plans(step, plannedTries),
      { ...this.#options.trials, mode, isKept: isCited },
      {
        forMs,
        // A built-in store is simulated in this thread.
        isParallel: mode === 'real' || isIsolated(plan.system.name),
        repeatsProbe: step !== 'old rate',
        // Only the whole bound can show that the current code still stalls.
        hurry:
          isRate && isStall(finding)
            ? hurryFor(finding, runOf(reproducer) ?? reproducer, longestServedMs(this.#tries))
            : undefined,
        isHit: () => false,
        isOver,
        onTry: (finished) => this.#add(finished, step, plannedTries[Number(finished.run.id) - 1]),
      },
    )
    const mayHaveFailed = (each: FinishedRun): boolean =>
      mayHaveStalled(finding, each) || isFailed(judged(reproducer, each, this.#isTolerated))
    if (!isRate && interrupted.some(mayHaveFailed)) this.mark('isUnfinished')
    if (this.failure && (step === 'other plans' || step === 'nearby plans')) this.#moveTo(this.failure)
    return tries > 0
  }

  /** Appends the try of each plan that it yields to `plannedTries`. */
  *#plans(step: Step, plannedTries: PlannedTry[]): Generator<Plan> {
    const { nearby, nextSeed } = this.#options
    const { count, mode, needed, passes } = this.progress
    const wanted: Record<Step, WantedTries> = {
      'stored plan': { stored: 1 },
      'old rate': { seeds: enough[mode].tries },
      'current rate': { seeds: enough[mode].tries },
      'new seeds': { seeds: needed - passes },
      'other plans': { stored: Number.POSITIVE_INFINITY },
      'nearby plans': { nearby },
    }
    for (const planned of plannedTriesOf(this.#reproducer, { ...wanted[step], nextSeed })) {
      const isOwn = step === 'other plans' && planned.turn === 0
      if (isOwn || (step !== 'stored plan' && this.#hasRun(planned.kind, planned.turn, count))) continue
      plannedTries.push(planned)
      yield this.#planOf(planned, step)
    }
  }

  #planOf({ kind, plan }: PlannedTry, step: Step): Plan {
    const { aimsAtRule, finding, isFromFile, isSearched, mode, planFile } = this.#reproducer
    const isRate = step === 'old rate' || step === 'current rate'
    // A search has chosen the end of its plan. A known issue must not end a try before the named failure.
    const early = isSearched ? plan : endingAtViolation(aimsAtRule ? withEnd(plan, { atBrokenRule: 'heal' }) : plan)
    const endsEarly = this.#issues.length === 0 && (isRate || (isFromFile && step === 'new seeds'))
    const isExact = kind === 'stored plan' && mode === 'sim'
    const ended = isExact ? plan : hurriedFor(finding.layer, endsEarly ? early : runningToEnd(plan))
    if (step !== 'old rate') return runnablePlan(ended, mode, this.#changes, planFile)
    return typeof this.#old === 'object' ? this.#old.planOf(ended) : runnablePlan(ended, mode, {}, planFile)
  }

  #add(finished: FinishedRun, step: Step, planned: PlannedTry | undefined): void {
    const { effects, plan, run } = finished
    const isOwn = step !== 'other plans' && step !== 'nearby plans'
    const isDrawn = planned?.kind === 'new seed' || (isOwn && run.mode === 'real')
    const isEdited = isOfTwoVersions(run.codeFingerprint)
    if (step !== 'old rate' && !isEdited) this.#current = { ...this.#current, codeFingerprint: this.#codeIn(finished) }
    const tried: Try = {
      ...(isEdited ? edited : this.#judged(finished, isOwn)),
      ...(step === 'old rate' ? this.#oldVersion(finished) : this.#current),
      seed: planned && planned.kind !== 'new seed' ? idOf({ ...planned, plan }) : lastSeedOf(plan),
      purpose: step === 'old rate' ? 'measure' : this.failure ? 'rate' : 'test',
      ...(!isDrawn && { isExact: true }),
      ...(effects && { effects }),
    }
    this.#store({ ...tried, outcome: run.outcome, seconds: Math.round(run.seconds * 10) / 10 })
    this.#ends.push({ atMs: nowOf(this.#options.trials), lengthMs: 1000 * run.seconds })
    const made = { ...tried, step, finished }
    if (step !== 'old rate') {
      this.#made.push(made)
      for (const { signature } of otherFailuresIn(made, this.#isTolerated))
        if (signature !== this.#given.finding.signature && !this.#others.has(signature))
          this.#others.set(signature, made)
    }
    this.#options.onTry?.(made, this.progress)
  }

  /** For a saved reproducer, any failure of its own plan counts. In its other plans, only the named failure counts. */
  #judged(finished: FinishedRun, isOwn: boolean): Judgement {
    const reproducer = this.#reproducer
    return isOwn
      ? judged(reproducer, finished, tolerating(this.#issues))
      : judgedElsewhere(reproducer, finished, this.#isTolerated)
  }

  readonly #isTolerated: IsTolerated = (signature) =>
    this.#given.isFromFile === true || tolerating(this.#issues)(signature)

  #store(tried: NewTry): void {
    const [{ root }, reproducer] = [this.#options.trials, this.#reproducer]
    const line = { ...tried, lastSeenIn: lastCampaignOf(reproducer) }
    const isFirst = this.#tries.every(({ call }) => call !== line.call)
    this.#tries.push(line)
    if (reproducer.isFromFile) return
    if (isFirst) enter(root, reproducer)
    storeTries(root, reproducer, [line])
  }

  #hasRun(kind: PlannedTry['kind'], turn: number, count: readonly Try[]): boolean {
    return count.some((each) => isTryOf(each, kind, turn))
  }

  /** The reproducer passes with code that has the bug, so the failed plan takes its place. */
  #moveTo({ evidence = [], outcome, plan }: FinishedRun): void {
    const { finding, isFromFile, mode, title } = this.#given
    const needs = needsOf({ evidence, outcome, plan })
    this.#reproducer = {
      finding,
      title,
      mode,
      plan,
      keepsSeed: mode === 'real',
      ...(isFromFile && { isFromFile }),
      ...needs,
    }
    this.#tries = readTries(this.#options.trials.root, this.#reproducer)
  }

  /** Kept code that does not repeat its run may have other bugs, so it is not used. Returns false if it was cut short. */
  async #openKeptCode(forMs: number): Promise<boolean> {
    const { onOldCode, trials } = this.#options
    const signal = trials.nowMs ? trials.signal : withTimeLimit(trials.signal, forMs)
    const run = runOf(this.#given)
    const opened = run && (await oldCodeOf(run, { onOldCode, signal }))
    if (!signal.aborted) this.#old = opened ?? this.#oldOptions()
    return !signal.aborted
  }

  /** If the fix is an option, the reproducer's own options still have the bug. */
  #oldOptions(): 'options' | undefined {
    return this.#current.set && !this.#given.isFromFile ? 'options' : undefined
  }

  #oldVersion({ run: { codeFingerprint } }: FinishedRun): Version {
    return { call: this.#current.call, code: this.#old === 'options' ? 'current' : 'old', codeFingerprint }
  }

  /** The options of another plan may select other files. Its try still tests the same version of the store. */
  #codeIn({ plan, run: { codeFingerprint } }: FinishedRun): string | undefined {
    const differs = codeFingerprint !== this.#current.codeFingerprint
    const isOnDisk = differs && codeFingerprint === codeFingerprintOf(plan.system, this.#given.mode)
    return isOnDisk ? this.#codeOnDisk() : codeFingerprint
  }

  #codeOnDisk(): string | undefined {
    const { mode, plan } = this.#given
    return codeFingerprintOf(currentSystem(plan, mode, this.#changes), mode)
  }
}

/** A node that restarts may have loaded code that is half edited. */
const edited: Judgement = { result: 'neither', reason: 'The code changed during the try', failures: [] }
