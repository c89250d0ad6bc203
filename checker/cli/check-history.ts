/** Checks a history and explains the verdict. */

import type { Anomaly, AnyOperation } from '../api/anomaly.ts'
import { type CustomModel, customModelName } from '../api/check-input.ts'
import { type DescribedOperation, type Diagnosis, describeCore } from '../api/diagnose.ts'
import { type ExamineOptions, type ExamineResult, examine } from '../api/examine.ts'
import { refuseInitial, refuseIsolation, refuseLogRules, refuseOtherKeys } from '../api/option-error.ts'
import { unexaminedNote } from '../api/survey.ts'
import { visualize } from '../api/visualize/index.ts'
import type { History, HistoryEvent } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { HistoryError } from '../base/history/pairs.ts'
import { ModelError, wrapModelErrors } from '../base/model-error.ts'
import type { IsolationLevel, LogRules } from '../base/object-model.ts'
import type { PartitionResult, Verdict } from '../base/result.ts'
import { hasTimes, timeFormatOf } from '../explain/key-facts.ts'
import { adviseUnknown } from '../explain/unknown.ts'
import { aboutFailures } from '../formats/events/left-out.ts'
import { isRefusal, withRefusals } from '../formats/events/normalize.ts'
import { optionFor } from '../formats/recorded/mapping/entries.ts'
import { isModelName, traitsOf } from '../models/index.ts'
import { linesOf, namesByLine, type Place } from './lines.ts'

export interface CheckHistoryOptions extends Pick<ExamineOptions, 'longestExaminedKey'> {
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
  /** These two options limit the check of the whole history. Without them, each batch of keys has the default budget. */
  readonly maxConfigurations?: number | undefined
  readonly timeLimitMs?: number | undefined
  /** Whether to leave out the cause. Finding it often takes longer than the check. */
  readonly isBrief?: boolean
  /** Set this if `page` will not be called. A long history then needs less memory. */
  readonly needsNoPage?: boolean
  /** Called as soon as the history is known to be illegal, before its cause is searched. Not called with `isBrief`. */
  readonly onIllegal?: (checked: Headline) => void
}

/** The facts in the first line of a report. */
export type Headline = Pick<CheckedHistory, 'verdict' | 'model' | 'operations' | 'explored' | 'checkMs'> & {
  readonly partitions: { readonly length: number }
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
  /** Each kind of anomaly that was found. The first is that of `cause`. Absent without a cause. */
  readonly kinds?: readonly CheckedKind[]
  /** If the verdict is unknown: how far the search got, and which option to change. */
  readonly advice: readonly string[]
  readonly notes: readonly string[]
  /** Returns the HTML of a page that shows the history, by default with the verdict of the check. */
  page(title: string, verdict?: Verdict): string
}

/** The cause of an illegal history, as it appears in the JSON output. */
export interface Cause extends Pick<Diagnosis<unknown>, 'kind' | 'text' | 'confirmed' | 'weaker'>, Place {
  readonly key: string | undefined
  /** How much of the history is affected, if that was counted. */
  readonly damage?: string
  readonly core: readonly DescribedOperation[]
  /** Only for a log, whose core proves the anomaly without a search: one anomaly of each further kind. */
  readonly others?: readonly Pick<Cause, 'key' | 'kind' | 'text' | 'core' | keyof Place>[]
}

export interface CheckedKind extends Pick<Cause, 'key' | 'kind' | 'text' | keyof Place> {
  /** `text` without the kind at its start. Absent if `text` does not begin with the kind. */
  readonly description?: string | undefined
  /** How many occurrences were found. `key` and `text` are those of one of them. */
  readonly count: number
  /** The time of the first one as a text: `12.481 s`, or `event 85` in a history without times. */
  readonly first: string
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
  const { model: chosen = history.model } = options
  // `conditional-kv` is any key-value model with the further facts of this history.
  const name = history.model === 'conditional-kv' && isModelName(chosen) ? history.model : chosen
  if (key !== undefined) refuseOtherKeys(history.events, key)
  const modelName = customModel === undefined ? name : customModelName
  refuseInitial(modelName, initial)
  refuseIsolation(modelName, isolation)
  refuseLogRules(modelName, options.logRules)
  if (traitsOf(modelName).hasRules)
    return decided({ ...history, model: name }, { ...options, logRules: { ...options.logRules, key } })
  const ofOneKey = ofKey(history.events, key)
  const events = failedCasObserves ? withRefusals(ofOneKey) : ofOneKey
  const selected = { ...history, model: name, events }
  if (customModel !== undefined) return wrapCustomModelErrors(() => decided(selected, options))
  if (!isModelName(name)) return decided(selected, options)
  const isInitialAssumed = initial === undefined && history.header === undefined && !history.initial
  const checked = decided(selected, { ...options, isInitialAssumed })
  if (checked.verdict !== 'valid' || failedCasObserves || isBrief || !events.some(isRefusal)) return checked
  const strict = checkHistory(history, { ...options, failedCasObserves: true, isBrief: true })
  const note =
    'if a failed compare-and-set proves that the key held another value, this history is illegal: see --failed-cas-observes'
  return strict.verdict === 'illegal' ? { ...checked, notes: [...checked.notes, note] } : checked
}

/** Keeps the events of one key. Completions may leave out their key, so they are found by their process. */
export function ofKey(events: readonly HistoryEvent[], key: string | undefined): readonly HistoryEvent[] {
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

function decided(
  history: History,
  { maxConfigurations, timeLimitMs, ...options }: CheckHistoryOptions & Pick<ExamineOptions, 'isInitialAssumed'>,
): CheckedHistory {
  const limits = {
    ...(maxConfigurations === undefined ? {} : { maxConfigurations }),
    ...(timeLimitMs === undefined ? {} : { timeLimitMs }),
  }
  const asWhole = Object.keys(limits).length > 0 && { batchSize: Number.POSITIVE_INFINITY }
  const onIllegal = ({ input, partitions, ...facts }: ExamineResult) => {
    const operations = partitions.reduce((sum, { size }) => sum + size, 0)
    options.onIllegal?.({ ...facts, model: input.name, operations, partitions })
  }
  const examined = examine(history, {
    ...options,
    ...asWhole,
    limits,
    keepsPartitions: true,
    dropsValidOperations: options.needsNoPage === true && isModelName(history.model),
    onIllegal,
    nameOf: namesByLine(history),
  })
  const { verdict, anomalies, input, explored, checkMs, explainMs } = examined
  const [found] = anomalies
  const partitions = partitionsOf(examined)
  const count = partitions.reduce((sum, { size }) => sum + size, 0)
  const others = traitsOf(input.name).hasRules ? anomalies.slice(1) : undefined
  const undecided = verdict === 'unknown' ? partitions.filter((each) => each.verdict === 'unknown') : []
  const isAnswered = partitions.some(
    ({ operations, size }) =>
      operations.length < size || operations.some(({ return: end }) => end !== Number.POSITIVE_INFINITY),
  )
  const nothing =
    count === 0 ? 'the history has no operations that can be checked' : 'no operation completed, so this proves nothing'
  // A remark about one batch need not hold for the others, unless it is about a key.
  const isWhole = input.operations.length === count || 'remark' in input.model
  const remark = verdict === 'valid' && isWhole && !options.isBrief ? input.remark?.(partitions) : undefined
  const allNotes = [
    history.notes,
    verdict === 'valid' ? examined.notes : [],
    verdict === 'valid' && history.header === undefined ? aboutFailures(history.events) : [],
    found && history.mapping ? aboutPhantom(found) : [],
    isAnswered ? [] : nothing,
    remark ?? [],
    examined.isCutShort ? 'the time limit cut the explanation short; for a full one, raise or omit --time-limit' : [],
    unexaminedNote(examined.unexamined) ?? [],
  ].flat()
  return {
    verdict,
    model: input.name,
    operations: count,
    explored,
    checkMs,
    explainMs,
    partitions: partitions.map(({ key, size, engine, reason, ...each }) => ({
      key,
      verdict: each.verdict,
      operations: size,
      engine,
      reason,
    })),
    cause: found && causeOf(found, others, history),
    ...(found && { kinds: anomalies.map((each) => ({ ...checkedKind(each), ...placeOf(each, history) })) }),
    advice: undecided.map((each) => adviseUnknown(each).text),
    notes: allNotes,
    page(title, shown = verdict) {
      const operations = partitions.flatMap((each) => each.operations)
      const unit = hasTimes(operations) ? { name: 's', size: 1_000_000 } : { name: '', size: 1 }
      const explanation =
        found === undefined ? {} : { kind: found.kind, cause: found.text, diagnosis: found, arrows: found.arrows ?? [] }
      const further = anomalies.slice(1).map(({ text }) => `Also: ${text}`)
      // The page draws the first illegal partition.
      const isNamed = (each: PartitionResult<AnyOperation>) =>
        each.verdict === 'illegal' && each.key === found?.partition.key
      const drawn = partitions.find((each) => each.verdict === 'illegal')
      const ordered =
        drawn === undefined || isNamed(drawn)
          ? partitions
          : [...partitions.filter(isNamed), ...partitions.filter((each) => !isNamed(each))]
      return wrapModelErrors(input.model, operations, (asked) =>
        visualize(
          asked,
          { verdict: shown, partitions: ordered, explored },
          { title, notes: [...allNotes, ...further], unit, ...explanation },
        ),
      )
    },
  }
}

/** A word that nothing wrote may be how the file spells an absent key. */
function aboutPhantom({ kind, focus }: Anomaly): readonly string[] {
  const word = kind === 'phantom' ? focus?.value : undefined
  if (typeof word !== 'string' || !/^[^\d{[]{1,40}$/.test(word)) return []
  return [
    `if ${JSON.stringify(word)} means that nothing was found, pass ${optionFor({ [`status:${word}`]: 'missing' })}`,
  ]
}

/** An anomaly can be on a key that the check had not reached. That key is illegal, too. */
function partitionsOf({ partitions, anomalies }: ExamineResult): readonly PartitionResult<AnyOperation>[] {
  const proven = new Map(
    anomalies.flatMap(({ partition }) => (partition.key === undefined ? [] : [[partition.key, partition]])),
  )
  return partitions.map((each) => {
    const illegal = each.verdict === 'unknown' && each.key !== undefined ? proven.get(each.key) : undefined
    if (illegal === undefined) return each
    // The order that was found may lack early reads, so it is not one of the whole key.
    const { key, operations, size } = each
    const { engine, explored } = illegal
    return { key, verdict: 'illegal', operations, size, engine, explored, linearization: [], blocked: [] }
  })
}

function checkedKind({ input, key, kind, text, description, time, times }: Anomaly): CheckedKind {
  return { key, kind, text, description, count: times.length, first: timeFormatOf(input.operations)(times[0] ?? time) }
}

function placeOf({ mentioned, core, failedIds = [] }: Anomaly, history: History): Place {
  return linesOf([...(mentioned.length > 0 ? mentioned : core), ...failedIds.map((id) => ({ id }))], history)
}

function causeOf(anomaly: Anomaly, others: readonly Anomaly[] | undefined, history: History): Cause {
  const described = (each: Anomaly) => {
    const { key, kind, text, core, input } = each
    return { key, kind, text, core: describeCore(input, core), ...placeOf(each, history) }
  }
  const { confirmed, damage, weaker } = anomaly
  return {
    ...described(anomaly),
    ...(damage !== undefined && { damage }),
    confirmed,
    weaker,
    ...(others && { others: others.map(described) }),
  }
}
