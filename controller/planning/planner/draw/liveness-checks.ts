/** Adds liveness checks to a plan: one on the calm cluster, and one after each scenario or burst of faults. */
import {
  type Random,
  seededRandom,
  stratifiedPicker,
  type Weighted,
  weighted,
} from '../../../../cluster/base/random.ts'
import { promisedProgress } from '../../../../cluster/interfaces/system-kind.ts'
import type { FaultTask, LivenessCheck, Task } from '../../../../nemesis/plan/liveness-check.ts'
import { faultsOf, type Plan, type PlannedFault, tasksOf, withEnd } from '../../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../../nemesis/plan/scenario.ts'
import { scenarioNamed } from '../../../../nemesis/scenarios/scenarios.ts'
import { allows } from '../../../../nemesis/scenarios/script.ts'
import { withoutLongChecks, withTasks } from '../../inputs/fewer-faults.ts'
import { workloadFor } from '../../inputs/parts.ts'
import type { Seed } from '../../inputs/seed.ts'
import { simulatesPrograms, supportOf } from '../../inputs/subject.ts'
import { wantedFaults } from '../ranges/needs.ts'
import type { Ranges } from '../ranges/ranges.ts'

interface TaskOptions {
  /** The faults that the run may use, as `NAME` or `NAME:TARGET`. */
  readonly faults: readonly string[]
  readonly random: Random
}

type Kind = FaultTask['task']

/** The targets that allow a fault to hit any minority, any one node, the leader, or a follower. */
const targets = {
  partition: { minority: 'halves', one: 'isolate-one', leader: 'isolate-leader', follower: 'isolate-one' },
  kill: { minority: 'minority', one: 'one', leader: 'leader', follower: 'follower' },
  pause: { minority: 'minority', one: 'one', leader: 'leader', follower: 'follower' },
  power: { minority: 'minority', one: 'one', leader: 'leader', follower: 'follower' },
}

/** A fault that is listed twice is twice as likely. */
const faultsOfTask: Readonly<Record<Kind, readonly (keyof typeof targets)[]>> = {
  restart: ['kill', 'power'],
  'followers-away': ['partition', 'partition', 'kill', 'pause'],
  'leader-away': ['partition', 'partition', 'kill', 'pause'],
  lead: ['partition'],
  'bare-restart': ['kill'],
}

/** What follows a scenario. Each liveness check also ends with `catch-up`. */
const afterFaults: readonly Weighted<readonly (Kind | 'idle')[]>[] = [
  { weight: 7, item: [] },
  { weight: 2, item: ['idle'] },
  { weight: 3, item: ['followers-away'] },
  { weight: 2, item: ['leader-away'] },
  { weight: 2, item: ['lead'] },
  { weight: 1, item: ['restart'] },
  { weight: 2, item: ['restart', 'lead'] },
]

const catchUp: Task = { task: 'catch-up' }

/** Decides whether the run has liveness checks, and which faults they may use. */
export function withLivenessChecks(plan: Plan, ranges: Ranges, { isVaried }: Seed): Plan {
  const { given, subject } = ranges
  const { bug, kind, preset } = subject
  const isPromised = promisedProgress(kind) !== false
  // With default settings, only a promise is worth the time. A known bug names all that exposes it.
  const isWanted = isVaried || (isPromised && bug === undefined)
  // Silent clients would distort the share of successes.
  if (!isWanted || plan.availability !== undefined || faultsOf(plan).length === 0) return plan
  const faults = allowedFaults(plan, ranges)
  const hasOpenRecovery = isPromised && kind.isBlackBox && (given.recoveryMs ?? preset.recoveryMs) === undefined
  const times = [given.durationMs, preset.timeLimitS, kind.vary?.timeLimitS, ranges.faultLengthMs, ranges.calmMs]
  // On real processes, a run that takes many times longer than announced would be a surprise.
  const hasOpenPace = simulatesPrograms(subject) && times.every((each) => each === undefined)
  const random = seededRandom(plan.seed).fork('examinations')
  const busy = isVaried && isPromised && given.calmMs === undefined ? withoutCalm(plan) : plan
  return withEnd(withDrawnTasks(busy, { faults, random }), {
    ...(hasOpenRecovery && { recovery: 'open' }),
    ...(hasOpenPace && { hasOpenPace }),
  })
}

/** Lets each `catch-up` after faults make a follower necessary for a majority. The built-in store reports its lag itself. */
export function withNeededFollowers(plan: Plan, ranges: Ranges): Plan {
  const { kind } = ranges.subject
  if (!kind.isBlackBox || !promisedProgress(kind) || plan.system.nodes < 3 || tasksOf(plan).length === 0) return plan
  const faults = allowedFaults(plan, ranges)
  const roles = plan.system.nodes < 5 ? (['minority', 'one', 'follower'] as const) : (['minority'] as const)
  const using = (['partition', 'pause', 'kill'] as const).find((fault) =>
    roles.some((role) => allows(faults, `${fault}:${targets[fault][role]}`)),
  )
  if (using === undefined) return plan
  return withTasks(plan, (tasks) =>
    tasks === plan.examination ? tasks : tasks.map((task) => (task.task === 'catch-up' ? { ...task, using } : task)),
  )
}

/**
 * Leaves more of a simulated campaign to its faults. The calm cluster is the same in each run, and a sweep reads all keys once
 * for each node, so two of three runs only measure a failover. The checks after the faults stay.
 */
export function withFewerChecks(plan: Plan, { subject }: Ranges, { isVaried, number }: Seed): Plan {
  const isThorough = stratifiedPicker(number)('thorough', [true, false, false])
  if (!isVaried || !simulatesPrograms(subject) || isThorough) return plan
  const { examination: _opening, sweep: _sweep, ...rest } = plan
  const { examination } = withoutLongChecks(plan)
  return examination ? withEnd({ ...rest, examination }, { hasBriefWaits: true }) : rest
}

function allowedFaults(plan: Plan, ranges: Ranges): string[] {
  const { subject } = ranges
  const whyNot = supportOf(subject, plan.system)
  const { names } = wantedFaults(ranges, workloadFor(subject.kind, plan.workload.name, subject.inline))
  return names.filter((each) => !whyNot(each))
}

/** The liveness check after a scenario ends when the cluster is healthy, so a fixed break would only cost time. */
function withoutCalm(plan: Plan): Plan {
  if (plan.scenarios === undefined) return plan
  const { calmMs: _calmMs, ...scenarios } = plan.scenarios
  return { ...plan, scenarios }
}

function withDrawnTasks(plan: Plan, { faults, random }: TaskOptions): Plan {
  const { scenarios, system } = plan
  const drawTasks = (kinds: readonly (Kind | 'idle' | 'catch-up')[], stream: Random): Task[] =>
    kinds.flatMap((kind): Task | [] => {
      if (kind === 'idle' || kind === 'catch-up') return { task: kind }
      return kind === 'restart' || system.nodes >= 3 ? (drawTask(kind, faults, stream) ?? []) : []
    })
  const after = (id: string): LivenessCheck => {
    const stream = random.fork(id)
    const tasks = drawTasks(weighted(stream, afterFaults), stream)
    // Catching up shows a node that is stuck, but repairs one that has lost data. So it comes first only by chance.
    const isFirst = tasks.some((task) => 'fault' in task) && stream.chance(0.5)
    return [...(isFirst ? [catchUp] : []), ...tasks, catchUp]
  }
  const calm = random.fork('calm')
  const opening = drawTasks([...(calm.chance(0.3) ? (['idle'] as const) : []), 'leader-away', 'followers-away'], calm)
  const checked = (scenario: PlannedScenario): PlannedScenario => {
    const checks = scenario.aim === undefined ? scenarioNamed(scenario.name).checks : undefined
    if (checks === undefined) return { ...scenario, examination: after(scenario.id) }
    return { ...scenario, examination: [...drawTasks(checks, random.fork(scenario.id)), catchUp], keepsCheck: true }
  }
  const list = scenarios?.list.map(checked) ?? []
  const endsBurst = (fault: PlannedFault): boolean => scenarios === undefined && isLastOfBurst(fault, plan.faults)
  return {
    ...plan,
    ...(opening.length > 0 && { examination: [...opening, catchUp] }),
    faults: plan.faults.map((fault) => (endsBurst(fault) ? { ...fault, examination: after(fault.id) } : fault)),
    ...(scenarios && { scenarios: { ...scenarios, list } }),
  }
}

/** Returns `undefined` if the run has no fault for it. Faults that may take a whole minority away are preferred. */
function drawTask(task: Kind, faults: readonly string[], random: Random): FaultTask | undefined {
  if (task === 'bare-restart' && !allows(faults, 'kill:all')) return undefined
  const role = task === 'leader-away' ? 'leader' : task === 'followers-away' ? 'follower' : 'one'
  const hitting = (target: keyof (typeof targets)['kill']) =>
    faultsOfTask[task].filter((fault) => allows(faults, `${fault}:${targets[fault][target]}`))
  const [many, single] = [hitting('minority'), [...hitting('one'), ...hitting(role)]]
  if (many.length + single.length === 0) return undefined
  const fault = random.pick(many.length > 0 ? many : single)
  return { task, fault, draw: random.uint32(), ...(many.length === 0 && { most: 1 }) }
}

/** Whether no other fault is planned to outlast this one. A fault that waits for an event has no planned end. */
function isLastOfBurst(fault: PlannedFault, all: readonly PlannedFault[]): boolean {
  if (!('atMs' in fault.begin)) return false
  const endMs = fault.begin.atMs + fault.forMs
  return !all.some(({ begin, forMs }) => 'atMs' in begin && begin.atMs <= endMs && endMs < begin.atMs + forMs)
}
