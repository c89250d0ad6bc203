/** Checks a history and explains the verdict. */

import {
  type CheckInput,
  type CustomModel,
  customCheckInput,
  customModelName,
  kvCheckInput,
  objectCheckInput,
} from '../api/check-input.ts'
import { type DescribedOperation, type Diagnosis, describeCore, diagnose } from '../api/diagnose.ts'
import { refuseInitial, refuseIsolation, refuseLogRules, refuseOtherKeys } from '../api/option-error.ts'
import { type CheckOptions, check } from '../check/check.ts'
import { hasTimes } from '../explain/evidence.ts'
import { adviseUnknown } from '../explain/unknown.ts'
import type { History, HistoryEvent } from '../formats/events/history.ts'
import { isRefusal, withRefusals } from '../formats/events/normalize.ts'
import { HistoryError } from '../formats/events/pairs.ts'
import { ModelError, wrapModelErrors } from '../model-error.ts'
import { isModelName } from '../models/index.ts'
import type { IsolationLevel, LogRules } from '../object-model.ts'
import type { Operation } from '../operation.ts'
import type { KvValue } from '../register/kv-operations.ts'
import type { Verdict } from '../result.ts'
import { visualize } from '../visualize/index.ts'

export interface CheckHistoryOptions {
  /** The name of a model in `models` or `objects`. Default: the model of the history. */
  readonly model?: string | undefined
  /** The user's own model. It replaces the named one. */
  readonly customModel?: CustomModel | undefined
  /** The initial value of every key. Default: the one of the history. */
  readonly initial?: KvValue | undefined
  /** The isolation level that transactions were promised. Default: strict serializability. */
  readonly isolation?: IsolationLevel | undefined
  /** What a log promises. */
  readonly logRules?: LogRules | undefined
  /** Checks only the operations of this key. */
  readonly key?: string | undefined
  /**
   * Whether a failed compare-and-set proves that the key held another value. By default it proves only that nothing was
   * written.
   */
  readonly failedCasObserves?: boolean
  readonly maxConfigurations?: number | undefined
  readonly timeLimitMs?: number | undefined
  /** Whether to leave out the cause. Finding it often takes longer than the check. */
  readonly isBrief?: boolean
}

export interface CheckedHistory {
  readonly verdict: Verdict
  readonly model: string
  readonly operations: number
  readonly explored: number
  /** The duration of the check, without finding the cause. */
  readonly checkMs: number
  /** The duration of finding the cause. */
  readonly explainMs: number
  readonly partitions: readonly CheckedPartition[]
  /** Why the history is illegal; `undefined` for other verdicts. */
  readonly cause: Cause | undefined
  /** If the verdict is unknown: how far the search got, and which option to change. */
  readonly advice: readonly string[]
  readonly notes: readonly string[]
  /** Returns the HTML of a page that shows the history, by default with the verdict of the check. */
  page(title: string, verdict?: Verdict): string
}

/** The cause of an illegal history, as it appears in the JSON output. */
export interface Cause extends Pick<Diagnosis<unknown>, 'kind' | 'text' | 'confirmed' | 'weaker'> {
  readonly key: string | undefined
  readonly core: readonly DescribedOperation[]
  /** Only for a log, whose core proves the anomaly without a search: one anomaly of each further kind. */
  readonly others?: readonly Pick<Cause, 'key' | 'kind' | 'text' | 'core'>[]
}

export interface CheckedPartition {
  readonly key: string | undefined
  readonly verdict: Verdict
  readonly operations: number
  readonly engine: string
  readonly reason: string | undefined
}

/**
 * Throws a `HistoryError` if events do not fit together or do not fit the model, an `OptionError` if the options do not
 * fit the history, an `UnknownModel`, or a `ModelError` if the user's own model fails.
 */
export function checkHistory(history: History, options: CheckHistoryOptions = {}): CheckedHistory {
  const { customModel, initial, isolation, key, failedCasObserves = false, isBrief = false } = options
  const { model: name = history.model } = options
  if (key !== undefined) refuseOtherKeys(history.events, key)
  const modelName = customModel === undefined ? name : customModelName
  refuseInitial(modelName, initial)
  refuseIsolation(modelName, isolation)
  refuseLogRules(modelName, options.logRules)
  if (modelName === 'log') {
    const input = objectCheckInput(name, undefined, history.events, undefined, { ...options.logRules, key })
    return decided(history.notes, input, options)
  }
  const ofOneKey = ofKey(history.events, key)
  const events = failedCasObserves ? withRefusals(ofOneKey) : ofOneKey
  if (customModel !== undefined)
    return wrapCustomModelErrors(() => decided(history.notes, customCheckInput(customModel, events), options))
  if (!isModelName(name)) return decided(history.notes, objectCheckInput(name, initial, events, isolation), options)
  const isAssumed = initial === undefined && history.header === undefined
  const checked = decided(history.notes, kvCheckInput(name, initial ?? history.initial, events, isAssumed), options)
  if (checked.verdict !== 'valid' || failedCasObserves || isBrief || !events.some(isRefusal)) return checked
  const strict = checkHistory(history, { ...options, failedCasObserves: true, isBrief: true })
  const note =
    'if a failed compare-and-set proves that the key held another value, this history is illegal: see --failed-cas-observes'
  return strict.verdict === 'illegal' ? { ...checked, notes: [...checked.notes, note] } : checked
}

/** A history in which no operation succeeded is linearizable, but a command must not report it as a pass. */
export function withSuccessRequired(
  checked: CheckedHistory,
  { events }: History,
  { key, failedCasObserves = false }: CheckHistoryOptions,
): CheckedHistory {
  // The polls of a log can cover several keys, and some checks of workloads ignore the key.
  const selected = checked.model === 'log' ? [] : ofKey(events, key)
  const hasSuccess = (selected.length > 0 ? selected : events).some(
    (event) => event.type === 'ok' || (failedCasObserves && isRefusal(event)),
  )
  if (checked.verdict !== 'valid' || hasSuccess) return checked
  const reason = 'no operation succeeded, so the history proves nothing'
  return {
    ...checked,
    verdict: 'unknown',
    partitions: checked.partitions.map((each) => ({ ...each, verdict: 'unknown', reason })),
    advice: [`Undecided: ${reason}.`],
    page: (title) => checked.page(title, 'unknown'),
  }
}

/** Keeps the events of one key. Completions may leave out their key, so they are found by their process. */
function ofKey(events: readonly HistoryEvent[], key: string | undefined): readonly HistoryEvent[] {
  if (key === undefined) return events
  const open = new Set<number>()
  return events.filter(({ process, type, key: given }) => {
    if (type !== 'invoke') return open.delete(process) || given === key
    if (given === key) open.add(process)
    return given === key
  })
}

/** Runs the check of a user's own model. Unexpected errors are reported as errors of this model. */
function wrapCustomModelErrors(run: () => CheckedHistory): CheckedHistory {
  try {
    return run()
  } catch (cause) {
    if (cause instanceof ModelError || cause instanceof HistoryError || !(cause instanceof Error)) throw cause
    throw new ModelError(`the check by this model failed: ${cause.message}`, {}, cause)
  }
}

function decided<S, I, O, Op extends Operation<I, O>>(
  notes: readonly string[],
  input: CheckInput<S, I, O, Op>,
  { maxConfigurations, timeLimitMs, isBrief = false }: CheckHistoryOptions,
): CheckedHistory {
  const { name, model, operations } = input
  const limits: CheckOptions = {
    ...(maxConfigurations === undefined ? {} : { maxConfigurations }),
    ...(timeLimitMs === undefined ? {} : { timeLimitMs }),
  }
  const start = performance.now()
  const result = check(model, operations, limits)
  const checkedAt = performance.now()
  const { verdict, partitions, explored } = result
  const illegal = isBrief ? undefined : partitions.find((each) => each.verdict === 'illegal')
  const found = illegal && diagnose(input, illegal)
  const explainedAt = performance.now()
  const undecided = verdict === 'unknown' ? partitions.filter((each) => each.verdict === 'unknown') : []
  const isAnswered = operations.some(({ return: end }) => end !== Number.POSITIVE_INFINITY)
  const nothing =
    operations.length === 0
      ? 'the history has no operations that can be checked'
      : 'no operation completed, so this proves nothing'
  const remark = verdict === 'valid' && !isBrief ? input.remark?.(partitions) : undefined
  const allNotes = [...notes, ...(isAnswered ? [] : [nothing]), ...(remark === undefined ? [] : [remark])]
  return {
    verdict,
    model: name,
    operations: operations.length,
    explored,
    checkMs: checkedAt - start,
    explainMs: explainedAt - checkedAt,
    partitions: partitions.map(({ key, size, engine, reason, ...each }) => ({
      key,
      verdict: each.verdict,
      operations: size,
      engine,
      reason,
    })),
    cause: found && causeOf(input, illegal?.key, found),
    advice: undecided.map((each) => adviseUnknown(each).text),
    notes: allNotes,
    page(title, shown = verdict) {
      const unit = hasTimes(operations) ? { name: 's', size: 1_000_000 } : { name: '', size: 1 }
      const explanation =
        found === undefined ? {} : { kind: found.kind, cause: found.text, core: found.core, arrows: found.arrows ?? [] }
      const further = found?.others?.map(({ text }) => `Also: ${text}`) ?? []
      return wrapModelErrors(model, operations, (asked) =>
        visualize(
          asked,
          { ...result, verdict: shown },
          { title, notes: [...allNotes, ...further], unit, ...explanation },
        ),
      )
    },
  }
}

function causeOf<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  partitionKey: string | undefined,
  { key = partitionKey, kind, text, core, confirmed, weaker, others }: Diagnosis<Op>,
): Cause {
  const described = others?.map((each) => {
    return { key: each.key, kind: each.kind, text: each.text, core: describeCore(input, each.operations ?? []) }
  })
  return {
    key,
    kind,
    text,
    core: describeCore(input, core),
    confirmed,
    weaker,
    ...(described && { others: described }),
  }
}
