/** The cluster on which `check-system` tries its faults. Waits for it to serve, and knows when a fault has broken it. */

import { setTimeout as sleep } from 'node:timers/promises'
import { advice } from '../../../cluster/definitions/clients/advice.ts'
import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import { type Connection, type NodeId, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { tailOf } from '../../../cluster/machine/processes/children.ts'
import { nameIn, traitsOf } from '../../../nemesis/registry.ts'
import type { OutcomeName } from '../../../results/store/outcome.ts'
import { isExcluded } from '../../planning/planner/ranges/candidates.ts'
import { absenceReasons } from '../../run/judge/reasons.ts'
import type { Checklist } from './checklist.ts'
import { type NodeJudge, repeatedErrors } from './nodes.ts'

export interface TestbedOptions {
  readonly system: System
  readonly kind: Pick<SystemKind, 'audit' | 'defaults' | 'lacks' | 'promises' | 'protocol' | 'vary' | 'written'>
  /** Whether the definition has `prepare`. */
  readonly hasPrepare: boolean
  readonly checklist: Checklist
  /** All events of the system so far. The list grows. */
  readonly events: readonly SystemEvent[]
  readonly judge: NodeJudge
  /** A request that only a working cluster serves. Absent if the workload has none that can be repeated. */
  readonly change: Request | undefined
  readonly limits: Limits
}

export interface Limits {
  readonly requestMs: number
  /** How long to wait for a node to become ready, or for a change of members. */
  readonly restartMs: number
  /** How long to wait for service if a lack of it is only worth advice. */
  readonly adviceMs: number
  /** How long to wait for service if a lack of it fails the check. */
  readonly failureMs: number
}

/** The nodes have accepted no change. */
export interface Outage {
  /** The last error of each node, on lines that begin with a newline. */
  readonly errors: string
}

const retryMs = 100
/** Most clusters serve again within this time, so a shorter wait is not announced. */
const quietMs = 5_000

export class Testbed {
  readonly system: System
  readonly kind: TestbedOptions['kind']
  readonly checklist: Checklist
  readonly events: readonly SystemEvent[]
  readonly change: Request | undefined
  readonly limits: Limits
  readonly judge: NodeJudge
  readonly #hasPrepare: boolean
  #isBroken = false
  #lacksLeader = false

  constructor(options: TestbedOptions) {
    this.system = options.system
    this.kind = options.kind
    this.checklist = options.checklist
    this.events = options.events
    this.judge = options.judge
    this.change = options.change
    this.limits = options.limits
    this.#hasPrepare = options.hasPrepare
  }

  /** Whether the cluster has not recovered from a fault. Further faults would only repeat that failure. */
  get isBroken(): boolean {
    return this.#isBroken || this.judge.hasFailed
  }

  /** Leaves out all further faults, after a failure that has taken the long wait. */
  giveUp(): void {
    this.#isBroken = true
  }

  /** Reports that the cluster has not recovered from a fault. That is only advice if `defaults.faults` leaves it out. */
  reportBroken(fault: string, text: string, outcome: OutcomeName = 'harness'): void {
    this.#isBroken = true
    if (this.#isDefault(fault)) this.checklist.failAsRun({ outcome, cause: text })
    else if (isExcluded(this.kind.vary ?? {}, fault)) this.checklist.note(text)
    else
      this.checklist.advise(
        `${text}\n  defaults.faults leaves ${fault} out, but campaigns draw it. You can exclude it. ${advice.excludedFault(this.kind, fault)}`,
      )
  }

  /** Reports the new crashes and errors of the tester, and returns whether there ever was one. `tried` is the last fault. */
  reportNodes(tried?: string): boolean {
    for (const failure of this.judge.take()) {
      // A crash is only advice if runs use none of the faults that may have caused it.
      const faults = [failure.fault, tried].filter((each) => each !== undefined)
      const fault = faults.find((each) => this.#isDefault(each)) ?? faults[0]
      if (fault === undefined) this.checklist.failAsRun(failure)
      else this.reportBroken(fault, failure.cause, failure.outcome)
    }
    return this.judge.hasFailed
  }

  /** Waits until all nodes are back from a fault that has ended. Otherwise reports why not. */
  async comesBack(fault: string, absentNodes = () => this.system.absentNodes?.() ?? []): Promise<boolean> {
    const { events, limits, system } = this
    await until(() => this.isBroken || absentNodes().length === 0, limits.restartMs)
    if (this.reportNodes(fault) || this.#isBroken) return false
    const nodes = absentNodes()
    if (nodes.length === 0) return true
    const log = system.logs()[nodes[0] ?? '']
    const logEnd = log === undefined ? '' : `\n  The log of ${nodes[0]} ends with:\n${tailOf(log)}`
    const recovery = { absent: { nodes, isByCommand: false }, behind: [], boundMs: Math.round(limits.restartMs) }
    for (const { cause, outcome } of absenceReasons({ crashes: [], events, evidence: [{ beganUs: 0 }], recovery }))
      this.reportBroken(fault, `${cause}. That fault was ${fault}${repeatedErrors(system)}${logEnd}`, outcome)
    return false
  }

  /** Like `comesBack`, and then waits until a node accepts a change. */
  async recovers(fault: string): Promise<boolean> {
    const { limits, system } = this
    if (!(await this.comesBack(fault))) return false
    const restarted = this.restartedNodes().join(', ')
    const isRestart = traitsOf(fault).isRestart === true && restarted !== ''
    const cause = isRestart ? `restarted ${restarted}` : `tried the fault ${fault}`
    const isFailure = this.#isDefault(fault)
    const limitMs = isFailure ? limits.failureMs : limits.adviceMs
    const announcement = isFailure ? `the cluster to serve again, after check-system ${cause}` : undefined
    const outage = await this.awaitService(servingNodesOf(system), limitMs, announcement)
    if (this.reportNodes(fault)) return false
    if (outage === undefined) return true
    const what = `the cluster has not served since check-system ${cause}. No node accepted a change for ${seconds(limitMs)}`
    this.reportBroken(fault, `${what}:${outage.errors}${this.prepareHint()}`)
    return false
  }

  /** Gives the nodes time to agree on a leader, at which the next fault may aim. If they never do, it waits only once. */
  async awaitLeader(): Promise<void> {
    const limitMs = this.#lacksLeader ? 0 : this.limits.restartMs
    this.#lacksLeader = !(await until(() => this.isBroken || this.system.hasOneLeader?.() !== false, limitMs))
  }

  /**
   * Repeats the change at each node, until one accepts it, one crashes, or the time is up. With `awaited`, a wait that
   * becomes long is announced. The nodes then also get requests with a long timeout, so that
   * a slow store is not taken for a dead one.
   */
  async awaitService(nodes: readonly NodeId[], limitMs: number, awaited?: string): Promise<Outage | undefined> {
    const { change, checklist, limits, system } = this
    if (change === undefined) return undefined
    const errors = new Map<NodeId, string>()
    const connections = new Set<Connection>()
    let state: 'waiting' | 'served' | 'over' = 'waiting'
    const repeatAt = async (node: NodeId, timeoutMs: number): Promise<void> => {
      for (; state === 'waiting'; await sleep(retryMs)) {
        const connection = system.connect(node)
        connections.add(connection)
        const reply = await new Promise<Reply>((resolve) => connection.call(change, timeoutMs, resolve))
        connection.close()
        connections.delete(connection)
        if (reply.type === 'ok') state = 'served'
        else errors.set(node, reply.error)
      }
    }
    const lastErrors = (): string =>
      nodes.map((node) => `\n  ${node}: ${errors.get(node) ?? 'no response'}`).join('') + repeatedErrors(system)
    const servedWithin = async (ms: number): Promise<boolean> =>
      (await until(() => state === 'served' || this.judge.hasFailed, ms)) && state === 'served'
    try {
      // Closing the connections ends the calls that still wait.
      for (const node of nodes) void repeatAt(node, limits.requestMs)
      const firstMs = awaited === undefined ? limitMs : Math.min(quietMs, limitMs / 4)
      if (await servedWithin(firstMs)) return undefined
      if (awaited !== undefined && !this.judge.hasFailed) {
        const sofar = 'Only a slow store will still pass. So far, no node has accepted a change'
        checklist.note(`waiting up to ${seconds(limitMs)} for ${awaited}. ${sofar}:${lastErrors()}`)
        for (const node of nodes) void repeatAt(node, limitMs / 4)
        if (await servedWithin(limitMs - firstMs)) return undefined
      }
      return { errors: lastErrors() }
    } finally {
      state = 'over'
      for (const connection of connections) connection.close()
    }
  }

  /** The nodes that `check-system` has killed or shut down so far. */
  restartedNodes(): NodeId[] {
    return [
      ...new Set(
        this.events.flatMap((event) =>
          event.type === 'node-dead' && event.wanted && !event.isExpected ? event.node : [],
        ),
      ),
    ].sort()
  }

  /** A line for an outage after a restart. It is empty unless `prepare` may be the cause. */
  prepareHint(): string {
    if (!this.#hasPrepare || this.restartedNodes().length === 0) return ''
    return '\n  `prepare` runs only once, and not after a restart. Use `steps` for what a node needs after each start'
  }

  #isDefault(fault: string): boolean {
    // A node that was killed before may be the reason why the cluster does not survive an orderly restart.
    const causes = fault === 'restart' ? [fault, 'kill'] : [fault]
    return this.kind.defaults?.faults?.some((each) => causes.includes(nameIn(each))) ?? true
  }
}

export async function until(isTrue: () => boolean, limitMs: number): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (!isTrue()) {
    if (performance.now() > endMs) return false
    await sleep(20)
  }
  return true
}

export function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`
}
