/** Tries sample payloads on a healthy cluster, which may not survive them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../cluster/base/clock.ts'
import { crashesIn, type Death } from '../../../cluster/interfaces/crashes.ts'
import { type Json, type Reply, type Request, resultOf } from '../../../cluster/interfaces/operation.ts'
import type { PayloadSample } from '../../../cluster/interfaces/payloads.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { payloadOf } from '../../../workloads/payloads/payload.ts'

/** A cluster that has started, and gets no fault. */
export interface OwnCluster {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
  /** The events of the system since its start. The list grows. */
  readonly events: readonly SystemEvent[]
  readonly signal?: AbortSignal | undefined
}

export interface Sample extends PayloadSample {
  /** How long to wait for a late crash after this sample. Default: the next one follows at once. */
  readonly watchMs?: number
}

export interface TriedSample extends PayloadSample {
  /** How the store has refused or changed the sample, as a clause. */
  readonly refusal?: string | undefined
  /** Present if a node has crashed, or if the cluster has stopped serving. */
  readonly breakdown?: {
    readonly crash?: Death | undefined
    /** The time since the first sample on this cluster. */
    readonly afterMs: number
    /** See `FatalSample`. */
    readonly isUnconfirmed?: true
  }
}

/** Whether the later samples would fail too: all contain letters, and the sizes rise. */
export function endsProbe({ breakdown, kind, refusal }: TriedSample): boolean {
  return (refusal ?? breakdown) !== undefined && (kind === 'letters' || kind === 'large')
}

/**
 * Ends early if the cluster breaks down. The result is empty if it has never served. A simulated node in an endless loop
 * also stops this function, so `onSample` gets a function that gives the result in that case.
 */
export async function trySamples(
  cluster: OwnCluster,
  samples: readonly Sample[],
  onSample?: (ifBroken: () => TriedSample[]) => void,
): Promise<TriedSample[]> {
  const client = new SampleClient(cluster)
  const tried: TriedSample[] = []
  let node = await client.findWriter()
  const beganUs = cluster.clock.monotonicUs()
  for (const [at, { watchMs = 0, ...sample }] of samples.entries()) {
    if (node === undefined || tried.some(endsProbe)) break
    onSample?.(() => [...tried, { ...sample, breakdown: { afterMs: (cluster.clock.monotonicUs() - beganUs) / 1000 } }])
    let refusal: string | undefined
    let lastUs = beganUs
    // An election may have spoiled the first attempt.
    for (let attempt = 0; node !== undefined && attempt < (refusal === undefined ? 1 : 2); attempt++) {
      refusal = await client.refusalOf(sample, node)
      const isLast = at === samples.length - 1 || endsProbe({ ...sample, refusal })
      await client.watch(Math.max(watchMs, isLast && attempt === 0 ? lastWatchMs : 0))
      lastUs = cluster.clock.monotonicUs()
      node = await client.findWriter(node)
    }
    const afterMs = ((client.crash?.timeUs ?? lastUs) - beganUs) / 1000
    // A runaway node has not exited by itself.
    const crash = client.crash?.cause === 'runaway' ? undefined : client.crash
    tried.push({ ...sample, ...(node === undefined ? { breakdown: { crash, afterMs } } : { refusal }) })
  }
  return tried
}

/** Only numbers are written to this key. */
const numberKey = 'faultline-check'
/** A store may flush or compact a value some time after its write. */
const lastWatchMs = 1200
const pauseMs = 200
/** A store may apply a write some heartbeats after it has acknowledged it. */
const mostReads = 6
/** The cluster has stopped serving after so many timeouts of a request. */
const electionTimeouts = 4

class SampleClient {
  readonly #cluster: OwnCluster
  /** Longer than most numbers of a run, and different in each request. */
  #number = 10_000_000

  constructor(cluster: OwnCluster) {
    this.#cluster = cluster
  }

  get crash(): Death | undefined {
    return crashesIn(this.#cluster.events)[0]
  }

  async watch(forMs: number): Promise<void> {
    for (let leftMs = forMs; leftMs > 0 && !this.crash && !this.#cluster.signal?.aborted; leftMs -= pauseMs)
      await sleep(pauseMs)
  }

  /** Returns a node that acknowledges the write of a number, unless any node has crashed. */
  async findWriter(likely?: NodeId): Promise<NodeId | undefined> {
    const { clock, plan, signal, system } = this.#cluster
    const untilUs = clock.monotonicUs() + electionTimeouts * plan.opTimeoutMs * 1000
    for (; clock.monotonicUs() < untilUs && !signal?.aborted && !this.crash; await sleep(pauseMs)) {
      for (const node of new Set([likely ?? [], servingNodesOf(system)].flat())) {
        const reply = await this.#call(node, { f: 'write', key: numberKey, value: this.#number++ })
        if (reply.type === 'ok') return this.crash ? undefined : node
      }
    }
    return undefined
  }

  async refusalOf({ bytes, kind }: Sample, node: NodeId): Promise<string | undefined> {
    const key = `faultline-check-${this.#number}`
    const payload = (): string => payloadOf(this.#number++, kind, bytes)
    const value = payload()
    const reply = await this.#call(node, { f: 'write', key, value })
    if (reply.type !== 'ok') return `a write failed with ${readable(reply.error, 80)}`
    const unread = await this.#whyUnread(node, { key, value })
    if (unread !== undefined || this.#cluster.plan.workload.options.cas === 0) return unread

    const other = (): string => payloadOf(this.#number++, 'letters', 0)
    const [between, last] = [other(), payload()]
    // Some APIs take the empty string to mean an absent key, or no condition.
    const steps: readonly { key: string; value: Json; swaps: boolean }[] = [
      { key: `${key}-absent`, value: [value, other()], swaps: false },
      { key, value: [null, other()], swaps: false },
      { key, value: [value, between], swaps: true },
      { key, value: [value, other()], swaps: false },
      { key, value: [between, last], swaps: true },
    ]
    for (const { swaps, ...step } of steps.filter((each) => each.swaps || kind === 'empty')) {
      const swap = await this.#call(node, { f: 'cas', ...step })
      if (swaps === (swap.type === 'ok' && resultOf(swap.output) === true)) continue
      return `a compare-and-set ${swap.type === 'ok' ? 'had the wrong result' : `failed with ${readable(swap.error, 80)}`}`
    }
    const created = { key: `${key}-new`, value }
    return (await this.#whyUnread(node, { key, value: last })) ?? this.#whyMiscreated(node, created)
  }

  /** A compare-and-set from an absent key may have its own request, which encodes its value in another way. */
  async #whyMiscreated(node: NodeId, { key, value }: Record<'key' | 'value', string>): Promise<string | undefined> {
    const swap = (from: Json, to: Json): Promise<Reply> => this.#call(node, { f: 'cas', key, value: [from, to] })
    // Not every store has this request, and its failure fits every history.
    if ((await swap(null, value)).type !== 'ok') return undefined
    const unread = await this.#whyUnread(node, { key, value })
    if (unread !== undefined) return unread
    const reply = await swap(value, payloadOf(this.#number++, 'letters', 0))
    return reply.type === 'ok' && resultOf(reply.output) !== true ? 'a compare-and-set had the wrong result' : undefined
  }

  async #whyUnread(node: NodeId, { key, value }: Record<'key' | 'value', string>): Promise<string | undefined> {
    for (let reads = 1; ; reads++) {
      const reply = await this.#read(node, key)
      if (reply.type !== 'ok') return `a read failed with ${readable(reply.error, 80)}`
      const result = resultOf(reply.output) ?? null
      if (result === value) return undefined
      if (reads === mostReads) return `a read returned ${result === null ? 'no' : 'another'} value`
      await sleep(pauseMs)
    }
  }

  /** A follower may forward writes and refuse all reads. So a failed read counts at a node that can read a number. */
  async #read(likely: NodeId, key: string): Promise<Reply> {
    const first = await this.#call(likely, { f: 'read', key })
    if (first.type === 'ok') return first
    for (const node of new Set([likely, ...servingNodesOf(this.#cluster.system)])) {
      const ofNumber = await this.#call(node, { f: 'read', key: numberKey })
      if (ofNumber.type === 'ok') return node === likely ? first : this.#call(node, { f: 'read', key })
    }
    return first
  }

  async #call(node: NodeId, request: Request): Promise<Reply> {
    const { plan, signal, system } = this.#cluster
    // After an abort, the system is being stopped.
    if (signal?.aborted) return { type: 'fail', error: 'an interrupt', contact: 'not-sent' }
    const connection = system.connect(node)
    const reply = await new Promise<Reply>((done) =>
      connection.call(request, plan.opTimeoutMs, done, { hasPayloads: true }),
    )
    connection.close()
    return reply
  }
}
