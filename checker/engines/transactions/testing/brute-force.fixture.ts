/**
 * Decides isolation levels by running every interleaving of begins and commits on a simple store. It shares no code with
 * the engine or with `definitions.ts`.
 */
import type { IsolationLevel } from '../../../base/object-model.ts'
import type { Transaction, TxnHistory, TxnPart, TxnValue } from '../spec/transaction.ts'

/** `undefined` if the level is read uncommitted and the reads do not identify the changes of a list. */
export function isAllowed(level: IsolationLevel, history: TxnHistory): boolean | undefined {
  const { transactions, initial } = history
  if (level === 'read-uncommitted') return allowsDirtyReads(history)
  const isTimed = level === 'strict-serializable' || level === 'strong-serializable'
  const mustPrecede = (a: Transaction, b: Transaction) =>
    (isTimed && a.return < b.call) ||
    ((isTimed || level.includes('session')) && a.process === b.process && a.return <= b.call && a.call !== b.return)
  const reads = (each: Transaction, log: readonly Transaction[], place: number) => {
    const { parts } = each.input
    const seen = each.output?.[place]
    const before = [...log.flatMap(({ input }) => input.parts), ...parts.slice(0, place)]
    return (
      parts[place]?.f !== 'r' || seen === undefined || `${listOf(seen)}` === `${run(initial, before, parts[place].key)}`
    )
  }
  const canBegin = (each: Transaction, log: readonly Transaction[]) =>
    transactions.every((other) => !mustPrecede(other, each) || log.includes(other)) &&
    each.input.parts.every((_, place) =>
      level === 'read-committed'
        ? [...log.keys(), log.length].some((length) => reads(each, log.slice(0, length), place))
        : reads(each, log, place),
    )
  const visited = new Set<string>()
  /** `log` has the committed transactions. Two running ones never change the same key, as the later one would abort. */
  const canFinish = (log: readonly Transaction[], running: readonly Transaction[]): boolean => {
    if (transactions.every((each) => log.includes(each) || each.return === Number.POSITIVE_INFINITY)) return true
    const name = `${log.map(({ id }) => id)} ${running.map(({ id }) => id).sort()}`
    if (visited.has(name)) return false
    visited.add(name)
    return transactions.some((each) => {
      if (running.includes(each)) return canFinish([...log, each], running.toSpliced(running.indexOf(each), 1))
      if (log.includes(each) || !canBegin(each, log)) return false
      if (!level.includes('snapshot')) return canFinish([...log, each], [])
      const isBlocked = running.some((other) =>
        changesOf(other).some((a) => changesOf(each).some((b) => a.key === b.key)),
      )
      return !isBlocked && canFinish(log, [...running, each])
    })
  }
  return canFinish([], [])
}

/** Looks for an order of the acknowledged transactions whose final lists begin with what each read shows of them. */
function allowsDirtyReads({ transactions, initial, failed }: TxnHistory): boolean | undefined {
  const acknowledged = transactions.filter((each) => each.return < Number.POSITIVE_INFINITY)
  const prefixes: { readonly key: string; readonly items: readonly unknown[] }[] = []
  for (const reader of acknowledged) {
    for (const [place, { f, key }] of reader.input.parts.entries()) {
      if (f !== 'r') continue
      const seen = listOf(reader.output?.[place] ?? null)
      const changes = [...transactions, ...failed()].flatMap(changesOf).filter((each) => each.key === key)
      const values = [initial, ...changes.map(({ value }) => value)]
      if (changes.every((each) => each.f === 'w')) {
        if (!values.some((value) => `${listOf(value)}` === `${seen}`)) return false
        continue
      }
      if (changes.some((each) => each.f === 'w') || new Set(values).size < values.length) return undefined
      if (new Set(seen).size < seen.length || !seen.every((item) => values.some((value) => value === item)))
        return false
      if (initial !== null && seen[0] !== initial) return false
      const final = run(initial, acknowledged.flatMap(changesOf), key)
      const items = seen.filter((item) => final.includes(item))
      while (changesOf(reader).some((each) => each.key === key && each.value === items.at(-1))) items.pop()
      prefixes.push({ key, items })
    }
  }
  const canFinish = (log: readonly Transaction[]): boolean =>
    log.length === acknowledged.length
      ? prefixes.every(
          ({ key, items }) => `${run(initial, log.flatMap(changesOf), key).slice(0, items.length)}` === `${items}`,
        )
      : acknowledged.some((each) => !log.includes(each) && canFinish([...log, each]))
  return canFinish([])
}

export function changesOf({ input }: Pick<Transaction, 'input'>): readonly Exclude<TxnPart, { f: 'r' }>[] {
  return input.parts.filter((part) => part.f !== 'r')
}

export function listOf(value: TxnValue): readonly unknown[] {
  return [value ?? []].flat()
}

function run(initial: TxnValue, parts: readonly TxnPart[], key: string): readonly unknown[] {
  let items = listOf(initial)
  for (const part of parts) {
    if (part.key === key && part.f !== 'r') items = [...(part.f === 'w' ? [] : items), ...listOf(part.value)]
  }
  return items
}
