/** All time limits of the liveness checks and the recovery of one run. They grow with the failovers that the run has measured. */

import type { NodeId } from '../../cluster/interfaces/system.ts'
import { type Absence, type Exemption, isFailover, type Majority } from '../plan/liveness-check.ts'
import type { Plan } from '../plan/plan.ts'
import type { Silence } from '../recovery/silence.ts'
import { failoverBoundMs, stallMs } from './bound.ts'

/** The waits that the caller of a run has changed. */
export interface Waits {
  /**
   * How long a campaign on real processes lets this run wait for a majority, from what earlier runs have measured. With 0,
   * no minority is taken away. Default: the run decides.
   */
  readonly majorityMs?: number | undefined
  /** Replaces the whole bound, in a try of a known stall. A slow failover lengthens it. */
  readonly boundMs?: number | undefined
  /** An earlier run of the campaign has waited in vain for a node that answered nothing, so this one does not. Default: false. */
  readonly isHangKnown?: boolean | undefined
}

export interface TimeLimitsOptions extends Waits {
  readonly plan: Pick<Plan, 'recoveryMs' | 'end' | 'scenarios'>
  /** The time that the nodes needed to start and to serve their first requests. */
  readonly startMs: number
  /** The time limit of a request to a healthy system. */
  readonly timeoutMs: number
  readonly isSimulated: boolean
  /** The promise that members catch up on an idle cluster. If it is neither made nor denied, a lag is worth a hint. */
  readonly catchesUpIdle: boolean | undefined
  /** Absent unless all nodes of a black box have answered before the faults. */
  readonly silence?: Silence | undefined
  /** For how much longer TCP may be silent on healed links. */
  backoffMs(): number
}

const usualFailoverMs = 1000

export class TimeLimits {
  readonly #options: TimeLimitsOptions
  /** Only half of the start counts as an election, because it includes the start of the processes. */
  #slowestMs: number
  /** The longest failover that a liveness check has seen. */
  #measuredMs: number | undefined
  /** Present if a liveness check has given up, and the recovery has yet to decide. See `waitedMs`. */
  #waitedMs: number | undefined
  /** The recovery has failed, and this run or its campaign had already used the whole bound before. */
  #isStuck = false
  /** Why the run fails in any case, as a clause. */
  #failure: string | undefined

  constructor(options: TimeLimitsOptions) {
    this.#options = options
    this.#slowestMs = options.startMs / 2
  }

  /** The longest failover so far, and at least the time that the plan expects. */
  get failoverMs(): number {
    return Math.max(this.#options.plan.scenarios?.failoverMs ?? usualFailoverMs, this.#slowestMs)
  }

  /**
   * The failover that an idle period is a multiple of. A period that is too short can only miss a bug. So on real processes,
   * a fast failover shortens it, and neither a slow start nor one very slow failover counts in full.
   */
  get idleFailoverMs(): number {
    const { isSimulated, plan } = this.#options
    if (isSimulated) return this.failoverMs
    const plannedMs = plan.scenarios?.failoverMs ?? usualFailoverMs
    return Math.min(Math.max(this.#measuredMs ?? plannedMs, plannedMs / 3), 3 * plannedMs)
  }

  /** Whether an idle cluster that has elected a leader is watched only as long as it elects further ones. */
  get savesIdleTime(): boolean {
    return !this.#options.isSimulated
  }

  get stallMs(): number {
    return stallMs(this.failoverMs)
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs
  }

  get expectsIdleCatchUp(): boolean {
    return this.#options.catchesUpIdle !== false
  }

  /** For how long a cluster without faults has already kept a liveness check waiting. The recovery continues that wait. */
  get waitedMs(): number {
    return this.#waitedMs ?? 0
  }

  /** Whether the campaign expects no failover any more. */
  get hasGivenUp(): boolean {
    return this.#options.majorityMs === 0
  }

  /** Whether a failed wait may be only a slow one. */
  get isHurried(): boolean {
    return this.#boundMs < this.#wholeBoundMs
  }

  /** Present if the waits for a majority end before the bound. */
  get exemption(): Exemption | undefined {
    const { majorityMs = Infinity } = this.#options
    if (this.#failure) return { text: `the wait was cut short, as ${this.#failure}` }
    return majorityMs < this.#boundMs
      ? { text: 'an earlier run of the campaign has waited for the whole bound' }
      : undefined
  }

  /** A wait that cannot fail the run is short, unless a simulated plan or the campaign asks for it. */
  majorityMs({ isCalm }: Majority, { isExempt }: { readonly isExempt: boolean }): number {
    const { backoffMs, isSimulated, majorityMs, plan } = this.#options
    const isAsked = (isSimulated && !plan.end?.hasBriefWaits) || majorityMs !== undefined
    const isLong = !this.#failure && (!isExempt || (isCalm && isAsked))
    return Math.min(isLong ? this.#boundMs : this.stallMs, majorityMs ?? Infinity) + (isExempt ? 0 : backoffMs())
  }

  /** How long a cluster without faults may serve no request. */
  recoveryMs(): number {
    const { backoffMs, plan } = this.#options
    const isGenerous = plan.end?.recovery && !this.#failure && !this.#isStuck && this.waitedMs === 0
    if (!isGenerous) return this.briefMs(0)
    return this.isHurried ? Math.max(this.#boundMs + backoffMs(), this.briefMs(0)) : this.#boundMs + backoffMs()
  }

  /** How long a node may need to catch up after it has been away for `awayMs`. */
  catchUpMs(awayMs: number): number {
    return Math.max(this.recoveryMs(), this.briefMs(awayMs))
  }

  /** The same on an idle cluster, where only a promise makes a lag a failure. */
  idleCatchUpMs(awayMs: number): number {
    return this.#options.catchesUpIdle ? this.catchUpMs(awayMs) : this.briefMs(awayMs)
  }

  /** The limit of a wait for a node if its end proves nothing, or the bound is used up. Its return may cause elections. */
  briefMs(awayMs: number): number {
    const { backoffMs, plan } = this.#options
    if (this.#failure && plan.end?.recovery) return this.stallMs + backoffMs()
    const electionsMs = plan.end?.recovery ? 1000 * Math.floor((8 * this.#slowestMs) / 1000) : 0
    return plan.recoveryMs + electionsMs + Math.min(awayMs, this.#boundMs) + backoffMs()
  }

  /** How much longer a node may go on answering nothing. Only one that has used up a limit before has less than `Infinity`. */
  silenceLeftMs(node: NodeId): number {
    const { backoffMs, isHangKnown, silence } = this.#options
    const silentMs = silence?.silentMs(node)
    if (silentMs === undefined || !(isHangKnown || silence?.isGivenUp(node))) return Infinity
    return Math.max(0, this.stallMs + backoffMs() - silentMs)
  }

  /** The nodes that count as hung, so that no wait goes on for them. The result of the run names them. */
  hungAmong(nodes: readonly NodeId[]): NodeId[] {
    const hung = nodes.filter((node) => this.silenceLeftMs(node) === 0)
    this.silence?.abandon(hung)
    return hung
  }

  get silence(): Silence | undefined {
    return this.#options.silence
  }

  get isHangKnown(): boolean {
    return this.#options.isHangKnown === true
  }

  /** Whether a majority has not served, and the recovery has yet to begin with its whole time. */
  get hasFailedMajority(): boolean {
    return this.#waitedMs === 0
  }

  /** A wait for these nodes has run out. A node may have hung only at one of its first requests. */
  ranOut(nodes: readonly NodeId[], { sinceUs, limitMs }: { readonly sinceUs: number; readonly limitMs: number }): void {
    this.silence?.giveUp(nodes, sinceUs + (1000 * limitMs) / 10)
  }

  learn(absence: Absence): void {
    const isTelling = isFailover(absence) || (absence.servedBy !== undefined && absence.leader === undefined)
    if (!isTelling) return
    this.#measuredMs = Math.max(this.#measuredMs ?? 0, (absence.toUs - absence.fromUs) / 1000)
    this.#slowestMs = Math.max(this.#slowestMs, this.#measuredMs)
  }

  /** A liveness check has given up. `calmMs` is the part of its wait in which no fault was active. */
  waitedInVain(calmMs: number): void {
    this.#waitedMs = 1000 * Math.floor(calmMs / 1000)
  }

  /** A system that has recovered gets its full time again. */
  sawRecovery({ hasFailed }: { readonly hasFailed: boolean }): void {
    const { majorityMs = Infinity } = this.#options
    this.#isStuck = hasFailed && (this.#waitedMs !== undefined || majorityMs < this.#boundMs)
    this.#waitedMs = undefined
  }

  /** The run fails in any case. A broken store may flood its links, which makes a long wait expensive even in simulation. */
  sawBrokenRule(): void {
    this.#failure = 'a rule of Raft had already been broken'
  }

  sawCrash(): void {
    this.#failure ??= 'a node had already crashed'
  }

  sawViolation(): void {
    this.#failure ??= 'the run had already failed'
  }

  get #boundMs(): number {
    const { boundMs = Infinity } = this.#options
    return Math.min(this.#wholeBoundMs, 1000 * Math.ceil(Math.max(boundMs, this.stallMs) / 1000))
  }

  get #wholeBoundMs(): number {
    return failoverBoundMs(this.#options.plan.recoveryMs, this.#slowestMs)
  }
}
