/** Reads a plan that was stored or written by hand, and reports exactly what is wrong with it. */
import { readFileSync } from 'node:fs'
import { lookUp, UsageError } from '../../cluster/usage.ts'
import { faultsOf, nodeNames, type Plan, planVersion } from '../../nemesis/plan.ts'
import { planProblem } from '../../nemesis/plan-schema.ts'
import { isFields } from '../../results/store/fields.ts'
import { withUnsupportedChanges } from './changes.ts'
import { drawPlan, inlineOf, refuseUnsupported } from './draw-plan.ts'
import { faultsFor, type Inline, inlineSystem, requireObjects, systemNamed } from './parts.ts'
import { refuseRestarts } from './restarts.ts'

/** Throws a `UsageError` for an invalid plan. Missing options get the values of the bug or defaults. */
export function readPlan(file: string, inline?: Inline): Plan {
  let plan: unknown
  try {
    plan = JSON.parse(readFileSync(file, 'utf8'))
  } catch (cause) {
    throw wrongPlan(file, cause instanceof Error ? cause.message : String(cause), cause)
  }
  return checkedPlan(plan, inline, file)
}

/** The same for a plan in memory. `inline` are the objects from which it was made. */
export function checkedPlan(given: unknown, inline: Inline = {}, file?: string): Plan {
  // The files in `regressions/` contain a plan in the field `plan`.
  const value = isFields(given) && isFields(given.plan) ? given.plan : given
  const problem = planProblem(value)
  if (problem) throw wrongPlan(file, problem)
  const plan = value as Plan // `planProblem` has checked all fields.
  requireObjects(plan, inline, file)
  if (inline.system !== undefined && plan.system.name !== inlineSystem)
    throw new UsageError({ given: `a definition with a plan for ${plan.system.name}`, expected: 'the plan alone' })
  try {
    return withKnownNames(plan, inline)
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw wrongPlan(file, `${cause.usage.given}; expected ${cause.usage.expected}`, cause)
  }
}

function wrongPlan(file: string | undefined, what: string, cause?: unknown): UsageError {
  const given = `${file === undefined ? 'a plan' : `--plan ${file}`}: ${what}`
  const expected = `a plan of version ${planVersion}, as in a run's plan.json`
  return new UsageError({ given, expected, type: '--plan results/runs/latest/plan.json' }, { cause })
}

function namesKnownNodes({ system }: Plan, nodes: unknown): boolean {
  const known = nodeNames(system)
  return Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => known.includes(node))
}

/** Checks names, options and the number of nodes in the same way as for a drawn plan, and fills in missing options. */
function withKnownNames(plan: Plan, inline: Inline): Plan {
  const kind = systemNamed(plan.system.name, inline)
  const known = faultsFor(kind, inline)
  const steps = (plan.scenarios?.list ?? []).flatMap(({ id, steps }) =>
    steps.flatMap((step) => (step.step === 'begin' ? { ...step, id } : [])),
  )
  for (const planned of [...plan.faults, ...steps]) {
    const { id, fault, target } = planned
    const { picks: weights, places, takesNodes } = lookUp('fault', known, fault, '--faults')
    const picks = Object.keys(weights)
    const hasNodes = 'on' in planned || namesKnownNodes(plan, target.nodes)
    const namesNodes = target.pick === 'these' && takesNodes && !places && hasNodes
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
    sessionTtl: plan.sessionTtl ?? 0,
    faults: [],
    inline,
  })
  refuseRestarts(
    faultsOf(plan).map(({ fault }) => fault),
    { kind, known, system },
  )
  refuseUnsupported(
    faultsOf(plan).map(({ fault, target }) => `${fault}:${target.pick}`),
    // A plan for nodes that can be simulated may be meant for the simulation.
    withUnsupportedChanges(
      kind.simulatedLinks || kind.blackBoxOf ? {} : kind.withoutFaults?.(system.options, system.nodes),
      { kind, nodes: system.nodes, known },
    ),
  )
  return { ...plan, system, workload, ...inlineOf(inline) }
}
