/** Checks the history of a key-value store, and converts the result for the outcome of a run. */

import { adviseUnknown, type CheckOptions, type ExamineResult, examine, focusIn, unexaminedNote } from 'porcupine-ts'
import { HistoryError, type HistoryEvent, type Matched } from 'porcupine-ts/base'
import { focusedProof } from 'porcupine-ts/visualize'
import { countsOf } from '../../../results/store/counts.ts'
import { type AnomalyFailure, anomalyFailure } from '../../../results/store/failure.ts'
import { matchedOperations, type ShownOperation, shownOperation } from '../../../results/store/operations.ts'
import type { Anomaly, Outcome } from '../../../results/store/outcome.ts'
import { refusalsOf, runLimits } from '../../../workloads/checking/model.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'

/** The checker's part of an outcome. */
export type Verdict = Pick<Outcome, 'verdict' | 'undecided' | 'checker' | 'counts'> & {
  readonly failures?: readonly AnomalyFailure[]
  /** The reason if the history could not be checked. */
  readonly problem?: string
  /** Why the check of a workload has not decided. */
  readonly reason?: string
  /** The history has nothing to check, for that reason. */
  readonly isVacuous?: boolean
  /** What else the check has to say, such as what it did not examine. */
  readonly notes?: readonly string[]
  /** The other occurrences of a failure, the earliest first. */
  readonly occurrencesOf?: (failure: AnomalyFailure) => readonly Occurrence[]
}

export interface Occurrence {
  readonly timeUs: number
  /** The operations that its sentence mentions. */
  readonly operations: readonly ShownOperation[]
  /** Takes many further checks. */
  diagnose(): Anomaly
}

/** Checks a history against the model with this name. `recorded` are the operations of the same events. */
export function decideKeyValue(
  model: string,
  events: readonly HistoryEvent[],
  limits: CheckOptions = runLimits,
  recorded: readonly Matched[] = matchedOperations(events),
  responses?: Responses,
): Verdict {
  const startMs = performance.now()
  const counts = countsOf(recorded)
  try {
    const { verdict, anomalies, undecided, ...spent } = examine(
      { events, model },
      { limits, recorded, listsOccurrences: true, refusals: refusalsOf(responses) },
    )
    const ms = performance.now() - startMs - spent.explainMs
    const failures = anomalies.map((each) => anomalyFailure(anomalyOf(each, recorded), each.times))
    const note = unexaminedNote(spent.unexamined)
    const occurrencesOf = (failure: AnomalyFailure): Occurrence[] =>
      occurrencesIn(anomalies[failures.indexOf(failure)], recorded)
    return {
      counts,
      verdict,
      checker: { configurations: spent.explored, ms, partitions: spent.partitionCount },
      ...(failures.length > 0 && { failures, occurrencesOf }),
      ...(note !== undefined && { notes: [note] }),
      ...(verdict === 'unknown' && { undecided: undecided.map(adviseUnknown) }),
    }
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error
    const checker = { configurations: 0, ms: 0, partitions: 0 }
    return { counts, checker, verdict: 'unchecked', problem: `the history contradicts itself: ${error.message}` }
  }
}

type Found = ExamineResult['anomalies'][number]

function occurrencesIn(found: Found | undefined, recorded: readonly Matched[]): Occurrence[] {
  const byId = Map.groupBy(recorded, ({ invocation }) => invocation.index)
  return (found?.occurrences ?? []).map(({ time, operations, diagnose }) => ({
    timeUs: time,
    operations: operations.flatMap(({ id }) => byId.get(id) ?? []).map(shownOperation),
    diagnose: () => anomalyOf(diagnose(), recorded),
  }))
}

function anomalyOf(found: Found, recorded: readonly Matched[]): Anomaly {
  const { key = '', kind, text, description, damage, shown, mentioned, confirmed, weaker, input } = found
  const proof = confirmed ? focusedProof(input.model, found) : undefined
  const focus = focusIn(shown, found.focus)
  // In a core, part of a response may have been removed, so the operations are shown as recorded.
  const ids = new Set(shown.map(({ id }) => id))
  const byId = Map.groupBy(
    recorded.filter(({ invocation }) => ids.has(invocation.index)),
    ({ invocation }) => invocation.index,
  )
  return {
    key,
    sentence: text,
    ...(description === undefined ? {} : { description }),
    ...(kind === undefined ? {} : { class: kind }),
    ...(damage === undefined ? {} : { damage }),
    core: shown.flatMap(({ id }) => byId.get(id) ?? []).map(shownOperation),
    mentioned: mentioned.map((operation) => shown.indexOf(operation)),
    ...(focus && { focus }),
    ...(proof === undefined ? {} : { proof }),
    confirmed,
    ...(weaker === undefined ? {} : { weaker }),
  }
}
