/**
 * Runs the planned faults: begins each at its time or event, ends it, and records evidence that it took effect. Uses
 * callbacks, never promises.
 */

import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../cluster/base/clock.ts'
import { UsageError } from '../cluster/base/usage.ts'
import type { Action, ClusterView, Fault, OwnFault } from '../cluster/interfaces/fault.ts'
import { membersOf, type NodeId, type System } from '../cluster/interfaces/system.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import type { Cues } from '../workloads/clients/cues.ts'
import { type DirectedFault, Director } from './director.ts'
import { StepDeaths } from './disk-steps/step-deaths.ts'
import { type Entry, evidenceOf } from './fault-entry.ts'
import { wipe } from './faults/change-faults.ts'
import { Occurrence } from './faults/own-fault.ts'
import { SharedControls } from './faults/shared-controls.ts'
import type { Change } from './membership/change.ts'
import { Membership } from './membership/membership.ts'
import { Transfer } from './membership/transfer.ts'
import { type Examination, isOfExamination } from './plan/examination.ts'
import type { FaultEvidence, PlannedFault, ResolvedTarget, Trigger, TriggerEvent } from './plan/plan.ts'
import type { Scenarios } from './plan/scenario.ts'
import { PlanClock } from './plan-clock.ts'
import { faultIn } from './registry.ts'

export interface ScheduleOptions {
  readonly faults: readonly PlannedFault[]
  /** The faults that the plan may name. */
  readonly known: Readonly<Record<string, Fault>>
  /** With the length of the main phase. */
  readonly scenarios?: (Scenarios & { readonly durationMs: number }) | undefined
  /** The examination of the calm cluster. Without scenarios, it begins at `atMs`. */
  readonly opening?: { readonly examination: Examination; readonly atMs: number } | undefined
  /** See `Plan`. Default: false. */
  readonly hasOpenPace?: boolean | undefined
  /** See `Plan`. Default: 0. */
  readonly rotation?: number | undefined
  /** Called when an examination is due. */
  readonly examine?: (examination: Examination, aftermath: Aftermath) => void
  readonly system: System
  /** The clients, for the steps of scenarios. */
  readonly cues?: Cues
  readonly clock: Clock
  /** Time 0 of the main phase and of the history, on `clock`. */
  readonly startUs: number
  /** Called when the code of a fault throws, hangs, or cannot end it. It must end the run. */
  readonly onMistake?: (what: string) => void
}

/** What the faults since the last examination have left for the next one. */
export interface Aftermath {
  /** The nodes that they have hit. */
  readonly faulted: readonly NodeId[]
  readonly wipe?: DueWipe | undefined
}

/** A planned `wipe` that waits for the next examination. */
export interface DueWipe {
  /** No request may reach the cluster between the node's death and its return. */
  readonly isIdle: boolean
  /** Kills the node. It restarts when the fault ends. */
  begin(): { readonly node: NodeId; end(): void } | undefined
}

/** The usual lengths of faults and runs suffice for a failover of this time. */
const plannedFailoverMs = 1250
const slowestPace = 30

export class Schedule {
  readonly #options: ScheduleOptions
  readonly #shared: SharedControls
  readonly #stepDeaths: StepDeaths
  readonly #planClock: PlanClock
  readonly #entries: Entry[]
  readonly #director: Director | undefined
  readonly #events: SystemEvent[] = []
  /** What each own fault remembers between its occurrences. */
  readonly #states = new Map<OwnFault, Map<string, unknown>>()
  readonly #unsubscribe: () => void
  /** Exists if the plan may change the members. */
  readonly #membership: Membership | undefined
  /** The examination that waits for the end of all faults, and the time of the last one. */
  #due: Examination | undefined
  #examinedUs = 0
  #dueWipe: Entry | undefined
  #cancelOpening: Cancel = () => {}
  #isHeld = false
  #isHealed = false
  #isStopped = false

  /** Throws a `UsageError` for an unknown fault. Skips faults for which the system has no control. */
  constructor(options: ScheduleOptions) {
    this.#options = options
    this.#shared = new SharedControls(options.system.controls)
    this.#stepDeaths = new StepDeaths({ system: options.system, clock: options.clock, shared: this.#shared })
    this.#planClock = new PlanClock(options.clock)
    this.#entries = options.faults.map((planned) => this.#entry(planned))
    this.#unsubscribe = options.system.subscribe((event) => this.#see(event))
    const { opening, scenarios, system } = options
    if (opening && !scenarios)
      this.#cancelOpening = this.after(opening.atMs * 1000, () => this.#examine(opening.examination))
    for (const entry of this.#entries) {
      const { begin } = entry.planned
      if (entry.state === 'planned' && 'atMs' in begin) this.#beginAt(entry, options.startUs + begin.atMs * 1000)
    }
    this.#membership = this.#newMembership()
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
        opening: opening?.examination,
        examine: (examination) => (examination || this.#dueWipe) && this.#examine(examination ?? []),
        hasOddList: () => this.#membership?.hasContradiction === true,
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

  /** Fits the plan to a failover that an examination has measured. Returns how many seconds each of its own now lasts. */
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
    return this.#shared.isReady(node) && !this.#options.system.absentNodes?.().includes(node)
  }

  /** Must be called for every acknowledged write, because faults may wait for one. */
  acknowledged(node = ''): void {
    this.#director?.acknowledged(node)
    this.#stepDeaths.acknowledged()
    this.#trigger('write-acknowledged')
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
    this.#membership?.heal()
  }

  /** What is still unknown or unfinished about the members, in words. The recovery waits for it. */
  unsettled(): readonly string[] {
    return this.#membership?.unsettled() ?? []
  }

  /** Begins and ends no more faults, even if `heal` is called later, and stops listening to the system. */
  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#director?.stop()
    this.#cancelOpening()
    this.#membership?.stop()
    this.#stepDeaths.stop()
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

  /** The members are listed from the start, because an isolated leader can no longer tell their ids. */
  #newMembership(): Membership | undefined {
    const { clock, faults, known, scenarios, system } = this.#options
    const control = system.controls.members
    const steps = (scenarios?.list ?? []).flatMap(({ steps }) => steps.filter((step) => step.step === 'begin'))
    const isUsed = [...faults, ...steps].some(({ fault: name, target }) => {
      const fault = known[name]
      return fault !== undefined && 'action' in fault && fault.action(target).control === 'members'
    })
    return control && isUsed ? new Membership({ system, control, clock, shared: this.#shared }) : undefined
  }

  #entry(planned: PlannedFault): Entry {
    const fault = faultIn(this.#options.known, planned.fault)
    const entry: Entry = { planned, fault, state: 'planned', counted: 0, begun: [], cancel: () => {} }
    if ('code' in fault) {
      if (this.#options.system.access !== undefined) return entry
      throw new UsageError({
        given: `the fault ${planned.fault} in a simulation`,
        expected: 'built-in faults; the simulation of the built-in nodes runs no faults with code',
        type: 'npx faultline run',
      })
    }
    const action = fault.action(planned.target)
    if (!this.#shared.supports(action)) skip(entry, `the system has no control '${action.control}'`)
    return entry
  }

  #see(event: SystemEvent): void {
    this.#events.push(event)
    this.#shared.observe(event)
    this.#stepDeaths.observe(event)
    if (event.type === 'node-dead' && event.cause === 'disk') {
      // Not at once, because other listeners have not seen the death yet.
      this.#options.clock.after(0, () => {
        if (!this.#isStopped) this.#shared.restartIfRepaired(event.node)
      })
    }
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

  /** A wipe needs a cluster without other faults, so the next examination begins it. */
  #beginOrPostpone(entry: Entry): void {
    if (entry.fault !== wipe) return this.#begin(entry)
    if (this.#dueWipe) return skip(entry, 'an earlier wipe had not begun')
    entry.state = 'triggered'
    this.#dueWipe = entry
    if (this.#director === undefined) this.#examineIfDue(entry)
  }

  #beginWipe(entry: Entry): ReturnType<DueWipe['begin']> {
    this.#dueWipe = undefined
    this.#begin(entry)
    const [node] = entry.resolved?.nodes ?? []
    const end = (): void => {
      entry.cancel()
      if (entry.state === 'active') this.#end(entry)
    }
    return node === undefined ? undefined : { node, end }
  }

  /** Begins a fault of a scenario or an examination. Its evidence shows it as if its times had been planned. */
  beginNow(fault: Omit<PlannedFault, 'begin' | 'forMs'>): DirectedFault {
    const nowMs = (): number => Math.round((this.#planClock.nowUs() - this.#options.startUs) / 1000)
    const atMs = nowMs()
    const untilEndMs = Math.max(0, (this.#options.scenarios?.durationMs ?? 0) - atMs)
    const entry = this.#entry({ ...fault, begin: { atMs }, forMs: untilEndMs })
    this.#entries.push(entry)
    if (entry.state === 'planned') this.#beginOrPostpone(entry)
    const end = (): void => {
      if (entry.state !== 'active') return
      entry.cancel()
      entry.planned = { ...entry.planned, forMs: nowMs() - atMs }
      this.#end(entry)
    }
    return {
      end,
      isDone: () => entry.change?.isDone ?? !entry.begun.some((begun) => this.#shared.awaitsMessage(begun)),
    }
  }

  #begin(entry: Entry): void {
    const { clock } = this.#options
    const { fault, planned } = entry
    // The `end` of the earlier one would undo the later one.
    if (this.#entries.some((other) => other.fault === fault && other.occurrence?.isOpen))
      return skip(entry, `an earlier ${planned.fault} had not ended`)
    const resolved = fault.resolve(planned.target, this.#view(planned))
    if (resolved.nodes.length === 0 && resolved.links.length === 0) return skip(entry, resolved.text)
    const refusal = 'action' in fault && this.#shared.whyRefused(fault.action(planned.target), resolved.nodes)
    if (refusal) return skip(entry, refusal)
    Object.assign(entry, { state: 'active', resolved, beganUs: clock.monotonicUs() })
    entry.cancel = this.after(planned.forMs * 1000, () => {
      this.#end(entry)
      if (!entry.occurrence) this.#examineIfDue(entry)
    })
    if ('code' in fault) return this.#beginCode(entry, fault, resolved)
    const action = fault.action(planned.target)
    entry.change = this.#beginChange(entry, action)
    if (action.control === 'diskSteps')
      entry.steps = this.#stepDeaths.begin(resolved.nodes, action.death, planned.target)
    entry.begun.push(this.#shared.begin(action, resolved))
    this.#awaitCommands(entry, 'brokenUs')
  }

  #view(planned: PlannedFault): ClusterView {
    const { rotation, system } = this.#options
    return {
      nodes: membersOf(system, rotation),
      pool: system.nodes,
      fewestVoters: system.nodes.filter((node) => (system.memberState?.(node) ?? 'member') === 'member').length,
      links: system.links,
      steppedDown: system.steppedDown?.(),
      leader: this.#leader(planned),
      dead: system.nodes.filter((node) => this.#shared.isDead(node)),
    }
  }

  /** Starts the requests of a fault that changes the members or the leader. */
  #beginChange({ fault, planned }: Entry, action: Action): Change | Transfer | undefined {
    const { clock, system } = this.#options
    const { target } = planned
    const control = system.controls.leadership
    if (action.control === 'members') return this.#membership?.begin(action.change, target)
    if (action.control !== 'leadership' || control === undefined) return undefined
    // The first successor may be down, so each attempt draws another.
    const nodes = (attempt: number) =>
      fault.resolve({ ...target, draw: (target.draw + attempt) >>> 0 }, this.#view(planned)).nodes
    return new Transfer({ control, clock, nodes, leader: () => this.#leader(planned) })
  }

  #beginCode(entry: Entry, fault: OwnFault, { nodes }: ResolvedTarget): void {
    const { clock, onMistake = () => {}, system } = this.#options
    const state = this.#states.get(fault) ?? new Map<string, unknown>()
    this.#states.set(fault, state)
    entry.occurrence = new Occurrence({
      fault,
      nodes,
      state,
      system,
      clock,
      onMistake,
      shared: this.#shared,
      draw: entry.planned.target.draw,
      leader: () => this.#leader(entry.planned),
      onHold: (begun) => entry.begun.push(begun),
      onEnded: () => {
        entry.cancel()
        entry.state = 'ended'
        entry.endedUs = clock.monotonicUs()
        this.#examineIfDue(entry)
      },
    })
  }

  /** A dead or removed node is no leader, even if no other node has been elected yet. */
  #leader({ target }: PlannedFault): NodeId | undefined {
    const { system } = this.#options
    const newest = system.leader?.(target.draw)
    return membersOf(system).find((node) => node === newest && !this.#shared.isDead(node))
  }

  #end(entry: Entry): void {
    if (entry.occurrence) return entry.occurrence.end()
    entry.state = 'ended'
    // An examination releases its faults after the run has stopped. They were active until the end of the run.
    if (!this.#isStopped) entry.endedUs = this.#options.clock.monotonicUs()
    entry.change?.end()
    entry.steps?.end()
    for (const begun of entry.begun) this.#shared.end(begun)
    this.#awaitCommands(entry, 'repairedUs')
  }

  #examineIfDue({ planned }: Entry): void {
    const due = planned.examination ?? this.#due ?? (this.#dueWipe && [])
    this.#due = due
    if (due === undefined || this.#isHeld || this.#isHealed || this.#isStopped || this.active().length > 0) return
    this.#examine(due)
  }

  /** A fault that hits most nodes does not single one out. */
  #examine(examination: Examination): void {
    const { examine, system } = this.#options
    const hit = this.#entries.filter((entry) => (entry.beganUs ?? -1) >= this.#examinedUs && !isOfExamination(entry))
    const faulted = hit.flatMap(({ resolved: { nodes = [] } = {} }) =>
      2 * nodes.length < system.nodes.length ? nodes : [],
    )
    this.#due = undefined
    this.#examinedUs = this.#options.clock.monotonicUs()
    const due = this.#dueWipe
    const dueWipe = due && { isIdle: due.planned.target.pick === 'idle', begin: () => this.#beginWipe(due) }
    examine?.(examination, { faulted, wipe: dueWipe })
  }

  /** Stops the time of the plan until the commands have finished, and records when they did. */
  #awaitCommands(entry: Entry, field: 'brokenUs' | 'repairedUs'): void {
    const { clock, system } = this.#options
    if (system.commands === undefined) return
    const release = this.#planClock.hold()
    system.commands.whenFinished(() => {
      entry[field] = clock.monotonicUs()
      release()
    })
  }
}

/** Only for a fault that has not begun, because a report must not call a fault skipped that has touched the system. */
function skip(entry: Entry, why: string): void {
  entry.state = 'skipped'
  entry.skipped = why
}

/** Why a fault never began, for the report. */
function whyNever(begin: Trigger, counted: number): string {
  if ('atMs' in begin) return 'the main phase ended before its start time'
  const since = `after the first ${begin.notBeforeMs} ms of the main phase`
  return counted === 0
    ? `there was no event '${begin.on}' ${since}`
    : `it waited for ${begin.nth} events '${begin.on}' ${since}, but there were only ${counted}`
}

/** Returns the trigger that an event of the system stands for, if any. */
export function triggerEventOf(event: SystemEvent): Exclude<TriggerEvent, 'write-acknowledged'> | undefined {
  if (event.type !== 'trace') return undefined
  if (event.event.type === 'snapshot-taken') return 'snapshot-taken'
  return event.event.type === 'role' && event.event.role === 'leader' ? 'leader-elected' : undefined
}

/** Whether an event acknowledges a write. A compare-and-set that did not match wrote nothing. */
export function isAcknowledgedWrite({ type, f, output }: HistoryEvent): boolean {
  if (type !== 'ok' || f === 'read') return false
  return !(typeof output === 'object' && output !== null && 'swapped' in output && output.swapped === false)
}
