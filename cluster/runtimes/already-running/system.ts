/**
 * A cluster that already runs. The tester sends operations to its nodes, breaks them by the commands of the definition,
 * and observes what these commands did.
 */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import { makeDirectory } from '../../base/make-directory.ts'
import { ClientConnection } from '../../definitions/clients/client-connection.ts'
import { nodeAccess } from '../../definitions/clients/node-access.ts'
import { NodeMonitor } from '../../definitions/clients/node-monitor.ts'
import { prepareSystem } from '../../definitions/clients/trial.ts'
import type { DefinedNode, SystemDefinition } from '../../definitions/definition.ts'
import { servingNodes } from '../../definitions/nodes.ts'
import { type Controls, type Link, peerLinks } from '../../interfaces/controls.ts'
import { type EventWithoutTime, SystemEvents } from '../../interfaces/events.ts'
import type { Control } from '../../interfaces/fault.ts'
import type { Connection, FaultCommands, NodeAccess, NodeId, System } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { WorkloadSpec } from '../../interfaces/workload-spec.ts'
import { CommandControls } from './command-controls.ts'
import { asSystem, type ClusterDefinition, clusterNodes, withPrefix } from './definition.ts'
import { observe, silentNodes } from './observe.ts'
import { OwnFaultRecords } from './own-faults.ts'
import { opensWithin } from './port.ts'
import { Probes } from './probes.ts'

export interface RunningSystemOptions {
  readonly definition: ClusterDefinition
  readonly workload: WorkloadSpec
  readonly opTimeoutMs?: number | undefined
  readonly options: DefinedNode['options']
  readonly logDirectory: string
  readonly clock: Clock
  /** The controls that the planned faults use. Default: any fault may occur. */
  readonly usedControls?: readonly Control[]
}

/** At the start of a run, all nodes must accept connections within this time. */
const reachableMs = 5_000

export class RunningSystem implements System {
  readonly nodes: readonly NodeId[]
  readonly servingNodes: readonly NodeId[]
  readonly links: readonly Link[]
  readonly controls: Partial<Controls>
  readonly access: NodeAccess
  readonly commands: FaultCommands
  readonly status?: NonNullable<System['status']>
  readonly #options: RunningSystemOptions
  readonly #definition: SystemDefinition
  readonly #nodes: readonly DefinedNode[]
  readonly #events: SystemEvents
  readonly #monitor: NodeMonitor
  readonly #faults: CommandControls
  readonly #ownFaults: OwnFaultRecords
  readonly #probes: Probes
  readonly #connections = new Set<Connection>()
  readonly #startTime = new Date()
  /** When another node became the leader. */
  readonly #elections: { readonly node: NodeId; readonly timeUs: number }[] = []
  readonly #stop = new AbortController()
  #stopped: Promise<void> | undefined

  constructor(options: RunningSystemOptions) {
    const { clock, definition, logDirectory } = options
    const prefix = `faultline-${this.#startTime.getTime().toString(36)}-`
    this.#options = options
    this.#definition = withPrefix(asSystem(definition), prefix)
    this.#nodes = clusterNodes(definition, options.options)
    this.nodes = this.#nodes.map(({ id }) => id)
    this.servingNodes = servingNodes(this.#definition, this.#nodes).map(({ id }) => id)
    this.links = peerLinks(this.nodes)
    this.#events = new SystemEvents(clock)
    this.#monitor = new NodeMonitor(this.#definition, this.#nodes, clock)
    if (definition.applied) {
      this.status = (node, timeoutMs, done) => this.#monitor.status(this.#node(node), timeoutMs, done)
    }
    this.#faults = new CommandControls({
      definition,
      clock,
      signal: this.#stop.signal,
      node: (id) => this.#node(id),
      hasOwnFaults: () => this.#ownFaults.hasOpenFaults,
      emit: (event) => this.#emit(event),
      log: (text) => this.#log(text),
    })
    this.#ownFaults = new OwnFaultRecords(
      definition.nodes,
      (text) => this.#log(text),
      () => this.#faults.retryPostponed(),
    )
    this.access = {
      ...nodeAccess(this.#definition, this.#nodes),
      record: (fault, node) => this.#ownFaults.record(fault, node),
    }
    this.#probes = new Probes({
      workload: options.workload,
      definition: this.#definition,
      nodes: this.#nodes,
      clock,
      status: this.status,
      isBeforeFaults: () => this.#faults.outages.length === 0 && !this.#ownFaults.hasBegun,
      onResponse: (node, sentUs) => this.#faults.responded(node, sentUs),
    })
    this.controls = this.#faults.controls
    this.commands = {
      whenFinished: (done) => this.#faults.whenFinished(done),
      observed: (fault) => {
        const { delays, signals } = this.#probes
        return observe(fault, { outages: this.#faults.outages, signals, delays, elections: this.#elections })
      },
    }
    makeDirectory(logDirectory)
    this.#log(`the keys of this run begin with ${prefix}`)
  }

  start(done: (error?: Error) => void): void {
    this.#prepare().then(
      () => done(),
      (error: unknown) => done(error instanceof Error ? error : new Error(String(error))),
    )
  }

  /** Ends all faults, and collects the logs. */
  stop(done: () => void): void {
    this.#stopped ??= this.#end()
    // An error stays uncaught, and so becomes the cause of the run's outcome before `done` is called.
    void this.#stopped.finally(() => setImmediate(done))
  }

  connect(id: NodeId): Connection {
    const connection = new ClientConnection({
      definition: this.#definition,
      workload: this.#options.workload,
      node: this.#node(id),
      clock: this.#options.clock,
      onMistake: (what) =>
        this.#emit({ type: 'harness', what: `the system definition is wrong: ${what}`, isInDefinition: true }),
    })
    this.#connections.add(connection)
    return this.#probes.watched(id, connection)
  }

  subscribe(listener: (event: SystemEvent) => void): () => void {
    return this.#events.subscribe(listener)
  }

  leader(draw?: number): NodeId | undefined {
    return this.#events.actingLeader(draw)
  }

  steppedDown(): readonly NodeId[] {
    return this.#events.steppedDown()
  }

  hasOneLeader(): boolean {
    return this.#definition.leads === undefined || this.#monitor.hasOneLeader()
  }

  hasOpenFaults(): boolean {
    return this.#faults.hasOpenFaults()
  }

  absentNodes(): readonly NodeId[] {
    const silent = silentNodes(this.#faults.outages, this.#probes.signals)
    return this.nodes.filter((node) => this.#faults.isStarting(node) || silent.includes(node))
  }

  addresses(): Readonly<Record<NodeId, string>> {
    return this.#options.definition.nodes
  }

  logs(): Readonly<Record<NodeId, string>> {
    return this.#options.definition.logs === undefined
      ? {}
      : Object.fromEntries(this.nodes.map((id) => [id, this.#logOf(id)]))
  }

  async #prepare(): Promise<void> {
    await this.#faults.endEarlierFaults((fault) =>
      this.#ownFaults.corrected(fault, this.#options.definition, this.#nodes),
    )
    const areReady = await Promise.all(this.#nodes.map((node) => opensWithin(node, reachableMs, this.#stop.signal)))
    const silent = this.#nodes.filter((_node, at) => !areReady[at])
    if (silent.length > 0) {
      const text = silent.map(({ address, id }) => `${id} at ${address}`).join(', ')
      throw new Error(`no connection to ${text} within ${reachableMs / 1000} s`)
    }
    await prepareSystem({ ...this.#options, definition: this.#definition, signal: this.#stop.signal }, this.#nodes)
    for (const node of this.#nodes) this.#follow(node)
    if (Object.keys(this.controls).length > 0 && this.#options.usedControls?.length !== 0) await this.#probes.start()
  }

  async #end(): Promise<void> {
    this.#stop.abort()
    this.#monitor.close()
    this.#probes.close()
    for (const connection of this.#connections) connection.close()
    await this.#ownFaults.endAll(this.#faults.endAll())
    await Promise.all(this.#nodes.map((node) => this.#collectLog(node)))
  }

  #follow(node: DefinedNode): void {
    this.#monitor.follow(node, (event) => {
      const before = this.leader()
      this.#emit({ type: 'trace', node: node.id, event })
      if (before === undefined || before === node.id || this.leader() !== node.id) return
      this.#elections.push({ node: node.id, timeUs: this.#options.clock.monotonicUs() })
    })
  }

  async #collectLog(node: DefinedNode): Promise<void> {
    const { logs } = this.#options.definition
    if (logs === undefined) return
    const { output } = await this.#faults.run(logs, { node, start: this.#startTime.toISOString() })
    appendFileSync(this.#logOf(node.id), output)
  }

  #node(id: NodeId): DefinedNode {
    const node = this.#nodes.find((each) => each.id === id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  #emit(event: EventWithoutTime): void {
    if (event.type === 'harness' || event.type === 'command-failed') this.#log(event.what)
    if (event.type === 'node-ready') this.#follow(this.#node(event.node))
    if (event.type === 'node-ready' || event.type === 'link-healed') this.#probes.sendAgain()
    this.#events.emit(event)
  }

  #logOf(name: string): string {
    return join(this.#options.logDirectory, `${name}.log`)
  }

  /** The log of the tester's own commands. */
  #log(text: string): void {
    appendFileSync(this.#logOf('commands'), `${new Date().toISOString()} ${text}\n`)
  }
}
