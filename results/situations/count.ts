/** Counts the situations in which bugs usually show, from the events and the history of one run. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { NodeId, SystemEvent } from '../../cluster/system/system.ts'
import { isAcknowledgedWrite } from '../../nemesis/schedule.ts'
import { isTransaction } from '../store/operations.ts'
import { type Leadership, leaderships } from '../store/statistics.ts'

/** The situations in the order of their table, with their titles. */
export const situationTitles = {
  'leader-change': 'leader changes',
  'deposed-leader': 'requests sent to a deposed leader',
  'lagging-restart': 'restarts of a lagging node',
  'snapshot-taken': 'snapshots taken',
  'snapshot-installed': 'snapshots installed from another node',
  'unsynced-power-cut': 'power cuts with unsynced data',
  'crash-point': 'crash points hit',
  'repeated-write': 'repeated writes',
  'stale-candidate': 'elections with a stale log',
  'log-truncated': 'logs truncated',
  'late-reply': 'replies of an earlier term',
} as const

export type SituationName = keyof typeof situationTitles

/** Only the messages of a Raft store show these. */
export const raftSituations = ['stale-candidate', 'log-truncated', 'late-reply'] as const

export type RaftSituation = (typeof raftSituations)[number]
export type GeneralSituation = Exclude<SituationName, RaftSituation | 'repeated-write'>

export function isOfRaft(name: SituationName): name is RaftSituation {
  return raftSituations.some((each) => each === name)
}

export const situationNames = Object.keys(situationTitles) as readonly SituationName[]

export interface Recording {
  readonly events: readonly SystemEvent[]
  readonly history: readonly HistoryEvent[]
}

/** `lateUs` is how long after a change of a node's role its event may have been recorded. */
export function countSituations({ events, history }: Recording, lateUs = 0): Record<GeneralSituation, number> {
  const groups = leadershipsByGroup(events)
  const reported = events.flatMap((event) => (event.type === 'trace' ? event.event.type : []))
  const deaths = events.filter((event) => event.type === 'node-dead')
  const deposed = groups.flatMap((group) => deposedSpans(group, lateUs))
  const isToDeposed = ({ type, node, timeUs }: HistoryEvent): boolean =>
    type === 'invoke' && deposed.some((span) => span.node === node && span.fromUs < timeUs && timeUs < span.toUs)
  return {
    'leader-change': groups.reduce((sum, group) => sum + leaderChanges(group), 0),
    'deposed-leader': history.filter(isToDeposed).length,
    'lagging-restart': laggingRestarts({ events, history }),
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
function leadershipsByGroup(events: readonly SystemEvent[]): Leadership[][] {
  const groupOf = new Map<NodeId, string>()
  for (const each of events)
    if (each.type === 'trace' && each.event.type === 'role' && each.event.group !== undefined)
      groupOf.set(each.node, each.event.group)
  const all = leaderships(events, Number.POSITIVE_INFINITY).filter(
    ({ node }) => groupOf.size === 0 || groupOf.has(node),
  )
  return [...Map.groupBy(all, ({ node }) => groupOf.get(node)).values()]
}

/** The terms decide. If they are equal, or one is unknown (0), the times do. */
function isNewer(one: Leadership, other: Leadership): boolean {
  return one.term === 0 || other.term === 0 || one.term === other.term
    ? one.fromUs > other.fromUs
    : one.term > other.term
}

/** Elections while the cluster starts do not count, nor does a leader that is elected again. */
function leaderChanges(group: readonly Leadership[]): number {
  let changes = 0
  let newest: Leadership | undefined
  for (const each of group) {
    if (newest !== undefined && !isNewer(each, newest)) continue
    if (newest !== undefined && newest.node !== each.node && each.fromUs >= 0) changes++
    newest = each
  }
  return changes
}

/** The times in which a node had a successor, but had neither stepped down nor died. */
function deposedSpans(group: readonly Leadership[], lateUs: number): Span[] {
  return group.flatMap((own) => {
    const successor = group.find((other) => other.node !== own.node && isNewer(other, own))
    if (successor === undefined) return []
    const span = { node: own.node, fromUs: Math.max(own.fromUs, successor.fromUs), toUs: own.toUs - lateUs }
    return span.fromUs < span.toUs ? span : []
  })
}

/** A node lags if another one has received and acknowledged a write while it was dead, paused or isolated. */
function laggingRestarts({ events, history }: Recording): number {
  const writes = acknowledgedWrites(history)
  return absencesUntilRestart(events).filter(({ node, fromUs, toUs }) =>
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
function absencesUntilRestart(events: readonly SystemEvent[]): Span[] {
  const nodes = new Set(events.flatMap((event) => ('node' in event ? event.node : [])))
  for (const event of events) if (event.type === 'link-cut') nodes.add(event.link.from).add(event.link.to)
  nodes.delete('clients')
  return [...nodes].flatMap((node) => {
    const absences: Span[] = []
    const cutFrom = new Set<NodeId>()
    let state: 'running' | 'paused' | 'dead' = 'running'
    let sinceUs: number | undefined
    for (const event of events) {
      if (('link' in event ? event.link.to : 'node' in event && event.node) !== node) continue
      if (event.type === 'node-started' && state === 'dead' && sinceUs !== undefined) {
        absences.push({ node, fromUs: sinceUs, toUs: event.timeUs })
        sinceUs = undefined
      }
      if (event.type === 'link-cut' && nodes.has(event.link.from)) cutFrom.add(event.link.from)
      else if (event.type === 'link-healed') cutFrom.delete(event.link.from)
      else if (event.type === 'node-dead') state = 'dead'
      else if (event.type === 'node-paused' && state === 'running') state = 'paused'
      else if (event.type === 'node-started' || (event.type === 'node-resumed' && state === 'paused')) state = 'running'
      const isAbsent = state !== 'running' || (cutFrom.size > 0 && cutFrom.size === nodes.size - 1)
      sinceUs = isAbsent ? (sinceUs ?? event.timeUs) : undefined
    }
    return absences
  })
}
