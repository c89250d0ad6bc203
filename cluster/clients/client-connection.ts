/** Turns the operations of a definition into the replies that the tester records. */

import { DefinitionError } from '../definition-error.ts'
import type { DefinedNode, StoredValue, SystemDefinition } from '../definitions/definition.ts'
import type { Clock } from '../env.ts'
import type { Output, Reply, Request, TxnPart, Value } from '../operation.ts'
import { readable } from '../processes/foreign-text.ts'
import type { Connection } from '../system.ts'

export interface ClientConnectionOptions {
  readonly definition: SystemDefinition
  readonly node: DefinedNode
  readonly clock: Clock
  /** The definition itself is wrong, for example because a read returned an object. */
  onMistake(what: string): void
}

/** What a read returns in each workload. In another form, a right answer would look like an error of the system. */
const forms: Readonly<Record<string, readonly string[]>> = {
  register: ['a text', 'a number'],
  append: ['a text', 'a number'],
  queue: ['a text', 'a number'],
  'g-set': ['a list'],
  broadcast: ['a list'],
  counter: ['a number'],
  'pn-counter': ['a number'],
}

/** The definition for a run with this workload. */
export function forWorkload<Definition extends Pick<SystemDefinition, 'defaults'>>(
  definition: Definition,
  workload: string | undefined,
): Definition {
  return workload === undefined ? definition : { ...definition, defaults: { ...definition.defaults, workload } }
}

interface Progress {
  /** The operation of the definition was called, so the request may have reached the node. */
  isSent: boolean
  /** The reply was recorded. */
  isOver: boolean
}

/** Opens a client for the first call, and a new one after each call without a clear answer. */
export class ClientConnection implements Connection {
  readonly #options: ClientConnectionOptions
  #client: Promise<unknown> | undefined
  #isClosed = false

  constructor(options: ClientConnectionOptions) {
    this.#options = options
  }

  call(request: Request, timeoutMs: number, done: (reply: Reply) => void): void {
    const progress: Progress = { isSent: false, isOver: false }
    const end = (reply: Reply): void => {
      if (progress.isOver) return
      progress.isOver = true
      cancelTimeout()
      done(reply)
    }
    const unclear = (error: string): void => {
      if (progress.isOver) return // The client may belong to the next call by now.
      this.#drop() // A late answer must not be taken for that to the next request.
      // A read changes nothing, so it does not matter whether it was executed.
      end(progress.isSent && request.f !== 'read' ? { type: 'info', error } : { type: 'fail', error })
    }
    const cancelTimeout = this.#options.clock.after(timeoutMs * 1000, () => unclear('time-out'))
    this.#perform(request, progress).then(
      (output) => end({ type: 'ok', output }),
      (error: unknown) => {
        if (error instanceof DefinitionError) this.#options.onMistake(error.message)
        const isDefinite = isSurelyFailed(error, this.#options.definition.retries)
        // If nothing was sent, the client has no connection, so the next call needs a new client.
        if (progress.isSent && isDefinite) end({ type: 'fail', error: textOf(error) })
        else unclear(textOf(error))
      },
    )
  }

  close(): void {
    this.#isClosed = true
    this.#drop()
  }

  async #perform(request: Request, progress: Progress): Promise<Output> {
    if (this.#isClosed) throw new Error('the connection was closed')
    const { definition, node } = this.#options
    this.#client ??= Promise.resolve(definition.connect(node))
    const client = await this.#client
    // A call that timed out while it was connecting is recorded as `fail`, so its request must never be sent.
    if (progress.isOver || this.#isClosed) throw new Error('the connection was closed')
    progress.isSent = true
    const { operations } = definition
    const { key } = request
    switch (request.f) {
      case 'read':
        return { value: this.#stored(await required(operations.read, 'read')(client, key)) }
      case 'write':
        await required(operations.write, 'write')(client, key, request.value)
        return {}
      case 'delete':
        await required(operations.delete, 'delete')(client, key)
        return {}
      case 'append':
        await required(operations.append, 'append')(client, key, request.value)
        return {}
      case 'add':
        await required(operations.add, 'add')(client, key, request.value)
        return {}
      case 'enqueue':
        await required(operations.enqueue, 'enqueue')(client, key, request.value)
        return {}
      case 'dequeue':
        return { value: this.#stored(await required(operations.dequeue, 'dequeue')(client, key)) }
      case 'echo':
        return { value: this.#stored(await required(operations.echo, 'echo')(client, request.value)) }
      case 'txn': {
        const parts: unknown = await required(operations.txn, 'txn')(client, request.value)
        const value = inRequestOrder(request.value, parts)
        if (value !== undefined) return { value }
        throw this.#mistake(
          `txn returned ${JSON.stringify(parts)}; expected its parts ${JSON.stringify(request.value)}, each read ` +
            'with the list of numbers that it found, such as ["r", "x", [1, 2]]',
        )
      }
      case 'cas': {
        const [from, to] = request.value
        const swapped: unknown = await required(operations.cas, 'cas')(client, key, from, to)
        if (typeof swapped === 'boolean') return { swapped }
        throw this.#mistake(`cas returned ${JSON.stringify(swapped)}, not true or false`)
      }
      default:
        return request satisfies never
    }
  }

  #stored(value: StoredValue): Value | readonly Value[] {
    if (value === undefined || value === null) return null
    if (![value].flat().every((each) => typeof each === 'string' || typeof each === 'number')) {
      throw this.#mistake(`read returned ${JSON.stringify(value)}, not a text, a number, a list of these, or null`)
    }
    const { workload = '' } = this.#options.definition.defaults ?? {}
    // Appends are never empty, so an empty string stands for an absent key.
    if (workload === 'append' && value === '') return null
    const form = Array.isArray(value) ? 'a list' : typeof value === 'number' ? 'a number' : 'a text'
    const expected = forms[workload] ?? [form]
    if (expected.includes(form)) return value
    const others = Object.keys(forms).filter((name) => forms[name]?.join() === form)
    const advice = others.length === 0 ? '' : `. Is it \`workload: ${others.join('` or `workload: ')}\`?`
    throw this.#mistake(
      `read returned ${JSON.stringify(value)}, but the workload ${workload} needs ${expected.join(' or ')}${advice}`,
    )
  }

  #mistake(what: string): Error {
    this.#options.onMistake(readable(what))
    return new Error(what)
  }

  #drop(): void {
    closeClient(this.#options.definition, this.#client)
    this.#client = undefined
  }
}

/**
 * Returns the parts of a response in the order of the request; `undefined` if they are other parts. Only their order on
 * each key must be the same.
 */
function inRequestOrder(request: readonly TxnPart[], response: unknown): readonly TxnPart[] | undefined {
  if (!Array.isArray(response) || response.length !== request.length || !response.every(Array.isArray)) return undefined
  const isList = (list: unknown): list is readonly number[] | null =>
    list === null || (Array.isArray(list) && list.every((item) => typeof item === 'number'))
  const byKey = Map.groupBy(response, ([, key]) => key)
  const parts = request.flatMap((part): readonly TxnPart[] => {
    const [f, , value]: readonly unknown[] = byKey.get(part[1])?.shift() ?? []
    if (f !== part[0]) return []
    if (f === 'r') return isList(value) ? [['r', part[1], value]] : []
    return String(value ?? part[2]) === String(part[2]) ? [part] : []
  })
  return parts.length === request.length ? parts : undefined
}

function required<Operation>(operation: Operation | undefined, name: string): Operation {
  if (operation === undefined) throw new Error(`the system has no operation '${name}'`)
  return operation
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

function textOf(error: unknown): string {
  return readable(error instanceof Error ? error.message || error.name : String(error))
}
