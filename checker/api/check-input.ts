/** Pairs a recorded history with a model: reads its operations for that model, and explains illegal ones. */

import { isFields, type Json } from '../base/data/json.ts'
import type { Focus } from '../base/focus.ts'
import type { History, HistoryEvent } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import {
  decodedOperations,
  HistoryError,
  inRealTime,
  matched,
  pairs,
  type RecordedOperation,
  readValue,
} from '../base/history/pairs.ts'
import type { Model } from '../base/model.ts'
import { ModelError } from '../base/model-error.ts'
import type { IsolationLevel, LogRules } from '../base/object-model.ts'
import { type Codec, type CoreExplanation, checksRules, type RecordedOp, UnreadableOp } from '../base/object-model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import type { PartitionResult } from '../base/result.ts'
import { writtenValue } from '../engines/register/kv-facts.ts'
import { rules } from '../engines/transactions/spec/levels.ts'
import { type WeakerConsistency, weakerConsistency } from '../explain/consistency.ts'
import { explain, explainResponse } from '../explain/explain.ts'
import { actionOf, ignoring, nameOf, onNode } from '../explain/key-facts.ts'
import { asInstants, lacksInvocations, noInvocations, withInvocations } from '../formats/events/completions.ts'
import { eventFor, modelsKnowing } from '../formats/events/functions.ts'
import { expandDrains } from '../formats/events/order.ts'
import { Unchecked } from '../formats/events/unchecked.ts'
import { isModelName, isObjectName, modelNamed, objects, withInitial } from '../models/index.ts'
import { UnknownModel } from './option-error.ts'
import { addDroppedFields, withOpenRefusals } from './unchecked-outputs.ts'

export interface CheckInput<S, I, O, Op extends Operation<I, O>> {
  readonly name: string
  readonly model: Model<S, I, O>
  readonly operations: readonly Op[]
  /** The events that the operations were read from. */
  readonly events?: readonly HistoryEvent[]
  /** The operations that failed, without outputs. `isWanted` selects them by their completions. */
  failed?(isWanted?: (completion: HistoryEvent) => boolean): readonly Op[]
  /** Without it, sentences about other operations than those of `explain` use `Model.describeOperation`. */
  readonly wording?: Wording<Op>
  /** Explains an illegal core, if the model can; `at` formats a time for the text. */
  explain?(
    core: readonly Op[],
    partition: PartitionResult<Op>,
    at: (time: number) => string,
  ): CoreExplanation<Op> | undefined
  /** Adds the parts of the recorded outputs that the model does not check. */
  addUnchecked?(unchecked: Unchecked): void
  /** What else is worth knowing about a valid history. */
  remark?(partitions?: readonly PartitionResult<Op>[]): string | undefined
  /** Finds an anomaly with a name among these operations of the partition, if the model has such names. */
  anomaly?(
    among: readonly Op[],
    partition: PartitionResult<Op>,
    at: (time: number) => string,
  ): CoreExplanation<Op> | undefined
  /** Finds an anomaly with a name that this operation is part of. `history` has all operations of its key. */
  anomalyAt?(operation: Op, history: readonly Op[]): CoreExplanation<Op> | undefined
  /** Which weaker kinds of consistency an illegal partition still has. */
  weaker?(operations: readonly Op[]): WeakerConsistency | undefined
}

export interface Wording<Op> {
  /** What an operation did: `c3 read k7=2 on n1 at 12.481 s`. */
  did(operation: Op, at: (time: number) => string): string
  /** The focus on a response that lacks the effect of a change. */
  missing(wrong: Op, change: Op): Focus<Op>
  /** The focus on a response that shows the effect of a refused change. */
  showing(wrong: Op, change: Op): Focus<Op>
  /** Whether a response says only which value was not there, as a compare-and-set that did not match may. */
  showsNoValue(operation: Op): boolean
}

const kvWording: Wording<RecordedOperation> = {
  did: (each, at) =>
    `${nameOf(each)} ${actionOf(each, each.input.key ?? 'the register')}${onNode(each)} ${at(each.return)}`,
  missing: (wrong, source) => ({ ...ignoring(wrong, { ...source, output: source.output ?? {} }), source }),
  showing(wrong, source) {
    const { input } = source
    const value = input.f === 'append' ? input.value : (writtenValue({ input, output: undefined }) ?? null)
    return { wrong, flaw: 'unexpected', value, source }
  },
  showsNoValue: ({ output }) => output?.swapped === false && output.found === undefined,
}

/** A history of a key-value store. Throws a `HistoryError` if events contradict each other or do not fit the model. */
export function kvCheckInput(
  name: string,
  initial: KvValue,
  events: readonly HistoryEvent[],
  isInitialAssumed = false,
) {
  const each = modelNamed(name)
  refuseOtherFunctions(name, each.functions, events)
  const { operations, failed } = pairs(events)
  const model = withInitial(each, initial)
  const explained = (core: typeof operations, { operations: history }: PartitionResult<(typeof operations)[number]>) =>
    explain(core, { history, failed, initial, isInitialAssumed })
  return {
    name,
    model,
    operations,
    events,
    failed(isWanted: (completion: HistoryEvent) => boolean = () => true) {
      const wanted = new Set(events.filter((each) => each.type === 'fail' && isWanted(each)).map(({ index }) => index))
      return failed.filter(({ completedAt = -1 }) => wanted.has(completedAt))
    },
    wording: kvWording,
    addUnchecked: (unchecked: Unchecked) => addDroppedFields(events, operations, unchecked),
    explain: explained,
    anomaly(among: typeof operations, partition: PartitionResult<(typeof operations)[number]>) {
      const found = explained(among, partition)
      return found.kind === 'no order' ? undefined : found
    },
    anomalyAt: (operation: (typeof operations)[number], history: typeof operations) =>
      explainResponse(operation, { history, failed, initial, isInitialAssumed }),
    weaker: (illegal: typeof operations) => weakerConsistency(model, illegal),
  }
}

/** A history with the model that it names, for `check` and `diagnose`. Throws as `kvCheckInput` and `objectCheckInput` do. */
export function checkInputOf(
  { events, model, initial }: History,
  isolation?: IsolationLevel,
  logRules?: LogRules,
): CheckInput<unknown, unknown, unknown, Operation<unknown, unknown>> {
  return isModelName(model)
    ? kvCheckInput(model, initial, events)
    : objectCheckInput(model, undefined, withMisses({ events, model, initial }), isolation, logRules)
}

/** In the logs of Go programs, an absent key reads as `''`, which the reader gives as `initial`. In a cache, that is a miss. */
export function withMisses(
  history: Pick<History, 'events' | 'model'> & { readonly initial?: KvValue | undefined },
): readonly HistoryEvent[] {
  if (history.model !== 'cache' || history.initial !== '') return history.events
  return history.events.map((each) =>
    isFields(each.output) && each.output.value === '' ? { ...each, output: { ...each.output, value: null } } : each,
  )
}

/** A history of another object, such as a queue. Throws an `UnknownModel`, and a `HistoryError` as `kvCheckInput` does. */
export function objectCheckInput(
  name: string,
  initial: KvValue | undefined,
  given: readonly HistoryEvent[],
  isolation?: IsolationLevel,
  logRules: LogRules = {},
): CheckInput<unknown, unknown, unknown, Operation<unknown, unknown>> {
  if (!isObjectName(name)) throw new UnknownModel(name)
  const strict = (initial === undefined ? undefined : objects[name].withInitial?.(initial)) ?? objects[name]
  const isUntimed = lacksInvocations(given)
  if (isUntimed) refuseRealTime(name, isolation)
  const paired = isUntimed ? (name === 'transactions' ? withInvocations : asInstants)(given) : given
  const unread = new Unchecked()
  const named = paired.map((each) => eventFor(strict.functions, each))
  const events = expandDrains(withOpenRefusals(named, unread))
  const failed = (isWanted?: (completion: HistoryEvent) => boolean) => failedIn(events, strict.codec, isWanted)
  const model = (isolation && strict.withIsolation?.(isolation, failed)) ?? strict.withRules?.(logRules) ?? strict
  refuseOtherFunctions(name, model.functions, events)
  /** The invocation of the operation whose output is decoded next. */
  let invocation: RecordedOp | undefined
  const ofProcesses = decodedOperations(events, {
    input(op) {
      invocation = op
      return model.codec.input(op)
    },
    output(input, given) {
      const output = readValue(given)
      const decoded = model.codec.output(input, output)
      const { f = '', value } = invocation ?? {}
      if (decoded === null) unread.addResponse(output, f, value)
      else if (model.codec.unchecked)
        for (const field of model.codec.unchecked(input, decoded, output)) unread.add(field, f)
      return decoded
    },
    failed: model.codec.failed,
  })
  // In a run, which names nodes, each process has a new connection. For transactions, that is a new session.
  const isRun = model.withIsolation !== undefined && events.some(({ node }) => node !== undefined)
  const ofClients = isRun ? ofProcesses : byClient(ofProcesses, events)
  const hasSessions = model.withIsolation !== undefined || model.withRules !== undefined
  const operations = hasSessions ? withPipelining(ofClients) : ofClients
  const explained = (core: typeof operations, of: typeof operations, at: (time: number) => string) => {
    const found = model.explain?.(core, at, { operations: of, failed, isInitialKnown: isRun })
    return typeof found === 'string' ? { text: found } : found
  }
  return {
    name,
    model,
    operations,
    events,
    failed,
    addUnchecked: (unchecked) => unchecked.addAll(unread),
    explain: (core, partition, at) => explained(core, partition.operations, at),
    ...(model.contradiction && {
      anomaly(among, partition, at) {
        const contradiction = model.contradiction?.(among)
        const found = contradiction && explained(contradiction, partition.operations, at)
        return found && { operations: contradiction, ...found }
      },
    }),
    remark(partitions) {
      if (model.remark)
        return partitions?.reduce<string | undefined>(
          (found, each) => found ?? model.remark?.(each.operations),
          undefined,
        )
      if (checksRules(model)) return explained([], partitions?.[0]?.operations ?? operations, String)?.text
      // Without invocations, the history cannot show whether it keeps a stronger level.
      return isolation === undefined || isUntimed ? undefined : explained([], operations, String)?.text
    },
  }
}

/** Throws a `HistoryError` unless the verdict is independent of the times at which operations began. */
function refuseRealTime(model: string, isolation: IsolationLevel = 'strict-serializable'): void {
  if (model === 'bank-total' || (model === 'transactions' && rules[isolation].follows !== 'time')) return
  const weaker = { transactions: '--isolation serializable', bank: '--model bank-total' }[model]
  const advice = weaker === undefined ? '' : `, or pass ${weaker}, which checks less and needs no times`
  throw new HistoryError(`${noInvocations}${advice}`, 0)
}

/** Explanations and sessions go by processes. A reader gives a client several if its operations overlap or time out. */
function byClient<I, O>(
  operations: readonly Operation<I, O>[],
  events: readonly HistoryEvent[],
): readonly Operation<I, O>[] {
  const clients = new Map<number, number>()
  for (const { process, client = process } of events) if (client !== process) clients.set(process, client)
  return operations.map((each) =>
    clients.has(each.process) ? { ...each, process: clients.get(each.process) ?? 0 } : each,
  )
}

/** Marks all operations of each client that began one before the response to another, as a pool of connections does. */
function withPipelining<I, O>(operations: readonly Operation<I, O>[]): readonly Operation<I, O>[] {
  const latest = new Map<number, Operation<I, O>>()
  const pipelined = new Set<number>()
  for (const operation of operations) {
    if (isPending(operation)) continue
    const before = latest.get(operation.process) ?? operation
    const overlaps = before !== operation && operation.call < before.return && before.call < operation.return
    if (overlaps) pipelined.add(operation.process)
    if (operation.return >= before.return) latest.set(operation.process, operation)
  }
  return operations.map((each) => (pipelined.has(each.process) ? { ...each, isPipelined: true } : each))
}

/** The check ignores failed operations, so one that the codec cannot read is left out instead of refused. */
function failedIn<I, O>(
  events: readonly HistoryEvent[],
  codec: Codec<I, O>,
  isWanted: (completion: HistoryEvent) => boolean = () => true,
): readonly Operation<I, O>[] {
  if (!events.some(({ type }) => type === 'fail')) return []
  return matched(inRealTime(events)).flatMap(({ invocation, completion }) => {
    if (completion?.type !== 'fail' || !isWanted(completion)) return []
    const { index: id, process, client, timeUs: call } = invocation
    try {
      return { id, process, client, input: codec.input(invocation), output: undefined, call, return: completion.timeUs }
    } catch (error) {
      if (error instanceof UnreadableOp || error instanceof ModelError) return []
      throw error
    }
  })
}

/** Throws a `HistoryError` if the model lacks a function of the history. The message names models that have them all. */
function refuseOtherFunctions(name: string, known: readonly string[], events: readonly HistoryEvent[]): void {
  const other = events.find(({ type, f }) => type === 'invoke' && !known.includes(f))
  if (other === undefined) return
  const { f, index } = other
  const functions = [...new Set(events.map((event) => event.f))]
  const knowing = modelsKnowing(functions)
  const advice =
    knowing.length > 0
      ? `try --model ${knowing.join(' or --model ')}, or pass --fields f:${f}=FUNCTION if it is another name for one of these`
      : `no included model knows all of ${functions.join(', ')}, so write a model and give its file, as --model ./my-model.ts. If it is another name for one of these, pass --fields f:${f}=FUNCTION, or f:${f}=skip to leave it out`
  throw new HistoryError(`${name} knows ${known.join(', ')}, but not ${JSON.stringify(f)}; ${advice}`, index)
}

/** A model that the user wrote. `codec` converts recorded inputs and outputs; without it they stay as recorded. */
export type CustomModel = Model<unknown, unknown, unknown> & {
  readonly codec?: Codec<unknown, unknown>
  /** Asks for the records unchanged, as its inputs and outputs. Read the history with `keepsRecords`. */
  readonly readsRecords?: boolean
}

/** The name of a model that the user wrote, in a result. */
export const customModelName = 'a model of your own'

/**
 * A history with a model that the user wrote. Throws a `HistoryError` if events contradict each other or do not fit the
 * model, and a `ModelError` if the codec throws.
 */
export function customCheckInput(
  model: CustomModel,
  given: readonly HistoryEvent[],
): CheckInput<unknown, unknown, unknown, Operation<unknown, unknown>> {
  const { codec, readsRecords } = model
  const plain = readsRecords ? unchanged : asRecorded
  const decoder = codec === undefined ? plain : guarded(codec)
  const events = expandDrains(given)
  return {
    name: customModelName,
    model,
    operations: decodedOperations(events, decoder),
    events,
    failed: (isWanted) => failedIn(events, decoder, isWanted),
  }
}

const asRecorded: Codec<unknown, unknown> = {
  input: ({ f, key, value, fields }: RecordedOp & Pick<HistoryEvent, 'fields'>) => ({
    f,
    ...(key === undefined ? {} : { key }),
    ...(value === undefined ? {} : { value }),
    ...fields,
  }),
  output: (_, output: Json) => output,
}

const unchanged: Codec<unknown, unknown> = {
  ...asRecorded,
  input: ({ fields }: RecordedOp & Pick<HistoryEvent, 'fields'>) => fields,
}

/** A user's codec throws an `UnreadableOp` for an operation that it does not know. Any other error is a bug in it. */
function guarded(codec: Codec<unknown, unknown>): Codec<unknown, unknown> {
  const guard = (name: 'input' | 'output', about: () => string, run: () => unknown): unknown => {
    try {
      return run()
    } catch (cause) {
      if (cause instanceof UnreadableOp) throw cause
      const reason = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause)
      const of = { function: `codec.${name}`, operation: undefined }
      throw new ModelError(`the model's codec.${name} of ${about()} threw ${reason}`, of, cause)
    }
  }
  return {
    input: (op: RecordedOp & Pick<HistoryEvent, 'fields'>) =>
      guard(
        'input',
        () => JSON.stringify({ f: op.f, key: op.key, value: op.value }),
        () => codec.input({ ...op.fields, ...op }),
      ),
    output: (input, output) =>
      guard(
        'output',
        () => JSON.stringify(output),
        () => codec.output(input, output),
      ),
  }
}
