/**
 * Checks whether a system recovers after the last heal: it must serve requests again, and every node must catch up.
 * Uses callbacks, never promises.
 */

import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { setDeadline } from '../../cluster/base/clock.ts'
import type { Refusal, Reply, Request } from '../../cluster/interfaces/operation.ts'
import {
  type Connection,
  type NodeId,
  type NodeStatus,
  type System,
  servingNodesOf,
} from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { Recovery } from '../plan/plan.ts'
import { type Lag, lagFields } from './lag.ts'
import { refusalsText } from './refusals.ts'
import type { RunWait } from './run-wait.ts'

export interface RecoveryOptions {
  readonly system: System
  readonly clock: Clock
  /** Maximum time for the recovery. Extended by the time that the tester itself ran late. */
  readonly boundMs: number
  /** The requests that one node must serve, one after the other. `attempt` counts from 1. */
  probes(attempt: number): readonly Request[]
  /** Comes before `probes`: calls `served` as soon as an op of the running clients has succeeded. */
  readonly awaitOp?: ((served: () => void) => void) | undefined
  /** Each node must reach the highest count of its group, not only the leader's. Default: false. */
  readonly isStrict?: boolean
  /** Time limit of each request. Default: 1 s. */
  readonly timeoutMs?: number
  /** The conditions that the system met before any fault. Only these are checked. Default: all. */
  readonly baseline?: { readonly hasOneLeader: boolean; readonly behind: readonly string[] } | undefined
  /** What else must be over before the system has recovered, in words. */
  readonly unsettled?: () => readonly Lag[]
  /** Asked before each repetition whether to end the wait now. `behind` is absent until the system has served. */
  readonly isHopeless?: (behind: readonly Lag[] | undefined) => boolean
  /** Called when the check begins to wait for something else. */
  readonly onWait?: (what: RunWait['what']) => void
  /** Called once, unless the check was cancelled. Always called asynchronously. `failures` has the last error of each node. */
  readonly done: (recovery: Recovery, failures: readonly Refusal[]) => void
}

const statusTimeoutMs = 500
const retryUs = 20_000
const pollUs = 50_000
/** After this time, the check asks less often, which makes a long wait cheap to simulate. */
const lateAfterMs = 60_000
const lateUs = 500_000
/** The longest retransmission timeout of Linux. */
const maxBackoffUs = 120_000_000

/** Starts the check. Must be called right after the heal, because all times are measured from here. Returns `cancel`. */
export function checkRecovery(options: RecoveryOptions): Cancel {
  const check = new Check(options)
  return () => check.cancel()
}

/**
 * For how much longer a connection may be silent although its link is healed, rounded up to whole seconds. TCP doubles
 * its timeout after each lost packet, so the next retransmission can come as long after the heal as the cut has lasted.
 * A cut that begins within that time continues the earlier one. So does a cut of the other direction.
 */
export function remainingBackoffMs(events: readonly SystemEvent[], nowUs: number): number {
  const pairs = new Map<string, { sinceUs: number; untilUs: number; readonly cutFrom: Set<string> }>()
  for (const event of events) {
    if (event.type !== 'link-cut' && event.type !== 'link-healed') continue
    const { link, timeUs } = event
    const name = [link.from, link.to].sort().join()
    const pair = pairs.getOrInsertComputed(name, () => ({ sinceUs: timeUs, untilUs: -Infinity, cutFrom: new Set() }))
    if (event.type === 'link-cut') {
      if (pair.cutFrom.size === 0 && timeUs > pair.untilUs) pair.sinceUs = timeUs
      pair.cutFrom.add(link.from)
    } else if (pair.cutFrom.delete(link.from) && (event.isByFirewall || event.isByCommand))
      pair.untilUs = timeUs + Math.min(timeUs - pair.sinceUs, maxBackoffUs)
  }
  const untilUs = Math.max(nowUs, ...Array.from(pairs.values(), (pair) => pair.untilUs))
  return 1000 * Math.ceil((untilUs - nowUs) / 1e6)
}

class Check {
  readonly #options: RecoveryOptions
  readonly #startUs: number
  readonly #connections = new Map<NodeId, Connection>()
  readonly #bound: Cancel
  #retry: Cancel = () => {}
  #isOver = false
  #attempt = 0
  #node = 0
  readonly #lastErrors = new Map<NodeId, Refusal>()
  /** The most requests of one attempt that were served. */
  #mostServed = 0
  #servedMs: number | undefined
  /** The commit index of each group when the system first served again. Its nodes must apply the log up to there. */
  readonly #targets = new Map<string | undefined, number>()
  #behind: readonly Lag[] = []

  constructor(options: RecoveryOptions) {
    this.#options = options
    this.#startUs = options.clock.monotonicUs()
    this.#bound = setDeadline(options.clock, options.boundMs * 1000, () => this.#finish())
    const { awaitOp = (served) => served() } = options
    options.onWait?.('service')
    this.#retry = options.clock.after(0, () => awaitOp(() => this.#isOver || this.#probe()))
  }

  cancel(): void {
    this.#isOver = true
    this.#bound()
    this.#retry()
    for (const connection of this.#connections.values()) connection.close()
    this.#connections.clear()
  }

  /** A late change of members may still add or remove one. */
  get #nodes(): readonly NodeId[] {
    return servingNodesOf(this.#options.system)
  }

  /** Sends the probe to one node. After any answer but `ok`, tries the leader that it names or the next node. */
  #probe(): void {
    const requests = this.#options.probes(++this.#attempt)
    const send = (served: number): void => {
      const request = requests[served]
      this.#mostServed = Math.max(this.#mostServed, served)
      if (request === undefined) this.#served()
      else this.#call(request, () => send(served + 1))
    }
    send(0)
  }

  #served(): void {
    this.#servedMs = this.#elapsedMs()
    const { baseline, onWait, system } = this.#options
    onWait?.('catch-up')
    if (system.status === undefined || (baseline !== undefined && baseline.behind.length > 0)) {
      this.#awaitOneLeader()
      return
    }
    this.#behind = this.#nodes.map((node) => ({ node, text: 'no response' }))
    this.#poll()
  }

  #call(request: Request, then: () => void): void {
    const { system, timeoutMs = 1000 } = this.#options
    const node = this.#nodes[this.#node % this.#nodes.length]
    if (node === undefined) throw new RangeError('the system has no nodes')
    const connection = this.#connections.getOrInsertComputed(node, () => system.connect(node))
    connection.call(request, timeoutMs, (reply) => {
      if (this.#isOver) return
      if (reply.type === 'ok') then()
      else this.#tryNext(node, reply)
    })
  }

  #tryNext(node: NodeId, reply: Exclude<Reply, { type: 'ok' }>): void {
    this.#lastErrors.set(node, { node, error: reply.error, contact: reply.contact })
    if (reply.type === 'info') {
      this.#connections.get(node)?.close()
      this.#connections.delete(node)
    }
    const hinted = reply.type === 'fail' ? this.#nodes.indexOf(reply.leader ?? '') : -1
    // Every third attempt ignores the named leader, because two nodes may name each other forever.
    this.#node = hinted >= 0 && this.#attempt % 3 !== 0 ? hinted : this.#node + 1
    this.#repeat(this.#isLate ? lateUs : retryUs, () => this.#probe())
  }

  /**
   * Waits until the nodes agree on one leader. Until then, a replaced leader may accept writes that it will discard.
   */
  #awaitOneLeader(): void {
    this.#compareLeaders()
    if (this.#behind.length === 0) this.#finish()
    else this.#repeat(pollUs, () => this.#awaitOneLeader())
  }

  #compareLeaders(): void {
    const { baseline, system, unsettled } = this.#options
    const isAgreed = baseline?.hasOneLeader === false || (system.hasOneLeader?.() ?? true)
    this.#behind = isAgreed
      ? (unsettled?.() ?? [])
      : [{ text: 'a node does not respond, or the nodes do not agree on one leader' }]
  }

  /** Requests the status of all nodes, repeatedly, until each has applied the log up to its target. */
  #poll(): void {
    const { system } = this.#options
    const nodes = this.#nodes
    const statuses: (NodeStatus | undefined)[] = nodes.map(() => undefined)
    let open = nodes.length
    for (const [index, node] of nodes.entries()) {
      system.status?.(node, statusTimeoutMs, (status) => {
        if (this.#isOver) return
        statuses[index] = status
        open--
        if (open > 0) return
        this.#compare(nodes, statuses)
        if (this.#behind.length === 0) this.#finish(this.#elapsedMs())
        else this.#repeat(this.#isLate ? lateUs : pollUs, () => this.#poll())
      })
    }
  }

  /** Lists the nodes that are still behind. */
  #compare(asked: readonly NodeId[], statuses: readonly (NodeStatus | undefined)[]): void {
    this.#behind = this.#nodes.flatMap((node) => {
      const status = statuses[asked.indexOf(node)]
      if (status === undefined) return [{ node, text: 'no response' }]
      const { group } = status
      const target = this.#targets.getOrInsertComputed(group, () => committed(statuses, group, this.#options.isStrict))
      if (status.applied >= target) return []
      return [{ node, text: `applied ${status.applied} of ${target}` }]
    })
    if (this.#behind.length === 0) this.#compareLeaders()
  }

  #repeat(afterUs: number, step: () => void): void {
    const { clock, isHopeless } = this.#options
    if (isHopeless?.(this.#servedMs === undefined ? undefined : this.#behind))
      this.#finish(undefined, 1000 * Math.floor(this.#elapsedMs() / 1000))
    else this.#retry = clock.after(afterUs, step)
  }

  get #isLate(): boolean {
    return this.#elapsedMs() > lateAfterMs
  }

  #elapsedMs(): number {
    return Math.round((this.#options.clock.monotonicUs() - this.#startUs) / 1000)
  }

  #finish(caughtUpMs?: number, boundMs = this.#options.boundMs): void {
    const { awaitOp, done, probes } = this.#options
    const failures = [...this.#lastErrors.values()]
    const errors = refusalsText(failures)
    const unserved =
      awaitOp && this.#attempt === 0
        ? 'no client operation succeeded'
        : `no node served the probe's ${probes(1)[this.#mostServed]?.f} (last error: ${errors || 'no response yet'})`
    const servedMs = this.#servedMs
    this.cancel()
    done(
      {
        ...(servedMs === undefined ? {} : { servedMs }),
        ...(caughtUpMs === undefined ? {} : { caughtUpMs }),
        ...lagFields(servedMs === undefined ? [{ text: unserved }] : this.#behind),
        boundMs,
      },
      failures,
    )
  }
}

/**
 * Returns the commit index of the leader of a group. If several nodes believe that they lead, the highest term counts;
 * if none does or `isStrict`, the highest commit index of its nodes.
 */
function committed(statuses: readonly (NodeStatus | undefined)[], group: string | undefined, isStrict = false): number {
  const answered = statuses.filter((status) => status !== undefined).filter((status) => status.group === group)
  const [leader] = answered.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)
  return leader !== undefined && !isStrict ? leader.commit : Math.max(...answered.map(({ commit }) => commit))
}
