/** The nodes that a failure points to, the most likely first. */
import type { NodeId } from '../../cluster/system/system.ts'
import { isKind } from '../store/anomaly-kinds.ts'
import type { ShownOperation } from '../store/operations.ts'
import type { Fact, Response } from '../store/origin.ts'
import { isAboutLiveness } from '../store/problems.ts'
import { endOf } from '../store/statistics.ts'
import { isolationsOf } from '../timeline/isolations.ts'
import { joined, ofNode, spansAt, type Timeline } from '../timeline/timeline.ts'
import type { Suspect } from './node-incidents.ts'
import type { Observed, Symptom } from './observed.ts'
import { responsesOf } from './responses.ts'
import { unacknowledgedWriteOf, withoutFailed } from './values.ts'

interface Case extends Observed {
  readonly timeline: Timeline
  readonly facts: readonly Fact[]
}

export function suspectsOf({ type, anomaly, timesUs: [timeUs] }: Symptom, known: Case): Suspect[] {
  const { facts, timeline, invariant, invariants = [] } = known
  // The settings explain these anomalies, whatever happened to the nodes.
  if (facts.some((fact) => fact.type === 'isolation-level' || fact.type === 'other-key')) return []
  if (type === 'recovery') return stuckNodes(known)
  const broken = [invariant ?? [], invariants].flat().map(({ node, term, timeUs }): Suspect => {
    // A message of a reign that has ended comes late. The reason is what kept the node from learning of its successor.
    const deposedUs = ofNode(timeline.reigns, node).findLast(({ election }) => election.term === term)?.toUs ?? Infinity
    return { node, timeUs, act: 'broke-rule', ...(deposedUs < timeUs && { deposedUs }) }
  })
  if (anomaly !== undefined && !isAboutLiveness(anomaly.class)) {
    const example = anomaly.core.filter((_, place) => anomaly.mentioned?.includes(place) ?? true)
    const isOfFailed = isKind(anomaly.class ?? '', 'value of a failed write', 'aborted read')
    // Replicas may have diverged at a write long before the reads that show it.
    const areReads = example.length > 1 && example.every(({ f }) => f === 'read')
    const writers =
      areReads && isKind(anomaly.class ?? '', 'replicas that differ') ? writerOf(example, known, 'info') : []
    const responders = isOfFailed ? writerOf(example, known, 'fail') : [...writers, ...respondersOf(example, known)]
    return [
      ...broken.slice(0, 1).filter((first) => responders.some((each) => first.timeUs <= each.timeUs)),
      ...responders,
    ]
  }
  if (timeUs === undefined) return []
  if (type === 'rule') return broken.filter((each) => each.timeUs === timeUs)
  if (type === 'crash')
    return timeline.dead
      .filter((each) => each.fromUs === timeUs && !each.wanted)
      .map(({ node }) => ({ node, timeUs, act: 'crashed' }))
  if (anomaly?.class === 'needless election') return lastAbsent(timeline, timeUs).map((node) => ({ node, timeUs }))
  if (anomaly?.class === 'no progress')
    return spansAt(timeline.reigns, timeUs - 1).map(({ node }) => ({ node, timeUs }))
  return []
}

function writerOf(example: readonly ShownOperation[], { operations }: Case, type: 'fail' | 'info'): Suspect[] {
  const write = unacknowledgedWriteOf(example, operations, type)
  if (write?.completion === undefined) return []
  const { node = write.invocation.node, f, timeUs } = write.completion
  return node === undefined
    ? []
    : [{ node, timeUs, sinceUs: write.invocation.timeUs, act: type === 'fail' ? 'refused' : 'left-open', f }]
}

/** A leader that was deposed during its request, and the nodes that the facts blame, or else the last one to respond. */
function respondersOf(example: readonly ShownOperation[], { facts, operations, reads, timeline }: Case): Suspect[] {
  const responses = responsesOf(withoutFailed(example, operations), reads).sort((a, b) => b.timeUs - a.timeUs)
  const blamed = facts.flatMap((fact) => {
    if (fact.type === 'loss') return { ...responder(fact.lacked), sinceUs: fact.had.timeUs }
    return 'response' in fact ? responder(fact.response) : []
  })
  // A value that no read ever showed may have been acknowledged wrongly.
  const writers = facts.flatMap((fact) =>
    fact.type === 'loss' && !fact.had.isRead && !fact.isUnconfirmed ? responder(fact.had) : [],
  )
  const deposed = responses.filter(({ node, callUs, timeUs }) =>
    joined(ofNode(timeline.reigns, node)).some(({ toUs }) => callUs < toUs && toUs <= timeUs),
  )
  const others = blamed.length > 0 ? [...blamed, ...writers] : responses.slice(0, 1).map(responder)
  return [...deposed.map(responder), ...others]
}

function responder({ node, timeUs, callUs, f, isRead, isMissed }: Response): Suspect {
  return { node, timeUs, sinceUs: callUs, ...(!isMissed && { act: isRead ? 'served' : 'acknowledged', f }) }
}

/** The nodes that are missing or behind. If the whole cluster serves nothing, its first and last leader since then come first. */
function stuckNodes({ events, facts, operations, recovery, statuses = [], timeline }: Case): Suspect[] {
  const behind = statuses
    .filter(({ applied, group }) => statuses.some((other) => other.group === group && other.applied > applied))
    .sort((a, b) => a.applied - b.applied)
  const isServing = recovery?.servedMs !== undefined
  const nodes = [
    ...(isServing ? [] : timeline.reigns.slice(-1).map(({ node }) => node)),
    ...(recovery?.absent?.nodes ?? []),
    ...(recovery?.hung?.nodes ?? []),
    ...timeline.down.flatMap(({ node, toUs }) => (toUs === Infinity ? node : [])),
    ...(isServing ? behind.slice(0, recovery.behind.length).map(({ node }) => node) : []),
  ]
  const timeUs = Math.max(endOf(operations), events.at(-1)?.timeUs ?? 0)
  const lastOkUs = facts.find((fact) => fact.type === 'outage')?.lastOkUs ?? Infinity
  const first = timeline.reigns.slice(0, -1).find(({ fromUs }) => fromUs > lastOkUs)
  return [
    ...(first ? [{ node: first.node, timeUs: first.fromUs }] : []),
    ...nodes.map((node) => ({ node, timeUs, sinceUs: 0 })),
  ]
}

/** The node that was last cut off, paused or down before this time. */
function lastAbsent(timeline: Timeline, timeUs: number): NodeId[] {
  const isolations = timeline.nodes.flatMap((node) => isolationsOf(timeline, node).map((each) => ({ ...each, node })))
  return [...isolations, ...timeline.paused, ...timeline.down]
    .filter(({ toUs }) => toUs <= timeUs)
    .sort((a, b) => a.toUs - b.toUs)
    .slice(-1)
    .map(({ node }) => node)
}
