/** Tells the writes of a workload from its reads, and decides whether the writes of the clients prove that none is accepted. */
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import type { Refusal } from '../../../cluster/interfaces/operation.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import { isTransaction } from '../../../results/store/operations.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'

/** A replica may serve a transaction that only reads, so that is no write. */
export function isWrite({ operations }: Workload, request: Pick<HistoryEvent, 'f' | 'value'>): boolean {
  const { f, value } = request
  const onlyReads = isTransaction(request) && Array.isArray(value) && value.every((part) => part?.[0] === 'r')
  return !operations[f]?.readOnly && !onlyReads
}

/**
 * Takes the writes of a wait in which none has succeeded, and returns the last error of each node. Returns
 * `undefined` unless writes still failed after `lateUs`, at the leader or at every node. The clients of a correct system may
 * have stopped writing, or may all stay with its followers.
 */
export function refusalsOf(writes: readonly Matched[], lateUs: number, system: System): Refusal[] | undefined {
  const errors = new Map<string, string>()
  for (const { invocation, completion } of writes) {
    const { node = '' } = invocation
    if (completion === undefined ? invocation.timeUs < lateUs : completion.type !== 'ok' && completion.timeUs >= lateUs)
      errors.set(node, completion?.error ?? 'no response yet')
  }
  const isProven = errors.has(system.leader?.() ?? '') || servingNodesOf(system).every((node) => errors.has(node))
  return isProven ? Array.from(errors, ([node, error]) => ({ node, error })) : undefined
}
