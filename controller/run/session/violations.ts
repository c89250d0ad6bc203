/**
 * Ends a run early at an illegal history, a crash or a broken rule. With `--fail-fast`, the session freezes the nodes.
 * Otherwise the plan says whether the main phase ends, and the later phases follow as usual.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { checkRules, mayBreakRule } from '../judge/rules/rules.ts'
import type { Alarm } from '../judge/session-result.ts'
import { FailFast } from './fail-fast.ts'
import type { SessionOptions, SessionState } from './state.ts'
import { watcherIfAny } from './watcher.ts'

export interface ViolationsOptions extends SessionOptions {
  readonly state: SessionState
  /** The events of the system so far, on the history's clock. */
  readonly events: readonly SystemEvent[]
  /** Absent before the main phase. */
  readonly timeLimits: () => TimeLimits | undefined
  readonly endMain: (reason: string) => void
  readonly freeze: (alarm: Alarm) => void
}

/** A run with an open pace goes on for so many failovers after a broken rule, so that the clients can see the harm. */
const harmFailovers = 2

export class Violations {
  readonly #options: ViolationsOptions
  #ruleBrokenAtStart: string | undefined

  constructor(options: ViolationsOptions) {
    this.#options = options
    options.audit?.subscribe(({ isProven, rule, timeUs }) => isProven && this.#onBrokenRule(rule, timeUs))
  }

  /** Begins to check the history during the run. Returns `undefined` if an illegal one does not end it. */
  watchHistory(): FailFast | undefined {
    const { clock, failFast, freeze, parts, plan, state, system } = this.#options
    const watcher = failFast ?? (plan.endsAtViolation ? watcherIfAny(parts.workload, plan) : undefined)
    const onAlarm = failFast ? freeze : () => this.#endAtViolation('the history had become illegal')
    return watcher && new FailFast({ watcher, system, clock, startUs: state.startUs, onAlarm })
  }

  /** Must be called with each event of the system, after it was added to `events`. */
  observe(event: SystemEvent): void {
    const { events, timeLimits, plan, state } = this.#options
    if (event.type === 'node-dead' && isCertainCrash(event, events)) {
      if (plan.hurriesAfterCrash) timeLimits()?.sawCrash()
      if (plan.endsAtViolation) this.#endAtViolation(`${event.node} had crashed`)
    }
    if (plan.endsAtBrokenRule && state.phase === 'main' && mayBreakRule(event)) this.endIfRuleIsBroken()
  }

  areCertain(history: readonly HistoryEvent[]): boolean {
    const { clock, events, parts, plan, state } = this.#options
    if (events.some((event) => event.type === 'node-dead' && isCertainCrash(event, events))) return true
    const watcher = watcherIfAny(parts.workload, plan)
    if (history.some((event) => watcher?.observe(event))) return true
    return watcher?.advance(clock.monotonicUs() - state.startUs) !== undefined
  }

  endIfRuleIsBroken(): void {
    const { events, kind } = this.#options
    const rule = this.#ruleBrokenAtStart ?? checkRules(events, kind.protocol).broken[0]?.name
    if (rule !== undefined) this.#endMain(`the rule ${rule} had been broken`)
  }

  #onBrokenRule(rule: string, timeUs: number): void {
    const { clock, failFast, freeze, plan, state } = this.#options
    if (state.phase === 'start') this.#ruleBrokenAtStart ??= rule
    if (state.phase === 'start' || state.phase === 'over') return
    const reason = `the rule ${rule} had been broken`
    const timeLimits = this.#options.timeLimits()
    timeLimits?.sawBrokenRule()
    // Not synchronously, because a node is sending the message.
    if (failFast) clock.after(0, () => freeze({ rule, time: timeUs - state.startUs }))
    else if (plan.endsAtBrokenRule && state.phase === 'main') this.#endMain(reason)
    else if (plan.hasOpenPace && plan.endsAtBrokenRule !== false && timeLimits && state.phase === 'main')
      clock.after(harmFailovers * timeLimits.failoverMs * 1000, () => this.#endMain(reason))
  }

  /** Only linearizability holds at every moment. Early final reads of a set or a log could miss writes that are on their way. */
  #endAtViolation(reason: string): void {
    const { parts, plan, state, timeLimits } = this.#options
    const hurries = plan.hurriesAfterViolation && plan.hasOpenRecovery && keyValueModelOf(parts.workload) !== undefined
    if (hurries && state.phase === 'main') {
      state.hasBriefRecovery = true
      timeLimits()?.sawViolation()
    }
    this.#endMain(reason)
  }

  #endMain(reason: string): void {
    this.#options.state.hasViolation = true
    this.#options.endMain(reason)
  }
}

/** The exit of a node whose membership has changed may turn out to be no crash. */
function isCertainCrash({ node, wanted }: Death, events: readonly SystemEvent[]): boolean {
  return !wanted && !events.some((event) => event.type === 'member' && event.node === node)
}
