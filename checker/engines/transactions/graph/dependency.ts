/**
 * What the reads of a history prove about the order of its transactions. The kinds of dependencies are those of Adya
 * 1999, section 4.4:
 *
 * - `ww`: the second transaction changed a key after the first one.
 * - `wr`: the second transaction read a change of the first one.
 * - `rw`: the first transaction read a key without the change of the second one.
 * - `update`: like `rw`, and the first transaction changed the key too.
 * - `time`: the first transaction ended before the second one began.
 * - `session`: both belong to one process, and the first one ended no later than the second one began.
 */
import type { Item } from '../../../base/object-model.ts'

export interface Dependency {
  readonly kind: 'ww' | 'wr' | 'rw' | 'update' | 'time' | 'session'
  /** Indexes of transactions. Higher numbers are junctions, which save dependencies of many on many. */
  readonly from: number
  readonly to: number
  /** The change that proves it: for `wr` the one that was read, otherwise the one of the second transaction. */
  readonly change?: Change
  /** The change before it: for `ww` the one of the first transaction, for `rw` of a register the one that was read. */
  readonly earlier?: Change | undefined
  /** For `ww` of a list: a read that shows `earlier`, but not `change` before it. */
  readonly witness?: Read | undefined
}

/** A write or an append. */
export interface Change {
  readonly key: string
  readonly f: 'w' | 'append'
  readonly item: Item | null
  readonly writer: number
  /** Its place among the parts of the writer. */
  readonly place: number
}

export interface Read {
  readonly key: string
  readonly reader: number
  readonly place: number
  readonly seen: readonly Item[]
}

/** All changes and reads of one key, in the order of their transactions and parts. */
export interface KeyHistory {
  readonly key: string
  readonly changes: Change[]
  readonly reads: Read[]
  /** The items of failed transactions, if the level allows reading them. */
  readonly aborted: Pick<Change, 'f' | 'item'>[]
}

/** A read that is wrong in every order of the transactions. */
export interface WrongRead {
  readonly kind:
    | 'unknown item'
    | 'duplicate item'
    | 'lost initial value'
    | 'missed own change'
    | 'own later change'
    | 'intermediate read'
    | 'missed earlier append'
    | 'incompatible order'
    | 'non-repeatable read'
  readonly read: Read
  /** The items that show it. The first one is the wrong one. */
  readonly items: readonly (Item | null)[]
  /** Two changes that one transaction made in this order. */
  readonly changes?: readonly [Change, Change]
  /** A read that contradicts this one. */
  readonly other?: Read
}

/** A read of a register that the reader had not written before. */
export interface RegisterRead {
  readonly key: string
  readonly item: Item | null
  /** All writes of this item. The sources of the read are among them. */
  readonly writes: readonly Change[]
}

/** The dependencies that a history proves. `dependenciesOf` fills it key by key. */
export interface Dependencies {
  readonly wrong: WrongRead[]
  /** Two reads of a register by one transaction that differ. Read committed allows this. */
  readonly unrepeatable: WrongRead[]
  readonly known: Dependency[]
  /** The number of transactions and junctions. */
  size: number
  /** For each transaction, its last change of each key. */
  readonly changes: readonly Change[][]
  /** For each transaction, its reads of registers. */
  readonly registerReads: readonly RegisterRead[][]
  /** Lists whose reads say more than their dependencies: an item was appended twice, or the key was also written. */
  readonly irregular: Map<string, KeyHistory>
  /** Whether some read may have seen one of several transactions. */
  isAmbiguous: boolean
}

/**
 * Adds the dependencies of transactions that read a key without any of these changes. A reader that also made one of the
 * changes made the first one. If there are two such readers, it is enough that each depends on the other.
 */
export function addMissed(
  found: Dependencies,
  readers: readonly number[],
  changes: readonly Change[],
  earlier?: Change,
): void {
  if (readers.length === 0 || changes.length === 0) return
  const changeOf = new Map(changes.map((change) => [change.writer, change]))
  const others = readers.filter((reader) => !changeOf.has(reader))
  const updaters = readers.filter((reader) => changeOf.has(reader))
  const add = (kind: Dependency['kind'], from: number, change: Change | undefined) => {
    if (change !== undefined && from !== change.writer)
      found.known.push({ kind, from, to: change.writer, change, earlier })
  }
  const [first] = updaters
  if (first !== undefined) {
    for (const change of changes) add('update', first, change)
    for (const updater of updaters) add('update', updater, changeOf.get(first))
  }
  if (others.length < 2 || changes.length < 2) {
    for (const reader of others) for (const change of changes) add('rw', reader, change)
    return
  }
  const junction = found.size++
  for (const reader of others) found.known.push({ kind: 'rw', from: reader, to: junction })
  for (const change of changes) add('rw', junction, change)
}
