/** Turns a failed run into the example of a finding: a small plan that fails in the same way, and how often it does. */

import { basename } from 'node:path'
import type { Plan } from '../../nemesis/plan.ts'
import type { Example, Rate } from '../../results/findings/finding.ts'
import { signatureOf } from '../../results/findings/findings.ts'
import { explanationOf, headlineOf } from '../../results/report/headline.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import type { RunWithoutHistory } from '../../results/store/run.ts'
import { type Trials, type Tried, type TryOptions, tryPlans } from '../batch/try-plans.ts'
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
  signature: string,
  search: Search,
): Promise<Example | undefined> {
  const { trials, forMs } = search
  const smallest = await shrink(plan, signature, search)
  const run = await runSimulated(smallest)
  if (signatureOf(smallest.system.name, run.outcome) !== signature) return undefined
  const own = smallest === plan && repeat !== undefined ? { repeat } : {}
  const { dir } = await storeSimulated(smallest, run, { root: trials.root, ...own })
  const example = exampleOf({ mode: 'sim', plan: smallest, outcome: run.outcome, dir, ...own })
  return forMs === 0 ? example : { ...example, rate: await simulatedRate(smallest, signature, trials, forMs / 4) }
}

/**
 * Repeats the plan with new seeds until it has failed several times, even if that takes longer than usual: an example
 * that never fails again could not show that its finding is gone.
 */
export async function simulatedRate(plan: Plan, signature: string, trials: Trials, forMs: number): Promise<Rate> {
  const endMs = performance.now() + forMs
  const tried = await repeated(plan, trials, {
    isHit: ({ run }) => run.signature === signature,
    isOver: ({ hits, tries }) => tries >= simulatedTries && (hits.length >= enoughHits || performance.now() >= endMs),
  })
  return rateOf(tried)
}

/** Shrinks the plan of a failed run on real processes. Returns the run itself if no smaller plan fails again. */
export async function realExample(run: RunWithoutHistory, signature: string, search: Search): Promise<Example> {
  const { plan, environment, outcome, dir } = run
  const own = exampleOf({ mode: 'real', plan, outcome, dir, repeat: environment.repeat })
  if (search.forMs === 0) return own
  const part = { ...search, forMs: search.forMs / 2 }
  const smallest = await shrink(plan, signature, part)
  const measure = (each: Plan): Promise<Tried> =>
    repeated(each, search.trials, {
      isHit: ({ run }) => run.signature === signature,
      isOver: ({ tries }) => tries >= realTries,
      forMs: part.forMs,
      keepsHit: each !== plan,
    })
  const tried = await measure(smallest)
  const [hit] = smallest === plan ? [] : tried.hits
  if (hit !== undefined) return { ...exampleOf({ mode: 'real', ...hit, dir: hit.run.dir ?? '' }), rate: rateOf(tried) }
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

function exampleOf({ mode, plan, outcome, dir, repeat = repeatPlan(mode, `${dir}/plan.json`) }: Failed): Example {
  const texts =
    outcome === undefined ? { cause: '' } : { title: headlineOf(outcome).title, cause: explanationOf(outcome) }
  const operations = outcome?.anomaly === undefined ? {} : { operations: outcome.anomaly.core.length }
  return { mode, plan, run: basename(dir), repeat, ...texts, ...operations }
}
