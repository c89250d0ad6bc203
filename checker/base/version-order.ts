/**
 * Sorts answered operations by a number that every change of the object increases: a key's version, the revision of a
 * store, or the length of a list that only grows. The change that made version 7 comes first, then all operations that
 * saw version 7, then the change that made version 8.
 */
import type { Operation } from './operation.ts'

/** The place of an operation in the order, according to its answer. */
export interface Place {
  readonly version: number
  /** `either`: it saw this version, and whether it also made it depends on the state. */
  readonly role: 'write' | 'read' | 'either'
  /**
   * The time at which the operation takes effect, within its interval. Operations that saw the same version are sorted
   * by it. Default: the time of the call.
   */
  readonly time?: number
}

/** Returns the indexes of the answered operations, in the order of their versions. */
export function sortByVersion(
  operations: readonly Operation<unknown, unknown>[],
  places: ReadonlyMap<number, Place>,
): readonly number[] {
  const sorted = Array.from(places, ([index, { version, role, time = operations[index]?.call ?? 0 }]) => {
    return { index, version, rank: role === 'write' ? 0 : 1, time }
  }).sort((a, b) => a.version - b.version || a.rank - b.rank || a.time - b.time)
  return sorted.map(({ index }) => index)
}

/**
 * Finds two operations that cannot both be right. Either both made the same version, or the second one in the order of
 * versions returned before the call of the first one.
 */
export function contradictionInOrder(
  operations: readonly Operation<unknown, unknown>[],
  places: ReadonlyMap<number, Place>,
  line: readonly number[],
): readonly number[] | undefined {
  let latest: number | undefined
  let writer: number | undefined
  for (const index of line) {
    const place = places.get(index)
    if (place?.role === 'write') {
      if (writer !== undefined && places.get(writer)?.version === place.version) return [writer, index]
      writer = index
    }
    const operation = operations[index]
    const before = latest === undefined ? undefined : operations[latest]
    if (operation === undefined) continue
    if (latest !== undefined && before !== undefined && operation.return < before.call) return [latest, index]
    if (before === undefined || operation.call > before.call) latest = index
  }
  return undefined
}
