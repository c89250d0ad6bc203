/** Controls the link proxies, which run in a separate child process. */
import { fileURLToPath } from 'node:url'
import { type Child, startChild, tailOf } from '../processes/children.ts'
import type { EventWithoutTime } from '../system/events.ts'
import type { Endpoint, Link, LinkWeather, NodeId } from '../system/system.ts'
import type { NodeProcesses } from './connection-owner.ts'

/** A port of a node that others know by the address of its proxy. */
export interface SharedPort {
  readonly node: NodeId
  /** Distinguishes several such ports of one node. */
  readonly name: string
  /** The port at which the node itself listens. */
  readonly target: number
  /** Who connects to it. Default: several do, so the process that has made a connection decides. */
  readonly from?: Endpoint
}

/** Ports by node and name, such as those of the proxies. They stay the same during the whole run. */
export type NodePorts = Readonly<Record<NodeId, Readonly<Record<string, number>>>>

/** A command to the process that runs the link proxies. `open` comes first, and only once. */
export type ProxyCommand =
  | ({ readonly do: 'open' } & ProxiedNodes)
  /** The processes that were started for a node. */
  | ({ readonly do: 'processes'; readonly node: NodeId } & NodeProcesses)
  | { readonly do: 'cut' | 'heal'; readonly links: readonly Link[] }
  /** Sets the weather on links, or ends it if `weather` is absent. */
  | { readonly do: 'weather'; readonly links: readonly Link[]; readonly weather?: LinkWeather | undefined }

/** A line from the link proxies: the answer to `open`, or an event of a link that has changed. */
export type ProxyLine = { readonly type: 'open'; readonly ports: NodePorts } | EventWithoutTime

interface ProxiedNodes {
  readonly nodes: readonly NodeId[]
  readonly ports: readonly SharedPort[]
  /** Whether the nodes send each other the messages of this project, which the weather treats one by one. */
  readonly hasFrames: boolean
}

export interface LinkProxiesOptions extends ProxiedNodes {
  /** Log file of the proxies' process. */
  readonly log: string
  emit(event: EventWithoutTime): void
}

export class LinkProxies {
  readonly #child: Child
  #stopped: (() => void) | undefined
  #isDead = false

  /** Starts the process. Calls `opened` once all ports are bound. */
  constructor({ emit, log, ...proxied }: LinkProxiesOptions, opened: (ports: NodePorts) => void) {
    this.#child = startChild({
      entry: fileURLToPath(new URL('./proxy-child.ts', import.meta.url)),
      name: 'link-proxies',
      log,
      onLine: (text) => {
        const line: ProxyLine = JSON.parse(text) // Written by `proxy-child.ts`.
        if (line.type === 'open') opened(line.ports)
        else emit(line)
      },
      onExit: ({ how }) => {
        this.#isDead = true
        if (this.#stopped) this.#stopped()
        else emit({ type: 'harness', what: `the link proxies died: ${how}\n${tailOf(log)}`.trim() })
      },
      cleansUp: true,
    })
    this.#send({ do: 'open', ...proxied })
  }

  /**
   * The processes that were started for a node. When the controller dies, the proxies kill all processes of
   * all nodes.
   */
  processes(node: NodeId, processes: NodeProcesses): void {
    this.#send({ do: 'processes', node, ...processes })
  }

  cut(links: readonly Link[]): void {
    this.#send({ do: 'cut', links })
  }

  heal(links: readonly Link[]): void {
    this.#send({ do: 'heal', links })
  }

  /** Sets the weather on these links, or ends it if `weather` is absent. */
  setWeather(links: readonly Link[], weather?: LinkWeather): void {
    this.#send({ do: 'weather', links, weather })
  }

  stop(done: () => void): void {
    if (this.#isDead) return done()
    this.#stopped = done
    this.#child.signal('SIGKILL')
  }

  #send(command: ProxyCommand): void {
    this.#child.write(JSON.stringify(command))
  }
}
