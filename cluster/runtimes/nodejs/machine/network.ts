/**
 * TCP between simulated machines: ordered bytes with latency. A cut link holds its segments until it is healed. Between
 * nodes, segments may be split and merged, and each connection may have its own delay.
 */

import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { Endpoint, Link, LinkWeather } from '../../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../../interfaces/events.ts'
import type { World } from '../../../interfaces/runtime.ts'
import type { Tap, TappedConnection } from '../../../interfaces/wire.ts'
import { DecoderMemory } from '../../../messages/decode/reading/memory.ts'
import { type Held, HeldQueue, lingerMs, type MessageHolds } from '../../../messages/delivery/message-holds.ts'
import { copyTimeoutMs, RequestWeather } from '../../../messages/delivery/request-weather.ts'
import type { RaftReader } from '../../../messages/raft/reader.ts'
import { type Address, type Binding, isIpv6, Listeners } from './listeners.ts'

export type Segment = Buffer | 'end' | 'reset'

export interface NetworkOptions {
  readonly clock: Clock
  readonly random: Random
  readonly world: Pick<World, 'splitsSegments' | 'mergesSegments' | 'connectionDelayUs'>
  emit(event: EventWithoutTime): void
  /** Called when a segment arrives. */
  readonly onSegment?: ((link: Link, segment: Segment) => void) | undefined
  readonly tap?: Tap | undefined
  /** Exists if the weather acts on whole requests. */
  readonly reader?: RaftReader | undefined
  /** Exists if messages may be held. It must listen to `tap`. */
  readonly holds?: MessageHolds | undefined
}

/** Node.js reads at most this much at once. */
const maxReadBytes = 65_536
/** The shortest retransmission timeout of Linux. */
const retransmitUs = 200_000
/** A segment can be merged with one that arrives this much later. */
const mergeWindowUs = 1000
const splitChance = 0.1
const firstEphemeralPort = 32_768

type Accept = (socket: Socket) => void

/** A connection whose requests may be copied. */
interface Original {
  readonly link: Link
  readonly remote: Address
  /** Identifies the process that has accepted it. */
  readonly accept: Accept
  readonly openedUs: number
}

export class Network {
  readonly options: NetworkOptions
  readonly #paths = new Map<string, Path>()
  readonly #addresses = new Map<Endpoint, string>()
  /** The machines that have declared a port or listened on it. They stay, because a cut link also delays a refusal. */
  readonly #owners = new Map<Address['port'], Set<Endpoint>>()
  readonly #weatherMemory = new DecoderMemory()
  readonly #listeners = new Listeners<Binding & { readonly accept: Accept }>()
  readonly #declaredPorts = new Set<Address['port']>()
  #ports = 0

  constructor(options: NetworkOptions) {
    this.options = options
  }

  addMachine(machine: Endpoint, address: string, ports: readonly number[]): void {
    this.#addresses.set(machine, address)
    for (const port of ports) {
      this.#own(machine, port)
      this.#declaredPorts.add(port)
    }
  }

  ephemeralPort(): number {
    return firstEphemeralPort + (this.#ports++ % 28_000)
  }

  /** Returns a function that stops listening, or `undefined` if the port is in use. */
  listen(machine: Endpoint, binding: Binding, accept: Accept): (() => void) | undefined {
    this.#own(machine, binding.port)
    return this.#listeners.add(machine, { ...binding, accept })
  }

  isListening(machine: Endpoint, port: Address['port']): boolean {
    return this.#listeners.at(machine, port).length > 0
  }

  /**
   * Returns the machine at an address, or `undefined` if that is outside the simulation. A port on localhost leads to the
   * machine that has this port, because many stores expect all their nodes on one host.
   */
  route(from: Endpoint, { address, port }: Address): Endpoint | undefined {
    if (!/^(::ffff:)?127\.|^(::1?|0\.0\.0\.0|)$/.test(address)) return undefined
    const owners = [...(this.#owners.get(port) ?? [])]
    const named = [...this.#addresses].flatMap(([machine, own]) => (own === address ? machine : []))
    if (address !== '127.0.0.1' && named[0] !== undefined)
      return named.find((machine) => owners.includes(machine)) ?? named[0]
    return owners.includes(from) ? from : (owners[0] ?? from)
  }

  /** Returns the near end. `done` is called after a round trip. */
  connect(link: Link, remote: Address, done: (isAccepted: boolean) => void): Socket {
    const { clock, reader, tap } = this.options
    const path = this.#path(link)
    const near = this.#dial(link, remote, done, (accept) => {
      if (!path.isBetweenNodes) return true
      // Only now is it clear which process of the other node has this connection.
      const original = { link, remote, accept, openedUs: clock.monotonicUs() }
      near.tapped = near.peer.tapped = tap?.open(link.from, link.to, original.openedUs, remote.port)
      const requests = reader && new RequestWeather(path, reader, path.options.random, this.#weatherMemory)
      if (requests === undefined) return true
      near.onClosed = () => requests.close()
      near.holdUs = (bytes) => {
        const { copies, holdMs } = requests.take(bytes)
        for (const copy of copies) clock.after(copy.afterMs * 1000, () => this.#sendCopy(original, copy.bytes))
        return holdMs * 1000
      }
      return true
    })
    return near
  }

  /** A copy is lost if its link is cut, or if its receiver was started again. */
  #sendCopy({ link, remote, accept, openedUs }: Original, bytes: Buffer): void {
    if (this.#path(link).held) return
    const onAccept = (current: Accept): boolean => {
      const tapped = current === accept ? this.options.tap?.open(link.from, link.to, openedUs) : undefined
      near.tapped = tapped
      near.peer.tapped = tapped && withoutDeliveries(tapped)
      return current === accept
    }
    const near = this.#dial(link, remote, (isAccepted) => isAccepted && !near.isClosed && near.send(bytes), onAccept)
    near.onReadable = () => {
      while (near.isReadable) near.read()
      near.end()
    }
    this.options.clock.after(copyTimeoutMs * 1000, () => near.close())
  }

  /** `onAccept` is called before the listener gets the connection, and may refuse it. */
  #dial(
    link: Link,
    remote: Address,
    done: (isAccepted: boolean) => void,
    onAccept: (accept: Accept) => boolean,
  ): Socket {
    const local = { address: this.#sourceAddress(link, remote), port: this.ephemeralPort() }
    const path = this.#path(link)
    const { random, world } = this.options
    const delayUs = path.isBetweenNodes && random.chance(0.5) ? random.between(0, world.connectionDelayUs ?? 0) : 0
    const near = new Socket(path, { local, remote, delayUs, isOpener: true })
    const far = new Socket(this.#path({ from: link.to, to: link.from }), { local: remote, remote: local, delayUs })
    near.peer = far
    far.peer = near
    near.transmit(() => {
      const accept = this.#acceptorAt(link, remote)
      const isAccepted = accept !== undefined && onAccept(accept)
      far.transmit(() => done(isAccepted))
      if (isAccepted) accept(far)
      else far.close()
    })
    return near
  }

  #sourceAddress({ from, to }: Link, { address }: Address): string {
    if (isIpv6(address)) return '::1'
    const own = this.#addresses.get(from)
    return own === undefined || (from === to && address !== own) ? '127.0.0.1' : own
  }

  /** Real runs relay connections to a node, whichever local address it listens on. */
  #acceptorAt({ from, to }: Link, remote: Address): Accept | undefined {
    const isRelayed = from !== to || this.#declaredPorts.has(remote.port)
    const [first] = isRelayed ? this.#listeners.at(to, remote.port) : []
    return (this.#listeners.find(to, remote) ?? first)?.accept
  }

  cut(links: readonly Link[]): void {
    for (const link of links) {
      const path = this.#path(link)
      if (path.held) continue
      path.held = []
      this.options.emit({ type: 'link-cut', link })
    }
  }

  heal(links: readonly Link[], isLossy = false): void {
    for (const link of links) {
      const path = this.#path(link)
      const { held } = path
      if (held === undefined) continue
      path.held = undefined
      const lost = isLossy ? [...path.blocked] : []
      path.blocked.clear()
      for (const socket of lost) socket.sever()
      for (const retransmit of held) retransmit()
      this.options.emit({ type: 'link-healed', link, held: held.length, destroyed: lost.length })
    }
  }

  setWeather(links: readonly Link[], weather?: LinkWeather): void {
    for (const link of links) {
      const path = this.#path(link)
      if (path.weather && !weather) {
        const requests = this.options.reader && { requests: path.requestCounts }
        this.options.emit({ type: 'link-weather', link, dropped: 0, duplicated: 0, delayed: path.delayed, ...requests })
        path.requestCounts = { held: 0, duplicated: 0 }
        path.delayed = 0
      }
      path.weather = weather
    }
  }

  #own(machine: Endpoint, port: Address['port']): void {
    this.#owners.set(port, (this.#owners.get(port) ?? new Set<Endpoint>()).add(machine))
  }

  #path(link: Link): Path {
    const name = `${link.from} ${link.to}`
    const path = this.#paths.get(name) ?? new Path(link, { ...this.options, random: this.options.random.fork(name) })
    this.#paths.set(name, path)
    return path
  }
}

/** The response to a copy reaches no node. */
function withoutDeliveries(tapped: TappedConnection): TappedConnection {
  return {
    sent: (...given) => tapped.sent(...given),
    delivered: () => undefined,
    ended: (...given) => tapped.ended?.(...given),
    close: (timeUs) => tapped.close(timeUs),
  }
}

/** The state of a directed link. */
class Path {
  readonly link: Link
  readonly options: NetworkOptions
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

  constructor(link: Link, options: NetworkOptions) {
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
    if (delayUs > 0) this.#arrivalUs = Math.max(this.#arrivalUs, this.#nowUs + delayUs)
    const { holds, random, world } = this.#path.options
    this.tapped?.sent(this.#path.link.from, bytes, this.#nowUs)
    const held = holds?.take(this.#path.link)
    if (held) this.#queue ??= new HeldQueue()
    if (this.holdUs) this.#arrivalUs = Math.max(this.#arrivalUs, this.#nowUs + this.holdUs(bytes))
    const splits = this.isBetweenNodes && world.splitsSegments === true
    for (let at = 0; at < bytes.length; ) {
      const left = Math.min(bytes.length - at, maxReadBytes)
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
    if (isReset) this.#sendSegment('reset')
    else this.end()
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
    this.transmit(() => {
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
