/** Turns the operations of a definition into the replies that the tester records. */

import type { Clock } from '../../base/clock.ts'
import { DefinitionError, MalformedResult } from '../../base/definition-error.ts'
import type { Contact, Delivery, Json, Output, Reply, Request, Response } from '../../interfaces/operation.ts'
import type { Connection } from '../../interfaces/system.ts'
import { describeThrown, describeValue } from '../../interfaces/user-code.ts'
import { asStored, conform, isJson, type StreamSpec, type WorkloadSpec } from '../../interfaces/workload-spec.ts'
import { readable } from '../../machine/processes/program-output.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { contactOf, textOf, withContact } from './client-errors.ts'
import { ClientStream, isStream } from './client-stream.ts'
import { RawResponses } from './raw-responses.ts'
import { callOperation, outputOf } from './signatures.ts'
import { looksRefused } from './yaml-advice.ts'

export interface ClientConnectionOptions {
  readonly definition: SystemDefinition
  readonly workload: WorkloadSpec
  readonly node: DefinedNode
  readonly clock: Clock
  /** In the trial before a run, each result of the wrong type is a mistake of the definition. */
  readonly isTrial?: boolean
  /** The definition itself is wrong, for example because a read returned an object. */
  onMistake(what: string, error?: DefinitionError): void
}

interface Progress {
  readonly responses: RawResponses
  /** The operation of the definition was called, so the request may have reached the node. */
  isSent: boolean
  /** The reply was recorded. */
  isOver: boolean
  /** Set while the call waits for a batch of an open stream. It ends the wait. */
  stopWaiting?: (() => void) | undefined
}

/** A request that continues a stream waits at most this long for a batch. The one that opens it waits until its timeout. */
const batchWaitMs = 200

/** The operations that have returned a value of the right type, by the nodes of a cluster. The trial and the run share it. */
const workingOperations = new WeakMap<readonly DefinedNode[], Set<string>>()

/** A connection to one node. Each operation with a stream has its own client, so that the stream blocks no other request. */
export class ClientConnection implements Connection {
  readonly #options: ClientConnectionOptions
  /** By the name of the operation with a stream. All other operations share the channel `undefined`. */
  readonly #channels = new Map<string | undefined, Channel>()
  #isClosed = false

  constructor(options: ClientConnectionOptions) {
    this.#options = options
  }

  call(
    request: Request,
    timeoutMs: number,
    done: (reply: Reply, response?: Response) => void,
    delivery?: Delivery,
  ): void {
    const name = this.#options.workload.operations[request.f]?.stream && request.f
    const channel = this.#channels.getOrInsertComputed(name, () => new Channel(this.#options))
    if (this.#isClosed) channel.close()
    channel.call(request, timeoutMs, done, delivery)
  }

  closeStream(f: string): void {
    this.#channels.get(f)?.closeStream()
  }

  close(): void {
    this.#isClosed = true
    for (const channel of this.#channels.values()) channel.close()
  }
}

/** Opens a client for the first call, and a new one after each call without a clear answer and after each stream. */
class Channel {
  readonly #options: ClientConnectionOptions
  readonly #working: Set<string>
  #client: Promise<unknown> | undefined
  #stream: ClientStream | undefined
  #isClosed = false

  constructor(options: ClientConnectionOptions) {
    this.#options = options
    this.#working = workingOperations.getOrInsert(options.node.all, new Set())
  }

  call(
    request: Request,
    timeoutMs: number,
    done: (reply: Reply, response?: Response) => void,
    delivery?: Delivery,
  ): void {
    let isMalformed = false
    const responses = new RawResponses(this.#options.node, delivery, this.#options)
    const progress: Progress = { responses, isSent: false, isOver: false }
    const end = (reply: Reply, { isSurelyFailed = false } = {}): void => {
      if (progress.isOver) return
      progress.isOver = true
      cancelTimeout()
      const { ids, last, responder: node, sent, texts } = responses
      done(reply, {
        texts,
        ...(ids && { ids }),
        ...(sent && { sent }),
        ...(last && { last }),
        ...(responses.returned !== undefined && { returned: responses.returned }),
        ...(isSurelyFailed && { isSurelyFailed }),
        ...(isMalformed && { isMalformed, ...(node && { node }) }),
      })
    }
    const unclear = (error: string, contact: Contact): void => {
      if (progress.isOver) return // The client may belong to the next call by now.
      this.#drop() // A late answer must not be taken for that to the next request.
      // A read changes nothing, so it does not matter whether it was executed.
      const isReadOnly = this.#options.workload.operations[request.f]?.readOnly === true || responses.isOnlyReading
      end({ type: progress.isSent && !isReadOnly ? 'info' : 'fail', error, contact })
    }
    const cancelTimeout = this.#options.clock.after(timeoutMs * 1000, () =>
      progress.stopWaiting ? progress.stopWaiting() : unclear('time-out', 'timed-out'),
    )
    this.#perform(request, progress).then(
      (output) => end({ type: 'ok', output, ...(responses.responder && { node: responses.responder }) }),
      (error: unknown) => {
        const hasWorked = error instanceof MalformedResult && !this.#options.isTrial && this.#working.has(request.f)
        isMalformed = hasWorked && !looksRefused(responses.last)
        if (error instanceof DefinitionError && !isMalformed)
          this.#options.onMistake(`${error.message}${hasWorked ? refusalAdvice(responses) : ''}`, error)
        // No response of a node can cause this error. Most others, such as a `TypeError`, can follow from a fault.
        if (error instanceof ReferenceError) this.#options.onMistake(`${request.f} threw ${describeThrown(error)}`)
        const { definition, node } = this.#options
        const seen = error instanceof MalformedResult ? 'responded' : responses.contact
        const contact = contactOf(error, { seen, node, stated: definition.clientErrors })
        const isDefinite = isSurelyFailed(error, definition.retries)
        const isBroken = error instanceof Error && 'isClientBroken' in error && error.isClientBroken === true
        if (isBroken && !progress.isOver) this.#drop()
        // If nothing was sent, the client has no connection, so the next call needs a new client.
        if (progress.isSent && isDefinite && this.#stream === undefined)
          end({ type: 'fail', error: textOf(error), contact }, { isSurelyFailed: true })
        else unclear(textOf(error), contact)
      },
    )
  }

  closeStream(): void {
    if (this.#stream !== undefined) this.#drop()
  }

  close(): void {
    this.#isClosed = true
    this.#drop()
  }

  async #perform(request: Request, progress: Progress): Promise<Output> {
    if (this.#isClosed) throw closedError()
    const { clock, definition, node, workload } = this.#options
    const spec = workload.operations[request.f]?.stream
    if (spec && this.#stream?.isContinuedBy(request)) {
      const cancel = clock.after(batchWaitMs * 1000, () => progress.stopWaiting?.())
      return this.#takeBatch(this.#stream, spec, request, progress).finally(cancel)
    }
    this.closeStream()
    this.#client ??= Promise.resolve(definition.connect(node))
    const client = await this.#client
    // A call that timed out while it was connecting is recorded as `fail`, so its request must never be sent.
    if (progress.isOver || this.#isClosed) throw closedError()
    progress.isSent = true
    const returned = await progress.responses.during(() => callOperation(definition, client, request))
    if (!isStream(returned)) return this.#outputOf(request, returned)
    const stream = new ClientStream(returned, request)
    if (spec === undefined || progress.isOver || this.#isClosed) {
      stream.close()
      if (spec) throw withContact(closedError(), 'no-response')
      throw new DefinitionError(`${request.f} returned a stream; the workload ${workload.name} expects one result`)
    }
    this.#stream = stream
    return this.#takeBatch(stream, spec, request, progress)
  }

  /** The result is the empty batch if none arrives in time, or if the stream ends. */
  async #takeBatch(stream: ClientStream, spec: StreamSpec, request: Request, progress: Progress): Promise<Output> {
    const next = await new Promise<IteratorResult<unknown> | undefined>((resolve, reject) => {
      progress.stopWaiting = () => resolve(undefined)
      stream.peek().then(resolve, reject)
    })
    if (next?.done) this.closeStream()
    if (next === undefined || next.done) return outputOf(request, spec.empty)
    const batch = this.#resultOf(request, next.value) ?? null
    try {
      stream.advance(spec, batch)
    } catch (error) {
      const { name } = this.#options.workload
      throw new DefinitionError(`stream.next of ${request.f} in the workload ${name} threw ${describeThrown(error)}`)
    }
    return outputOf(request, batch)
  }

  #outputOf(request: Request, returned: unknown): Output {
    const result = this.#resultOf(request, returned)
    return result === undefined ? {} : outputOf(request, result)
  }

  /** In another form than the workload expects, a right result would look like an error of the system. */
  #resultOf(request: Request, returned: unknown = null): Json | undefined {
    const { name, operations } = this.#options.workload
    const { returns } = operations[request.f] ?? {}
    if (returns === undefined) return undefined
    try {
      const result = conform(returns, returned, request) ?? null
      if (!isJson(result))
        throw new DefinitionError(
          'a history stores only JSON. Write a bigint or a date as a string, and a set as a list',
        )
      if (!isEmpty(result)) this.#working.add(request.f)
      return asStored(result)
    } catch (error) {
      const shown = readable(describeValue(returned), 500)
      const why = error instanceof Error ? error.message : describeThrown(error)
      const Mistake =
        error instanceof DefinitionError || error instanceof ReferenceError ? DefinitionError : MalformedResult
      throw new Mistake(readable(`${request.f} returned ${shown} in the workload ${name}: ${why}`), {
        cause: error,
      })
    }
  }

  #drop(): void {
    this.#stream?.close()
    closeClient(this.#options.definition, this.#client)
    this.#stream = undefined
    this.#client = undefined
  }
}

/** An empty result does not show that the definition finds and converts a value. */
function isEmpty(result: Json): boolean {
  return result === null || result === '' || (typeof result === 'object' && Object.values(result).every(isEmpty))
}

function refusalAdvice({ texts }: RawResponses): string {
  return `. The response seems to be a refusal, which must not count as a success (in YAML: \`ok\`): ${readable(texts.at(-1) ?? '')}`
}

/** Closes a client as the definition says or, without that, by its method `close`, which most libraries have. */
export function closeClient({ close }: SystemDefinition, client: Promise<unknown> | undefined): void {
  if (client === undefined) return
  const end = async (): Promise<void> => {
    const each = await client
    if (close) await close(each)
    else if (typeof each === 'object' && each !== null && 'close' in each && typeof each.close === 'function') {
      await each.close()
    }
  }
  end().catch(() => undefined) // An error does not matter, because the client is not used any more.
}

/**
 * Only a refused connection, or the definition itself, proves that a request was not executed. If the client retries, a
 * refusal proves nothing: an earlier attempt may have arrived.
 */
export function isSurelyFailed(error: unknown, retries = false): boolean {
  if (!(error instanceof Error)) return false
  if ('isSurelyFailed' in error && error.isSurelyFailed === true) return true
  if ('code' in error && error.code === 'ECONNREFUSED') return !retries
  const isDefinite = (each: unknown): boolean => isSurelyFailed(each, retries)
  // With several addresses for one name, Node.js reports one error for each.
  if (error instanceof AggregateError) return error.errors.length > 0 && error.errors.every(isDefinite)
  return isDefinite(error.cause)
}

function closedError(): Error {
  return withContact(new Error('the connection was closed'), 'not-sent')
}
