/**
 * The plans with which `verify` tries to refute a fix, once its reproducer passes. A false fix often closes only the path
 * of that reproducer. So these plans have the faults of the runs that showed the failure, with other lengths and targets.
 *
 * No variation adds a kind of fault, or makes more nodes fail at once than the plan did.
 */
import { type Random, seededRandom } from '../../../cluster/base/random.ts'
import type { Target } from '../../../cluster/interfaces/fault-target.ts'
import type { Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario, Step } from '../../../nemesis/plan/scenario.ts'
import { canRun, withoutExaminations } from '../shrink/loop.ts'
import { withSeed } from '../try-plans.ts'
import type { Reproducer } from './reproducer.ts'
import type { Try } from './tries.ts'

/** A plan that refutes a fix becomes a reproducer, whose own seed must not look like that of a nearby try. */
const prefix = 'nearby '
const prefixInPlan = 'varied '

/** The seed of the nth try, from 0. The seed alone gives the plan, so a later call can repeat a try that has failed. */
export function nearbySeed(turn: number, seed: string): string {
  return `${prefix}${turn} ${seed}`
}

/** The seed of the try that has this plan. */
export function nearbySeedOf({ seed }: Plan): string {
  return prefix + seed.slice(prefixInPlan.length)
}

export function isNearby({ seed }: { readonly seed: string }): boolean {
  return seed.startsWith(prefix)
}

/** Whether only nearby plans had this failure, and it does not affect the answer. */
export function isOnlyAside(tries: readonly Try[], signature: string): boolean {
  const occurrences = tries.flatMap(({ failures }) => failures.filter((each) => each.signature === signature))
  return occurrences.length > 0 && occurrences.every(({ isAside }) => isAside)
}

/** The other plans come first, as they are. Then variations of the reproducer take turns with variations of those. */
export function nearbyPlan({ mode, otherPlans = [], plan }: Reproducer, seed: string): Plan {
  const turn = Number.parseInt(seed.slice(prefix.length), 10)
  const inPlan = prefixInPlan + seed.slice(prefix.length)
  const unvaried = otherPlans[turn]
  if (unvaried) return withSeed(unvaried, inPlan)
  const random = seededRandom(seed)
  const isOwnTurn = otherPlans.length === 0 || (turn - otherPlans.length) % 2 === 0
  const base = withSeed(isOwnTurn ? plan : asShortAs(plan, random.pick(otherPlans)), inPlan)
  const varied = withOtherScenarios(withOtherTimes(withOtherTargets(base, random), random), random)
  return canRun({ plan: varied }, mode) ? varied : base
}

/** Leaves out the liveness checks and the sweep if the reproducer fails without them. They take most of a run's time. */
function asShortAs(reproducer: Plan, { sweep, ...other }: Plan): Plan {
  const plan = { ...other, ...(sweep && reproducer.sweep && { sweep }) }
  if (isExaminedAfterFaults(reproducer)) return plan
  // A slow system needs the first check, which stretches the times of the plan.
  return {
    ...withoutExaminations({ plan }).plan,
    ...(reproducer.examination && { examination: reproducer.examination }),
  }
}

function isExaminedAfterFaults({ faults, scenarios }: Plan): boolean {
  return [...faults, ...(scenarios?.list ?? [])].some(({ examination }) => examination)
}

/** Targets that hit one node each, and can stand for each other. */
const counterparts: Readonly<Record<string, string>> = {
  leader: 'one',
  one: 'leader',
  follower: 'leader',
  'isolate-leader': 'isolate-one',
  'isolate-one': 'isolate-leader',
}
const swapShare = 0.25

/** All timed faults change in the same way, so those that hit the same node still do. */
function withOtherTargets(plan: Plan, random: Random): Plan {
  const [offset, swaps] = [random.below(420), random.chance(swapShare)]
  const other = ({ fault, target }: PlannedFault): Target => ({
    ...target,
    draw: (target.draw + offset) >>> 0,
    ...(swaps && isOfAnyNode(fault) && { pick: counterparts[target.pick] ?? target.pick }),
  })
  return { ...plan, faults: plan.faults.map((fault) => ({ ...fault, target: other(fault) })) }
}

function isOfAnyNode(fault: string): boolean {
  return ['kill', 'pause', 'power', 'partition'].includes(fault)
}

/** Longer plans are not stretched further. */
const longestStretchedMs = 20_000

/** Stretches all times alike, and shortens some faults. Faults that did not overlap still do not. */
function withOtherTimes(plan: Plan, random: Random): Plan {
  if (plan.faults.length === 0) return plan
  const factor = random.pick(plan.durationMs > longestStretchedMs ? [0.5, 1] : [0.5, 1, 2])
  const scaled = (ms: number): number => Math.round(ms * factor)
  const faults = plan.faults.map(({ begin, forMs, ...fault }) => ({
    ...fault,
    begin:
      'atMs' in begin
        ? { atMs: scaled(begin.atMs) }
        : { ...begin, notBeforeMs: scaled(begin.notBeforeMs), afterMs: scaled(begin.afterMs) },
    forMs: Math.max(1, scaled(forMs * random.pick([0.3, 0.6, 1, 1]))),
  }))
  return { ...plan, faults, durationMs: factor > 1 ? scaled(plan.durationMs) : plan.durationMs }
}

/** A short list is repeated to this length, so that each play of a scenario gets other lengths and targets. */
const fewestScenarios = 8

function withOtherScenarios(plan: Plan, random: Random): Plan {
  if (plan.scenarios === undefined) return plan
  const { list } = plan.scenarios
  const rounds = Array.from({ length: Math.ceil(fewestScenarios / list.length) }, () => list).flat()
  // In a short list, one scenario may prepare the next. In a long one, the run reaches only the first few.
  const ordered = list.length > 3 ? random.shuffle(rounds) : rounds
  const varied = ordered.map((each, at): PlannedScenario => {
    const swaps = random.chance(swapShare)
    return { ...each, id: `s${at + 1}`, steps: each.steps.map((step) => otherStep(step, swaps, random)) }
  })
  return { ...plan, scenarios: { ...plan.scenarios, list: varied } }
}

function otherStep(step: Step, swaps: boolean, random: Random): Step {
  const factor = random.pick([0.25, 0.5, 1, 1, 2, 3])
  switch (step.step) {
    case 'choose': {
      const isSwapped = swaps && step.count === 1 && step.outside.length === 0
      const other = step.role === 'leader' ? 'follower' : 'leader'
      return { ...step, draw: random.uint32(), role: isSwapped ? other : step.role }
    }
    case 'wait':
      return {
        ...step,
        failovers: step.failovers * factor,
        ...(step.atLeastMs !== undefined && { atLeastMs: Math.round(step.atLeastMs * factor) }),
      }
    case 'writes':
      return { ...step, count: Math.ceil(step.count * factor) }
    default:
      return step
  }
}
