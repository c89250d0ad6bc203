/**
 * Deals the tests of a suite to runs. Tests that need the same cluster follow each other on it, because the start and the
 * final reads of a run cost as much as several tests.
 */
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { stableLeader } from '../../../results/analysis/coverage/suite-rows.ts'
import { seedAfter } from '../inputs/seed.ts'
import { declaredBy, isTraced, needsOf, planFor } from './plan.ts'
import type { Suite, SuiteTest } from './suite.ts'

export interface SuiteRun {
  readonly tests: readonly SuiteTest[]
  readonly plan: Plan
}

/** More plays in one run would leave cores idle, and make its failure slow to repeat. */
const mostPlays = 8
/** The runs before the test `stable-leader`. */
const firstRuns = 3

/** The runs that play these tests, with consecutive seeds from `firstSeed`. Those that most often fail come first. */
export function runsFor(suite: Suite, tests: readonly SuiteTest[], firstSeed: string): SuiteRun[] {
  const random = seededRandom(firstSeed).fork('suite')
  const played = random.shuffle(tests.filter(({ scenario }) => scenario !== undefined)).sort(byRank)
  const batches = [...Map.groupBy(played, (test) => clusterOf(test, suite)).values()]
    .flatMap(inBatches)
    .sort(([a], [b]) => byRank(a, b))
  const runs: { tests: SuiteTest[]; plan: Plan }[] = []
  const add = (batch: SuiteTest[]): void => {
    const at = runs.length
    const sizes = batch[0]?.sizes ?? []
    // A small cluster is cheaper, so it gets the first runs, and twice as many.
    const nodes = [sizes[0], ...sizes][at % (sizes.length + 1)] ?? 1
    runs.push({ tests: batch, plan: planFor(suite, batch, { seed: seedAfter(firstSeed, at), nodes, at }) })
  }
  // Most bugs show in the first runs. But the later tests would miss their aims under a leader that keeps changing.
  const stable = tests.filter(({ kind }) => kind === stableLeader.kind)
  batches.toSpliced(firstRuns, 0, ...stable.map((test) => [test])).forEach(add)
  const shared = (): typeof runs => runs.filter(({ tests: [first] }) => first?.kind !== stableLeader.kind)
  for (const test of tests.filter((test) => test.scenario === undefined && !stable.includes(test))) {
    const run = shared().find(
      ({ plan }) => test.name === String(test.kind === 'nodes' ? plan.system.nodes : plan.workload.name),
    )
    if (run) run.tests.push(test)
    else add([test])
  }
  return runs
}

function byRank(a: SuiteTest | undefined, b: SuiteTest | undefined): number {
  return (declaredBy(a).rank ?? 5) - (declaredBy(b).rank ?? 5)
}

/** Tests can share a run if this is equal. */
function clusterOf(test: SuiteTest, suite: Suite): string {
  const needs = needsOf(test)
  const mayTrace = needs.some((fault) => isTraced(fault, suite))
  return JSON.stringify([test.sizes, declaredBy(test).setup, needs.includes('membership'), mayTrace])
}

/** Splits the tests into runs of about equal length. */
function inBatches(tests: readonly SuiteTest[]): SuiteTest[][] {
  const playsOf = (test: SuiteTest): number => declaredBy(test).plays ?? 1
  const total = tests.reduce((sum, test) => sum + playsOf(test), 0)
  const length = total / Math.ceil(total / mostPlays)
  let before = 0
  const batches = Map.groupBy(tests, (test) => {
    before += playsOf(test)
    return Math.floor((before - playsOf(test)) / length)
  })
  return [...batches.values()]
}
