/** Dates the lines of log files by the sizes that the files had during the run, so the logs need no timestamps. */

import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { fileLines } from '../../cluster/base/file-pieces.ts'
import type { NodeId, QuotedLine, System } from '../../cluster/interfaces/system.ts'
import { logEntries } from '../../results/analysis/logs/entries.ts'
import { longestLogLine } from '../../results/analysis/logs/logs.ts'

const sampleEveryUs = 100_000

export class LogGrowth {
  readonly #system: Pick<System, 'logs'>
  readonly #sizes = new Map<NodeId, { readonly timeUs: number; readonly bytes: number }[]>()
  #cancel: Cancel = () => undefined

  constructor(system: Pick<System, 'logs'>) {
    this.#system = system
  }

  /** Samples until `stop`, also while no client is active. Lines that exist already get a time before the history's. */
  start(clock: Clock, historyUs: () => number): void {
    const sampleAt = (timeUs: number): void => {
      this.sample(timeUs)
      this.#cancel = clock.after(sampleEveryUs, () => sampleAt(historyUs()))
    }
    sampleAt(-1)
  }

  stop(): void {
    this.#cancel()
  }

  sample(timeUs: number): void {
    for (const [node, path] of Object.entries(this.#system.logs())) {
      const sizes = this.#sizes.getOrInsert(node, [])
      const bytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0
      if (bytes !== sizes.at(-1)?.bytes) sizes.push({ timeUs, bytes })
    }
  }

  /** The entries of all logs. `directory` contains that of each node. */
  *entries(directory: string): Generator<QuotedLine> {
    for (const [node, path] of Object.entries(this.#system.logs()))
      yield* logEntries(this.#linesOf(node, path), resolve(directory, node))
  }

  /** Each line has the time of the first sample that included it. The lines of the shutdown come after the last sample. */
  *#linesOf(node: NodeId, path: string): Generator<QuotedLine> {
    const sizes = this.#sizes.get(node) ?? []
    // The sizes say nothing about a file that was cut to its limit.
    const now = statSync(path, { throwIfNoEntry: false })?.size
    if (now === undefined || sizes.some(({ bytes }, at) => bytes > (sizes[at + 1]?.bytes ?? now))) return
    let [offset, at] = [0, 0]
    for (const text of fileLines(path, longestLogLine)) {
      while ((sizes[at]?.bytes ?? Infinity) <= offset) at++
      const sample = sizes[at]
      if (sample === undefined) break
      yield { node, timeUs: sample.timeUs, text }
      offset += Buffer.byteLength(text) + 1
    }
  }
}
