/**
 * The network between Maelstrom nodes and clients: delivers each line that a node prints. A link is named by the process
 * that printed the line, not by the message's `src`, because followers forward requests in the name of the client.
 * No message is ever duplicated: a correct node would execute a forwarded request twice.
 */
import type { Clock } from '../../base/clock.ts'
import { parseExact, stringifyExact } from '../../base/exact-json.ts'
import type { Random } from '../../base/random.ts'
import type { Link, LinkWeather } from '../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import type { MessageCounts, NodeId } from '../../interfaces/system.ts'
import type { ProtocolError } from '../../interfaces/system-event.ts'
import type { WireListener } from '../../interfaces/wire.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { drawAction, type WeatherCounts } from '../../messages/delivery/weather.ts'
import type { LineInput, LineRouter } from '../third-party/process.ts'
import { Backlog } from './backlog.ts'
import { extraField, protocolErrorText } from './protocol-errors.ts'
import { type Body, createServices, type Service } from './services.ts'
import { RoutedWire } from './wire.ts'

/** A client with its own id, which sends all its requests to one node. */
export interface MaelstromClient {
  /** Resolves with the reply, which may be an error, and may contain bigints. Never resolves if request or reply is lost. */
  request(body: Body): Promise<Body>
  close(): void
}

export interface RouterOptions {
  readonly nodes: readonly NodeId[]
  /** Writes a line to the log of a node. */
  log(node: NodeId, text: string): void
  emit(event: EventWithoutTime): void
  readonly clock: Clock
  /** Decides which messages the weather hits, and how old the answers of the services are. */
  readonly random: Random
  /** The time that each message takes, except those from and to clients. */
  readonly latencyMs: number
  /** How many messages may wait for delivery. Default: that of `Backlog`. */
  readonly maxBacklog?: number
  readonly listener?: WireListener | undefined
}

/** Each unknown destination is reported once, up to this number. */
const destinationsAtMost = 5

export class Router implements LineRouter {
  readonly messageCounts: Mutable<MessageCounts> = { betweenNodes: 0, withServices: 0 }
  /** The first error of each kind, and the first message to each unknown destination. */
  readonly #protocolErrors: ProtocolError[] = []
  readonly #options: RouterOptions
  readonly #services: ReadonlyMap<string, Service>
  /** Writes a line to the standard input of a node that runs. */
  readonly #inputs = new Map<NodeId, LineInput>()
  readonly #backlog: Backlog
  readonly #wire: RoutedWire | undefined
  /** Receives the replies to each client. */
  readonly #clients = new Map<string, (reply: Body) => void>()
  #clientCount = 0
  /** The number of lost messages of each link that is cut. */
  readonly #lost = new Map<string, number>()
  readonly #weather = new Map<string, { readonly weather: LinkWeather; readonly counts: Mutable<WeatherCounts> }>()
  /** Nodes whose first wrong line was logged. */
  readonly #warned = new Set<NodeId>()

  constructor(options: RouterOptions) {
    this.#options = options
    this.#wire = options.listener && new RoutedWire(options.listener, options.clock)
    this.#services = createServices(options.random.fork('services'))
    this.#backlog = new Backlog((what) => options.emit({ type: 'harness', what }), options.maxBacklog)
  }

  attach(node: NodeId, input: LineInput): void {
    this.#inputs.set(node, input)
  }

  detach(node: NodeId): void {
    this.#inputs.delete(node)
  }

  client(node: NodeId): MaelstromClient {
    const id = `c${this.#clientCount++}`
    let count = 0
    return {
      request: (body) =>
        new Promise((resolve) => {
          const msgId = ++count // From 1, as some programs treat 0 as absent.
          this.#clients.set(id, (reply) => {
            if (reply.in_reply_to === msgId) resolve(reply)
          })
          const message = { src: id, dest: node, body: { ...body, msg_id: msgId } }
          this.#pass({ from: 'clients', to: node }, () => this.#inputs.get(node)?.(JSON.stringify(message), noop))
        }),
      close: () => void this.#clients.delete(id),
    }
  }

  /** Delivers a line that the process of this node has printed. */
  receive(from: NodeId, line: string): void {
    const message = parse(line)
    if (message === undefined) {
      if (line.trim() !== '') this.#report({ node: from, kind: 'malformed line', detail: line })
      return this.#warn(from, `this line is not a message: ${line}`)
    }
    const { dest, body } = message
    const isForClient = /^c\d+$/.test(dest)
    if (this.#backlog.hasOverflowed && !isForClient) return // The run is ending.
    const service = this.#services.get(dest)
    if (service !== undefined) {
      // No fault reaches the services, as in Maelstrom.
      this.messageCounts.withServices += 2
      const release = this.#backlog.hold(line)
      this.#afterLatency(() => {
        release()
        const answer = { ...service(body, from), in_reply_to: body.msg_id }
        const reply = stringifyExact({ src: dest, dest: from, body: answer })
        const releaseReply = this.#backlog.hold(reply)
        this.#afterLatency(() => this.#write(from, reply, releaseReply))
      })
    } else if (this.#options.nodes.includes(dest)) {
      const report = this.#wire?.sent({ from, to: dest }, line)
      const release = this.#backlog.hold(line)
      const deliver = (): void => {
        if (this.#inputs.has(dest)) report?.delivered()
        this.#write(dest, line, release, report?.read)
      }
      this.messageCounts.betweenNodes++
      if (this.#pass({ from, to: dest }, () => this.#afterLatency(deliver))) return
      report?.dropped()
      release()
    } else if (isForClient) {
      const field = extraField(body)
      if (field !== undefined) this.#report({ node: from, kind: 'extra field', detail: `${field} in ${body.type}` })
      // A client that was closed after a time-out no longer receives replies.
      this.#pass({ from, to: 'clients' }, () => this.#clients.get(dest)?.(body))
    } else {
      this.#report({ node: from, kind: 'unknown destination', detail: dest })
      this.#warn(from, `there is no node, client or service '${dest}': ${line}`)
    }
  }

  cut(links: readonly Link[]): void {
    for (const link of links) {
      if (this.#lost.has(nameOf(link))) continue
      this.#lost.set(nameOf(link), 0)
      this.#options.emit({ type: 'link-cut', link })
    }
  }

  heal(links: readonly Link[]): void {
    for (const link of links) {
      const held = this.#lost.get(nameOf(link))
      if (held === undefined) continue
      this.#lost.delete(nameOf(link))
      this.#options.emit({ type: 'link-healed', link, held, destroyed: 0 })
    }
  }

  /** Sets the weather on these links, or ends it if `weather` is absent. */
  setWeather(links: readonly Link[], weather?: LinkWeather): void {
    for (const link of links) {
      const { counts = { dropped: 0, duplicated: 0, delayed: 0 } } = this.#weather.get(nameOf(link)) ?? {}
      if (weather) this.#weather.set(nameOf(link), { weather, counts })
      else if (this.#weather.delete(nameOf(link))) this.#options.emit({ type: 'link-weather', link, ...counts })
    }
  }

  /** A node that does not run loses the line. */
  #write(node: NodeId, line: string, done: () => void, onRead?: () => void): void {
    const input = this.#inputs.get(node)
    if (input === undefined || this.#backlog.hasOverflowed) done()
    else input(line, done, onRead)
  }

  #afterLatency(deliver: () => void): void {
    const { clock, latencyMs } = this.#options
    if (latencyMs === 0) deliver()
    else clock.after(latencyMs * 1000, deliver)
  }

  /** Delivers a message and returns true, unless its link loses it. */
  #pass(link: Link, deliver: () => void): boolean {
    const lost = this.#lost.get(nameOf(link))
    if (lost !== undefined) {
      this.#lost.set(nameOf(link), lost + 1)
      return false
    }
    const disturbed = this.#weather.get(nameOf(link))
    if (disturbed === undefined) {
      deliver()
      return true
    }
    const { weather, counts } = disturbed
    const action = drawAction(weather, this.#options.random)
    switch (action.do) {
      case 'pass':
      case 'duplicate':
        deliver()
        return true
      case 'drop':
        counts.dropped++
        return false
      case 'delay':
      case 'reorder':
        counts.delayed++
        this.#options.clock.after(action.ms * 1000, deliver)
        return true
      default:
        return action satisfies never
    }
  }

  #report({ node, kind, detail }: ProtocolError): void {
    const earlier = this.#protocolErrors.filter((each) => each.kind === kind)
    if (earlier.length >= (kind === 'unknown destination' ? destinationsAtMost : 1)) return
    const error = { node, kind, detail: readable(detail, 80) }
    if (earlier.some((each) => each.detail === error.detail)) return
    this.#protocolErrors.push(error)
    this.#options.emit({ type: 'protocol-error', ...error, what: protocolErrorText(error) })
  }

  #warn(node: NodeId, what: string): void {
    if (this.#warned.has(node)) return
    this.#warned.add(node)
    this.#options.log(node, `on standard output, ${readable(what, 500)}\nFurther such lines are ignored.`)
  }
}

type Mutable<Type> = { -readonly [Key in keyof Type]: Type[Key] }

function parse(line: string): { readonly dest: string; readonly body: Body } | undefined {
  try {
    const { dest, body } = parseExact(line) as { readonly dest?: unknown; readonly body?: Body }
    return typeof dest === 'string' && typeof body === 'object' && body ? { dest, body } : undefined
  } catch {
    return undefined
  }
}

function noop(): void {}

function nameOf({ from, to }: Link): string {
  return `${from}>${to}`
}
