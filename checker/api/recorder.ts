/** Records the calls of a test as a history, and asserts that it is linearizable. It depends on no test runner. */

import type { KvInput, KvValue } from '../base/history/kv-operations.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import type { CheckOptions, CheckResult } from '../engines/check/check.ts'
import type { BuiltInModel, InputOf, OutputOf } from '../models/objects.ts'
import { fieldOf, fits, isLiteral, type Signatures, signatureOf, signaturesOf } from '../models/shape.ts'
import { DataValues } from '../models/shape-data.ts'
import { shown } from './inspect.ts'
import { assertRecorded, recordedOperations } from './recorder-assertion.ts'
import type { Call, CallCounts } from './recorder-calls.ts'
import { replyOf } from './recorder-unclear.ts'

export interface RecorderOptions<I> {
  /**
   * Makes the assertion fail if a call is open, timed out, threw or has an unclear result, or if no call showed the state.
   * An error is allowed if `isFailure` or `isExpected` accepts it, and a timeout if `isExpected` does. After a pass,
   * `record` throws, which reveals a client that the test did not await. By default, the result only has notes.
   */
  readonly strict?: boolean | { isExpected(error: unknown, input: I): boolean }
  /**
   * Whether an error proves that its call had no effect, and never will. Such a call is left out of the history. By
   * default, a call that throws or rejects is indeterminate: it may take effect at any later time, or never.
   */
  isFailure?(error: unknown, input: I): boolean
  /**
   * After this time, `record` rejects with a `TimeoutError`. The call is indeterminate, unless its response still
   * arrives before the assertion. The timer is the global `setTimeout`, so it follows fake timers. Default: no limit.
   */
  readonly timeoutMs?: number
}

/** `R` is what a call may resolve to. The functions need no `this`. */
export interface Recorder<I, O, R = unknown, Given = I> {
  /**
   * Calls `run` at once, and records it as an operation with this input. Resolves or rejects as `run` does. Calls with
   * the same `process` have one name in explanations, and form a session of transactions.
   */
  record<T extends R>(input: Given, run: () => T | PromiseLike<T>, options?: { readonly process?: number }): Promise<T>
  /**
   * Throws an error with the explanation unless the history so far is linearizable. Also throws if the verdict is
   * unknown, if the history proves nothing, or if a part of it was not checked. The option `strict` demands more.
   */
  assertLinearizable(options?: CheckOptions): CheckResult<Operation<I, O>> & { readonly calls: CallCounts }
  /**
   * The history so far, for `check`. Its times count the calls and responses. Throws if it is illegal only because of
   * results that may mean a failure.
   */
  operations(): readonly Operation<I, O>[]
}

/** Also allows objects and bigints as the values of registers, queues and stacks. */
type WithData<I> =
  | I
  | (I extends { readonly f: 'write' | 'enqueue' | 'push' }
      ? Omit<I, 'value'> & { readonly value: object | bigint }
      : I extends { readonly f: 'cas' }
        ? Omit<I, 'value'> & { readonly value: readonly [KvValue | object | bigint, KvValue | object | bigint] }
        : never)

/**
 * Returns a recorder for one history.
 *
 * For a built-in model, a call resolves to its plain result: a read to its value or to `undefined` for an absent one, a
 * compare-and-set to a boolean, and a write to nothing. It may also resolve to a whole output of the model.
 *
 * For your own model, the result is the output. `undefined` is recorded as `null`, because `step` takes `undefined` for
 * an unknown output. So the type of the outputs must include `null` if a call resolves to nothing.
 */
export function recorder<M extends BuiltInModel>(
  model: M,
  options?: RecorderOptions<InputOf<M>>,
): Recorder<InputOf<M>, OutputOf<M>, unknown, WithData<InputOf<M>>>
export function recorder<S, I, O, F extends KvInput['f']>(
  model: Model<S, I, O> & { readonly functions: readonly F[] },
  options?: RecorderOptions<I>,
): Recorder<I, O, unknown, WithData<Exclude<I, { readonly f: Exclude<KvInput['f'], F> }>>>
export function recorder<S, I, O>(
  model: Model<S, I, O>,
  options?: RecorderOptions<I>,
  // biome-ignore lint/suspicious/noConfusingVoidType: A call may return nothing.
): Recorder<I, O, O | (null extends O ? void : never)>
export function recorder(
  model: Model<unknown, unknown, unknown>,
  { isFailure, timeoutMs, strict = false }: RecorderOptions<unknown> = {},
): Recorder<unknown, unknown> {
  if (timeoutMs !== undefined && !(timeoutMs >= 0))
    throw new TypeError(`timeoutMs is ${shown(timeoutMs)}, but must be at least 0`)
  if (typeof strict !== 'boolean' && typeof fieldOf(strict, 'isExpected') !== 'function')
    throw new TypeError(`strict is ${shown(strict)}, but must be true, false or { isExpected(error, input) }`)
  const signatures = signaturesOf(model)
  const calls: Call[] = []
  const isExpected = typeof strict === 'object' ? strict.isExpected : undefined
  const recording = { model, calls, isStrict: strict !== false, isExpected }
  let isClosed = false
  let clock = 0
  const written = new DataValues()
  if (signatures !== undefined) written.keep(fieldOf(model.init(), 'value'))
  // `{ value: 1 }` is a whole output, unless such an object was written.
  const isValue = (result: object) => !written.isEmpty && (!('value' in result) || written.has(result))

  async function recorded<T>(call: Call, run: () => T | PromiseLike<T>): Promise<T> {
    let result: T
    try {
      const returned = run()
      // A synchronous call has ended by now, before the calls that follow it in the same turn.
      result = isThenable(returned) ? await returned : returned
    } catch (error) {
      call.end = { time: clock++, error, isFailure: false }
      call.end = { ...call.end, isFailure: isFailure?.(error, call.input) === true }
      throw error
    }
    const output = copyOf(outputOf(signatures, result, call.input, isValue))
    const reply = signatures && replyOf(signatures, call.input, result)
    call.end = { time: clock++, output, isVoid: result === undefined, reply }
    return result
  }

  return {
    record(input, run, { process } = {}) {
      if (isClosed) throw tooLate(input)
      const call: Call = { time: clock++, process, input: copyOf(input) }
      if (typeof run !== 'function')
        throw new TypeError(`record(${shown(input)}) needs a function that makes the call, not ${shown(run)}`)
      calls.push(call)
      if (signatures !== undefined) keepValues(written, call.input)
      const response = recorded(call, run)
      return timeoutMs === undefined || timeoutMs > longestTimerMs ? response : within(timeoutMs, response, call)
    },
    assertLinearizable(options) {
      const result = assertRecorded(recording, options)
      isClosed = recording.isStrict
      return result
    },
    operations: () => recordedOperations(recording),
  }
}

function tooLate(input: unknown): Error {
  return new Error(
    `record(${shown(input)}) was called after the assertion of a strict recorder. Await each client, and assert once at the end`,
  )
}

/** A longer timer would fire at once. */
const longestTimerMs = 2 ** 31 - 1

function within<T>(timeoutMs: number, response: Promise<T>, call: Call): Promise<T> {
  // A test may switch between real and fake timers before the response arrives.
  const clear = clearTimeout
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const message = `${shown(call.input)} had no response after ${timeoutMs} ms`
      call.timeout = Object.assign(new Error(message), { name: 'TimeoutError' })
      reject(call.timeout)
    }, timeoutMs)
    response.finally(() => clear(timer)).then(resolve, reject)
  })
}

/** Never returns `undefined`, which would mean that the output is unknown. */
function outputOf(
  signatures: Signatures | undefined,
  result: unknown,
  input: unknown,
  isValue: (result: object) => boolean,
): unknown {
  const signature = signatures && signatureOf(signatures, input)
  // The assertion refuses an input of the wrong shape.
  return (signature && fits(signature.input, input) ? signature.outputOf(result, input, isValue) : result) ?? null
}

function keepValues(written: DataValues, input: unknown): void {
  const [f, value] = [fieldOf(input, 'f'), fieldOf(input, 'value')]
  for (const each of f === 'cas' && Array.isArray(value) ? value : [value]) if (isLiteral(each)) written.keep(each)
}

function isThenable<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as Partial<PromiseLike<T>> | null | undefined)?.then === 'function'
}

/**
 * Copies data, which the test or the system may change later. Functions and instances of other classes than those below
 * are kept as they are: they may have private state, and a model may compare them by identity.
 */
function copyOf(value: unknown, copies?: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value
  const known = copies ?? new Map<object, unknown>()
  if (known.has(value)) return known.get(value)
  const noted = <T>(copy: T): T => {
    known.set(value, copy)
    return copy
  }
  if (Array.isArray(value) || isLiteral(value)) {
    const copy = noted<object>(Array.isArray(value) ? [...value] : { ...value })
    for (const [name, each] of Object.entries(copy)) Reflect.set(copy, name, copyOf(each, known))
    return copy
  }
  if (value instanceof Map) {
    const copy = noted(new Map())
    for (const [key, each] of value) copy.set(copyOf(key, known), copyOf(each, known))
    return copy
  }
  if (value instanceof Set) {
    const copy = noted(new Set())
    for (const each of value) copy.add(copyOf(each, known))
    return copy
  }
  // A Buffer's own `slice` shares its memory, and `structuredClone` would lose its class.
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value)
  const isCloneable = value instanceof Date || value instanceof ArrayBuffer || ArrayBuffer.isView(value)
  return isCloneable ? structuredClone(value) : value
}
