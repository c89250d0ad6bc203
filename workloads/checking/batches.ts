/** Gives a workload's own model the same batches of keys as the checker's models, which bounds the memory of a long run. */
import { batchesOf } from 'porcupine-ts'
import type { Op, WorkloadVerdict } from './op.ts'

/** Ends at the first violation. */
export function inEachBatch(
  operations: readonly Op[],
  find: (batch: readonly Op[]) => WorkloadVerdict,
): WorkloadVerdict {
  let isUndecided = false
  for (const batch of batchesOf(operations, ({ key }) => key)) {
    const found = find(batch)
    if (typeof found === 'object') return found
    isUndecided ||= found === 'undecided'
  }
  return isUndecided ? 'undecided' : undefined
}
