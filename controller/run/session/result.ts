/** Gathers the result of a session from its parts, and requests or counts what they do not have. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import { crashesIn } from '../../../cluster/interfaces/crashes.ts'
import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import { type MessageCounts, membersOf, type NodeStatus, type System } from '../../../cluster/interfaces/system.ts'
import type { Traffic } from '../../../results/store/outcome.ts'
import type { SessionResult } from '../judge/session-result.ts'
import type { SessionParts } from './parts.ts'
import type { SessionOptions } from './state.ts'

/** What the session itself has noted. */
export interface Noted extends Pick<SessionResult, 'events' | 'nodes' | 'recovery' | 'harness' | 'isInterrupted'> {
  readonly leaders: LeaderTracker
  readonly isRecoveryUndecided: boolean
  readonly startError: SessionResult['startError']
  readonly traffic: SessionResult['traffic']
  readonly openWaitMs: SessionResult['openWaitMs']
  readonly shortened: SessionResult['shortened']
  readonly frozen: SessionResult['frozen']
}

const statusTimeoutMs = 2_000

/** `parts` is absent if the main phase never began. */
export function resultOf(
  { isSimulated, kind, system }: SessionOptions,
  parts: SessionParts | undefined,
  noted: Noted,
): SessionResult {
  const { events, frozen, leaders, shortened, startError, traffic } = noted
  const { history, payloads, repeats } = parts?.clients ?? {}
  const { results: checked = [] } = parts?.livenessChecks ?? {}
  const onlyLeader = leaders.previous === undefined ? leaders.newest : undefined
  const writeError = system.writeError?.()
  return {
    // Open ops may still end.
    history: isSimulated ? [...(history?.events ?? [])] : (history?.events ?? []),
    ...(history && { responses: history.responses }),
    events,
    evidence: parts?.schedule.evidence() ?? [],
    ...(parts && { begunScenarios: parts.schedule.begunScenarios, sightings: parts.schedule.sightings() }),
    ...(parts?.baseline && { baseline: parts.baseline }),
    recovery: noted.recovery,
    ...(checked.length > 0 && { livenessResults: checked }),
    nodes: noted.nodes,
    unread: parts?.finalReads.unread ?? [],
    ...(noted.isRecoveryUndecided && { recovery: undefined, unread: [], isRecoveryUndecided: true }),
    // The error of a failed start already describes its crashes.
    crashes: startError ? [] : crashesIn(events, { mayExitIfRemoved: kind.isBlackBox }),
    harness: noted.harness,
    ...(startError && { startError }),
    ...(writeError && { writeError }),
    ...(repeats?.repetitions && { repetitions: repeats.repetitions }),
    ...(payloads && { payloads: payloads.facts }),
    ...(traffic && { traffic }),
    ...(system.messageCounts?.()?.betweenNodes === 0 && { hasSilentNodes: true }),
    isInterrupted: noted.isInterrupted,
    ...(noted.openWaitMs ? { openWaitMs: noted.openWaitMs } : {}),
    ...(parts?.timeLimits.isHurried && { isHurried: true }),
    ...(shortened && { shortened }),
    ...(onlyLeader === undefined ? {} : { onlyLeader }),
    ...(frozen && { frozen }),
  }
}

/** Requests the status of all members. `done` receives those that have responded, sorted by node. */
export function requestStatuses(system: System, done: (statuses: readonly NodeStatus[]) => void): void {
  if (system.status === undefined) return done([])
  const statuses: NodeStatus[] = []
  const members = membersOf(system)
  let open = members.length
  for (const node of members) {
    system.status(node, statusTimeoutMs, (status) => {
      if (status) statuses.push(status)
      open--
      if (open === 0) done(statuses.sort((a, b) => (a.node < b.node ? -1 : 1)))
    })
  }
}

/** Counts the messages that the system has carried since `before`, for the ops of this history. */
export function trafficSince(
  before: MessageCounts | undefined,
  system: System,
  history: readonly HistoryEvent[],
): Traffic | undefined {
  const now = system.messageCounts?.()
  if (before === undefined || now === undefined) return undefined
  const betweenNodes = now.betweenNodes - before.betweenNodes
  const withServices = now.withServices - before.withServices
  const ops = history.filter(({ type }) => type === 'invoke').length
  return ops === 0 ? undefined : { betweenNodes, withServices, ops, perOp: (betweenNodes + withServices) / ops }
}
