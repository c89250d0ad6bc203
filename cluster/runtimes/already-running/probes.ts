/**
 * Sends each node of a running cluster a few requests a second, and records when they succeed. The workload cannot show
 * what a fault did to each node, as its clients prefer the leader and may all be waiting for one silent node. Probes use
 * their own keys, and are not part of the history.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../base/clock.ts'
import { ClientConnection } from '../../definitions/clients/client-connection.ts'
import { operationNames } from '../../definitions/clients/signatures.ts'
import type { DefinedNode, SystemDefinition } from '../../definitions/definition.ts'
import { lacksResponse, type Reply, type Request } from '../../interfaces/operation.ts'
import type { Connection, NodeId, NodeStatus, System } from '../../interfaces/system.ts'
import { probeValue, scratchRequests, type WorkloadSpec } from '../../interfaces/workload-spec.ts'
import type { Period, Signal } from './observe.ts'

export interface ProbesOptions {
  readonly definition: SystemDefinition
  readonly workload: WorkloadSpec
  readonly nodes: readonly DefinedNode[]
  readonly clock: Clock
  readonly status: System['status']
  isBeforeFaults(): boolean
  onResponse(node: NodeId, sentUs: number): void
}

const pauseMs = 50
/** Client programs need a while to start. */
const firstTimeoutMs = 5_000
const leastTimeoutMs = 1_000
/** A node's probes then move to a new key, so that no list or set grows large. */
const changesPerKey = 500
/** Of the successes within this time, only the first is recorded. */
const resolutionUs = 20_000

export class Probes {
  /** When the tester ran late. */
  readonly delays: Period[] = []
  readonly #options: ProbesOptions
  readonly #signals = new Map<string, Signal>()
  /** The number of changes that each node has acknowledged. */
  readonly #changes = new Map<NodeId, number>()
  /** Refusals of healthy nodes, such as that of a replica that is asked to write. They count as responses. */
  readonly #usualErrors = new Set<string>()
  /** Ends the wait of each probe that has no response yet. */
  readonly #pending = new Set<() => void>()
  #value = 0
  #isClosed = false

  constructor(options: ProbesOptions) {
    this.#options = options
  }

  get signals(): readonly Signal[] {
    return [...this.#signals.values()]
  }

  /** Resolves when the first probes have ended. */
  async start(): Promise<void> {
    const { nodes, status } = this.#options
    void this.#recordDelays()
    await Promise.all(
      nodes.flatMap((node) => [
        this.#repeat(node, (send) => this.#change(node.id, send)),
        this.#repeat(node, this.#reader(node.id)),
        ...(status ? [this.#repeat(node, this.#appliedReader(node.id))] : []),
      ]),
    )
  }

  close(): void {
    this.#isClosed = true
    this.sendAgain()
  }

  /** Gives up the probes that wait. After a repair, they would make a node look silent until they time out. */
  sendAgain(): void {
    for (const giveUp of [...this.#pending]) giveUp()
  }

  /** Returns a connection whose replies also count as responses of the node. */
  watched(node: NodeId, connection: Connection): Connection {
    return {
      call: (request, timeoutMs, done, delivery) => {
        const sentUs = this.#options.clock.monotonicUs()
        connection.call(
          request,
          timeoutMs,
          (reply) => {
            this.#see(node, sentUs, reply)
            done(reply)
          },
          delivery,
        )
      },
      closeStream: (f) => connection.closeStream?.(f),
      close: () => connection.close(),
    }
  }

  async #recordDelays(): Promise<void> {
    const { clock } = this.#options
    while (!this.#isClosed) {
      const fromUs = clock.monotonicUs() + pauseMs * 1000
      await sleep(pauseMs)
      const untilUs = clock.monotonicUs()
      if (untilUs - fromUs > pauseMs * 1000) this.delays.push({ fromUs, untilUs })
    }
  }

  /** Runs a probe once, and then repeats it in the background with a time limit that suits its client. */
  async #repeat(node: DefinedNode, probe: (send: Send) => Promise<void>): Promise<void> {
    const { clock, definition, workload } = this.#options
    // The trial of the operations and the workload report mistakes of the definition.
    const open = (): Connection =>
      this.watched(node.id, new ClientConnection({ definition, workload, node, clock, onMistake: () => undefined }))
    let connection = open()
    let timeoutMs = firstTimeoutMs
    const send: Send = (request) =>
      new Promise((resolve) => {
        if (this.#isClosed) return resolve(undefined)
        const giveUp = (): void => {
          this.#pending.delete(giveUp)
          connection.close()
          connection = open()
          resolve(undefined)
        }
        this.#pending.add(giveUp)
        connection.call(request, timeoutMs, (reply) => {
          this.#pending.delete(giveUp)
          resolve(reply)
        })
      })
    const startMs = performance.now()
    await probe(send)
    timeoutMs = Math.min(firstTimeoutMs, Math.max(leastTimeoutMs, 3 * (performance.now() - startMs)))
    void (async () => {
      while (!this.#isClosed) {
        await sleep(pauseMs)
        await probe(send)
      }
      connection.close()
    })()
  }

  async #change(node: NodeId, send: Send): Promise<void> {
    const request = this.#requestsFor(node, probeValue(++this.#value)).change
    const sentUs = this.#options.clock.monotonicUs()
    if (request === undefined || (await send(request))?.type !== 'ok') return
    this.#changes.set(node, (this.#changes.get(node) ?? 0) + 1)
    this.#record({ kind: 'write', node }, sentUs)
  }

  /** Reads the keys of the nodes that accept changes. A new value shows that this node still receives their changes. */
  #reader(node: NodeId): (send: Send) => Promise<void> {
    const { clock } = this.#options
    const values = new Map<NodeId, string>()
    return async (send) => {
      const writers = [...this.#changes.keys()].filter((writer) => writer !== node)
      for (const from of writers.length === 0 ? [node] : writers) {
        const request = this.#requestsFor(from, 0).read
        const sentUs = clock.monotonicUs()
        const reply = request && (await send(request))
        if (reply?.type !== 'ok') return
        this.#record({ kind: 'read', node }, sentUs)
        const value = JSON.stringify(reply.output)
        if (from !== node && value !== (values.get(from) ?? value)) this.#record({ kind: 'copy', node, from }, sentUs)
        values.set(from, value)
      }
    }
  }

  #appliedReader(node: NodeId): () => Promise<void> {
    const { clock, status } = this.#options
    let applied = Number.POSITIVE_INFINITY
    return async () => {
      const sentUs = clock.monotonicUs()
      const now = await new Promise<NodeStatus | undefined>((resolve) => status?.(node, leastTimeoutMs, resolve))
      if (now === undefined) return
      this.#see(node, sentUs, { type: 'ok', output: {} })
      if (now.applied > applied) this.#record({ kind: 'apply', node }, sentUs)
      applied = now.applied
    }
  }

  #see(node: NodeId, sentUs: number, reply: Reply): void {
    if (reply.type !== 'ok' && lacksResponse(reply.contact)) return
    this.#record({ kind: 'contact', node }, sentUs)
    if (reply.type !== 'ok' && this.#options.isBeforeFaults()) this.#usualErrors.add(reply.error)
    if (reply.type !== 'ok' && reply.contact !== 'not-leader' && !this.#usualErrors.has(reply.error)) return
    this.#record({ kind: 'response', node }, sentUs)
    this.#options.onResponse(node, sentUs)
  }

  #record(of: Omit<Signal, 'sentUs' | 'timesUs'>, sentUs: number): void {
    const name = `${of.kind} ${of.node} ${of.from}`
    const signal = this.#signals.getOrInsert(name, { ...of, sentUs: [], timesUs: [] })
    if (sentUs < (signal.sentUs.at(-1) ?? Number.NEGATIVE_INFINITY) + resolutionUs) return
    signal.sentUs.push(sentUs)
    signal.timesUs.push(this.#options.clock.monotonicUs())
  }

  /** The requests for the current key of a node. */
  #requestsFor(node: NodeId, number: number): ReturnType<typeof scratchRequests> {
    const { definition, nodes, workload } = this.#options
    const index = nodes.findIndex(({ id }) => id === node)
    const key = `probe-${index}-${Math.floor((this.#changes.get(node) ?? 0) / changesPerKey)}`
    return scratchRequests(workload, operationNames(definition), { key, number })
  }
}

/** Resolves to `undefined` if the probe was given up. */
type Send = (request: Request) => Promise<Reply | undefined>
