/** The route from a recorded history to its verdict and its ranked anomalies, for programs and for the command line. */

import type { History, HistoryEvent } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { type Matched, matched } from '../base/history/pairs.ts'
import { hasOwnRules, type IsolationLevel, type LogRules } from '../base/object-model.ts'
import type { PartitionResult, Verdict } from '../base/result.ts'
import { type CheckOptions, unattempted } from '../engines/check/check.ts'
import { deadlineOf } from '../explain/deadline.ts'
import type { NameOf } from '../explain/stuck.ts'
import { eventBatchesOf, opsPerBatch } from '../formats/events/batches.ts'
import { Unchecked } from '../formats/events/unchecked.ts'
import { isModelName, models, traitsOf, withInitial } from '../models/index.ts'
import { type Anomaly, type AnyInput, type AnyOperation, anomaliesOf, type Illegal } from './anomaly.ts'
import { type Refusals, withSuspects } from './blame-suspects.ts'
import { check } from './check.ts'
import { type CustomModel, customCheckInput, kvCheckInput, objectCheckInput, withMisses } from './check-input.ts'
import type { Explaining } from './diagnose.ts'
import { type EasyKeys, settleEasyKeys } from './easy-keys.ts'
import { rankedAnomalies } from './ranking.ts'
import { type Survey, survey, type Unexamined } from './survey.ts'

export interface ExamineOptions extends Pick<Explaining, 'longestExaminedKey'> {
  /** The user's own model. It replaces the named one. */
  readonly customModel?: CustomModel | undefined
  /** The initial value of every key. Default: that of the history for a key-value store, else the model's own. */
  readonly initial?: KvValue | undefined
  /** Whether the initial value of a key-value store is only an assumption. */
  readonly isInitialAssumed?: boolean
  readonly isolation?: IsolationLevel | undefined
  readonly logRules?: LogRules | undefined
  /** The limits of each batch. The explanation as a whole has the same time limit. Default: 20 million configurations, and no time limit. */
  readonly limits?: CheckOptions
  /** How many operations are checked at once, if the model's keys are independent. Default: 100,000. */
  readonly batchSize?: number
  /** Whether to leave out the anomalies. Finding them often takes longer than the check. */
  readonly isBrief?: boolean
  /** Whether to return all partitions. They need about as much memory again as the history. */
  readonly keepsPartitions?: boolean
  /** Whether valid partitions may lack their operations, which saves time and memory in a long history. */
  readonly dropsValidOperations?: boolean
  /** Whether each anomaly lists its other occurrences, so that the caller can choose another example. */
  readonly listsOccurrences?: boolean
  /** The result of `matched` for the events, if the caller has it already. */
  readonly recorded?: readonly Matched[]
  /** Names an operation in a text that the model does not provide. Default: `event` and its id. */
  readonly nameOf?: NameOf | undefined
  /** Facts about the refused operations. They change explanations, and never the verdict. */
  readonly refusals?: Refusals | undefined
  /** Called as soon as the history is known to be illegal, before its anomalies are searched. Not called with `isBrief`. */
  readonly onIllegal?: (examined: ExamineResult) => void
}

export interface ExamineResult {
  readonly verdict: Verdict
  /**
   * The anomaly that names the history comes first. One of each further kind follows. Empty unless
   * the verdict is `illegal`.
   */
  readonly anomalies: readonly Anomaly[]
  /** What a valid verdict does not cover. */
  readonly notes: readonly string[]
  /** Where the search for further anomalies reached its limit. */
  readonly unexamined: Unexamined
  /** Present if the time limit ended the search for the anomalies. */
  readonly isCutShort?: true
  /** The first few undecided partitions. Empty unless the verdict is `unknown`. */
  readonly undecided: readonly PartitionResult<AnyOperation>[]
  /** Empty without `keepsPartitions`. */
  readonly partitions: readonly PartitionResult<AnyOperation>[]
  /** The number of partitions in the batches that were checked. */
  readonly partitionCount: number
  /** The batch that was checked last, with its model. */
  readonly input: AnyInput
  readonly explored: number
  /** The durations of the searches, and of finding the anomalies. */
  readonly checkMs: number
  readonly explainMs: number
}

type Subject = Pick<History, 'events' | 'model'> & Partial<Pick<History, 'initial'>>

const maxConfigurations = 20_000_000
const maxUndecided = 3
const allExamined: Unexamined = { keys: 0, partlyExaminedKeys: 0 }
/** With fewer events, settling the easy keys first saves no time. */
const minEventsToSettle = 10_000

/**
 * Checks a history against its model, and explains it if it is illegal. Throws a `HistoryError` if events do not fit
 * together or do not fit the model, an `UnknownModel`, or a `ModelError` if the user's own model fails.
 */
export function examine(history: Subject, options: ExamineOptions = {}): ExamineResult {
  const limits = { maxConfigurations, ...options.limits }
  const inputOf = (events: readonly HistoryEvent[]) => inputFor({ ...history, events }, options)
  const easyStartMs = performance.now()
  const easy = easyKeysOf(history, options)
  const easyMs = performance.now() - easyStartMs
  const batches = inputsOf({ ...history, events: easy?.rest ?? history.events }, options, inputOf)
  const ofBatches = checkBatches(batches, limits, options, easy)
  const { illegal, validKeys, ...checked } = { ...ofBatches, checkMs: easyMs + ofBatches.checkMs }
  const brief = { ...checked, anomalies: [], unexamined: allExamined, explainMs: 0 }
  if (illegal === undefined || options.isBrief) return brief
  options.onIllegal?.(brief)
  const startMs = performance.now()
  const { refusals, listsOccurrences, longestExaminedKey, nameOf } = options
  const explaining = { limits, deadline: deadlineOf(limits), longestExaminedKey, nameOf, validKeys }
  const { anomalyAt, model, name } = illegal.input
  const ranked = isModelName(name)
    ? rankedAnomalies(illegal, { ...explaining, recorded: options.recorded ?? rankedIn(history.events), inputOf })
    : anomaliesOf(illegal, explaining)
  const hasMore = model.partition === undefined && (anomalyAt !== undefined || checked.partitionCount > 1)
  const {
    anomalies: all,
    unexamined,
    illegalKeys,
  } = hasMore
    ? survey(ranked, batches.length === 1 ? [() => illegal.input] : batches, { ...explaining, listsOccurrences })
    : { anomalies: ranked, unexamined: allExamined, illegalKeys: [] }
  const anomalies = hasOwnRules(model) ? all : withSuspects(all, illegalKeys, { ...explaining, refusals })
  const cut = explaining.deadline.isOver() && ({ isCutShort: true } as const)
  return { ...checked, anomalies, unexamined, ...cut, explainMs: performance.now() - startMs }
}

/** The ranking looks only for lost appends and for nodes that differ. Other histories save the memory of these pairs. */
function rankedIn(events: readonly HistoryEvent[]): readonly Matched[] {
  return events.some(({ f, node }) => f === 'append' || node !== undefined) ? matched(events) : []
}

/** Easy keys get no linearization, and neither their steps nor their time count against a limit. */
function easyKeysOf({ events, model, initial }: Subject, options: ExamineOptions): EasyKeys | undefined {
  const { dropsValidOperations, customModel, limits = {} } = options
  const isAllowed = dropsValidOperations && customModel === undefined && Object.keys(limits).length === 0
  if (!isAllowed || !isModelName(model) || events.length < minEventsToSettle) return undefined
  return settleEasyKeys(withInitial(models[model], options.initial ?? initial ?? null), events)
}

/** The operations of a history, with the model that these options choose. */
export function inputFor(history: Subject, options: ExamineOptions): AnyInput {
  const { events, model } = history
  const { customModel, initial, isInitialAssumed, isolation, logRules } = options
  if (customModel !== undefined) return customCheckInput(customModel, events)
  return isModelName(model)
    ? kvCheckInput(model, initial ?? history.initial ?? null, events, isInitialAssumed)
    : objectCheckInput(model, initial, withMisses(history), isolation, logRules)
}

/** Reads the operations of a batch. */
type Batch = () => AnyInput

function inputsOf(
  { events, model }: Subject,
  { batchSize = opsPerBatch, customModel }: ExamineOptions,
  inputOf: (events: readonly HistoryEvent[]) => AnyInput,
): readonly [Batch, ...Batch[]] {
  const whole = [() => inputOf(events)] as const
  if (events.length <= batchSize || customModel !== undefined || !traitsOf(model).hasIndependentKeys) return whole
  let count = 0
  if (!events.some(({ type }) => type === 'invoke' && ++count > batchSize)) return whole
  // A history whose times decrease is read differently, and a batch might not show that they do.
  const isUnordered = events.some(({ timeUs }, place) => place > 0 && timeUs < (events[place - 1]?.timeUs ?? timeUs))
  if (isUnordered) return whole
  const [first, ...rest] = eventBatchesOf(events, batchSize).map((batch) => () => inputOf(batch))
  return first === undefined || rest.length === 0 ? whole : [first, ...rest]
}

/** Ends at the first illegal partition. */
function checkBatches(
  [first, ...rest]: readonly [Batch, ...Batch[]],
  limits: CheckOptions,
  { keepsPartitions = false, dropsValidOperations = false }: ExamineOptions,
  easy: EasyKeys | undefined,
): Omit<ExamineResult, keyof Survey | 'explainMs'> & {
  readonly illegal?: Illegal
  readonly validKeys: ReadonlySet<string | undefined>
} {
  const settled = easy?.partitions ?? []
  const kept: (readonly PartitionResult<AnyOperation>[])[] = keepsPartitions ? [settled] : []
  const allKept = () => (easy ? kept.flat().sort((a, b) => easy.placeOf(a.key) - easy.placeOf(b.key)) : kept.flat())
  const undecided: PartitionResult<AnyOperation>[] = []
  const spent = {
    explored: 0,
    partitionCount: settled.length,
    checkMs: 0,
    validKeys: new Set(settled.map(({ key }) => key)),
    notes: easy?.notes ?? [],
  }
  const unchecked = new Unchecked()
  for (let batch = first; ;) {
    const input = batch()
    const startMs = performance.now()
    const { partitions, explored, notes = [] } = check(input.model, input.operations, limits)
    spent.checkMs += performance.now() - startMs
    // The notes of further batches would differ only in their examples.
    if (spent.notes.length === 0) spent.notes = notes
    spent.explored += explored
    spent.partitionCount += partitions.length
    for (const { key, verdict } of partitions) if (verdict === 'valid') spent.validKeys.add(key)
    if (keepsPartitions) kept.push(dropsValidOperations && rest.length > 0 ? partitions.map(withoutOrder) : partitions)
    const partition = partitions.find(({ verdict }) => verdict === 'illegal')
    if (partition !== undefined) {
      if (keepsPartitions)
        kept.push(...rest.map((each) => each()).map((left) => unattempted(left.model, left.operations)))
      const illegal = { input, partition }
      return { ...spent, verdict: 'illegal', input, illegal, undecided: [], partitions: allKept() }
    }
    undecided.push(
      ...partitions.filter(({ verdict }) => verdict === 'unknown').slice(0, maxUndecided - undecided.length),
    )
    input.addUnchecked?.(unchecked)
    const next = rest.shift()
    if (next === undefined)
      return {
        ...spent,
        notes: [...spent.notes, ...unchecked.notes()],
        verdict: undecided.length > 0 ? 'unknown' : 'valid',
        input,
        undecided,
        partitions: allKept(),
      }
    batch = next
  }
}

function withoutOrder(partition: PartitionResult<AnyOperation>): PartitionResult<AnyOperation> {
  return partition.verdict === 'valid' ? { ...partition, operations: [], linearization: [] } : partition
}
