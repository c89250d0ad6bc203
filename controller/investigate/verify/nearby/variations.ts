/** Variations of a plan. None makes more nodes fail at once than the plan did. */

import type { Random } from '../../../../cluster/base/random.ts'
import type { Target } from '../../../../cluster/interfaces/fault-target.ts'
import { faultsOf, type Plan, type PlannedFault } from '../../../../nemesis/plan/plan.ts'
import type { PlannedScenario, Scenarios, Step } from '../../../../nemesis/plan/scenario.ts'
import { builtInFaults, traitsOf } from '../../../../nemesis/registry.ts'
import { lasting } from '../../shrink/loop.ts'

/** The same faults with other lengths, targets and orders. In `swapShare` of the cases, leader and follower swap roles. */
export function varied(plan: Plan, random: Random, swapShare = 0.25): Plan {
  return withOtherScenarios(withOtherTimes(withOtherTargets(plan, random, swapShare), random), random, swapShare)
}

/** A longer main phase takes the time of too many other plans. */
const longestMs = 80_000

/** Four times as long. Its scenarios either repeat more often, or wait longer and for more writes. */
export function enlarged(plan: Plan, random: Random): Plan {
  const durationMs = Math.max(plan.durationMs, Math.min(longestMs, 4 * plan.durationMs))
  const faults = plan.faults.map((fault) => stretched(fault, durationMs / plan.durationMs))
  const long = { ...lasting(plan, durationMs), faults }
  if (long.scenarios === undefined) return long
  const factor = random.pick([1, 4, 12])
  const list = long.scenarios.list.map((each) => ({ ...each, steps: each.steps.map((step) => longer(step, factor)) }))
  return { ...long, scenarios: { ...long.scenarios, list } }
}

/** Faults that take nodes away. Each can replace another. */
const outages = Object.keys(builtInFaults).filter((name) => traitsOf(name).isOutage)

/** Replaces about half of the outages by those of other kinds. Only the kinds of `allowed` are used. */
export function withOtherKinds(plan: Plan, allowed: Plan, random: Random): Plan {
  const kinds = outages.filter((kind) => faultsOf(allowed).some(({ fault }) => fault === kind))
  const exchanged = <Fault extends Pick<PlannedFault, 'fault' | 'target'>>(each: Fault): Fault => {
    const others = kinds.filter((kind) => kind !== each.fault)
    const pick = each.target.pick.replace(/^isolate-/, '')
    const isOfNodes = outages.includes(each.fault) && ['these', 'leader', 'one'].includes(pick)
    if (!isOfNodes || others.length === 0 || random.chance(0.4)) return each
    const fault = random.pick(others)
    const { isLossy: _isLossy, ...target } = each.target
    const isIsolation = fault === 'partition' && pick !== 'these'
    return { ...each, fault, target: { ...target, pick: isIsolation ? `isolate-${pick}` : pick } }
  }
  const faults = plan.faults.map((fault) => (fault.target.from ? fault : exchanged(fault)))
  if (plan.scenarios === undefined) return { ...plan, faults }
  const list = repeated(plan.scenarios).map((scenario) => ({
    ...scenario,
    steps: scenario.steps.map((step) => (step.step === 'begin' && step.from === undefined ? exchanged(step) : step)),
  }))
  return { ...plan, faults, scenarios: { ...plan.scenarios, list } }
}

/** Targets that hit one node each, and can stand for each other. */
const counterparts: Readonly<Record<string, string>> = {
  leader: 'one',
  one: 'leader',
  follower: 'leader',
  'isolate-leader': 'isolate-one',
  'isolate-one': 'isolate-leader',
}

/** All timed faults change in the same way, so those that hit the same node still do. */
function withOtherTargets(plan: Plan, random: Random, swapShare: number): Plan {
  const [offset, swaps] = [random.below(420), random.chance(swapShare)]
  const other = ({ fault, target }: PlannedFault): Target => ({
    ...target,
    draw: (target.draw + offset) >>> 0,
    ...(swaps && outages.includes(fault) && { pick: counterparts[target.pick] ?? target.pick }),
  })
  return { ...plan, faults: plan.faults.map((fault) => ({ ...fault, target: other(fault) })) }
}

/** Longer plans are not stretched further. */
const longestStretchedMs = 20_000

/** Stretches all times alike, and shortens some faults. Faults that did not overlap still do not. */
function withOtherTimes(plan: Plan, random: Random): Plan {
  if (plan.faults.length === 0) return plan
  const factor = random.pick(plan.durationMs > longestStretchedMs ? [0.5, 1] : [0.5, 1, 2])
  const faults = plan.faults.map((fault) => {
    const { forMs, ...others } = stretched(fault, factor)
    return { ...others, forMs: Math.ceil(forMs * random.pick([0.3, 0.6, 1, 1])) }
  })
  return { ...plan, faults, durationMs: plan.durationMs * Math.max(1, factor) }
}

function stretched({ begin, forMs, ...fault }: PlannedFault, factor: number): PlannedFault {
  const scaled = (ms: number): number => Math.round(ms * factor)
  return {
    ...fault,
    begin:
      'atMs' in begin
        ? { atMs: scaled(begin.atMs) }
        : { ...begin, notBeforeMs: scaled(begin.notBeforeMs), afterMs: scaled(begin.afterMs) },
    forMs: Math.max(1, scaled(forMs)),
  }
}

/** A short list is repeated to this length, so that each play of a scenario gets other lengths and targets. */
const fewestScenarios = 8

/** A plan that ends with its last scenario would play all copies. */
function repeated({ endsMain, list }: Scenarios): readonly PlannedScenario[] {
  if (endsMain) return list
  return Array.from({ length: Math.ceil(fewestScenarios / list.length) }, () => list).flat()
}

function withOtherScenarios(plan: Plan, random: Random, swapShare: number): Plan {
  if (plan.scenarios === undefined) return plan
  const list = repeated(plan.scenarios)
  // In a short list, one scenario may prepare the next. In a long one, the run reaches only the first few.
  const ordered = plan.scenarios.list.length > 3 ? random.shuffle(list) : list
  const varied = ordered.map((each, at): PlannedScenario => {
    const swaps = random.chance(swapShare)
    return { ...each, id: `s${at + 1}`, steps: each.steps.map((step) => otherStep(step, swaps, random)) }
  })
  return { ...plan, scenarios: { ...plan.scenarios, list: varied } }
}

function otherStep(step: Step, swaps: boolean, random: Random): Step {
  if (step.step !== 'choose') return longer(step, random.pick([0.25, 0.5, 1, 1, 2, 3]))
  const isSwapped = swaps && step.count === 1 && step.outside.length === 0
  const other = step.role === 'leader' ? 'follower' : 'leader'
  return { ...step, draw: random.uint32(), role: isSwapped ? other : step.role }
}

function longer(step: Step, factor: number): Step {
  if (step.step === 'writes')
    return { ...step, count: Math.ceil(step.count * factor), failovers: step.failovers * Math.max(1, factor) }
  if (step.step !== 'wait') return step
  const { atLeastMs, failovers } = step
  return {
    ...step,
    failovers: failovers * factor,
    ...(atLeastMs !== undefined && { atLeastMs: Math.round(atLeastMs * factor) }),
  }
}
