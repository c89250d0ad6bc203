/**
 * The planner of campaigns, real or simulated: each seed draws the settings that the user and the system have left open,
 * and the faults.
 */

import { attemptsPerTimeout } from '../../cluster/clients/session-client.ts'
import { type Random, seededRandom } from '../../cluster/random.ts'
import type { KnownBug, RunSettings, Variations } from '../../cluster/settings.ts'
import type { SystemKind, UnsupportedFaults } from '../../cluster/system-kind.ts'
import { bugs, drawOptions } from '../../cluster/systems/raft-kv.ts'
import { lookUp } from '../../cluster/usage.ts'
import { nodeNames, type Plan } from '../../nemesis/plan.ts'
import { changes, faults, isMembership, nameIn, parseFault } from '../../nemesis/registry.ts'
import {
  drawEach,
  drawNemesis,
  drawSettings,
  drawWorld,
  independentPicker,
  needsPeers,
  type Ranges,
  stratifiedPicker,
  workloadsWith,
} from '../../nemesis/swarm.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { kvWorkloads, workloads } from '../../workloads/index.ts'
import { drawnChanges, fewestForMembership, withUnsupportedChanges } from './changes.ts'
import { defaults, drawPlan, leftOutOf, type PlanOptions, refuseUnsupported, whyUnsupported } from './draw-plan.ts'
import { faultsFor, requireSimulated, type SystemPart, systemNamed, usualWorkloads, workloadFor } from './parts.ts'
import { refuseRestarts, supportedRestarts } from './restarts.ts'
import { namingVary } from './vary-errors.ts'

/** The options of a simulated run or campaign. */
export interface SimPlanOptions extends Omit<PlanOptions, 'seed' | 'isVaried'> {
  /** A known bug, or several separated by commas, of which each seed draws one. */
  readonly bug?: string
  /** Swarm testing: draw all options that are not given. If false, they have the defaults of `faultline run`. */
  readonly isSwarm: boolean
  /** Seed of everything but ops and faults, for example latencies. Default: the seed of the plan. */
  readonly worldSeed?: string
}

/** The longest timeout of an operation that is drawn for a black box. */
export const longestTimeoutMs = 1000

/** The faults of a third-party system whose definition names none. A correct store has to survive each of them. */
const usualFaults = [...defaults.faults, 'power', 'weather:slow', 'weather:crawling', 'disk:slow', 'crash-point']
/** Real programs have no crash points at messages or snapshots, and simulated nodes none at system calls. */
const hiddenPoints = ['before-send', 'after-send', 'before-snapshot', 'after-snapshot', 'before-write', 'before-rename']

/** Throws a `UsageError` for invalid options. Equal options give equal plans. */
export function planOf(options: PlanOptions): Plan {
  if (!options.isVaried) return drawPlan(options)
  const name = options.system ?? defaults.system
  const kind = systemNamed(name, options.inline)
  return namingVary(name, kind.vary ?? {}, (vary) => variedPlan(options, { ...kind, vary }))
}

/** Draws the plan of a simulated run. The two small systems that test the tester always get the defaults. */
export function drawSimPlan({ isSwarm, worldSeed, ...given }: SimPlanOptions, seed: string): Plan {
  const name = given.system ?? defaults.system
  requireSimulated(name)
  const isVaried = isSwarm && (name === defaults.system || systemNamed(name).blackBoxOf !== undefined)
  const plan = planOf({ ...given, ...drawBug(given.bug, seed), seed, isSimulated: true, isVaried })
  return worldSeed === undefined ? plan : { ...plan, world: { ...plan.world, seed: worldSeed } }
}

function drawBug(names: string | undefined, seed: string): { readonly bug?: string } {
  if (names === undefined) return {}
  const known = names.split(',')
  for (const name of known) lookUp('bug', bugs, name)
  return { bug: seededRandom(seed).fork('bug').pick(known) }
}

function variedPlan(given: PlanOptions, kind: SystemKind): Plan {
  const bug = given.bug === undefined ? undefined : lookUp<KnownBug>('bug', bugs, given.bug)
  const reproduction = bug?.reproduction
  // Simulated runs are cheap, so with a bug only the options of the nodes are fixed.
  const isSimulation = given.isSimulated === true && kind.simulatedLinks !== undefined
  const named: RunSettings = isSimulation ? {} : (reproduction ?? kind.defaults ?? {})
  const vary = reproduction ? {} : (kind.vary ?? {})
  const random = seededRandom(given.seed).fork('swarm')
  const ranges = isSimulation ? simulationRanges(kind, given, random) : rangesOf(kind, named, vary, given)
  const pick = isSimulation ? independentPicker(random) : stratifiedPicker(given.seed)
  const known = faultsFor(kind, given.inline)
  const chosen = given.faults ?? vary.faults ?? named.faults
  // A bug that needs a change of the cluster gets one in every run.
  const addsChanges =
    (given.faults ?? vary.faults) === undefined &&
    (reproduction?.faults?.some((name) => Object.hasOwn(changes, nameIn(name))) ||
      (given.hasChanges === true && pick('changes', isSimulation ? [true, false] : [true, false, false, false])))
  const changesMembers = kind.hasMembers && (addsChanges || chosen?.some((name) => isMembership(name, { known })))
  const isSizeOpen = !isSimulation && vary.nodes === undefined && named.nodes === undefined
  const sized = changesMembers ? withRoomForChanges(ranges, isSizeOpen && kind.nodes.max >= 5) : ranges
  // A healthy system may not meet a drawn timeout, which the check of availability would blame on it.
  const timed =
    given.availability === undefined ? sized : { ...sized, opTimeoutsMs: [named.opTimeoutMs ?? defaults.opTimeoutMs] }
  const drawn = drawSettings(pick, withGiven(withNamedNodes(timed, chosen), given))
  // With sessions, the drawn timeout is that of an op's first attempt.
  const hasRetries = (given.sessionTtl ?? bug?.sessionTtl ?? 0) > 0
  const isDrawn = (given.opTimeoutMs ?? named.opTimeoutMs) === undefined
  const plan = drawPlan({
    ...given,
    ...drawn,
    ...(hasRetries && isDrawn && { opTimeoutMs: drawn.opTimeoutMs * attemptsPerTimeout }),
    systemOptions: { ...drawn.systemOptions, ...reproduction?.options, ...given.systemOptions },
    workloadOptions: { ...drawn.workloadOptions, ...given.workloadOptions },
    faults: [],
  })
  const { nodes, options } = plan.system
  const unsupported = withUnsupportedChanges(
    given.isSimulated ? unsupportedInSimulation(kind) : kind.withoutFaults?.(options, nodes),
    { kind, nodes, known },
  )
  const naming = { known, names: nodeNames(plan.system) }
  const setting = { ...naming, kind, system: plan.system, isSimulated: given.isSimulated }
  const open = openFaults(kind, named, workloadFor(kind, plan.workload.name, given.inline))
  // A system that is never killed may keep its data only in memory.
  const restarts =
    addsChanges && given.hasChanges && open.map(nameIn).includes('kill') ? supportedRestarts(setting) : []
  const own = (kind.faults ?? []).map(({ name }) => name)
  const added = addsChanges ? drawnChanges({ kind, nodes, known }) : []
  const wanted = given.faults ?? vary.faults ?? withMore(open, [...own, ...restarts, ...added])
  for (const name of wanted) parseFault(name, naming)
  refuseRestarts(wanted, setting)
  refuseUnsupported(given.faults ?? [], unsupported)
  const usable = wanted.filter(
    (name) => whyUnsupported(name, unsupported) === undefined && (!given.isSimulated || nodes > 1 || !needsPeers(name)),
  )
  if (usable.length === 0) refuseUnsupported(vary.faults && !given.faults ? vary.faults : [], unsupported)
  const nemesis = drawNemesis(random, plan, {
    ...naming,
    faults: usable,
    without: Object.keys(unsupported),
    // A bug that needs a scenario gets random ones.
    hasScenarios: given.hasScenarios === true || bug?.scenarios !== undefined,
    pick,
    faultLengthMs: given.faultLengthMs ?? named.faultLengthMs,
    calmMs: given.calmMs ?? named.calmMs,
    reportsLeaders: kind.reportsLeaders,
  })
  // The sweep kills nodes.
  const sweep = (isSimulation || usable.includes('kill')) && random.fork('sweep').chance(0.5)
  const world = isSimulation && { world: drawWorld(random, nodes) }
  return { ...plan, ...nemesis, ...leftOutOf(wanted, unsupported), sweep, ...world }
}

function unsupportedInSimulation({ blackBoxOf }: SystemKind): UnsupportedFaults {
  const why = 'a simulated black box has crash points only at syncs'
  return Object.fromEntries(blackBoxOf === undefined ? [] : hiddenPoints.map((point) => [`crash-point:${point}`, why]))
}

/** A system that needs no fault to fail names an empty list. A campaign then tries all. */
function openFaults(kind: SystemKind, { faults: named = [] }: RunSettings, workload: Workload): readonly string[] {
  if (named.length > 0) return named
  return workload.faults ?? (kind.simulatedLinks ? Object.keys(faults) : usualFaults)
}

/** Adds the faults that are not there yet, with or without a target. */
function withMore(chosen: readonly string[], more: readonly string[]): readonly string[] {
  return [...chosen, ...more.filter((name) => !chosen.map(nameIn).includes(name))]
}

/** With `kill:n5`, only sizes of at least five nodes are drawn, if there are any. */
function withNamedNodes(ranges: Ranges, chosen: readonly string[] = []): Ranges {
  const fewest = Math.max(...chosen.map((choice) => Number(/:n(\d+)$/.exec(choice)?.[1] ?? 0)))
  const nodes = ranges.nodes.filter((size) => size >= fewest)
  return nodes.length === 0 ? ranges : { ...ranges, nodes }
}

/** Of five nodes, four are members much of the time. Most mistakes in changing members need that even size. */
function withRoomForChanges(ranges: Ranges, takesFive: boolean): Ranges {
  const nodes = takesFive
    ? [5]
    : ranges.nodes.flatMap((size) =>
        size < fewestForMembership ? [] : size > fewestForMembership ? [size, size, size] : size,
      )
  return nodes.length === 0 ? ranges : { ...ranges, nodes }
}

function withGiven(ranges: Ranges, { clients, durationMs, nodes, opTimeoutMs, workload }: PlanOptions): Ranges {
  return {
    ...ranges,
    ...(nodes === undefined ? {} : { nodes: [nodes] }),
    ...(workload === undefined ? {} : { workloads: [workload] }),
    ...(durationMs === undefined ? {} : { durationsMs: [durationMs] }),
    ...(clients === undefined ? {} : { clients: [clients] }),
    ...(opTimeoutMs === undefined ? {} : { opTimeoutsMs: [opTimeoutMs] }),
  }
}

/** The ranges of real processes and of black boxes. `vary` comes before the settings that are `named`. */
function rangesOf(kind: SystemPart, named: RunSettings, vary: Variations, given: PlanOptions): Ranges {
  const sizes = vary.nodes?.length ? vary.nodes : [named.nodes ?? kind.nodes.default]
  const find = (name: string): Workload => workloadFor(kind, name, given.inline)
  const others = [given.workload ?? [], named.workload ?? [], vary.workloads ?? []].flat().map(find)
  const all = [...Object.values(workloads), ...(kind.listed ?? []), ...others]
  const known = Object.assign({}, ...all.map(({ options }) => options))
  for (const name of Object.keys(vary.workloadOptions ?? {})) lookUp('workload option', known, name, '--with')
  return {
    nodes: sizes,
    workloads: vary.workloads ?? (named.workload === undefined ? openWorkloads(kind, given) : [named.workload]),
    durationsMs: (vary.timeLimitS ?? [named.timeLimitS ?? defaults.durationMs / 1000]).map((seconds) => seconds * 1000),
    clients: [defaults.clients],
    opTimeoutsMs: named.opTimeoutMs === undefined ? [150, 300, longestTimeoutMs] : [named.opTimeoutMs],
    systemOptions: (pick) => drawEach(pick, 'option', vary.options ?? {}),
    workloadOptions(workload) {
      const open = Object.entries({ keys: [4, 16, 64], rate: [20, 50] }).filter(
        ([name]) => !(name in (named.workloadOptions ?? {})),
      )
      // A transaction over many keys rarely meets another one.
      return ofWorkload(find(workload), {
        ...(workload !== 'transactions' && Object.fromEntries(open)),
        ...vary.workloadOptions,
      })
    },
  }
}

/** `add` may mean a set or a counter, so only the default workload of such a system is open, or those that it lists. */
function openWorkloads(kind: SystemPart, { workloadOptions = {} }: PlanOptions): string[] {
  const { listed = [], simulatedLinks } = kind
  const [first = defaults.workload, ...others] = usualWorkloads(kind)
  const clear = ['register', 'append', ...(simulatedLinks ? [] : ['transactions', 'queue'])]
  const all = [first, ...others.filter((name) => listed.length > 0 || clear.includes(name))]
  const fit = all.filter((name) =>
    Object.keys(workloadOptions).every((option) => option in workloadFor(kind, name).options),
  )
  // Later writes to a register hide a lost one, so appends are drawn more often.
  return (fit.length > 0 ? fit : all).flatMap((name) => (name === 'append' ? [name, name] : name))
}

/** The ranges of our own nodes in simulation. Changing them would change the plan of each seed. */
function simulationRanges(kind: SystemPart, { inline, workloadOptions }: PlanOptions, random: Random): Ranges {
  const percent = { 3: 42, 5: 42, 4: 8, 7: 5, 1: 3 }
  return {
    nodes: ([3, 5, 4, 7, 1] as const).flatMap((size) => Array<number>(percent[size]).fill(size)),
    workloads: workloadsWith(workloadOptions),
    durationsMs: numbers(20, 30).map((seconds) => seconds * 1000),
    clients: numbers(3, 10),
    opTimeoutsMs: [500, 1000, 1000, 2000],
    systemOptions: () => drawOptions(random),
    workloadOptions: (workload) =>
      !Object.hasOwn(kvWorkloads, workload)
        ? {}
        : ofWorkload(workloadFor(kind, workload, inline), {
            rate: [5, 10, 20, 20, 40],
            keys: [1, 2, 4, 4, 8],
            // Keys are replaced after few ops, because the time to check a key can grow faster than its history.
            opsPerKey: workload === 'append' ? numbers(5, 12) : numbers(6, 20),
            previousReads: [0, 0.2, 0.3, 0.5],
            anyReads: [0, 0.2, 0.4],
            reads: [20, 45, 60],
            writes: [15, 30, 60],
            cas: [0, 20, 40],
            deletes: [0, 5, 15],
            appends: [30, 50, 80],
          }),
  }
}

/** Keeps the options that the workload has. */
function ofWorkload<Value>({ options }: Workload, values: Readonly<Record<string, Value>>): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).filter(([name]) => Object.hasOwn(options, name)))
}

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_none, at) => from + at)
}
