/**
 * Finds storms of messages by counting connections and writes to sockets, so the result is the same on each machine. The
 * number alone says little, as a busy store sends more than a loop does. A message is therefore charged only in two cases:
 *
 * 1. Its origin has led to many messages already. No timer and no client has asked for it.
 * 2. Its link has carried more in this period than heartbeats every millisecond would. The backlog of a fault does not count.
 *
 * Correct stores do both for a while, for example when a follower catches up one entry at a time. The credit for charged
 * messages therefore grows with the clients' writes, and refills with time and with their operations.
 *
 * A node that repeats a request after each response may only be waiting for the end of a fault. Such a loop is slowed down
 * when the credit is used up, and is a failure only if it outlasts the fault.
 */
import { crc32 } from 'node:zlib'
import type { Clock } from '../../../base/clock.ts'
import type { Cause, Origin } from '../guest/meter.ts'
import type { Process } from '../guest/process.ts'
import type { Socket } from '../machine/socket.ts'
import type { Calm } from './calm.ts'
import { figure } from './figure.ts'
import { type Message, type Reason, Storm } from './storm.ts'

const freePerOrigin = 100
const periodUs = 100_000
const freePerPeriod = 300
const freePerOperation = 8
const baseCredit = 4000
const creditPerWrite = 16
const refillPerSecond = 300
const refillPerOperationAndPeer = 4
/** A larger write counts as several messages. */
const bytesPerMessage = 131_072
/**
 * The charge for a message of an origin that has many. New content suggests a catch-up, and in simple stores each heartbeat
 * of a backlog repeats that catch-up. The same request that is passed on and on is almost never legitimate.
 */
const charges = {
  forwarded: { repeated: 3, progress: 1, backlog: 1 / 8 },
  chained: { repeated: 1, progress: 1 / 4, backlog: 1 / 8 },
  frequent: { repeated: 1, progress: 1, backlog: 1 },
} as const satisfies Record<Reason, object>
/** Content is new if it is not among so many of the last messages of its origin. */
const recentMessages = 16
/**
 * An id or a time makes each message new. But a catch-up ends with the log, so it needs at most so many messages for each
 * operation of the run, even if it steps back and forth by one entry. Payloads may travel in any number of chunks.
 */
const catchUpPerOperation = 12
/** So many messages in a row are a loop. If each has passed a request on, it travels in a circle. */
const loopLength = 20
/** The delay of each message of a loop that waits. It grows with the traffic on the link, as many loops may wait at once. */
const slowUs = { least: 25_000, perMessage: 1000, most: 250_000 }
/** A chain with new content is slowed down only from this length on. */
const longChain = 2000

/** The recent messages of an origin that has many. */
interface Chain {
  readonly contents: number[]
  /** The number of messages since the last new content. */
  repeats: number
  /** Present once it was slowed down, as a part of this storm. */
  storm?: Storm
}

interface MessageOptions {
  readonly nodes: number
  readonly scale: number
  readonly calm: Calm
  readonly hasPayloads?: boolean | undefined
}

export class MessageBudget {
  /** Says that a loop was slowed down. */
  note: string | undefined
  readonly #clock: Clock
  readonly #options: MessageOptions
  /** For each socket, the writes of its peer that it has not read completely. */
  readonly #unread = new WeakMap<Socket, { readonly cause: Cause; bytes: number }[]>()
  readonly #lastPaths = new WeakMap<Process, string>()
  readonly #chains = new WeakMap<Origin, Chain>()
  /** The clients' operations and the messages on each link, in the current period. */
  #period = { endUs: 0, operations: 0, messagesByLink: new Map<string, number>() }
  #operations = 0
  #credit: number
  #spent = 0
  #refilledUs = 0
  /** The charged messages since the credit was last full. */
  #storm: Storm | undefined
  /** A storm that has used up the credit, until the cluster is calm. */
  #waiting: Storm | undefined

  constructor(clock: Clock, options: MessageOptions) {
    this.#clock = clock
    this.#options = options
    this.#credit = baseCredit * options.scale
  }

  onOperation(isWrite: boolean): void {
    const { nodes, scale } = this.#options
    this.#operations++
    this.#currentPeriod().operations++
    if (isWrite) this.#credit += creditPerWrite * scale
    this.#refill(refillPerOperationAndPeer * Math.max(1, nodes - 1))
  }

  onHttp2Request(self: Process, path: string): void {
    this.#lastPaths.set(self, path)
  }

  /** The cause of what this process does next. If its callback has read several messages, they take turns. */
  causeOf({ causes }: Process): Cause {
    const cause = causes.shift() ?? {
      origin: { messages: 0, failures: 0, lastUs: this.#clock.monotonicUs(), isBacklog: false },
      hops: 0,
      forwards: 0,
      isRequest: false,
    }
    causes.push(cause)
    return cause
  }

  onRead(self: Process, socket: Socket, bytes: number): void {
    const unread = this.#unread.get(socket) ?? []
    for (let left = bytes, [next] = unread; next !== undefined && left > 0; [next] = unread) {
      self.causes.push(next.cause)
      const taken = Math.min(left, next.bytes)
      left -= taken
      next.bytes -= taken
      if (next.bytes === 0) unread.shift()
    }
  }

  onConnect(sender: Process, link: Message['link']): void {
    const cause = this.causeOf(sender)
    // `retries.ts` slows down a loop of refused connections.
    if (cause.origin.failures === 0) this.#count({ sender, link, isOpener: true }, cause)
  }

  /** See `Meter`. */
  onWrite(sender: Process, socket: Socket, bytes: Buffer): number {
    const { link, isOpener, peer } = socket
    if (link.to === 'clients' || bytes.length === 0) return 0
    const { origin, hops, forwards, isRequest } = this.causeOf(sender)
    const cause = { origin, hops: hops + 1, forwards: forwards + Number(isRequest && isOpener), isRequest: isOpener }
    const unread = this.#unread.getOrInsert(peer, [])
    unread.push({ cause, bytes: bytes.length })
    return this.#count({ sender, link, isOpener, bytes, path: this.#lastPaths.get(sender) }, cause)
  }

  /** Returns the delay of the message. */
  #count(message: Message, cause: Cause): number {
    const { origin } = cause
    const { scale } = this.#options
    const nowUs = this.#clock.monotonicUs()
    const size = Math.ceil((message.bytes?.length ?? 1) / bytesPerMessage)
    origin.isBacklog ||= nowUs - origin.lastUs >= periodUs
    origin.lastUs = nowUs
    if (++origin.messages > freePerOrigin * scale) return this.#countChained(message, cause, size)
    if (!origin.isBacklog) this.#countOnLink(message, size)
    return 0
  }

  /** Returns the messages on its link in this period. */
  #countOnLink(message: Message, size: number): number {
    const { messagesByLink, operations } = this.#currentPeriod()
    const link = `${message.link.from} ${message.link.to}`
    const onLink = (messagesByLink.get(link) ?? 0) + size
    messagesByLink.set(link, onLink)
    if (onLink > (freePerPeriod + freePerOperation * operations) * this.#options.scale)
      this.#charge(message, 'frequent', size)
    return onLink
  }

  #countChained(message: Message, { origin, hops, forwards }: Cause, size: number): number {
    const chain = this.#chains.getOrInsert(origin, { contents: [], repeats: 0 })
    const content = contentOf(message.bytes)
    chain.repeats = chain.contents.includes(content) ? chain.repeats + 1 : 0
    if (chain.repeats === 0 && chain.contents.push(content) > recentMessages) chain.contents.shift()
    const hasProgress = chain.repeats < recentMessages && origin.messages <= this.#longestCatchUp
    const isForwarded = forwards >= loopLength
    if (this.#options.calm.isReached) {
      this.#waiting = undefined
      if (!hasProgress)
        chain.storm?.report(
          this.#limitText('chained'),
          'That went on when no fault was active, and the cluster served.',
        )
    } else if (this.#waiting && !isForwarded && (!hasProgress || origin.messages > longChain)) {
      chain.storm = this.#waiting
      // Loops that multiply exceed the limit of their link all the same.
      return Math.min(slowUs.most, slowUs.least + slowUs.perMessage * this.#countOnLink(message, size))
    }
    // A callback or a chain of immediates may send all these messages by itself.
    const reason = isForwarded ? 'forwarded' : hops >= loopLength ? 'chained' : 'frequent'
    const { repeated, progress, backlog } = charges[reason]
    this.#charge(message, reason, size * (!hasProgress ? repeated : origin.isBacklog ? backlog : progress))
    return 0
  }

  get #longestCatchUp(): number {
    const { hasPayloads, scale } = this.#options
    return hasPayloads ? Infinity : (longChain + catchUpPerOperation * this.#operations) * scale
  }

  #charge(message: Message, reason: Reason, amount: number): void {
    const nowUs = this.#clock.monotonicUs()
    this.#refill(((nowUs - this.#refilledUs) / 1e6) * refillPerSecond)
    this.#refilledUs = nowUs
    const storm = this.#storm ?? new Storm(nowUs)
    this.#storm = storm
    this.#spent += amount
    storm.add(message, reason, nowUs)
    if (this.#spent <= this.#credit) return
    this.#refill(Number.POSITIVE_INFINITY)
    if (storm.reason !== 'chained' || this.#options.calm.isReached) return storm.report(this.#limitText(storm.reason))
    this.#waiting = storm
    this.note ??= `${storm.text()} without a pause, so the simulation let each further message take more time`
  }

  #limitText(reason: Reason): string {
    const { scale } = this.#options
    const onLink =
      reason === 'frequent' ? `${figure((freePerPeriod * scale * 1e6) / periodUs)} a second on each link and ` : ''
    const usual = `${onLink}${figure(freePerOrigin * scale)} for each timer or request of a client`
    return `about ${figure(this.#credit / charges[reason].repeated)} messages beyond the usual ${usual}`
  }

  #refill(messages: number): void {
    this.#spent = Math.max(0, this.#spent - messages * this.#options.scale)
    // A slow storm empties this account between two of its messages. It costs no more than heartbeats.
    if (this.#spent === 0) this.#storm = undefined
  }

  #currentPeriod(): { operations: number; readonly messagesByLink: Map<string, number> } {
    const nowUs = this.#clock.monotonicUs()
    if (nowUs >= this.#period.endUs)
      this.#period = { endUs: nowUs + periodUs, operations: 0, messagesByLink: new Map() }
    return this.#period
  }
}

const frameHeaderBytes = 9

/** A checksum. Of frames of HTTP/2 it covers only the data, because each request has another stream. */
function contentOf(bytes: Buffer | undefined): number {
  if (bytes === undefined) return 0
  let [at, sum] = [0, 0]
  while (at + frameHeaderBytes <= bytes.length) {
    const end = at + frameHeaderBytes + bytes.readUIntBE(at, 3)
    if (bytes[at + 3] === 0) sum = crc32(bytes.subarray(at + frameHeaderBytes, end), sum)
    at = end
  }
  return at === bytes.length ? sum : crc32(bytes)
}
