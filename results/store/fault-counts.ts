/** Apart from `counts.ts`, because `faultline check` loads that file and needs no plans. */
import { type FaultEvidence, tookEffect } from '../../nemesis/plan/plan.ts'
import type { FaultCounts } from './counts.ts'

export function faultCounts(evidence: readonly FaultEvidence[]): FaultCounts {
  const begun = evidence.filter(({ beganUs }) => beganUs !== undefined)
  return { planned: evidence.length, begun: begun.length, tookEffect: begun.filter(tookEffect).length }
}
