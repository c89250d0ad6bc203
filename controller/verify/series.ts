/** Judges and stores the tries of a reproducer, and says how far they are from a proof. `tries.ts` has the statistics. */
import { randomUUID } from 'node:crypto'
import type { Options } from '../../cluster/base/settings.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { Rate } from '../../results/findings/finding.ts'
import { headlineOf } from '../../results/report/headline.ts'
import { outcomes } from '../../results/store/outcome.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { endingAtViolation, showing, withSeed } from '../batch/try-plans.ts'
import { fewOks } from '../judge/reasons.ts'
import { type Assignments, changesOf, runnablePlan, withChanges } from './options.ts'
import { idOf, type Reproducer } from './reproducer.ts'
import {
  assumedRate,
  passesNeeded,
  readTries,
  type StoredTry,
  storeTry,
  sumOf,
  type Tally,
  type TryResult,
  tallyOf,
} from './tries.ts'

export interface Try {
  readonly finished: FinishedRun
  readonly purpose: StoredTry['purpose']
  readonly result: TryResult
  /** It repeated a simulated run with its own seed. Only its failure counts. */
  readonly isExact: boolean
  /** Why it is neither a failure nor a pass. */
  readonly reason?: string
}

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
  readonly #id: string
  readonly #call = randomUUID().slice(0, 13)
  readonly #tries: StoredTry[]
  #isProved = false

  /** Throws a `UsageError` for a wrong option. */
  constructor(reproducer: Reproducer, root: string, set: Assignments = {}) {
    const { plan, mode, isFromFile } = reproducer
    this.reproducer = reproducer
    this.changes = changesOf(plan, mode, set)
    this.original = Object.keys(this.changes).length > 0 ? new Series(reproducer, root) : undefined
    this.#root = root
    this.#id = idOf({ ...reproducer, plan: withChanges(plan, this.changes) })
    this.#tries = isFromFile ? [] : readTries(root, this.#id)
  }

  /** Whether this call has completed a count. */
  get isProved(): boolean {
    return this.#isProved
  }

  /** The plan with its own seed. Throws a `UsageError` if it cannot run. */
  plan(): Plan {
    const { plan, mode, rate, isFromFile, planFile } = this.reproducer
    const runnable = runnablePlan(plan, mode, this.changes, planFile)
    // The search lets a plan run to its end if another failure would hide this one.
    return rate === undefined || isFromFile ? endingAtViolation(runnable) : runnable
  }

  /** The plans of its next tries, without end. */
  *plans(nextSeed = (): string => `try ${randomUUID().slice(0, 13)}`): Generator<Plan> {
    const plan = this.plan()
    for (;;) yield this.reproducer.keepsSeed ? plan : withSeed(plan, nextSeed())
  }

  /** Judges and stores a try. Only a caller that reports the answer may complete a count. */
  add(finished: FinishedRun, purpose: Try['purpose'], { mayProve = false } = {}): Try {
    const { finding } = this.reproducer
    const { run, plan } = finished
    const tried = { finished, purpose, ...judged(this.reproducer, finished) }
    const isExact = this.reproducer.mode === 'sim' && plan.seed === this.reproducer.plan.seed
    const lastSeenIn = this.#lastSeenIn()
    const stored: StoredTry = {
      ...{ reproducer: this.#id, finding: finding.signature, ...(this.original && { set: this.changes }) },
      ...{ call: this.#call, purpose, ...(lastSeenIn !== undefined && { lastSeenIn }) },
      ...{ endedAt: new Date().toISOString(), seed: plan.seed, result: tried.result, outcome: run.outcome },
      seconds: Math.round(run.seconds * 10) / 10,
      ...(isExact && { isExact }),
    }
    this.#tries.push(stored)
    const { passes, needed } = this.standing()
    this.#isProved = mayProve && !isExact && tried.result === 'passed' && passes >= needed
    storeTry(this.#root, this.isProved ? { ...stored, isProof: true } : stored)
    return { ...tried, isExact }
  }

  standing(): Standing {
    const { passes, attempt } = this.tally()
    return { rate: this.#measured(), passes, needed: passesNeeded(this.earlierRate(), attempt) }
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

export function judged(reproducer: Reproducer, finished: FinishedRun): Pick<Try, 'result' | 'reason'> {
  const { finding, faults, operations = fewOks * 2, isFromFile, rule } = reproducer
  const { outcome, effects = [] } = finished
  if (showing(finding)(finished) || (isFromFile && outcomes[outcome.outcome].exitCode === 1))
    return { result: 'failed' }
  // A small reproducer may never have the operations of a valid run. It showed the bug with about as many.
  const { ok } = outcome.counts
  const isSmall = ok < fewOks && ok * 2 >= operations && outcome.verdict === 'valid' && !outcome.isInterrupted
  if (outcome.outcome !== 'valid' && !(outcome.outcome === 'vacuous' && isSmall))
    return { result: 'neither', reason: headlineOf(outcome).title }
  if (rule !== undefined && (!outcome.audited?.understood || outcome.audited.uncheckedRules.includes(rule)))
    return { result: 'neither', reason: `The rule ${rule} was not checked` }
  const missing = faults.find((fault) => !effects.includes(fault))
  return missing ? { result: 'neither', reason: `The fault ${missing} had no effect` } : { result: 'passed' }
}
