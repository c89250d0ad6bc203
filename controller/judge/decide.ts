/** Checks the history of a run for the guarantee of its workload. A run and `check RUN` both decide here. */
import type { CheckOptions } from 'porcupine-ts'
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { isModelName, type KvModel, modelNamed } from 'porcupine-ts/models'
import { UsageError } from '../../cluster/usage.ts'
import { shownOperation } from '../../results/store/operations.ts'
import type { Anomaly } from '../../results/store/outcome.ts'
import { countsOf } from '../../results/store/statistics.ts'
import { type Finding, opOf, type Violation } from '../../workloads/checking/op.ts'
import { type Guarantee, keyValueModelOf, violationOf } from '../../workloads/definition/guarantee.ts'
import { WorkloadError } from '../../workloads/definition/guard.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { decideKeyValue, type Verdict } from './key-value.ts'

export interface RunHistory {
  readonly events: readonly HistoryEvent[]
  /** The operations of these events. */
  readonly recorded: readonly Matched[]
  /** The final reads are missing, so only a model of the checker can be checked. */
  readonly isInterrupted: boolean
}

/** A violation shows at most this many operations. */
const maxShown = 50

/** `limits` apply to the model of a key-value store. */
export function decide(guarantee: Guarantee, history: RunHistory, limits?: CheckOptions): Verdict {
  const { model, ...own } = guarantee
  if (model === undefined || model.adapt || !isModelName(model.name)) return decideByOperations(guarantee, history)
  const verdict = decideKeyValue(model.name, history.events, limits, history.recorded)
  return verdict.verdict === 'valid' && own.check ? decideByOperations(own, history) : verdict
}

/** Returns the model that a session checks its history against during the run. */
export function watchedModel(workload: Workload): KvModel {
  const name = keyValueModelOf(workload)
  if (name !== undefined) return modelNamed(name)
  throw new UsageError({
    given: `--fail-fast with the workload '${workload.name}'`,
    expected: 'a workload for a key-value store, which shows anomalies during the run',
    type: 'the command without --fail-fast',
  })
}

function decideByOperations(guarantee: Guarantee, { isInterrupted, recorded }: RunHistory): Verdict {
  const startMs = performance.now()
  const counts = countsOf(recorded)
  const spent = () => ({ counts, checker: { configurations: 0, ms: performance.now() - startMs, partitions: 1 } })
  const { check, ...byModel } = guarantee
  let found: Finding
  try {
    found = violationOf(isInterrupted ? byModel : guarantee, recorded.map(opOf))
  } catch (error) {
    if (!(error instanceof WorkloadError)) throw error
    // Not `unchecked`: the history is complete, so `check RUN` can try a corrected workload on it.
    return { ...spent(), verdict: 'unknown', problem: error.message }
  }
  if (typeof found === 'object')
    return { ...spent(), verdict: 'illegal', anomaly: anomalyOf(found, guarantee, recorded) }
  if (isInterrupted && check) return { ...spent(), verdict: 'unchecked' }
  if (found === undefined) return { ...spent(), verdict: 'valid' }
  const reason = found.slice('undecided: '.length)
  return { ...spent(), verdict: 'unknown', ...(reason !== '' && { reason }) }
}

function anomalyOf(violation: Violation, { text }: Guarantee, recorded: readonly Matched[]): Anomaly {
  const { arrows, confirmed = false, kind, operations } = violation
  const indexes = (arrows ? operations : operations.slice(0, maxShown)).map(({ index }) => index)
  const wanted = new Set(indexes)
  const byIndex = new Map(
    recorded.filter(({ invocation }) => wanted.has(invocation.index)).map((op) => [op.invocation.index, op]),
  )
  const core = indexes.flatMap((index) => byIndex.get(index) ?? []).map(shownOperation)
  return {
    key: core[0]?.key ?? '',
    sentence: violation.text,
    class: kind,
    core,
    guarantee: text,
    ...(arrows && { arrows }),
    confirmed,
  }
}
