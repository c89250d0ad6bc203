/**
 * Finds histories that seem to have one record for each part of a transaction. As separate operations, the parts would be
 * checked key by key, which misses anomalies such as read skew. Such a history is therefore refused.
 */

import type { HistoryEvent } from '../../../base/history/history.ts'
import { isStoreFunction } from '../../events/functions.ts'
import { oneRecordEach } from '../mapping/open-fields.ts'
import type { Cell } from '../table/table.ts'
import { findOp, listOf, type Op, type Ops, type Reading } from './op.ts'

const advice = `so they seem to be one transaction; ${oneRecordEach}, or pass --separate-operations if they are not`

export const sharedTimes = `one client has several operations with the same start and end, ${advice}`

/** Ids that have this many operations on average name connections or sessions. Transactions of tests are much shorter. */
const opsOfConnection = 20

/** Fails if two different operations of a client follow each other with the same id. A retry repeats its operation. */
export function refuseSharedIds(ops: Ops, { table, columns, functions, fail }: Reading): void {
  if (![...functions.values()].every(({ f }) => isStoreFunction(f)) || columns.replaces !== undefined) return
  const hasClients = columns.client !== undefined
  const isKeyed = ({ type, key }: Op) => type === 'invoke' && key !== null
  for (const column of table.ids) {
    const idOf = ({ row }: Op) => column.cell(row)
    /** The last operation of each client, or of each id if there are no clients. */
    const last = new Map<Cell | undefined, Op>()
    const second = findOp(ops, (op) => {
      if (!isKeyed(op)) return false
      const owner = hasClients ? op.process : idOf(op)
      const before = last.get(owner) ?? op
      last.set(owner, op)
      return idOf(op) !== undefined && idOf(before) === idOf(op) && (before.f !== op.f || before.key !== op.key)
    })
    if (second === undefined) continue
    const invocations = listOf(ops).filter(isKeyed)
    const isOfRun = column.values.length === 1 && invocations.every(({ row }) => column.has(row))
    const isOfClient = invocations.every((op) => idOf(op) === String(op.process))
    const isOfKey = invocations.every((op) => idOf(op) === String(op.key) || idOf(op) === JSON.stringify(op.key))
    const isOfConnection = hasClients && invocations.length >= opsOfConnection * column.values.length
    if (isOfRun || isOfClient || isOfKey || isOfConnection) continue
    const asClient = hasClients ? '' : `. If the field names the client, pass --fields client=${column.written}`
    fail(`several operations have the same ${column.written} ${idOf(second)}, ${advice}${asClient}`, second.row)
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
  // Two such operations overlap.
  if (!events.some(({ isPipelined }) => isPipelined)) return undefined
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
