/**
 * A trail needs a second play of its run. If nobody is waiting for it, or the time is over, the first play is stored, and a
 * later command adds the trail.
 */
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { files, type RunWithoutHistory } from '../../../results/store/run.ts'
import { writeMessages, writeOutcome } from '../../../results/store/store.ts'
import { isNoted, note } from './kept-code/cache.ts'
import { Interrupted, runSimulated, type SimulatedRun, type SimulateOptions } from './simulate.ts'

/** Simulates a plan again. Returns its first play instead, if it has one and the signal ends the second. */
export async function playedAgain(
  plan: Plan,
  firstPlay: SimulatedRun | undefined,
  { signal, ...options }: SimulateOptions,
): Promise<SimulatedRun> {
  if (firstPlay === undefined) return runSimulated(plan, options)
  if (signal?.aborted) return withoutTrail(firstPlay)
  return runSimulated(plan, { ...options, signal }).catch((error: unknown) => {
    if (!(error instanceof Interrupted)) throw error
    return withoutTrail(firstPlay)
  })
}

/** The first play of a failed try, as it is stored. */
export function withoutTrail(run: SimulatedRun): SimulatedRun {
  const { outcome } = run
  const notes = [...outcome.notes, 'this run was played only once. `report` or `replay` repeats it, and adds its trail']
  return { ...run, outcome: { ...outcome, notes }, isUnrepeated: true }
}

/** Notes that this machine has stored the run, so that `report` may execute its plan. */
export function allowLateTrail(dir: string): void {
  note(identityOf(dir))
}

/** A run from elsewhere names programs that only `replay` may execute. */
export function mayAddTrail({ dir, outcome }: RunWithoutHistory): boolean {
  return outcome?.lacksTrail === true && isNoted(identityOf(dir))
}

/** Stores the trail and the messages of an identical second play. Throws a `StoreError`. */
export function addTrail({ dir, outcome }: RunWithoutHistory, again: SimulatedRun): void {
  if (again.messages?.length) writeMessages(dir, again.messages)
  writeOutcome(dir, { ...again.outcome, ...(outcome?.reproducer && { reproducer: outcome.reproducer }) })
}

function identityOf(dir: string): string {
  return [realpathSync(dir), readFileSync(join(dir, files.plan), 'utf8')].join('\n')
}
