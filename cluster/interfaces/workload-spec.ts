/** What the clients of a system need to know about the workload of a run. `workloads/definition/workload.ts` has the rest. */
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { Json, Request } from './operation.ts'

/** All options of a workload by name. Defaults are filled in, and types were checked against the workload's `options`. */
export type WorkloadOptions = Readonly<Record<string, number | string | boolean>>

export interface WorkloadSpec {
  readonly name: string
  /** The operations that it sends, by name. */
  readonly operations: OperationSpecs
  /**
   * Requests that are sent before the run, to find mistakes in a definition. They are not recorded, so they must not
   * change what the checker expects. `key` is not used otherwise, and `operations` are those that the system has. `values`
   * are two numbers that no other request sends.
   */
  trial?(key: string, operations: readonly string[], values?: readonly [number, number]): TrialSteps
  /**
   * Requests that are not recorded either. They show whether a client retries, and which nodes serve requests. `number`
   * makes the value of a change unique. It is 0 before the run, when a system with a single object may be changed.
   */
  scratch?(key: string, number: number): Scratch
}

export type OperationSpecs = Readonly<Record<string, OperationSpec>>

export interface OperationSpec {
  /** The type of its `value`: a schema of zod, valibot or another library with Standard Schema. Default: no value. */
  readonly takes?: Shape
  /** The type of its result. Another result is an anomaly once the operation has worked. Default: the result is not recorded. */
  readonly returns?: Shape
  /** The operation changes nothing, so a timeout is a failure and not indeterminate. Default: false. */
  readonly readOnly?: boolean
  /** The option that turns the operation off if it is 0. Default: a system must have this operation. */
  readonly weight?: string
  /**
   * Its function may return an async iterable of results, called batches. Each request then takes one batch. It needs
   * `readOnly` and `returns`. Default: the function returns one result.
   */
  readonly stream?: StreamSpec
}

export interface StreamSpec {
  /** The result of a request during which no batch arrived, such as `[]`. */
  readonly empty: Json
  /** Returns the value of the request that continues the stream after this batch. Any other request replaces it. */
  next(value: Json | undefined, batch: Json): Json | undefined
}

/** A schema, or a function that converts a value and throws if it is wrong. `undefined` arrives as `null`. */
export type Shape<Type = unknown> = StandardSchemaV1<unknown, Type> | ((given: unknown, request: Request) => Type)

/** Thrown by `returns` for a result that fits another workload. In the trial before a run, it is a usage error. */
export class OtherWorkload extends Error {
  readonly workload: string

  constructor(message: string, { workload }: { readonly workload: string }) {
    super(message)
    this.workload = workload
  }
}

type TypeOf<Given, Absent> = Given extends StandardSchemaV1
  ? StandardSchemaV1.InferOutput<Given>
  : Given extends (...given: never[]) => infer Type
    ? Type
    : Absent

/** The `value` of an operation's requests. */
export type ValueOf<Spec> = Spec extends { readonly takes: infer Given }
  ? TypeOf<Given, undefined>
  : OperationSpec extends Spec
    ? Json | undefined
    : undefined

/** The result of an operation, as the history has it. */
export type ResultOf<Spec> = Spec extends { readonly returns: infer Given }
  ? TypeOf<Given, undefined>
  : OperationSpec extends Spec
    ? Json | undefined
    : undefined

/** What the function of a definition must return for an operation. */
export type ReturnedBy<Spec> = Spec extends { readonly stream: object }
  ? RawResultOf<Spec> | AsyncIterable<RawResultOf<Spec>>
  : RawResultOf<Spec>

type RawResultOf<Spec> = Spec extends { readonly returns: infer Given extends StandardSchemaV1 }
  ? null extends StandardSchemaV1.InferInput<Given>
    ? StandardSchemaV1.InferInput<Given> | undefined
    : StandardSchemaV1.InferInput<Given>
  : unknown

/** A step that is a function gets the results of the steps before it, such as the position of an entry. */
export type TrialSteps = readonly (TrialStep | ((results: readonly Json[]) => TrialStep))[]

export interface TrialStep {
  readonly request: Request
  /** The results that it may have; a list must contain one of them. A wrong system may return an old value. */
  readonly expected?: readonly Json[]
  /** Replaces `expected` where the result is not known. The request is repeated for a while until this returns true. */
  accepts?(result: Json | undefined): boolean
  /** The message for another result or a missing one, if other nodes should be tried first. */
  readonly otherwise?: string
}

export interface Scratch {
  /** Each changes the key. The first one that the system has is used. */
  readonly changes: readonly Request[]
  /** Shows these changes, and changes nothing itself. */
  readonly read?: Request
}

/** The change and the read of `WorkloadSpec.scratch` for a system with these operations. */
export function scratchRequests(
  { scratch }: Pick<WorkloadSpec, 'scratch'>,
  operations: readonly string[],
  { key, number }: { readonly key: string; readonly number: number },
): { readonly change: Request | undefined; readonly read: Request | undefined } {
  const { changes = [], read } = scratch?.(key, number) ?? {}
  return { change: changes.find(({ f }) => operations.includes(f)), read }
}

/**
 * The value number `index` of a request that is not recorded. A system may drop a request whose value it has seen, so the
 * run must not send it again. Of each thousand, `uniqueValue` leaves 501 to 1000 to the clients after the first 500.
 */
function spareValue(index: number): number {
  return Math.floor(index / 500) * 1000 + 501 + (index % 500)
}

/** The two values of each attempt of the trial. */
export function trialValues(attempt: number): readonly [number, number] {
  return [spareValue(4 * attempt), spareValue(4 * attempt + 1)]
}

/** The value of each probe. The trial never sends it. */
export function probeValue(number: number): number {
  return spareValue(4 * Math.floor(number / 2) + 2 + (number % 2))
}

/** Returns the converted value. Throws an error that says what was expected. */
export function conform(shape: Shape, given: unknown, request: Request): unknown {
  if (!('~standard' in shape)) return shape(given, request)
  const checked = shape['~standard'].validate(given)
  if (checked instanceof Promise) throw new Error('its schema is asynchronous')
  if (checked.issues === undefined) return checked.value
  const { message, path = [] } = checked.issues[0] ?? { message: 'invalid' }
  const place = path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.')
  throw new Error(place === '' ? message : `${place}: ${message}`)
}

/** Whether a history can store the value without changing it. Fields that are `undefined` count as absent. */
export function isJson(value: unknown): value is Json {
  return isJsonWithin(value, maxDepth)
}

/** A circular value exceeds any depth. */
const maxDepth = 1000

function isJsonWithin(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value)
  if (typeof value !== 'object' || value === null) return value === null || ['string', 'boolean'].includes(typeof value)
  if (depth === 0) return false
  if (Array.isArray(value)) return value.every((each) => isJsonWithin(each, depth - 1))
  const isPlain = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null
  return isPlain && Object.values(value).every((each) => each === undefined || isJsonWithin(each, depth - 1))
}

/** A copy of the value as a stored history has it: with plain objects, and without `-0` or fields that are `undefined`. */
export function asStored(value: Json): Json {
  if (typeof value === 'object') return JSON.parse(JSON.stringify(value))
  return value === 0 ? 0 : value
}
