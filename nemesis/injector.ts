/** Carries out faults: chooses their nodes and links, breaks them, and repairs them. `schedule.ts` decides when. */
import type { Clock } from '../cluster/base/clock.ts'
import { UsageError } from '../cluster/base/usage.ts'
import type { Action, ClusterView, Fault, OwnFault } from '../cluster/interfaces/fault.ts'
import { membersOf, type NodeId, type System } from '../cluster/interfaces/system.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import { StepDeaths } from './disk-steps/step-deaths.ts'
import { Failpoints } from './failpoints/failpoints.ts'
import { type Entry, skip } from './fault-entry.ts'
import { Occurrence } from './faults/own-fault.ts'
import { SharedControls } from './faults/shared-controls.ts'
import type { Change } from './membership/change.ts'
import { Membership } from './membership/membership.ts'
import { Transfer } from './membership/transfer.ts'
import type { PlannedFault, ResolvedTarget } from './plan/plan.ts'
import type { PlanClock } from './plan-clock.ts'
import { faultIn } from './registry.ts'

export interface InjectorOptions {
  /** The faults that the plan may name. */
  readonly known: Readonly<Record<string, Fault>>
  readonly system: System
  readonly clock: Clock
  /** See `Plan`. Default: 0. */
  readonly rotation?: number | undefined
  /** Called when the code of a fault throws, hangs, or cannot end it. It must end the run. */
  readonly onMistake?: (what: string, isInCode: boolean) => void
}

export class Injector {
  readonly failpoints: Failpoints
  readonly #options: InjectorOptions
  readonly #planClock: PlanClock
  readonly #shared: SharedControls
  readonly #stepDeaths: StepDeaths
  /** What each own fault remembers between its occurrences. */
  readonly #states = new Map<OwnFault, Map<string, unknown>>()
  #membership: Membership | undefined
  #isStopped = false

  constructor(options: InjectorOptions, planClock: PlanClock, onStrike: () => void) {
    const { clock, system } = options
    this.#options = options
    this.#planClock = planClock
    this.#shared = new SharedControls(system.controls)
    this.#stepDeaths = new StepDeaths({ system, clock, shared: this.#shared })
    this.failpoints = new Failpoints({ system, clock, shared: this.#shared, onStrike })
  }

  /** Exists if the plan may change the members. */
  get membership(): Membership | undefined {
    return this.#membership
  }

  /** Lists the members from now on if one of these faults changes them, as an isolated leader can no longer tell their ids. */
  prepare(faults: readonly Pick<PlannedFault, 'fault' | 'target'>[]): void {
    const { clock, known, system } = this.#options
    const control = system.controls.members
    const isUsed = faults.some(({ fault: name, target }) => {
      const fault = known[name]
      return fault !== undefined && 'action' in fault && fault.action(target).control === 'members'
    })
    if (control && isUsed) this.#membership = new Membership({ system, control, clock, shared: this.#shared })
  }

  /** Throws a `UsageError` for an unknown fault. The entry is skipped if the system has no control for it. */
  entryOf(planned: PlannedFault): Entry {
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
    if (planned.target.failpoint && !this.#options.system.controls.failpoints)
      skip(entry, 'only the simulation of programs sees failpoints')
    return entry
  }

  /** Chooses what a fault hits now. Skips it, and returns `undefined`, if it cannot begin. */
  resolve(entry: Entry): ResolvedTarget | undefined {
    const { fault, planned } = entry
    const resolved = fault.resolve(planned.target, this.#view(planned))
    if (resolved.nodes.length === 0 && resolved.links.length === 0) return void skip(entry, resolved.text)
    const refusal = 'action' in fault && this.#shared.whyRefused(fault.action(planned.target), resolved.nodes)
    return refusal ? void skip(entry, refusal) : resolved
  }

  /** A fault with code ends through its `occurrence`, and calls `onCodeEnded` when that code has finished. */
  begin(entry: Entry, resolved: ResolvedTarget, onCodeEnded: () => void): void {
    const { fault, planned } = entry
    if ('code' in fault) return this.#beginCode(entry, fault, resolved, onCodeEnded)
    const action = fault.action(planned.target)
    const { failpoint } = planned.target
    if (failpoint) {
      entry.failpoint = this.failpoints.begin(resolved.nodes, action, { ...planned.target, failpoint })
      return
    }
    entry.change = this.#beginChange(entry, action)
    if (action.control === 'diskSteps')
      entry.steps = this.#stepDeaths.begin(resolved.nodes, action.death, planned.target)
    entry.begun.push(this.#shared.begin(action, resolved))
    this.#awaitCommands(entry, 'brokenUs')
  }

  /** Undoes a fault without code. */
  end(entry: Entry): void {
    entry.change?.end()
    entry.steps?.end()
    entry.failpoint?.end()
    for (const begun of entry.begun) this.#shared.end(begun)
    this.#awaitCommands(entry, 'repairedUs')
  }

  /** Whether a fault has made its change, or met the message or the call that it waits for. */
  isDone({ begun, change, failpoint }: Entry): boolean {
    if (failpoint) return failpoint.struckNode() !== undefined
    return change?.isDone ?? !begun.some((each) => this.#shared.isWaiting(each))
  }

  isReady(node: NodeId): boolean {
    return this.#shared.isReady(node) && !this.#options.system.absentNodes?.().includes(node)
  }

  /** Must be called for every acknowledged write. */
  acknowledged(): void {
    this.#stepDeaths.acknowledged()
    this.failpoints.acknowledged()
  }

  /** Must be called with each event of the system. */
  observe(event: SystemEvent): void {
    this.#shared.observe(event)
    this.#stepDeaths.observe(event)
    this.failpoints.observe(event)
    if (event.type !== 'node-dead' || event.cause !== 'disk') return
    // Not at once, because other listeners have not seen the death yet.
    this.#options.clock.after(0, () => {
      if (!this.#isStopped) this.#shared.restartIfRepaired(event.node)
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#membership?.stop()
    this.#stepDeaths.stop()
    this.failpoints.stop()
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

  #beginCode(entry: Entry, fault: OwnFault, { nodes }: ResolvedTarget, onEnded: () => void): void {
    const { clock, onMistake = () => {}, system } = this.#options
    const state = this.#states.getOrInsertComputed(fault, () => new Map())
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
      onEnded,
    })
  }

  /** A dead or removed node is no leader, even if no other node has been elected yet. */
  #leader({ target }: PlannedFault): NodeId | undefined {
    const { system } = this.#options
    const newest = system.leader?.(target.draw)
    return membersOf(system).find((node) => node === newest && !this.#shared.isDead(node))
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
