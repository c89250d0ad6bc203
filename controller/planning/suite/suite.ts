/**
 * The suite of a definition: a test for each scenario, each kind of fault, each workload and each size of the cluster,
 * one for a long run, and one for a stable leader.
 * Scenarios and faults declare what their tests need, so this file names none of them. `runs.ts` deals the tests to runs.
 */
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { changes, isExtra, nameIn, parseFault, restartFaults } from '../../../nemesis/registry.ts'
import { isFaultless, shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import {
  allScenarios,
  generalScenarios,
  minNodesOf,
  scenariosByShownName,
} from '../../../nemesis/scenarios/scenarios.ts'
import { allows, type Scenario, type TestSetup } from '../../../nemesis/scenarios/script.ts'
import { longRun, stableLeader, type TestName } from '../../../results/analysis/coverage/suite-rows.ts'
import { keyRequestsOf } from '../../../workloads/clients/cues.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { workloadFor } from '../inputs/parts.ts'
import { simulatesPrograms, subjectOf, supportOf } from '../inputs/subject.ts'
import { checkedSystem } from '../inputs/validate.ts'
import { drawsPayloads } from '../planner/profiles.ts'
import { keepsToDefaults } from '../planner/ranges/candidates.ts'
import { addable, highestNamedNode, wantedFaults } from '../planner/ranges/needs.ts'
import { type Ranges, rangesOf } from '../planner/ranges/ranges.ts'
import { whyNoStableLeader } from './stable-leader.ts'

export interface SuiteTest extends TestName {
  /** The scenario that plays it. A workload, a size, the long run and the stable leader have none. */
  readonly scenario?: string
  /** The scenario of the test, if the user has written it. */
  readonly own?: Scenario
  /** Default: that of its scenario. */
  readonly setup?: TestSetup
  /** The target of a fault, as its evidence names it. Default: any. */
  readonly pick?: string | undefined
  /** The numbers of nodes on which it can run, the smallest first. */
  readonly sizes: readonly number[]
}

export interface InapplicableTest extends TestName, Pick<SuiteTest, 'own'> {
  readonly why: string
  readonly isReplaced?: true
}

export interface Suite {
  readonly ranges: Ranges
  /** The workloads under which scenarios and faults are tested, in turn. */
  readonly workloads: readonly string[]
  readonly tests: readonly SuiteTest[]
  readonly inapplicable: readonly InapplicableTest[]
  /** Earlier runs have shown that the store sends no snapshots, so no drawn step waits for one. */
  readonly lacksSnapshots?: boolean
  /** See `TestFacts`. */
  readonly hasLateSnapshots?: boolean
  /** The scenarios whose late response came after the store's call had timed out. Default: none. */
  readonly tooLate?: readonly string[]
}

type Basis = Pick<Suite, 'ranges' | 'workloads'>
type Candidate = SuiteTest | InapplicableTest
type Needs = Omit<Scenario, 'summary' | 'write'>

const notNamed = 'not in --scenario'

/** Throws a `UsageError` for invalid options. `--faults`, `--scenario`, `--workload` and `--nodes` narrow the suite. */
export function suiteOf(given: PlanOptions): Suite {
  const ranges = rangesOf(subjectOf(given), withoutFaultless(given), true)
  const basis = { ranges, workloads: mainWorkloads(ranges) }
  const scenarios = scenarioTests(basis)
  const workloads = [...workloadTests(basis), ...payloadTests(basis, scenarios)]
  const faultless = [longRunTest(basis), stableLeaderTest(basis)].map(
    (test): Candidate =>
      given.scenarios?.includes(test.name) === false ? { kind: test.kind, name: test.name, why: notNamed } : test,
  )
  const all = [...scenarios, ...faultTests(basis), ...workloads, ...sizeTests(basis), ...faultless]
  const hasFailpoints = given.scenarios === undefined && scenarios.some((test) => 'sizes' in test && isTour(test))
  const candidates = hasFailpoints ? all.map(unlessReplaced) : all
  return {
    ...basis,
    tests: candidates.filter((test) => 'sizes' in test),
    inapplicable: candidates.filter((test) => 'why' in test),
  }
}

/** The options for the planner, which knows only scenarios with faults. */
export function withoutFaultless(given: PlanOptions): PlanOptions {
  return given.scenarios ? { ...given, scenarios: given.scenarios.filter((name) => !isFaultless(name)) } : given
}

/** Whether this is the test that finds the failpoints. The tests that strike them follow from its result. */
export function isTour({ kind, name }: TestName): boolean {
  return kind === 'scenario' && name === 'failpoints'
}

function unlessReplaced(test: Candidate): Candidate {
  const isReplaced = 'sizes' in test && allScenarios[test.scenario ?? '']?.test?.isReplacedByFailpoints
  return isReplaced ? { kind: test.kind, name: test.name, why: 'the failpoints replace it', isReplaced } : test
}

/** Why a run of this workload and size cannot have a fault; `undefined` if it can. */
export function whyNoFault(ranges: Ranges, fault: string, workload: Workload, nodes: number): string | undefined {
  const { given, isExcluded, subject } = ranges
  const { names, rare = [] } = wantedFaults(ranges, workload)
  const name = nameIn(fault)
  const isListed = allows([...names, ...rare], fault)
  if (!isListed && given.faults) return 'not in --faults'
  if (!isListed && isExcluded(name)) return `vary excludes ${name}`
  const unsupported = supportOf(subject, checkedSystem(subject, { ...given, nodes }).stored)(fault)
  if (unsupported !== undefined) return `it needs the fault ${name}, but ${unsupported}`
  if (isListed) return undefined
  if (given.hasChanges === false && Object.hasOwn({ ...changes, ...restartFaults }, name))
    return 'left out by --no-changes'
  // A store that is never killed may keep its data only in memory.
  if (Object.hasOwn(restartFaults, name) && !allows(names, 'kill:one')) return 'it needs the fault kill'
  if (addable([fault], ranges, workload).length > 0) return undefined
  if (subject.kind.vary?.faults) return 'not in vary.faults'
  if (keepsToDefaults(subject)) return 'not among the default faults'
  return workload.faults ? `not among the faults of ${workload.name}` : `vary excludes a fault that is like ${name}`
}

/** Scenarios need writes and reads on cue for their aims, so they get the workloads that have those, if there are any. */
function mainWorkloads({ subject, workloads }: Ranges): string[] {
  const cued = workloads.filter((name) => takesCues(workloadFor(subject.kind, name, subject.inline)))
  return [...new Set(cued.length > 0 ? cued : workloads)]
}

function takesCues(workload: Workload): boolean {
  return keyRequestsOf(workload, {}) !== undefined
}

function scenarioTests(basis: Basis): Candidate[] {
  return Object.entries({ ...basis.ranges.subject.kind.scenarios, ...allScenarios }).map(([name, scenario]) => {
    const why = whyLeftOut(name, basis.ranges)
    const test = { kind: 'scenario', name } as const
    const candidate = why === undefined ? placed({ ...test, scenario: name }, scenario, basis) : { ...test, why }
    return scenario.isOwn ? { ...candidate, own: scenario } : candidate
  })
}

function whyLeftOut(scenario: string, { given, isExcluded, subject }: Ranges): string | undefined {
  if (scenario === 'failpoints' && !simulatesPrograms(subject))
    return 'only the simulation of programs sees their stacks'
  if (given.scenarios || given.hasScenarios === false) return given.scenarios?.includes(scenario) ? undefined : notNamed
  if (isExcluded(shownScenarioName(scenario))) return 'vary excludes it'
  const distorts = given.availability !== undefined && !generalScenarios.includes(scenario)
  return distorts ? 'its silent clients would distort --availability' : undefined
}

/** A fault that the user or the definition lists with its target is tested with that target. */
function faultTests(basis: Basis): Candidate[] {
  const { given, subject } = basis.ranges
  const listed =
    given.faults ?? subject.kind.vary?.faults ?? ((keepsToDefaults(subject) && subject.preset.faults) || [])
  const names = nodeNames(checkedSystem(subject, { ...given, nodes: usualSizes(basis.ranges).at(-1) ?? 1 }).stored)
  for (const choice of listed) parseFault(choice, { known: subject.known, names })
  return Object.values(subject.known).flatMap(({ name: kind, tests = { [kind]: 'single' } }) => {
    const targets = listed.includes(kind) ? [] : listed.filter((choice) => nameIn(choice) === kind)
    return (targets.length > 0 ? targets : Object.keys(tests)).map((name): Candidate => {
      if (given.scenarios) return { kind: 'fault', name, why: notNamed }
      const { pick } = parseFault(name, { known: subject.known, names }).fixed
      const playedBy = (scenario: string): Candidate => {
        const { needs = [], ...played } = allScenarios[scenario] ?? {}
        return placed({ kind: 'fault', name, pick, scenario }, { ...played, needs: [name, ...needs] }, basis)
      }
      const test = playedBy((given.hasScenarios !== false && tests[name]) || 'single')
      // A listed fault is tested even if the list lacks another fault of its scenario.
      return 'why' in test && allows(listed, name) ? playedBy('single') : test
    })
  })
}

function workloadTests({ ranges }: Basis): Candidate[] {
  const { given, rareWorkloads, subject, workloads } = ranges
  const drawn = [...new Set([...workloads, ...rareWorkloads])]
  const excluded = Object.keys(subject.kind.vary?.exclude ?? {}).filter(
    (name) =>
      ![
        ...drawn,
        longRun.name,
        stableLeader.name,
        ...Object.keys({ ...subject.known, ...subject.kind.scenarios, ...scenariosByShownName }),
      ].includes(name),
  )
  const sizes = preferred(usualSizes(ranges), { needs: [] }, ranges)
  return [
    ...drawn.map((name) => ({ kind: 'workload' as const, name, ...(given.scenarios ? { why: notNamed } : { sizes }) })),
    ...excluded.map((name) => ({ kind: 'workload' as const, name, why: 'vary excludes it' })),
  ]
}

/** The scenarios for payloads need a cluster and its links. Without them, payloads get a run like a workload. */
function payloadTests({ ranges }: Basis, scenarios: readonly Candidate[]): Candidate[] {
  const isCovered = scenarios.some((test) => 'sizes' in test && allScenarios[test.name]?.test?.setup === 'payloads')
  if (isCovered || ranges.given.scenarios || ranges.given.faults || !drawsPayloads(ranges)) return []
  const sizes = preferred(usualSizes(ranges), { needs: [] }, ranges)
  return [{ kind: 'workload', name: 'register with payloads', setup: 'payloads', sizes }]
}

function sizeTests({ ranges }: Basis): Candidate[] {
  const sizes = usualSizes(ranges)
  if (sizes.length < 2 || ranges.given.scenarios) return []
  return sizes.map((size) => ({ kind: 'nodes', name: String(size), sizes: [size] }))
}

/** The long run needs no fault, no cues and only one node. */
function longRunTest({ ranges }: Basis): Candidate {
  if (ranges.isExcluded(longRun.name)) return { ...longRun, why: 'vary excludes it' }
  return { ...longRun, setup: 'long-run', sizes: preferred(usualSizes(ranges), { needs: [] }, ranges).slice(0, 1) }
}

function stableLeaderTest({ ranges }: Basis): Candidate {
  const why = whyNoStableLeader(ranges)
  const sizes = preferred(usualSizes(ranges), { needs: [] }, ranges).filter((size) => size > 1)
  if (why !== undefined || sizes.length === 0) return { ...stableLeader, why: why ?? 'it needs several nodes' }
  return { ...stableLeader, setup: 'stable-leader', sizes: sizes.slice(0, 1) }
}

function usualSizes(ranges: Ranges): number[] {
  return sizesAmong(ranges.nodes, ranges)
}

/** In ascending order. With `kill:n5`, a cluster has at least five nodes. */
function sizesAmong(sizes: readonly number[], { given }: Ranges): number[] {
  const fewest = highestNamedNode(given.faults ?? [])
  return [...new Set(sizes.map((size) => Math.max(size, fewest)))].sort((a, b) => a - b)
}

/** Gives a test the sizes on which it can be played, or says why there is none. */
function placed(test: Omit<SuiteTest, 'sizes'>, scenario: Needs, { ranges, workloads }: Basis): Candidate {
  const { kind, inline } = ranges.subject
  const workload = workloadFor(kind, workloads[0] ?? '', inline)
  const inapplicable = (why: string): InapplicableTest => ({ kind: test.kind, name: test.name, why })
  if (scenario.needsCues && !takesCues(workload)) return inapplicable('it needs the workload register or append')
  const whyNot = (nodes: number): string | undefined => {
    const whyNone = (fault: string): string | undefined => whyNoFault(ranges, fault, workload, nodes)
    if (scenario.needs.length > 0) return scenario.needs.map(whyNone).find((why) => why !== undefined)
    // A scenario without needs draws its fault.
    const canDraw = ranges.faults(workload).names.some((fault) => !isExtra(fault) && whyNone(fault) === undefined)
    return canDraw ? undefined : 'there is no fault for it to draw'
  }
  const rare = scenario.needs.includes('membership')
    ? ranges.nodesForMembership
    : scenario.test?.setup === 'even'
      ? ranges.rareNodes
      : []
  const all = sizesAmong([...ranges.nodes, ...rare], ranges)
  const fitting = all.filter((nodes) => nodes >= minNodesOf(scenario) && whyNot(nodes) === undefined)
  if (fitting.length > 0) return { ...test, sizes: preferred(fitting, scenario, ranges) }
  // A missing field, such as `protocol`, would be the wrong advice for a single node.
  if (usualSizes(ranges).at(-1) === 1 && minNodesOf(scenario) > 1) return inapplicable('it needs several nodes')
  return inapplicable(whyNot(all.at(-1) ?? 1) ?? `it needs ${minNodesOf(scenario)} nodes`)
}

/** A cluster of fewer than three nodes has no failover, so it only serves if there is no other. */
function preferred(sizes: readonly number[], { needs, test }: Needs, ranges: Ranges): readonly number[] {
  const large = sizes.filter((size) => size >= 3)
  const isBest = (size: number): boolean =>
    test?.setup === 'even' ? size % 2 === 0 : !needs.includes('membership') || ranges.nodesForMembership.includes(size)
  return [large.filter(isBest), large].find((each) => each.length > 0) ?? sizes
}
