/**
 * Pairs events by their ids. Some programs record no event for a timeout, or let a client have several open requests.
 * Then only an id shows which invocation a completion belongs to.
 */

import type { Column } from '../table/table.ts'
import type { Op } from './op.ts'

export type Step = Pick<Op, 'row' | 'type' | 'process'> & { readonly client?: number }

/**
 * Gives each operation a process that has no other open operation. Changes nothing if each client has at most one, or if
 * no id pairs all events.
 */
export function pairedByIds<S extends Step>(steps: readonly S[], ids: readonly Column[]): readonly S[] {
  if (ids.length === 0 || !hasOverlap(steps)) return steps
  for (const column of ids) {
    const paired = pairedBy(steps, column)
    if (paired !== undefined) return paired
  }
  return steps
}

function hasOverlap(steps: readonly Step[]): boolean {
  const open = new Set<number>()
  for (const { type, process } of steps) {
    if (type !== 'invoke') open.delete(process)
    else if (open.has(process)) return true
    else open.add(process)
  }
  return false
}

function pairedBy<S extends Step>(steps: readonly S[], column: Column): readonly S[] | undefined {
  const width = 1 + steps.reduce((most, { process }) => Math.max(most, process), 0)
  /** The process of each open operation, by its client and id. */
  const open = new Map<string, number>()
  /** For each client, its idle processes and the next unused one. */
  const clients = new Map<number, { readonly idle: number[]; next: number }>()
  const paired: S[] = []
  for (const step of steps) {
    const { type, row, process: client } = step
    const id = `${client} ${JSON.stringify(column.cell(row))}`
    if (!column.has(row) || open.has(id) === (type === 'invoke')) return undefined
    const own = clients.get(client) ?? { idle: [], next: client }
    clients.set(client, own)
    const process = open.get(id) ?? own.idle.pop() ?? own.next
    if (process === own.next) own.next += width
    if (type === 'invoke') open.set(id, process)
    else {
      open.delete(id)
      own.idle.push(process)
    }
    paired.push({ ...step, process, client })
  }
  return paired
}
