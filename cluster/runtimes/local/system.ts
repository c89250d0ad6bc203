/** A system whose nodes are child processes on this machine. */

import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../base/clock.ts'
import { setDeadline } from '../../base/clock.ts'
import { makeDirectory } from '../../base/make-directory.ts'
import { type Controls, clientLinks, type Link, peerLinks } from '../../interfaces/controls.ts'
import { CrashAtStart, isCrashAtStart } from '../../interfaces/crashes.ts'
import { type EventWithoutTime, SystemEvents } from '../../interfaces/events.ts'
import type { MemberState } from '../../interfaces/members.ts'
import type { HostFunction, WriteError } from '../../interfaces/system.ts'
import {
  type AuditResult,
  type Connection,
  type MessageCounts,
  membersOf,
  type NodeAccess,
  type NodeId,
  replyToUnreachable,
  type System,
} from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { NodeStacks } from '../../interfaces/waiting.ts'
import { LinkProxies, type NodePorts, type SharedPort, type TrafficOptions } from '../../machine/network/links.ts'
import { tailOf } from '../../machine/processes/children.ts'
import { changeControls } from '../change-controls.ts'
import { lateAfterReady } from '../failed-start.ts'
import { type ControlsOptions, processControls } from './controls.ts'
import { NodeChild, type NodeEvent } from './node-child.ts'
import type { NodeRunner, RunnerSite } from './node-runner.ts'

export interface ProcessSystemOptions extends ControlsOptions {
  /** Directory of the nodes' data (`n1/`), created if it is absent. Nodes start with the data that is there. */
  readonly directory: string
  /** Directory of the logs (`n1.log`), created if it is absent; `directory` by default. */
  readonly logDirectory?: string
  /** The controller's clock, for the times of events and for time-outs. */
  readonly clock: Clock
  /** The links that faults may cut: those between nodes or, in a system without peers, those to the clients. */
  readonly links: 'peers' | 'clients'
  /** Whether connections to nodes go through proxies, which break them. Default: true. */
  readonly needsProxies?: boolean
  /** The ports that need a proxy. Default: none. */
  readonly sharedPorts?: readonly SharedPort[]
  /** Whether the nodes send each other the messages of this project through the proxies. Default: false. */
  readonly hasFrames?: boolean
  /** What the proxies do with the messages between nodes, beyond carrying them. Default: nothing. */
  readonly traffic?: TrafficOptions
  /** Whether each node starts only when the one before it is ready. */
  readonly startsInOrder?: boolean
  /** Time within which all nodes must be ready. Default: 15 s. */
  readonly startTimeoutMs?: number
  /** Says how the user can raise that limit. */
  readonly timeAdvice?: string
  /** See `SystemDefinition`. Default: none. */
  readonly expectedCrashes?: readonly string[] | undefined
  /** May replace the error of a failed start, for example by a `UsageError`. */
  readonly explainStart?: (error: Error) => Error
  /** Returns advice if the tester may have caused a crash after the start. The run then ends as a mistake in its set-up. */
  readonly explainDeath?: (node: NodeId) => string | undefined
  /** Audits what the nodes have recorded in the directory of the logs. Absent if they record nothing. */
  readonly audit?: (logDirectory: string, startUs?: number) => AuditResult
  createRunner(site: RunnerSite): NodeRunner
}

/** Creates a system, which is not started yet. Its processes end when this process ends, even if it is killed. */
export function processSystem(options: ProcessSystemOptions): System {
  return new ProcessSystem(options)
}

class ProcessSystem implements System {
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  /** The controls that change the cluster exist once the system has started. */
  controls: Partial<Controls>
  readonly #options: ProcessSystemOptions
  readonly #directory: string
  readonly #logDirectory: string
  readonly #children: ReadonlyMap<NodeId, NodeChild>
  readonly #events: SystemEvents
  #lastSpawn: Promise<void> = Promise.resolve()
  readonly #damaged = new Set<NodeId>()
  readonly #upgrades = new Map<NodeId, 'at next start' | 'done'>()
  readonly #wiped = new Set<NodeId>()
  #lastReadyUs = 0
  /** The nodes that have been ready at least once. */
  readonly #readyNodes = new Set<NodeId>()
  #proxies: LinkProxies | undefined
  /** `undefined` until the proxies have opened their ports. */
  #runner: NodeRunner | undefined
  /** Lets `start` fail, unless it has ended. */
  #failStart: (error: Error) => void = () => undefined
  #hasStarted = false
  /** A node that exits after its dump must not start again, even if that looks like an expected crash. */
  #hasDumped = false
  #stopped: Promise<void> | undefined
  /** Exists if the nodes report their status. */
  status?: NonNullable<System['status']>

  constructor(options: ProcessSystemOptions) {
    this.#options = options
    this.#events = new SystemEvents(options.clock)
    this.#directory = resolve(options.directory)
    this.#logDirectory = resolve(options.logDirectory ?? options.directory)
    this.nodes = [...options.nodes]
    this.links = options.links === 'peers' ? peerLinks(this.nodes) : clientLinks(this.nodes)
    this.#children = new Map(this.nodes.map((node) => [node, this.#nodeChild(node)]))
    this.controls = processControls(options, {
      child: (node) => this.#child(node),
      network: () => (this.#stopped ? undefined : this.#network),
      start: (node) => this.#runner && this.#whileRunning(() => this.#child(node).start()),
      upgrade: (node) => {
        if (!this.#upgrades.has(node)) this.#upgrades.set(node, 'at next start')
        return this.#runner?.upgrade !== undefined
      },
      memberState: (node) => this.memberState(node),
      emit: (event) => this.#emit(event),
      wiped: this.#wiped,
      damaged: this.#damaged,
    })
  }

  start(done: (error?: Error) => void): void {
    if (this.#stopped) return void setImmediate(done, wasStopped)
    const { clock, explainStart = (error) => error, startTimeoutMs = 15_000 } = this.#options
    const beganUs = clock.monotonicUs()
    const cancel = setDeadline(clock, startTimeoutMs * 1000, () =>
      this.#failStart(this.#whyLate(beganUs, startTimeoutMs)),
    )
    const failed = new Promise<never>((_, reject) => {
      this.#failStart = reject
    })
    void Promise.race([failed, this.#begin()])
      .finally(cancel)
      .then(
        () => {
          this.#hasStarted = true
          done()
        },
        (error: unknown) => {
          done(explainStart(error instanceof Error ? error : new Error(String(error))))
        },
      )
  }

  async #begin(): Promise<void> {
    const { clock, createRunner, hasFrames = false, needsProxies = true, startsInOrder, traffic } = this.#options
    const { nodes } = this
    makeDirectory(this.#directory)
    makeDirectory(this.#logDirectory)
    const log = join(this.#logDirectory, 'link-proxies.log')
    const ports = await new Promise<NodePorts>((resolve) => {
      if (!needsProxies) return resolve({})
      const proxied = { nodes, ports: this.#options.sharedPorts ?? [], hasFrames, ...traffic }
      this.#proxies = new LinkProxies({ ...proxied, log, emit: (event) => this.#emit(event) }, resolve)
    })
    if (this.#stopped) return
    const runner = createRunner({
      nodes,
      clock,
      ...(this.#proxies && { proxies: this.#proxies }),
      ports,
      directory: this.#directory,
      log: (node) => this.#log(node),
      leader: () => this.leader(),
      harness: (what) => this.#emit({ type: 'harness', what }),
      emit: (event) => this.#emit(event),
    })
    this.#runner = runner
    this.controls = { ...this.controls, ...this.#changeControls(runner) }
    if (runner.status) {
      this.status = (node, timeoutMs, done) => {
        if (this.#child(node).takesRequests && !this.#stopped) runner.status?.(node, timeoutMs, done)
        else setImmediate(done, undefined)
      }
    }
    await runner.open?.()
    const children = [...this.#children.values()]
    for (const group of startsInOrder ? children.map((child) => [child]) : [children]) {
      for (const child of group) this.#whileRunning(() => child.start())
      await this.#until(() => group.every((child) => child.takesRequests))
    }
    await runner.prepare?.()
  }

  #changeControls(runner: NodeRunner): Partial<Controls> {
    return changeControls(runner, {
      directory: this.#directory,
      wiped: this.#wiped,
      damaged: this.#damaged,
      retire: (node, done) => this.#child(node).retire(done),
      emptied: (node) => this.#options.files?.get(node)?.wiped?.(),
      emit: (event) => this.#emit(event),
    })
  }

  stop(done: () => void): void {
    this.#stopped ??= this.#end()
    // An error stays uncaught, and so becomes the cause of the run's outcome before `done` is called.
    void this.#stopped.finally(() => setImmediate(done))
  }

  async #end(): Promise<void> {
    this.#failStart(wasStopped)
    const children = [...this.#children.values()]
    for (const child of children) child.kill()
    this.#runner?.close()
    await this.#until(() => children.every((child) => child.isGone))
    this.#runner?.onStopped?.()
    for (const network of [this.#runner?.network, this.#proxies])
      await new Promise<void>((resolve) => (network?.stop ? network.stop(resolve) : resolve()))
  }

  /** Waits for the first event after which the condition holds. */
  async #until(isTrue: () => boolean): Promise<void> {
    if (isTrue()) return
    await new Promise<void>((resolve) => {
      const unsubscribe = this.subscribe(() => {
        if (!isTrue()) return
        unsubscribe()
        resolve()
      })
    })
  }

  connect(node: NodeId): Connection {
    const child = this.#child(node)
    if (this.#runner === undefined) throw new Error(`${node} has no address yet: the system was not started`)
    const connection = this.#runner.connect(node)
    return {
      call: (request, timeoutMs, done, delivery) => {
        if (child.takesRequests) connection.call(request, timeoutMs, done, delivery)
        else setImmediate(() => done(replyToUnreachable('refused')))
      },
      closeStream: (f) => connection.closeStream?.(f),
      close: () => connection.close(),
    }
  }

  subscribe(listener: (event: SystemEvent) => void): () => void {
    return this.#events.subscribe(listener)
  }

  get access(): NodeAccess | undefined {
    return this.#runner?.access
  }

  get servingNodes(): readonly NodeId[] {
    return this.#runner?.servingNodes ?? this.nodes
  }

  leader(draw?: number): NodeId | undefined {
    return this.#events.actingLeader(draw)
  }

  steppedDown(): readonly NodeId[] {
    return this.#events.steppedDown()
  }

  memberState(node: NodeId): MemberState {
    return this.#events.memberState(node)
  }

  hasOneLeader(): boolean {
    return this.#runner?.hasOneLeader?.() ?? true
  }

  absentNodes(): readonly NodeId[] {
    return membersOf(this).filter((node) => !this.#child(node).takesRequests)
  }

  addresses(): Readonly<Record<NodeId, string>> {
    return this.#runner?.addresses() ?? {}
  }

  untestedInHost(): readonly HostFunction[] {
    return this.#runner?.untestedInHost?.() ?? []
  }

  setupWarnings(): readonly string[] {
    return this.#runner?.setupWarnings?.() ?? []
  }

  writeError(): WriteError | undefined {
    return this.#runner?.writeError?.()
  }

  async dumpStacks(): Promise<readonly NodeStacks[]> {
    this.#hasDumped = true
    return (await this.#runner?.dumpStacks?.(this.nodes.filter((node) => !this.#child(node).isGone))) ?? []
  }

  audited(startUs?: number): AuditResult {
    return this.#options.audit?.(this.#logDirectory, startUs) ?? {}
  }

  messageCounts(): MessageCounts | undefined {
    const counts = this.#runner?.network?.messageCounts
    return counts && { ...counts }
  }

  logs(): Readonly<Record<NodeId, string>> {
    return Object.fromEntries(this.nodes.map((node) => [node, this.#log(node)]))
  }

  #nodeChild(id: NodeId): NodeChild {
    return new NodeChild({
      id,
      directory: join(this.#directory, id),
      // Each start blocks this process for 5 to 70 ms. Several in a row would make the tester itself run late.
      spawnInTurn: (spawn) => {
        this.#lastSpawn = this.#lastSpawn.then(() => sleep(1)).then(() => this.#spawn(id, spawn))
      },
      clock: this.#options.clock,
      log: this.#log(id),
      expectedCrashes: this.#options.expectedCrashes,
      isNeeded: () => !this.#hasDumped && this.memberState(id) !== 'removed',
      machineRandom: this.#options.machineRandom?.fork(id),
      files: this.#options.files?.get(id),
      watcher: this.#options.watchers?.get(id),
      runner: {
        start: (node, incarnation, events) => {
          assert(this.#runner, 'a node starts only after the proxies')
          if (this.#runner.upgrade && this.#upgrades.get(node) === 'at next start') {
            this.#upgrades.set(node, 'done')
            this.#emit({ type: 'node-upgraded', node, ...this.#runner.upgrade(node) })
          }
          return this.#runner.start(node, incarnation, events)
        },
      },
      emit: (event) => this.#onNodeEvent(id, event),
    })
  }

  #spawn(node: NodeId, spawn: () => void): Promise<void> {
    return new Promise((resolve) => {
      const start = (): void => resolve(spawn())
      if (this.#network?.beforeStart) this.#network.beforeStart(node, start)
      else start()
    })
  }

  #onNodeEvent(node: NodeId, event: NodeEvent): void {
    if (event.type === 'node-dead' && !event.wanted && this.#hasStarted) {
      const advice = this.#options.explainDeath?.(node)
      if (advice !== undefined) {
        this.#emit({ ...event, node, wanted: true })
        const what = `${node} exited (${event.how}). Its log ends with:\n${event.logEnd ?? ''}\n\n${advice}`
        return this.#emit({ type: 'harness', what, isInDefinition: true })
      }
    }
    this.#emit(event.type === 'harness' ? event : { ...event, node })
    if (event.type === 'node-ready') {
      this.#readyNodes.add(node)
      this.#lastReadyUs = this.#options.clock.monotonicUs()
    }
    if (event.type !== 'node-dead' || event.wanted) return
    if (isCrashAtStart({ ...event, node }, this.#readyNodes)) {
      const what = `${node} exited during startup (${event.how}). Its log ${this.#log(node)} ends with:\n${event.logEnd ?? ''}`
      return this.#failStart(new CrashAtStart(what))
    }
    const advice = event.exitCode === 0 ? ', but its command must stay in the foreground' : ''
    this.#failStart(this.#whyNotReady(node, `exited during startup (${event.how})${advice}`, event.exitCode))
  }

  #whyLate(beganUs: number, limitMs: number): Error {
    const node = this.nodes.find((each) => !this.#child(each).takesRequests)
    const why = node
      ? this.#whyNotReady(node, `was not ready in time (${limitMs / 1000} s)`).message
      : lateAfterReady({ limitMs, readyMs: (this.#lastReadyUs - beganUs) / 1000 })
    return new Error(`${why}\n${this.#options.timeAdvice ?? ''}`.trimEnd())
  }

  #whyNotReady(node: NodeId, what: string, exitCode?: number): Error {
    const log = this.#log(node)
    const logEnd = tailOf(log)
    const startAdvice = this.#runner?.startAdvice?.(logEnd, node, exitCode) ?? ''
    return new Error(`${node} ${what}. Its log ${log} ends with:\n${logEnd}\n\n${startAdvice}`.trimEnd())
  }

  #child(node: NodeId): NodeChild {
    const child = this.#children.get(node)
    if (child === undefined) throw new Error(`no node ${node}`)
    return child
  }

  get #network(): NodeRunner['network'] {
    return this.#runner?.network ?? this.#proxies
  }

  #whileRunning(run: () => void): void {
    if (!this.#stopped) run()
  }

  #emit(event: EventWithoutTime): void {
    this.#events.emit(event)
    if (event.type === 'harness') this.#failStart(new Error(event.what))
  }

  #log(node: NodeId): string {
    return join(this.#logDirectory, `${node}.log`)
  }
}

const wasStopped = new Error('the system was stopped')
