/**
 * Finds the elections that no fault explains. With pre-votes, a node raises its term only if a majority has lost the
 * leader (Ongaro's dissertation, 9.6). So a leader that keeps its majority keeps its term, once all nodes have that term.
 */
import type { Election } from '../../../results/store/origin.ts'
import { electionsOf } from '../../../results/store/reigns.ts'
import { areAllConnected, areConnected, overlap, peersOf } from '../../../results/store/timeline.ts'
import type { Scene } from './scene.ts'

export interface NeedlessElection {
  readonly deposed: Election
  readonly elected: Election
}

export function needlessElectionsIn(scene: Scene): NeedlessElection[] {
  const elections = electionsOf(scene.reigns)
  return elections.flatMap((elected, at) => {
    const deposed = elections[at - 1]
    return deposed && isNeedless({ deposed, elected }, scene) ? { deposed, elected } : []
  })
}

function isNeedless({ deposed, elected }: NeedlessElection, scene: Scene): boolean {
  const { disturbances, failoverUs, lagMs, majority, phases, plan, writes } = scene
  // A busy machine deposes leaders too. A node that has campaigned alone differs from that by the terms that it skips.
  const fewestTerms = lagMs === undefined ? 1 : 3
  if (!((elected.term ?? Number.NaN) - (deposed.term ?? Number.NaN) >= fewestTerms)) return false
  if (elected.timeUs >= (phases.at(-1)?.toUs ?? 0)) return false
  // Until all nodes have followed the leader for a while, one may still have the higher term of an earlier election.
  const settled = phases.findLast((phase) => {
    const isFirst = phase === phases[0] && deposed.timeUs < phase.fromUs
    const fromUs = isFirst ? phase.fromUs : Math.max(phase.fromUs, deposed.timeUs) + failoverUs
    const toUs = Math.min(phase.toUs, elected.timeUs - failoverUs)
    return (
      fromUs < toUs && areAllConnected(phase) && writes.some((write) => fromUs <= write.fromUs && write.toUs <= toUs)
    )
  })
  if (settled === undefined) return false
  const reign = { fromUs: settled.fromUs + 1, toUs: elected.timeUs }
  if (disturbances.some(({ fromUs, toUs }) => overlap({ fromUs, toUs: toUs + plan.recoveryMs * 1000 }, reign)))
    return false
  const during = phases.filter((phase) => overlap(phase, reign))
  const kept = peersOf(settled, deposed.node).filter((node) =>
    during.every((phase) => areConnected(phase, deposed.node, node)),
  )
  return kept.length >= majority
}
