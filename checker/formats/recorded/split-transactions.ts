/**
 * Finds histories that seem to have one record for each part of a transaction. As separate operations, the parts would be
 * checked key by key, which misses anomalies such as read skew. Such a history is therefore refused.
 */

import type { HistoryEvent } from '../../base/history/history.ts'
import { isStoreFunction } from '../events/functions.ts'
import type { Op } from './answers.ts'
import type { Records } from './records.ts'

export const oneRecordEach = 'write each transaction as one operation, with a value such as [["r","x",1],["w","y",2]]'
const advice = `so they seem to be one transaction; ${oneRecordEach}, or pass --separate-operations if they are not`

export const sharedTimes = `one client has several operations with the same start and end, ${advice}`

/** Ids that have this many operations on average name connections or sessions. Transactions of tests are much shorter. */
const opsOfConnection = 20

/** Fails if two different operations of a client follow each other with the same id. A retry repeats its operation. */
export function refuseSharedIds({ ids, fail }: Records, ops: readonly Op[], hasClients: boolean): void {
  if (ids.size === 0 || !ops.every(({ f }) => isStoreFunction(f))) return
  const invocations = ops.filter(({ type, key }) => type === 'invoke' && key !== null)
  for (const [name, idAt] of ids) {
    const isOfRun = new Set(idAt.values()).size === 1 && idAt.size >= invocations.length
    const isOfClient = invocations.every(({ at, process }) => idAt.get(at) === String(process))
    const isOfKey = invocations.every(({ at, key }) => [String(key), JSON.stringify(key)].includes(idAt.get(at) ?? ''))
    const isOfConnection = hasClients && invocations.length >= opsOfConnection * new Set(idAt.values()).size
    if (isOfRun || isOfClient || isOfKey || isOfConnection) continue
    /** The last operation of each client, or of each id if there are no clients. */
    const last = new Map<number | string, Op>()
    for (const op of invocations) {
      const id = idAt.get(op.at)
      const owner = hasClients ? op.process : (id ?? '')
      const before = last.get(owner)
      last.set(owner, op)
      if (id === undefined || before === undefined || idAt.get(before.at) !== id) continue
      if (before.f === op.f && before.key === op.key) continue
      const asClient = hasClients ? '' : `. If the field names the client, pass --fields client=${name}`
      fail(`several operations have the same ${name} ${id}, ${advice}${asClient}`, op.at)
    }
  }
}

/**
 * Returns an invocation that has the same start and end as another operation of its client. The events are in order of
 * time. Equal times are a coincidence in three cases, which are left out:
 * 1. The operation took no time, as on a coarse clock.
 * 2. The client also has other operations that overlap, so it does not wait for its responses.
 * 3. There is only one client, as in a history that names no clients.
 */
export function withSharedTimes(events: readonly HistoryEvent[]): HistoryEvent | undefined {
  // Only a history with overlapping operations of one client has this field.
  if (events[0]?.client === undefined) return undefined
  const open = new Map<number, HistoryEvent>()
  const clients = new Map<number, { startUs: number; endUs: number; overlaps: boolean; found?: HistoryEvent }>()
  for (const event of events) {
    const { type, f, process, client = process, timeUs: endUs } = event
    if (!isStoreFunction(f)) return undefined
    if (type === 'invoke') open.set(process, event)
    const invocation = open.get(process)
    if (invocation?.key === undefined || invocation.timeUs === endUs) continue
    const startUs = invocation.timeUs
    const last = clients.get(client)
    if (last === undefined) clients.set(client, { startUs, endUs, overlaps: false })
    else if (last.startUs === startUs && last.endUs === endUs) last.found ??= invocation
    else Object.assign(last, { startUs, endUs, overlaps: last.overlaps || startUs < last.endUs })
  }
  if (events.every(({ client }) => client === events[0]?.client)) return undefined
  return [...clients.values()].find(({ found, overlaps }) => found !== undefined && !overlaps)?.found
}
