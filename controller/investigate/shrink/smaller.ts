/** The ways to make a loop smaller. */
import type { LivenessCheck } from '../../../nemesis/plan/liveness-check.ts'
import { faultsOf, type Plan, payloadsOf, type Retries, withPayloads, withRetries } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario, Step } from '../../../nemesis/plan/scenario.ts'
import { withoutSteps, withTasks } from '../../planning/inputs/fewer-faults.ts'
import { defaults } from '../../planning/inputs/options.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import {
  beginMs,
  changed,
  type Loop,
  roundedMs,
  shifted,
  withoutFaults,
  withoutLivenessChecks,
  withScenarios,
} from './loop.ts'

/** Lists the loops that are smaller in one respect, the smallest first. */
export type Pass = (loop: Loop) => readonly Loop[]

/**
 * Leaves out at once what most failures do not need: liveness checks, the sweep, the calm before each scenario, and bursts
 * of writes. All later tries are then shorter.
 */
export function withoutFiller(loop: Loop): Loop[] {
  const { sweep: _sweep, ...plan } = withoutLivenessChecks(loop).plan
  if (plan.scenarios === undefined || plan.scenarios.healthyWrites === 1) return []
  const { calmMs: _calmMs, ...scenarios } = plan.scenarios
  const brief = { ...loop, plan: { ...plan, scenarios: { ...scenarios, healthyWrites: 1 } } }
  const single = (step: Step): Step => (step.step === 'write' ? { ...step, count: 1 } : step)
  const list = scenarios.list.map((scenario) => ({ ...scenario, steps: scenario.steps.map(single) }))
  return [withScenarios(brief, list), brief]
}

/** Payloads and faults come first, as they matter most to a reader, and real processes rarely leave time for all passes. */
export const mainPasses: readonly Pass[] = [
  (loop) => (payloadsOf(loop.plan) ? [changed(loop, withPayloads(loop.plan, 'none'))] : []),
  (loop) => fewer(loop.plan.scenarios?.list ?? []).map((list) => withScenarios(loop, list)),
  (loop) => fewer(loop.plan.faults).map((faults) => changed(loop, { faults })),
  fewerTasks,
  inEachScenario(fewerFaults),
  (loop) => (faultsOf(loop.plan).length === 1 ? [withoutFaults(loop)] : []),
  fewerNodes,
]

/** A lighter load makes the history easier to read, but its clients may notice the failure later. */
export const loadPasses: readonly Pass[] = [(loop) => fewerClients(loop, [3]), (loop) => fewerOps(loop, 'keys', [2])]

/** These passes gain little, and each may lower the rate unnoticed. Only a simulation has enough tries to tell. */
export const finePasses: readonly Pass[] = [
  (loop) => fewerClients(loop, [1, 2, 5]),
  (loop) => fewerOps(loop, 'keys', [1]),
  inEachScenario(fewerWaits),
  withoutExtras,
  (loop) => withoutRetries(loop, 'sessionTtl'),
  startingEarlier,
  shorterFaults,
  (loop) => fewerOps(loop, 'rate', [1, 2, 5, 10]),
  usualOptions,
]

/** For failures that do not end their run. Otherwise the time until the violation decides the duration. */
export function shorter(loop: Loop): Loop[] {
  const { durationMs } = loop.plan
  const shares = new Set([1 / 8, 1 / 4, 1 / 2, 3 / 4].map((share) => roundedMs(durationMs * share)))
  return below(durationMs, [...shares]).map((ms) => changed(loop, { durationMs: ms }))
}

/** The values of a list that are smaller than the present one. */
function below(present: number, values: readonly number[]): number[] {
  return values.filter((value) => value < present)
}

/** Removes each half, each quarter, and so on down to single items, the later ones first. One item always stays. */
function fewer<Item>(items: readonly Item[]): Item[][] {
  const smaller: Item[][] = []
  for (let size = items.length; size > 1;) {
    size = items.length <= 4 ? 1 : Math.ceil(size / 2)
    for (let to = items.length; to > 0; to -= size)
      smaller.push(items.filter((_item, at) => at < to - size || at >= to))
  }
  return smaller
}

function inEachScenario(smaller: (scenario: PlannedScenario) => PlannedScenario[]): Pass {
  return (loop) => {
    const { list = [] } = loop.plan.scenarios ?? {}
    return list.flatMap((scenario, at) => smaller(scenario).map((each) => withScenarios(loop, list.with(at, each))))
  }
}

/** Cuts off the end of a scenario, or leaves out some of its faults. */
function fewerFaults(scenario: PlannedScenario): PlannedScenario[] {
  const { steps } = scenario
  const names = steps.flatMap((step) => (step.step === 'begin' ? step.as : []))
  const first = steps.findIndex(({ step }) => step === 'begin')
  const starts = steps.flatMap(({ step }, at) => {
    const isNewStage = step === 'choose' && steps[at - 1]?.step !== 'choose' && steps.slice(first, at).some(isWait)
    return at > first && isNewStage ? [withoutSteps({ ...scenario, steps: steps.slice(0, at) }, [])] : []
  })
  const removed = fewer(names).map((left) => names.filter((name) => !left.includes(name)))
  return [...starts, ...removed.map((each) => withoutSteps(scenario, each))]
}

/** Leaves out all liveness checks, then each one, and then each of their tasks. */
function fewerTasks(loop: Loop): Loop[] {
  const { plan } = loop
  const all = [plan, ...plan.faults, ...(plan.scenarios?.list ?? [])].flatMap(({ examination: livenessCheck }) =>
    livenessCheck ? [livenessCheck] : [],
  )
  if (all.length === 0) return []
  const replacing = (livenessCheck: LivenessCheck, others: LivenessCheck): Loop => ({
    ...loop,
    plan: withTasks(plan, (each) => (each === livenessCheck ? others : each)),
  })
  return [
    withoutLivenessChecks(loop),
    ...all.map((livenessCheck) => replacing(livenessCheck, [])),
    ...all.flatMap((livenessCheck) => fewer(livenessCheck).map((tasks) => replacing(livenessCheck, tasks))),
  ]
}

function fewerWaits(scenario: PlannedScenario): PlannedScenario[] {
  const { steps } = scenario
  if (steps.filter(isWait).length < 2) return []
  return steps.flatMap((step, at) =>
    isWait(step) || isCue(step) ? withoutSteps({ ...scenario, steps: steps.toSpliced(at, 1) }, []) : [],
  )
}

function isWait({ step }: Step): boolean {
  return ['wait', 'writes', 'fill', 'election', 'failover', 'held', 'ready'].includes(step)
}

function isCue({ step }: Step): boolean {
  return step === 'write' || step === 'read' || step === 'silence' || step === 'resume'
}

/** Scenarios count their nodes, so a minority of five becomes a minority of three. */
function fewerNodes(loop: Loop): Loop[] {
  const { scenarios, system } = loop.plan
  return below(system.names ? 0 : system.nodes, [3, 5]).map((nodes) => {
    const scaled = (step: Step): Step =>
      step.step === 'choose' && step.count > 1
        ? { ...step, count: Math.max(1, Math.round((step.count * nodes) / system.nodes)) }
        : step
    const list = (scenarios?.list ?? []).map((scenario) => ({ ...scenario, steps: scenario.steps.map(scaled) }))
    return withScenarios(changed(loop, { system: { ...system, nodes } }), list)
  })
}

function fewerClients(loop: Loop, counts: readonly number[]): Loop[] {
  return below(loop.plan.clients, counts).map((clients) => changed(loop, { clients }))
}

function fewerOps(loop: Loop, name: string, values: readonly number[]): Loop[] {
  const { workload } = loop.plan
  const present = workload.options[name]
  if (typeof present !== 'number') return []
  return below(present === 0 ? Number.POSITIVE_INFINITY : present, values).map((value) =>
    changed(loop, { workload: { ...workload, options: { ...workload.options, [name]: value } } }),
  )
}

/** Without the sweep, and without the settings that only varied runs draw. */
function withoutExtras(loop: Loop): Loop[] {
  const { sweep, world: { seed, ...extras } = {}, ...plan } = loop.plan
  const plain = { ...plan, ...(seed !== undefined && { world: { seed } }) }
  const { opTimeoutMs } = defaults
  return [
    ...(sweep === undefined && Object.keys(extras).length === 0 ? [] : [{ ...loop, plan: plain }]),
    ...withoutRetries(loop, 'repeatShare'),
    ...(['readBackShare', 'patienceMs'] as const).flatMap((field) => {
      const { [field]: value, ...without } = loop.plan
      return value === undefined ? [] : { ...loop, plan: without }
    }),
    // A shorter timeout than the system needs would make the passes of a reproducer vacuous.
    ...(plan.opTimeoutMs < opTimeoutMs ? [changed(loop, { opTimeoutMs })] : []),
  ]
}

function withoutRetries({ plan, ...loop }: Loop, field: keyof Retries): Loop[] {
  if (plan.retries?.[field] === undefined) return []
  return [{ ...loop, plan: withRetries(plan, { [field]: undefined }) }]
}

/** Begins the timed faults sooner, and ends a run that does not repeat them by as much earlier. */
function startingEarlier(loop: Loop): Loop[] {
  const { durationMs, faults } = loop.plan
  if (faults.length === 0) return []
  const firstMs = Math.min(...faults.map(beginMs))
  return below(firstMs, [500, 1_000, 2_000, 4_000]).map((soonerMs) =>
    changed(loop, {
      faults: faults.map((fault) => shifted(fault, soonerMs - firstMs)),
      ...(loop.roundMs === undefined && { durationMs: roundedMs(Math.max(1, durationMs + soonerMs - firstMs)) }),
    }),
  )
}

function shorterFaults(loop: Loop): Loop[] {
  const { faults } = loop.plan
  return faults.flatMap((fault, at) =>
    below(fault.forMs, [100, 500, 1_000, 2_000]).map((forMs) =>
      changed(loop, { faults: faults.with(at, { ...fault, forMs }) }),
    ),
  )
}

/**
 * Sets the options of the workload to their defaults, all and then one at a time. Does the same for the options of the
 * system that a plan draws. Its other options stay, as they choose the program under test.
 */
function usualOptions(loop: Loop): Loop[] {
  const { system, workload } = loop.plan
  const parts = partsOf(loop.plan)
  const { keys: _keys, payloads: _payloads, rate: _rate, ...others } = parts.workload.options
  const isDrawn = (name: string): boolean => !parts.system.isBlackBox || name in (parts.system.vary?.options ?? {})
  const drawn = Object.fromEntries(Object.entries(parts.system.options).filter(([name]) => isDrawn(name)))
  return [
    ...changesTo(system.options, drawn).map((options) => changed(loop, { system: { ...system, options } })),
    ...changesTo(workload.options, others).map((options) => changed(loop, { workload: { ...workload, options } })),
  ]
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
