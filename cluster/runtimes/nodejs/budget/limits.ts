/** Ends a simulated run early: when a node exceeds the budget of work, or when the tester interrupts the run. */
import { basename } from 'node:path'
import type { EventWithoutTime } from '../../../interfaces/events.ts'
import type { Cutoff, EarlyEnding, EndlessLoop } from '../../../interfaces/runtime.ts'
import type { NodeId } from '../../../interfaces/system.ts'
import { readable } from '../../../machine/processes/program-output.ts'
import type { Limits, Loop } from '../guest/loop.ts'
import type { Runaway } from '../guest/meter.ts'
import { frameText } from '../guest/own-code.ts'
import type { Process } from '../guest/process.ts'
import { outside } from '../guest/replace.ts'
import { Budget } from './budget.ts'
import { adviceFactor, nextCallback, scaleWatchdog, state } from './watchdog.ts'

interface LimitsOptions {
  readonly loop: Loop
  readonly tester: Process
  readonly nodes: number
  /** See `workBudget` in `SystemDefinition`. */
  readonly scale: number
  readonly hasPayloads?: boolean | undefined
  readonly ending: EarlyEnding | undefined
  /** Must be called as the tester. */
  emit(event: EventWithoutTime): void
}

/** The interval of the calls of `isStallCostly`. */
const stepsPerQuestion = 64
const stallNote = 'the run had already failed, so the campaign did not wait out a stall that was slow to simulate'

export class RunLimits implements Limits {
  readonly budget: Budget
  /** Present if the run has ended at a moment that its plan does not determine. */
  cutoff: Cutoff | undefined
  readonly #options: LimitsOptions
  /** The deaths of runaway nodes that the tester has not seen yet. */
  readonly #deaths: EventWithoutTime[] = []
  #loop: EndlessLoop | undefined
  #isClosed = false

  constructor(options: LimitsOptions) {
    const { ending, hasPayloads, loop, nodes, scale } = options
    this.#options = options
    this.budget = new Budget(loop.clock, { nodes, scale, hasPayloads, cutoff: ending?.cutoff })
    loop.limits = this
    scaleWatchdog(scale)
  }

  notes(): string[] {
    const notes = [...this.budget.notes(), this.cutoff?.inCallback ?? [], this.cutoff?.isInStall ? stallNote : []]
    return notes.flat().map((note) => readable(note, 500))
  }

  memoryGrowth(): string | undefined {
    const warning = this.budget.memory.warning()
    return warning && readable(warning, 1000)
  }

  onRunaway(node: NodeId, runaway: Runaway, logEnd: string | undefined): void {
    const { kind, frame, limit, what } = runaway
    const { advice = `set \`workBudget: ${this.#options.scale * adviceFactor}\` in the definition` } = runaway
    if (kind === 'memory leak')
      this.cutoff ??= {
        step: this.#options.loop.clock.events,
        leaker: node,
        measuredFrom: this.budget.memory.measuredFrom,
        limit,
      }
    this.#loop ??= frame && { ...frame, limit }
    this.#deaths.push({
      type: 'node-dead',
      node,
      wanted: false,
      how: `stopped for its ${kind}`,
      cause: 'runaway',
      error: kind,
      ...(frame && { frame: frameText({ ...frame, file: basename(frame.file) }) }),
      what: `${readable(what, 1000)} The limit is ${limit}. If the work is intended, ${advice}.`,
      ...(logEnd !== undefined && { logEnd }),
    })
    // The callback that has exceeded the budget may never return.
    state.hasSuspicion[0] = 1
  }

  beforeEvent(): void {
    const { ending, loop, tester } = this.#options
    const step = loop.clock.events
    nextCallback()
    state.simulatedMs[0] = loop.clock.monotonicUs() / 1000
    if (this.#isClosed) return
    if (this.#deaths.length === 0) this.budget.memory.afterEvent(step)
    if (this.#deaths.length > 0) return tester.post(() => this.#emitDeaths())
    const isAtCutoff = step === ending?.cutoff?.step && ending.cutoff.leaker === undefined
    if (ending === undefined || this.cutoff) return
    const isInStall = isAtCutoff
      ? ending.cutoff?.isInStall
      : step % stepsPerQuestion === 0 && outside(() => ending.isStallCostly?.())
    if (!(state.isStopAsked[0] === 1 || isAtCutoff || isInStall)) return
    this.cutoff = { step, ...(isInStall && { isInStall }) }
    tester.post(() => ending.onInterrupt())
  }

  afterEvents(): void {
    state.event[0] = 0
  }

  abandon(note: string | undefined): void {
    const { ending, loop, tester } = this.#options
    if (ending === undefined || this.#isClosed || (this.#deaths.length === 0 && note === undefined)) return
    loop.enter(tester)
    if (this.#deaths.length === 0 && note !== undefined) {
      this.cutoff = { step: loop.clock.events - 1, inCallback: note }
      ending.onInterrupt()
    }
    this.#emitDeaths()
    outside(() => ending.onAbandoned({ steps: loop.clock.events, loop: this.#loop }))
  }

  close(): void {
    this.#isClosed = true
    this.budget.memory.close()
  }

  #emitDeaths(): void {
    for (const death of this.#deaths.splice(0)) this.#options.emit(death)
  }
}
