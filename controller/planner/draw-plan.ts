/** The second step of the planner: draws a plan from the ranges and a seed. */

import { type Picker, type Random, seededRandom, stratifiedPicker } from '../../cluster/base/random.ts'
import { reportsLeaders } from '../../cluster/system/system-kind.ts'
import { drawNemesis } from '../../nemesis/draw-nemesis.ts'
import { nodeNames, type Plan } from '../../nemesis/plan.ts'
import { changes, isMembership, nameIn, parseFault, restartFaults } from '../../nemesis/registry.ts'
import { workloadFor } from '../plan/parts.ts'
import { type Seed, seedText } from '../plan/seed.ts'
import { leftOutOf, refuseUnsupported, supportOf, unsupportedTargets } from '../plan/subject.ts'
import { planWithoutFaults } from '../plan/validate.ts'
import type { Ranges } from './ranges.ts'

/** The choices of one seed. Each has its own label, so fixing one value does not change the others. */
interface Draw {
  readonly seed: string
  readonly random: Random
  readonly pick: Picker
}

const requestFaults = ['weather:reordering', 'weather:duplicating']

/** Throws a `UsageError` if the drawn values are invalid. */
export function drawPlan(ranges: Ranges, seed: Seed): Plan {
  const text = seedText(seed)
  const draw = { seed: text, random: seededRandom(text), pick: stratifiedPicker(seed.number) }
  const hasChanges = draw.pick('changes', ranges.changes)
  const plan = drawSettings(ranges, draw, hasChanges)
  const world = ranges.drawWorld?.(draw.random, plan.system.nodes)
  return { ...plan, ...drawFaults(ranges, draw, { plan, hasChanges }), ...(world && { world }) }
}

function drawSettings(ranges: Ranges, { pick, random, seed }: Draw, hasChanges: boolean): Plan {
  const { given, subject } = ranges
  const name = pick('workload', ranges.workloads)
  const workload = workloadFor(subject.kind, name, subject.inline)
  const each = (label: string, values: Readonly<Record<string, readonly unknown[]>>): [string, unknown][] =>
    Object.entries(values).map(([option, all]) => [option, pick(`${label} ${option}`, all)])
  const sessionTtl = pick('sessions', ranges.sessionTtls)
  const attempts = sessionTtl > 0 && ranges.isTimeoutPerAttempt ? (subject.kind.sessions?.attempts ?? 1) : 1
  return planWithoutFaults(subject, {
    ...given,
    seed,
    nodes: pick('nodes', sizesFor(ranges, ranges.faults(workload).names, hasChanges)),
    workload: name,
    clients: pick('clients', ranges.clients),
    durationMs: pick('duration', ranges.durationsMs),
    opTimeoutMs: pick('timeout', ranges.opTimeoutsMs) * attempts,
    sessionTtl,
    systemOptions: {
      ...Object.fromEntries(each('option', ranges.systemOptions)),
      ...ranges.search?.drawOptions(random),
      ...subject.bug?.reproduction.options,
      ...given.systemOptions,
    },
    workloadOptions: {
      ...Object.fromEntries(
        each('workload', ranges.workloadOptions(workload)).filter(([option]) =>
          Object.hasOwn(workload.options, option),
        ),
      ),
      ...given.workloadOptions,
    },
  })
}

/** The sizes that have room for the faults. With `kill:n5`, those of at least five nodes. */
function sizesFor({ nodes, nodesForMembership, subject }: Ranges, faults: readonly string[], hasChanges: boolean) {
  const changesMembers =
    (hasChanges || faults.some((fault) => isMembership(fault, subject))) &&
    supportOf(subject, { nodes: subject.kind.nodes.max, options: {} })('membership') === undefined
  const sizes = changesMembers ? nodesForMembership : nodes
  const fewest = Math.max(...faults.map((fault) => Number(/:n(\d+)$/.exec(fault)?.[1] ?? 0)))
  const large = sizes.filter((size) => size >= fewest)
  return large.length > 0 ? large : sizes
}

function drawFaults(
  ranges: Ranges,
  { pick, random }: Draw,
  { plan, hasChanges }: { readonly plan: Plan; readonly hasChanges: boolean },
): Pick<Plan, 'faults' | 'scenarios' | 'leftOut' | 'sweep'> {
  const { given, subject } = ranges
  const { kind, known } = subject
  const { nodes } = plan.system
  const naming = { known, names: nodeNames(plan.system) }
  const whyNot = supportOf(subject, plan.system)
  const isSupported = (fault: string): boolean => whyNot(fault) === undefined
  const { names: wanted, subset } = ranges.faults(workloadFor(kind, plan.workload.name, subject.inline))
  for (const fault of wanted) parseFault(fault, naming)
  const usable = wanted.filter(isSupported)
  const isListed = given.faults === undefined && wanted === kind.vary?.faults
  if (given.faults !== undefined || (isListed && usable.length === 0)) refuseUnsupported(wanted, whyNot)
  // A system that is never killed may keep its data only in memory, so it is not restarted either.
  const mayRestart = subset === 'random' && usable.map(nameIn).includes('kill')
  const added = Object.entries(hasChanges ? { ...(mayRestart && restartFaults), ...changes } : {})
    .filter(([name, fault]) => known[name] === fault && !wanted.map(nameIn).includes(name) && isSupported(name))
    .map(([name]) => name)
  const hasRequestFaults =
    kind.hasRequestFaults && subset === 'random' && (given.faults ?? kind.vary?.faults) === undefined
  const nemesis = drawNemesis({
    ...{ ...naming, random, pick, nodes, subset, added },
    faults: usable,
    requestFaults: hasRequestFaults ? requestFaults.filter(isSupported) : [],
    without: unsupportedTargets(subject, [...usable, ...added], whyNot),
    durationMs: plan.durationMs,
    hasScenarios: pick('scenarios', ranges.scenarios),
    only: ranges.onlyScenarios,
    faultLengthMs: ranges.faultLengthMs,
    calmMs: ranges.calmMs,
    reportsLeaders: reportsLeaders(kind),
  })
  // The sweep kills nodes.
  const sweep = (ranges.search !== undefined || usable.includes('kill')) && pick('sweep', ranges.sweeps)
  return { ...nemesis, ...leftOutOf(wanted, whyNot), ...(sweep && { sweep }) }
}
