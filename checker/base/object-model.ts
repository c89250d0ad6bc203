/** Types and helpers for the models of objects such as queues and locks, and for reading their recorded operations. */

import type { Json } from './data/json.ts'
import type { Focus } from './focus.ts'
import type { Model, Procedure } from './model.ts'
import type { Operation } from './operation.ts'

/** An item of a collection. `null` is not an item, because it means an answer without an item. */
export type Item = string | number | boolean

/** An operation as it was recorded in a history. */
export interface RecordedOp {
  readonly f: string
  readonly key?: string
  readonly value?: Json
  readonly process: number
  readonly client?: number
  readonly node?: string
}

/**
 * Converts recorded operations to the inputs and outputs of a model. Throws an `UnreadableOp` if that is impossible.
 */
export interface Codec<I, O> {
  input(op: RecordedOp): I
  /** Converts the output of an operation with an answer. An empty answer is `null`. */
  output(input: I, output: Json): O
  /** The fields of a recorded output that `decoded` lacks. By default, all of them if `decoded` is `null`. */
  unchecked?(input: I, decoded: O, output: Json): readonly string[]
  /** The output of operations that failed, for a model that needs them. By default they are left out. */
  readonly failed?: O
}

/** Thrown for an operation or an output that a model does not have. The message says what was expected. */
export class UnreadableOp extends Error {
  constructor(message: string) {
    super(message)
    this.name = 'UnreadableOp'
  }
}

/** No level is stronger than one that follows it. `transactions/spec/levels.ts` says what each one demands. */
export const isolationLevels = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'strong-session-snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-serializable',
  'strong-serializable',
  'strict-serializable',
] as const
export type IsolationLevel = (typeof isolationLevels)[number]

/** What a system promises, where logs differ. */
export interface LogRules {
  /** A write that begins after another one was acknowledged gets a higher position. Default: false. */
  readonly realTimeOrder?: boolean | undefined
  /** A write may be stored several times, as after retries without deduplication. Default: false. */
  readonly allowDuplicates?: boolean | undefined
  /** How long the final polls must have waited for an entry before it counts as unseen. Default: 5,000. */
  readonly unseenAfterMs?: number | undefined
  /** The history ends before its final polls, so an entry can only be skipped, not lost or unseen. Default: false. */
  readonly isUnfinished?: boolean | undefined
  /** Checks only the log of this key. The writes of all keys still decide which polls are final. */
  readonly key?: string | undefined
}

/** Whether a model checks rules, so that no text about an order of its operations applies. */
export function checksRules(model: object): boolean {
  return 'withRules' in model
}

/** Whether a model is one of logs or of transactions. Their own rules say which operation is wrong, and name aborted reads. */
export function hasOwnRules(model: object): boolean {
  return checksRules(model) || 'withIsolation' in model
}

/** A model that can be chosen by name to check a recorded history. */
export interface ObjectModel<S, I, O> extends Model<S, I, O> {
  /** Like `caveats`, but only for the report on a file. */
  remark?(operations: readonly Operation<I, O>[]): string | undefined
  /** Describes the object and its functions in one line. */
  readonly summary: string
  /** The functions of the model. */
  readonly functions: readonly string[]
  readonly codec: Codec<I, O>
  /** A history is only valid with reads that follow all writes. Without them, use the rule `isUnfinished`. */
  readonly needsFinalReads?: boolean
  /** `log` if `LogMonitor` can check its histories while they grow. */
  readonly monitor?: 'log'
  /** What the `extent` of its explanations counts, in the plural. */
  readonly extentUnit?: string
  /** Returns the model with another initial value. Missing if the object has no such value. */
  withInitial?(value: Item | null): ObjectModel<S, I, O>
  /**
   * Returns the model with another isolation level. Missing if the object has no transactions. `failed` returns the
   * operations that did not take effect, whose changes may be read under `read-uncommitted`.
   */
  withIsolation?(level: IsolationLevel, failed?: PartitionContext<I, O>['failed']): ObjectModel<S, I, O>
  /** Returns the model with other rules. Only a log has them; its verdict is not about an order of operations. */
  withRules?(rules: LogRules): ObjectModel<S, I, O>
  /** Finds a few operations that contradict each other even if all others are left out. `explain` describes them. */
  contradiction?(operations: readonly Operation<I, O>[]): readonly Operation<I, O>[] | undefined
  /** Explains in one sentence why a small core is illegal, if possible. `at` formats a time, such as "at 2.5 s". */
  explain?(
    core: readonly Operation<I, O>[],
    at: (time: number) => string,
    context: PartitionContext<I, O>,
  ): string | CoreExplanation<Operation<I, O>> | undefined
}

export interface CoreExplanation<Op> {
  /** The kind of anomaly. */
  readonly kind?: string | undefined
  readonly text: string
  /** `text` without the kind at its start, and without totals. Absent if `text` does not begin with the kind. */
  readonly description?: string | undefined
  /** `text` without the totals at its end. Absent if `text` has no totals. */
  readonly example?: string
  /** The operations that the text mentions, if they may differ from the core. */
  readonly operations?: readonly Op[]
  /** Absent if no single operation is wrong. */
  readonly focus?: Focus<Op> | undefined
  /** Why each of these operations must come before another one, by their places in `operations`. */
  readonly arrows?: readonly Arrow[]
  /** A smaller history, which can be illegal only if the whole one is. It then confirms these operations as the core. */
  readonly proof?: Proof
  /** The key of the anomaly, if the partition has several. */
  readonly key?: string
  /** How many entries of a log, or how many transactions, have this kind of anomaly, of all of them. */
  readonly extent?: { readonly count: number; readonly of: number; readonly isLowerBound?: boolean }
  /** One anomaly of each further kind in the partition. */
  readonly others?: readonly CoreExplanation<Op>[]
  /** The ids of the failed operations that the text mentions, unless they are in `operations`. */
  readonly failedIds?: readonly number[]
}

/** One operation must come before another one, because of what the text says. */
export interface Arrow {
  readonly from: number
  readonly to: number
  readonly text: string
}

export interface Proof {
  readonly model: Model<unknown, unknown, unknown>
  readonly operations: readonly Operation<unknown, unknown>[]
}

export interface PartitionContext<I, O> {
  /** The operations of the illegal partition. */
  readonly operations: readonly Operation<I, O>[]
  /** Returns the operations of the history that did not take effect. */
  failed(): readonly Pick<Operation<I, O>, 'id' | 'input'>[]
  /** Whether the object certainly began with its initial value, as in a run of faultline. Default: false. */
  readonly isInitialKnown?: boolean
}

/** The key of an operation as a field of an input. Histories of a single object have no keys. */
export function keyOf({ key }: RecordedOp): { readonly key?: string } {
  return key === undefined ? {} : { key }
}

export function isItem(value: Json | undefined): value is Item {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}

export function throwUnexpected(wanted: string, f: string, given: Json | undefined): never {
  throw new UnreadableOp(`${f} needs ${wanted}, not ${JSON.stringify(given) ?? 'nothing'}`)
}

export function throwUnknownFunction(f: string, known: readonly string[]): never {
  throw new UnreadableOp(`the model knows ${known.join(', ')}, but not ${JSON.stringify(f)}`)
}

/** The function and the key of an operation, such as `read k`. */
export function callText({ f, key }: { readonly f: string; readonly key?: string }): string {
  return key === undefined ? f : `${f} ${key}`
}

/** The output as text; ` -> ?` if it is unknown. */
export function answerText(output: Json | undefined): string {
  return ` -> ${output === undefined ? '?' : JSON.stringify(output)}`
}

/**
 * Limits a procedure to models with this step and with a supported initial state, because the procedure only works for
 * these.
 */
export function onlyFor<S, I, O>(
  step: Model<S, I, O>['step'],
  isSupported: (state: S) => boolean,
  { name, decide }: Procedure<S, I, O>,
): Procedure<S, I, O> {
  return {
    name,
    decide: (model, operations, limits) =>
      model.step === step && isSupported(model.init()) ? decide(model, operations, limits) : undefined,
  }
}
