/** Finds out whether the nodes of a definition can be simulated. */

import { UsageError } from '../../../cluster/base/usage.ts'
import { type Refusal, SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { NotSimulated, systemNamed } from '../../planning/inputs/parts.ts'
import { inProjectTurn } from '../project-turn.ts'
import { type Finding, firstMisread } from '../responses/verdicts.ts'
import { probers } from './probers.ts'
import { Interrupted, runSimulated } from './simulate.ts'

const trialMs = 3000

/** `why` and `runaway` are absent if the nodes have served requests. */
export interface Trial extends Partial<Refusal> {
  /** How a node has run wild. That is a result of the simulation, and no obstacle. */
  readonly runaway?: string
  /** Present if the test of the responses has run. */
  readonly responses?: readonly Finding[]
}

/** Simulates a few seconds of a plan without faults, in two processes. Finds nothing if the signal ends it. */
export async function trialOf({ scenarios, sweep, ...plan }: Plan, signal?: AbortSignal): Promise<Trial> {
  try {
    const { history, outcome, unrepeatedFailure } = await runSimulated(
      { ...plan, faults: [], durationMs: trialMs },
      { repeats: 'always', signal },
    )
    const runaway = outcome.problems?.find((problem) => problem.outcome === 'runaway')
    if (runaway) return { runaway: readable(runaway.cause, 3000) }
    // A store that needs a server outside its definition starts, but serves nothing.
    // A misread response is no fault of the simulation.
    const hasRun = outcome.outcome !== 'harness' || outcome.misreadResponses !== undefined
    if (hasRun && history.some(({ type }) => type === 'ok')) return { unrepeatedFailure }
    return { why: `in simulation, ${readable(outcome.cause, 3000)}`, ...(outcome.setupError && { isOfSetup: true }) }
  } catch (error) {
    if (error instanceof NotSimulated) return error.refusal
    if (error instanceof Interrupted) return {}
    throw error
  }
}

/**
 * Skips the trial if the nodes pass the test of their responses, which is far shorter and warms up the process of a search.
 * It then remains unknown whether a run repeats.
 */
export async function quickTrialOf(plan: Plan): Promise<Trial> {
  const kind = systemNamed(plan.system.name)
  if (kind.runtimes.sim?.isolation?.flags === undefined || !('definition' in kind)) return trialOf(plan)
  try {
    const { findings: responses } = await inProjectTurn(plan, {}, () =>
      probers.sim.run({ plan, coversFunctions: true }),
    )
    if (responses.some(({ type }) => type === 'passed') && !firstMisread(responses)) return { responses }
  } catch (error) {
    // The trial meets the same obstacle, and explains it.
    if (!(error instanceof SimulationRefused || error instanceof UsageError)) throw error
  }
  return trialOf(plan)
}

/** Adds the way to remove an obstacle, if one is known. */
export function withRemedy({ why, remedy }: Refusal): string {
  return remedy === undefined ? why : `${why}. To simulate, ${remedy}`
}
