/**
 * The plans with which `verify` tries to refute a fix, once its reproducer passes. A false fix often closes only the path
 * of that reproducer. `variations.ts` stays close to that path, and `drawn.ts` looks for other paths to the same failure.
 */
import { type Random, seededRandom } from '../../../../cluster/base/random.ts'
import type { LivenessCheck } from '../../../../nemesis/plan/liveness-check.ts'
import { faultsOf, type Plan, withEnd } from '../../../../nemesis/plan/plan.ts'
import { withTasks } from '../../../planning/inputs/fewer-faults.ts'
import { withSeed } from '../../../planning/inputs/seed.ts'
import { msPerPlay } from '../../../planning/suite/plan.ts'
import { canRun } from '../../shrink/loop.ts'
import { drawnMs, drawnPlan, hasDeaths, type Reproduced } from './drawn.ts'
import { withProbes } from './probes.ts'
import { enlarged, varied, withOtherKinds } from './variations.ts'

/** Returns `undefined` if the system allows no such plan. */
type Source = (reproducer: Reproduced, random: Random) => Plan | undefined

const sources = {
  /** The scenarios that lead to failures of this kind. */
  aimed(reproducer, random) {
    const plan = drawnPlan(reproducer, random, 'aimed')
    return plan && asShortAs(reproducer, random.chance(0.5) ? varied(plan, random) : plan)
  },
  /** The reproducer with other lengths, and mostly at other roles. */
  varied: ({ plan }, random) => varied(plan, random, 0.75),
  /** The reproducer with some faults replaced. For example, a pause replaces a partition. */
  exchanged(reproducer, random) {
    const drawn = drawnPlan(reproducer, random, 'open')
    return drawn && varied(withOtherKinds(reproducer.plan, drawn, random), random)
  },
  /** A longer run with longer faults, for a fix that has only raised a limit. */
  longer: ({ plan }, random) => enlarged(plan, random),
  /** Another run of the failure, with other lengths and targets. */
  otherRun({ otherPlans = [], ...reproducer }, random) {
    return otherPlans.length === 0 ? undefined : varied(asShortAs(reproducer, random.pick(otherPlans)), random)
  },
  /** Any scenario, with its liveness checks. */
  open(reproducer, random) {
    const plan = drawnPlan(reproducer, random, 'open')
    return plan && asTest(reproducer.plan, plan)
  },
} satisfies Record<string, Source>

/** Real processes have time for only the first few. */
const round = ['aimed', 'exchanged', 'aimed', 'longer', 'open', 'varied', 'aimed', 'otherRun'] as const
/** All later plans are aimed. In `bench:verify`, those refute nearly all false fixes that survive the first round. */
const turns = [...round, ...round]

/** A drawn plan as long as a run of the suite spends most of its time in checks, and gets through no more scenarios. */
const testPlays = 3

/** The plan of this turn, from 0. The sources take turns, and the seed decides the rest. */
export function nearbyPlan(reproducer: Reproduced, turn: number, seed: string): Plan {
  const chosen = newPlan(reproducer, turn, seededRandom(seed))
  return withSeed(canRun({ plan: chosen }, reproducer.mode) ? chosen : reproducer.plan, seed)
}

/** The main phase of a usual nearby plan. */
export function nearbyMs(reproducer: Reproduced): number {
  return reproducer.plan.scenarios?.endsMain ? testPlays * msPerPlay : drawnMs(reproducer)
}

function newPlan(reproducer: Reproduced, turn: number, random: Random): Plan {
  const own = sources[turns[turn] ?? 'aimed'](reproducer, random)
  // A plan without faults has nothing to vary. One longer run of it is enough.
  const isWorthTrying = own && (faultsOf(own).length > 0 || turn === turns.indexOf('longer'))
  const plan = isWorthTrying ? own : (sources.aimed(reproducer, random) ?? varied(reproducer.plan, random))
  return reproducer.layer === 'read' || random.chance(0.3) ? withProbes(plan) : plan
}

/**
 * Leaves out the liveness checks and the sweep if the reproducer fails without them. They take most of a run's time. Each
 * test of the suite has a check, whether its failure needs one or not. There, only a stall keeps them.
 */
function asShortAs({ layer, plan: reproducer }: Reproduced, { sweep, ...other }: Plan): Plan {
  const plan = asTest(reproducer, { ...other, ...(sweep && reproducer.sweep && { sweep }) })
  const mayNeedChecks = !reproducer.scenarios?.endsMain || layer === undefined || layer === 'recovery'
  if (mayNeedChecks && isCheckedAfterFaults(reproducer)) return plan
  // Only a restart shows what the nodes have lost.
  const isKept = (tasks: LivenessCheck): boolean => tasks[0]?.task === 'bare-restart' && hasDeaths(reproducer)
  // A slow system needs the first check, which stretches the times of the plan.
  return {
    ...withTasks(plan, (tasks) => (isKept(tasks) ? tasks : [])),
    ...(reproducer.examination && { examination: reproducer.examination }),
  }
}

/** A plan near a test ends like that test: it plays a few scenarios once, and begins with the same brief check. */
function asTest({ end, examination, scenarios }: Plan, plan: Plan): Plan {
  if (!scenarios?.endsMain || plan.scenarios === undefined) return plan
  const list = plan.scenarios.list.slice(0, testPlays)
  return {
    ...withEnd(plan, { hasBriefWaits: end?.hasBriefWaits, overtimeMs: end?.overtimeMs }),
    ...(examination && { examination }),
    durationMs: testPlays * msPerPlay,
    scenarios: { ...plan.scenarios, list, playsOnce: true, endsMain: true },
  }
}

function isCheckedAfterFaults({ faults, scenarios }: Plan): boolean {
  return [...faults, ...(scenarios?.list ?? [])].some((each) => each.examination)
}
