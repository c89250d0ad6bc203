/**
 * The likely reading of a register's history with many pending operations. The search is slow with thousands of
 * different pending operations, but if values are unique, the observers show which of them took effect, and by when.
 *
 * The result is stricter than the given history: some pending operations must return, and others are left out. A pending
 * operation may take effect early or never, so each linearization of the result is one of the given history too. If the
 * result is illegal, that proves nothing: a refused compare-and-set may need an operation that was left out.
 *
 * Several operations of the result can have the same position of their return. The search may pass them in any order.
 */
import { infinity, none, type RegisterHistory, type RegisterOperation } from './operations.ts'

/**
 * A pending operation that is the only source of an observed value returns with its first observer. Other pending
 * compare-and-sets with a unique result are left out. Returns `undefined` if there are neither.
 */
export function likelyHistory(history: RegisterHistory): RegisterHistory | undefined {
  const { operations, initial, values } = history
  const sources = new Int32Array(values)
  sources[initial] = 1
  for (const { puts } of operations) if (puts !== none) sources[puts] = (sources[puts] ?? 0) + 1
  const isOnlySource = ({ puts, return: end }: RegisterOperation) => end === infinity && sources[puts] === 1
  const onlySources = new Map(operations.filter(isOnlySource).map((each) => [each.puts, each]))
  /** By value: the return of its first observer. */
  const ends = new Int32Array(values).fill(infinity)
  for (const { meets, return: end } of operations) {
    // A compare-and-set that took effect observed a value too.
    for (let source = onlySources.get(meets); source !== undefined; source = onlySources.get(source.meets)) {
      if (source.call > end || end >= (ends[source.puts] ?? infinity)) break
      ends[source.puts] = end
    }
  }
  const kept: RegisterOperation[] = []
  for (const each of operations) {
    const end = isOnlySource(each) ? (ends[each.puts] ?? infinity) : undefined
    if (end === undefined || (end === infinity && each.meets === none)) kept.push(each)
    else if (end < infinity) kept.push({ ...each, return: end })
  }
  return kept.length === operations.length && kept.every((each, i) => each === operations[i])
    ? undefined
    : { operations: kept, initial, values }
}
