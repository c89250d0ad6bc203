/**
 * Finds the conflicts in an order that respects all known dependencies: a read that would have returned another value,
 * or two overlapping transactions that change the same key. Each such conflict has solutions, which are further
 * dependencies. The given order contradicts all of them, and every order that the level allows has at least one.
 */
import type { Rules } from '../spec/levels.ts'
import { isSame, responseOf, type TxnHistory, type TxnValue, valueAfter } from '../spec/transaction.ts'
import type { Change, Dependencies, Dependency, KeyHistory, RegisterRead } from './dependency.ts'
import { endOf, type Point } from './graph.ts'

export interface Conflict {
  readonly solutions: readonly (readonly Dependency[])[]
  /** The transactions that have this conflict even without all others. */
  readonly members: readonly number[]
}

/** A change that has taken effect, and the place in the order where it did. */
interface Committed {
  readonly change: Change
  readonly place: number
}

/** The writers of an irregular key so far, and the initial value followed by the value after each of them. */
interface Versions {
  readonly history: KeyHistory
  readonly writers: number[]
  readonly values: TxnValue[]
}

export function* conflictsIn(
  order: ArrayLike<Point>,
  history: TxnHistory,
  { changes, registerReads, irregular }: Dependencies,
  reads: Rules['reads'],
): Generator<Conflict> {
  const { transactions, initial } = history
  const latest = new Map<string, Committed>()
  const versions = new Map<string, Versions>()
  for (const [key, each] of irregular) versions.set(key, { history: each, writers: [], values: [initial] })
  const begins = new Int32Array(transactions.length)
  const hasEnded = new Uint8Array(transactions.length)
  const isLast = (change: Change) => changes[change.writer]?.includes(change) === true
  for (let place = 0; place < order.length; place++) {
    const point = order[place] ?? 0
    const index = point >> 1
    const transaction = transactions[index]
    if (transaction === undefined) continue
    if (point % 2 === 0) {
      begins[index] = place
      for (const read of registerReads[index] ?? []) {
        const present = reads === 'committed' ? undefined : latest.get(read.key)?.change
        if (read.item === (present === undefined ? initial : present.item)) continue
        const sources = read.writes.filter((change) => change.writer !== index && isLast(change))
        if (reads === 'committed' && sources.some(({ writer }) => hasEnded[writer] === 1)) continue
        yield registerConflict(index, read, sources, present)
      }
      for (const [at, { key }] of versions.size === 0 ? [] : transaction.input.parts.entries()) {
        const [ofKey, seen] = [versions.get(key), responseOf(transaction)?.[at]]
        if (ofKey === undefined || seen === undefined || transaction.input.parts[at]?.f !== 'r') continue
        const own = transaction.input.parts.slice(0, at).filter((part) => part.key === key)
        const visible = reads === 'committed' ? ofKey.values : ofKey.values.slice(-1)
        if (!visible.some((value) => isSame(own.reduce(valueAfter, value), seen))) yield irregularConflict(index, ofKey)
      }
    }
    if (point !== endOf(index, reads)) continue
    hasEnded[index] = 1
    for (const change of changes[index] ?? []) {
      const { key } = change
      const other = latest.get(key)
      if (other !== undefined && other.place > (begins[index] ?? place)) {
        const { writer } = other.change
        const others = irregular.get(key)?.changes.map((each) => each.writer) ?? []
        yield { solutions: [[ww(writer, index)], [ww(index, writer)]], members: [writer, index, ...others] }
      }
      latest.set(key, { change, place })
      const ofKey = versions.get(key)
      ofKey?.writers.push(index)
      ofKey?.values.push(
        transaction.input.parts.filter((part) => part.key === key).reduce(valueAfter, ofKey.values.at(-1) ?? null),
      )
    }
  }
}

/** The read comes before the write that it would see, or a write of its item comes between the two. */
function registerConflict(
  reader: number,
  { writes }: RegisterRead,
  sources: readonly Change[],
  present: Change | undefined,
): Conflict {
  const members = [reader, ...writes.map(({ writer }) => writer)]
  if (present === undefined) return { solutions: sources.map(({ writer }) => [wr(writer, reader)]), members }
  const between = sources.map(({ writer }) => [ww(present.writer, writer), wr(writer, reader)])
  return { solutions: [[rw(reader, present.writer)], ...between], members: [...members, present.writer] }
}

/** The read can only return something else if other writers precede it, or the same ones in another order. */
function irregularConflict(reader: number, { history, writers }: Versions): Conflict {
  const all = new Set(history.changes.map(({ writer }) => writer))
  const before = new Set([reader, ...writers])
  const sooner = [...all].filter((writer) => !before.has(writer)).map((writer) => wr(writer, reader))
  const later = writers.map((writer, place) => {
    const next = writers[place + 1]
    return next === undefined ? rw(reader, writer) : ww(next, writer)
  })
  return { solutions: [...later, ...sooner].map((each) => [each]), members: [reader, ...all] }
}

const ww = (from: number, to: number): Dependency => ({ kind: 'ww', from, to })
const wr = (from: number, to: number): Dependency => ({ kind: 'wr', from, to })
const rw = (from: number, to: number): Dependency => ({ kind: 'rw', from, to })
