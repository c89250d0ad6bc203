/**
 * Decides when the faults of a plan begin and end: at their times, at events, or as a scenario asks. `injector.ts` carries
 * them out. Uses callbacks, never promises.
 */

import type { Cancel } from '../cluster/base/clock.ts'
import { membersOf, type NodeId } from '../cluster/interfaces/system.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import type { Cues } from '../workloads/clients/cues.ts'
import { type DirectedFault, Director } from './director.ts'
import { type Aftermath, DueLivenessChecks } from './due-liveness-checks.ts'
import type { Sighting } from './failpoints/failpoints.ts'
import { type Entry, evidenceOf, skip } from './fault-entry.ts'
import { wipe } from './faults/change-faults.ts'
import { Injector, type InjectorOptions } from './injector.ts'
import type { LivenessCheck } from './plan/liveness-check.ts'
import { longestMs } from './plan/numbers.ts'
import type { FaultEvidence, PlannedFault, Trigger, TriggerEvent } from './plan/plan.ts'
import type { BegunScenario, Scenarios } from './plan/scenario.ts'
import { PlanClock } from './plan-clock.ts'
import type { Lag } from './recovery/lag.ts'
import { triggerEventOf } from './triggers.ts'

export interface ScheduleOptions extends InjectorOptions {
  readonly faults: readonly PlannedFault[]
  /** With the length of the main phase. */
  readonly scenarios?: (Scenarios & { readonly durationMs: number }) | undefined
  /** The liveness check of the calm cluster. Without scenarios, it begins at `atMs`. */
  readonly opening?: { readonly livenessCheck: LivenessCheck; readonly atMs: number } | undefined
  /** See `Plan`. Default: false. */
  readonly hasOpenPace?: boolean | undefined
  /** The definition says that the nodes keep their state only in memory. Default: false. */
  readonly isInMemory?: boolean | undefined
  /** Called when a liveness check is due. */
  readonly checkLiveness?: (livenessCheck: LivenessCheck, aftermath: Aftermath) => void
  readonly onPlayed?: (() => void) | undefined
  /** The clients, for the steps of scenarios. */
  readonly cues?: Cues
  /** Time 0 of the main phase and of the history, on `clock`. */
  readonly startUs: number
}

/** The usual lengths of faults and runs suffice for a failover of this time. */
const plannedFailoverMs = 1250
const slowestPace = 30

export class Schedule {
  readonly begunScenarios: BegunScenario[] = []
  readonly #options: ScheduleOptions
  readonly #planClock: PlanClock
  readonly #injector: Injector
  readonly #entries: Entry[]
  readonly #livenessChecks: DueLivenessChecks
  readonly #director: Director | undefined
  readonly #events: SystemEvent[] = []
  readonly #unsubscribe: () => void
  #cancelOpening: Cancel = () => {}
  #isHeld = false
  #isHealed = false
  #isStopped = false

  /** Throws a `UsageError` for an unknown fault. Skips faults for which the system has no control. */
  constructor(options: ScheduleOptions) {
    const { clock, checkLiveness, faults, opening, scenarios, system } = options
    this.#options = options
    this.#planClock = new PlanClock(clock)
    this.#injector = new Injector(options, this.#planClock, () => this.#director?.wake())
    this.#entries = faults.map((planned) => this.#injector.entryOf(planned))
    this.#livenessChecks = new DueLivenessChecks({
      system,
      clock,
      checkLiveness,
      entries: this.#entries,
      mayCheckLiveness: () => !this.#isHeld && !this.#isHealed && !this.#isStopped && this.active().length === 0,
      begin: (entry) => this.#beginWipe(entry),
    })
    this.#unsubscribe = system.subscribe((event) => this.#see(event))
    if (opening && !scenarios)
      this.#cancelOpening = this.after(opening.atMs * 1000, () =>
        this.#livenessChecks.checkLiveness(opening.livenessCheck),
      )
    for (const entry of this.#entries) {
      const { begin } = entry.planned
      if (entry.state === 'planned' && 'atMs' in begin) this.#beginAt(entry, options.startUs + begin.atMs * 1000)
    }
    const steps = (scenarios?.list ?? []).flatMap(({ steps }) => steps.filter((step) => step.step === 'begin'))
    this.#injector.prepare([...faults, ...steps])
    this.#director =
      scenarios &&
      new Director({
        scenarios,
        system,
        rotation: options.rotation,
        durationMs: scenarios.durationMs,
        clock: { after: (delayUs, run) => this.after(delayUs, run), monotonicUs: () => this.#planClock.nowUs() },
        cues: options.cues,
        begin: (fault) => this.beginNow(fault),
        opening: opening?.livenessCheck,
        onScenario: (id) => this.#playing(id),
        onPlayed: () => options.onPlayed?.(),
        checkLiveness: (livenessCheck) =>
          (livenessCheck || this.#livenessChecks.hasWipe) && this.#livenessChecks.checkLiveness(livenessCheck ?? []),
        hasOddList: () => this.#injector.membership?.hasContradiction === true,
      })
  }

  /** Calls `run` after this much time of the plan, which does not pass while commands begin or end a fault. */
  after(delayUs: number, run: () => void): Cancel {
    return this.#planClock.after(delayUs, run)
  }

  /** Stops the time of the plan until the returned function is called. Events meanwhile trigger no fault. */
  hold(): Cancel {
    const release = this.#planClock.hold()
    this.#isHeld = true
    return () => {
      this.#isHeld = false
      release()
    }
  }

  /** Slows the plan down to suit a measured failover. Returns the factor by which its times are stretched. */
  measured(failoverMs: number): number {
    const mayStretch = this.#options.hasOpenPace && !this.#isHealed
    const pace = mayStretch ? Math.min(slowestPace, Math.max(1, Math.floor(failoverMs / plannedFailoverMs))) : 1
    if (pace > 1) this.#planClock.setPace(pace)
    this.#director?.measured(failoverMs / pace)
    return pace
  }

  /** Whether all faults have been undone, and all members are ready. */
  isCalm(): boolean {
    const { system } = this.#options
    const isOpen = this.active().length > 0 || this.hasOpenFaults() || system.hasOpenFaults?.()
    return !isOpen && membersOf(system).every((node) => this.isReady(node))
  }

  isReady(node: NodeId): boolean {
    return this.#injector.isReady(node)
  }

  /** Must be called for every acknowledged write, because faults may wait for one. */
  acknowledged(node = ''): void {
    this.#director?.acknowledged(node)
    this.#injector.acknowledged()
    this.#trigger('write-acknowledged')
  }

  /** Begins a fault of a scenario or a liveness check. Its evidence shows it as if its times had been planned. */
  beginNow(fault: Omit<PlannedFault, 'begin' | 'forMs'>): DirectedFault {
    const nowMs = (): number => Math.round((this.#planClock.nowUs() - this.#options.startUs) / 1000)
    const atMs = nowMs()
    const { durationMs = 0, endsMain } = this.#options.scenarios ?? {}
    const untilEndMs = endsMain ? longestMs : Math.max(0, durationMs - atMs)
    const entry = this.#injector.entryOf({ ...fault, begin: { atMs }, forMs: untilEndMs })
    this.#entries.push(entry)
    if (entry.state === 'planned') this.#beginOrPostpone(entry)
    const end: DirectedFault['end'] = (lacks, vainSteps = []) => {
      entry.lacks ??= lacks
      if (vainSteps.length > 0) entry.vainSteps = vainSteps
      if (entry.state !== 'active') return
      entry.cancel()
      entry.planned = { ...entry.planned, forMs: nowMs() - atMs }
      this.#end(entry)
    }
    const { moveToSimilar, struckNode } = entry.failpoint ?? {}
    return { end, isDone: () => this.#injector.isDone(entry), moveToSimilar, struckNode }
  }

  /** Ends all faults and begins no more. May be called twice. */
  heal(): void {
    if (this.#isStopped) return
    this.#director?.stop()
    this.#cancelOpening()
    this.#isHealed = true
    for (const entry of this.#entries) {
      entry.cancel()
      if (entry.state === 'planned') skip(entry, whyNever(entry.planned.begin, entry.counted))
      if (entry.state === 'triggered') skip(entry, 'the main phase ended before it could begin')
      if (entry.state === 'active') this.#end(entry)
      entry.occurrence?.setEndLimit()
    }
    this.#injector.membership?.heal()
  }

  /** What is still unknown or unfinished about the members, in words. The recovery waits for it. */
  unsettled(): readonly Lag[] {
    return this.#injector.membership?.unsettled() ?? []
  }

  /** Begins and ends no more faults, even if `heal` is called later, and stops listening to the system. */
  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#director?.stop()
    this.#cancelOpening()
    this.#injector.stop()
    for (const entry of this.#entries) {
      entry.cancel()
      entry.change?.end()
      entry.occurrence?.abandon()
      if (entry.state === 'planned' || entry.state === 'triggered') skip(entry, 'the run ended before it could begin')
    }
  }

  /** Whether the code of a fault still runs, or has yet to end it. */
  hasOpenFaults(): boolean {
    return this.#entries.some(({ occurrence }) => occurrence?.isOpen)
  }

  /** The faults that have begun and not ended. */
  active(): readonly PlannedFault[] {
    return this.#entries.filter(({ state }) => state === 'active').map(({ planned }) => planned)
  }

  /** The evidence for each fault so far, in the order of the plan. Complete one second after `heal`. */
  evidence(): FaultEvidence[] {
    const run = { ...this.#options, faults: this.#entries, events: this.#events }
    return this.#entries.map((entry) => evidenceOf(entry, run))
  }

  /** The failpoints that the nodes have met in each scenario. */
  sightings(): Sighting[] {
    return this.#injector.failpoints.sightings()
  }

  #playing(id: string | undefined): void {
    const { clock, startUs } = this.#options
    if (id !== undefined) this.begunScenarios.push({ id, timeUs: clock.monotonicUs() - startUs })
    this.#injector.failpoints.playing(id)
  }

  #see(event: SystemEvent): void {
    this.#events.push(event)
    this.#injector.observe(event)
    const trigger = triggerEventOf(event)
    if (trigger !== undefined) this.#trigger(trigger)
  }

  #trigger(on: TriggerEvent): void {
    if (this.#isHeld) return
    const { startUs } = this.#options
    const nowUs = this.#planClock.nowUs()
    for (const entry of this.#entries) {
      const { begin } = entry.planned
      if (entry.state !== 'planned' || !('on' in begin) || begin.on !== on) continue
      if (nowUs < startUs + begin.notBeforeMs * 1000) continue
      entry.counted++
      if (entry.counted < (begin.nth ?? 1)) continue
      entry.state = 'triggered'
      this.#beginAt(entry, nowUs + begin.afterMs * 1000)
    }
  }

  #beginAt(entry: Entry, atUs: number): void {
    entry.cancel = this.after(Math.max(0, atUs - this.#planClock.nowUs()), () => this.#beginOrPostpone(entry))
  }

  #beginOrPostpone(entry: Entry): void {
    if (entry.fault !== wipe) return this.#begin(entry)
    if (this.#livenessChecks.hasWipe) return skip(entry, 'an earlier wipe had not begun')
    this.#livenessChecks.postpone(entry)
    if (this.#director === undefined) this.#livenessChecks.checkIfDue(entry)
  }

  #beginWipe(entry: Entry): () => void {
    this.#begin(entry)
    return () => {
      entry.cancel()
      if (entry.state === 'active') this.#end(entry)
    }
  }

  #begin(entry: Entry): void {
    const { clock } = this.#options
    const { fault, planned } = entry
    // The `end` of the earlier one would undo the later one.
    if (this.#entries.some((other) => other.fault === fault && other.occurrence?.isOpen))
      return skip(entry, `an earlier ${planned.fault} had not ended`)
    const resolved = this.#injector.resolve(entry)
    if (resolved === undefined) return
    Object.assign(entry, { state: 'active', resolved, beganUs: clock.monotonicUs() })
    entry.cancel = this.after(planned.forMs * 1000, () => {
      this.#end(entry)
      if (!entry.occurrence) this.#livenessChecks.checkIfDue(entry)
    })
    this.#injector.begin(entry, resolved, () => {
      entry.cancel()
      entry.state = 'ended'
      entry.endedUs = clock.monotonicUs()
      this.#livenessChecks.checkIfDue(entry)
    })
  }

  #end(entry: Entry): void {
    if (entry.occurrence) return entry.occurrence.end()
    entry.state = 'ended'
    // A liveness check releases its faults after the run has stopped. They were active until the end of the run.
    if (!this.#isStopped) entry.endedUs = this.#options.clock.monotonicUs()
    this.#injector.end(entry)
  }
}

/** Why a fault never began, for the report. */
function whyNever(begin: Trigger, counted: number): string {
  if ('atMs' in begin) return 'the main phase ended before its start time'
  const since = `after the first ${begin.notBeforeMs} ms of the main phase`
  return counted === 0
    ? `there was no event '${begin.on}' ${since}`
    : `it waited for ${begin.nth} events '${begin.on}' ${since}, but there were only ${counted}`
}
