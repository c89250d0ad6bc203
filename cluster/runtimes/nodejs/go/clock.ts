/**
 * The clock of a Go program, in nanoseconds. Programs make ids and seeds from it, so each reading by the store's own code is
 * later than the one before, and the last digits vary. A reading by a library moves nothing, as that of a logger must not.
 */
import type { Process } from '../guest/process.ts'
import { bootedUs } from '../guest/time.ts'
import type { Memory } from './linux/memory.ts'

/** The other half of each microsecond is for further readings. */
const variedNs = 499
/** Programs set timers that never fire, at times that are too large for a number. */
const farthestUs = 1e15

export class GoClock {
  readonly #self: Process
  #lastNs = 0

  constructor(self: Process) {
    this.#self = self
  }

  monotonicNs(): number {
    const us = this.#monotonicUs
    return Math.max(this.#lastNs, us * 1000 + ((us * 211) % variedNs))
  }

  tick(): void {
    this.#lastNs = this.monotonicNs() + 1
  }

  /** Writes the seconds with 64 bits, and then the nanoseconds with 32. */
  writeWallTime(memory: Memory, address: number): void {
    const us = Math.floor(this.#self.machine.clock.wallUs() + this.#self.aheadUs)
    const ns = (us % 1e6) * 1000 + this.monotonicNs() - this.#monotonicUs * 1000
    memory.setInt64(address, Math.floor(us / 1e6) + Math.floor(ns / 1e9))
    memory.setInt32(address + 8, ns % 1e9)
  }

  /** The first uptime of the process at which this time has surely come. */
  uptimeUsAt(monotonicNs: number): number {
    return Math.min(farthestUs, Math.floor(monotonicNs / 1000) + 1 - bootedUs)
  }

  get #monotonicUs(): number {
    return bootedUs + this.#self.uptimeUs
  }
}
