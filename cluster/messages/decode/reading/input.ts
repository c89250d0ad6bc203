/**
 * The unread bytes of one direction of a connection. The readers of the formats are generators that yield when they need
 * more bytes, so their results cannot depend on how the stream was split.
 */
import type { Gap } from '../../../interfaces/wire.ts'

/** Yields until enough bytes have arrived. */
export type Reading<Result = void> = Generator<void, Result, void>

/** The largest message, also after decompression. */
export const messageBytesAtMost = 32 * 2 ** 20

/** The message of this error completes the sentence "The messages were not decoded, because …". */
export class Undecodable extends Error {
  readonly why: Gap['why']

  constructor(message: string, why: Gap['why'] = 'undecodable') {
    super(message)
    this.why = why
  }
}

/** The stream is in no known format from its first byte on. */
export class OtherProtocol extends Undecodable {}

/** The messages are gRPC, and `messages.proto` does not describe them. */
export class LackingProto extends Undecodable {}

export function checkSize(bytes: number): void {
  if (bytes > messageBytesAtMost)
    throw new Undecodable(`a message has more than ${messageBytesAtMost / 2 ** 20} MB`, 'too-large')
}

const valuesAtMost = 1_000_000
const depthAtMost = 64
/** About what a decoded value needs beyond its bytes. */
const bytesPerValue = 32

/** Limits one message of a binary format, in which each byte may become an object. Create it where the message begins. */
export class Budget {
  readonly #input: Input
  readonly #start: number
  #values = 0

  constructor(input: Input) {
    this.#input = input
    this.#start = input.offset
    input.readerBytes = () => this.heldBytes
  }

  /** The size of the message so far. */
  get bytes(): number {
    return this.#input.offset - this.#start
  }

  /** The memory of the message so far. */
  get heldBytes(): number {
    return this.bytes + bytesPerValue * this.#values
  }

  /** Counts one value, which lies within `depth` others. */
  spend(depth = 0): void {
    checkSize(this.bytes)
    if (++this.#values > valuesAtMost) throw new Undecodable('a message has more than a million values', 'too-large')
    if (depth > depthAtMost) throw new Undecodable('a message is nested too deeply', 'too-large')
  }
}

const noBytes: Buffer = Buffer.alloc(0)

export class Input {
  /** The position of the first unread byte in the stream. */
  offset = 0
  isClosed = false
  /** A reader that keeps parts of a message outside of this buffer sets this to their size. */
  readerBytes = (): number => 0
  /** The unread bytes are those from `#start` to `#end`. The buffer is the caller's between `add` and `keep`. */
  #buffer = noBytes
  #start = 0
  #end = 0
  #isBorrowed = false

  get length(): number {
    return this.#end - this.#start
  }

  /** The memory of the buffer and of its reader. */
  get heldBytes(): number {
    return (this.#isBorrowed ? 0 : this.#buffer.length) + this.readerBytes()
  }

  /** Most writes are whole messages, so they are read in place. Call `keep` before the caller reuses its bytes. */
  add(bytes: Uint8Array): void {
    if (this.length === 0) {
      this.#buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      this.#start = 0
      this.#end = bytes.length
      this.#isBorrowed = true
      return
    }
    if (this.#end + bytes.length > this.#buffer.length) this.#moveTo(2 * this.length + bytes.length)
    this.#buffer.set(bytes, this.#end)
    this.#end += bytes.length
  }

  keep(): void {
    if (this.length === 0) this.#buffer = noBytes
    else if (this.#isBorrowed) this.#moveTo(this.length)
  }

  /** The unread bytes, or the first of them. Like all results, they are valid only until the reader yields. */
  peek(count: number = this.length): Buffer {
    return this.#buffer.subarray(this.#start, Math.min(this.#end, this.#start + count))
  }

  skip(count: number): void {
    this.#start += count
    this.offset += count
  }

  *take(count: number): Reading<Buffer> {
    checkSize(count)
    while (this.length < count) yield
    const bytes = this.peek(count)
    this.skip(count)
    return bytes
  }

  /** Reads a big-endian number of up to 6 bytes. */
  *uint(width: number): Reading<number> {
    while (this.length < width) yield
    this.skip(width)
    return this.#buffer.readUIntBE(this.#start - width, width)
  }

  /** Passes the next `count` bytes on as they arrive, or fewer if the stream is closed. Returns whether all arrived. */
  *pipe(count: number, take: (bytes: Buffer) => void): Reading<boolean> {
    for (let missing = count; ; yield) {
      const bytes = this.peek(missing)
      this.skip(bytes.length)
      missing -= bytes.length
      take(bytes)
      if (missing === 0 || this.isClosed) return missing === 0
    }
  }

  *discard(count: number): Reading {
    yield* this.pipe(count, () => {})
  }

  /** Reads the text before `delimiter`, and skips the delimiter. */
  *textUntil(delimiter: string, bytesAtMost: number): Reading<string> {
    for (let searched = 0; ; yield) {
      const bytes = this.peek(bytesAtMost)
      const at = bytes.indexOf(delimiter, searched, 'latin1')
      if (at >= 0) {
        this.skip(at + delimiter.length)
        return bytes.toString('latin1', 0, at)
      }
      if (bytes.length === bytesAtMost) throw new Undecodable('a header does not end')
      searched = Math.max(0, bytes.length - delimiter.length)
    }
  }

  #moveTo(capacity: number): void {
    const buffer = Buffer.allocUnsafe(capacity)
    this.#end = this.#buffer.copy(buffer, 0, this.#start, this.#end)
    this.#start = 0
    this.#buffer = buffer
    this.#isBorrowed = false
  }
}
