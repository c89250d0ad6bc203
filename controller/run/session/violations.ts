/** Notices an illegal history, a crash or a broken rule during a run, and reacts as the `end` of its plan says. */

import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel } from '../../../cluster/base/clock.ts'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import type { EndPolicy } from '../../../nemesis/plan/end-policy.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { checkRules, mayBreakRule } from '../judge/rules/rules.ts'
import type { Alarm } from '../judge/session-result.ts'
import { harmFailovers, watchRules } from './broken-rules.ts'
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
  readonly interrupt: () => void
}

export interface FirstFailure {
  /** A clause, such as `n1 had crashed`. */
  readonly reason: string
  /** On the history's clock. */
  readonly timeUs: number
  /** The key of an anomaly. */
  readonly key?: string | undefined
}

export class Violations {
  /** Absent until a failure has been noticed. */
  first: FirstFailure | undefined
  readonly #options: ViolationsOptions
  readonly #policy: EndPolicy
  #ruleBrokenAtStart: string | undefined

  constructor(options: ViolationsOptions) {
    this.#options = options
    this.#policy = options.plan.end ?? {}
    options.audit?.subscribe(({ isProven, rule, timeUs }) => isProven && this.#onBrokenRule(rule, timeUs))
  }

  /** Begins to check the history during the run. Returns `undefined` if the policy or the workload rules that out. */
  watchHistory(): FailFast | undefined {
    const { clock, freeze, isSimulated, isWatched, parts, plan, state, system } = this.#options
    const { atViolation } = this.#policy
    const watcher = atViolation || isWatched ? watcherIfAny(parts.workload, plan) : undefined
    const onAlarm = (alarm: Alarm): void => {
      const reason = 'the history had become illegal'
      this.first ??= { reason, timeUs: alarm.time, key: 'key' in alarm ? alarm.key : undefined }
      // Not synchronously, because this may have been called by a client.
      if (atViolation === 'freeze') clock.after(0, () => freeze(alarm))
      else if (atViolation) clock.after(0, () => this.#endAtViolation(reason))
    }
    // The events of a timer would make a watched simulation differ from its repetition.
    const hasTimer = !isSimulated
    return watcher && new FailFast({ watcher, system, clock, startUs: state.startUs, hasTimer, onAlarm })
  }

  /** Must be called when the main phase begins. Returns `undefined` if the policy or the runtime rules that out. */
  watchRules(timeLimits: TimeLimits): Cancel | undefined {
    const { audit, clock, events, interrupt, kind } = this.#options
    if (!this.#pollsRules) return undefined
    let [checked, reported]: [number, string | undefined] = [0, undefined]
    const brokenRule = (): string | undefined => {
      if (events.slice(checked).some(mayBreakRule)) reported = checkRules(events, kind.protocol).broken[0]?.name
      checked = events.length
      return audit?.brokenRule() ?? reported
    }
    const endMain = (rule: string): void => this.#endMain(`the rule ${rule} had been broken`)
    return watchRules({ brokenRule, clock, endMain, interrupt, timeLimits })
  }

  /** Must be called with each event of the system, after it was added to `events`. */
  observe(event: SystemEvent): void {
    const { events, timeLimits, state } = this.#options
    const { atViolation, recovery } = this.#policy
    if (event.type === 'node-dead' && isCertainCrash(event, events)) {
      const reason = `${event.node} had crashed`
      this.#note(reason)
      if (recovery === 'open until crash') timeLimits()?.sawCrash()
      if (atViolation === 'heal' || atViolation === 'hurry') this.#endAtViolation(reason)
    }
    if (state.phase === 'main' && mayBreakRule(event)) this.checkReports()
  }

  areCertain(history: readonly HistoryEvent[]): boolean {
    const { clock, events, parts, plan, state } = this.#options
    if (events.some((event) => event.type === 'node-dead' && isCertainCrash(event, events))) return true
    const watcher = watcherIfAny(parts.workload, plan)
    if (history.some((event) => watcher?.observe(event))) return true
    return watcher?.advance(clock.monotonicUs() - state.startUs) !== undefined
  }

  /** Checks the rules on the reports so far, and takes up a rule that was broken during the start. */
  checkReports(): void {
    const { events, isWatched, kind } = this.#options
    const { atBrokenRule = 'go on' } = this.#policy
    if (atBrokenRule === 'go on' && !isWatched) return
    const rule = this.#ruleBrokenAtStart ?? checkRules(events, kind.protocol).broken[0]?.name
    if (rule !== undefined) this.#reactToRule(rule, atBrokenRule)
  }

  #onBrokenRule(rule: string, timeUs: number): void {
    const { clock, freeze, state, timeLimits } = this.#options
    const { atViolation, hasOpenPace, atBrokenRule = hasOpenPace ? 'heal soon' : 'go on' } = this.#policy
    if (state.phase === 'start') this.#ruleBrokenAtStart ??= rule
    if (state.phase === 'start' || state.phase === 'over') return
    timeLimits()?.sawBrokenRule()
    this.#reactToRule(rule, atViolation === 'freeze' ? 'go on' : atBrokenRule)
    // Not synchronously, because a node is sending the message.
    if (atViolation === 'freeze') clock.after(0, () => freeze({ rule, time: timeUs - state.startUs }))
  }

  #reactToRule(rule: string, reaction: EndPolicy['atBrokenRule']): void {
    const { clock, state } = this.#options
    const timeLimits = this.#options.timeLimits()
    const reason = `the rule ${rule} had been broken`
    this.#note(reason)
    if (state.phase !== 'main' || this.#pollsRules) return
    if (reaction === 'heal') this.#endMain(reason)
    if (reaction === 'heal soon' && timeLimits)
      clock.after(harmFailovers * timeLimits.failoverMs * 1000, () => this.#endMain(reason))
  }

  /** On real processes, `watchRules` decides when a run heals soon. */
  get #pollsRules(): boolean {
    return this.#policy.atBrokenRule === 'heal soon' && !this.#options.isSimulated
  }

  #note(reason: string): void {
    const { clock, state } = this.#options
    this.first ??= { reason, timeUs: clock.monotonicUs() - state.startUs }
  }

  /** Only linearizability holds at every moment. Early final reads of a set or a log could miss writes that are on their way. */
  #endAtViolation(reason: string): void {
    const { parts, state, timeLimits } = this.#options
    const { atViolation, recovery } = this.#policy
    const hurries = atViolation === 'hurry' && recovery !== undefined && keyValueModelOf(parts.workload) !== undefined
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
