/** The contents of a store, and whether the answer of a range request matches them. */
import { placeOf } from '../../base/data/place-of.ts'
import { type EtcdValue, type Found, isIn, type KeyRange, type KeyValue, noLease } from './requests.ts'

export interface Store {
  /** 0 if it is unknown, because there was no answer with a revision yet. */
  readonly revision: number
  /**
   * `entries` has all keys that were changed after this revision. For a store that was empty at first, this is 1, and
   * all keys are known. Otherwise, the other keys are known only if an answer showed them.
   */
  readonly knownSince: number
  /** Not needed if `knownSince` is 1. */
  readonly vacant: readonly Vacancy[]
  /** Sorted by key, including deleted keys. */
  readonly entries: readonly Entry[]
  /** Sorted by ID, including revoked leases. */
  readonly leases: readonly Lease[]
  /** The revisions that revokes of old leases made. Each may have deleted any key that was put before the history. */
  readonly oldRevokes: readonly number[]
  /** Revisions below this one can no longer be read. */
  readonly compacted: number
  /** The highest revision that a compaction before the history can have reached. */
  readonly oldCompaction: number
}

/** A range in which `entries` has all keys that existed at the revision `since` or later. */
export interface Vacancy extends Pick<KeyRange, 'start' | 'end'> {
  readonly since: number
}

export interface Lease {
  readonly id: string
  /** Whether it was granted before the history began. */
  readonly isOld: boolean
  readonly isRevoked: boolean
}

/** The state of a key since its `modRevision`. */
export interface Entry extends Omit<KeyValue, 'value'> {
  /** `undefined` if only the key was shown. */
  readonly value: EtcdValue | undefined
  readonly isDeleted: boolean
  readonly lease: string
  readonly before: Entry | undefined
  /** The first revision at which the revoke of an old lease may have deleted the key. */
  readonly uncertainSince?: number | undefined
  /** The key is absent, but it may have been deleted before `modRevision`, or may never have existed. */
  readonly isAssumed?: boolean
}

export function deleted(key: string, modRevision: number): Entry {
  return { key, value: '', lease: noLease, modRevision, version: 0, isDeleted: true, before: undefined }
}

/**
 * Returns the store if its contents at this revision match the answer, with everything that the answer reveals. Returns
 * `undefined` if they do not match.
 */
export function showing(store: Store, range: KeyRange, found: Found, revision: number): Store | undefined {
  if (revision < store.knownSince) return store
  if (store.knownSince > 1) return learning(store, range, found, revision)
  const { entries } = store
  let [shown, count] = [0, 0]
  for (let i = placeOf(entries, ({ key }) => key < range.start); i < entries.length; i++) {
    const top = entries[i]
    if (top === undefined || !isIn(range, top.key)) break
    const entry = entryAt(top, revision)
    if (entry === undefined || entry.isDeleted) continue
    count++
    if (range.limit > 0 && shown === range.limit) continue
    const kv = found.kvs[shown++]
    if (kv === undefined || !isSame(entry, kv, range)) return undefined
  }
  return shown === found.kvs.length && count === found.count ? store : undefined
}

/** Like `showing`, for a store with unknown contents from before the history. The answer may reveal some of them. */
function learning(store: Store, range: KeyRange, { kvs, count }: Found, revision: number): Store | undefined {
  const { knownSince } = store
  const last = kvs.at(-1)
  const isCut = last !== undefined && kvs.length === range.limit && count > range.limit
  const shown = new Map(kvs.map((kv) => [kv.key, kv]))
  const learned: Entry[] = []
  const lastRevoke = store.oldRevokes.at(-1) ?? 0
  let present = 0
  for (const top of store.entries) {
    if (!isIn(range, top.key)) continue
    const entry = entryAt(top, revision)
    const kv = shown.get(top.key)
    shown.delete(top.key)
    const isUncertain = (entry?.uncertainSince ?? Number.POSITIVE_INFINITY) <= revision
    const mustExist = entry !== undefined && !entry.isDeleted && !isUncertain
    if (kv !== undefined || mustExist) present++
    if (kv === undefined) {
      const isBeyondLimit = isCut && top.key > last.key
      if (mustExist && !isBeyondLimit) return undefined
      if (isUncertain && !isBeyondLimit) learned.push({ ...deleted(top.key, lastRevoke), before: top, isAssumed: true })
    } else if (entry === undefined ? kv.modRevision > knownSince : entry.isDeleted || !isSame(entry, kv, range)) {
      return undefined
    } else if (entry === top && (isUncertain || (entry.value === undefined && !range.keysOnly))) {
      learned.push({ ...entry, value: range.keysOnly ? entry.value : kv.value, uncertainSince: undefined })
    }
  }
  for (const kv of shown.values()) {
    if (kv.modRevision > knownSince || isVacant(store, kv.key, revision)) return undefined
    const value = range.keysOnly ? undefined : kv.value
    learned.push({ ...kv, value, isDeleted: false, lease: noLease, before: undefined })
  }
  const total = present + shown.size
  if (isCut ? total > count : total !== count) return undefined
  // An older revision reveals nothing about keys that were changed later.
  if (revision < store.revision) return store
  const end = isCut ? `${last.key}\0` : range.end
  const isNew = !store.vacant.some((known) => known.start === range.start && known.end === end)
  if (!isNew && learned.length === 0) return store
  const learnedKeys = new Set(learned.map(({ key }) => key))
  const entries = [...store.entries.filter(({ key }) => !learnedKeys.has(key)), ...learned]
  return {
    ...store,
    vacant: isNew ? [...store.vacant, { start: range.start, end, since: lastRevoke }].sort(byStart) : store.vacant,
    entries: entries.sort((a, b) => (a.key < b.key ? -1 : 1)),
  }
}

/** Reads in another order must lead to the same store. */
function byStart(a: Pick<KeyRange, 'start' | 'end'>, b: Pick<KeyRange, 'start' | 'end'>): number {
  const isEarlier = a.start === b.start ? a.end < b.end : a.start < b.start
  return isEarlier ? -1 : 1
}

function isSame(entry: Entry, kv: KeyValue, { keysOnly }: KeyRange): boolean {
  return (
    entry.key === kv.key &&
    entry.modRevision === kv.modRevision &&
    // Version 0 is unknown, because the key may have been changed before the history began.
    (entry.version === kv.version || entry.version === 0 || kv.version === 0) &&
    (entry.value === kv.value || entry.value === undefined || (keysOnly && kv.value === ''))
  )
}

/** The state of a key at a revision; `undefined` before its first known change. */
export function entryAt(top: Entry, revision: number): Entry | undefined {
  let entry: Entry | undefined = top
  while (entry !== undefined && entry.modRevision > revision) entry = entry.before
  return entry
}

function isVacant({ knownSince, vacant }: Store, key: string, revision: number): boolean {
  return knownSince === 1 || vacant.some((range) => range.since <= revision && isIn(range, key))
}

/** Returns the current state of a key, or whether the key is absent or unknown. */
export function held(store: Store, key: string): Entry | 'absent' | 'unknown' {
  const entry = store.entries[placeOf(store.entries, (each) => each.key < key)]
  if (entry?.key === key) return entry.isDeleted ? 'absent' : entry.uncertainSince === undefined ? entry : 'unknown'
  return isVacant(store, key, store.revision) ? 'absent' : 'unknown'
}
