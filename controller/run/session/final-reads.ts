/** The reads after the faults: of every key, again where a read got no response, and then at every replica. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Clock } from '../../../cluster/base/clock.ts'
import { seededRandom } from '../../../cluster/base/random.ts'
import { tinyTimeoutMs } from '../../../cluster/interfaces/runtime.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type Baseline, probesOf, refusingCount } from '../../../nemesis/recovery/baseline.ts'
import { contactIn, type Responses } from '../../../workloads/clients/responses.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { type Generator, inBatches, keysPerBatch } from '../../../workloads/generators/generator.ts'
import { readReplicas } from '../../../workloads/generators/replicas.ts'
import type { Parts } from '../../planning/inputs/parts.ts'
import type { Clients } from './clients.ts'

export interface FinalReadsOptions {
  readonly plan: Plan
  readonly parts: Pick<Parts, 'workload' | 'faults'>
  readonly system: System
  readonly clock: Clock
  /** The session observes a black box before the first fault, and repeats its final reads until the recovery time is over. */
  readonly kind: Pick<
    SystemKind,
    'operations' | 'isBlackBox' | 'promises' | 'protocol' | 'audit' | 'defaults' | 'sessions'
  >
}

interface Limits {
  readonly opTimeoutMs?: number | undefined
  readonly convergeMs?: number | undefined
}

/** Maximum duration of one round of final ops, unless the history has more keys than one batch. */
export const finalMs = 15_000
/** Time without ops before the final reads are repeated for a node that has served none. */
const betweenRoundsMs = 200
const idle: Generator = {
  next: () => ({ type: 'pending', untilUs: Number.POSITIVE_INFINITY, next: idle }),
  update: () => idle,
}

export class FinalReads {
  /** Keys for which no final read was answered, although the system had recovered. */
  unread: readonly string[] = []
  readonly #options: FinalReadsOptions
  readonly #clients: Clients
  readonly #workload: Workload
  readonly #isInterrupted: () => boolean

  constructor(options: FinalReadsOptions, clients: Clients, isInterrupted: () => boolean) {
    this.#options = options
    this.#clients = clients
    this.#workload = options.parts.workload
    this.#isInterrupted = isInterrupted
  }

  /** The whole final phase. `baseline` says how many nodes refused requests before the first fault. Failed reads are repeated for `boundMs`. */
  run({ baseline, boundMs }: { baseline: Baseline | undefined; boundMs: number }, done: () => void): void {
    const { clock, kind } = this.#options
    const { final, readsEveryNode = false } = this.#workload
    const { events, opsByKey, responses } = this.#clients.history
    const [before, wanted] = [events.length, [...opsByKey.keys()]]
    const untilUs = clock.monotonicUs() + boundMs * 1000
    // Nodes that all serve reads have the whole time of the recovery to converge. Otherwise such reads never end early.
    const convergeMs = readsEveryNode && baseline?.refusals.length === 0 ? boundMs : undefined
    const readRound = (round: number, of = events): void => {
      const limits = { opTimeoutMs: this.#timeoutMs(), convergeMs: round === 1 ? convergeMs : undefined }
      this.#readAll(round === 1 ? 'final' : `final ${round}`, of, limits, () => afterRound(round))
    }
    const afterRound = (round: number): void => {
      if (this.#isInterrupted() || final === undefined) return this.#compareReplicas(done)
      const reads = events.slice(before)
      const answered = answeredKeys(reads)
      const keys = new Set(wanted.filter((key) => !answered.has(key)))
      const unread =
        keys.size === 0 && readsEveryNode
          ? unreadNodes(this.#withoutChanges(reads), responses, refusingCount(baseline))
          : [...keys]
      if (!kind.isBlackBox || unread.length === 0 || clock.monotonicUs() >= untilUs) {
        this.unread = unread
        return this.#compareReplicas(done)
      }
      // The probe of the recovery reaches only one shard, and few nodes may serve a key.
      const isUnread = ({ key = '' }: HistoryEvent): boolean => keys.has(key)
      if (keys.size > 0) return readRound(round + 1, events.filter(isUnread))
      // A node may need longer to rejoin than the others need to serve requests again.
      this.#clients.run({ generator: idle, limitMs: betweenRoundsMs }, () =>
        this.#isInterrupted() ? afterRound(round + 1) : readRound(round + 1),
      )
    }
    readRound(1)
  }

  /** Reads all keys once more. `label` names the stream of random numbers. */
  readAgain(label: string, done: () => void): void {
    this.#readAll(label, this.#clients.history.events, {}, done)
  }

  /** Reads the keys of `events`. */
  #readAll(label: string, events: readonly HistoryEvent[], limits: Limits, done: () => void): void {
    const { plan, system } = this.#options
    const { convergeMs = 0, opTimeoutMs } = limits
    const random = seededRandom(plan.seed).fork(label)
    const generator = this.#workload.final?.(plan.workload.options, random, events, servingNodesOf(system).length)
    if (!generator) return done()
    // For other workloads, a system has recovered only when its nodes have converged.
    const limitMs = keyValueModelOf(this.#workload) !== undefined ? finalMs : Math.max(plan.recoveryMs, convergeMs)
    this.#clients.run({ generator, opTimeoutMs, limitMs, needsMoreTime: this.#watchProgress() }, done)
  }

  /** Other workloads than those of key-value stores choose their last reads themselves. */
  #compareReplicas(done: () => void): void {
    const { system } = this.#options
    if (this.#isInterrupted() || keyValueModelOf(this.#workload) === undefined) return done()
    const nodes = servingNodesOf(system)
    const generator = inBatches([...this.#clients.history.opsByKey.keys()], (keys) => readReplicas(keys, nodes))
    const needsMoreTime = this.#watchProgress()
    this.#clients.run({ generator, opTimeoutMs: this.#timeoutMs(), limitMs: finalMs, needsMoreTime }, done)
  }

  /** A node that has acknowledged a final change has not been read yet. */
  #withoutChanges(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
    const reads = events.filter(({ f }) => this.#workload.operations[f]?.readOnly)
    return reads.length > 0 ? reads : events
  }

  /** Campaigns draw timeouts that a healthy system may not meet. Like the probes, the final reads wait longer. */
  #timeoutMs(): number | undefined {
    const { plan, kind } = this.#options
    const mayBeTooShort = kind.isBlackBox || plan.opTimeoutMs < tinyTimeoutMs
    return mayBeTooShort ? probesOf(plan, this.#workload, kind.operations).timeoutMs : undefined
  }

  /**
   * A healthy system may need minutes to read the keys of a long run. Returns a function that says whether the reads of
   * such a run have reached further keys since its last call. Reading each key at every node is slow with fewer keys too.
   */
  #watchProgress(): () => boolean {
    const { events, opsByKey } = this.#clients.history
    const before = events.length
    const { readsEveryNode = false } = this.#workload
    let reached = 0
    return () => {
      const last = reached
      const answered = events.slice(before).filter(({ type }) => type === 'ok')
      reached = new Set(answered.map(({ f, key, node }) => (readsEveryNode ? `${f} ${key} ${node}` : key))).size
      return opsByKey.size > (readsEveryNode ? 1 : keysPerBatch) && reached > last
    }
  }
}

function answeredKeys(events: readonly HistoryEvent[]): ReadonlySet<string> {
  return new Set(events.flatMap(({ type, key }) => (type === 'ok' ? (key ?? []) : [])))
}

/**
 * Returns `KEY at NODE` for each node that answered no final read, unless there are at most `refusing` such nodes. A
 * follower that sends its clients to the leader has answered.
 */
function unreadNodes(reads: readonly HistoryEvent[], responses: Responses, refusing: number): string[] {
  const answered = new Set(
    reads.filter((read) => read.type === 'ok' || contactIn(read, responses) === 'not-leader').map(({ node }) => node),
  )
  const silent = reads.filter(({ node }) => !answered.has(node))
  if (new Set(silent.map(({ node }) => node)).size <= refusing) return []
  return [...new Set(silent.map(({ key, node }) => `${key} at ${node}`))]
}
