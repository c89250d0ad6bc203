/** Gives a finding a small reproducer and a rate while the code still has the bug. After the fix, it is too late for both. */

import { existsSync } from 'node:fs'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import type { Example, Finding } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { isNamedAfter } from '../../../results/findings/grouping.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { isPoor } from '../../../results/findings/reproducers.ts'
import { type Sought, soughtOf } from '../../../results/findings/wanted.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { alone, aloneBudget, needsTries } from '../../investigate/shrink/alone.ts'
import { type ExampleSearch, realExample, simulatedExample } from '../../investigate/shrink/example.ts'
import { lasting } from '../../investigate/shrink/loop.ts'
import type { ShrinkSearch } from '../../investigate/shrink/shrink.ts'
import { withTimeLimit } from '../../investigate/try-plans.ts'
import type { FailedRun } from './failed-runs.ts'
import type { Task, Turn } from './task.ts'

export const shrink: Task = {
  name: 'shrink',
  isDue: (finding) => isSeen(finding) && isPoor(finding.example),
  // The faults of a real run that could not be carried out are rarely the reason, so it is stored as it is.
  isInstant: ({ outcome }, { mode, isQuick }) => isQuick || (mode === 'real' && outcome === 'harness'),
  run: (finding, turn) => reproduce(finding, turn, searchIn(turn)),
}

/** The part of `shrink` for which the user of `faultline test` waits. The plan of a rerun has had its tries. */
export const tryAlone: Task = {
  name: 'try alone',
  precedesStoring: true,
  isDue(finding, { failedRuns }) {
    const first = isSeen(finding) && outcomes[finding.outcome].exitCode === 1 ? failedRuns.firstOf(finding) : undefined
    return first !== undefined && !first.run.isRerun && needsTries(first, first.failure)
  },
  run: (finding, turn) => reproduce(finding, turn, { ...searchIn(turn), forMs: aloneBudget.mostMs, find: alone }),
}

async function reproduce(finding: Finding, turn: Turn, search: ExampleSearch): Promise<FindingEvent[]> {
  const first = turn.failedRuns.firstOf(finding)
  const example = await (first?.run.mode === 'sim'
    ? fromSimulated(first, finding, turn, search)
    : fromReal(finding, turn, search))
  return example ? [{ type: 'reproduced', signature: finding.signature, outcome: finding.outcome, example }] : []
}

async function fromSimulated(
  { plan, run: { id, repeat }, failure, simulated }: FailedRun,
  finding: Finding,
  turn: Turn,
  search: ExampleSearch,
): Promise<Example | undefined> {
  const { trials, leftMs } = turn
  const dir = turn.failedRuns.dirOf(id)
  const example = await simulatedExample({ plan, repeat, simulated, dir }, soughtFor(failure, finding, turn), {
    ...search,
    // Real runs can regroup the simulated failures into a new finding, so this may be the real part.
    trials: { ...trials, mode: 'sim' },
    signal: withTimeLimit(trials.signal, leftMs),
  })
  if (example === undefined)
    turn.addProblem(
      `a second run did not reproduce ${finding.signature}${repeat ? `; to repeat it, run ${repeat}` : ''}`,
    )
  return example
}

/** Starts from the simplest stored run. */
async function fromReal(finding: Finding, turn: Turn, search: ExampleSearch): Promise<Example | undefined> {
  const kept = turn.results.runs().flatMap((run) => {
    const failure = run.failures.find((each) => isNamedAfter(each, finding))
    return failure && run.dir !== undefined && existsSync(run.dir)
      ? { failure, stored: readWithoutHistory(run.dir) }
      : []
  })
  const [simplest] = kept.sort((a, b) => bySimplicity(a.stored.plan, b.stored.plan))
  return simplest && realExample(simplest.stored, soughtFor(simplest.failure, finding, turn), search)
}

/** Orders plans by their faults. One with backlogs comes last. Its tries are slow, and do not repeat their scenarios until they fail. */
export function bySimplicity(one: Plan, other: Plan): number {
  const onceOf = (plan: Plan): number => Number(lasting(plan, plan.durationMs).scenarios?.playsOnce ?? false)
  return onceOf(one) - onceOf(other) || faultsOf(one).length - faultsOf(other).length
}

function searchIn({ trials, forMs, emit }: Turn): ShrinkSearch {
  return { trials, forMs, onProgress: (progress) => emit({ type: 'shrink progressed', progress }) }
}

/** The failures of the other findings stay out of the rate, because `verify` counts them as passes. */
function soughtFor(failure: RunFailure, finding: Finding, { results }: Turn): Sought {
  // A campaign that ends with its first failure lists only the findings that it has seen.
  const open = results.earlier.filter((each) => statusOf(each) !== 'gone')
  const others = [...results.findings(), ...open].filter(({ signature }) => !findingNamed([finding], signature))
  return soughtOf(failure, [finding, ...others])
}
