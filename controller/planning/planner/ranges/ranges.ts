/**
 * The first step of the planner: resolves the options to the ranges from which a seed draws. A given value is a range of
 * one. The command line comes first, then `vary`, then the settings of the bug or the system, and last the defaults.
 */

import type { RunSettings, Variations } from '../../../../cluster/base/settings.ts'
import { lookUp, setting, UsageError } from '../../../../cluster/base/usage.ts'
import type { SearchRanges } from '../../../../cluster/interfaces/runtime.ts'
import { changes, nameIn } from '../../../../nemesis/registry.ts'
import { generalScenarios, scenarioNamed, scenariosByShownName } from '../../../../nemesis/scenarios/scenarios.ts'
import { longRun, stableLeader } from '../../../../results/analysis/coverage/suite-rows.ts'
import type { Workload } from '../../../../workloads/definition/workload.ts'
import { workloads } from '../../../../workloads/index.ts'
import { defaults, type PlanOptions } from '../../inputs/options.ts'
import { usualWorkloads, workloadFor, workloadsWithOptions } from '../../inputs/parts.ts'
import type { Subject } from '../../inputs/subject.ts'
import { faultCandidates, isExcluded, keepsToDefaults, type Limits, workloadCandidates } from './candidates.ts'

type Values = Readonly<Record<string, readonly unknown[]>>

/** A value that is listed twice is twice as likely. */
export interface Ranges extends SettingRanges, FaultRanges, Pacing {
  readonly subject: Subject
  /** The settings that are never drawn, and the options that take precedence over drawn ones. */
  readonly given: PlanOptions
  /** The names of the scenarios that are dealt unless `onlyScenarios` names some. */
  readonly deck: readonly string[]
}

/** Only a profile sets these fields. */
export interface Pacing {
  /** The plan lists each of these scenarios once, in this order. Default: they stay as they are dealt. */
  readonly order?: readonly string[] | undefined
  /** The first scenario, if the run can play it, and the user has named none. It is never cut short. */
  readonly opener?: string | undefined
  /** The plan lists each scenario once, and cuts none short. In simulation, it has no long checks. Default: false. */
  readonly isDrill?: boolean | undefined
  /** See `Scenarios`. */
  readonly playsOnce?: true | undefined
  /** See `Plan`. */
  readonly backlogBytes?: number | undefined
  /** The writes for which each scenario waits before it begins. Default: that of a plan. */
  readonly healthyWrites?: number | undefined
}

interface SettingRanges {
  readonly nodes: readonly number[]
  /** The sizes for runs that change their members. */
  readonly nodesForMembership: readonly number[]
  /** Sizes that replace the drawn one in a few runs. */
  readonly rareNodes: readonly number[]
  readonly workloads: readonly string[]
  /** Workloads that replace the drawn one in some runs. */
  readonly rareWorkloads: readonly string[]
  readonly durationsMs: readonly number[]
  readonly clients: readonly number[]
  readonly opTimeoutsMs: readonly number[]
  /** Whether the timeout is that of one attempt, so that retries in a session need a multiple of it. */
  readonly isTimeoutPerAttempt: boolean
  readonly sessionTtls: readonly number[]
  readonly systemOptions: Values
  workloadOptions(workload: Workload): Values
  /** Numbers of keys that replace the drawn one in some runs. */
  hotKeys(workload: Workload): readonly number[]
  /** Draws further options of a simulation. */
  readonly search?: SearchRanges
  readonly drawWorld?: SearchRanges['drawWorld']
}

interface FaultRanges {
  faults(workload: Workload): WantedFaults
  /** Whether the faults that change the cluster are added. */
  readonly changes: readonly boolean[]
  /** Whether `vary` excludes a fault that changes the cluster. */
  isExcluded(fault: string): boolean
  /** Whether the faults are scenarios. Otherwise they have fixed times. */
  readonly scenarios: readonly boolean[]
  /** The names of the only scenarios that are drawn. Default: those of the deck. */
  readonly onlyScenarios?: readonly string[] | undefined
  readonly faultLengthMs: number | undefined
  readonly calmMs: number | undefined
  readonly sweeps: readonly boolean[]
}

export interface WantedFaults {
  readonly names: readonly string[]
  /** A few runs have one of these in addition. Default: none. */
  readonly rare?: readonly string[]
  /** Every subset has these, if the cluster supports them. Default: none. */
  readonly kept?: readonly string[]
  /** Which of them a run uses: all, as many as fit into its main phase, or a random subset. */
  readonly subset: 'all' | 'fitting' | 'random'
}

/** The longest timeout of an operation that is drawn on real processes. */
export const longestTimeoutMs = 1000

/** A third of the runs use sessions. With the small values, they expire during a failover. */
const sessionTtls = [10, 10, 10, 20, 50, 1000, ...Array<number>(12).fill(0)]

export function rangesOf(subject: Subject, given: PlanOptions, isVaried: boolean): Ranges {
  const open = isVaried ? variedRanges(subject, given) : plainRanges(subject, given)
  const { clients, durationMs, nodes, opTimeoutMs, sessionTtl = subject.bug?.sessionTtl, workload } = given
  return {
    ...open,
    subject,
    given,
    deck: generalScenarios,
    ...(nodes !== undefined && { nodes: [nodes], nodesForMembership: [nodes], rareNodes: [] }),
    ...(workload !== undefined && { workloads: [workload], rareWorkloads: [] }),
    ...(durationMs !== undefined && { durationsMs: [durationMs] }),
    ...(clients !== undefined && { clients: [clients] }),
    ...(opTimeoutMs !== undefined && { opTimeoutsMs: [opTimeoutMs], isTimeoutPerAttempt: false }),
    ...(sessionTtl !== undefined && { sessionTtls: [sessionTtl] }),
    ...(given.faultLengthMs !== undefined && { faultLengthMs: given.faultLengthMs }),
    ...(given.calmMs !== undefined && { calmMs: given.calmMs }),
    ...scenarioRanges(subject, given),
  }
}

/** Throws a `UsageError` for an unknown scenario, or if the run may have none. */
function scenarioRanges({ kind, known }: Subject, given: PlanOptions): Partial<FaultRanges> {
  const { hasScenarios, scenarios = [], startsWith = [] } = given
  for (const name of scenarios) scenarioNamed(name, kind.scenarios)
  const first = startsWith.filter((name) => !Object.hasOwn(known, nameIn(name)))
  for (const name of first) scenarioNamed(name, kind.scenarios, known)
  const [named] = [...scenarios, ...first]
  if (named === undefined) return {}
  if (hasScenarios === false) {
    throw new UsageError({
      given: `the scenario ${named} in a run without scenarios`,
      expected: 'a run with scenarios',
      type: setting('scenario', [named]),
    })
  }
  return { scenarios: [true], ...(scenarios.length > 0 && { onlyScenarios: scenarios }) }
}

/** The default settings. The seed draws only the faults. */
function plainRanges({ bug, kind, preset }: Subject, given: PlanOptions): SettingRanges & FaultRanges {
  const nodes = [preset.nodes ?? kind.nodes.default]
  const onlyScenarios = given.faults ? undefined : bug?.scenarios
  // Faults and lengths that were chosen are played as they are.
  const isOpen = [given.faults ?? preset.faults, given.faultLengthMs, given.calmMs].every((each) => each === undefined)
  return {
    nodes,
    nodesForMembership: nodes,
    rareNodes: [],
    rareWorkloads: [],
    workloads: [preset.workload ?? usualWorkloads(kind)[0] ?? defaults.workload],
    durationsMs: [preset.timeLimitS ? preset.timeLimitS * 1000 : defaults.durationMs],
    clients: [defaults.clients],
    opTimeoutsMs: [preset.opTimeoutMs ?? defaults.opTimeoutMs],
    isTimeoutPerAttempt: false,
    sessionTtls: [0],
    systemOptions: {},
    workloadOptions: () => ({}),
    hotKeys: () => [],
    faults(workload) {
      const names = given.faults ?? preset.faults ?? workload.faults
      if (names === undefined && kind.usualFaults) return { names: kind.usualFaults, subset: 'fitting' }
      return { names: names ?? defaults.faults, subset: 'all' }
    },
    changes: [given.hasChanges === true && given.faults === undefined],
    isExcluded: () => false,
    scenarios: [onlyScenarios !== undefined || (given.hasScenarios ?? (isOpen && bug === undefined))],
    onlyScenarios,
    faultLengthMs: preset.faultLengthMs,
    calmMs: preset.calmMs,
    sweeps: [false],
  }
}

/** Swarm testing: each run has different settings and faults. */
function variedRanges(subject: Subject, given: PlanOptions): SettingRanges & FaultRanges {
  const { bug, kind, mode } = subject
  const search = mode === 'sim' ? kind.runtimes.sim?.search : undefined
  // Simulated runs are cheap, so with a bug only the options of the nodes are fixed.
  const preset = search ? {} : subject.preset
  const vary = search || bug ? {} : (kind.vary ?? {})
  const chosen = given.faults ?? vary.faults
  const needsChanges = bug?.reproduction.faults?.some((name) => Object.hasOwn(changes, nameIn(name))) === true
  const mayChange = chosen === undefined && (given.hasChanges ?? bug === undefined)
  const settings = search ? searchedSettings(subject, given, search) : variedSettings(subject, given, { preset, vary })
  const drawWorld = mode === 'sim' ? (search ?? kind.runtimes.sim)?.drawWorld : undefined
  const usualChanges = mayChange ? oneIn(search ? 2 : 3) : [false]
  return {
    ...settings,
    ...(drawWorld && { drawWorld }),
    // A healthy system may not meet a drawn timeout, which the check of availability would blame on it.
    ...(given.availability !== undefined && { opTimeoutsMs: [preset.opTimeoutMs ?? defaults.opTimeoutMs] }),
    isTimeoutPerAttempt: preset.opTimeoutMs === undefined,
    sessionTtls: kind.sessions ? sessionTtls : [0],
    faults(workload) {
      if (given.faults) return { names: given.faults, subset: 'random' }
      const { rare, usual } = faultCandidates(subject, workload, { preset, vary })
      return { names: usual, rare, subset: 'random' }
    },
    changes: chosen === undefined && needsChanges ? [true] : usualChanges,
    isExcluded: (fault) => isExcluded(vary, fault),
    // Runs with faults at fixed times acknowledge more writes, and overlap their faults in more ways.
    scenarios: given.hasScenarios === false ? [false] : oneIn(search ? 2 : 10).map((isTimed) => !isTimed),
    faultLengthMs: preset.faultLengthMs,
    calmMs: preset.calmMs,
    sweeps: [true, false],
  }
}

type VariedSettings = Omit<SettingRanges, 'isTimeoutPerAttempt' | 'sessionTtls'>

function searchedSettings(subject: Subject, given: PlanOptions, search: SearchRanges): VariedSettings {
  const { nodes, durationsMs, clients, opTimeoutsMs } = search
  const searched = workloadsWithOptions(subject.kind, Object.keys(search.workloadOptions), given.workloadOptions)
  const { rare } = workloadCandidates(subject, given, { preset: {}, vary: {} })
  return {
    nodes,
    durationsMs,
    clients,
    opTimeoutsMs,
    search,
    nodesForMembership: roomy(nodes),
    rareNodes: [],
    workloads: searched,
    rareWorkloads: rare,
    hotKeys: () => [],
    systemOptions: {},
    workloadOptions: ({ name }) => search.workloadOptions[name] ?? {},
  }
}

function variedSettings(subject: Subject, given: PlanOptions, { preset, vary }: Limits): VariedSettings {
  const { bug, kind, mode } = subject
  const { rates = [20, 50] } = (mode === 'sim' && kind.runtimes.sim) || {}
  refuseUnknownNames(subject, given, vary)
  const nodes = vary.nodes?.length ? vary.nodes : [preset.nodes ?? kind.nodes.default]
  const isSizeOpen = (kind.hasOpenSize || vary.nodes === undefined) && preset.nodes === undefined
  const open = Object.entries({ keys: [4, 16, 64], rate: rates }).filter(
    ([name]) => !(name in (preset.workloadOptions ?? {})),
  )
  const { rare, usual } = workloadCandidates(subject, given, { preset, vary })
  const areKeysOpen = !bug && (preset.workloadOptions?.keys ?? vary.workloadOptions?.keys) === undefined
  return {
    nodes,
    // A majority that is computed wrongly may be right for odd sizes.
    rareNodes: kind.hasOpenSize && !bug && kind.nodes.min <= 4 ? [4] : [],
    nodesForMembership: isSizeOpen && kind.nodes.max >= 5 ? [5] : roomy(nodes),
    workloads: usual,
    rareWorkloads: rare,
    durationsMs: (vary.timeLimitS ?? [preset.timeLimitS ?? defaults.durationMs / 1000]).map((each) => each * 1000),
    clients: [defaults.clients],
    opTimeoutsMs: preset.opTimeoutMs === undefined ? [150, 300, longestTimeoutMs] : [preset.opTimeoutMs],
    systemOptions: vary.options ?? {},
    // A transaction over many keys rarely meets another one.
    workloadOptions: (workload) => ({
      ...(workload.name !== 'transactions' && Object.fromEntries(open)),
      ...(!keepsToDefaults(subject) && raisedWeights(workload, preset)),
      ...vary.workloadOptions,
    }),
    // With few keys, conditional writes collide.
    hotKeys: ({ operations, source }) => (areKeysOpen && source === undefined && 'cas' in operations ? [1, 2] : []),
  }
}

/** A default that makes writes rare would hide their bugs, so half of the runs have the usual weight. 0 stays 0. */
function raisedWeights({ operations, options }: Workload, { workloadOptions: defaults = {} }: RunSettings): Values {
  return Object.fromEntries(
    Object.values(operations).flatMap(({ weight = '' }) => {
      const [given, usual] = [Number(defaults[weight]), Number(options[weight]?.default)]
      return given > 0 && given < usual ? [[weight, [given, usual]]] : []
    }),
  )
}

/** Of five nodes, four are members much of the time. Most mistakes in changing members need that even size. */
function roomy(sizes: readonly number[]): readonly number[] {
  const { minNodes = 1 } = changes.membership
  const weighted = sizes.flatMap((size) => (size < minNodes ? [] : size > minNodes ? [size, size, size] : size))
  return weighted.length === 0 ? sizes : weighted
}

/** A misspelled exclusion would go unnoticed. So would an option, as a workload ignores those of `vary` that it lacks. */
function refuseUnknownNames(
  { inline, kind, known: faults, preset }: Subject,
  given: PlanOptions,
  vary: Variations,
): void {
  const named = [given.workload ?? [], preset.workload ?? [], vary.workloads ?? []].flat()
  const all = [
    ...Object.values(workloads),
    ...(kind.listed ?? []),
    ...named.map((name) => workloadFor(kind, name, inline)),
  ]
  const known = Object.assign({}, ...all.map(({ options }) => options))
  for (const name of Object.keys(vary.workloadOptions ?? {})) lookUp('workload option', known, name, String)
  const excludable = {
    ...faults,
    ...scenariosByShownName,
    ...kind.scenarios,
    [longRun.name]: longRun,
    [stableLeader.name]: stableLeader,
    ...Object.fromEntries([...named, ...all.map(({ name }) => name)].map((name) => [name, name])),
  }
  for (const name of Object.keys(vary.exclude ?? {})) lookUp('workload, fault or scenario', excludable, name, String)
}

function oneIn(count: number): boolean[] {
  return Array.from({ length: count }, (_none, at) => at === 0)
}
