/** Checks the history of a run for the guarantee of its workload. The checker's `checkLiveness` decides its models. */
import { appendDamage, type CheckOptions, lostAppends, mapFocus } from 'porcupine-ts'
import { HistoryError, type HistoryEvent, type Matched } from 'porcupine-ts/base'
import { isModelName, traitsOf } from 'porcupine-ts/models'
import { countsOf } from '../../../results/store/counts.ts'
import { anomalyFailure } from '../../../results/store/failure.ts'
import { shownOperation } from '../../../results/store/operations.ts'
import type { Anomaly } from '../../../results/store/outcome.ts'
import {
  decodeUndecided,
  type NamedModel,
  opOf,
  type Violation,
  type WorkloadVerdict,
} from '../../../workloads/checking/op.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'
import { type Guarantee, violationOf } from '../../../workloads/definition/guarantee.ts'
import { WorkloadError } from '../../../workloads/definition/guard.ts'
import { decideKeyValue, type Verdict } from './key-value.ts'

export interface RunHistory {
  readonly events: readonly HistoryEvent[]
  /** The operations of these events. */
  readonly recorded: readonly Matched[]
  /** The final reads are missing, so only a model of the checker can be checked. */
  readonly isInterrupted: boolean
  readonly responses?: Responses | undefined
}

/** A violation shows at most this many operations. */
const maxShown = 50

/** `limits` apply to the model of a key-value store. */
export function decide(guarantee: Guarantee, history: RunHistory, limits?: CheckOptions): Verdict {
  const { model, ...own } = guarantee
  if (model === undefined || model.adapt || !isModelName(model.name)) return decideByOperations(guarantee, history)
  const verdict = decideKeyValue(model.name, history.events, limits, history.recorded, history.responses)
  return verdict.verdict === 'valid' && own.check ? decideByOperations(own, history) : verdict
}

/** The model for a run that ended before its final reads. */
export function unfinished(model: NamedModel): NamedModel {
  return traitsOf(model.name).needsFinalReads
    ? { ...model, logRules: { ...model.logRules, isUnfinished: true } }
    : model
}

function decideByOperations(guarantee: Guarantee, { isInterrupted, recorded }: RunHistory): Verdict {
  const startMs = performance.now()
  const counts = countsOf(recorded)
  const spent = () => ({ counts, checker: { configurations: 0, ms: performance.now() - startMs, partitions: 1 } })
  const { check, model, text } = guarantee
  const byModel = { text, ...(model && { model: unfinished(model) }) }
  let found: WorkloadVerdict
  try {
    found = violationOf(isInterrupted ? byModel : guarantee, recorded.map(opOf))
  } catch (error) {
    if (error instanceof HistoryError)
      return { ...spent(), verdict: 'unknown', problem: `the model cannot read the history: ${error.message}` }
    if (!(error instanceof WorkloadError)) throw error
    // Not `unchecked`: the history is complete, so `check RUN` can try a corrected workload on it.
    return { ...spent(), verdict: 'unknown', problem: error.message }
  }
  if (typeof found === 'object') {
    const { notes, others = [] } = found
    const failures = [found, ...others].map((each) =>
      anomalyFailure(anomalyOf(each, guarantee, recorded), each.timesUs),
    )
    return { ...spent(), verdict: 'illegal', failures, ...(notes && { notes }) }
  }
  // Without its final reads, such a history shows only that no rule is broken so far.
  if (isInterrupted && (check || (model && traitsOf(model.name).needsFinalReads)))
    return { ...spent(), verdict: 'unchecked' }
  if (found === undefined) return { ...spent(), verdict: 'valid' }
  return { ...spent(), verdict: 'unknown', ...decodeUndecided(found) }
}

function anomalyOf(violation: Violation, { text }: Guarantee, recorded: readonly Matched[]): Anomaly {
  const {
    arrows,
    confirmed,
    description,
    kind,
    operations,
    damage = appendDamage(lostAppends(recorded), kind),
  } = violation
  const shown = arrows ? operations : operations.slice(0, maxShown)
  const wanted = new Set(shown.map(({ index }) => index))
  const byIndex = new Map(
    recorded.filter(({ invocation }) => wanted.has(invocation.index)).map((op) => [op.invocation.index, op]),
  )
  const core = shown.flatMap(({ index, text: described }) => {
    const op = byIndex.get(index)
    return op === undefined ? [] : { ...shownOperation(op), ...(described !== undefined && { text: described }) }
  })
  const places = new Map(shown.map(({ index }, place) => [index, place]))
  const focus = mapFocus(violation.focus ?? undefined, ({ index }) => places.get(index))
  return {
    key: violation.key ?? core[0]?.key ?? '',
    sentence: violation.text,
    // A workload may have replaced the text or the kind that it got from a model.
    ...(description && violation.text === `${kind}: ${description}` && { description }),
    class: kind,
    ...(damage && { damage }),
    core,
    ...(focus && { focus }),
    guarantee: text,
    ...(arrows && { arrows }),
    confirmed: confirmed ?? false,
  }
}
