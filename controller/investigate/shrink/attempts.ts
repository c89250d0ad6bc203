/** Runs the tries of one search, each with a new seed. Owns its time and the files of its best runs. */

import { rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import { hasName, isCovered, isSame } from '../../../results/findings/relation.ts'
import { reproduces, type Sought, shows } from '../../../results/findings/wanted.ts'
import { amountsOf } from '../../../results/store/counts.ts'
import { isFailure, type Outcome } from '../../../results/store/outcome.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { keepBusy } from '../../run/parallel/keep-busy.ts'
import { clustersAtOnce } from '../../run/parallel/real-runs.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import type { Hurry } from '../stalls.ts'
import {
  endingAt,
  hurriedFor,
  type MeasuredTry,
  measuredTryOf,
  nowOf,
  overheadOf,
  reproducing,
  runningToEnd,
  showing,
  type Trials,
  tryPlans,
  usualOverheadMs,
  withUsualEnd,
} from '../try-plans.ts'
import { firstPlanMs } from './focus.ts'
import { changed, type Loop, roundedMs, unrolled } from './loop.ts'

/** The tries of one loop. */
export interface Tally {
  readonly tries: number
  /** The tries that showed the finding under any symptom. */
  readonly hits: number
  /** The hits with its cause or a deeper one, even if clients noticed nothing. */
  readonly deepHits: number
  /** The hits with its symptom but another observed cause, such as a stale read at another role. A second bug may give them. */
  readonly strayHits: number
  /** The hits that ended the main phase early. */
  readonly earlyHits: number
  /** The time of the plan at which each hit showed. */
  readonly hitsMs: readonly number[]
  readonly all: readonly MeasuredTry[]
  readonly passes: number
  /** The time of all tries, and that of their main phases. */
  readonly seconds: number
  readonly mainMs: number
  /** The time that they took on this machine, and their operations that succeeded. */
  readonly spentMs: number
  readonly oks: number
  readonly last?: FinishedRun
  /** Of the hits that can be the reproducer, the one that shows the finding best. Its files exist until `finish`. */
  readonly best?: FinishedRun | undefined
}

export const untried: Tally = {
  tries: 0,
  hits: 0,
  deepHits: 0,
  strayHits: 0,
  earlyHits: 0,
  hitsMs: [],
  all: [],
  passes: 0,
  seconds: 0,
  mainMs: 0,
  spentMs: 0,
  oks: 0,
}

export interface Measured {
  readonly loop: Loop
  readonly tally: Tally
}

/** A loop whose tally grows with each try that ends. */
export interface Counting {
  readonly loop: Loop
  tally: Tally
}

export interface AttemptOptions {
  /** The try begins only if it can end by then. Default: the end of the search. */
  readonly untilMs?: number
  /** Uses the seed of the loop, with which a simulation repeats itself. */
  readonly keepsSeed?: boolean
}

interface AttemptsOptions {
  readonly forMs: number
  readonly seedPrefix?: string | undefined
  readonly hurry?: Hurry | undefined
  /** The outcome of the run that is shrunk. */
  readonly original?: Outcome | undefined
  readonly onTry: () => void
}

/** The tries that make a rate. */
export const rateTries = { sim: 20, real: 5 }

export class Attempts {
  readonly mode: Trials['mode']
  readonly endMs: number
  count = 0
  /** The hits of all loops. */
  hits = 0
  /** The signatures of the failures that counted as hits since `settle`. */
  readonly counted = new Set<string>()
  /** The signatures of the other failures that tries have shown. */
  readonly others = new Set<string>()
  readonly #trials: Trials
  readonly #seedPrefix: string
  readonly #hurry: Hurry | undefined
  readonly #original: Outcome | undefined
  readonly #onTry: () => void
  /** The directories that are kept only for this search. */
  readonly #dirs = new Set<string>()
  readonly #sought: Sought
  #begun = 0
  #overheadMs = usualOverheadMs
  /** The time that the last simulated try took for each millisecond of its plan, or of its run if that failed. */
  #pace = 0
  /** The tries that another failure has ended early, minus those that the sought one has. */
  #masked = 0
  #isSettled = false

  constructor(sought: Sought, trials: Trials, { forMs, hurry, onTry, original, seedPrefix = 'try' }: AttemptsOptions) {
    this.#sought = sought
    this.mode = trials.mode
    this.endMs = nowOf(trials) + forMs
    this.#trials = trials
    this.#seedPrefix = seedPrefix
    this.#hurry = hurry
    this.#original = original
    this.#onTry = onTry
  }

  /** A cause that one try has shown to be another bug stays one, even if a later try makes it look like a symptom. */
  get sought(): Sought {
    const { finding } = this.#sought
    const otherCauses = [...(finding.otherCauses ?? []), ...[...this.others].map(causeOf)]
    return { ...this.#sought, finding: { ...finding, otherCauses } }
  }

  get nowMs(): number {
    return nowOf(this.#trials)
  }

  /** The time that a real try takes beyond its main phase. */
  get overheadMs(): number {
    return this.mode === 'real' ? this.#overheadMs : 0
  }

  isOver(untilMs: number): boolean {
    return this.#trials.signal.aborted || this.nowMs >= untilMs
  }

  /** The time that a try of this loop takes if it passes. */
  passMs({ plan }: Loop): number {
    return this.mode === 'real' ? plan.durationMs + this.#overheadMs : plan.durationMs * this.#pace
  }

  /** The time that the real tries of a rate take, if they are like those so far. */
  rateMs({ loop, tally }: Measured): number {
    return (Math.ceil(rateTries.real / this.jobs(loop)) * tally.seconds * 1000) / Math.max(1, tally.tries)
  }

  /** From now on, all tries of one loop have the same plan, as a rate needs. */
  settle(): void {
    this.#isSettled = true
  }

  /** How many tries may run at once now. Built-in nodes are simulated in this thread. */
  jobs({ plan }: Loop): number {
    const { jobs = 1 } = this.#trials
    if (this.mode === 'real') return clustersAtOnce(plan.system.name, jobs)
    if (jobs === 1 || !isIsolated(plan.system.name)) return 1
    return jobs === 'auto' ? availableParallelism() : jobs
  }

  /** Keeps as many tasks running as tries may run at once. */
  sideBySide(loop: Loop, next: (running: number) => Promise<unknown> | undefined): Promise<void> {
    return keepBusy(() => this.jobs(loop), next)
  }

  /** Adds one try to the tally. Returns false if there is no time for it, or after a Ctrl-C. */
  async add(counting: Counting, options: AttemptOptions = {}): Promise<boolean> {
    const { untilMs = this.endMs, keepsSeed = false } = options
    const startMs = this.nowMs
    if (startMs + this.passMs(counting.loop) >= untilMs) return false
    const plan = this.#planOf(counting.loop)
    const seed = `${this.#seedPrefix}-${++this.#begun}`
    const isKept = (finished: FinishedRun): boolean => this.#isKept(finished, counting.tally.best === finished)
    const { tries } = await tryPlans(
      [keepsSeed ? plan : withSeed(plan, seed)],
      { ...this.#trials, isKept },
      {
        isHit: showing(this.sought.finding),
        forMs: this.endMs - startMs,
        overheadMs: this.#overheadMs,
        hurry: this.#hurry,
        onTry: (finished, isHit) => {
          this.hits += Number(isHit)
          counting.tally = this.#counted(counting.tally, finished, this.nowMs - startMs)
        },
      },
    )
    if (tries === 0) return false
    this.count++
    // A failed try may have ended early, or waited long for the recovery.
    const { run } = counting.tally.last ?? {}
    const simulatedMs = run && isFailure(run.outcome) ? run.seconds * 1000 : plan.durationMs
    this.#pace = (this.nowMs - startMs) / Math.max(1_000, simulatedMs)
    this.#onTry()
    return true
  }

  /** Adds tries one after another, until the tally is enough or the time is over. */
  async addUntil(counting: Counting, isEnough: (tally: Tally) => boolean, options?: AttemptOptions): Promise<void> {
    while (!isEnough(counting.tally)) if (!(await this.add(counting, options))) return
  }

  /** The same with all jobs. `isEnough` also gets the number of tries in progress. */
  async addSideBySide(
    counting: Counting,
    isEnough: (tally: Tally, running: number) => boolean,
    options?: AttemptOptions,
  ): Promise<void> {
    let hasTime = true
    const add = async (): Promise<void> => {
      if (!(await this.add(counting, options))) hasTime = false
    }
    await this.sideBySide(counting.loop, (running) =>
      hasTime && !isEnough(counting.tally, running) ? add() : undefined,
    )
  }

  /** Removes the files of all tries except these. */
  finish(kept: readonly (FinishedRun | undefined)[]): void {
    for (const dir of this.#dirs)
      if (!kept.some((each) => each?.run.dir === dir)) rmSync(dir, { recursive: true, force: true })
  }

  /** Tries stop ending early once another failure keeps ending them, because that would hide the sought one. */
  #planOf(loop: Loop): Plan {
    const plan = hurriedFor(this.#sought.failure.layer, withUsualEnd(unrolled(loop)))
    if (this.#masked >= 2) return runningToEnd(plan)
    return endingAt(this.sought.failure, plan)
  }

  #counted(tally: Tally, finished: FinishedRun, spentMs: number): Tally {
    const { plan, run, mainMs = plan.durationMs } = finished
    const isHit = showing(this.sought.finding)(finished)
    const isReproduction = reproducing(this.sought)(finished)
    const { failure, finding } = this.sought
    const isDeep = run.failures.some((each) =>
      reproduces(each, { ...this.sought, failure: { ...failure, outcome: each.outcome } }),
    )
    for (const each of run.failures) {
      if (!shows(each, this.sought.finding)) this.others.add(each.signature)
      else if (this.#isSettled) this.counted.add(each.signature)
    }
    const isEarly = mainMs < plan.durationMs && !plan.scenarios?.endsMain
    if (isEarly && !this.#isSettled) this.#masked += isDeep ? -1 : 1
    this.#overheadMs = overheadOf(finished) ?? this.#overheadMs
    return {
      tries: tally.tries + 1,
      hits: tally.hits + Number(isHit),
      deepHits: tally.deepHits + Number(isDeep),
      strayHits: tally.strayHits + Number(isStray(run.failures, failure)),
      earlyHits: tally.earlyHits + Number(isHit && isEarly),
      hitsMs: isHit ? [...tally.hitsMs, firstPlanMs(finished, this.sought)] : tally.hitsMs,
      all: [...tally.all, measuredTryOf(finished, finding)],
      passes: tally.passes + Number(run.outcome === 'valid'),
      seconds: tally.seconds + run.seconds,
      mainMs: tally.mainMs + mainMs,
      spentMs: tally.spentMs + spentMs,
      oks: tally.oks + finished.outcome.counts.ok,
      last: finished,
      best: isReproduction && this.#isBetter(finished, tally.best) ? finished : tally.best,
    }
  }

  #isSmaller({ outcome }: FinishedRun): boolean {
    if (this.#original === undefined) return false
    const [before, after] = [amountsOf(this.#original), amountsOf(outcome)]
    return after.faults < before.faults && after.operations < before.operations
  }

  /**
   * A run with the very failure that is sought comes first, and then a smaller one. Whether the role of a node was
   * observed is chance, so it is not worth a run that is no smaller than the original.
   */
  #isBetter(finished: FinishedRun, other: FinishedRun | undefined): boolean {
    if (other === undefined) return true
    const { failure, finding } = this.sought
    const isAlike = ({ run }: FinishedRun): boolean =>
      run.failures.some((each) => isSame(each, finding) && each.outcome === failure.outcome) &&
      !isStray(run.failures, failure)
    if (isAlike(finished) && isAlike(other) && this.#isSmaller(finished) !== this.#isSmaller(other))
      return this.#isSmaller(finished)
    const isExact = ({ run }: FinishedRun): number =>
      Number(run.failures.some((each) => hasName(each, finding) && each.outcome === failure.outcome))
    const [size, otherSize] = [amountsOf(finished.outcome), amountsOf(other.outcome)]
    const excess = size.faults - otherSize.faults || size.operations - otherSize.operations
    return (isExact(other) - isExact(finished) || excess) < 0
  }

  #isKept(finished: FinishedRun, isBest: boolean): boolean {
    const { run } = finished
    const isOnlySought = run.failures.every((failure) => shows(failure, this.sought.finding))
    if (!isOnlySought && this.#trials.isKept?.(finished)) return true
    if (isBest && run.dir !== undefined) this.#dirs.add(run.dir)
    return isBest
  }
}

/** Whether a hit can be the reproducer, and most hits are deep. Otherwise they may come from a shallower bug. */
export function isFaithful({ best, deepHits, hits }: Tally): boolean {
  return best !== undefined && 2 * deepHits >= hits
}

/** Whether a loop shows only the symptom of the sought failure. It never replaces one that shows its cause too. */
export function hasDrifted({ hits, strayHits }: Tally): boolean {
  return strayHits === hits
}

function isStray(failures: readonly RunFailure[], sought: RunFailure): boolean {
  const alike = failures.filter((each) => isSame(each, sought))
  return alike.length > 0 && !alike.some((each) => isCovered(each, sought) || isCovered(sought, each))
}

/** The time of a tally. A simulated try counts with the start of real nodes, so both modes prefer the same plans. */
export function costOf({ seconds, tries }: Tally, mode: Trials['mode']): number {
  return seconds + (mode === 'sim' ? (tries * usualOverheadMs) / 1000 : 0)
}

/** A reproducer that fails within this time is quick, and a few passes of it fit into minutes. */
export const quickMs = 30_000
/** Real timing varies, and a longer main phase costs little beside the start of the nodes. */
const shortestMeanMs = { sim: 250, real: 3_000 }

/**
 * The loop with a main phase that is long enough for most tries to fail: `times` the mean time to the violation. An
 * exponential time exceeds twice its mean in 14 % of tries, and three times in 5 %. If all real tries failed at about
 * the same time, the loop ends at twice the latest one. A simulated loop has so few requests that it would become vacuous.
 */
export function fitted({ loop, tally }: Measured, mode: Trials['mode'], times = 3): Loop {
  const { earlyHits, hits, hitsMs, mainMs, tries } = tally
  const { plan, roundMs = 0 } = loop
  const isRepeating = plan.faults.length === 0 || roundMs > 0
  const endsEarly = 2 * earlyHits >= hits
  if (hits === 0 || !isRepeating || (hits === tries && !endsEarly)) return loop
  // A few hits often underestimate the mean.
  const meanMs = mainMs / (hits - 0.5)
  const isRegular = mode === 'real' && hits >= 2 && earlyHits === tries
  const enoughMs = isRegular ? 2 * Math.max(...hitsMs, mainMs / hits) : Infinity
  // A failure that shows only after the main phase has no time, so its rate decides.
  const wantedMs = endsEarly ? Math.min(times * meanMs, enoughMs) : (plan.durationMs * tries) / hits
  const shortestMs = Math.max(times * shortestMeanMs[mode], roundMs)
  const durationMs = roundedMs(Math.max(shortestMs, Math.min(wantedMs, longestMs(plan, meanMs))))
  return changed(loop, { durationMs })
}

/** Limits the main phase, because each pass of `verify` takes all of it. */
function longestMs({ durationMs }: Plan, meanMs: number): number {
  const neededMs = 2.5 * meanMs
  if (neededMs <= quickMs) return quickMs
  // A slow failure gets the time that it needs, but no plan grows beyond twice that of a quick one.
  const ceilingMs = Math.max(2 * quickMs, durationMs)
  return Math.min(neededMs, ceilingMs)
}
