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
import { defaults, type PlanOptions } from '../../planning/inputs/options.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'

/**
 * The scenarios and faults that each run plays first. Those that find most of the known bugs in their time come first. A
 * scenario is listed twice if a single play often misses its bugs.
 */
const rows: readonly (readonly string[])[] = [
  ['purge', 'farewell', 'rivals', 'revoked'],
  ['latecomer', 'lockstep', 'latecomer', 'comeback', 'handover', 'latecomer'],
  ['figure-8', 'late-append', 'late-ack', 'figure-8', 'late-append'],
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
const needTracer = [...tracedFaults, 'blackout', 'crash', 'stumble']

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
  const without = [...new Set([...(first.without ?? []), ...tracedFaults])]
  const untraced = seeds.flatMap((seed) => candidateFor({ ...first, seed, without }))
  const size = untraced.some(({ nodes }) => nodes === cheapestSize) ? { nodes: cheapestSize } : {}
  const traced = seeds.flatMap((seed) => candidateFor({ ...first, seed, ...size }))
  const taken = new Set<string>()
  return rows.flatMap((row) => {
    const namesFor = ({ names }: Candidate): string[] => row.filter((name) => names.has(name))
    const [best] = (row.some((name) => needTracer.includes(name)) ? traced : untraced)
      .filter(({ names, options }) => names.has(row[0] ?? '') && !taken.has(options.seed))
      .sort((a, b) => namesFor(b).length - namesFor(a).length || a.cost - b.cost)
    const asked = best && { ...best.options, startsWith: namesFor(best) }
    if (asked === undefined || planIfAny(asked) === undefined) return []
    taken.add(asked.seed)
    return asked
  })
}

interface Candidate {
  readonly options: PlanOptions
  /** The scenarios and the kinds of faults in its plan. */
  readonly names: ReadonlySet<string>
  readonly nodes: number
  readonly cost: number
}

/** A sweep restarts each node once more, and a full machine may not meet the shortest timeout. */
function candidateFor(options: PlanOptions): Candidate | [] {
  const plan = planIfAny(options)
  if (plan?.scenarios === undefined) return []
  const { opTimeoutMs, scenarios, sweep, system } = plan
  const names = new Set([...scenarios.list.map(({ name }) => name), ...faultsOf(plan).map(({ fault }) => fault)])
  const cost = Math.abs(system.nodes - cheapestSize) + (sweep ? 0.5 : 0) + (opTimeoutMs < 300 ? 0.25 : 0)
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
