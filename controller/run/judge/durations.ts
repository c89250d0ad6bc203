/** Summarizes the durations that a workload measures in its history. */
import type { Matched } from 'porcupine-ts/formats'
import type { Durations } from '../../../results/store/outcome.ts'
import { opOf } from '../../../workloads/checking/op.ts'
import { guarded, WorkloadError } from '../../../workloads/definition/guard.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'

export interface Measured {
  readonly durations: readonly Durations[]
  /** The error in the code of a user's workload. */
  readonly mistake?: string
}

/** Leaves out empty lists. */
export function measure(workload: Workload, recorded: readonly Matched[]): Measured {
  if (workload.durations === undefined) return { durations: [] }
  try {
    const summarize = () => Object.entries(workload.durations?.(recorded.map(opOf)) ?? {}).flatMap(summaryOf)
    return { durations: guarded(workload, 'check', summarize) }
  } catch (error) {
    if (!(error instanceof WorkloadError)) throw error
    return { durations: [], mistake: error.message }
  }
}

function summaryOf([name, valuesUs]: [string, readonly number[]]): Durations[] {
  if (!Array.isArray(valuesUs) || !valuesUs.every(Number.isFinite))
    throw new TypeError(`the durations '${name}' are not a list of finite numbers`)
  const sorted = valuesUs.toSorted((a, b) => a - b)
  const count = sorted.length
  const ms = (quantile: number): number => (sorted[Math.ceil(quantile * count) - 1] ?? 0) / 1000
  return count === 0 ? [] : [{ name, count, medianMs: ms(0.5), p99Ms: ms(0.99), maxMs: ms(1) }]
}
