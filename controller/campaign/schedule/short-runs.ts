/**
 * The short runs with which a campaign on real processes begins. Consecutive seeds need about 40 runs to play every kind of
 * fault, and each of those runs keeps most of a core busy. These runs have few requests, so several fit on one core.
 *
 * A row does not force its scenarios on a system. It takes a seed that draws them anyway, and only puts them first. So the
 * limits of a definition hold, and the printed command repeats the run.
 */

import { UsageError } from '../../../cluster/base/usage.ts'
import { type Control, controlsOf } from '../../../cluster/interfaces/fault.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { defaults, type PlanOptions } from '../../planning/inputs/options.ts'
import { systemNamed, workloadFor } from '../../planning/inputs/parts.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'

/**
 * The first run plays those of these scenarios that the system draws. A slow machine may get no further than the first two,
 * which cut the power, partition and kill. A fast one has time to repeat those that often miss their bugs.
 */
const firstRow = [
  'blackout',
  'latecomer',
  'sleeper',
  'lockstep',
  'comeback',
  'reboot',
  'handover',
  'latecomer',
  'lockstep',
  'latecomer',
]

/** This row takes a seed with an even cluster, if the system has one. */
const evenRow = ['no-majority', 'handover', 'latecomer']

/**
 * The scenarios and faults that each later run plays first. Payloads come first, because their usual failure is a stall. It
 * takes two minutes to prove, during which other clusters can run. Then come those that find most of the known bugs in their
 * time. A scenario is listed twice if a single play often misses its bugs.
 */
const rows: readonly (readonly string[])[] = [
  ['short-backlog', 'long-backlog'],
  ['old-append', 'forgotten-vote', 'own-vote', 'late-append', 'longer-log', 'quiet-failover', 'shorter-log'],
  evenRow,
  ['figure-8', 'late-append', 'late-ack', 'figure-8', 'late-append'],
  ['purge', 'farewell', 'rivals', 'revoked'],
  ['after-vote', 're-election', 'second-term', 'late-vote', 'split-vote'],
  ['second-crash', 'forgotten-vote', 'shorter-log', 'second-crash'],
  ['conflicting-snapshot', 'late-snapshot'],
  ['latecomer', 'lockstep', 'latecomer', 'comeback', 'handover', 'latecomer'],
  ['split-vote', 'second-term', 'after-vote', 'split-vote'],
  ['blackout', 'blackout', 'crash', 'clock', 'disk', 'latecomer'],
  ['revoked', 'rivals', 'purge', 'farewell'],
  ['stumble', 'backtrack'],
  ['rounds'],
  ['after-snapshot', 'after-truncation'],
  ['transfer'],
  ['lost-disk'],
  ['shutdown'],
  ['rounds', 'power'],
  ['second-term', 'split-vote'],
  ['pending-change'],
  ['late-vote', 'usurper', 'late-snapshot', 'figure-8'],
  ['long-reign'],
  ['holdout'],
  ['newcomer'],
  ['dwindle'],
]

/**
 * These controls need `strace` and a copy of each node's files. With power cuts and one of the others, it stops every system
 * call of the nodes, which is expensive. So only the rows with one of the names in `needTracer` have them.
 */
const tracedControls: readonly Control[] = ['crashPoint', 'disk', 'diskSteps', 'power']
const tracedFaults = Object.values(builtInFaults)
  .flatMap((fault) => (controlsOf(fault).some((control) => tracedControls.includes(control)) ? fault.name : []))
  .sort()
const needTracer = [...tracedFaults, 'blackout', 'crash', 'stumble', 'second-crash']
/** The first run does without the faults that slow the nodes or their links. With fixed members, the audit checks more. */
const laterFaults = [...tracedFaults.filter((fault) => fault !== 'power'), 'weather', 'membership']

/** Operations per second and client. */
const quietRate = 8
const shortMs = 20_000
/** A smaller cluster has no failover. */
const cheapestSize = 3
/** The other runs of a campaign never get this far from its first seed. */
const seedsApart = 500_000
/** Two turns of all profiles. */
const seedsSearched = 90

/** `first` has the first seed of the campaign. A row is left out if the system never draws its first scenario. */
export function shortRuns(first: PlanOptions): PlanOptions[] {
  const seeds = Array.from({ length: seedsSearched }, (_none, at) => seedAfter(first.seed, seedsApart + at))
  const untraced = seeds.flatMap((seed) => candidateFor(without({ ...first, seed }, tracedFaults)))
  const size = untraced.some(({ nodes }) => nodes === cheapestSize) ? { nodes: cheapestSize } : {}
  const traced = seeds.flatMap((seed) => candidateFor({ ...first, seed, ...size }))
  const taken = new Set<string>()
  const runOf = (row: readonly string[], candidates: readonly Candidate[], spared: readonly string[] = []) => {
    const namesFor = ({ names }: Candidate): string[] => row.filter((name) => names.has(name))
    const [best] = candidates
      .filter((each) => namesFor(each).length > 0 && !taken.has(each.options.seed))
      .sort((a, b) => namesFor(b).length - namesFor(a).length || a.cost - b.cost)
    const asked = best && { ...without(best.options, spared), startsWith: namesFor(best) }
    if (asked === undefined || planIfAny(asked) === undefined) return []
    taken.add(asked.seed)
    return [asked]
  }
  const candidatesOf = (row: readonly string[]): Candidate[] =>
    (row.some((name) => needTracer.includes(name)) ? traced : untraced).filter(({ names }) => names.has(row[0] ?? ''))
  const even = untraced.filter(({ nodes }) => nodes % 2 === 0)
  return [
    ...runOf(firstRow, traced, laterFaults),
    ...rows.flatMap((row) => runOf(row, row === evenRow ? even : candidatesOf(row))),
  ]
}

interface Candidate {
  readonly options: PlanOptions
  /** The scenarios and the kinds of faults in its plan. */
  readonly names: ReadonlySet<string>
  readonly nodes: number
  readonly cost: number
}

/**
 * The cost has the drawbacks of a seed, worst first. A full machine may not meet the shortest timeout, few requests rarely
 * meet on many keys, and graceful restarts would overlap the scenarios of the row.
 */
function candidateFor(options: PlanOptions): Candidate | [] {
  const plan = planIfAny(options)
  if (plan?.scenarios === undefined) return []
  const { opTimeoutMs, scenarios, system, workload } = plan
  const names = new Set([...scenarios.list.map(({ name }) => name), ...faultsOf(plan).map(({ fault }) => fault)])
  const drawbacks = [opTimeoutMs < 300, Number(workload.options.keys) > 16, names.has('restart')]
  const cost =
    Math.abs(system.nodes - cheapestSize) + drawbacks.reduce((sum, has, at) => sum + Number(has) / 2 ** (at + 1), 0)
  return { options, names, nodes: system.nodes, cost }
}

/** Lowers the rate and shortens the main phase, unless the user or the definition has set them, or the length of faults. */
export function cheaper(asked: PlanOptions): PlanOptions {
  const plan = planOf(asked)
  const { defaults: usual = {}, vary = {} } = systemNamed(asked.system ?? defaults.system)
  const rates = [asked, usual, vary].map(({ workloadOptions }) => workloadOptions?.rate)
  const times = [asked.durationMs, usual.timeLimitS, vary.timeLimitS, ...[asked, usual].flatMap(pacesOf)]
  const isOpen = (values: readonly unknown[]): boolean => values.every((each) => each === undefined)
  const isBusy = isOpen(rates) && Number(plan.workload.options.rate) > quietRate
  return {
    ...asked,
    // An option limits the workloads that a seed draws, so the workload is named too.
    ...(isBusy && { workload: plan.workload.name, workloadOptions: { ...asked.workloadOptions, rate: quietRate } }),
    ...(isOpen(times) && plan.durationMs > shortMs && { durationMs: shortMs }),
  }
}

/**
 * Sends most requests to a node that serves them, unless the user or the definition has decided that. Workloads other than
 * those of a key-value store may keep a client at one node on purpose.
 */
export function atLeader(asked: PlanOptions): PlanOptions {
  const kind = systemNamed(asked.system ?? defaults.system)
  const isOpen = (asked.prefersLeader ?? kind.defaults?.prefersLeader) === undefined
  const isKeyValue = keyValueModelOf(workloadFor(kind, planOf(asked).workload.name)) !== undefined
  return isOpen && isKeyValue ? { ...asked, prefersLeader: true } : asked
}

export function without(asked: PlanOptions, names: readonly string[]): PlanOptions {
  return { ...asked, without: [...new Set([...(asked.without ?? []), ...names])] }
}

function pacesOf({ calmMs, faultLengthMs }: Pick<PlanOptions, 'calmMs' | 'faultLengthMs'>): unknown[] {
  return [calmMs, faultLengthMs]
}

/** An own fault may have the name of a built-in one, and a drawn option may rule out a fault. */
function planIfAny(options: PlanOptions): Plan | undefined {
  try {
    return planOf(options)
  } catch (error) {
    if (error instanceof UsageError) return undefined
    throw error
  }
}
