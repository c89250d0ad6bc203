/** Prepares a history that another tool has recorded for the check of a built-in workload, such as `broadcast`. */
import { HistoryError, type HistoryEvent } from 'porcupine-ts/base'
import { resultOf } from '../../../cluster/interfaces/operation.ts'
import { conform, OtherWorkload } from '../../../cluster/interfaces/workload-spec.ts'
import type { Guarantee } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'

/**
 * Such a history names no nodes, but each of its clients stays with one. Throws a `HistoryError` for an argument of the
 * wrong type, and for a result that belongs to another workload. Any other odd result is the node's, so the check judges it.
 */
export function asEventsOfRun(events: readonly HistoryEvent[], { name, operations }: Workload): HistoryEvent[] {
  // For a file without times, the reader uses the positions of the events.
  const hasTimes = events.some(({ index, timeUs }) => timeUs !== index)
  return events.map((event) => {
    const { client = event.process, f, index, output, type, value } = event
    const { returns, takes } = operations[f] ?? {}
    const refuse = (given: unknown, why: string): never => {
      throw new HistoryError(`${f} has the value ${JSON.stringify(given)}, which does not fit ${name}: ${why}`, index)
    }
    if (type === 'invoke' && takes === Number && typeof value !== 'number') refuse(value, 'expected a number')
    try {
      if (type === 'ok' && returns !== undefined) conform(returns, resultOf(output), { f, key: '' })
    } catch (error) {
      if (error instanceof OtherWorkload) refuse(resultOf(output), `try --model ${error.workload}`)
      // An id is compared with no request, so a missing or rounded one would pass unnoticed.
      if (f === 'generate') refuse(resultOf(output), error instanceof Error ? error.message : String(error))
    }
    return { ...event, ...(!hasTimes && { timeUs: Number.NaN }), client, node: `c${client}'s node` }
  })
}

/** A run that lacks successful operations or final reads has its own outcome. A file has only the verdict. */
export function withEvidenceRequired(guarantee: Guarantee, { readsEveryNode }: Workload): Guarantee {
  return {
    ...guarantee,
    check(operations) {
      const found = guarantee.check?.(operations)
      if (found !== undefined) return found
      const succeeded = operations.filter(({ type }) => type === 'ok')
      if (succeeded.length === 0) return 'undecided: no operation succeeded, so the history proves nothing'
      if (!readsEveryNode) return undefined
      if (!succeeded.some(({ f }) => f === 'read')) return 'undecided: no final read succeeded'
      return succeeded.some(({ f }) => f !== 'read') ? undefined : 'undecided: no add succeeded'
    },
  }
}
