/**
 * The steps of a session after its faults. Each calls `next` to go on, or `skipRest` if the later steps would show nothing.
 * `Session.start` has their order.
 */

import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import { servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { LivenessCheck } from '../../../nemesis/plan/liveness-check.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'
import type { HungResult } from '../../../nemesis/recovery/hung-nodes.ts'
import { finalMs } from './final-reads.ts'
import type { SessionParts } from './parts.ts'
import { hasRecovered } from './recovery-check.ts'
import type { Phase, SessionOptions, SessionState } from './state.ts'
import { sweep } from './sweep.ts'

export interface FinalChecksOptions extends SessionOptions, SessionParts {
  readonly state: SessionState
  readonly leaders: LeaderTracker
  readonly isFrozen: () => boolean
  readonly enter: (phase: Phase) => void
  /** Ends the run because of a failure of the tester. */
  readonly fail: (what: string) => void
  /** Ends the run after it has requested the status of the nodes. */
  readonly skipRest: () => void
  /** Ends the run at once. */
  readonly finish: () => void
}

/** Time without ops between recovery and final ops, so that late effects of the faults come to an end. */
const quietMs = 1_000
const untestedRecovery =
  'recovery could not be checked, because the clients sent no operation after the faults. Give the workload a `probe`'

export class FinalChecks {
  readonly #options: FinalChecksOptions
  #recovery: Recovery | undefined
  #readsBeganUs = 0

  constructor(options: FinalChecksOptions) {
    this.#options = options
  }

  /** Absent until the first recovery has ended or timed out. */
  get recovery(): Recovery | undefined {
    return this.#recovery && this.#options.recoveryCheck.completed(this.#recovery)
  }

  /** Whether the system has missed a wait that was too short to call it stuck. */
  get isRecoveryUndecided(): boolean {
    return this.#options.state.hasBriefRecovery === true && this.#recovery !== undefined && this.#isStuck
  }

  get #isStuck(): boolean {
    const { unread } = this.#options.finalReads
    return !hasRecovered(this.#recovery) || this.#recovery?.absent !== undefined || unread.length > 0
  }

  /** Waits until the system has recovered or its time is up, and then for a moment without ops. */
  recover(next: () => void): void {
    const { clients, clock, fail, recoveryCheck, skipRest, state } = this.#options
    if (state.isInterrupted) return skipRest()
    this.#awaitRecovery({ isHistoryOver: false }, (recovery) => {
      if (state.isInterrupted) return
      if (clients.isIdle && !recoveryCheck.hasProbes) return fail(untestedRecovery)
      this.#recovery = recovery
      clients.finish(() => {
        if (!state.isInterrupted) state.cancelWait = clock.after(quietMs * 1000, next)
      })
    })
  }

  readAllKeys(next: () => void): void {
    const { baseline, clock, enter, finalReads, timeLimits, plan, skipRest, state, system } = this.#options
    const nodes = servingNodesOf(system)
    const hasHung = !hasRecovered(this.#recovery) && timeLimits.hungAmong(nodes).length > 0
    const boundMs = Math.min(timeLimits.recoveryMs(), hasHung ? timeLimits.stallMs : Infinity)
    // The run has failed, and reads that no node serves would only time out.
    const isDecided = (plan.end?.hasOpenPace && state.hasViolation) || timeLimits.isHurried
    if (isDecided && this.#recovery?.servedMs === undefined) return skipRest()
    enter('final')
    this.#readsBeganUs = clock.monotonicUs()
    state.wait = { what: 'reads', sinceUs: this.#readsBeganUs, limitMs: Math.max(boundMs, finalMs) }
    finalReads.run({ baseline, boundMs }, () => {
      if (finalReads.unread.length > 0) timeLimits.ranOut(nodes, { sinceUs: this.#readsBeganUs, limitMs: boundMs })
      next()
    })
  }

  /** Only a black box needs this, as the status of built-in nodes shows a hang. */
  findHungNodes(next: () => void): void {
    const { clock, kind, plan, recoveryCheck, skipRest, state } = this.#options
    const recovery = this.#recovery
    if (!kind.isBlackBox || state.isInterrupted || !recovery || recovery.absent) return next()
    const end = (result: HungResult): void => {
      const readsMs = Math.round((clock.monotonicUs() - this.#readsBeganUs) / 1000)
      this.#recovery = {
        ...recovery,
        ...result,
        ...(readsMs > plan.recoveryMs && { slowReadsMs: readsMs }),
      }
      next()
    }
    const cancelOrResult = recoveryCheck.findHungNodes((result) => {
      state.cancelWait = () => undefined
      end(result)
    })
    if (typeof cancelOrResult !== 'function') return end(cancelOrResult)
    // No client runs now whose end would finish an interrupted session.
    state.cancelWait = () => {
      cancelOrResult()
      clock.after(0, skipRest)
    }
  }

  /** Kills one leader after another, if the plan has a sweep. A run that has failed ends before it. */
  sweep(next: () => void): void {
    const { enter, finalReads: reads, finish, plan, skipRest, state } = this.#options
    if (state.hasViolation || this.#isStuck) return skipRest()
    if (!plan.sweep) return next()
    sweep({
      ...this.#options,
      reads,
      isInterrupted: () => state.isInterrupted,
      onBegin: () => enter('sweep'),
      done: (end) => {
        if (end === 'complete') this.#recoverOnceMore(next)
        else if (end === 'frozen') finish()
        else next()
      },
    })
  }

  /** Checks the liveness of the calm cluster, if the main phase has left a doubt whether a majority serves. */
  checkLiveness(next: () => void): void {
    const { livenessChecks } = this.#options
    this.#close(livenessChecks.lastCatchUp(), () => this.#close(livenessChecks.closing(), next))
  }

  #close(livenessCheck: LivenessCheck | undefined, next: () => void): void {
    const { enter, livenessChecks, state } = this.#options
    if (livenessCheck === undefined || state.isInterrupted) return next()
    if (state.phase !== 'liveness') enter('liveness')
    livenessChecks.close(livenessCheck, next)
  }

  /** After the sweep all nodes run again, so the system must recover in the same way as after the heal. */
  #recoverOnceMore(next: () => void): void {
    const { skipRest, state } = this.#options
    this.#awaitRecovery({ isHistoryOver: true }, (recovery) => {
      if (hasRecovered(recovery)) return next()
      if (!state.isInterrupted) this.#recovery = recovery
      skipRest()
    })
  }

  #awaitRecovery(when: { readonly isHistoryOver: boolean }, done: (recovery: Recovery) => void): void {
    const { enter, recoveryCheck, state } = this.#options
    if (state.phase !== 'recover') enter('recover')
    state.cancelWait = recoveryCheck.begin(when, done)
  }
}
