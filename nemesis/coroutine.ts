/** Runs code that yields what it waits for. Such code needs no promises, so a simulation controls all its steps. */
import assert from 'node:assert/strict'
import type { Cancel, Clock } from '../cluster/base/clock.ts'

/** A wait of `ms`. It ends early if `until` holds when the coroutine is woken. */
export interface Wait {
  readonly ms: number
  readonly until?: () => boolean
}

export type Waiting<Result = void> = Generator<Wait, Result>

export class Coroutine {
  readonly #code: Waiting
  readonly #clock: Pick<Clock, 'after'>
  #until: Wait['until']
  #cancel: Cancel
  #isStopped = false

  /** The code begins asynchronously. */
  constructor(code: Waiting, clock: Pick<Clock, 'after'>) {
    this.#code = code
    this.#clock = clock
    this.#cancel = clock.after(0, () => this.#resume())
  }

  /** Ends the present wait if its condition holds. */
  wake(): void {
    if (this.#isStopped || !this.#until?.()) return
    this.#until = undefined
    this.#cancel()
    // Not at once, because a client or a fault may have called this.
    this.#cancel = this.#clock.after(0, () => this.#resume())
  }

  /** The code takes no further step. It may call this itself. */
  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  #resume(): void {
    assert(!this.#isStopped, 'a stopped coroutine was resumed')
    this.#until = undefined
    const { done, value } = this.#code.next()
    if (done || this.#isStopped) return
    this.#until = value.until
    this.#cancel = this.#clock.after(Math.round(value.ms * 1000), () => this.#resume())
  }
}

/** Runs the code until `isOver` holds when the coroutine is woken. Returns `undefined` in that case. */
export function* unless<Result>(isOver: () => boolean, code: Waiting<Result>): Waiting<Result | undefined> {
  for (let next = code.next(); ; next = code.next()) {
    if (next.done) return next.value
    const { ms, until } = next.value
    yield { ms, until: () => isOver() || until?.() === true }
    if (isOver()) return undefined
  }
}

/**
 * Polls until `isOver` holds, and returns whether it did within the limit. A step whose timer runs late counts only with
 * its planned length: if the tester has to wait for a core, so do the nodes on the same machine.
 */
export function* polling(isOver: () => boolean, limitMs: number): Waiting<boolean> {
  for (let waitedMs = 0; !isOver();) {
    if (waitedMs >= limitMs) return false
    const ms = Math.min(limitMs - waitedMs, waitedMs < 2000 ? 10 : 100)
    waitedMs += ms
    yield { ms }
  }
  return true
}
