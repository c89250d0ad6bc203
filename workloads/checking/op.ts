/** An operation with its result, as the checks of workloads see it, and what these checks return. */
import type { Arrow, Focus, IsolationLevel, LogRules } from 'porcupine-ts'
import { type HistoryEvent, type Matched, matched } from 'porcupine-ts/base'
import { outputOf } from '../../cluster/definitions/clients/signatures.ts'
import { resultOf } from '../../cluster/interfaces/operation.ts'
import type { OperationSpecs, ResultOf, ValueOf, WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'

export { damageOf } from 'porcupine-ts'

/** A request of a workload with these operations. */
export type RequestOf<Specs extends OperationSpecs> = {
  readonly [F in keyof Specs & string]: { readonly f: F; readonly key: string; readonly value: ValueOf<Specs[F]> }
}[keyof Specs & string]

/** An operation of a workload with these operations. Tests of `f` and `type` narrow its value and result. */
export type Op<Specs extends OperationSpecs = OperationSpecs> = {
  readonly [F in keyof Specs & string]: Call & { readonly f: F; readonly value: ValueOf<Specs[F]> } & (
      | { readonly type: 'ok'; readonly result: ResultOf<Specs[F]>; readonly error?: undefined }
      /** `fail`: it certainly did not take effect. `info`: it may take effect at any time after its start, or never. */
      | { readonly type: 'fail' | 'info'; readonly result?: undefined; readonly error: string }
    )
}[keyof Specs & string]

interface Call {
  readonly key: string
  /** The number of the client, from 0. Reports call client 3 `c3`. */
  readonly client: number
  /** The node that it was sent to. */
  readonly node: string
  /** Microseconds since the clients began. `endUs` is infinite for an indeterminate op. */
  readonly startUs: number
  readonly endUs: number
  /** The places of its invocation and completion in the history. `a.endIndex < b.index` if `a` ended before `b` began. */
  readonly index: number
  readonly endIndex: number
  /** A client continues as a new process after an indeterminate op. */
  readonly process: number
}

export interface Violation {
  /** A name for such violations, such as `lost element`. Campaigns group failures by it. */
  readonly kind: string
  /** Describes one example of the violation in a few short sentences. Reports put the kind above it, as the title. */
  readonly text: string
  /** If `text` is the kind, a colon and a description: that description. Reports show it below the title. */
  readonly description?: string | undefined
  /** How much of the history is affected, for the title: `3 of 120 elements`. */
  readonly damage?: string | undefined
  /** The few operations that show the violation. `text` replaces the description of one in reports. */
  readonly operations: readonly (Pick<Op, 'index'> & { readonly text?: string | undefined })[]
  /** The wrong one of these operations, and its value. Reports mark it, and follow the value through the nodes. */
  readonly focus?: Focus<Pick<Op, 'index'>> | undefined
  /** The key that it is about. Default: that of the first operation. */
  readonly key?: string | undefined
  /** When violations of this kind occurred, in µs. Default: only this one, at the end of its operations. */
  readonly timesUs?: readonly number[] | undefined
  /** One violation of each further kind. Reports list them below this one. */
  readonly others?: readonly Omit<Violation, 'others' | 'notes'>[] | undefined
  /** Sentences for the notes of the report. */
  readonly notes?: readonly string[] | undefined
  /** Why each of these operations must come before another one, by their places. */
  readonly arrows?: readonly Arrow[] | undefined
  /** Whether a plain search without shortcuts also found these operations to violate the guarantee. */
  readonly confirmed?: boolean
}

/**
 * `undefined`: the history is valid. `undecided`: it does not show whether it is; the reason may follow. `vacuous`: it has
 * nothing to check.
 */
export type WorkloadVerdict = Violation | 'undecided' | `undecided: ${string}` | `vacuous: ${string}` | undefined

/** Decodes the string that a workload's `check` has returned. `undefined` if it has none of the documented forms. */
export function decodeUndecided(returned: string): { reason?: string; isVacuous?: true } | undefined {
  const [tag, ...rest] = returned.split(': ')
  const isVacuous = tag === 'vacuous' && rest.length > 0
  if (tag !== 'undecided' && !isVacuous) return undefined
  const reason = rest.join(': ')
  return { ...(reason !== '' && { reason }), ...(isVacuous && { isVacuous }) }
}

/** What a check knows about the run, besides its operations. */
export interface RunFacts {
  /** The names of the faults in its plan, such as `clock`. Absent if a history is checked without its plan. */
  readonly faults?: readonly string[] | undefined
}

/** A single copy of the object behind one key, which executes one request at a time. */
export interface SequentialModel<
  Specs extends OperationSpecs = OperationSpecs,
  State = unknown,
  Options = WorkloadOptions,
> {
  /** The state of a key before its first operation, as plain data. */
  init(options: Options): State
  /**
   * Returns the next state, and the result if the operation has one. It may change `state`, which is a copy. If the
   * object has a choice, it returns a list of all possibilities.
   */
  step(state: State, request: RequestOf<Specs>, options: Options): Transition<State> | readonly Transition<State>[]
}

export interface Transition<State> {
  readonly state: State
  readonly result?: unknown
}

/** A model of `porcupine-ts`, such as `cas-register` or `counter`. The operations must have the model's names. */
export interface NamedModel {
  readonly name: string
  /** The name of a violation for which the checker has no name. */
  readonly kind?: string
  readonly isolation?: IsolationLevel
  /** What the model `log` demands. */
  readonly logRules?: LogRules
  /** Changes events, where the model knows other results than a system. */
  readonly adapt?: (event: HistoryEvent) => HistoryEvent
}

/** The operations of a history, in the order of their invocations. */
export function opsOf(history: readonly HistoryEvent[]): Op[] {
  return matched(history).map(opOf)
}

export function opOf({ invocation, completion }: Matched): Op {
  const { client = invocation.process, f, index, key = '', node = '', process, timeUs: startUs, value } = invocation
  const end = completion?.type === 'info' ? undefined : completion
  const [endUs, endIndex] = end === undefined ? [Infinity, Infinity] : [end.timeUs, end.index]
  const call = { f, key, value, client, node, startUs, endUs, index, endIndex, process }
  if (end?.type === 'ok') return { ...call, type: 'ok', result: resultOf(end.output) }
  return { ...call, type: end === undefined ? 'info' : 'fail', error: completion?.error ?? 'no response' }
}

/** The events of these operations, in the order of the history. An indeterminate op has no completion. */
export function eventsOfOps(operations: readonly Op[]): HistoryEvent[] {
  const events = operations.flatMap(({ client, f, key, node, process, value, ...op }): HistoryEvent[] => {
    const call = { process, f, key, ...(value !== undefined && { value }), client, node }
    const invocation: HistoryEvent = { ...call, index: op.index, timeUs: op.startUs, type: 'invoke' }
    if (op.type === 'info') return [invocation]
    const end =
      op.type === 'ok' ? { output: op.result === undefined ? {} : outputOf({ f }, op.result) } : { error: op.error }
    return [invocation, { ...call, index: op.endIndex, timeUs: op.endUs, type: op.type, ...end }]
  })
  return events.sort((a, b) => a.index - b.index)
}

/** A time of the history for a sentence: `7.750 s`. It is `NaN` in files that have no times. */
export function seconds(us: number): string {
  return Number.isNaN(us) ? 'an unknown time' : `${(us / 1e6).toFixed(3)} s`
}
