/** The ways in which the suite strikes a failpoint, and the plans that do it. */
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Failpoint, FailpointFaultName } from '../../../cluster/interfaces/failpoints.ts'
import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { type Plan, withPlanning } from '../../../nemesis/plan/plan.ts'
import type { Step } from '../../../nemesis/plan/scenario.ts'
import {
  type FailpointStrike,
  failpointScenarios,
  routes,
  type Sequel,
  strikeOnRoute,
} from '../../../nemesis/scenarios/failpoint-scenarios.ts'
import { allows, Script } from '../../../nemesis/scenarios/script.ts'
import { workloadFor } from '../inputs/parts.ts'
import { planFor } from './plan.ts'
import { type Suite, type SuiteTest, whyNoFault } from './suite.ts'

export interface Way {
  readonly fault: FailpointFaultName
  readonly isAfterCall?: true
  readonly sequel: Sequel
  /** A node that exits at the error of the first way would only do that again. */
  readonly needsSurvivor?: true
  /**
   * This way strikes the second of several calls. The first one of a burst often has a single entry, and the second one all others,
   * so no later sync covers it. The first one of a loop often reads or removes a file that no longer matters.
   */
  readonly prefersSecond?: true
}

/** Steps that have led a node to a failpoint, in a run with the settings of `base`. */
export interface Route {
  readonly base: Plan
  readonly steps: readonly Step[]
  readonly sighting: Sighting
}

/**
 * One death for each call gives each state that a disk can have. A kill after a change keeps all of it. A power cut before a
 * sync takes the most that may have been acknowledged. A power cut keeps names, so it is worst right after one has changed.
 */
const deaths: Readonly<Record<Failpoint['call'], Way | undefined>> = {
  read: undefined,
  open: { fault: 'disk-step:kill', isAfterCall: true, sequel: 'goes on' },
  write: { fault: 'disk-step:kill', isAfterCall: true, sequel: 'catches up', prefersSecond: true },
  truncate: { fault: 'disk-step:kill', isAfterCall: true, sequel: 'goes on' },
  sync: { fault: 'disk-step:power', sequel: 'nothing' },
  rename: { fault: 'disk-step:power', isAfterCall: true, sequel: 'nothing' },
  remove: { fault: 'disk-step:power', isAfterCall: true, sequel: 'nothing' },
}

/** A node may take a sync for done that was still running when its log was truncated. */
const stallOfSync: Way = { fault: 'disk:stall', sequel: 'stalls again', prefersSecond: true }

export class FailpointPlanner {
  /** The run that plays each of the usual routes once. */
  readonly tour: Plan
  readonly #suite: Suite

  constructor(suite: Suite, test: SuiteTest, seed: string) {
    const workloads = suite.workloads.includes('append') ? ['append'] : suite.workloads
    this.#suite = suite
    // No later write hides a lost append.
    const base = planFor({ ...suite, workloads }, [test], { seed, nodes: test.sizes[0] ?? 1, at: 0 })
    const scripts = routes.map((write, at) => {
      const script = this.#scriptFor(base, `${seed} ${at}`)
      write(script)
      return script.steps
    })
    this.tour = withScripts(
      base,
      seed,
      scripts.filter((steps) => steps.length > 0),
    )
  }

  /** The ways of striking that the faults of the suite allow. An error comes first, since it finds the most. */
  waysAt({ failpoint: { call }, isBlocking, isOfDirectory }: Sighting): Way[] {
    const error = call === 'sync' ? 'disk:sync' : 'disk:error'
    // A name is safe without the sync of its directory, so the strikes at the call before that one have the same effect.
    const isOfNames = call === 'sync' && isOfDirectory
    const death = isOfNames ? undefined : deaths[call]
    const faults = this.#faultsOf(this.tour)
    // While a process is blocked, it does not matter in which call of a sequence.
    const mayStall = call === 'sync' ? !isOfNames : !isBlocking && ['write', 'truncate', 'rename'].includes(call)
    const ways: (Way | false | undefined)[] = [
      { fault: error, sequel: 'nothing' },
      { fault: error, sequel: 'goes on', needsSurvivor: true, prefersSecond: true },
      call === 'write' && { fault: 'disk:full', sequel: 'goes on' },
      death && (allows(faults, 'power') ? death : { ...death, fault: 'disk-step:kill' }),
      mayStall && (call === 'sync' && !isBlocking ? stallOfSync : { fault: 'disk:stall', sequel: 'goes on' }),
    ]
    return ways.flatMap((way) => (way && allows(faults, way.fault.replace(':power', ':kill')) ? way : []))
  }

  /** All routes must have the same base. */
  plan(strikes: readonly { readonly route: Route; readonly way: Way }[], seed: string): Plan {
    const base = strikes[0]?.route.base ?? this.tour
    const scripts = strikes.map(({ route, way }, at) => {
      const script = this.#scriptFor(base, `${seed} ${at}`)
      script.steps.push(...route.steps)
      strikeOnRoute(script, strikeFor(route.sighting, way, script.random.uint32()))
      return script.steps
    })
    return withScripts(base, seed, scripts)
  }

  #scriptFor(base: Plan, seed: string): Script {
    const { kind, known } = this.#suite.ranges.subject
    const faults = this.#faultsOf(base)
    const hidesLeader = !kind.reports.includes('leader-elected')
    return new Script({ faults, known, hidesLeader, without: [], nodes: base.system.nodes, random: seededRandom(seed) })
  }

  #faultsOf({ system, workload }: Plan): string[] {
    const { ranges } = this.#suite
    const { needs, uses } = failpointScenarios.failpoints
    const own = workloadFor(ranges.subject.kind, workload.name, ranges.subject.inline)
    return [...needs, ...uses].filter((fault) => whyNoFault(ranges, fault, own, system.nodes) === undefined)
  }
}

/** The id of the scenario of the strike at this position in its run. */
export function idAt(position: number): string {
  return `s${position + 1}`
}

export function strikeFor({ calls, failpoint, nth }: Sighting, way: Way, draw = 0): FailpointStrike {
  const { isAfterCall, sequel } = way
  const [fault = '', pick = ''] = way.fault.split(':')
  const number = way.prefersSecond && nth === 1 ? Math.min(2, calls) : nth
  const target = {
    pick,
    at: 'all',
    draw,
    failpoint,
    ...(number > 1 && { nth: number }),
    ...(isAfterCall && { isAfterCall }),
  } as const
  return { fault, target, sequel }
}

function withScripts(base: Plan, seed: string, scripts: readonly Step[][]): Plan {
  const { scenarios = { failoverMs: 1000, list: [] } } = base
  // A later restart would cure a node that is stuck, so each must catch up first.
  const catchUp = scenarios.list[0]?.examination?.slice(-1)
  const list = scripts.map((steps, at) => ({
    id: idAt(at),
    name: 'failpoints',
    steps,
    ...(catchUp && { examination: catchUp }),
  }))
  const durationMs = Math.max(base.durationMs, 3000 * list.length)
  const plan: Plan = {
    ...base,
    seed,
    durationMs,
    scenarios: { ...scenarios, list, healthyWrites: 1, playsOnce: true, endsMain: true },
  }
  // A strike that misses is listed, and does not make its run vacuous.
  return withPlanning(plan, { hasDrawnFaults: true })
}
