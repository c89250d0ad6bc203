/** Version 1 with `--vary`: the seed draws the settings that the user and the system have left open, and the faults. */

import { type Random, seededRandom } from '../../../../cluster/base/random.ts'
import type { RunSettings, Variations } from '../../../../cluster/base/settings.ts'
import { lookUp } from '../../../../cluster/base/usage.ts'
import type { SearchRanges } from '../../../../cluster/interfaces/runtime.ts'
import { reportsLeaders, type SystemKind } from '../../../../cluster/interfaces/system-kind.ts'
import { nodeNames, type Plan } from '../../../../nemesis/plan/plan.ts'
import { changes, isMembership, nameIn, parseFault } from '../../../../nemesis/registry.ts'
import type { Workload } from '../../../../workloads/definition/workload.ts'
import { workloads } from '../../../../workloads/index.ts'
import { defaults, type PlanOptions } from '../../inputs/options.ts'
import { type SystemPart, usualWorkloads, workloadFor, workloadsWithOptions } from '../../inputs/parts.ts'
import { largestCluster, leftOutOf, refuseUnsupported, type Subject } from '../../inputs/subject.ts'
import { basicFaults, supportIn } from './faults.ts'
import { withDefaults } from './fixed-plan.ts'
import { drawEach, drawNemesis, drawSettings, independentPicker, needsPeers, pickerOf, type Ranges } from './swarm.ts'

/** The faults of a third-party system whose definition names none. */
const usualFaults = [...defaults.faults, 'power', 'weather:slow', 'weather:crawling', 'disk:slow', 'crash-point']
const fewestForMembership = 3

export function variedPlan(subject: Subject, given: PlanOptions): Plan {
  const { bug, kind, known } = subject
  const reproduction = bug?.reproduction
  // Simulated runs are cheap, so with a bug only the options of the nodes are fixed.
  const search = given.isSimulated ? kind.runtimes.sim?.search : undefined
  const named: RunSettings = search ? {} : subject.preset
  const vary = reproduction ? {} : (kind.vary ?? {})
  const random = seededRandom(given.seed).fork('swarm')
  const ranges = search ? searchedRanges(kind, given, { search, random }) : rangesOf(kind, named, vary, given)
  const pick = search ? independentPicker(random) : pickerOf(given.seed)
  const chosen = given.faults ?? vary.faults ?? named.faults
  // A bug that needs a change of the cluster gets one in every run.
  const addsChanges =
    (given.faults ?? vary.faults) === undefined &&
    (reproduction?.faults?.some((name) => Object.hasOwn(changes, nameIn(name))) ||
      (given.hasChanges === true && pick('changes', search ? [true, false] : [true, false, false, false])))
  const hasMembers = subject.whyNotInjected('membership', largestCluster(kind)) === undefined
  const changesMembers = hasMembers && (addsChanges || chosen?.some((name) => isMembership(name, { known })))
  const isSizeOpen = !search && vary.nodes === undefined && named.nodes === undefined
  const sized = changesMembers ? withRoomForChanges(ranges, isSizeOpen && kind.nodes.max >= 5) : ranges
  // A healthy system may not meet a drawn timeout, which the check of availability would blame on it.
  const timed =
    given.availability === undefined ? sized : { ...sized, opTimeoutsMs: [named.opTimeoutMs ?? defaults.opTimeoutMs] }
  const drawn = drawSettings(pick, withGiven(withNamedNodes(timed, chosen), given))
  // With sessions, the drawn timeout is that of an op's first attempt.
  const hasRetries = (given.sessionTtl ?? bug?.sessionTtl ?? 0) > 0
  const isDrawn = (given.opTimeoutMs ?? named.opTimeoutMs) === undefined
  const plan = withDefaults(subject, {
    ...given,
    ...drawn,
    ...(hasRetries && isDrawn && { opTimeoutMs: drawn.opTimeoutMs * (kind.sessions?.attempts ?? 1) }),
    systemOptions: { ...drawn.systemOptions, ...reproduction?.options, ...given.systemOptions },
    workloadOptions: { ...drawn.workloadOptions, ...given.workloadOptions },
  })
  const { nodes } = plan.system
  const support = supportIn(subject, plan.system, true)
  const open = openFaults(kind, named, workloadFor(kind, plan.workload.name, given.inline))
  // A system that is never killed may keep its data only in memory.
  const restarts = addsChanges && given.hasChanges && open.map(nameIn).includes('kill') ? support.restarts : []
  const own = (kind.faults ?? []).map(({ name }) => name)
  const added = addsChanges ? support.changes : []
  const wanted = given.faults ?? vary.faults ?? withMore(open, [...own, ...restarts, ...added])
  for (const name of wanted) parseFault(name, { known, names: nodeNames(plan.system) })
  support.refuseRestarts(wanted)
  refuseUnsupported(given.faults ?? [], support.whyNot)
  const usable = wanted.filter(
    (name) => support.whyNot(name) === undefined && (!given.isSimulated || nodes > 1 || !needsPeers(name)),
  )
  if (usable.length === 0) refuseUnsupported(vary.faults && !given.faults ? vary.faults : [], support.whyNot)
  const nemesis = drawNemesis(random, plan, {
    ...support.targetsOf(usable),
    faults: usable,
    // A bug that needs a scenario gets random ones.
    hasScenarios: given.hasScenarios === true || bug?.scenarios !== undefined,
    pick,
    faultLengthMs: given.faultLengthMs ?? named.faultLengthMs,
    calmMs: given.calmMs ?? named.calmMs,
    reportsLeaders: reportsLeaders(kind),
  })
  // The sweep kills nodes.
  const sweep = (search !== undefined || usable.includes('kill')) && random.fork('sweep').chance(0.5)
  const world = search && { world: search.drawWorld(random, nodes) }
  return { ...plan, ...nemesis, ...leftOutOf(wanted, support.whyNot), sweep, ...world }
}

/** A system that needs no fault to fail names an empty list. A campaign then tries all. */
function openFaults(kind: SystemKind, { faults: named = [] }: RunSettings, workload: Workload): readonly string[] {
  if (named.length > 0) return named
  return workload.faults ?? (kind.usualFaults ? basicFaults : usualFaults)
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
  for (const name of Object.keys(vary.workloadOptions ?? {})) lookUp('workload option', known, name, String)
  return {
    nodes: sizes,
    workloads: vary.workloads ?? (named.workload === undefined ? openWorkloads(kind, given) : [named.workload]),
    durationsMs: (vary.timeLimitS ?? [named.timeLimitS ?? defaults.durationMs / 1000]).map((seconds) => seconds * 1000),
    clients: [defaults.clients],
    opTimeoutsMs: named.opTimeoutMs === undefined ? [150, 300, 1000] : [named.opTimeoutMs],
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

/** An operation such as `add` may mean a set or a counter. Workloads that use one run only as the default, or if listed. */
function openWorkloads(kind: SystemPart, { workloadOptions }: PlanOptions): string[] {
  const { listed = [] } = kind
  const [first = defaults.workload, ...others] = usualWorkloads(kind)
  const clear = ['register', 'append', 'transactions', 'queue']
  const all = [first, ...others.filter((name) => listed.length > 0 || clear.includes(name))]
  // Later writes to a register hide a lost one, so appends are drawn more often.
  return workloadsWithOptions(kind, all, workloadOptions).flatMap((name) => (name === 'append' ? [name, name] : name))
}

/** The ranges of a simulation that has its own. */
function searchedRanges(
  kind: SystemPart,
  { inline, workloadOptions }: PlanOptions,
  { search, random }: { readonly search: SearchRanges; readonly random: Random },
): Ranges {
  return {
    ...search,
    workloads: workloadsWithOptions(kind, Object.keys(search.workloadOptions), workloadOptions),
    systemOptions: () => search.drawOptions(random),
    workloadOptions: (name) => ofWorkload(workloadFor(kind, name, inline), search.workloadOptions[name] ?? {}),
  }
}

/** Keeps the options that the workload has. */
function ofWorkload<Value>({ options }: Workload, values: Readonly<Record<string, Value>>): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).filter(([name]) => Object.hasOwn(options, name)))
}
