/**
 * The dependencies of a key with appends. A read shows the order of its items, and items that were never read come after
 * the longest list that was read. So all dependencies are known, except among appends that were never read.
 *
 * Some items are left out of both appends and reads, which keeps a legal history legal. An item that was appended twice
 * does not show its writer. With dirty reads, an item without an acknowledgement may have been rolled back.
 */
import type { Item } from '../../../base/object-model.ts'
import { isPending } from '../../../base/operation.ts'
import { commonLength, type TxnHistory } from '../spec/transaction.ts'
import { addMissed, type Change, type Dependencies, type KeyHistory, type Read } from './dependency.ts'

interface Append {
  readonly change: Change
  /** Further appends to this key by the same transaction. */
  readonly previous: Append | undefined
  next: Append | undefined
  isRead: boolean
}

/** The first `length` items are what a read saw of other transactions. The appends of the reader follow them. */
interface View {
  readonly read: Read
  readonly items: readonly Item[]
  readonly length: number
}

export function addList(found: Dependencies, history: KeyHistory, whole: TxnHistory, isDirty: boolean): void {
  const { key, changes, reads, aborted } = history
  const { transactions, initial } = whole
  const counts = new Map<Item | null, number>()
  for (const { item } of [...changes, ...aborted]) counts.set(item, (counts.get(item) ?? 0) + 1)
  if (!checkItems(found, reads, counts, initial)) return
  const appends = new Map<Item | null, Append>()
  const lastOf = new Map<number, Append>()
  for (const change of changes) {
    const { item, writer } = change
    const transaction = transactions[writer]
    if (isDirty && transaction !== undefined && isPending(transaction)) continue
    if (counts.get(item) !== 1 || item === initial) {
      if (reads.length > 0) found.irregular.set(key, history)
      found.isAmbiguous ||= reads.length > 0
      continue
    }
    const append: Append = { change, previous: lastOf.get(writer), next: undefined, isRead: false }
    if (append.previous !== undefined) append.previous.next = append
    appends.set(item, append)
    lastOf.set(writer, append)
  }
  const isComplete = initial === null && appends.size === counts.size
  const views = reads.flatMap((read) => {
    const items = isComplete ? read.seen : read.seen.filter((item) => appends.has(item))
    if (!isDirty) return viewOf(found, read, items, lastOf.get(read.reader)) ?? []
    const length = 1 + items.findLastIndex((item) => appends.get(item)?.change.writer !== read.reader)
    return { read, items, length }
  })
  const [first] = views
  if (first === undefined) return
  const longest = views.reduce((a, b) => (a.length >= b.length ? a : b), first)
  const order = longest.items.slice(0, longest.length).flatMap((item) => appends.get(item) ?? [])
  const readers = readersOf(found, views, longest, order, isDirty)
  const unread = [...lastOf.values()].filter(({ isRead }) => !isRead)
  if (found.wrong.length === 0) addOrder(found, { order, unread, readers }, isDirty)
}

/** Whether each read begins with the initial value, and has no item more often than it was appended. */
function checkItems(
  found: Dependencies,
  reads: readonly Read[],
  counts: ReadonlyMap<Item | null, number>,
  initial: Item | null,
): boolean {
  const before = found.wrong.length
  const longest = reads.reduce((a, b) => (a.seen.length >= b.seen.length ? a : b), reads[0] ?? { seen: [] })
  for (const read of reads) {
    const { seen } = read
    if (initial !== null && seen[0] !== initial) {
      found.wrong.push({ kind: 'lost initial value', read, items: [seen[0] ?? null] })
      continue
    }
    if (read !== longest && commonLength(seen, longest.seen) === seen.length) continue
    const used = new Map<Item, number>()
    for (const item of initial === null ? seen : seen.slice(1)) {
      const count = (used.get(item) ?? 0) + 1
      used.set(item, count)
      if (count <= (counts.get(item) ?? 0)) continue
      found.wrong.push({ kind: count > 1 || item === initial ? 'duplicate item' : 'unknown item', read, items: [item] })
      break
    }
  }
  return found.wrong.length === before
}

/** A read must end with what the reader appended before. `last` is its last append of all. */
function viewOf(found: Dependencies, read: Read, items: readonly Item[], last: Append | undefined): View | undefined {
  let length = items.length
  for (let own = last; own !== undefined; own = own.previous) {
    if (own.change.place > read.place) continue
    if (items[--length] === own.change.item) continue
    found.wrong.push({ kind: 'missed own change', read, items: items.slice(Math.max(0, length), length + 1) })
    return undefined
  }
  return { read, items, length }
}

/** For each length of the list, the reads that saw it then. Also marks the appends that were read. */
function readersOf(
  { wrong }: Dependencies,
  views: readonly View[],
  longest: View,
  order: readonly Append[],
  isDirty: boolean,
): readonly (readonly Read[])[] {
  /** With dirty reads, this item shows that the reader's own items before it do not end the list. */
  const endOf = ({ items, length }: View) => (isDirty ? items.slice(length - 1, length) : [])
  for (const append of order) {
    const { change, previous } = append
    append.isRead = true
    if (previous?.isRead !== false) continue
    const items = [change.item, previous.change.item, ...endOf(longest)]
    wrong.push({ kind: 'missed earlier append', read: longest.read, items, changes: [previous.change, change] })
  }
  const readers: Read[][] = Array.from({ length: order.length + 1 }, () => [])
  for (const view of views) {
    const { read, length } = view
    const same = commonLength(view.items, longest.items)
    const last = isDirty ? undefined : order[length - 1]
    if (same < length) {
      const items = [view.items[same] ?? null, longest.items[same] ?? null, ...endOf(view), ...endOf(longest)]
      wrong.push({ kind: 'incompatible order', read, items, other: longest.read })
    } else if (last?.change.writer === read.reader) {
      wrong.push({ kind: 'own later change', read, items: [last.change.item] })
    } else if (last?.next !== undefined) {
      wrong.push({
        kind: 'intermediate read',
        read,
        items: [last.change.item],
        changes: [last.change, last.next.change],
      })
    } else readers[length]?.push(read)
  }
  return readers
}

interface List {
  /** The appends that other transactions read, in their order. */
  readonly order: readonly Append[]
  /** The last append of each transaction, if it is not among them. */
  readonly unread: readonly Append[]
  readonly readers: readonly (readonly Read[])[]
}

function addOrder(found: Dependencies, { order, unread, readers }: List, isDirty: boolean): void {
  /** For each length, a read of as many items or more. */
  const witnesses = readers.map((each) => each[0])
  for (let length = witnesses.length - 2; length >= 0; length--) witnesses[length] ??= witnesses[length + 1]
  for (const [length, reads] of readers.entries()) {
    const earlier = order[length - 1]?.change
    const next = order[length]
    const followers = (next === undefined ? unread : [next]).map(({ change }) => change)
    const each = new Set(isDirty ? [] : reads.map(({ reader }) => reader))
    addMissed(found, [...each], followers)
    if (earlier === undefined) continue
    const from = earlier.writer
    for (const to of each) found.known.push({ kind: 'wr', from, to, change: earlier })
    // The last read of the longest list shows best that an append is missing.
    const witness = witnesses[length + 1] ?? reads.at(-1)
    for (const change of followers) {
      const to = change.writer
      if (to !== from && !each.has(to)) found.known.push({ kind: 'ww', from, to, change, earlier, witness })
    }
  }
}
