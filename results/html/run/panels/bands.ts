/** The faults of a run as the coloured bands of its charts. */
import { isOfLivenessCheck } from '../../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence } from '../../../../nemesis/plan/plan.ts'
import { repairedUs } from '../../../analysis/timeline/repairs.ts'
import { hasLink, type Timeline, timelineOf } from '../../../analysis/timeline/timeline.ts'
import type { LoadedRun } from '../../../store/run.ts'

/** A fault that began. */
export interface Band {
  readonly id: string
  readonly fault: string
  readonly fromUs: number
  readonly toUs: number
  /** The nodes or links that the fault affected: `n3 (the leader)`. */
  readonly target: string
  readonly effect?: string
  /** A liveness check has taken these nodes away. */
  readonly isOfCheck?: true
  /** Number of its colour, from 0 to 3. Faults of one kind share a colour. */
  readonly tint: number
}

/** One band for each fault that began, in order of time. A fault that never ended lasts until `endUs`. */
export function bandsOf({ events, evidence }: Pick<LoadedRun, 'events' | 'evidence'>, endUs: number): Band[] {
  const timeline = timelineOf(events)
  const begun = evidence
    .flatMap((each) => {
      const { planned, beganUs, resolved, effect } = each
      const { id, fault, target } = planned
      if (beganUs === undefined) return []
      const toUs = repairedUs(each, evidence, timeline) ?? endUs
      const band = {
        id,
        fault,
        fromUs: cutUs(each, timeline) ?? beganUs,
        toUs,
        target: resolved?.text ?? target.pick,
        ...(isOfLivenessCheck(each) && { isOfCheck: true as const }),
      }
      return [effect === undefined ? band : { ...band, effect }]
    })
    .sort((a, b) => a.fromUs - b.fromUs)
  const names = [...new Set(begun.map(({ fault }) => fault))]
  return begun.map((band) => ({ ...band, tint: names.indexOf(band.fault) % 4 }))
}

/** Real links are cut some time after their partition was told to begin. */
function cutUs(fault: FaultEvidence, { cuts }: Timeline): number | undefined {
  const { beganUs = 0, endedUs = Infinity, planned } = fault
  if (planned.fault !== 'partition') return undefined
  return cuts.find(
    ({ link, fromUs }) => hasLink(fault, link) && beganUs <= fromUs && fromUs < Math.min(endedUs, beganUs + 1e6),
  )?.fromUs
}
