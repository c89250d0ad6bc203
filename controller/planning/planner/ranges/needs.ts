/** What scenarios and changes of the cluster need of a plan: certain faults, and enough nodes. */
import { setting, UsageError } from '../../../../cluster/base/usage.ts'
import { hold } from '../../../../nemesis/faults/hold-fault.ts'
import { changes, isMembership, nameIn, restartFaults } from '../../../../nemesis/registry.ts'
import { minNodesOf, scenarioNamed } from '../../../../nemesis/scenarios/scenarios.ts'
import { allows, type Scenario } from '../../../../nemesis/scenarios/script.ts'
import type { Workload } from '../../../../workloads/definition/workload.ts'
import { largestCluster, type Subject, supportOf, type WhyNot } from '../../inputs/subject.ts'
import { checkedSystem } from '../../inputs/validate.ts'
import { keepsToDefaults } from './candidates.ts'
import type { Ranges, WantedFaults } from './ranges.ts'

/** The faults of a run, before the seed chooses among them. */
export interface OpenFaults {
  readonly faults: readonly string[]
  readonly hasChanges: boolean
}

/** The faults of the ranges, with those that are `needed`. Throws a `UsageError` if the given faults lack one. */
export function wantedFaults(
  ranges: Ranges,
  workload: Workload,
): WantedFaults & { readonly needed: readonly string[] } {
  const { given, subject } = ranges
  const wanted = ranges.faults(workload)
  const first = (given.startsWith ?? []).filter((name) => isFault(name, subject))
  const needed = [
    ...first.map((name) => choiceFor(name, wanted.names)),
    ...namedScenarios(ranges).flatMap(([, { needs }]) => needs),
  ]
  const uses = namedScenarios(ranges).flatMap(([, { uses = [] }]) => uses)
  const kept = [...(wanted.kept ?? []), ...addable(uses, ranges, workload)]
  const names = withFaults(wanted.names, [...needed, ...addable(uses, ranges, workload)])
  if (given.faults === undefined || names.length === given.faults.length) return { ...wanted, names, needed, kept }
  throw new UsageError({
    given: [
      setting('faults', given.faults),
      ` for ${[...(given.scenarios ?? []), ...(given.startsWith ?? [])].join(', ')}`,
    ],
    expected: `also ${names.slice(given.faults.length).join(', ')}`,
    type: setting('faults', names),
  })
}

/** Returns the faults in this list that a run may get beside its usual ones. A list of faults rules out all of them. */
export function addable(faults: readonly string[], ranges: Ranges, workload: Workload): string[] {
  const { given, isExcluded, subject } = ranges
  if ((given.faults ?? subject.kind.vary?.faults ?? workload.faults) || keepsToDefaults(subject)) return []
  return faults.filter((fault) => {
    if (isExcluded(fault)) return false
    // An own fault may have taken the name. A reason against slow links also speaks against late messages.
    if (fault === 'hold') return subject.known.hold === hold && !isExcluded('weather')
    // A reason against crash points also speaks against these deaths.
    return fault !== 'disk-step:kill' || !isExcluded('crash-point')
  })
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

export function supportAtLargest({ given, nodes, subject }: Ranges): WhyNot {
  return supportOf(subject, checkedSystem(subject, { ...given, nodes: Math.max(...nodes) }).stored)
}

/** Adds those of the needed faults that are not allowed yet. */
export function withFaults(faults: readonly string[], needed: readonly string[]): readonly string[] {
  return [...faults, ...new Set(needed.filter((fault) => !allows(faults, fault)))]
}

/** Whether a name in `--start-with` is that of a fault. Otherwise it is that of a scenario. */
export function isFault(name: string, { known }: Subject): boolean {
  return Object.hasOwn(known, nameIn(name))
}

/** `disk` stands for `disk:slow` if the faults have only that target. */
export function choiceFor(fault: string, faults: readonly string[]): string {
  return faults.includes(fault) ? fault : (faults.find((choice) => nameIn(choice) === fault) ?? fault)
}

/** 5 for `kill:n5`, and 0 if no fault names a node. */
export function highestNamedNode(faults: readonly string[]): number {
  return Math.max(0, ...faults.map((fault) => Number(/:n(\d+)$/.exec(fault)?.[1] ?? 0)))
}

export function fewestNodes(ranges: Ranges): number {
  return Math.max(1, ...namedScenarios(ranges).map(([, scenario]) => minNodesOf(scenario)))
}

/** Whether a cluster of this size allows the scenarios and faults that the user has named. */
export function fits(ranges: Ranges, nodes: number): boolean {
  const { given, subject } = ranges
  const faults = [...(given.faults ?? []), ...(given.startsWith ?? []).filter((name) => isFault(name, subject))]
  const whyNot = supportOf(subject, checkedSystem(subject, { ...given, nodes }).stored)
  return nodes >= fewestNodes(ranges) && faults.every((fault) => whyNot(fault) === undefined)
}

export function refuseSmallCluster(ranges: Ranges, nodes: number): void {
  const [name] = namedScenarios(ranges).find(([, scenario]) => minNodesOf(scenario) > nodes) ?? []
  if (name === undefined) return
  const fewest = fewestNodes(ranges)
  throw new UsageError({
    given: [`the scenario ${name} with `, setting('nodes', nodes)],
    expected: `at least ${fewest} nodes`,
    ...(fewest <= ranges.subject.kind.nodes.max && { type: setting('nodes', fewest) }),
  })
}

function namedScenarios({ given, subject }: Ranges): [name: string, scenario: Scenario][] {
  const names = [...(given.scenarios ?? []), ...(given.startsWith ?? []).filter((name) => !isFault(name, subject))]
  return names.map((name) => [name, scenarioNamed(name, subject.kind.scenarios)])
}
