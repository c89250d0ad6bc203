/** Explains a cluster that has stopped serving: when it did, and what its nodes last reported. */
import type { NodeStatus } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { hasFailed } from '../../../nemesis/plan/liveness-check.ts'
import { shownOperation } from '../../store/operations.ts'
import type { Fact, LastReport } from '../../store/origin.ts'
import { endOf } from '../../store/statistics.ts'
import { nearUs, type Records } from '../records/records.ts'
import { stallOf } from '../records/stalls.ts'
import { lastChanges } from '../timeline/isolations.ts'
import { hasTerms } from '../timeline/reigns.ts'
import { ofNode } from '../timeline/timeline.ts'
import { upgradeOf } from '../timeline/versions.ts'
import { stoppedAt } from './responses.ts'

export function recoveryFacts(records: Records): (Fact | undefined)[] {
  const { operations, events, reigns, recovery, lastUs: endUs, statuses = [] } = records
  const isServing = recovery?.servedMs !== undefined
  const succeeded = operations.filter(({ completion }) => completion?.type === 'ok')
  const nodes = lastReports(records)
  const upgrade = upgradeOf(events)
  const leaderlessUs = Math.max(...reigns.map(({ toUs }) => toUs))
  const leaders = statuses.filter(({ role }) => role === 'leader')
  const rivals = [...Map.groupBy(leaders, ({ group }) => group).values()].find(({ length }) => length > 1)
  const isLeaderless = Number.isFinite(leaderlessUs) && leaders.length === 0
  return [
    haltedNodes(records),
    isServing ? undefined : { type: 'outage', ...(succeeded.length > 0 && { lastOkUs: endOf(succeeded) }), endUs },
    rivals && { type: 'claims', nodes: rivals.map(({ node }) => node).sort() },
    nodes.length > 0 ? { type: 'last-reports', nodes, ...(isLeaderless && { leaderlessUs }) } : undefined,
    upgrade && { type: 'versions', upgrade },
  ]
}

/** The faults of a liveness check are not to blame for a stall that began before them. Clients must have tried in between. */
export function stalledSince({ livenessResults = [], operations, reads = ['read'] }: Records): Fact | undefined {
  const check = livenessResults.find(({ absences }) => absences.some(hasFailed))
  const { lacksOnlyReads, toUs = 0 } = check?.absences.find(hasFailed) ?? {}
  const writes = operations.filter(({ invocation }) => !reads.includes(invocation.f) && invocation.timeUs < toUs)
  const lastOkUs = endOf(writes.filter(({ completion }) => completion?.type === 'ok'))
  if (check === undefined || lacksOnlyReads || lastOkUs <= 0) return undefined
  const hasTried = writes.some(({ invocation: { timeUs } }) => lastOkUs + nearUs < timeUs && timeUs < check.fromUs)
  return hasTried ? { type: 'stalled-since', lastOkUs } : undefined
}

/**
 * The nodes of a stall whose running process has had a disk error, and has served no request that was sent after it. A
 * follower may never serve, so its last response must also be an error that no node gave before the first fault.
 */
export function haltedNodes(records: Records): Fact | undefined {
  const { events, faults, operations, starting } = records
  const { lagging = [], nodes = [], toUs = 0 } = stallOf(records) ?? {}
  const calmUntilUs = Math.min(...faults.map(({ beganUs = Infinity }) => beganUs))
  const usual = new Set(
    operations.map(({ completion: end }) => (end && end.timeUs < calmUntilUs ? end.error : undefined)),
  )
  const errors = (lagging.length > 0 ? lagging : nodes).flatMap((node) => {
    const startUs = ofNode(starting, node).findLast(({ fromUs }) => fromUs <= toUs)?.fromUs ?? -Infinity
    const { timeUs = Infinity } =
      events.findLast(
        (each) =>
          each.type === 'disk-hit' &&
          each.node === node &&
          (each.effect === 'eio' || each.effect === 'enospc') &&
          startUs <= each.timeUs &&
          each.timeUs <= toUs,
      ) ?? {}
    const ends = operations.flatMap((each) =>
      each.invocation.timeUs > timeUs && shownOperation(each).node === node ? (each.completion ?? []) : [],
    )
    return ends.every(({ type }) => type !== 'ok') && !usual.has(ends.at(-1)?.error) && ends.length > 0
      ? { node, timeUs }
      : []
  })
  return errors.length === 0 ? undefined : { type: 'halted', errors }
}

function lastReports(records: Records): LastReport[] {
  const { events, operations, lastUs, statuses = [] } = records
  const removed = lastChanges(records, lastUs).flatMap(({ node, what }) => (what === 'removed' ? node : []))
  const members = records.nodes.filter((node) => !removed.includes(node)).sort()
  return members.map((node) => {
    const stopped = stoppedAt(records, node, lastUs)
    const status = statuses.find((each) => each.node === node)
    const role = status === undefined ? lastRole(node, events) : undefined
    const leads = records.reigns.some((each) => each.node === node && lastUs <= each.observedUs)
    const last = operations.findLast((each) => each.completion && shownOperation(each).node === node)?.completion
    const error = last?.type === 'ok' ? undefined : (last?.error ?? 'no response')
    return {
      node,
      ...(stopped && { stopped }),
      ...(status && { status: reportedPart(status, events) }),
      ...(role && { role }),
      ...(role?.role === 'leader' && !leads && { isRoleOutdated: true }),
      ...(last && { operation: { timeUs: last.timeUs, ...(error !== undefined && { error }) } }),
    }
  })
}

/** Leaves out the fields that the tester has filled in. A node that does not lead may also be a candidate. */
function reportedPart(status: NodeStatus, events: readonly SystemEvent[]): NonNullable<LastReport['status']> {
  const { applied, commit, isPartial, node, role, term } = status
  if (!isPartial) return { role, term, commit, applied }
  const isTermReported = lastRole(node, events)?.term === term
  return { role: role === 'follower' ? 'non-leader' : role, term: isTermReported ? term : 0, applied }
}

function lastRole(node: string, events: readonly SystemEvent[]): LastReport['role'] {
  const roles = events.flatMap((each) =>
    each.type === 'trace' && each.node === node && each.event.type === 'role'
      ? { ...each.event, timeUs: each.timeUs }
      : [],
  )
  const [before, last] = [roles.at(-2), roles.at(-1)]
  if (last === undefined) return undefined
  const { role, term, isAmbiguous, timeUs } = last
  // A polled leader that steps down gives no term, so the event repeats the one in which it led.
  const isRepeated = role !== 'leader' && before?.role === 'leader' && before.term === term
  // Only nodes that report candidates can be told to be followers.
  const known = role === 'follower' && !hasTerms(events) ? 'non-leader' : role
  return { role: known, ...(term > 0 && !isAmbiguous && !isRepeated && { term }), timeUs }
}
