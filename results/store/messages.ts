/** The messages between nodes that a failing run stores, and the moments at which it went wrong. */
import { crashesIn } from '../../cluster/interfaces/crashes.ts'
import type { NodeMessage } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { isFields } from './fields.ts'
import { isDeathOutcome, type Outcome } from './outcome.ts'

/** Its times are on the history's clock. */
export type StoredMessage = NodeMessage

export interface Failure {
  readonly timeUs: number
  readonly what: string
  /** The time in which a value was lost. */
  readonly period?: { readonly fromUs: number; readonly toUs: number }
}

/**
 * The moment of a run's failure. For an anomaly this is its last answer, for a crash the death of the node, and for a
 * data race its report. In all other cases it is the end of the run.
 */
export function failureOf(outcome: Outcome | undefined, events: readonly SystemEvent[], endUs: number): Failure {
  const answers = (outcome?.anomaly?.core ?? []).map(({ callUs, returnUs = callUs }) => returnUs)
  if (answers.length > 0) return { timeUs: Math.max(...answers), what: 'the last response of the anomaly arrived' }
  const death = crashesIn(events)[0] ?? crashesIn(events, { mayExitIfRemoved: false })[0]
  if (isDeathOutcome(outcome?.outcome) && death !== undefined)
    return { timeUs: death.timeUs, what: `${death.node} ${death.cause === 'runaway' ? 'was stopped' : 'crashed'}` }
  const raceUs =
    outcome?.outcome === 'data-race'
      ? outcome.problems.find(({ cause }) => cause === outcome.cause)?.timesUs[0]
      : undefined
  if (raceUs !== undefined) return { timeUs: raceUs, what: 'the data race was reported' }
  return { timeUs: endUs, what: 'the run ended' }
}

/**
 * The moment around which a report shows messages, logs and nodes: when it first went wrong, as far as that is known.
 * Clients may notice it much later.
 */
export function brokeAt(outcome: Outcome | undefined, events: readonly SystemEvent[], endUs: number): Failure {
  const { invariant, explained } = outcome ?? {}
  const inside = invariant && { timeUs: invariant.timeUs, what: `${invariant.node} broke an invariant` }
  const known = [inside ?? [], explained ?? [], failureOf(outcome, events, endUs)].flat()
  const earliest = known.reduce((first, each) => (each.timeUs < first.timeUs ? each : first))
  return { ...earliest, ...(explained?.period && { period: explained.period }) }
}

/** The moments whose messages a reader of the report will look for. */
export function failureTimes(outcome: Outcome, events: readonly SystemEvent[], endUs: number): number[] {
  const { invariant, explained, anomaly } = outcome
  const { fromUs, toUs } = explained?.period ?? {}
  const calls = (anomaly?.core ?? []).slice(0, 12).map(({ callUs }) => callUs)
  const times = [invariant?.timeUs, explained?.timeUs, fromUs, toUs, failureOf(outcome, events, endUs).timeUs, ...calls]
  return times.filter((timeUs) => timeUs !== undefined)
}

export function isStoredMessage(value: unknown): value is StoredMessage {
  if (typeof value !== 'object' || value === null) return false
  const { sentUs, receivedUs, lost, from, to, type, term, text }: Partial<Record<keyof StoredMessage, unknown>> = value
  const { id, requestId, status, duplicatesUs = [], path }: Partial<Record<keyof StoredMessage, unknown>> = value
  return (
    (!('raft' in value) || isRaftFacts(value.raft)) &&
    (!('stack' in value) || (Array.isArray(value.stack) && value.stack.every(isFields))) &&
    Array.isArray(duplicatesUs) &&
    [sentUs, ...duplicatesUs, ...[term, receivedUs, id, requestId, status].map((each) => each ?? 0)].every(
      Number.isFinite,
    ) &&
    [from, to, type, text, lost ?? '', path ?? ''].every((each) => typeof each === 'string')
  )
}

function isRaftFacts(value: unknown): boolean {
  if (!isFields(value)) return false
  const { kind, index = 0, logTerm = 0, commit = 0, entries = [] } = value
  const areRuns = Array.isArray(entries) && entries.every((run) => Array.isArray(run) && run.length === 2)
  return typeof kind === 'string' && areRuns && [index, logTerm, commit, ...entries.flat()].every(Number.isSafeInteger)
}
