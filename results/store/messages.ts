import type { NodeMessage } from '../../cluster/interfaces/system.ts'
import { isFields } from './fields.ts'

/** Its times are on the history's clock. */
export type StoredMessage = NodeMessage

export function isStoredMessage(value: unknown): value is StoredMessage {
  if (typeof value !== 'object' || value === null) return false
  const { sentUs, receivedUs, lost, from, to, type, term, text }: Partial<Record<keyof StoredMessage, unknown>> = value
  const { id, requestId, status, duplicatesUs = [], path }: Partial<Record<keyof StoredMessage, unknown>> = value
  return (
    (!('raft' in value) || isRaftFacts(value.raft)) &&
    (!('stack' in value) || (Array.isArray(value.stack) && value.stack.every(isFields))) &&
    Array.isArray(duplicatesUs) &&
    [sentUs, ...duplicatesUs, ...[term, receivedUs, id, requestId, status].map((each) => each ?? 0)].every(
      Number.isFinite,
    ) &&
    [from, to, type, text, lost ?? '', path ?? ''].every((each) => typeof each === 'string')
  )
}

function isRaftFacts(value: unknown): boolean {
  if (!isFields(value)) return false
  const { kind, index = 0, logTerm = 0, commit = 0, entries = [] } = value
  const areRuns = Array.isArray(entries) && entries.every((run) => Array.isArray(run) && run.length === 2)
  return typeof kind === 'string' && areRuns && [index, logTerm, commit, ...entries.flat()].every(Number.isSafeInteger)
}
