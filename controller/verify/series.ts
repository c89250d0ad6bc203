/** Stores the tries of a reproducer, and says how far they are from a proof. `tries.ts` has the statistics. */

import { randomUUID } from 'node:crypto'
import { seededRandom } from '../../cluster/base/random.ts'
import type { Options } from '../../cluster/base/settings.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { Rate } from '../../results/findings/finding.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { isRare } from '../../results/findings/reproducers.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { endingAtViolation, runningToEnd, withSeed } from '../batch/try-plans.ts'
import { passesNeeded, savedPassesNeeded, simulatedPassesNeeded } from '../shrink/chance.ts'
import { withBranch } from '../simulate/branches.ts'
import { type Judgement, judged } from './judged.ts'
import { type Assignments, changesOf, runnablePlan, withChanges } from './options.ts'
import { idOf, type Reproducer, wantedNamed } from './reproducer.ts'
import {
  assumedRate,
  failuresBeside,
  readTries,
  type StoredTry,
  storeTry,
  sumOf,
  type Tally,
  tallyOf,
} from './tries.ts'

export interface Try extends Judgement {
  readonly finished: FinishedRun
  readonly purpose: StoredTry['purpose']
  /** The try repeated the stored run, or had another plan. Only its failure counts, and not for the rate. */
  readonly isExact: boolean
}

/** A few heartbeats of a usual store. */
const mostDelayMs = 300

/** How far a proof is. */
export interface Standing {
  /** How often the reproducer failed before. Without a hit, `needed` rests on `assumedRate`. */
  readonly rate: Rate
  /** The tries in a row that have passed, also in earlier calls, and how many must. */
  readonly passes: number
  readonly needed: number
}

/** The tries of a reproducer with one choice of options: the stored ones, and those that this call adds. */
export class Series {
  readonly reproducer: Reproducer
  readonly changes: Options
  /** The tries with the reproducer's own options. Absent if these are its options. */
  readonly original: Series | undefined
  readonly #root: string
  readonly #names: Pick<StoredTry, 'reproducer' | 'finding' | 'set'>
  readonly #call = randomUUID().slice(0, 13)
  readonly #tries: StoredTry[]
  #isProved = false
  /** Another failure has ended a try early, so later tries run to their end. */
  #isMasked = false

  /** Throws a `UsageError` for a wrong option. */
  constructor(reproducer: Reproducer, root: string, set: Assignments = {}) {
    const { plan, mode, isFromFile } = reproducer
    this.reproducer = reproducer
    this.changes = changesOf(plan, mode, set)
    this.original = Object.keys(this.changes).length > 0 ? new Series(reproducer, root) : undefined
    this.#root = root
    this.#names = {
      reproducer: idOf({ ...reproducer, plan: withChanges(plan, this.changes) }),
      finding: reproducer.finding.signature,
      ...(this.original && { set: this.changes }),
    }
    this.#tries = isFromFile ? [] : readTries(root, this.#names)
  }

  /** Whether this call has completed a count. */
  get isProved(): boolean {
    return this.#isProved
  }

  /** The plan with its own seed. Throws a `UsageError` if it cannot run. */
  plan(): Plan {
    const { plan, mode, rate, isFromFile, planFile, aimsAtRule, branch } = this.reproducer
    const runnable = runnablePlan(plan, mode, this.changes, planFile)
    // The search lets a plan run to its end if another failure would hide this one.
    if ((rate ?? branch) !== undefined && !isFromFile) return runnable
    return endingAtViolation(aimsAtRule ? { ...runnable, endsAtBrokenRule: true } : runnable)
  }

  /** The plans of its next tries, without end. */
  *plans(nextSeed = randomSeed): Generator<Plan> {
    const { keepsSeed, keptFingerprint } = this.reproducer
    const own = this.plan()
    const branch = keptFingerprint === undefined ? undefined : own.world?.branches?.at(-1)
    for (;;) {
      const plan = this.#isMasked ? runningToEnd(own) : own
      if (branch) yield withBranch(plan, { ...branch, seed: nextSeed() })
      else yield keepsSeed ? plan : withSeed(plan, nextSeed())
    }
  }

  /**
   * The plans that test a fix. A rare failure may need a timer of the store to fire just before the next step of an
   * examination, so a small change of that timer can hide it. Every third try therefore delays those steps. It has another
   * rate, so only its failure counts.
   */
  *testPlans(nextSeed = randomSeed): Generator<Plan> {
    const { mode, plan, isFromFile, keptFingerprint } = this.reproducer
    const isExamined = [plan, ...plan.faults, ...(plan.scenarios?.list ?? [])].some(({ examination }) => examination)
    const isDelayed =
      mode === 'sim' && isExamined && !isFromFile && keptFingerprint === undefined && isRare(this.earlierRate())
    let count = 0
    for (const next of this.plans(nextSeed)) {
      const examinationDelayMs = seededRandom(next.seed).between(1, mostDelayMs)
      yield isDelayed && ++count % 3 === 0 ? { ...next, examinationDelayMs } : next
    }
  }

  /** Judges and stores a try. Only a caller that reports the answer may complete a count. */
  add(finished: FinishedRun, purpose: Try['purpose'], { mayProve = false, isChosen = false } = {}): Try {
    const { finding, mode, older = [] } = this.reproducer
    const { run, plan } = finished
    const beside = failuresBeside([...this.#tries, ...(this.original ? this.original.#tries : [])]).map(wantedNamed)
    const tried = { finished, purpose, ...judged({ ...this.reproducer, older: [...older, ...beside] }, finished) }
    const { isNewFailure, others, result } = tried
    if (result === 'neither' && others.length > 0 && finished.mainMs !== undefined) this.#isMasked = true
    const isDelayed = plan.examinationDelayMs !== this.reproducer.plan.examinationDelayMs
    const isExact = isChosen || isDelayed || (mode === 'sim' && lastSeedOf(plan) === lastSeedOf(this.reproducer.plan))
    const lastSeenIn = this.#lastSeenIn()
    const stored: StoredTry = {
      ...this.#names,
      call: this.#call,
      purpose,
      ...(lastSeenIn !== undefined && { lastSeenIn }),
      endedAt: new Date().toISOString(),
      seed: lastSeedOf(plan),
      result,
      outcome: run.outcome,
      seconds: Math.round(run.seconds * 10) / 10,
      ...(isExact && { isExact }),
      ...(failuresIn(run).some((failure) => isOwn(failure, finding)) && { hasOwnCause: true }),
      ...(others.length > 0 && { others }),
      ...(isNewFailure && { isNewFailure }),
    }
    this.#tries.push(stored)
    const { passes, needed } = this.standing()
    this.#isProved = mayProve && !isExact && tried.result === 'passed' && passes >= needed
    storeTry(this.#root, this.isProved ? { ...stored, isProof: true } : stored)
    return { ...tried, isExact }
  }

  standing(): Standing {
    const { passes, attempt } = this.tally()
    const { mode, isFromFile } = this.reproducer
    const earlier = this.earlierRate()
    const inCount = mode === 'sim' ? simulatedPassesNeeded : passesNeeded
    const needed = isFromFile ? savedPassesNeeded(earlier, mode) : inCount(earlier, attempt)
    return { rate: this.#measured(), passes, needed }
  }

  tally(): Tally {
    return tallyOf(this.#tries, this.#lastSeenIn())
  }

  /** The rate that the passes must exclude. */
  earlierRate(): Rate {
    const measured = this.#measured()
    if (measured.hits > 0) return measured
    const seen = this.reproducer.finding.sightings
      .filter(({ hits }) => hits > 0)
      .reduce((sum, { hits, runs }) => sumOf(sum, { hits, tries: runs }), none)
    return assumedRate(seen.tries / Math.max(1, seen.hits), measured.tries)
  }

  /** Changed options that have failed have their own rate, because they may have made the bug rarer. */
  #measured(): Rate {
    const { rate } = this.tally()
    if (this.original === undefined) return sumOf(this.reproducer.rate ?? none, rate)
    if (rate.hits > 0) return rate
    return sumOf(this.original.#measured(), { hits: 0, tries: this.original.tally().passes })
  }

  #lastSeenIn(): string | undefined {
    return this.reproducer.finding.sightings.findLast(({ hits }) => hits > 0)?.campaign
  }
}

const none: Rate = { hits: 0, tries: 0 }

export function randomSeed(): string {
  return `try ${randomUUID().slice(0, 13)}`
}

export function lastSeedOf({ seed, world }: Plan): string {
  return world?.branches?.at(-1)?.seed ?? seed
}
