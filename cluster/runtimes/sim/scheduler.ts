/**
 * Virtual time: runs events in the order of their times, and those of equal times in the order in which they were planned.
 * Times are whole microseconds, so that equal seeds give equal runs.
 */
import assert from 'node:assert/strict'
import type { Cancel, Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'

/** An element of the doubly linked list of planned events. */
interface Scheduled {
  readonly atUs: number
  readonly run: () => void
  /** `undefined` once the event has run or was cancelled. */
  previous: Scheduled | undefined
  next: Scheduled | undefined
}

/** True time at the start of every simulation, in microseconds since 1970. */
const wallAtStartUs = 1_700_000_000_000_000

export class Scheduler implements Clock {
  /**
   * Comes before the planned events, which are sorted by time. A list is faster than a heap here: a few dozen events are
   * planned, most new ones are due soon, and most timeouts are cancelled.
   */
  readonly #head: Scheduled = { atUs: 0, run: () => undefined, previous: undefined, next: undefined }
  #nowUs = 0
  #events = 0

  monotonicUs(): number {
    return this.#nowUs
  }

  wallUs(): number {
    return wallAtStartUs + this.#nowUs
  }

  /** How many events have run. */
  get events(): number {
    return this.#events
  }

  after(us: number, run: () => void): Cancel {
    const atUs = this.#nowUs + (us > 0 ? Math.round(us) : 0)
    let previous = this.#head
    while (previous.next && previous.next.atUs <= atUs) previous = previous.next
    const event: Scheduled = { atUs, run, previous, next: previous.next }
    if (event.next) event.next.previous = event
    previous.next = event
    return () => unlink(event)
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.#head.next
    if (!event) return false
    assert(event.atUs >= this.#nowUs, 'virtual time would go back')
    unlink(event)
    this.#nowUs = event.atUs
    this.#events++
    event.run()
    return true
  }

  /** Runs all events up to a time and moves the clock to it. */
  runUntil(untilUs: number): void {
    while (this.#head.next && this.#head.next.atUs <= untilUs) this.step()
    this.#nowUs = Math.max(this.#nowUs, untilUs)
  }
}

function unlink(event: Scheduled): void {
  const { previous, next } = event
  if (!previous) return
  previous.next = next
  if (next) next.previous = previous
  event.previous = undefined
  event.next = undefined
}

/** The latency of a link or disk: a base and a jitter, and on some of them sometimes much more. */
export class Latency {
  readonly #random: Random
  readonly #baseUs: number
  readonly #jitterUs: number
  readonly #stallChance: number
  readonly #stallUs: number

  /** `drawStallUs` draws the longest delay of a stall. */
  constructor(random: Random, drawStallUs: (random: Random) => number) {
    this.#random = random
    this.#baseUs = random.between(50, 400)
    this.#jitterUs = random.between(20, 400)
    this.#stallChance = random.pick([0, 0, 0.0005, 0.005])
    this.#stallUs = drawStallUs(random)
  }

  nextUs(): number {
    const us = this.#baseUs + this.#random.below(this.#jitterUs)
    return this.#stallChance > 0 && this.#random.chance(this.#stallChance) ? us + this.#random.below(this.#stallUs) : us
  }
}
