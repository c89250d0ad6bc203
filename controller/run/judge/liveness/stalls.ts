/**
 * Finds the faults during which a connected majority acknowledged no write for many failover times. A stall is only a
 * suspicion, because a correct system may need longer. A liveness check decides it.
 */

import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import { majorityOf } from '../../../../cluster/messages/audit/rules/elections.ts'
import { stallMs } from '../../../../nemesis/liveness/bound.ts'
import type { Majority } from '../../../../nemesis/plan/liveness-check.ts'
import {
  areAllConnected,
  areConnected,
  type Phase,
  peersOf,
  reaches,
} from '../../../../results/analysis/timeline/phases.ts'
import { overlap, type Period } from '../../../../results/analysis/timeline/timeline.ts'
import type { RunPeriods } from './periods.ts'

/** A stall lasts until its fault changes. The nodes of the majority all reach each other. */
export interface Stall extends Majority, Period {}

/** The nodes share the machine with the tester, and an election takes several turns of each. */
const lagFactor = 10

export function stallsIn(periods: RunPeriods): Stall[] {
  const { failoverUs, lagMs = 0, phases, settledPhases } = periods
  const boundUs = 1000 * (stallMs(failoverUs / 1000) + lagFactor * lagMs)
  return [...phases, ...settledPhases]
    .filter((phase) => phase.toUs - phase.fromUs > boundUs && !areAllConnected(phase))
    .flatMap((phase) => stallIn(phase, periods, boundUs) ?? [])
}

function stallIn(phase: Phase, periods: RunPeriods, boundUs: number): Stall | undefined {
  const { changes, disturbances, reigns, writes } = periods
  const { toUs } = phase
  const servedUs = writes.reduce((us, write) => (write.toUs <= toUs ? Math.max(us, write.toUs) : us), -Infinity)
  const period = { fromUs: Math.max(phase.fromUs, servedUs), toUs }
  if (servedUs === -Infinity || toUs - period.fromUs <= boundUs) return undefined
  if (disturbances.some((each) => overlap(each, period))) return undefined
  const all = [...phase.nodes.keys()]
  const majority = majorityOf(all.length)
  const electable = all.filter((node) => peersOf(phase, node).length >= majority)
  const nodes = largestClique(phase, electable)
  if (nodes.length < majority || !electable.every((node) => areConnected(phase, 'clients', node))) return undefined
  // Silent or hung clients show nothing, so each possible leader must have failed a write late in the stall.
  const late = changes.filter(
    ({ invocation, completion }) =>
      invocation.timeUs > period.fromUs &&
      completion &&
      completion.timeUs <= toUs &&
      completion.timeUs > period.fromUs + 0.75 * boundUs,
  )
  if (!electable.every((node) => late.some(({ invocation }) => invocation.node === node))) return undefined
  const absent = all.filter((node) => !nodes.includes(node))
  const isPartial = absent.some((other) =>
    nodes.some((node) => reaches(phase, node, other) || reaches(phase, other, node)),
  )
  const leader = reigns.findLast(({ fromUs }) => fromUs <= period.fromUs)?.node
  return {
    ...period,
    nodes,
    absent,
    faults: faultsDuring(period, periods),
    ...(leader && { leader }),
    ...(isPartial && { isPartial }),
  }
}

function faultsDuring({ fromUs, toUs }: Period, { evidence }: RunPeriods): Majority['faults'] {
  const middleUs = (fromUs + toUs) / 2
  return evidence.flatMap(({ beganUs = Infinity, endedUs = Infinity, planned, resolved }) =>
    resolved && beganUs < middleUs && middleUs < endedUs ? { fault: planned.fault, text: resolved.text } : [],
  )
}

function largestClique(phase: Phase, nodes: readonly NodeId[]): readonly NodeId[] {
  const loose = nodes.find((node) => nodes.some((other) => !areConnected(phase, node, other)))
  if (loose === undefined) return nodes
  const among = (isKept: (node: NodeId) => boolean) => largestClique(phase, nodes.filter(isKept))
  const [withIt, without] = [among((node) => areConnected(phase, loose, node)), among((node) => node !== loose)]
  return withIt.length >= without.length ? withIt : without
}
