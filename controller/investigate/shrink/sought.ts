/** Finds the failure of a stored run that a command works on. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { hasName, isSame } from '../../../results/findings/relation.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { type Sought, soughtOf, type Wanted } from '../../../results/findings/wanted.ts'
import type { Outcome } from '../../../results/store/outcome.ts'

/**
 * The failure of a stored run that belongs to `named`, or else that in its headline, with its finding in this directory of
 * runs; `undefined` if it has none.
 */
export function soughtIn(plan: Plan, outcome: Outcome, root: string, named?: Wanted): Sought | undefined {
  const failures = failuresOf(labelOf(plan), outcome)
  const failure =
    (named && failures.find((each) => hasName(each, named))) ??
    (named && failures.find((each) => isSame(each, named))) ??
    (named && failures.find(({ explains }) => explains.some((each) => isSame(each, named.signature)))) ??
    failures[0]
  return failure && soughtOf(failure, readFindings(root))
}
