/**
 * Finds the elections that no fault explains. With pre-votes, a node raises its term only if a majority has lost the
 * leader (Ongaro's dissertation, 9.6). So a leader that keeps its majority keeps its term, once all nodes have that term.
 */

import { areAllConnected, areConnected, peersOf } from '../../../../results/analysis/timeline/phases.ts'
import { electionsOf } from '../../../../results/analysis/timeline/reigns.ts'
import { overlap } from '../../../../results/analysis/timeline/timeline.ts'
import type { Election } from '../../../../results/store/origin.ts'
import type { RunPeriods } from './periods.ts'

export interface NeedlessElection {
  readonly deposed: Election
  readonly elected: Election
  /** A follower was away, and terms were skipped. Otherwise load alone may have delayed the leader's heartbeats. */
  readonly isByAbsentNode: boolean
}

/** One split vote skips a term too. */
const manyTerms = 3

export function needlessElectionsIn(periods: RunPeriods): NeedlessElection[] {
  const elections = electionsOf(periods.reigns)
  return elections.flatMap((elected, at) => {
    const deposed = elections[at - 1]
    return (deposed && ifNeedless({ deposed, elected }, periods)) ?? []
  })
}

function ifNeedless(
  { deposed, elected }: Pick<NeedlessElection, 'deposed' | 'elected'>,
  periods: RunPeriods,
): NeedlessElection | undefined {
  const { disturbances, failoverUs, majority, phases, plan, writes } = periods
  const terms = (elected.term ?? 0) - (deposed.term ?? Infinity)
  if (terms <= 0 || elected.timeUs >= (phases.at(-1)?.toUs ?? 0)) return undefined
  // Until all nodes have followed the leader for a while, one may still have the higher term of an earlier election.
  const settled = phases.findLast((phase) => {
    const isFirst = phase === phases[0] && deposed.timeUs < phase.fromUs
    const fromUs = isFirst ? phase.fromUs : Math.max(phase.fromUs, deposed.timeUs) + failoverUs
    const toUs = Math.min(phase.toUs, elected.timeUs - failoverUs)
    return (
      fromUs < toUs && areAllConnected(phase) && writes.some((write) => fromUs <= write.fromUs && write.toUs <= toUs)
    )
  })
  if (settled === undefined) return undefined
  const reign = { fromUs: settled.fromUs + 1, toUs: elected.timeUs }
  if (disturbances.some(({ fromUs, toUs }) => overlap({ fromUs, toUs: toUs + plan.recoveryMs * 1000 }, reign)))
    return undefined
  const during = phases.filter((phase) => overlap(phase, reign))
  const kept = peersOf(settled, deposed.node).filter((node) =>
    during.every((phase) => areConnected(phase, deposed.node, node)),
  )
  const isByAbsentNode = terms >= manyTerms && during.some((phase) => !areAllConnected(phase))
  return kept.length >= majority ? { deposed, elected, isByAbsentNode } : undefined
}
