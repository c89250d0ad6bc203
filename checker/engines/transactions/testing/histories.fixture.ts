/** Histories of transactions for tests: written by hand, small and random, or long and from a correct store. */

import type { IsolationLevel, Item } from '../../../base/object-model.ts'
import type { Chance } from '../../../tests/chances.fixture.ts'
import { transactions } from '../model.ts'
import { type Transaction, type TxnHistory, type TxnPart, type TxnValue, valueAfter } from '../spec/transaction.ts'

/**
 * Reads transactions that are separated by `;`, with parts such as `x+1` (append), `x=1` (write), `x:1,2` and `x:`
 * (reads). `|` also separates transactions, and all before it end before those after it begin. A transaction may begin
 * with its process, such as `@0`, or with `?` if it is pending.
 */
export function historyOf(text: string): readonly Transaction[] {
  const rows = text.split(' | ').flatMap((group, time) => group.split('; ').map((row) => ({ row, time })))
  return rows.map(({ row, time }, id) => {
    const all = [...row.matchAll(/(\w+)([+=:])([\d,]*)/g)].map(([, key = '', sign, value = '']) => {
      const items = value === '' ? [] : value.split(',').map(Number)
      if (sign === ':')
        return { part: { f: 'r', key } as const, seen: text.includes(`${key}=`) ? (items[0] ?? null) : items }
      if (sign === '=') return { part: { f: 'w', key, value: items[0] ?? null } as const, seen: undefined }
      return { part: { f: 'append', key, value: items[0] ?? 0 } as const, seen: undefined }
    })
    const isOpen = row.startsWith('?')
    return {
      id,
      process: Number(/^@(\d+)/.exec(row)?.[1] ?? 100 + id),
      input: { parts: all.map(({ part }) => part) },
      output: isOpen ? undefined : all.map(({ seen }) => seen),
      call: 2 * time,
      return: isOpen ? Number.POSITIVE_INFINITY : 2 * time + 1,
    }
  })
}

export function modelOf(level: IsolationLevel, { initial, failed }: Omit<TxnHistory, 'transactions'>) {
  return transactions.withInitial?.(initial).withIsolation?.(level, failed) ?? transactions
}

export interface Shape {
  /** The changes of each key. */
  readonly keys: readonly (readonly ('w' | 'append')[])[]
  /** Whether values repeat, and `nil` and the initial value are written too. */
  readonly repeats?: boolean
}

export const shapes: Readonly<Record<string, Shape>> = {
  lists: { keys: [['append'], ['append'], ['append']] },
  registers: { keys: [['w'], ['w'], ['w']] },
  'lists and registers': { keys: [['append'], ['w'], ['append']] },
  'repeated values': { keys: [['w'], ['w'], ['w']], repeats: true },
  'repeated items and mixed keys': { keys: [['append'], ['w', 'append'], ['w']], repeats: true },
}

/**
 * Up to six transactions of a store without concurrency control. They read one old state, or each key at its own time,
 * or each key from its own replica. Some fail, some are pending, and some responses are damaged.
 */
export function randomHistory(below: Chance, { keys, repeats = false }: Shape): TxnHistory {
  const pick = <T>(items: readonly T[]) => items[below(items.length)] as T
  const initial = below(5) === 0 ? 0 : null
  const [width, span, lag, length] = [pick([1, 2, 2, 3, 3]), 3 + below(20), pick([0, 0, 5, 30]), 2 + below(3)]
  const [isSnapshot, loss, damage] = [below(2) === 0, pick([3, 10, 100]), pick([4, 100, 100])]
  // Transactions that only read or only change keys cannot lose updates, which would hide subtler anomalies.
  const areSeparate = below(3) === 0
  let newest = 0
  const drafts = Array.from({ length: 3 + below(4) }, (_, id) => {
    const parts = Array.from({ length: 1 + below(length) }, (_, at): TxnPart => {
      const place = areSeparate ? ((id >> 1) + at) % width : below(width)
      const [key, f] = ['xyz'.charAt(place), pick(keys[place] ?? [])]
      const value = repeats && below(2) === 0 ? below(3) : ++newest
      if (areSeparate ? id % 2 === 1 : below(2) === 0) return { f: 'r', key }
      return repeats && f === 'w' && below(6) === 0 ? { f, key, value: null } : { f, key, value }
    })
    const begin = below(span)
    return { id, parts, begin, end: begin + below(6), type: pick(['fail', 'info', ...Array(10).fill('ok')]) }
  })
  const commits: { readonly time: number; readonly parts: readonly TxnPart[] }[] = []
  const all = drafts
    .toSorted((a, b) => a.end - b.end)
    .map(({ id, parts, begin, end, type }) => {
      const snapshot = begin - below(lag + 1)
      const output = parts.map(({ f, key }, place) => {
        if (f !== 'r') return undefined
        const time = isSnapshot ? snapshot : snapshot + below(end - snapshot + 2)
        const visible = commits.filter((each) => each.time < time && below(loss) > 0).flatMap((each) => each.parts)
        const seen = [...visible, ...parts.slice(0, place)]
          .filter((each) => each.key === key)
          .reduce(valueAfter, initial)
        if (below(damage) > 0) return seen
        const changes = drafts.flatMap((each) =>
          each.parts.flatMap((part) => (part.f !== 'r' && part.key === key ? part.value : [])),
        )
        return damaged(seen, below, pick(changes) ?? 99)
      })
      if (type === 'ok' || below(2) === 0) commits.push({ time: end, parts })
      const times = { call: begin - below(2), return: type === 'info' ? Number.POSITIVE_INFINITY : end + below(2) }
      return { type, id, process: below(3), input: { parts }, output: type === 'ok' ? output : undefined, ...times }
    })
    .sort((a, b) => a.id - b.id)
  const failed = all.filter(({ type }) => type === 'fail')
  return { transactions: all.filter(({ type }) => type !== 'fail'), initial, failed: () => failed }
}

/** Removes an item, adds one, or reverses the list; a register gets another value. */
function damaged(seen: TxnValue, below: Chance, item: Item): TxnValue {
  if (!Array.isArray(seen)) return below(4) === 0 ? null : item
  const place = below(seen.length + 1)
  return [seen.toSpliced(place, 1), seen.toSpliced(place, 0, item), seen.toReversed()][below(3)] ?? seen
}

export interface StoreOptions {
  readonly count: number
  readonly hasSnapshots: boolean
  /** The number of different values; by default all are unique. */
  readonly values?: number
}

/**
 * Reads and blind writes of ten clients on registers. Each transaction is atomic. With snapshots, it reads an earlier
 * state, and fails if another one has written the same key since.
 */
export function storeHistory(
  below: Chance,
  { count, hasSnapshots, values = Infinity }: StoreOptions,
): readonly Transaction[] {
  const versions = new Map<string, { readonly time: number; readonly value: Item | null }[]>()
  const done: Transaction[] = []
  const clients = Array.from({ length: 10 }, () => ({
    phase: 0,
    call: 0,
    snapshot: 0,
    parts: [] as TxnPart[],
    output: [] as TxnValue[] | undefined,
  }))
  for (let time = 1, value = 0; done.length < count || clients.some(({ phase }) => phase === 3); time++) {
    const process = below(clients.length)
    const client = clients[process]
    if (client === undefined || (done.length >= count && client.phase < 3)) continue
    const { phase, call, parts, output } = client
    client.phase = (phase + 1) % 4
    if (phase === 0) {
      client.call = time
      client.parts = Array.from({ length: 1 + below(4) }, () => {
        const key = `k${Math.floor(time / 100) + below(10)}`
        return below(2) === 0 ? { f: 'r', key } : { f: 'w', key, value: ++value % values }
      })
    } else if (phase === 1) client.snapshot = time
    else if (phase === 2) {
      const at = hasSnapshots ? client.snapshot : time
      const own = new Map<string, Item | null>()
      const seen = parts.map((part) => {
        if (part.f !== 'r') own.set(part.key, part.value)
        return own.get(part.key) ?? versions.get(part.key)?.findLast((each) => each.time < at)?.value ?? null
      })
      client.output = [...own.keys()].some((key) => (versions.get(key)?.at(-1)?.time ?? 0) > at) ? undefined : seen
      for (const [key, value] of client.output ? own : [])
        versions.set(key, [...(versions.get(key) ?? []), { time, value }])
    } else if (output !== undefined) done.push({ id: call, process, input: { parts }, output, call, return: time })
  }
  return done.sort((a, b) => a.call - b.call)
}
