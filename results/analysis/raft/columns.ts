/** Fits logs of any length into one row. Entries in which no log changes share a column. */
import type { Run } from './shown-log.ts'

export interface Column {
  readonly from: number
  readonly to: number
}

interface Layout {
  /** Entries that get their own column, even without room. */
  readonly marked: readonly number[]
  /** Further indexes at which a column should end, such as commit indexes. */
  readonly ends: readonly number[]
  /** The number of columns. */
  readonly room: number
}

/**
 * The columns cover all indexes up to the highest one that is known. If room is short, the changes that are farthest from
 * the marked entries share a column. Spare room goes to single entries there. Without marks, the ends of the logs count.
 */
export function columnsOf(logs: readonly (readonly Run[])[], { marked, ends, room }: Layout): Column[] {
  const changes = logs.flat().flatMap(({ from, to }) => [from - 1, to])
  const lasts = logs.flatMap((runs) => runs.at(-1)?.to ?? [])
  // Some stores count their entries from 0.
  const before = Math.min(0, ...changes)
  const last = Math.max(before, ...lasts, ...marked, ...ends)
  const foci = marked.length > 0 ? marked : lasts
  const distance = (index: number): number => Math.min(...foci.map((focus) => Math.abs(focus - 0.5 - index)))
  const nearestFirst = (indexes: readonly number[]): number[] => indexes.toSorted((a, b) => distance(a) - distance(b))
  const singles = foci.flatMap((focus) => Array.from({ length: 2 * room }, (_, at) => focus - room + at))
  const isInside = (index: number): boolean => index > before && index <= last
  const chosen = new Set([last, ...marked.flatMap((index) => [index - 1, index])].filter(isInside))
  for (const index of [lasts, ends, changes, singles].flatMap(nearestFirst))
    if (chosen.size < room && isInside(index)) chosen.add(index)
  return [...chosen].sort((a, b) => a - b).map((to, at, all) => ({ from: (all[at - 1] ?? before) + 1, to }))
}
