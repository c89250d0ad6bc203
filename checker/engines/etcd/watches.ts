/**
 * The guarantees of etcd's watches ("API guarantees" in its manual): ordered, unique, reliable, atomic, resumable and
 * bookmarkable. Together they say that each response has exactly the changes of the watched keys in the next revisions.
 * A watch may lag, but the store keeps all its changes, so a response can be compared with any later store.
 */
import { placeOf } from '../../base/data/place-of.ts'
import { type Entry, entryAt, type Store } from './contents.ts'
import type { Batch, Watch, WatchEvent } from './requests.ts'

export function isWatched({ key, isPrefix }: Watch, other: string): boolean {
  return isPrefix ? other.startsWith(key) : other === key
}

/** The first and the last revision of which a response must have all changes. The last one is 0 if it is empty. */
export function spanOf({ start, reached }: Watch, { events, progress = 0 }: Batch): readonly [number, number] {
  const first = reached > 0 ? Math.max(start, reached + 1) : start || (events[0]?.revision ?? Number.POSITIVE_INFINITY)
  return [first, Math.max(progress, events.at(-1)?.revision ?? 0)]
}

/** Why a response is wrong in any store. */
export type Fault =
  | { readonly kind: 'unwatched key' | 'duplicate entry'; readonly event: WatchEvent }
  /** The event or the progress notification has `revision`, which may not follow `after`. */
  | { readonly kind: 'reordered entries'; readonly revision: number; readonly after: number | 'start' }

export function faultOf(watch: Watch, { events, progress }: Batch): Fault | undefined {
  const kind = 'reordered entries'
  let latest = watch.reached
  const keys = new Set<string>()
  for (const event of events) {
    const { key, revision } = event
    if (!isWatched(watch, key)) return { kind: 'unwatched key', event }
    if (revision < watch.start) return { kind, revision, after: 'start' }
    if (revision < latest || revision <= watch.reached) return { kind, revision, after: latest }
    if (revision > latest) keys.clear()
    if (keys.has(key)) return { kind: 'duplicate entry', event }
    keys.add(key)
    latest = revision
  }
  return progress !== undefined && progress < latest ? { kind, revision: progress, after: latest } : undefined
}

/** Whether a store with these changes can have delivered this response. Changes before the history are not known. */
export function canDeliver(store: Store, watch: Watch, batch: Batch): boolean {
  const [first, last] = spanOf(watch, batch)
  if (last > store.revision || faultOf(watch, batch) !== undefined) return false
  const { entries, knownSince } = store
  const delivered = new Set<Entry>()
  for (const event of batch.events) {
    if (event.revision <= knownSince && knownSince > 1) continue
    const top = entries[placeOf(entries, ({ key }) => key < event.key)]
    const entry = top?.key === event.key ? entryAt(top, event.revision) : undefined
    if (entry?.modRevision === event.revision && isEventOf(store, entry, event)) delivered.add(entry)
    else if (!mayBeRevoked(store, entry, event)) return false
  }
  for (let i = placeOf(entries, ({ key }) => key < watch.key); i < entries.length; i++) {
    const top = entries[i]
    if (top === undefined || !isWatched(watch, top.key)) break
    for (let entry = entryAt(top, last); entry && entry.modRevision >= first; entry = entry.before) {
      if (entry.modRevision > knownSince && !entry.isAssumed && !delivered.has(entry)) return false
    }
  }
  return true
}

function isEventOf({ knownSince }: Store, entry: Entry, { value, isCreate, previous }: WatchEvent): boolean {
  if (value !== (entry.isDeleted ? undefined : entry.value)) return false
  // Version 0 means that it is unknown whether the key existed.
  const isKnown = entry.isDeleted || entry.version > 0
  if (isCreate !== undefined && isKnown && isCreate !== (entry.version === 1)) return false
  if (previous === undefined) return true
  const { before } = entry
  if (before === undefined) return knownSince > 1 && previous.modRevision <= knownSince && entry.version !== 1
  return (
    !before.isDeleted &&
    before.modRevision === previous.modRevision &&
    (before.value ?? previous.value) === previous.value &&
    (before.version === previous.version || before.version === 0 || previous.version === 0)
  )
}

/** Whether the event can be a delete by the revoke of an old lease, of a key that was put before the history. */
function mayBeRevoked({ knownSince, oldRevokes }: Store, entry: Entry | undefined, event: WatchEvent): boolean {
  return event.value === undefined && oldRevokes.includes(event.revision) && (entry?.modRevision ?? 0) <= knownSince
}
