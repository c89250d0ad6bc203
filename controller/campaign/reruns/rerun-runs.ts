/** The first tests of `faultline test`: one for each earlier finding, which consists of its reruns. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { TestRow, TestState } from '../../../results/analysis/coverage/suite-rows.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { withUsualEnd } from '../../investigate/try-plans.ts'
import { asWord, type PlannedRun, type RunResult, type TestRuns } from '../../run/parallel/planned-run.ts'
import type { Rerun, RerunTarget } from './reruns.ts'

export interface FinishedRerun extends Rerun {
  readonly finished: RunResult
  /** Without the failures that known issues explain. */
  readonly outcome: OutcomeName
}

export class RerunRuns implements TestRuns {
  readonly mode: Mode
  readonly done: FinishedRerun[] = []
  /** By their ids. */
  readonly #all: ReadonlyMap<string, Rerun>
  readonly #hasKnownIssues: boolean
  #given = 0

  constructor(reruns: readonly Rerun[], { hasKnownIssues, mode }: { hasKnownIssues: boolean; mode: Mode }) {
    this.mode = mode
    this.#hasKnownIssues = hasKnownIssues
    this.#all = new Map(
      reruns.flatMap((each, at) => (each.mode === mode ? [[`rerun ${at + 1} (${each.kind})`, each]] : [])),
    )
  }

  next(): PlannedRun | undefined {
    const [id, rerun] = [...this.#all][this.#given] ?? []
    // The first run is the most likely to fail, so it gets the machine to itself.
    if (id === undefined || rerun === undefined || (this.#given === 1 && this.done.length === 0)) return undefined
    this.#given++
    const { kind, mode, plan } = rerun
    return {
      id,
      mode,
      group: asWord(plan.workload.name),
      plan: this.#hasKnownIssues ? withUsualEnd(plan) : plan,
      isRerun: true,
      // A stored simulation already says how it ends, and then repeats exactly.
      ...(kind === 'stored plan' && mode === 'sim' && { atFailure: 'announce' }),
    }
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const rerun = this.#all.get(finished.run.id)
    if (rerun) this.done.push({ ...rerun, finished, outcome })
  }

  rows(): TestRow[] {
    const findings = new Set([...this.#all.values()].flatMap(({ owners }) => owners))
    return [...findings].map((each) => ({
      kind: 'finding',
      name: each.finding.signature,
      mode: this.mode,
      state: this.#stateOf(each),
    }))
  }

  #stateOf(target: RerunTarget): TestState {
    const isOwn = ({ owners }: Rerun): boolean => owners.includes(target)
    const seen = this.done.filter(isOwn).map(({ outcome }) => outcome)
    if (seen.some((outcome) => outcomes[outcome].exitCode === 1)) return 'failed'
    if (seen.length < [...this.#all.values()].filter(isOwn).length) return 'not run'
    return seen.includes('valid') ? 'passed' : 'not reached'
  }
}
