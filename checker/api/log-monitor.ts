/**
 * Monitors the history of logs or watches. A rule that a part of a history breaks stays broken, because an operation that is
 * still open counts as indeterminate. So the monitor checks the whole history again whenever it has grown enough.
 */

import type { HistoryEvent } from '../base/history/history.ts'
import type { LogRules } from '../base/object-model.ts'
import { check } from '../engines/check/check.ts'
import { objectCheckInput } from './check-input.ts'
import { diagnose } from './diagnose.ts'

export interface LogAlarm {
  readonly key: string | undefined
  /** When the later one of the operations that prove the anomaly ended, in µs. */
  readonly time: number
}

/** With this growth between two checks, all of them together take about eleven times as long as the last one. */
const growth = 1.1

export class LogMonitor {
  readonly #rules: LogRules
  readonly #events: HistoryEvent[] = []
  #checked = 0
  #alarm: LogAlarm | undefined

  constructor(rules: LogRules = {}) {
    this.#rules = { ...rules, isUnfinished: true }
  }

  /** Takes the next event. Only `advance` checks it. */
  observe(event: HistoryEvent): LogAlarm | undefined {
    this.#events.push(event)
    return this.#alarm
  }

  /** Call this regularly. Throws a `HistoryError` if events contradict each other or are malformed. */
  advance(): LogAlarm | undefined {
    if (this.#alarm !== undefined || this.#events.length <= this.#checked * growth) return this.#alarm
    this.#checked = this.#events.length
    const input = objectCheckInput('log', undefined, this.#events, undefined, this.#rules)
    const [partition] = check(input.model, input.operations).partitions
    if (partition?.verdict !== 'illegal') return undefined
    const { key, shown } = diagnose(input, partition)
    this.#alarm = { key, time: Math.max(...shown.map((each) => each.return).filter(Number.isFinite)) }
    return this.#alarm
  }
}
