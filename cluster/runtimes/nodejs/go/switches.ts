/**
 * Decides whether a goroutine goes on when the store's own code takes a lock or uses a channel. Linux may deschedule it there.
 * Code takes no virtual time, so some switches must: only then can a message arrive between two critical sections.
 */
import type { Random } from '../../../base/random.ts'
import type { Process } from '../guest/process.ts'

const goesOn = -1
const yields = 0

const sleepChance = 1 / 4
const yieldChance = 1 / 4
const sleepsUs = [50, 200, 500, 1000, 2000]
/** The sleeps of a process take at most this share of its time, so that a busy store keeps its deadlines. */
const sleepShare = 0.1
const mostCreditUs = 10_000
/** After so many switches at one instant, a goroutine may be polling for something that needs time. */
const switchesPerStep = 2000
const pollUs = 1000

export class Switches {
  readonly #self: Process
  readonly #random: Random
  #creditUs = mostCreditUs
  #creditedUntilUs = 0
  #inStep = 0

  constructor(self: Process) {
    this.#self = self
    this.#random = self.options.random.fork('switches')
  }

  beginStep(): void {
    const { uptimeUs } = this.#self
    this.#creditUs = Math.min(mostCreditUs, this.#creditUs + (uptimeUs - this.#creditedUntilUs) * sleepShare)
    this.#creditedUntilUs = uptimeUs
    this.#inStep = 0
  }

  /** Returns the time for which the goroutine sleeps, or `yields` or `goesOn`. */
  nextNs(): number {
    if (++this.#inStep > switchesPerStep) return pollUs * 1000
    if (this.#creditUs > 0 && this.#random.chance(sleepChance)) {
      const us = this.#random.pick(sleepsUs)
      this.#creditUs -= us
      return us * 1000
    }
    return this.#random.chance(yieldChance) ? yields : goesOn
  }
}
