/**
 * One simulated TCP connection: ordered bytes with latency. A cut link holds its segments until it is healed. Between nodes,
 * segments may be split and merged, and each connection may have its own delay.
 */

import assert from 'node:assert/strict'
import { isAscii } from 'node:buffer'
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { Link, LinkWeather } from '../../../interfaces/controls.ts'
import type { TappedConnection } from '../../../interfaces/wire.ts'
import type { World } from '../../../interfaces/world.ts'
import { type Held, HeldQueue, lingerMs, type MessageHolds } from '../../../messages/delivery/message-holds.ts'
import type { Address } from './listeners.ts'

export type Segment = Buffer | 'end' | 'reset'

export interface PathOptions {
  readonly clock: Clock
  readonly random: Random
  readonly world: Pick<World, 'splitsSegments' | 'splitsCharacters' | 'mergesSegments' | 'connectionDelayUs'>
  /** Called when a segment arrives. */
  readonly onSegment?: ((link: Link, segment: Segment) => void) | undefined
  /** Exists if messages may be held. It must listen to the tap of the network. */
  readonly holds?: MessageHolds | undefined
}

/** Node.js reads at most this much at once. */
const maxReadBytes = 65_536
/** The shortest retransmission timeout of Linux. */
const retransmitUs = 200_000
/** A segment can be merged with one that arrives this much later. */
const mergeWindowUs = 1000
const splitChance = 0.1

/** The state of a directed link. */
export class Path {
  readonly link: Link
  readonly options: PathOptions
  /** Only these links distort segments, so that a simple client in a definition causes no false alarm. */
  readonly isBetweenNodes: boolean
  /** Exists while the link is cut. */
  held: (() => void)[] | undefined
  /** The sockets whose segments the cut holds. */
  readonly blocked = new Set<Socket>()
  weather: LinkWeather | undefined
  /** The number of segments that the weather has delayed. */
  delayed = 0
  requestCounts = { held: 0, duplicated: 0 }
  readonly #baseUs: number

  constructor(link: Link, options: PathOptions) {
    this.link = link
    this.options = options
    this.isBetweenNodes = link.from !== link.to && link.from !== 'clients' && link.to !== 'clients'
    this.#baseUs = options.random.between(50, 400)
  }

  latencyUs(): number {
    const { random } = this.options
    const us = this.#baseUs + random.below(this.#baseUs)
    if (this.weather === undefined) return us
    const { delayMs, lossPercent } = this.weather
    this.delayed++
    const lostUs = random.chance(lossPercent / 100) ? retransmitUs : 0
    return us + lostUs + random.between(delayMs[0] * 1000, delayMs[1] * 1000)
  }
}

interface SocketOptions {
  readonly local: Address
  readonly remote: Address
  /** The extra delay of this connection. */
  readonly delayUs: number
  readonly isOpener?: boolean
}

/** One end of a connection, as the kernel holds it. */
export class Socket {
  readonly local: Address
  readonly remote: Address
  peer: Socket = this
  tapped: TappedConnection | undefined
  /** Gets all bytes that are sent, and returns for how long the weather holds back a request in them. */
  holdUs: ((bytes: Buffer) => number) | undefined
  onClosed: (() => void) | undefined
  /** Called when `read` has something to return. */
  onReadable: (() => void) | undefined
  /** The bytes that this end has sent, and that the other has not read yet. */
  unreadBytes = 0
  /** Called when the other end has read some of them. */
  onDrained: (() => void) | undefined
  /** The error of a write, once a reset has arrived. */
  writeError: 'EPIPE' | 'ECONNRESET' | undefined
  readonly #path: Path
  readonly #delayUs: number
  readonly #isOpener: boolean
  /** Exists once a message was held. */
  #queue: HeldQueue | undefined
  /** A hold or a heal has reset this end, so it sends and receives nothing more. */
  #isStranded = false
  readonly #received: Segment[] = []
  /** When the last segment that was sent arrives. */
  #arrivalUs = 0
  /** The numbers of the last segment that was transmitted, and of the last one that has arrived. */
  #lastTransmitted = 0
  #lastArrived = 0
  #hasEnded = false
  #isClosed = false

  constructor(path: Path, { local, remote, delayUs, isOpener = false }: SocketOptions) {
    this.#isOpener = isOpener
    this.#path = path
    this.local = local
    this.remote = remote
    this.#delayUs = delayUs
  }

  get isBetweenNodes(): boolean {
    return this.#path.isBetweenNodes
  }

  get link(): Link {
    return this.#path.link
  }

  get isOpener(): boolean {
    return this.#isOpener
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get isReadable(): boolean {
    return this.#received.length > 0
  }

  read(): Segment | undefined {
    const segment = this.#take()
    if (typeof segment === 'object') {
      this.peer.unreadBytes -= segment.length
      assert(this.peer.unreadBytes >= 0, 'a socket has read more bytes than its peer has sent')
      this.peer.onDrained?.()
    }
    return segment
  }

  #take(): Segment | undefined {
    const first = this.#received.shift()
    if (!Buffer.isBuffer(first) || !this.#merges) return first
    const parts = [first]
    let bytes = first.length
    for (const next of this.#received) {
      if (typeof next === 'string' || bytes + next.length > maxReadBytes) break
      parts.push(next)
      bytes += next.length
    }
    this.#received.splice(0, parts.length - 1)
    return parts.length === 1 ? first : Buffer.concat(parts)
  }

  /** The caller must not change `bytes` afterwards. */
  send(bytes: Buffer, delayUs = 0): void {
    if (this.#isStranded) return
    this.unreadBytes += bytes.length
    if (delayUs > 0) this.#arrivalUs = Math.max(this.#arrivalUs, this.#nowUs + delayUs)
    const { holds, random, world } = this.#path.options
    this.tapped?.sent(this.#path.link.from, bytes, this.#nowUs)
    const held = holds?.take(this.#path.link)
    if (held) this.#queue ??= new HeldQueue()
    if (this.holdUs) this.#arrivalUs = Math.max(this.#arrivalUs, this.#nowUs + this.holdUs(bytes))
    const splits = this.isBetweenNodes && world.splitsSegments === true
    const cut = splits && world.splitsCharacters ? offsetInCharacter(bytes, random) : 0
    for (let at = 0; at < bytes.length;) {
      const left = Math.min((at < cut ? cut : bytes.length) - at, maxReadBytes)
      const length = splits && random.chance(splitChance) ? random.between(1, left) : left
      this.#sendSegment(length === bytes.length ? bytes : bytes.subarray(at, at + length), held)
      at += length
    }
    if (held?.resets && this.#isOpener) this.#strand(held)
  }

  end(): void {
    if (this.#hasEnded) return
    this.tapped?.ended?.(this.#path.link.from, this.#nowUs)
    this.#sendSegment('end')
    this.#hasEnded = true
  }

  /** As in Linux, unread data turns the close into a reset. */
  close(isReset = this.#received.some((segment) => typeof segment !== 'string')): void {
    if (this.#isClosed) return
    if (isReset) {
      this.tapped?.ended?.(this.#path.link.from, this.#nowUs)
      this.#sendSegment('reset')
    } else this.end()
    this.#isClosed = true
    this.#received.length = 0
    this.onReadable = undefined
    this.onClosed?.()
    if (this.peer.#isClosed) this.tapped?.close(this.#nowUs)
  }

  /** Calls `arrive` at the other end, after everything that was transmitted before. */
  transmit(arrive: () => void, extraUs = 0): void {
    const { held, options } = this.#path
    if (held) return void held.push(() => this.transmit(arrive, options.random.below(retransmitUs)))
    const nowUs = options.clock.monotonicUs()
    this.#arrivalUs = Math.max(this.#arrivalUs, nowUs + extraUs + this.#delayUs + this.#path.latencyUs())
    options.clock.after(this.#arrivalUs - nowUs, arrive)
  }

  get #nowUs(): number {
    return this.#path.options.clock.monotonicUs()
  }

  get #merges(): boolean {
    return this.isBetweenNodes && this.#path.options.world.mergesSegments === true
  }

  /** Resets both ends, as a firewall does that has forgotten the connection. The bytes on their way are lost. */
  sever(): void {
    for (const end of [this, this.peer]) if (!end.#isStranded) end.#reset()
  }

  /** Resets this end at once. The other end gets the held bytes first. */
  #strand(held: Held): void {
    const { clock } = this.#path.options
    held.onRelease(() => clock.after(lingerMs * 1000, () => this.#queue?.add(() => this.#transmitSegment('reset'))))
    this.#reset()
  }

  #reset(): void {
    this.#isStranded = true
    this.#path.options.clock.after(this.#path.latencyUs(), () => {
      if (this.#isClosed) return
      this.writeError ??= 'ECONNRESET'
      this.#received.push('reset')
      this.onReadable?.()
    })
  }

  #sendSegment(segment: Segment, held?: Held): void {
    if (this.#isStranded) return
    if (this.#queue) this.#queue.add(() => this.#transmitSegment(segment), held)
    else this.#transmitSegment(segment)
  }

  #transmitSegment(segment: Segment): void {
    if (this.#path.held) this.#path.blocked.add(this)
    const number = ++this.#lastTransmitted
    this.transmit(() => {
      assert(number > this.#lastArrived, 'TCP has reordered or duplicated a segment')
      this.#lastArrived = number
      const { clock, onSegment, random } = this.#path.options
      const { peer } = this
      if (peer.#isStranded) return
      if (peer.#isClosed) return typeof segment === 'string' ? undefined : peer.#sendSegment('reset')
      onSegment?.(this.#path.link, segment)
      if (typeof segment !== 'string') this.tapped?.delivered(this.#path.link.from, segment.length, this.#nowUs)
      if (segment === 'reset') peer.writeError ??= this.#hasEnded ? 'EPIPE' : 'ECONNRESET'
      peer.#received.push(segment)
      const untilLastUs = this.#arrivalUs - clock.monotonicUs()
      const waits = this.#merges && untilLastUs > 0 && untilLastUs < mergeWindowUs && random.chance(0.5)
      if (!waits) peer.onReadable?.()
    })
  }
}

/** The offset of a random byte that continues a character of UTF-8, or 0 if there is none. */
function offsetInCharacter(bytes: Buffer, random: Random): number {
  if (isAscii(bytes)) return 0
  const start = random.between(0, bytes.length - 1)
  for (let step = 0; step < bytes.length; step++) {
    const at = (start + step) % bytes.length
    if (((bytes[at] ?? 0) & 0xc0) === 0x80) return at
  }
  return 0
}
