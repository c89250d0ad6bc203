/** The open stream of an operation whose function returned an async iterable. Each request takes one batch from it. */
import { isDeepStrictEqual } from 'node:util'
import type { Json, Request } from '../../interfaces/operation.ts'
import type { StreamSpec } from '../../interfaces/workload-spec.ts'

export function isStream(returned: unknown): returned is AsyncIterable<unknown> {
  return typeof returned === 'object' && returned !== null && Symbol.asyncIterator in returned
}

export class ClientStream {
  readonly #batches: AsyncIterator<unknown>
  /** The request that continues the stream. */
  #expected: Request
  /** The next batch. It outlasts a request that ends without one, so that no batch is dropped. */
  #pending: Promise<IteratorResult<unknown>> | undefined

  constructor(batches: AsyncIterable<unknown>, request: Request) {
    this.#batches = batches[Symbol.asyncIterator]()
    this.#expected = request
  }

  isContinuedBy({ key, value }: Request): boolean {
    return key === this.#expected.key && isDeepStrictEqual(value, this.#expected.value)
  }

  /** Returns the same batch until `advance` is called. Nothing is read ahead, so a slow client slows the stream down. */
  peek(): Promise<IteratorResult<unknown>> {
    this.#pending ??= Promise.resolve(this.#batches.next())
    return this.#pending
  }

  /** Moves past a batch that was recorded. */
  advance(spec: StreamSpec, batch: Json): void {
    const value = spec.next(this.#expected.value, batch)
    this.#expected = { ...this.#expected, ...(value !== undefined && { value }) }
    this.#pending = undefined
  }

  /** A generator that waits for a batch returns only afterwards, so the caller must also close its client. */
  close(): void {
    const end = async (): Promise<unknown> => this.#batches.return?.()
    end().catch(() => undefined) // An error does not matter, because the stream is not used any more.
  }
}
