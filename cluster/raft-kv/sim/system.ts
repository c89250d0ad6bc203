/** A whole system in one process, on virtual time. It behaves like one of real processes. */

import type { Cancel } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import { type Controls, clientLinks, type Endpoint, type Link, peerLinks } from '../../interfaces/controls.ts'
import { type EventWithoutTime, SystemEvents } from '../../interfaces/events.ts'
import type { MemberState } from '../../interfaces/members.ts'
import { MemberApi } from '../../interfaces/program/member-api.ts'
import type { NodeProgram } from '../../interfaces/program/program.ts'
import { parseStatus } from '../../interfaces/program/program-api.ts'
import type { SessionSettings } from '../../interfaces/runtime.ts'
import type { AuditResult, Connection, NodeId, NodeStatus, System } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { WireListener, WireMessage } from '../../interfaces/wire.ts'
import { MessageHolds } from '../../messages/delivery/message-holds.ts'
import { SessionClient } from '../../runtimes/session-client.ts'
import type { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { Audit } from '../audit/audit.ts'
import type { Message } from '../raft/message.ts'
import { SimConnection } from './connection.ts'
import { simControls } from './controls.ts'
import type { Delivery } from './messages.ts'
import { type Frame, SimLink } from './network.ts'
import { type CrashPointOptions, type Death, type NodeContext, SimNode } from './node.ts'
import type { SimTape } from './tape.ts'

export interface SimSystemOptions {
  readonly program: NodeProgram
  readonly nodes: readonly NodeId[]
  readonly options: Readonly<Record<string, unknown>>
  readonly scheduler: Scheduler
  readonly random: Random
  /** The links that faults may cut: those between nodes or, in a system without peers, those to the clients. */
  readonly links: 'peers' | 'clients'
  readonly log?: (node: NodeId, line: string) => void
  /** Called for every event of a node: messages, disk operations, timers, deaths. */
  readonly onTrace?: (timeUs: number, node: NodeId, what: string) => void
  /** Called for every message between nodes when it is lost, or right before its receiver gets it. */
  readonly onMessage?: (delivery: Delivery) => void
  /** Receives the same objects that real nodes send as lines of JSON. */
  readonly listener?: WireListener | undefined
  readonly tape?: SimTape | undefined
  /** Kills nodes at random in the middle of their work, and restarts them. */
  readonly crashPoints?: CrashPointOptions
  /** Whether messages are copied as text, as in a real network, instead of being shared objects. */
  readonly encodesMessages?: boolean
  /** Present if the clients use sessions and retry. */
  readonly sessions?: SessionSettings | undefined
}

export class SimSystem implements System {
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  readonly controls: Controls
  #scheduler: Scheduler
  #nodes = new Map<NodeId, SimNode>()
  /** By sender, then by receiver. */
  #links = new Map<Endpoint, Map<Endpoint, SimLink>>()
  #events: SystemEvents
  #connections = new Set<SimConnection>()
  #audit = new Audit()
  #awaited = new Set<NodeId>()
  #started: ((error?: Error) => void) | undefined
  /** Planned starts. Once a start has begun, `node-started` is reported, so cancelling it must report a death. */
  #starting = new Map<NodeId, { readonly cancel: Cancel; readonly hasBegun: boolean }>()
  #isStopped = false
  #restartRandom: Random
  #encodesMessages: boolean
  #sessions: SessionSettings | undefined
  #onMessage: ((delivery: Delivery) => void) | undefined
  #listener: WireListener | undefined
  #tape: SimTape | undefined
  #messageCount = 0
  #holds = new MessageHolds({}, (event) => this.#emit(event))
  /** When the current process of each node began to run. */
  #runningSinceUs = new Map<NodeId, number>()

  constructor(setup: SimSystemOptions) {
    const { program, nodes, options, scheduler, random, links } = setup
    this.nodes = nodes
    this.#scheduler = scheduler
    this.#events = new SystemEvents(scheduler)
    this.#onMessage = setup.onMessage
    this.#listener = setup.listener
    this.#tape = setup.tape
    this.#encodesMessages = setup.encodesMessages ?? false
    this.#sessions = setup.sessions
    this.#restartRandom = random.fork('restarts')
    const addresses = Object.fromEntries(nodes.map((node) => [node, `sim://${node}`]))
    const context: NodeContext = {
      scheduler,
      random,
      crashPoints: setup.crashPoints,
      onTrace: setup.onTrace,
      tape: setup.tape,
      send: (from, to, message) => this.#send(from, to, message),
      report: (node, event) => this.#emit({ type: 'trace', node, event }),
      diskHit: (node, hit) => this.#emit({ type: 'disk-hit', node, ...hit }),
      trace: (node, events) => {
        for (const event of events) this.#audit.observe({ timeUs: scheduler.monotonicUs(), node, event })
      },
      ready: (node) => {
        this.#emit({ type: 'node-ready', node })
        this.#awaited.delete(node)
        if (this.#awaited.size === 0) this.#announceStart()
      },
      died: (node, death) => this.#died(node, death),
      log: setup.log ?? (() => undefined),
    }
    for (const id of nodes) this.#nodes.set(id, new SimNode(program, { id, nodes, addresses, options }, context))
    for (const link of [...peerLinks(nodes), ...clientLinks(nodes)]) {
      const ofSender = this.#links.getOrInsertComputed(link.from, () => new Map())
      ofSender.set(link.to, new SimLink(link, scheduler, random.fork(`link ${link.from} ${link.to}`)))
    }
    this.links = links === 'peers' ? peerLinks(nodes) : clientLinks(nodes)
    const api = new MemberApi(
      ({ node, timeoutMs }, request, done) => {
        const connection = this.connectApi(node)
        connection.send(request, timeoutMs, (answer) => {
          connection.close()
          done('lost' in answer ? answer.lost : answer)
        })
      },
      (event) => this.#emit(event),
    )
    const controls = simControls({
      api,
      after: (us, run) => scheduler.after(us, run),
      node: (id) => this.#nodes.get(id),
      link: ({ from, to }) => this.#link(from, to),
      emit: (event) => this.#emit(event),
      restart: (id) => this.#startNode(id),
      cancelStart: (id) => this.#cancelStart(id),
      nodeDied: (id, death) => this.#afterDeath(id, death),
    })
    this.controls = { ...controls, holds: this.#holds }
  }

  start(done: (error?: Error) => void): void {
    this.#started = done
    for (const node of this.nodes) this.#awaited.add(node)
    for (const node of this.nodes) this.#startNode(node)
  }

  stop(done: () => void): void {
    this.#isStopped = true
    this.#announceStart(new Error('the system was stopped'))
    for (const [id, node] of this.#nodes) {
      const wasStarting = this.#cancelStart(id)
      if (!node.isAlive && !wasStarting) continue
      node.kill()
      this.#afterDeath(id, { how: 'stopped', cause: 'kill' })
    }
    this.#scheduler.after(0, done)
  }

  connect(node: NodeId): Connection {
    if (!this.#sessions) return this.connectApi(node)
    const open = (to: NodeId): SimConnection => this.connectApi(to)
    return new SessionClient({ ...this.#sessions, node, nodes: this.nodes, clock: this.#scheduler, open })
  }

  /** A connection that sends each request once, to any path of the API. */
  connectApi(node: NodeId): SimConnection {
    const target = this.#nodes.get(node)
    const request = this.#link('clients', node)
    const answer = this.#link(node, 'clients')
    if (!target || !request || !answer) throw new Error(`no such node: ${node}`)
    const connection = new SimConnection({
      node: target,
      requests: request,
      answers: answer,
      scheduler: this.#scheduler,
      tape: this.#tape,
      onClose: (closed) => this.#connections.delete(closed),
    })
    this.#connections.add(connection)
    return connection
  }

  subscribe(listener: (event: SystemEvent) => void): () => void {
    return this.#events.subscribe(listener)
  }

  leader(): NodeId | undefined {
    return this.#events.actingLeader()
  }

  memberState(node: NodeId): MemberState {
    return this.#events.memberState(node)
  }

  status(node: NodeId, timeoutMs: number, done: (status: NodeStatus | undefined) => void): void {
    const connection = this.connectApi(node)
    connection.send({ method: 'GET', path: '/status', body: undefined }, timeoutMs, (answer) => {
      connection.close()
      done(answer && 'status' in answer ? parseStatus(node, answer) : undefined)
    })
  }

  addresses(): Readonly<Record<NodeId, string>> {
    return {}
  }

  logs(): Readonly<Record<NodeId, string>> {
    return {}
  }

  #send(from: SimNode, to: NodeId, message: Message): void {
    const receiver = this.#nodes.get(to)
    const link = this.#link(from.id, to)
    if (!receiver || !link) throw new Error(`no such node: ${to}`)
    // Nodes must not change messages, as they may share them.
    const received: Message = this.#encodesMessages ? JSON.parse(JSON.stringify(message)) : message
    const sent = { sentUs: this.#scheduler.monotonicUs(), from: from.id, to, message }
    const seen = (this.#listener ?? this.#holds.isActive) && this.#reportSent(sent)
    const reportLoss = (lost: NonNullable<Delivery['lost']>): void => {
      this.#onMessage?.({ ...sent, lost })
      if (seen) this.#listener?.lost?.(seen, lost)
    }
    const frame: Frame = {
      deliver: () => {
        // A dead node refuses the message. A moment later `lose` is called.
        if (receiver.isAlive) this.#onMessage?.({ ...sent, receivedUs: this.#scheduler.monotonicUs() })
        if (seen && receiver.isAlive) this.#listener?.delivered(seen, this.#scheduler.monotonicUs())
        const onRead = seen ? () => this.#listener?.read?.(seen.id, this.#scheduler.monotonicUs()) : undefined
        return receiver.deliver(from.id, received, onRead)
      },
      lose: (cause) => {
        reportLoss(cause)
        from.unreachable(to, cause)
      },
      drop: () => reportLoss('dropped'),
    }
    const held = this.#holds.take(link.link)
    link.send(frame, held)
    if (held?.resets) this.#scheduler.after(0, () => from.unreachable(to, 'reset'))
  }

  #reportSent({ from, to, sentUs, message: body }: Delivery): WireMessage {
    const openedUs = this.#runningSinceUs.get(from) ?? sentUs
    const message = { id: this.#messageCount++, from, to, sentUs, openedUs, body }
    this.#listener?.sent(message)
    this.#holds.sent(message)
    return message
  }

  #startNode(id: NodeId, afterUs = 0): void {
    const node = this.#nodes.get(id)
    if (!node || node.isAlive || node.isWiped || this.#isStopped || this.#starting.get(id)?.hasBegun) return
    this.#cancelStart(id)
    const start = (): void => {
      // A real child process takes some time to start, too.
      const cancel = this.#scheduler.after(20_000, () => {
        this.#starting.delete(id)
        this.#runningSinceUs.set(id, this.#scheduler.monotonicUs())
        node.start()
      })
      this.#starting.set(id, { cancel, hasBegun: true })
      this.#emit({ type: 'node-started', node: id })
    }
    if (afterUs === 0) start()
    else this.#starting.set(id, { cancel: this.#scheduler.after(afterUs, start), hasBegun: false })
  }

  /** Returns true if the start had begun, so that its end must be reported as a death. */
  #cancelStart(id: NodeId): boolean {
    const starting = this.#starting.get(id)
    starting?.cancel()
    this.#starting.delete(id)
    return starting?.hasBegun ?? false
  }

  #died(id: NodeId, { error, isRandom = false, ...death }: Death): void {
    this.#afterDeath(id, death)
    if (isRandom) this.#startNode(id, this.#restartRandom.between(1_000, 1_500_000))
    if (error) this.#announceStart(error)
  }

  #afterDeath(id: NodeId, death: Omit<Death, 'error' | 'isRandom'>): void {
    for (const ofSender of this.#links.values()) {
      for (const link of ofSender.values()) if (link.link.from === id || link.link.to === id) link.reset()
    }
    for (const connection of this.#connections) connection.nodeDied(id)
    this.#emit({ type: 'node-dead', node: id, wanted: death.cause !== 'itself', ...death })
  }

  #announceStart(error?: Error): void {
    const started = this.#started
    this.#started = undefined
    if (started) this.#scheduler.after(0, () => started(error))
  }

  #link(from: Endpoint, to: Endpoint): SimLink | undefined {
    return this.#links.get(from)?.get(to)
  }

  audited(startUs?: number): AuditResult {
    return this.#audit.result(startUs)
  }

  #emit(event: EventWithoutTime): void {
    this.#events.emit(event)
  }
}
