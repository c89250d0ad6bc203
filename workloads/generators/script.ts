/** Runs a JavaScript generator function as the script of each client, so that an op can depend on earlier results. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Random } from '../../cluster/base/random.ts'
import type { Json } from '../../cluster/interfaces/operation.ts'
import type { OperationSpecs, ValueOf, WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import { type Op, opOf } from '../checking/op.ts'
import { drawKey, drawReadDestination, keyOptions, uniqueValue } from './draw.ts'
import { type Destination, type DrawnOp, type Generator, rate } from './generator.ts'

/** Runs only if the script writes `yield*` before it. */
export type Step<Result> = globalThis.Generator<DrawnOp | { readonly sleepMs: number }, Result, unknown>

export interface ClientContext<Specs extends OperationSpecs = OperationSpecs, Options = WorkloadOptions> {
  /** The number of this client, from 0. */
  readonly client: number
  readonly options: Options
  readonly random: Random
  /** `yield* send.NAME(key, value)` sends an operation, and returns it with its outcome. It never throws. */
  readonly send: {
    readonly [F in keyof Specs & string]: (
      key: string,
      ...more: MoreArguments<ValueOf<Specs[F]>>
    ) => Step<Op<Pick<Specs, F>>>
  }
  /** `yield* sleep(ms)` pauses this client. */
  sleep(ms: number): Step<void>
  /** Draws one of the few keys that all clients use at present. New keys replace them, which keeps checks fast. */
  key(): string
  /** A positive number that no other call returns, to any client. */
  unique(): number
}

/**
 * `at`: the node that the client believes to lead, or any node. Default: the former, but a mix for read-only ops, and
 * the same node as before for an op with a stream.
 */
type MoreArguments<Value> = undefined extends Value
  ? [value?: Value, to?: { readonly at: 'leader' | 'any' }]
  : [value: Value, to?: { readonly at: 'leader' | 'any' }]

export type ClientScript<Specs extends OperationSpecs = OperationSpecs, Options = WorkloadOptions> = (
  context: ClientContext<Specs, Options>,
) => Step<void>

/** A script that returns without an op starts again after this time. */
const idleUs = 10_000
const defaults = Object.fromEntries(Object.entries(keyOptions).map(([name, spec]) => [name, spec.default]))

/** `runStep` calls each step of the script, and may limit its time. */
interface Scripted {
  (options: WorkloadOptions, random: Random, runStep?: <Result>(step: () => Result) => Result): Generator
  readonly isScripted: true
}

export function isScripted(generator: object): generator is Scripted {
  return 'isScripted' in generator
}

export function scripted(script: ClientScript, operations: OperationSpecs): Scripted {
  const generator = (...[options, random, runStep = (step) => step()]: Parameters<Scripted>): Generator => {
    const clients = new Map<number, ScriptedClient>()
    // Unlike other generators it changes, because a running script cannot be copied.
    const self: Generator = {
      next({ client, timeUs }) {
        const running = clients.getOrInsertComputed(
          client,
          () => new ScriptedClient({ client, operations, options, script }, random.fork(`client/${client}`)),
        )
        const next = runStep(() => running.resume(timeUs))
        return typeof next === 'number'
          ? { type: 'pending', untilUs: next, next: self }
          : { type: 'op', op: next, next: self }
      },
      update(event) {
        clients.get(event.client ?? -1)?.observe(event)
        return self
      },
    }
    return rate(Number(options.rate), random.fork('rate'), self)
  }
  return Object.assign(generator, { isScripted: true as const })
}

interface ClientOptions {
  readonly client: number
  readonly script: ClientScript
  readonly operations: OperationSpecs
  readonly options: WorkloadOptions
}

class ScriptedClient {
  readonly #start: () => Step<void>
  #steps: Step<void> | undefined
  #invocation: HistoryEvent | undefined
  #last: Op | undefined
  #sleepsUntilUs = 0
  #sent = 0
  #uniques = 0
  /** A call that lacks its `yield*` so far. */
  #unused: string | undefined

  constructor({ client, operations, options, script }: ClientOptions, random: Random) {
    const drawing = { ...defaults, ...options }
    /** The last destination of each operation with a stream. */
    const streams = new Map<string, Destination>()
    const usualDestination = (f: string): Destination => {
      if (operations[f]?.stream) return streams.get(f) ?? { at: 'any', draw: random.uint32() }
      return operations[f]?.readOnly ? drawReadDestination(random, drawing) : { at: 'leader' }
    }
    const senderOf = (f: string) => (key: string, value?: Json, to?: { readonly at: string }) => {
      const usual = usualDestination(f)
      const destination: Destination =
        to === undefined ? usual : to.at === 'any' ? { at: 'any', draw: random.uint32() } : { at: 'leader' }
      if (operations[f]?.stream) streams.set(f, destination)
      return this.#step<Op>(`send.${f}`, { request: { f, key, ...(value !== undefined && { value }) }, destination })
    }
    const context: ClientContext = {
      client,
      options,
      random,
      send: Object.fromEntries(Object.keys(operations).map((f) => [f, senderOf(f)])),
      sleep: (sleepMs) => this.#step<void>('sleep', { sleepMs }),
      key: () => drawKey(random, this.#sent, drawing),
      unique: () => uniqueValue({ client, count: this.#uniques++ }),
    }
    this.#start = () => script(context)
  }

  /** Returns the next op, or the time until which the client has none. */
  resume(timeUs: number): DrawnOp | number {
    if (timeUs < this.#sleepsUntilUs) return this.#sleepsUntilUs
    const isNew = this.#steps === undefined
    this.#steps ??= this.#start()
    if (typeof this.#steps?.[Symbol.iterator] !== 'function')
      throw new TypeError('write `*client(…) { … }`, without `async`')
    const { done, value } = this.#steps.next(this.#last)
    this.#refuseUnused()
    if (done) {
      this.#steps = undefined
      return isNew ? timeUs + idleUs : this.resume(timeUs)
    }
    if (typeof value !== 'object' || value === null)
      throw new TypeError(`it yielded ${value}; write \`yield* send.NAME(key)\``)
    if (!('sleepMs' in value)) {
      this.#sent++
      return value
    }
    if (!(value.sleepMs >= 0)) throw new TypeError(`sleep(${value.sleepMs}) needs a number of milliseconds`)
    this.#sleepsUntilUs = timeUs + Math.round(value.sleepMs * 1000)
    return this.#sleepsUntilUs
  }

  observe(event: HistoryEvent): void {
    if (event.type === 'invoke') this.#invocation = event
    // A copy, so that the script cannot change the history.
    else if (this.#invocation) this.#last = structuredClone(opOf({ invocation: this.#invocation, completion: event }))
  }

  #step<Result>(call: string, wanted: DrawnOp | { readonly sleepMs: number }): Step<Result> {
    this.#refuseUnused()
    this.#unused = call
    const use = (): void => {
      this.#unused = undefined
    }
    return (function* () {
      use()
      return (yield wanted) as Result // `resume` passes the op that was sent.
    })()
  }

  /** Without this, a forgotten `yield*` would silently leave an operation out. */
  #refuseUnused(): void {
    if (this.#unused !== undefined) throw new TypeError(`${this.#unused}(…) does nothing without \`yield*\` before it`)
  }
}
