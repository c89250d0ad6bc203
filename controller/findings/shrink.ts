/** Makes the plan of a failed run small, as long as it still fails in the same way. */
import type { Plan, PlannedFault } from '../../nemesis/plan.ts'
import type { PlannedScenario } from '../../nemesis/scenario.ts'
import type { Sought } from '../../results/findings/wanted.ts'
import { reproducing, type Trials, tryPlans } from '../batch/try-plans.ts'
import { defaults } from '../plan/options.ts'
import { partsOf } from '../plan/parts.ts'

export interface Search {
  readonly trials: Trials
  /** Limits the time to shrink the plan. With 0, it stays as it is. */
  readonly forMs: number
  /** Called with each smaller plan that still fails. */
  readonly onSmaller?: (plan: Plan) => void
}

/** How many new seeds a smaller plan gets. */
const seedsOf = { sim: 8, real: 2 }
/** A plan is steady if it fails with this many of its new seeds. */
const steadyHits = 2
const simplestMs = [1_000, 5_000]

/**
 * Returns the smallest plan that was found to have this failure, under any symptom. `plan` itself must fail. Each smaller
 * plan gets several seeds, because shrinking with a single one soon gets stuck. If a plan is steady, smaller ones must be
 * steady too: a plan that hardly ever fails can neither be tried on real processes, nor show that a finding is gone.
 */
export async function shrink(plan: Plan, sought: Sought, { trials, forMs, onSmaller }: Search): Promise<Plan> {
  const endMs = performance.now() + forMs
  const isOver = (): boolean => trials.signal.aborted || performance.now() >= endMs
  const seeds = seedsOf[trials.mode]
  let seed = 0
  /** Returns those plans that fail, at most `wanted`. */
  const failing = async (plans: Iterable<Plan>, wanted: number): Promise<Plan[]> => {
    const { hits } = await tryPlans(plans, trials, {
      isHit: reproducing(sought),
      isOver: ({ hits }) => hits.length >= wanted || isOver(),
    })
    return hits.map((hit) => hit.plan)
  }
  function* reseeded(tried: Plan, count: number): Iterable<Plan> {
    for (let tries = 0; tries < count; tries++) yield withSeed(tried, String(++seed))
  }
  let smallest = plan
  let isSteady = false
  // Some failures need no fault and only a moment. This is tried first, as all else takes longer.
  for (const durationMs of simplestMs.filter((ms) => ms < plan.durationMs)) {
    if (isSteady) break
    const found = await failing(reseeded(withScenarios({ ...plan, durationMs, faults: [] }, []), seeds), steadyHits)
    isSteady = found.length === steadyHits
    if (isSteady) smallest = found[0] ?? plan
  }
  if (isSteady) onSmaller?.(smallest)
  else isSteady = (await failing(reseeded(plan, seeds), steadyHits)).length === steadyHits
  /** Replaces the smallest plan by this one if it fails often enough. */
  const isAccepted = async (smaller: Plan): Promise<boolean> => {
    const lastSeed = seed
    const found = await failing(reseeded(smaller, seeds), steadyHits)
    // Among many plans, some fail twice by chance. So unless it failed at once, more seeds must confirm it.
    const isSteadyToo =
      found.length === steadyHits &&
      (seed - lastSeed <= steadyHits + 1 ||
        (await failing(reseeded(smaller, 2 * seeds), steadyHits)).length === steadyHits)
    if (isSteady && !isSteadyToo) return false
    const [first] = found.length > 0 ? found : await failing([smaller], 1)
    if (first === undefined) return false
    smallest = first
    onSmaller?.(first)
    isSteady = isSteadyToo
    return true
  }
  for (let before: Plan | undefined; before !== smallest && !isOver(); ) {
    before = smallest
    for (const pass of passes) {
      // After a success the list is shorter, and the next proposal is at the same place.
      for (let at = 0, proposals = pass(smallest); !isOver(); ) {
        const smaller = proposals[at]
        if (smaller === undefined) break
        if (await isAccepted(smaller)) proposals = pass(smallest)
        else at++
      }
    }
  }
  return smallest
}

/** The same settings and faults with other operations and timings. */
export function withSeed({ world, ...plan }: Plan, seed: string): Plan {
  const { seed: _seed, ...others } = world ?? {}
  return { ...plan, seed, ...(Object.keys(others).length === 0 ? {} : { world: others }) }
}

/** Lists the plans that are smaller in one respect, the smallest first. Their seeds are the same. */
type Pass = (plan: Plan) => readonly Plan[]

/** From big steps to small ones. */
const passes: readonly Pass[] = [
  parts,
  oneScenario,
  (plan) => below(plan.durationMs, [1_000, 2_000, 3_000, 5_000, 7_000, 10_000, 15_000, 20_000]).map(lasting(plan)),
  (plan) => fewer(plan.faults).map((faults) => ({ ...plan, faults })),
  (plan) => fewer(plan.scenarios?.list ?? []).map((list) => withScenarios(plan, list)),
  fewerSteps,
  startingEarlier,
  withoutExtras,
  ({ sessionTtl, ...plan }) => (sessionTtl === undefined ? [] : [plan]),
  // Scenarios count their nodes, so fewer nodes would change their meaning.
  (plan) =>
    below(plan.scenarios ? 0 : plan.system.nodes, [3, 4, 5]).map((nodes) => ({
      ...plan,
      system: { ...plan.system, nodes },
    })),
  (plan) => below(plan.clients, [1, 2, 3, 5]).map((clients) => ({ ...plan, clients })),
  (plan) => fewerOps(plan, 'keys', [1, 2]),
  (plan) => fewerOps(plan, 'rate', [1, 2, 5, 10]),
  usualOptions,
  (plan) => below(plan.durationMs, [500, 1_500, 2_500, 4_000, 6_000, 8_000]).map(lasting(plan)),
  shorterFaults,
]

/** The values of a list that are smaller than the present one. */
function below(present: number, values: readonly number[]): number[] {
  return values.filter((value) => value < present)
}

/**
 * Short runs, each with the faults of one part of the plan. Short runs are also simulated faster, so this comes first:
 * removing faults from a long run can take all the time.
 */
function parts(plan: Plan): Plan[] {
  return below(plan.durationMs, [2_000, 5_000, 10_000]).flatMap((durationMs) => {
    const smaller: Plan[] = []
    for (let fromMs = 0; fromMs + durationMs / 2 < plan.durationMs; fromMs += durationMs / 2) {
      const isActive = (fault: PlannedFault): boolean =>
        beginMs(fault) < fromMs + durationMs && beginMs(fault) + fault.forMs > fromMs
      const faults = plan.faults.filter(isActive).map((fault) => earlier(fault, fromMs))
      if (faults.length > 0) smaller.push({ ...plan, durationMs, faults })
    }
    return smaller
  })
}

/** Faults that would begin after the end of the main phase are left out. */
function lasting(plan: Plan): (durationMs: number) => Plan {
  return (durationMs) => ({ ...plan, durationMs, faults: plan.faults.filter((fault) => beginMs(fault) < durationMs) })
}

function beginMs({ begin }: PlannedFault): number {
  return 'atMs' in begin ? begin.atMs : begin.notBeforeMs
}

function earlier(fault: PlannedFault, byMs: number): PlannedFault {
  const { begin } = fault
  const atMs = Math.max(0, beginMs(fault) - byMs)
  return { ...fault, begin: 'atMs' in begin ? { atMs } : { ...begin, notBeforeMs: atMs } }
}

/** Removes all items, then each half, each quarter, and so on down to single items. */
function fewer<Item>(items: readonly Item[]): Item[][] {
  const smaller: Item[][] = []
  for (let size = items.length; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < items.length; from += size) smaller.push(items.toSpliced(from, size))
  }
  return smaller
}

/** A scenario alone repeats until the run ends, so it often fails more reliably than the whole plan. */
function oneScenario(plan: Plan): Plan[] {
  const { list = [] } = plan.scenarios ?? {}
  const durationMs = Math.min(plan.durationMs, 10 * (plan.scenarios?.failoverMs ?? 0))
  const isFirst = ({ id, name }: PlannedScenario): boolean => list.find((each) => each.name === name)?.id === id
  // One of each kind comes first.
  const ordered = [...list.filter(isFirst), ...list.filter((scenario) => !isFirst(scenario))]
  return list.length < 2 ? [] : ordered.map((scenario) => withScenarios({ ...plan, durationMs }, [scenario]))
}

/** Cuts off the end of a scenario, or leaves out one of its faults. */
function fewerSteps(plan: Plan): Plan[] {
  const { list = [] } = plan.scenarios ?? {}
  return list.flatMap((scenario, at) => {
    const { steps } = scenario
    const begins = steps.flatMap((step, place) => (step.step === 'begin' ? { name: step.as, place } : []))
    const shorter = steps.flatMap(({ step }, place) =>
      step === 'choose' && place > (begins[0]?.place ?? place) ? [steps.slice(0, place)] : [],
    )
    const without = begins.map(({ name, place }) =>
      steps.filter(
        (step, other) => other !== place && !((step.step === 'end' || step.step === 'finish') && step.fault === name),
      ),
    )
    return [...shorter, ...(begins.length > 1 ? without : [])].map((left) =>
      withScenarios(plan, list.with(at, { ...scenario, steps: left })),
    )
  })
}

function withScenarios({ scenarios, ...plan }: Plan, list: readonly PlannedScenario[]): Plan {
  return scenarios === undefined || list.length === 0 ? plan : { ...plan, scenarios: { ...scenarios, list } }
}

/** Begins the first fault sooner, and ends the run by as much earlier. */
function startingEarlier(plan: Plan): Plan[] {
  const firstMs = Math.min(...plan.faults.map(beginMs))
  if (!Number.isFinite(firstMs)) return []
  return below(firstMs, [500, 1_000, 2_000, 4_000]).map((soonerMs) => {
    const byMs = firstMs - soonerMs
    const faults = plan.faults.map((fault) => earlier(fault, byMs))
    return { ...plan, durationMs: Math.ceil((plan.durationMs - byMs) / 100) * 100, faults }
  })
}

/** Without the settings that only a swarm draws. */
function withoutExtras(plan: Plan): Plan[] {
  const { sweep, world = {}, ...others } = plan
  const { opTimeoutMs, recoveryMs } = defaults
  const { seed, ...extras } = world
  const isPlain = sweep === undefined && Object.keys(extras).length === 0 && plan.opTimeoutMs === opTimeoutMs
  return isPlain ? [] : [{ ...others, opTimeoutMs, recoveryMs, ...(seed === undefined ? {} : { world: { seed } }) }]
}

function fewerOps(plan: Plan, name: string, values: readonly number[]): Plan[] {
  const present = plan.workload.options[name]
  if (typeof present !== 'number') return []
  return below(present === 0 ? Number.POSITIVE_INFINITY : present, values).map((value) =>
    withWorkload(plan, name, value),
  )
}

function withWorkload(plan: Plan, name: string, value: number | string | boolean): Plan {
  return { ...plan, workload: { ...plan.workload, options: { ...plan.workload.options, [name]: value } } }
}

/** Sets all options of the system to their defaults, then one at a time, and the same for the workload. */
function usualOptions(plan: Plan): Plan[] {
  const parts = partsOf(plan)
  const system = changesTo(plan.system.options, parts.system.options).map((options) => ({
    ...plan,
    system: { ...plan.system, options },
  }))
  const { keys: _keys, rate: _rate, ...others } = parts.workload.options
  const workload = changesTo(plan.workload.options, others).map((options) => ({
    ...plan,
    workload: { ...plan.workload, options },
  }))
  return [...system, ...workload]
}

type Options = Plan['system']['options']

function changesTo(
  options: Options,
  known: Readonly<Record<string, { readonly default: Options[string] }>>,
): Options[] {
  const unusual = Object.entries(known).flatMap(([name, spec]) =>
    options[name] === spec.default ? [] : [{ [name]: spec.default }],
  )
  if (unusual.length < 2) return unusual.map((change) => ({ ...options, ...change }))
  return [Object.assign({}, options, ...unusual), ...unusual.map((change) => ({ ...options, ...change }))]
}

function shorterFaults(plan: Plan): Plan[] {
  return plan.faults.flatMap((fault, at) =>
    below(fault.forMs, [100, 500, 1_000, 2_000]).map((forMs) => ({
      ...plan,
      faults: plan.faults.with(at, { ...fault, forMs }),
    })),
  )
}
