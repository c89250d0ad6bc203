/**
 * The link proxies. Other nodes, and sometimes clients, connect to a node through the port of a proxy, which stays the
 * same when the node restarts. A connection belongs to two links, one for each direction.
 */
import { connect, createServer, type Server, type Socket } from 'node:net'
import { signalTo } from '../processes/process-tree.ts'
import type { Link, LinkWeather } from '../system/system.ts'
import { ConnectionOwners } from './connection-owner.ts'
import type { ProxyCommand, ProxyLine, SharedPort } from './links.ts'
import { listenOn } from './messages.ts'
import { carry, ProxyLink } from './proxy-link.ts'

/** One connection through a proxy: the socket of the client and that to the node. */
interface Pair {
  readonly downstream: Socket
  readonly upstream: Socket | undefined
  /** The links that were cut when the connection was made. */
  readonly cutAtStart: readonly ProxyLink[]
}

const host = '127.0.0.1'

/** All link proxies of one system. */
export class Proxies {
  readonly #answer: (line: ProxyLine) => void
  readonly #links = new Map<string, ProxyLink>()
  readonly #servers: Server[] = []
  readonly #pairs = new Set<Pair>()
  readonly #owners = new ConnectionOwners()

  constructor(answer: (line: ProxyLine) => void) {
    this.#answer = answer
  }

  run(command: ProxyCommand): void {
    switch (command.do) {
      case 'open':
        return void this.#open(command) // An error ends this process, which the controller notices.
      case 'processes':
        return this.#owners.set(command.node, command)
      case 'cut':
        for (const link of this.#known(command.links)) if (!link.isCut) this.#cut(link)
        return
      case 'heal':
        for (const link of this.#known(command.links)) if (link.isCut) this.#heal(link)
        return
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
    for (const pair of this.#pairs) destroy(pair)
  }

  async #open({ hasFrames, nodes, ports }: ProxyCommand & { readonly do: 'open' }): Promise<void> {
    const ends = [...nodes, 'clients']
    // Includes the links from a node to itself, which no fault cuts.
    for (const from of ends) {
      for (const to of ends) this.#links.set(nameOf({ from, to }), new ProxyLink({ from, to }, hasFrames))
    }
    const opened: Record<string, Record<string, number>> = {}
    for (const port of ports) opened[port.node] = { ...opened[port.node], [port.name]: await this.#listen(port) }
    this.#answer({ type: 'open', ports: opened })
  }

  #listen(port: SharedPort): Promise<number> {
    // Connections begin paused, because their links are not known at once.
    const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true }
    const server = createServer(options, (socket) => void this.#accept(port, socket))
    this.#servers.push(server)
    return new Promise((resolve, reject) => {
      listenOn(server, { host, port: 0 }, (error, number) => (error ? reject(error) : resolve(number)))
    })
  }

  async #accept({ node, target, ...port }: SharedPort, downstream: Socket): Promise<void> {
    downstream.on('error', ignore)
    const { localPort = 0, remotePort = 0 } = downstream
    const from = port.from ?? (await this.#owners.find({ localPort, remotePort })) ?? 'clients'
    const [forward, backward] = this.#known([
      { from, to: node },
      { from: node, to: from },
    ])
    if (forward === undefined || backward === undefined || downstream.destroyed) return
    const upstream = forward.isCut
      ? undefined
      : connect({ host, port: target, allowHalfOpen: true, noDelay: true }).on('error', ignore)
    const pair: Pair = { downstream, upstream, cutAtStart: [forward, backward].filter((link) => link.isCut) }
    this.#pairs.add(pair)
    carry(forward, downstream, upstream)
    if (upstream) carry(backward, upstream, downstream)
    downstream.resume()
    // A connection made during the cut is kept until the heal counts it, even if the client has closed it.
    for (const socket of upstream ? [downstream, upstream] : []) {
      socket.on('close', () => downstream.destroyed && upstream?.destroyed && this.#pairs.delete(pair))
    }
  }

  #known(links: readonly Link[]): ProxyLink[] {
    return links.flatMap((link) => this.#links.get(nameOf(link)) ?? [])
  }

  #cut(link: ProxyLink): void {
    link.cut()
    this.#answer({ type: 'link-cut', link: link.link })
  }

  #heal(link: ProxyLink): void {
    for (const pair of this.#pairs) {
      if (!pair.cutAtStart.includes(link)) continue
      link.destroyed++
      this.#pairs.delete(pair)
      destroy(pair)
    }
    link.heal()
    this.#answer({ type: 'link-healed', link: link.link, held: link.held, destroyed: link.destroyed })
  }

  #setWeather(state: ProxyLink, weather: LinkWeather | undefined): void {
    const { effects, hasFrames, link, weather: before } = state
    state.setWeather(weather)
    if (before === undefined || weather !== undefined) return
    const { resets, ...counts } = effects
    this.#answer({ type: 'link-weather', link, ...counts, ...(hasFrames ? {} : { resets }) })
  }
}

function destroy({ downstream, upstream }: Pair): void {
  downstream.resetAndDestroy()
  upstream?.resetAndDestroy()
}

/** The 'close' event that follows the error is handled instead. */
function ignore(): void {}

function nameOf({ from, to }: Link): string {
  return `${from}>${to}`
}
