/** What a simulated node prints, with the virtual time of each line. */
import { stripVTControlCharacters } from 'node:util'
import type { Clock } from '../../base/clock.ts'
import { lineSplitter } from '../../machine/processes/program-output.ts'

/** A longer log loses its older half. */
const maxLength = 16_000_000
const maxLineLength = 65_536

export class Log {
  readonly #clock: Clock
  #lines: { readonly timeUs: number; readonly text: string }[] = []
  #length = 0
  #dropped = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The number of lines so far. */
  get count(): number {
    return this.#dropped + this.#lines.length
  }

  add(text: string): void {
    this.#lines.push({ timeUs: this.#clock.monotonicUs(), text })
    this.#length += text.length + 20
    if (this.#length <= maxLength) return
    const dropped = this.#lines.splice(0, Math.ceil(this.#lines.length / 2))
    this.#dropped += dropped.length
    for (const line of dropped) this.#length -= line.text.length + 20
  }

  /** Returns a function that takes the chunks of one output. */
  writer(onLine?: (line: string) => void): (bytes: Uint8Array) => void {
    return lineSplitter((line) => {
      this.add(line)
      onLine?.(line)
    }, maxLineLength)
  }

  /** The last lines after the first `count`, without their times. */
  since(count: number, limit = 1000): string[] {
    const lines = this.#lines.slice(Math.max(0, count - this.#dropped)).slice(-limit)
    return lines.map(({ text }) => stripVTControlCharacters(text))
  }

  /** Each line begins with its time in seconds since `startUs`. */
  text(startUs: number): string {
    const lines = this.#lines.map(
      ({ text, timeUs }) => `${((timeUs - startUs) / 1e6).toFixed(6).padStart(11)} ${text}\n`,
    )
    return (this.#dropped > 0 ? `faultline: ${this.#dropped} earlier lines were dropped\n` : '') + lines.join('')
  }
}
