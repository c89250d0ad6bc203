/**
 * Adds reads at the moments of a scenario at which a node may be out of date. A false fix often leaves a window of a few
 * milliseconds, such as the one in which a paused leader wakes up. Ordinary clients rarely send a request just then.
 */
import type { Plan } from '../../../../nemesis/plan/plan.ts'
import type { Label, Step } from '../../../../nemesis/plan/scenario.ts'

/** Long enough for a request or a released message to arrive. */
const arrival: Step = { step: 'wait', failovers: 0, atLeastMs: 15 }

export function withProbes(plan: Plan): Plan {
  // Further requests would distort the share of successes.
  if (plan.availability !== undefined) return plan
  const { scenarios } = plan
  const list = scenarios?.list.map((scenario) => ({ ...scenario, steps: probed(scenario.steps) })) ?? []
  return {
    ...plan,
    readBackShare: 0.5,
    ...(scenarios && { scenarios: { ...scenarios, list } }),
  }
}

/** Reads at the nodes of each active fault after a failover, and just before and after the fault ends. */
function probed(steps: readonly Step[]): Step[] {
  const active = new Map<string, Label>()
  const read = (on: Label): Step => ({ step: 'read', on })
  return steps.flatMap((step): Step | Step[] => {
    // A hold affects the receivers of its messages.
    const nodes = step.step === 'begin' ? (step.fault === 'hold' ? step.from : step.on) : undefined
    if (step.step === 'begin' && nodes !== undefined) active.set(step.as, nodes)
    if (step.step === 'failover')
      return [{ ...step, sendsWrites: true }, ...[...new Set(active.values())].map(read), arrival]
    const freed = step.step === 'end' ? active.get(step.fault) : undefined
    if (step.step !== 'end' || freed === undefined) return step
    active.delete(step.fault)
    return [read(freed), arrival, step, arrival, read(freed)]
  })
}
