/**
 * The first tests of `faultline test`: one for each earlier finding. Its plan runs as it is stored, and then with new seeds,
 * because an edit shifts the schedule of a run. All stored plans come first.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { TestRow, TestState } from '../../../results/analysis/coverage/suite-rows.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { withUsualEnd } from '../../investigate/try-plans.ts'
import { whyUnreached } from '../../investigate/verify/judged.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { seedSource } from '../../planning/inputs/seed-source.ts'
import { asWord, type PlannedRun } from '../../run/parallel/planned-run.ts'
import type { RunResult, TestRuns } from '../../run/parallel/test-runs.ts'
import { hasPassed, type RerunTarget } from './reruns.ts'

interface Rerun {
  readonly kind: 'stored plan' | 'new seed'
  readonly plan: Plan
  /** One run can have shown several findings. */
  readonly owners: readonly RerunTarget[]
}

export interface FinishedRerun extends Rerun {
  readonly finished: RunResult
  /** Without the failures that known issues explain. */
  readonly outcome: OutcomeName
  /** Why a run without a failure does not count. */
  readonly missed: string | undefined
}

/** The passes that a finding needs, unless it has passed before. The suite follows, so few suffice. */
const wantedPasses = { sim: 4, real: 3 }
/** The further seeds that a test gets to reach its aim. */
const spareSeeds = 2

export class RerunRuns implements TestRuns {
  readonly mode: Mode
  readonly done: FinishedRerun[] = []
  readonly #targets: readonly RerunTarget[]
  readonly #hasKnownIssues: boolean
  /** The runs that have begun, by their ids. */
  readonly #given = new Map<string, Rerun>()

  /** The latest finding comes first. */
  constructor(targets: readonly RerunTarget[], { hasKnownIssues, mode }: { hasKnownIssues: boolean; mode: Mode }) {
    this.mode = mode
    this.#hasKnownIssues = hasKnownIssues
    this.#targets = targets.filter(({ reproducer }) => reproducer.mode === mode)
  }

  next(): PlannedRun | undefined {
    // The first run is the most likely to fail, so it gets the machine to itself.
    if (this.#given.size === 1 && this.done.length === 0) return undefined
    const unbegun = this.#targets.find((each) => this.#begunFor(each) === 0)
    const target = unbegun ?? this.#targets.find((each) => this.#needsRun(each))
    if (target === undefined) return undefined
    const stored = target.reproducer.plan
    const kind = unbegun ? 'stored plan' : 'new seed'
    const plan = unbegun ? stored : withSeed(stored, `try ${seedSource.ofTry()}`)
    const owners = this.#targets.filter(({ reproducer }) => isDeepStrictEqual(reproducer.plan, stored))
    const id = `${this.mode === 'sim' ? 'simulated' : 'real'} rerun ${this.#given.size + 1} (${kind})`
    this.#given.set(id, { kind, plan, owners })
    return {
      id,
      mode: this.mode,
      group: asWord(plan.workload.name),
      plan: this.#hasKnownIssues ? withUsualEnd(plan) : plan,
      isRerun: true,
      // A stored simulation already says how it ends, and then repeats exactly.
      ...(unbegun && this.mode === 'sim' && { atFailure: 'announce' }),
    }
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const rerun = this.#given.get(finished.run.id)
    if (rerun === undefined) return
    const judged = finished.outcome && { plan: rerun.plan, outcome: finished.outcome, run: finished.run }
    const unreached = rerun.owners.flatMap(({ reproducer }) => (judged && whyUnreached(reproducer, judged)) ?? [])
    const isFailed = outcomes[outcome].exitCode === 1
    const missed = outcome === 'valid' ? unreached[0] : isFailed ? undefined : finished.run.cause
    this.done.push({ ...rerun, finished, outcome, missed })
  }

  rows(): TestRow[] {
    return this.#targets.map((each) => ({
      kind: 'finding',
      name: each.finding.signature,
      mode: this.mode,
      state: this.#stateOf(each),
    }))
  }

  #begunFor(target: RerunTarget): number {
    return [...this.#given.values()].filter(({ owners }) => owners.includes(target)).length
  }

  #doneFor(target: RerunTarget): FinishedRerun[] {
    return this.done.filter(({ owners }) => owners.includes(target))
  }

  #needsRun(target: RerunTarget): boolean {
    const misses = this.#doneFor(target).filter(({ missed }) => missed !== undefined).length
    const wanted = hasPassed(target.finding) ? 1 : wantedPasses[this.mode]
    return this.#begunFor(target) < wanted + Math.min(misses, spareSeeds)
  }

  #stateOf(target: RerunTarget): TestState {
    const done = this.#doneFor(target)
    if (done.some(({ outcome }) => outcomes[outcome].exitCode === 1)) return 'failed'
    if (done.length < this.#begunFor(target) || this.#needsRun(target)) return 'not run'
    return done.some(({ missed }) => missed === undefined) ? 'passed' : 'not reached'
  }
}
