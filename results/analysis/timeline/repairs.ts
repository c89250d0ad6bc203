/** When a fault was really over. Real links, disks and processes follow some time after the schedule has ended it. */
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { usesControl } from '../../../nemesis/registry.ts'
import { hasLink, ofNode, type Period, spansAt, type Timeline } from './timeline.ts'

const statesOfControls = [
  ['crash', 'dead'],
  ['power', 'dead'],
  ['pause', 'paused'],
  ['disk', 'disks'],
  ['clock', 'clocks'],
] as const

/** `undefined` if the fault never ended. The links and nodes that another fault still held do not count. */
export function repairedUs(
  fault: FaultEvidence,
  all: readonly FaultEvidence[],
  timeline: Timeline,
): number | undefined {
  const { beganUs = 0, effect, endedUs, planned, resolved } = fault
  if (endedUs === undefined) return undefined
  const heirs = all.filter((other) => (other.beganUs ?? Infinity) <= endedUs && endedUs < (other.endedUs ?? Infinity))
  const latest = (spans: readonly Period[]): number =>
    Math.max(endedUs, ...spans.map(({ toUs }) => toUs).filter(Number.isFinite))
  if (planned.fault === 'partition') {
    const partitions = heirs.filter((heir) => heir.planned.fault === 'partition')
    const cuts = spansAt(timeline.cuts, endedUs)
    return latest(cuts.filter(({ link }) => hasLink(fault, link) && !partitions.some((heir) => hasLink(heir, link))))
  }
  const [, state] = statesOfControls.find(([control]) => usesControl(planned.fault, control)) ?? []
  if (state === undefined || effect === undefined) return endedUs
  const nodes = resolved?.nodes.filter((node) => !heirs.some((heir) => heir.resolved?.nodes.includes(node))) ?? []
  const spans: readonly (Period & { readonly node: string })[] = timeline[state]
  // A death may be reported only after its fault has ended. A repair after the next fault of the node may belong to that one.
  const nextUs = (node: string): number =>
    Math.min(
      ...all.flatMap(({ beganUs: us = -1, resolved }) => (us > beganUs && resolved?.nodes.includes(node) ? us : [])),
    )
  return latest(
    nodes.flatMap(
      (node) => ofNode(spans, node).find(({ fromUs, toUs }) => beganUs <= fromUs && toUs <= nextUs(node)) ?? [],
    ),
  )
}
