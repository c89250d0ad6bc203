/** Keeps the builds of other commands away from the nodes of a plan. */
import { inTurn } from '../../cluster/definitions/project/turns/turns.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { type SystemPart, systemNamed } from '../planning/inputs/parts.ts'
import { codeFingerprintOf } from './code-fingerprint.ts'

export { WaitInterrupted } from '../../cluster/definitions/project/turns/wait-limit.ts'

interface Options {
  readonly kind?: SystemPart | undefined
  readonly signal?: AbortSignal | undefined
}

/** Rejects with `WaitInterrupted` if the signal or the time limit of the command ends a wait. */
export async function inProjectTurn<Result>(
  { system }: Plan,
  { kind = systemNamed(system.name), signal }: Options,
  work: () => Promise<Result>,
): Promise<Result> {
  if (kind.source === 'faultline') return work()
  // The fingerprint needs the built code of all nodes, and leaves each error to the run.
  return inTurn({ prepare: () => codeFingerprintOf(system, 'real', kind), signal }, work)
}
