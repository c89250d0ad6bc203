/** Counts the coverage points in which bugs usually show, from the events and the history of one run. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import { isTransaction } from '../../store/operations.ts'
import { deafPeriodsOf } from '../timeline/isolations.ts'
import { isNewer, type Reign } from '../timeline/reigns.ts'
import { joined, ofNode, type Timeline, timelineOf } from '../timeline/timeline.ts'

/** The coverage points in the order of their table, with their titles. */
export const coveragePointTitles = {
  'leader-change': 'leader changes',
  'deposed-leader': 'requests sent to a deposed leader',
  'lagging-restart': 'restarts of a lagging node',
  'snapshot-taken': 'snapshots taken',
  'snapshot-installed': 'snapshots installed from another node',
  'unsynced-power-cut': 'losses of unsynced data',
  'crash-point': 'deaths at crash points or disk steps',
  'repeated-write': 'repeated writes',
  'stale-candidate': 'elections with a stale log',
  'log-truncated': 'logs truncated',
  'late-reply': 'replies of an earlier term',
} as const

export type CoveragePointName = keyof typeof coveragePointTitles

/** Only the messages of a Raft store show these. */
export const raftCoveragePoints = ['stale-candidate', 'log-truncated', 'late-reply'] as const

export type RaftCoveragePoint = (typeof raftCoveragePoints)[number]
export type GeneralCoveragePoint = Exclude<CoveragePointName, RaftCoveragePoint | 'repeated-write'>

export function isOfRaft(name: CoveragePointName): name is RaftCoveragePoint {
  return raftCoveragePoints.some((each) => each === name)
}

export const coveragePointNames = Object.keys(coveragePointTitles) as readonly CoveragePointName[]

export interface Recording {
  readonly events: readonly SystemEvent[]
  readonly history: readonly HistoryEvent[]
}

/** `lateUs` is how long after a change of a node's role its event may have been recorded. */
export function countCoveragePoints({ events, history }: Recording, lateUs = 0): Record<GeneralCoveragePoint, number> {
  const timeline = timelineOf(events)
  const groups = reignsByGroup(timeline)
  const reported = events.flatMap((event) => (event.type === 'trace' ? event.event.type : []))
  const deaths = timeline.dead
  const deposed = groups.flatMap((group) => deposedSpans(group, lateUs))
  const isToDeposed = ({ type, node, timeUs }: HistoryEvent): boolean =>
    type === 'invoke' && deposed.some((span) => span.node === node && span.fromUs < timeUs && timeUs < span.toUs)
  return {
    'leader-change': groups.reduce((sum, group) => sum + leaderChanges(group), 0),
    'deposed-leader': history.filter(isToDeposed).length,
    'lagging-restart': laggingRestarts(timeline, history),
    'snapshot-taken': reported.filter((type) => type === 'snapshot-taken').length,
    'snapshot-installed': reported.filter((type) => type === 'snapshot-installed').length,
    'unsynced-power-cut': deaths.filter(({ lostBytes = 0, hadUnsyncedData }) => lostBytes > 0 || hadUnsyncedData)
      .length,
    'crash-point': deaths.filter(({ cause }) => cause === 'crash-point').length,
  }
}

interface Span {
  readonly node: NodeId
  readonly fromUs: number
  readonly toUs: number
}

/** Lines of a log name no group. So in a system with groups, a leader counts only if a poll has named its group. */
function reignsByGroup({ reigns }: Timeline): Reign[][] {
  const named = reigns.filter(({ shard }) => shard !== undefined)
  return [...Map.groupBy(named.length > 0 ? named : reigns, ({ shard }) => shard).values()]
}

/** Elections while the cluster starts do not count, nor does a leader that is elected again. */
function leaderChanges(group: readonly Reign[]): number {
  let changes = 0
  let newest: Reign | undefined
  for (const each of group) {
    if (newest !== undefined && !isNewer(each, newest)) continue
    if (newest !== undefined && newest.node !== each.node && each.fromUs >= 0) changes++
    newest = each
  }
  return changes
}

/** The times in which a node had a successor, but had neither stepped down nor died. */
function deposedSpans(group: readonly Reign[], lateUs: number): Span[] {
  return group.flatMap((own) => {
    const successor = group.find((other) => other.node !== own.node && isNewer(other, own))
    if (successor === undefined) return []
    const span = { node: own.node, fromUs: Math.max(own.fromUs, successor.fromUs), toUs: own.observedUs - lateUs }
    return span.fromUs < span.toUs ? span : []
  })
}

/** A node lags if another one has received and acknowledged a write while it was dead, paused or isolated. */
function laggingRestarts(timeline: Timeline, history: readonly HistoryEvent[]): number {
  const writes = acknowledgedWrites(history)
  return absencesUntilRestart(timeline).filter(({ node, fromUs, toUs }) =>
    writes.some((write) => write.node !== node && write.fromUs > fromUs && write.toUs < toUs),
  ).length
}

function acknowledgedWrites(history: readonly HistoryEvent[]): Span[] {
  const invokedUs = new Map<number, number>()
  const writes: Span[] = []
  for (const event of history) {
    const { type, process, node = '', timeUs } = event
    if (type === 'invoke') invokedUs.set(process, timeUs)
    else if (isAcknowledgedWrite(event) && !changesNothing(event))
      writes.push({ node, fromUs: invokedUs.get(process) ?? timeUs, toUs: timeUs })
  }
  return writes
}

function changesNothing(event: HistoryEvent): boolean {
  const { f, value } = event
  if (isTransaction(event)) return Array.isArray(value) && value.every((part) => Array.isArray(part) && part[0] === 'r')
  return f === 'echo' || f === 'dequeue' // The queue may have been empty.
}

/** For each restart, the time before it in which the node could receive nothing from its peers. */
function absencesUntilRestart(timeline: Timeline): Span[] {
  return [...new Set(timeline.dead.map(({ node }) => node))].flatMap((node) => {
    const dead = ofNode(timeline.dead, node)
    const absences = joined([...dead, ...ofNode(timeline.paused, node), ...deafPeriodsOf(timeline, node)])
    const restartsUs = [...new Set(dead.flatMap(({ end }) => (end?.type === 'node-started' ? end.timeUs : [])))]
    return restartsUs.map((toUs, at) => {
      const sinceUs = absences.findLast(({ fromUs }) => fromUs <= toUs)?.fromUs ?? toUs
      return { node, fromUs: Math.max(sinceUs, restartsUs[at - 1] ?? -Infinity), toUs }
    })
  })
}
