/**
 * What the weather does with whole requests between the nodes of a Raft store, in both worlds. It never changes the bytes
 * of a connection or their order, so a correct store cannot be blamed:
 *
 * 1. A request is reordered by holding it back, together with all later bytes of its connection. A lost packet does the
 *    same. Only requests on other connections overtake it, such as those that a sender repeats after its timeout.
 * 2. A request is duplicated by sending a copy on a new connection, and discarding the response. The receiver cannot tell
 *    it from a request that the sender repeated, and then gave up on.
 * 3. Only an AppendEntries over HTTP/1.1 is duplicated. Raft repeats these itself, and they are idempotent (section 5.5).
 *    A forwarded write is not, a candidate that never repeats a request may count each vote, and other transports may
 *    begin each connection with a handshake.
 */
import type { Random } from '../../base/random.ts'
import type { LinkWeather } from '../../interfaces/controls.ts'
import type { RequestCounts } from '../../interfaces/system-event.ts'
import { messagesIn } from '../decode/bodies.ts'
import { Framing } from '../decode/framing.ts'
import type { Frame } from '../decode/reading/frame.ts'
import { Undecodable } from '../decode/reading/input.ts'
import type { DecoderMemory } from '../decode/reading/memory.ts'
import type { RaftReader } from '../raft/reader.ts'

/** A directed link, as far as it concerns requests. */
export interface RequestLink {
  readonly weather: LinkWeather | undefined
  readonly requestCounts: { -readonly [Key in keyof RequestCounts]: number }
}

export interface RequestAction {
  /** How much later the bytes arrive. */
  holdMs: number
  readonly copies: { readonly bytes: Buffer; readonly afterMs: number }[]
}

/** A copy's connection is closed after this time, if its receiver has not closed it. */
export const copyTimeoutMs = 2000

/** Longer than most timeouts of a request. Half of all delays are below its square root. */
const longestDelayMs = 1500
const maxCopiedBytes = 1024 * 1024

/** The bytes that the opener of one connection sends. */
export class RequestWeather {
  readonly #link: RequestLink
  readonly #reader: RaftReader
  readonly #random: Random
  readonly #framing: Framing
  /** The number of bytes so far, and where the current request begins. */
  #offset = 0
  #start = 0
  /** The last bytes, unless the current request is too long to be copied. */
  #chunks: Buffer[] = []
  /** Whether the current request was drawn for a copy, and may have one. */
  #isCopied = false
  #frames = 0
  #action: RequestAction = { holdMs: 0, copies: [] }

  /** If `memory` gives the connection up, the weather no longer acts on its requests. */
  constructor(link: RequestLink, reader: RaftReader, random: Random, memory?: DecoderMemory) {
    this.#link = link
    this.#reader = reader
    this.#random = random
    this.#framing = new Framing({
      isFromOpener: true,
      memory,
      onFrame: (frame) => this.#onFrame(frame),
      onBoundary: (offset) => this.#onBoundary(offset),
    })
  }

  /** Must get all bytes of the stream, also while the link has no weather. The caller must not change them afterwards. */
  take(bytes: Buffer): RequestAction {
    this.#action = { holdMs: 0, copies: [] }
    this.#offset += bytes.length
    if (this.#offset - this.#start <= maxCopiedBytes) this.#chunks.push(bytes)
    else this.#chunks = []
    this.#framing.push(bytes)
    return this.#action
  }

  close(): void {
    this.#framing.release()
  }

  #onFrame(frame: Frame): void {
    const percent = this.#link.weather?.duplicatePercent ?? 0
    const isDrawn = this.#frames++ === 0 && percent > 0 && this.#random.chance(percent / 100)
    this.#isCopied = isDrawn && this.#framing.transport === 'http' && this.#isAppend(frame)
  }

  #onBoundary(end: number): void {
    const { requestCounts, weather } = this.#link
    const kept = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks)
    const isWhole = kept.length === this.#offset - this.#start
    if (this.#isCopied && isWhole) {
      requestCounts.duplicated++
      this.#action.copies.push({ bytes: kept.subarray(0, end - this.#start), afterMs: this.#delayMs() })
    }
    if (weather?.reorderPercent && this.#random.chance(weather.reorderPercent / 100)) {
      requestCounts.held++
      this.#action.holdMs = Math.max(this.#action.holdMs, this.#delayMs())
    }
    this.#chunks = isWhole && end < this.#offset ? [kept.subarray(end - this.#start)] : []
    this.#start = end
    this.#frames = 0
    this.#isCopied = false
  }

  #isAppend(frame: Frame): boolean {
    try {
      const [content, ...more] = messagesIn(frame, { isFromOpener: true, state: {} }, {})
      if (content === undefined || more.length > 0) return false
      const path = content.type ?? frame.exchange?.path ?? ''
      const { kind, fields } = this.#reader.read({
        id: 0,
        from: '',
        to: '',
        sentUs: 0,
        openedUs: 0,
        path,
        library: frame.library,
        body: content.body,
      })
      return kind === 'append' && fields.prevIndex !== undefined
    } catch (error) {
      if (error instanceof Undecodable) return false
      throw error
    }
  }

  #delayMs(): number {
    return Math.ceil(longestDelayMs ** this.#random.fraction())
  }
}
