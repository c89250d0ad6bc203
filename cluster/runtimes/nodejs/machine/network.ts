/** The network between simulated machines: their addresses and listeners, the opening of connections, and faults of links. */

import type { Endpoint, Link, LinkWeather } from '../../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../../interfaces/events.ts'
import type { Tap, TappedConnection } from '../../../interfaces/wire.ts'
import { DecoderMemory } from '../../../messages/decode/reading/memory.ts'
import { copyTimeoutMs, RequestWeather } from '../../../messages/delivery/request-weather.ts'
import type { RaftReader } from '../../../messages/raft/reader.ts'
import { type Address, type Binding, isIpv6, Listeners } from './listeners.ts'
import { Path, type PathOptions, Socket } from './socket.ts'

export interface NetworkOptions extends PathOptions {
  emit(event: EventWithoutTime): void
  readonly tap?: Tap | undefined
  /** Exists if the weather acts on whole requests. */
  readonly reader?: RaftReader | undefined
}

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
  readonly #servers = new Set<Endpoint>()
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
    this.#servers.add(machine)
    return this.#listeners.add(machine, { ...binding, accept })
  }

  isInUse(machine: Endpoint, binding: Binding): boolean {
    return this.#listeners.isInUse(machine, binding)
  }

  hasEverListened(machine: Endpoint): boolean {
    return this.#servers.has(machine)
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
    this.#owners.getOrInsertComputed(port, () => new Set()).add(machine)
  }

  #path(link: Link): Path {
    const name = `${link.from} ${link.to}`
    return this.#paths.getOrInsertComputed(
      name,
      () => new Path(link, { ...this.options, random: this.options.random.fork(name) }),
    )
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
