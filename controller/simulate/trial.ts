/** Finds out whether the nodes of a definition can be simulated. */

import { readable } from '../../cluster/processes/program-output.ts'
import { remedyForRefusal } from '../../cluster/runtimes/nodejs/remedies.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { NotSimulated } from '../plan/parts.ts'
import { runSimulated } from './simulate.ts'

const trialMs = 3000

/** Simulates a few seconds of a plan in two processes. Returns the obstacle as a clause, or `undefined` if there is none. */
export async function whyNotSimulated({ scenarios, sweep, ...plan }: Plan): Promise<string | undefined> {
  try {
    const { history, outcome } = await runSimulated({ ...plan, faults: [], durationMs: trialMs }, { repeats: 'always' })
    // A store that needs a server outside its definition starts, but serves nothing.
    const works = outcome.outcome !== 'harness' && history.some(({ type }) => type === 'ok')
    return works ? undefined : `in simulation, ${readable(outcome.cause, 3000)}`
  } catch (error) {
    if (error instanceof NotSimulated) return error.why
    throw error
  }
}

/** Adds the way to remove an obstacle, if one is known. */
export function withRemedy(why: string): string {
  const remedy = remedyForRefusal(why)
  return remedy === undefined ? why : `${why}. To simulate, ${remedy}`
}
