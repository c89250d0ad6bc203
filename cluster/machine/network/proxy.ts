/**
 * The link proxies. Other nodes, and sometimes clients, connect to a node through the port of a proxy, which stays the
 * same when the node restarts. A connection belongs to two links, one for each direction.
 */

import { createServer, type Server, type Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Link, LinkWeather } from '../../interfaces/controls.ts'
import type { NodeId } from '../../interfaces/system.ts'
import { DecoderMemory } from '../../messages/decode/reading/memory.ts'
import { decodingTap } from '../../messages/decode/tap.ts'
import { loadFormats } from '../../messages/decode-file.ts'
import { MessageHolds } from '../../messages/delivery/message-holds.ts'
import { Batches } from '../../messages/raft/batches.ts'
import { RaftReader } from '../../messages/raft/reader.ts'
import { signalTo } from '../processes/process-tree.ts'
import { ConnectionOwners } from './connection-owner.ts'
import type { ProxiedNodes, ProxyCommand, ProxyLine, SharedPort } from './links.ts'
import { listenOn } from './messages.ts'
import { ProxyLink } from './proxy-link.ts'
import { Pair, type PairOptions } from './proxy-pair.ts'
import { type Route, routeOf } from './stand-ins.ts'
import { type TrafficOutput, TrafficWriter } from './traffic.ts'

/** The channel to the controller. */
export interface ProxyOutput extends TrafficOutput {
  write(line: ProxyLine): void
}

const host = '127.0.0.1'

/** All link proxies of one system. */
export class Proxies {
  readonly #output: ProxyOutput
  readonly #links = new Map<string, ProxyLink>()
  readonly #servers: Server[] = []
  readonly #pairs = new Set<Pair>()
  readonly #owners = new ConnectionOwners()
  readonly #memory = new DecoderMemory()
  #nodes: readonly NodeId[] = []
  #records: ProxiedNodes['records']
  #traffic: TrafficWriter | undefined
  #reader: RaftReader | undefined
  #holding: PairOptions['holding']
  /** Resolved when each connection that was accepted so far has its pair. */
  #accepted = Promise.resolve()

  constructor(output: ProxyOutput) {
    this.#output = output
  }

  run(command: ProxyCommand): void {
    switch (command.do) {
      case 'open':
        return void this.#open(command) // An error ends this process, which the controller notices.
      case 'processes':
        return this.#owners.set(command.node, command)
      case 'sync':
        return void this.#sync(command.starts)
      case 'cut':
        for (const link of this.#known(command.links)) if (!link.isCut) this.#cut(link)
        return
      case 'heal':
        for (const link of this.#known(command.links)) if (link.isCut) this.#heal(link, command.isLossy)
        return
      case 'hold':
        return this.#holding?.holds.begin(command.id, command.links, command.hold)
      case 'release':
        return this.#holding?.holds.end(command.id)
      case 'weather':
        for (const link of this.#known(command.links)) this.#setWeather(link, command.weather)
        return
      default:
        command satisfies never
    }
  }

  /** Kills the processes of all nodes that were announced by the command `processes`, and those that they start now. */
  killNodes(): void {
    for (let attempt = 0; attempt < 100; attempt++) {
      const alive = this.#owners.processes()
      if (alive.length === 0) return
      for (const pid of alive) signalTo(pid, 'SIGKILL')
    }
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const pair of this.#pairs) pair.destroy()
  }

  async #open({ hasFrames, holds, nodes, places = [], ports, records, requests }: ProxiedNodes): Promise<void> {
    this.#reader = requests && new RaftReader(requests)
    this.#holding = holds && this.#newHolding(holds)
    this.#nodes = nodes
    this.#records = records
    this.#traffic = records && new TrafficWriter(this.#output)
    const ends = [...nodes, 'clients']
    // Includes the links from a node to itself, which no fault cuts.
    for (const from of ends) {
      for (const to of ends) this.#links.set(nameOf({ from, to }), new ProxyLink({ from, to }, hasFrames))
    }
    const opened: Record<string, Record<string, number>> = {}
    for (const port of ports) {
      const number = await this.#listen({ host, port: 0 }, (socket) => this.#routeTo(port, socket))
      opened[port.node] = { ...opened[port.node], [port.name]: number }
    }
    for (const port of new Set(places.flatMap((place) => Object.values(place.port))))
      await this.#listen({ port }, (socket) => Promise.resolve(routeOf(places, socket)))
    this.#answer({ type: 'open', ports: opened })
  }

  #newHolding({ mapping, formats = {} }: NonNullable<ProxiedNodes['holds']>): PairOptions['holding'] {
    const holds = new MessageHolds(mapping, (event) => this.#answer(event))
    return { holds, tap: decodingTap(holds.listener(), loadFormats(formats), new Batches(mapping), this.#memory) }
  }

  /** Without a host, it listens at all addresses. */
  #listen(address: { host?: string; port: number }, findRoute: (socket: Socket) => Promise<Route | undefined>) {
    // Connections begin paused, because their links are not known at once.
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (socket) => {
      socket.on('error', ignore)
      const accepted = findRoute(socket).then((route) => this.#accept(socket, route))
      this.#accepted = this.#accepted.then(() => accepted)
    })
    this.#servers.push(server)
    return new Promise<number>((resolve, reject) => {
      listenOn(server, address, (error, number) => (error ? reject(error) : resolve(number)))
    })
  }

  async #routeTo({ node, target, ...port }: SharedPort, socket: Socket): Promise<Route | undefined> {
    // Peers try a dead node again and again. Without a cut, the result is a reset for each of them.
    const isCut = ({ isCut, link }: ProxyLink): boolean => isCut && (link.from === node || link.to === node)
    if (this.#owners.isDead(node) && ![...this.#links.values()].some(isCut)) return undefined
    const { localPort = 0, remotePort = 0 } = socket
    const from = port.from ?? (await this.#owners.find({ localPort, remotePort }))
    if (from === undefined) {
      const detail = 'their connection was closed before faultline had found its node'
      socket.once('data', () => {
        for (const from of this.#nodes) if (from !== node) this.#traffic?.gap({ from, to: node }, detail)
      })
    }
    return { from: from ?? 'clients', to: node, targets: [{ host, port: target }] }
  }

  #accept(downstream: Socket, route: Route | undefined): void {
    const [forward, backward] = this.#known(route ? [route, { from: route.to, to: route.from }] : [])
    if (route === undefined || forward === undefined || backward === undefined) return void downstream.resetAndDestroy()
    if (downstream.destroyed) return
    const isBetweenNodes = route.from !== route.to && route.from !== 'clients'
    const pair: Pair = new Pair({
      downstream,
      forward,
      backward,
      targets: route.targets,
      ...(isBetweenNodes && { traffic: this.#traffic, reader: this.#reader, holding: this.#holding }),
      memory: this.#memory,
      skipsUnknownFormats: this.#records === 'known',
      onClose: () => this.#pairs.delete(pair),
    })
    this.#pairs.add(pair)
  }

  async #sync(starts: NodeId | undefined): Promise<void> {
    // Accepts the connections that wait in the kernel. Each turn of the loop takes one, and a queue holds at most 512.
    for (let turn = 0, before: unknown; turn < 512 && before !== this.#accepted; turn++) {
      before = this.#accepted
      await nextTurn()
      await nextTurn()
    }
    await this.#accepted
    if (starts !== undefined) for (const pair of this.#pairs) pair.nodeStarts(starts)
    this.#traffic?.flush()
    this.#answer({ type: 'synced' })
  }

  #known(links: readonly Link[]): ProxyLink[] {
    return links.flatMap((link) => this.#links.get(nameOf(link)) ?? [])
  }

  #cut(link: ProxyLink): void {
    link.cut()
    this.#answer({ type: 'link-cut', link: link.link })
  }

  #heal(link: ProxyLink, isLossy = false): void {
    for (const pair of this.#pairs) {
      const isLost = isLossy && link.held > 0 && pair.uses(link)
      if (!isLost && !pair.cutAtStart.includes(link)) continue
      link.destroyed++
      pair.destroy()
    }
    link.heal()
    this.#answer({ type: 'link-healed', link: link.link, held: link.held, destroyed: link.destroyed })
  }

  #setWeather(state: ProxyLink, weather: LinkWeather | undefined): void {
    const { effects, hasFrames, link, requestCounts, weather: before } = state
    state.setWeather(weather)
    if (before === undefined || weather !== undefined) return
    const { resets, ...counts } = effects
    this.#answer({
      type: 'link-weather',
      link,
      ...counts,
      ...(hasFrames ? {} : { resets }),
      ...(this.#reader && { requests: requestCounts }),
    })
  }

  #answer(line: ProxyLine): void {
    this.#output.write(line)
  }
}

/** The 'close' event that follows the error is handled instead. */
function ignore(): void {}

function nameOf({ from, to }: Link): string {
  return `${from}>${to}`
}
