/**
 * The interface of a workload: the ops that clients send, and what the history is checked against. Also how the checker's
 * models judge it.
 */
import { type Arrow, check, checkInputOf, diagnose, type IsolationLevel } from 'porcupine-ts'
import type { HistoryEvent, Json, Matched } from 'porcupine-ts/formats'
import type { Request } from '../cluster/operation.ts'
import type { Random } from '../cluster/random.ts'
import type { OptionSpec } from '../cluster/settings.ts'
import { batchesOf, eventsOf } from './batches.ts'
import type { Generator, WorkloadOptions } from './generator.ts'

/** Returns the value of a number option. */
export function numberOf(options: WorkloadOptions, name: string): number {
  const value = options[name]
  if (typeof value !== 'number') throw new TypeError(`option ${name} is ${value}, not a number`)
  return value
}

/** A guarantee other than linearizability, which a workload can check. */
export interface Guarantee {
  /** Describes the guarantee as a part of a sentence. */
  readonly text: string
  /** Present if the guarantee is a model of the checker. */
  readonly byModel?: ModelOptions
  /** The part of `violation` that this model does not cover. */
  beyondModel?(operations: readonly Matched[]): Violation | undefined
  /** Returns the first violation in a finished history; `undecided` if its limits were reached. */
  violation(operations: readonly Matched[]): Violation | 'undecided' | undefined
}

export interface Violation {
  /** A name for such violations, such as `lost element`. */
  readonly kind: string
  /** Explains the violation in one sentence. */
  readonly text: string
  /** The few operations that show the violation. */
  readonly operations: readonly Matched[]
  /** Why each of these operations must come before another one, by their places. */
  readonly arrows?: readonly Arrow[] | undefined
  /** Whether a plain search without shortcuts also found these operations to violate the guarantee. */
  readonly confirmed?: boolean
}

export interface Workload {
  readonly summary: string
  /** Name of the model in `porcupine-ts/models`, or of the guarantee. */
  readonly model: string
  /** The faults of a run, if most others would have no effect. */
  readonly faults?: readonly string[]
  /** What the history is checked for. Default: linearizability. */
  readonly guarantee?: Guarantee | ((options: WorkloadOptions) => Guarantee)
  readonly options: Readonly<Record<string, OptionSpec>>
  /** The operations that it sends, each with the option that is its weight. `null`: it always sends this operation. */
  readonly weights: Readonly<Partial<Record<Request['f'], string | null>>>
  /** The request that a system must answer after the faults. Default: a change and a read of a separate key. */
  readonly probe?: Request
  /** The ops after the heal must reach each node. Otherwise, one answer for each key is enough. Default: false. */
  readonly readsEveryNode?: boolean
  generator(options: WorkloadOptions, random: Random): Generator
  /**
   * The ops after the heal, such as a read of every key in the history so far. Each retry is a new op. `nodes` is the
   * number of nodes.
   */
  final?(options: WorkloadOptions, random: Random, history: readonly HistoryEvent[], nodes: number): Generator
}

/** The value that an operation returned. */
export function resultOf({ completion }: Pick<Matched, 'completion'>): Json | undefined {
  const output = completion?.output
  return typeof output === 'object' && output !== null && 'value' in output ? output.value : undefined
}

/** The checker has no more time than this for each batch of keys, so that a run ends. */
const timeLimitMs = 60_000

export interface ModelOptions {
  /** The name of a violation for which the checker has no name. */
  readonly kind: string
  readonly isolation?: IsolationLevel
  /** Changes events, where the model knows other answers than a system. */
  readonly adapt?: (event: HistoryEvent) => HistoryEvent
}

/** The guarantee that a history fits one of the checker's models. */
export function modelGuarantee(text: string, model: string, byModel: ModelOptions): Guarantee {
  return { text, byModel, violation: (operations) => violationOf(model, operations, byModel) }
}

/** Judges a history by one of the checker's models of other objects than key-value stores. */
export function violationOf(
  model: string,
  operations: readonly Matched[],
  options: ModelOptions,
): Violation | 'undecided' | undefined {
  let isUndecided = false
  for (const batch of batchesOf(operations)) {
    const found = violationIn(batch, model, options)
    if (typeof found === 'object') return found
    isUndecided ||= found === 'undecided'
  }
  return isUndecided ? 'undecided' : undefined
}

function violationIn(
  operations: readonly Matched[],
  model: string,
  { adapt = (event) => event, isolation, kind }: ModelOptions,
): Violation | 'undecided' | undefined {
  const events = eventsOf(operations).map(adapt)
  const input = checkInputOf({ events, model, initial: null, notes: [] }, isolation)
  const { partitions, verdict } = check(input.model, input.operations, { timeLimitMs })
  if (verdict === 'unknown') return 'undecided'
  const illegal = partitions.find((each) => each.verdict === 'illegal')
  if (illegal === undefined) return undefined
  const found = diagnose(input, illegal)
  const ids = new Set(found.shown.map(({ id }) => id))
  const isShown = ({ invocation }: Matched): boolean => ids.has(invocation.index)
  const { arrows, confirmed, text } = found
  return { kind: found.kind ?? kind, text, operations: operations.filter(isShown), arrows, confirmed }
}
