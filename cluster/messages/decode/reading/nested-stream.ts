/** A body of HTTP that is itself a stream of messages, and may never end. */
import type { Direction, StreamReader } from './frame.ts'
import { Input, type Reading } from './input.ts'

export class NestedStream {
  readonly #body = new Input()
  readonly #reader: Reading

  constructor(outer: Direction, read: StreamReader) {
    this.#reader = read({
      ...outer,
      input: this.#body,
      emit: (frame) => outer.emit({ ...frame, readableAt: outer.input.offset - this.#body.length }),
      boundary: () => {},
    })
  }

  get heldBytes(): number {
    return this.#body.heldBytes
  }

  /** Takes the bytes that the outer stream has just read. Those that follow the reader's return are skipped. */
  add(bytes: Uint8Array): void {
    this.#body.add(bytes)
    if (this.#reader.next().done) this.#body.skip(this.#body.length)
    this.#body.keep()
  }

  end(): void {
    this.#body.isClosed = true
    this.add(new Uint8Array())
  }
}
