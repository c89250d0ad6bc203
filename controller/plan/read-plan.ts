/** Reads a plan that was stored or written by hand, and reports exactly what is wrong with it. */
import { readFileSync } from 'node:fs'
import type { SystemKind } from '../../cluster/system-kind.ts'
import { UsageError } from '../../cluster/usage.ts'
import { faultsOf, nodeNames, type Plan, planVersion, type TriggerEvent } from '../../nemesis/plan.ts'
import { faultNamed } from '../../nemesis/registry.ts'
import { places } from '../../nemesis/target.ts'
import { isFields } from '../../results/store/fields.ts'
import { drawPlan, refuseUnsupported } from './draw-plan.ts'
import { systemNamed } from './parts.ts'
import { scenariosProblem } from './read-scenarios.ts'

/** Throws a `UsageError` for an invalid plan. Missing options get the values of the bug or defaults. */
export function readPlan(file: string): Plan {
  const wrong = (what: string, cause?: unknown): UsageError =>
    new UsageError(
      {
        given: `--plan ${file}: ${what}`,
        expected: `a plan of version ${planVersion}, as in a run's plan.json`,
        type: '--plan results/runs/latest/plan.json',
      },
      { cause },
    )
  let plan: unknown
  try {
    plan = JSON.parse(readFileSync(file, 'utf8'))
  } catch (cause) {
    throw wrong(cause instanceof Error ? cause.message : String(cause), cause)
  }
  // The files in `regressions/` contain a plan in the field `plan`.
  if (isFields(plan) && isFields(plan.plan)) plan = plan.plan
  const problem = problemOf(plan)
  if (problem) throw wrong(problem)
  try {
    return withKnownNames(plan as Plan) // `problemOf` has checked all fields.
  } catch (cause) {
    if (cause instanceof UsageError) throw wrong(`${cause.usage.given}; expected ${cause.usage.expected}`, cause)
    throw cause
  }
}

/** The faults that support the pick `these`, which lists nodes by name. */
const supportsThese = new Set(['partition', 'kill', 'pause', 'power'])

function namesKnownNodes({ system }: Plan, nodes: unknown): boolean {
  const known = nodeNames(system)
  return Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => known.includes(node))
}

/** Checks names, options and the number of nodes in the same way as for a drawn plan, and fills in missing options. */
function withKnownNames(plan: Plan): Plan {
  const steps = (plan.scenarios?.list ?? []).flatMap(({ id, steps }) =>
    steps.flatMap((step) => (step.step === 'begin' ? { ...step, id } : [])),
  )
  for (const planned of [...plan.faults, ...steps]) {
    const { id, fault, target } = planned
    const picks = Object.keys(faultNamed(fault).picks)
    const hasNodes = 'on' in planned || namesKnownNodes(plan, target.nodes)
    const namesNodes = target.pick === 'these' && supportsThese.has(fault) && hasNodes
    if (!picks.includes(target.pick) && !namesNodes) {
      throw new UsageError({
        given: `${id}: target '${target.pick}' of ${fault}`,
        expected: `one of ${picks.join(', ')}, or 'these' with a list of nodes`,
        type: `${picks[0]}`,
      })
    }
  }
  const { system, workload } = drawPlan({
    seed: plan.seed,
    system: plan.system.name,
    ...(plan.system.bug === undefined ? {} : { bug: plan.system.bug }),
    nodes: plan.system.nodes,
    systemOptions: plan.system.options,
    workload: plan.workload.name,
    workloadOptions: plan.workload.options,
    clients: plan.clients,
    faults: [],
  })
  const kind: SystemKind = systemNamed(system.name)
  refuseUnsupported(
    faultsOf(plan).map(({ fault, target }) => `${fault}:${target.pick}`),
    // A plan for nodes that can be simulated may be meant for the simulation.
    kind.simulatedLinks || kind.blackBoxOf ? {} : (kind.withoutFaults?.(system.options, system.nodes) ?? {}),
  )
  return { ...plan, system, workload }
}

/** Upper bound on all times in a plan. Without it, a simulated run could take forever. */
export const longestMs = 7 * 24 * 3600 * 1000

function problemOf(plan: unknown): string | undefined {
  if (!isFields(plan)) return 'it is not an object'
  if (plan.plan !== planVersion) return `its version is ${JSON.stringify(plan.plan)}`
  if (typeof plan.seed !== 'string') return 'seed is not a string'
  const { system, workload, faults } = plan
  if (!isFields(system) || typeof system.name !== 'string' || !isFields(system.options))
    return 'system has no name or no options'
  if (typeof system.nodes !== 'number') return 'system.nodes is not a number'
  if (system.names !== undefined && !Array.isArray(system.names)) return 'system.names is not a list'
  if (system.bug !== undefined && typeof system.bug !== 'string') return 'system.bug is not a string'
  if (!isFields(workload) || typeof workload.name !== 'string' || !isFields(workload.options)) {
    return 'workload has no name or no options'
  }
  for (const field of ['clients', 'durationMs', 'opTimeoutMs', 'recoveryMs']) {
    const value = plan[field]
    if (typeof value !== 'number' || !(value > 0)) return `${field} is not a number above 0`
    if (field !== 'clients' && value > longestMs) return `${field} is more than a week (${longestMs} ms)`
  }
  const { durationMs } = plan
  if (!Number.isInteger(plan.clients)) return 'clients is not a whole number'
  if (!Array.isArray(faults)) return 'faults is not a list'
  const ids = new Set<unknown>()
  for (const [at, fault] of faults.entries()) {
    const problem = faultProblem(fault, ids) ?? lateProblem(fault, durationMs)
    if (problem) return `faults[${at}]: ${problem}`
  }
  if (plan.sweep !== undefined && typeof plan.sweep !== 'boolean') return 'sweep is neither true nor false'
  return scenariosProblem(plan.scenarios, targetProblem) ?? worldProblem(plan.world)
}

function worldProblem(world: unknown): string | undefined {
  if (world === undefined) return undefined
  if (!isFields(world)) return 'world is not an object'
  const { seed, encodesMessages, crashPoints = 0 } = world
  if (seed !== undefined && typeof seed !== 'string') return 'world.seed is not a string'
  if (encodesMessages !== undefined && typeof encodesMessages !== 'boolean')
    return 'world.encodesMessages is neither true nor false'
  if (typeof crashPoints !== 'number' || !(crashPoints >= 0 && crashPoints <= 1))
    return 'world.crashPoints is not a probability from 0 to 1'
  return undefined
}

/** Ids must be unique: two faults with the same id would end each other. */
function faultProblem(fault: unknown, ids: Set<unknown>): string | undefined {
  if (!isFields(fault) || typeof fault.id !== 'string' || typeof fault.fault !== 'string') {
    return 'id or fault is missing'
  }
  if (ids.has(fault.id)) return `another fault has the id '${fault.id}' too`
  ids.add(fault.id)
  const problem = targetProblem(fault.target)
  if (problem) return problem
  if (typeof fault.forMs !== 'number' || !(fault.forMs >= 0)) return 'forMs is not a number of at least 0'
  if (fault.forMs > longestMs) return `forMs is more than a week (${longestMs} ms)`
  return beginProblem(fault.begin)
}

function targetProblem(target: unknown): string | undefined {
  if (!isFields(target) || typeof target.pick !== 'string' || typeof target.draw !== 'number') {
    return 'target has no pick or no draw'
  }
  const { at, from = [], nodes = [] } = target
  if (!Array.isArray(from) || !Array.isArray(nodes)) return 'target.nodes or target.from is not a list'
  return at === undefined || places.some((place) => place === at)
    ? undefined
    : `target.at is not one of ${places.join(', ')}`
}

/** Refuses a fault outside the main phase. It would never begin, and the run would seem to have passed under it. */
function lateProblem({ begin }: { begin?: unknown }, durationMs: unknown): string | undefined {
  if (!isFields(begin) || typeof begin.atMs !== 'number') return undefined
  if (begin.atMs >= 0 && begin.atMs < Number(durationMs)) return undefined
  return `begin.atMs is ${begin.atMs}, not within the main phase of ${durationMs} ms`
}

const triggers = {
  'leader-elected': true,
  'write-acknowledged': true,
  'snapshot-taken': true,
} satisfies Record<TriggerEvent, true>

function beginProblem(begin: unknown): string | undefined {
  if (!isFields(begin)) return 'begin is missing'
  if (typeof begin.atMs === 'number') return undefined
  const { on, notBeforeMs, nth = 1, afterMs } = begin
  if (typeof on !== 'string' || typeof notBeforeMs !== 'number' || typeof afterMs !== 'number') {
    return 'begin has neither atMs nor on, notBeforeMs and afterMs'
  }
  if (notBeforeMs > longestMs || afterMs > longestMs) return `begin is more than a week (${longestMs} ms) away`
  if (typeof nth !== 'number' || !Number.isInteger(nth) || nth < 1) return 'begin.nth is not a whole number above 0'
  return Object.hasOwn(triggers, on) ? undefined : `begin.on is '${on}', not one of ${Object.keys(triggers).join(', ')}`
}
