/** Turns a failed run into the example of a finding: a small plan that fails in the same way, and how often it does. */

import { basename } from 'node:path'
import type { Plan } from '../../nemesis/plan.ts'
import { failuresOf, focusedOn } from '../../results/findings/failures.ts'
import type { Example, Rate } from '../../results/findings/finding.ts'
import { isOwn } from '../../results/findings/grouping.ts'
import { readFindings } from '../../results/findings/store.ts'
import { reproduces, type Sought, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { explanationOf, headlineOf } from '../../results/report/headline.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import type { RunWithoutHistory } from '../../results/store/run.ts'
import { reproducing, showing, type Trials, type Tried, type TryOptions, tryPlans } from '../batch/try-plans.ts'
import { repeatPlan } from '../run/environment.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import { type Search, shrink, withSeed } from './shrink.ts'

/** A plan and the command that runs it. */
export interface FailedPlan {
  readonly plan: Plan
  /** Absent if the command needs the file of a plan, which may be removed. The example has its own plan. */
  readonly repeat: string | undefined
}

/**
 * The failure of a stored run that belongs to `named`, or else that in its headline, with its finding in this directory of
 * runs; `undefined` if it has none.
 */
export function soughtIn(plan: Plan, outcome: Outcome, root: string, named?: Wanted): Sought | undefined {
  const failures = failuresOf(plan.system.name, outcome)
  const failure = failures.find((each) => named !== undefined && isOwn(each, named)) ?? failures[0]
  return failure && soughtOf(failure, readFindings(root))
}

/** The least number of runs from which the rate of a simulated plan is computed, and of failures among them. */
const simulatedTries = 20
const enoughHits = 3
const realTries = 5

/**
 * Shrinks a plan that failed in simulation, and stores a run of the smallest one. Throws a `StoreError` if it cannot be
 * stored, and returns `undefined` if the plan does not fail again, which is a bug in the simulation.
 */
export async function simulatedExample(
  { plan, repeat }: FailedPlan,
  sought: Sought,
  search: Search,
): Promise<Example | undefined> {
  const { trials, forMs } = search
  const { finding } = sought
  const smallest = await shrink(plan, sought, search)
  const run = await runSimulated(smallest)
  if (!failuresOf(plan.system.name, run.outcome).some((failure) => reproduces(failure, sought))) return undefined
  const own = smallest === plan && repeat !== undefined ? { repeat } : {}
  const { dir } = await storeSimulated(smallest, run, { root: trials.root, ...own })
  const example = exampleOf({ mode: 'sim', plan: smallest, outcome: run.outcome, dir, ...own }, finding)
  return forMs === 0 ? example : { ...example, rate: await simulatedRate(smallest, finding, trials, forMs / 4) }
}

/**
 * Repeats the plan with new seeds until it has failed several times, even if that takes longer than usual: an example
 * that never fails again could not show that its finding is gone.
 */
export async function simulatedRate(plan: Plan, finding: Wanted, trials: Trials, forMs: number): Promise<Rate> {
  const endMs = performance.now() + forMs
  const tried = await repeated(plan, trials, {
    isHit: showing(finding),
    isOver: ({ hits, tries }) => tries >= simulatedTries && (hits.length >= enoughHits || performance.now() >= endMs),
  })
  return rateOf(tried)
}

/** Shrinks the plan of a failed run on real processes. Returns the run itself if no smaller plan fails again. */
export async function realExample(run: RunWithoutHistory, sought: Sought, search: Search): Promise<Example> {
  const { plan, environment, outcome, dir } = run
  const { finding } = sought
  const own = exampleOf({ mode: 'real', plan, outcome, dir, repeat: environment.repeat }, finding)
  if (search.forMs === 0) return own
  const part = { ...search, forMs: search.forMs / 2 }
  const smallest = await shrink(plan, sought, part)
  const isReproducer = reproducing(sought)
  const measure = (each: Plan): Promise<Tried> =>
    repeated(each, search.trials, {
      isHit: showing(finding),
      isOver: ({ tries }) => tries >= realTries,
      forMs: part.forMs,
      ...(each !== plan && { keepsHit: isReproducer }),
    })
  const tried = await measure(smallest)
  const hit = smallest === plan ? undefined : tried.hits.find(isReproducer)
  if (hit !== undefined)
    return { ...exampleOf({ mode: 'real', ...hit, dir: hit.run.dir ?? '' }, finding), rate: rateOf(tried) }
  return { ...own, rate: rateOf(smallest === plan ? tried : await measure(plan)) }
}

/** Runs the plan with new seeds until `isOver`. */
export function repeated(
  plan: Plan,
  trials: Trials,
  options: TryOptions & Required<Pick<TryOptions, 'isOver'>>,
): Promise<Tried> {
  function* seeded(): Iterable<Plan> {
    for (let seed = 1; ; seed++) yield withSeed(plan, `again ${seed}`)
  }
  return tryPlans(seeded(), trials, options)
}

function rateOf({ hits, tries }: Tried): Rate {
  return { hits: hits.length, tries }
}

interface Failed {
  readonly mode: Example['mode']
  readonly plan: Plan
  readonly outcome: Outcome | undefined
  readonly dir: string
  /** Default: the command that runs the stored plan. */
  readonly repeat?: string
}

function exampleOf(failed: Failed, finding: Wanted): Example {
  const { mode, plan, dir, repeat = repeatPlan(mode, `${dir}/plan.json`) } = failed
  const outcome = failed.outcome && focusedOn(plan.system.name, failed.outcome, (failure) => isOwn(failure, finding))
  const texts =
    outcome === undefined ? { cause: '' } : { title: headlineOf(outcome).title, cause: explanationOf(outcome) }
  const operations = outcome?.anomaly === undefined ? {} : { operations: outcome.anomaly.core.length }
  return { mode, plan, run: basename(dir), repeat, ...texts, ...operations }
}
