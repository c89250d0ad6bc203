/** The plan of one run of a suite. It plays its tests once, and ends after the last one. */
import { seededRandom, stratifiedPicker } from '../../../cluster/base/random.ts'
import { controlsOf } from '../../../cluster/interfaces/fault.ts'
import { nodeNames, type Plan, withEnd } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { isExtra, nameIn } from '../../../nemesis/registry.ts'
import { single } from '../../../nemesis/scenarios/basic-scenarios.ts'
import { allScenarios, scenarioNamed, whyUnplayable } from '../../../nemesis/scenarios/scenarios.ts'
import { allows, type Scenario, type TestSetup } from '../../../nemesis/scenarios/script.ts'
import { longRun, stableLeader } from '../../../results/analysis/coverage/suite-rows.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { workloadFor } from '../inputs/parts.ts'
import { parseSeed } from '../inputs/seed.ts'
import { supportOf, unsupportedTargets } from '../inputs/subject.ts'
import { withLivenessChecks, withNeededFollowers } from '../planner/draw/liveness-checks.ts'
import { reachableSteps } from '../planner/draw/scenario-list.ts'
import { drawClients, drawSettings } from '../planner/draw/settings.ts'
import { withAudit } from '../planner/planner.ts'
import { drawsPayloads, isSet, rangesOfPayloads } from '../planner/profiles.ts'
import type { Ranges } from '../planner/ranges/ranges.ts'
import { stableLeaderScenario, withFlawlessTiming } from './stable-leader.ts'
import { type Suite, type SuiteTest, whyNoFault } from './suite.ts'

interface Place {
  readonly seed: string
  readonly nodes: number
  /** The index of the run in its round. */
  readonly at: number
}

interface Play {
  readonly name: string
  /** The only fault of the scenario `single`. Default: a drawn one. */
  readonly fault?: string
}

interface Load {
  readonly clients: number
  /** Operations per second and client. */
  readonly rate: number
  readonly workload?: string
}

/** Few clients with a low rate suffice, because scenarios send the requests that they need. */
const usualLoad: Load = { clients: 4, rate: 6 }
const loads: Readonly<Partial<Record<TestSetup, Load>>> = {
  'long-log': { clients: 4, rate: 5, workload: 'register' },
  crowd: { clients: 40, rate: 20, workload: 'append' },
  'long-run': { clients: 8, rate: 50, workload: 'register' },
  // Writes follow each other faster than the heartbeats of most stores.
  'stable-leader': { clients: 4, rate: 20, workload: 'register' },
}

/** With bursts of one write, the reads and the other operations of the ordinary clients come between them. */
const longRunScenario: PlannedScenario = {
  id: 's1',
  name: longRun.name,
  steps: [{ step: 'fill', count: 2100, outside: [], burst: 1 }],
}

/** The index of the run that checks the calm cluster in full, and spreads its requests over all nodes. */
const thoroughRun = 2
/** For the estimate of a run's length. */
export const msPerPlay = 3000
/** The scenarios of a workload or a size that has no run yet. */
const generalPlays = ['handover', 'reboot', 'laggard', 'single']

export function declaredBy(test: SuiteTest | undefined): NonNullable<Scenario['test']> {
  return (test?.scenario !== undefined && (test.own ?? scenarioNamed(test.scenario)).test) || {}
}

export function needsOf({ kind, name, own, scenario }: SuiteTest): readonly string[] {
  return [
    ...(kind === 'fault' ? [name] : []),
    ...(scenario === undefined ? [] : (own ?? scenarioNamed(scenario)).needs),
  ]
}

/** Whether a fault puts real nodes under `strace`. That slows them down, so only the runs that need it have such faults. */
export function isTraced(choice: string, { ranges: { subject } }: Suite): boolean {
  const fault = subject.known[nameIn(choice)]
  const controls = fault && subject.mode === 'real' ? controlsOf(fault) : []
  return controls.some((control) => ['crashPoint', 'disk', 'diskSteps', 'power'].includes(control))
}

export function planFor(suite: Suite, tests: readonly SuiteTest[], place: Place): Plan {
  const { given, subject } = suite.ranges
  const seed = parseSeed(place.seed)
  const ranges = rangesFor(suite, tests[0], place)
  const [random, pick] = [seededRandom(place.seed), stratifiedPicker(seed.number)]
  const settings = drawSettings(ranges, { seed: place.seed, random, pick, hasChanges: false })
  const world = ranges.drawWorld?.(random, place.nodes)
  const workload = workloadFor(subject.kind, settings.workload.name, subject.inline)
  const mayTrace = tests.flatMap(needsOf).some((fault) => isTraced(fault, suite))
  const isUsable = (fault: string): boolean =>
    whyNoFault(ranges, fault, workload, place.nodes) === undefined && (mayTrace || !isTraced(fault, suite))
  const faultless = [longRunScenario, stableLeaderScenario].find(({ name }) => name === tests[0]?.setup)
  const list = faultless ? [faultless] : scenariosOf(tests, { suite, ranges, settings, isUsable })
  const plan: Plan = {
    ...drawClients(ranges, settings, pick),
    ...(world && { world }),
    durationMs: msPerPlay * Math.max(2, list.length),
    end: { overtimeMs: 30_000 },
    ...(given.faults === undefined && { planning: { hasDrawnFaults: true } }),
    ...(isUsable('kill') && { sweep: true }),
    ...(list.length > 0 && {
      scenarios: {
        failoverMs: Math.ceil((ranges.faultLengthMs ?? 2000) / 2),
        ...(ranges.calmMs !== undefined && { calmMs: ranges.calmMs }),
        healthyWrites: 3,
        list,
        playsOnce: true,
        endsMain: true,
      },
    }),
  }
  if (tests[0]?.kind === stableLeader.kind) return withAudit(withFlawlessTiming(plan), subject, given.isAudited)
  const checked = withNeededFollowers(withLivenessChecks(plan, ranges, seed), ranges)
  // The calm cluster is the same in each run, so only one checks it in full. The others measure a failover.
  const opening = checked.examination?.filter(({ task }) => task === 'leader-away')
  const brief =
    opening && place.at !== thoroughRun
      ? withEnd({ ...checked, examination: opening }, { hasBriefWaits: true })
      : checked
  return withAudit(brief, subject, given.isAudited)
}

function rangesFor({ ranges, workloads }: Suite, test: SuiteTest | undefined, { at, nodes }: Place): Ranges {
  const setup = test?.setup ?? declaredBy(test).setup
  const load = (setup && loads[setup]) ?? usualLoad
  const inTurn = workloads.find((name) => name === load.workload) ?? workloads[at % workloads.length] ?? ''
  const name = test?.kind === 'workload' && setup === undefined ? test.name : inTurn
  const { inline, kind, preset } = ranges.subject
  // A refused request costs time and shows nothing. Other workloads may keep a client at one node on purpose.
  const isAtLeader =
    at !== thoroughRun &&
    preset.prefersLeader === undefined &&
    keyValueModelOf(workloadFor(kind, name, inline)) !== undefined
  const own = Object.entries({ rate: [load.rate], keys: [8] }).filter(([name]) => !isSet(ranges, name))
  const usual: Ranges = {
    ...ranges,
    given: { ...(isAtLeader && { prefersLeader: true }), ...ranges.given, nodes },
    nodes: [nodes],
    nodesForMembership: [nodes],
    rareNodes: [],
    workloads: [name],
    rareWorkloads: [],
    clients: [ranges.given.clients ?? load.clients],
    opTimeoutsMs: [Math.max(...ranges.opTimeoutsMs)],
    hotKeys: () => [],
    workloadOptions: (each) => ({ ...ranges.workloadOptions(each), ...Object.fromEntries(own) }),
  }
  if (setup !== 'payloads' || !drawsPayloads(ranges)) return usual
  return { ...usual, ...rangesOfPayloads(usual, { rate: [2] }) }
}

interface ScenarioOptions {
  readonly suite: Suite
  readonly ranges: Ranges
  readonly settings: Plan
  readonly isUsable: (fault: string) => boolean
}

function scenariosOf(tests: readonly SuiteTest[], options: ScenarioOptions): PlannedScenario[] {
  const { isUsable, ranges, settings, suite } = options
  const { subject } = ranges
  const unsent = suite.lacksSnapshots ? ['hold:snapshot', 'hold:installed'] : []
  const { seed, system, workload } = settings
  const { names } = ranges.faults(workloadFor(subject.kind, workload.name, subject.inline))
  const general = names.filter((fault) => !isExtra(fault) && isUsable(fault))
  return playsOf(tests).flatMap(({ fault, name }, at) => {
    const scenario = scenarioNamed(name, subject.kind.scenarios)
    const hasShortCalls = suite.tooLate?.includes(name) === true
    const remedy = (hasShortCalls && scenario.test?.forShortCalls) || []
    const further = [scenario.needs, scenario.uses ?? [], remedy].flat().filter(isUsable)
    const faults = [...new Set([...general, ...further, ...(fault ? [fault] : [])])]
    const hasFault = (each: string): boolean => allows(faults, each)
    if (faults.length === 0 || whyUnplayable(scenario, { nodes: system.nodes, hasFault })) return []
    const write: Scenario['write'] = name === 'single' ? (script) => single(script, fault) : scenario.write
    const stepOptions = {
      faults,
      known: subject.known,
      names: nodeNames(system),
      nodes: system.nodes,
      without: [...unsupportedTargets(subject, faults, supportOf(subject, system)), ...unsent],
      random: seededRandom(seed).fork('scenarios'),
      slowShare: 0.3,
      test: {
        needsSentSnapshot: scenario.test?.needsSnapshots === 'sent',
        reportsSnapshots: subject.kind.reports.includes('snapshot-taken'),
        hasLateSnapshots: suite.hasLateSnapshots === true,
        hasShortCalls,
      },
    }
    // A seed can do with a play that waits in vain, but a test would miss its aim.
    const steps = reachableSteps([name, { ...scenario, write, hasNoOverlap: true }], at, stepOptions, 100)
    return { id: `s${at + 1}`, name, ...(scenario.isOwn && { aim: scenario.summary }), steps }
  })
}

function playsOf(tests: readonly SuiteTest[]): Play[] {
  const plays = tests.flatMap((test): Play[] => {
    const { kind, name, scenario } = test
    if (scenario === undefined) return generalPlays.map((each) => ({ name: each }))
    return Array(declaredBy(test).plays ?? 1).fill({ name: scenario, ...(kind === 'fault' && { fault: name }) })
  })
  return plays.some(({ name }) => allScenarios[name]?.needsFinalRestart) ? [...plays, { name: 'reboot' }] : plays
}
