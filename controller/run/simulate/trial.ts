/** Finds out whether the nodes of a definition can be simulated. */

import type { Refusal } from '../../../cluster/interfaces/runtime.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { NotSimulated, systemNamed } from '../../planning/inputs/parts.ts'
import { noFacts, type ProbeFacts } from '../probe/facts.ts'
import { probe } from '../probe.ts'
import { explain } from './explain.ts'
import { probers } from './probers.ts'
import { Interrupted, runSimulated } from './simulate.ts'

const trialMs = 3000

/** `why` and `runaway` are absent if the nodes have served requests. */
export interface Trial extends Partial<Refusal> {
  /** How a node has run wild. That is a result of the simulation, and no obstacle. */
  readonly runaway?: string
}

/** Simulates a few seconds of a plan without faults, in two processes. Finds nothing if the signal ends it. */
export async function trialOf({ scenarios, sweep, ...plan }: Plan, signal?: AbortSignal): Promise<Trial> {
  try {
    const calm = { ...plan, faults: [], durationMs: trialMs }
    const first = await runSimulated(calm, { signal })
    const { history, outcome, unrepeatedFailure } = await explain(calm, first, { signal })
    if (signal?.aborted) return {}
    const runaway = outcome.failures.find((failure) => failure.outcome === 'runaway')
    if (runaway) return { runaway: readable(summaryText(runaway), 3000) }
    // A store that needs a server outside its definition starts, but serves nothing.
    // A misread response is no fault of the simulation.
    const hasRun = outcome.outcome !== 'harness' || outcome.misreadResponses !== undefined
    if (hasRun && history.some(({ type }) => type === 'ok')) return { unrepeatedFailure }
    return {
      why: `in simulation, ${readable(summaryText(outcome), 3000)}`,
      ...(outcome.setupError && { isOfSetup: true }),
    }
  } catch (error) {
    if (error instanceof NotSimulated) return error.refusal
    if (error instanceof Interrupted) return {}
    throw error
  }
}

/** Probes a simulated cluster, which also warms up the process of a search. Only a definition can misread a response. */
export async function simulatedFacts(plan: Plan): Promise<ProbeFacts> {
  const kind = systemNamed(plan.system.name)
  if (kind.runtimes.sim?.isolation === undefined || !('definition' in kind)) return noFacts
  return probe({ plan, coversFunctions: true }, { prober: probers.sim })
}

/** Adds the way to remove an obstacle, if one is known. */
export function withRemedy({ why, remedy }: Refusal): string {
  return remedy === undefined ? why : `${why}. To simulate, ${remedy}`
}
