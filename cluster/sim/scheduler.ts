/**
 * Virtual time: runs events in the order of their times, and those of equal times in the order in which they were planned.
 * Times are whole microseconds, so that equal seeds give equal runs.
 */
import type { Cancel, Clock } from '../env.ts'
import type { Random } from '../random.ts'

interface Scheduled {
  readonly atUs: number
  /** How many events were planned before this one. */
  readonly order: number
  /** `undefined` if the event was cancelled. */
  run: (() => void) | undefined
}

/** True time at the start of every simulation, in microseconds since 1970. */
const wallAtStartUs = 1_700_000_000_000_000

export class Scheduler implements Clock {
  /** A binary heap. The next event is the first. */
  readonly #planned: Scheduled[] = []
  #order = 0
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
    const event: Scheduled = { atUs: this.#nowUs + (us > 0 ? Math.round(us) : 0), order: this.#order++, run }
    push(this.#planned, event)
    return () => {
      event.run = undefined
    }
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.#next()
    if (!event) return false
    const { run } = event
    removeFirst(this.#planned)
    event.run = undefined
    this.#nowUs = event.atUs
    this.#events++
    run?.()
    return true
  }

  /** Runs all events up to a time and moves the clock to it. */
  runUntil(untilUs: number): void {
    for (let next = this.#next(); next && next.atUs <= untilUs; next = this.#next()) this.step()
    this.#nowUs = Math.max(this.#nowUs, untilUs)
  }

  /** The next event that is not cancelled. */
  #next(): Scheduled | undefined {
    while (this.#planned[0] && !this.#planned[0].run) removeFirst(this.#planned)
    return this.#planned[0]
  }
}

function isBefore(a: Scheduled, b: Scheduled): boolean {
  return a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order)
}

function push(heap: Scheduled[], event: Scheduled): void {
  let at = heap.length
  while (at > 0) {
    const parent = heap[(at - 1) >> 1]
    if (!parent || isBefore(parent, event)) break
    heap[at] = parent
    at = (at - 1) >> 1
  }
  heap[at] = event
}

function removeFirst(heap: Scheduled[]): void {
  const last = heap.pop()
  if (!last || heap.length === 0) return
  let at = 0
  for (let left = 1; left < heap.length; left = 2 * at + 1) {
    const a = heap[left]
    const b = heap[left + 1]
    const child = a && b && isBefore(b, a) ? b : a
    if (!child || isBefore(last, child)) break
    heap[at] = child
    at = child === a ? left : left + 1
  }
  heap[at] = last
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
