/** Watches the history during the run. For `--fail-fast`, it also freezes the nodes to keep their state at a violation. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../../cluster/base/clock.ts'
import type { NodeId, System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Alarm, SessionResult } from '../judge/session-result.ts'
import type { Watcher } from './watcher.ts'

export interface FailFastOptions {
  readonly watcher: Watcher
  readonly system: System
  readonly clock: Clock
  /** Time 0 of the history. */
  readonly startUs: number
  /** Without a timer, the owner must call `poll`. */
  readonly hasTimer: boolean
  /** Called once, soon after the history has become illegal, and perhaps by a client. */
  readonly onAlarm: (alarm: Alarm) => void
}

/** Interval of the checks that run while all clients are silent. */
const watchMs = 100
/** The longest wait for the events that confirm a freeze. */
const confirmUs = 2_000_000

export class FailFast {
  /** Absent until `freeze` is called. */
  frozen: SessionResult['frozen']
  readonly #options: FailFastOptions
  /** The nodes that are known to be paused or dead. */
  readonly #halted = new Set<NodeId>()
  #hasAlarm = false
  #nextPollUs = 0
  #cancelWatch: Cancel = () => undefined

  constructor(options: FailFastOptions) {
    this.#options = options
    if (options.hasTimer) this.#watch()
  }

  observe(event: HistoryEvent): void {
    this.#raise(this.#options.watcher.observe(event))
  }

  /** A node that was just starting when all others were frozen is frozen as well. */
  observeSystem(event: SystemEvent): void {
    if (event.type === 'node-paused' || event.type === 'node-dead') this.#halted.add(event.node)
    if (event.type === 'node-resumed' || event.type === 'node-started') this.#halted.delete(event.node)
    const isStarting = event.type === 'node-started' || event.type === 'node-ready'
    if (isStarting && this.frozen) this.#options.system.controls.pause?.pause(event.node)
  }

  freeze(alarm: Alarm): void {
    const { system, clock, startUs } = this.#options
    this.frozen = { alarm, timeUs: clock.monotonicUs() - startUs }
    for (const node of system.nodes) system.controls.pause?.pause(node)
  }

  /** Whether a node was told to freeze, and no event has confirmed that yet. */
  get isFreezing(): boolean {
    const { clock, startUs, system } = this.#options
    if (!this.frozen || !system.controls.pause) return false
    const isOverdue = clock.monotonicUs() - startUs - this.frozen.timeUs > confirmUs
    return !isOverdue && system.nodes.some((node) => !this.#halted.has(node))
  }

  stop(): void {
    this.#cancelWatch()
  }

  /** Does the work of the timer, if that is due. */
  poll(): void {
    const { watcher, clock, hasTimer, startUs } = this.#options
    const nowUs = clock.monotonicUs() - startUs
    if (hasTimer || this.#hasAlarm || nowUs < this.#nextPollUs) return
    this.#nextPollUs = nowUs + watchMs * 1000
    this.#raise(watcher.advance(nowUs))
  }

  /** Passes the time to the watcher regularly, so that it also finds violations while no op begins or ends. */
  #watch(): void {
    const { watcher, clock, startUs } = this.#options
    this.#raise(watcher.advance(clock.monotonicUs() - startUs))
    this.#cancelWatch = clock.after(watchMs * 1000, () => this.#watch())
  }

  #raise(alarm: Alarm | undefined): void {
    if (alarm === undefined || this.#hasAlarm) return
    this.#hasAlarm = true
    this.#options.onAlarm(alarm)
  }
}
