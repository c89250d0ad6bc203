/** The second step of the planner: draws a plan from the ranges and a seed. */

import { type Picker, type Random, seededRandom, stratifiedPicker } from '../../../../cluster/base/random.ts'
import { reportsLeaders } from '../../../../cluster/interfaces/system-kind.ts'
import { nodeNames, type Plan } from '../../../../nemesis/plan/plan.ts'
import { changes, isMembership, nameIn, parseFault, restartFaults } from '../../../../nemesis/registry.ts'
import { workloadFor } from '../../inputs/parts.ts'
import { type Seed, seedText } from '../../inputs/seed.ts'
import {
  largestCluster,
  leftOutOf,
  refuseUnsupported,
  supportOf,
  unsupportedTargets,
  type WhyNot,
} from '../../inputs/subject.ts'
import { planWithoutFaults } from '../../inputs/validate.ts'
import { choiceFor, fewestNodes, fits, isFault, refuseSmallCluster, wantedFaults } from '../ranges/needs.ts'
import type { Ranges, WantedFaults } from '../ranges/ranges.ts'
import { drawNemesis, type NemesisOptions } from './faults.ts'

/** The choices of one seed. Each has its own label, so fixing one value does not change the others. */
interface Draw {
  readonly seed: string
  readonly version: number
  readonly random: Random
  readonly pick: Picker
}

const requestFaults = ['weather:reordering', 'weather:duplicating']

/** Throws a `UsageError` if the drawn values are invalid. */
export function drawPlan(ranges: Ranges, seed: Seed, pick = stratifiedPicker(seed.number)): Plan {
  const text = seedText(seed)
  const draw = { seed: text, version: seed.version, random: seededRandom(text), pick }
  const hasChanges = draw.pick('changes', ranges.changes)
  const plan = drawSettings(ranges, draw, hasChanges)
  const world = ranges.drawWorld?.(draw.random, plan.system.nodes)
  return { ...plan, ...drawFaults(ranges, draw, { plan, hasChanges }), ...(world && { world }) }
}

function drawSettings(ranges: Ranges, { pick, random, seed }: Draw, hasChanges: boolean): Plan {
  const { given, subject } = ranges
  // A rare workload gets half as many runs as the usual ones have on average.
  const rare = rarely(pick, 'rare workload', ranges.rareWorkloads, 2 * new Set(ranges.workloads).size)
  const name = rare ?? pick('workload', ranges.workloads)
  const workload = workloadFor(subject.kind, name, subject.inline)
  const each = (label: string, values: Readonly<Record<string, readonly unknown[]>>): [string, unknown][] =>
    Object.entries(values).map(([option, all]) => [option, pick(`${label} ${option}`, all)])
  const keys = rarely(pick, 'hot keys', ranges.hotKeys(workload), 4)
  const sessionTtl = pick('sessions', ranges.sessionTtls)
  const attempts = sessionTtl > 0 && ranges.isTimeoutPerAttempt ? (subject.kind.sessions?.attempts ?? 1) : 1
  return planWithoutFaults(subject, {
    ...given,
    seed,
    nodes: drawSize(ranges, pick, { faults: wantedFaults(ranges, workload).names, hasChanges }),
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
      ...(keys !== undefined && { keys }),
      ...given.workloadOptions,
    },
  })
}

/** The faults of a run, before the seed chooses among them. */
interface OpenFaults {
  readonly faults: readonly string[]
  readonly hasChanges: boolean
}

/** Draws a size that has room for the faults and scenarios. With `kill:n5`, it is at least five. */
function drawSize(ranges: Ranges, pick: Picker, open: OpenFaults): number {
  const { given, subject } = ranges
  const { faults } = open
  const isChanging = changesMembers(ranges, open)
  const sizes = isChanging ? ranges.nodesForMembership : ranges.nodes
  const fewest = Math.max(...faults.map((fault) => Number(/:n(\d+)$/.exec(fault)?.[1] ?? 0)))
  const large = sizes.filter((size) => size >= fewest)
  const rare = isChanging ? [] : ranges.rareNodes.filter((size) => size >= fewest)
  const drawn = rarely(pick, 'rare nodes', rare, 4) ?? pick('nodes', large.length > 0 ? large : sizes)
  if (given.nodes !== undefined || (drawn >= fewestNodes(ranges) && drawn > 1)) return drawn
  // A single node lacks some of the faults that the user may have named.
  const fitting = sizes.filter((nodes) => fits(ranges, nodes))
  if (fitting.length > 0) return fitting.includes(drawn) ? drawn : pick('more nodes', fitting)
  return Math.min(Math.max(drawn, fewestNodes(ranges)), subject.kind.nodes.max)
}

/** The faults that a run could have, and what its cluster supports. */
interface FaultMenu {
  readonly wanted: ReturnType<typeof wantedFaults>
  readonly whyNot: WhyNot
}

function drawFaults(
  ranges: Ranges,
  { pick, random, version }: Draw,
  { plan, hasChanges }: { readonly plan: Plan; readonly hasChanges: boolean },
): Pick<Plan, 'faults' | 'scenarios' | 'hasDrawnFaults' | 'leftOut' | 'sweep'> {
  const { given, subject } = ranges
  const menu = checkedMenu(ranges, plan)
  const { wanted, whyNot } = menu
  const chosen = chooseFaults(ranges, menu, pick)
  const added = hasChanges ? addedChanges(ranges, wanted, whyNot) : []
  const nemesis = drawNemesis({
    ...chosen,
    added,
    needed: [...wanted.needed, ...(wanted.kept ?? [])],
    subset: wanted.subset,
    requestFaults: requestFaultsOf(ranges, menu),
    without: unsupportedTargets(subject, [...chosen.faults, ...added], whyNot),
    known: subject.known,
    names: nodeNames(plan.system),
    nodes: plan.system.nodes,
    durationMs: plan.durationMs,
    hasScenarios: pick('scenarios', ranges.scenarios),
    only: ranges.onlyScenarios,
    deck: ranges.deck,
    order: ranges.order,
    healthyWrites: ranges.healthyWrites,
    faultLengthMs: ranges.faultLengthMs,
    calmMs: ranges.calmMs,
    reportsLeaders: reportsLeaders(subject.kind),
    random,
    pick,
    version,
  })
  // The sweep kills nodes.
  const maySweep = ranges.search !== undefined || supported(wanted.names, whyNot).includes('kill')
  return {
    ...nemesis,
    ...(given.faults === undefined && wanted.subset !== 'all' && { hasDrawnFaults: true }),
    ...leftOutOf(wanted.names, whyNot),
    ...(maySweep && pick('sweep', ranges.sweeps) && { sweep: true }),
  }
}

/** Throws a `UsageError` for an unknown fault, or for one that the run must have and the cluster does not support. */
function checkedMenu(ranges: Ranges, { system, workload }: Plan): FaultMenu {
  const { given, subject } = ranges
  const { kind, known } = subject
  const whyNot = supportOf(subject, system)
  const wanted = wantedFaults(ranges, workloadFor(kind, workload.name, subject.inline))
  for (const fault of [...wanted.names, ...wanted.needed]) parseFault(fault, { known, names: nodeNames(system) })
  // A run may leave out some faults of the definition's list, but not all, and none that the user has named.
  const isListed = wanted.subset === 'random' && !subject.bug && kind.vary?.faults !== undefined
  const needsAll = given.faults !== undefined || (isListed && supported(wanted.names, whyNot).length === 0)
  refuseUnsupported(needsAll ? wanted.names : wanted.needed, whyNot)
  refuseSmallCluster(ranges, system.nodes)
  return { wanted, whyNot }
}

/** A run has the wanted faults that are supported, now and then a rare one, and those of `--start-with`. */
function chooseFaults(
  { given, subject }: Ranges,
  { wanted, whyNot }: FaultMenu,
  pick: Picker,
): Pick<NemesisOptions, 'faults' | 'overlapping' | 'first'> {
  const { names, needed, rare = [] } = wanted
  const drawn = rarely(pick, 'rare fault', rare, 5)
  const overlapping = supported(
    rare.filter((name) => name === drawn || needed.includes(name)),
    whyNot,
  )
  const first = (given.startsWith ?? []).map((name) => (isFault(name, subject) ? choiceFor(name, names) : name))
  const faults = new Set([
    ...supported(names, whyNot),
    ...overlapping,
    ...first.filter((name) => isFault(name, subject)),
  ])
  return { faults: [...faults], overlapping, first }
}

/** Faults on whole requests are drawn only if neither the user nor the definition lists the faults. */
function requestFaultsOf({ given, subject: { kind } }: Ranges, { wanted, whyNot }: FaultMenu): string[] {
  const isOpen = wanted.subset === 'random' && (given.faults ?? kind.vary?.faults) === undefined
  return kind.hasRequestFaults && isOpen ? supported(requestFaults, whyNot) : []
}

function supported(faults: readonly string[], whyNot: WhyNot): string[] {
  return faults.filter((fault) => whyNot(fault) === undefined)
}

export function changesMembers({ isExcluded, subject }: Ranges, { faults, hasChanges }: OpenFaults): boolean {
  const isWanted = (hasChanges && !isExcluded('membership')) || faults.some((fault) => isMembership(fault, subject))
  return isWanted && supportOf(subject, largestCluster(subject.kind))('membership') === undefined
}

/** The faults that a run with changes of the cluster has beside the wanted ones. */
export function addedChanges(
  { isExcluded, subject }: Ranges,
  { names, subset }: WantedFaults,
  whyNot: WhyNot,
): string[] {
  // A system that is never killed may keep its data only in memory, so it is not restarted either.
  const mayRestart = subset === 'random' && names.some((fault) => nameIn(fault) === 'kill' && !whyNot(fault))
  return Object.entries({ ...(mayRestart && restartFaults), ...changes })
    .filter(([name, fault]) => subject.known[name] === fault && !names.map(nameIn).includes(name))
    .flatMap(([name]) => (isExcluded(name) || whyNot(name) ? [] : name))
}

/** Returns one of the values, or `undefined` in `others` runs for each round of them. */
function rarely<Value>(pick: Picker, label: string, values: readonly Value[], others: number): Value | undefined {
  return values[pick(label, [...Array(values.length + others).keys()])]
}
