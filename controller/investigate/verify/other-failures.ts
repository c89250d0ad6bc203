/** The rates that a verification gives the other failures of its tries. */

import { drawnFrom, hasKind } from '../ledger/counting.ts'
import type { Measurement } from '../ledger/rates.ts'
import { idWith } from '../ledger/tries.ts'
import type { OtherFailure, Verification } from './verify.ts'

/** The tries that measure another failure too. Returns `undefined` if its own try had no siblings with the same plan. */
export function sharedWith(verification: Verification, { made }: OtherFailure): Measurement | undefined {
  const { call, changes, now, plan, used } = verification
  const drawn = drawnFrom(now, plan.id)
  if (!drawn.includes(made) || drawn.length === 1 || plan.isBranch) return undefined
  return { shared: { call, reproducer: idWith(used, changes) }, keepsSeed: used.keepsSeed }
}

/** Whether another failure has occurred in more than one try of the reproducer. */
export function hasRepeated({ now, plan }: Verification, { failure }: OtherFailure): boolean {
  return drawnFrom(now, plan.id).filter((each) => hasKind(each, failure.signature)).length > 1
}
