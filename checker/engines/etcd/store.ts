/**
 * A whole etcd store as one object. Every change makes the next revision, and older revisions can still be read. If the
 * store was not empty when the history began, its contents are unknown until an answer shows them. Unknown contents
 * contradict no answer.
 */
import { placeOf } from '../../base/data/place-of.ts'
import { deleted, type Entry, held, type Lease, type Store, showing } from './contents.ts'
import {
  type Action,
  type Condition,
  type EtcdAnswer,
  type EtcdRequest,
  type Found,
  type KeyRange,
  noLease,
} from './requests.ts'
import { canDeliver } from './watches.ts'

export const unknownStore: Store = storeAt(0)
export const emptyStore: Store = storeAt(1)

/** A store of which only the revision is known. At revision 1, a store is empty. */
function storeAt(revision: number): Store {
  const nothing = { vacant: [], entries: [], leases: [], oldRevokes: [] }
  const oldCompaction = revision === 0 ? Number.POSITIVE_INFINITY : revision === 1 ? -1 : revision
  return { revision, knownSince: revision, ...nothing, compacted: -1, oldCompaction }
}

/**
 * Returns the possible stores after this request with this answer. There are several only if contents are unknown. If
 * there is no answer, the request is assumed to take effect now.
 */
export function step(store: Store, request: EtcdRequest, answer: EtcdAnswer | undefined): readonly Store[] {
  if (store.revision > 0) return applied(store, request, answer)
  const { compacted } = store
  const revision = answer?.revision
  if (revision === undefined) {
    if (request.type === 'range' && answer?.refusal === 'compacted') return afterRange(store, request, answer)
    // Unknown contents stay unknown after a change.
    if (request.type !== 'compact' || answer?.refusal !== undefined) return [store]
    const done = request.revision > compacted ? [{ ...store, compacted: request.revision, oldCompaction: -1 }] : []
    return answer === undefined ? [store, ...done] : done
  }
  // This is the first answer with a revision. The store had this revision or, if the request made it, the one before.
  return [revision, revision - 1].flatMap((began) => {
    if (began < Math.max(1, compacted)) return []
    const first = storeAt(began)
    const oldCompaction = Math.min(first.oldCompaction, store.oldCompaction)
    return applied({ ...first, compacted, oldCompaction }, request, answer)
  })
}

function applied(store: Store, request: EtcdRequest, answer: EtcdAnswer | undefined): readonly Store[] {
  switch (request.type) {
    case 'range':
      return afterRange(store, request, answer)
    case 'txn':
      return [false, true].flatMap((failed) => {
        if ((answer?.txn?.failed ?? failed) !== failed || !canDecide(store, request.conditions, failed)) return []
        return afterActions(store, failed ? request.onFailure : request.onSuccess, answer)
      })
    case 'leaseGrant':
      // IDs are random, so a lease that was used before its grant is not an old one with the same ID.
      if (leaseOf(store, request.lease)?.isOld) return []
      return withRevisionOf(answer, withLease(store, { id: request.lease, isOld: false, isRevoked: false }))
    case 'leaseRevoke':
      return afterRevoke(store, request.lease, answer)
    case 'compact':
      return afterCompact(store, request.revision, answer)
    case 'defragment':
      return [store]
    case 'watch':
      return answer?.batch === undefined || canDeliver(store, request, answer.batch) ? [store] : []
    default:
      return request satisfies never
  }
}

/** Returns the store if it has the revision of the answer. */
function withRevisionOf(answer: EtcdAnswer | undefined, store: Store): readonly Store[] {
  return answer?.revision === undefined || answer.revision === store.revision ? [store] : []
}

function afterRange(
  given: Store,
  { range, revision }: Extract<EtcdRequest, { type: 'range' }>,
  answer: EtcdAnswer | undefined,
): readonly Store[] {
  if (answer === undefined) return [given]
  const { refusal, found } = answer
  if (refusal === 'future revision') return revision > given.revision ? [given] : []
  if (refusal === 'compacted') return revision > 0 ? compactedTo(given, revision + 1) : []
  if (revision > given.revision || (revision > 0 && revision < given.compacted)) return []
  const store = revision > 0 && revision < given.oldCompaction ? { ...given, oldCompaction: revision } : given
  if (found === undefined) return withRevisionOf(answer, store)
  if (answer.revision === undefined && revision === 0) return canHaveShown(store, range, found) ? [store] : []
  const readRevision = revision === 0 ? store.revision : revision
  return withRevisionOf(answer, store).flatMap((each) => showing(each, range, found, readRevision) ?? [])
}

/** Returns the store if it can have been compacted to this revision, perhaps before the history began. */
function compactedTo(store: Store, revision: number): readonly Store[] {
  if (revision <= store.compacted) return [store]
  return revision <= store.oldCompaction ? [{ ...store, compacted: revision }] : []
}

/** Whether a stale read can return this answer. Stale reads may read any revision up to the current one. */
function canHaveShown(store: Store, range: KeyRange, found: Found): boolean {
  const oldest = Math.max(1, ...found.kvs.map(({ modRevision }) => modRevision))
  for (let revision = store.revision; revision >= oldest; revision--) {
    if (revision < store.knownSince || showing(store, range, found, revision) !== undefined) return true
  }
  return false
}

function canDecide(store: Store, conditions: readonly Condition[], failed: boolean): boolean {
  const found = conditions.map(({ key, revision, version }) => {
    const entry = held(store, key)
    if (entry === 'unknown') return undefined
    const [modRevision, itsVersion] = entry === 'absent' ? [0, 0] : [entry.modRevision, entry.version]
    if (version > 0) return itsVersion === version || (entry !== 'absent' && itsVersion === 0 ? undefined : false)
    return modRevision === revision
  })
  return failed ? found.some((holds) => holds !== true) : found.every((holds) => holds !== false)
}

function afterActions(store: Store, actions: readonly Action[], answer: EtcdAnswer | undefined): readonly Store[] {
  const next = store.revision + 1
  let draft: Store = { ...store, revision: next }
  let isChange = false
  let isPerhapsChange = false
  for (const [place, action] of actions.entries()) {
    const result = answer?.txn?.results[place]
    switch (action.type) {
      case 'range': {
        const seen: Store | undefined = result === undefined ? draft : showing(draft, action.range, result, next)
        if (seen === undefined) return []
        draft = seen
        break
      }
      case 'put': {
        const { key, value, lease } = action
        const known = leaseOf(draft, lease)
        // A put with a revoked lease fails the whole transaction.
        if (known?.isRevoked) return answer === undefined ? [store] : []
        // A grant makes no revision, so even an empty store can have old leases.
        if (known === undefined && lease !== noLease)
          draft = withLease(draft, { id: lease, isOld: true, isRevoked: false })
        const before = held(draft, key)
        const version = before === 'absent' ? 1 : before === 'unknown' || before.version === 0 ? 0 : before.version + 1
        draft = changed(draft, { key, value, lease, modRevision: next, version, isDeleted: false, before: undefined })
        isChange = true
        break
      }
      case 'delete': {
        const before = held(draft, action.key)
        if (result !== undefined && before !== 'unknown' && result.deleted !== (before === 'absent' ? 0 : 1)) return []
        if (before === 'absent' || result?.deleted === 0) break
        const isAssumed = before === 'unknown' && result === undefined
        draft = changed(draft, { ...deleted(action.key, next), isAssumed })
        if (isAssumed) isPerhapsChange = true
        else isChange = true
        break
      }
      default:
        return action satisfies never
    }
  }
  if (isChange) return withRevisionOf(answer, draft)
  return isPerhapsChange
    ? [...withRevisionOf(answer, draft), ...withRevisionOf(answer, store)]
    : withRevisionOf(answer, { ...draft, revision: next - 1 })
}

function changed(store: Store, entry: Entry): Store {
  const place = placeOf(store.entries, ({ key }) => key < entry.key)
  const top = store.entries[place]
  if (top?.key !== entry.key) return { ...store, entries: store.entries.toSpliced(place, 0, entry) }
  // A transaction that changes a key twice leaves one entry.
  const before = top.modRevision === entry.modRevision ? top.before : top
  return { ...store, entries: store.entries.with(place, { ...entry, before }) }
}

/** Deletes all keys with this lease, at a single revision. */
function afterRevoke(store: Store, id: string, answer: EtcdAnswer | undefined): readonly Store[] {
  const next = store.revision + 1
  const { isOld = true, isRevoked = false } = leaseOf(store, id) ?? {}
  if (isRevoked || id === noLease) return withRevisionOf(answer, store)
  const revoked = withLease(store, { id, isOld, isRevoked: true })
  const keys = store.entries.filter((each) => each.lease === id && !each.isDeleted)
  const left = keys.reduce<Store>((draft, { key }) => changed(draft, deleted(key, next)), {
    ...revoked,
    revision: next,
  })
  const unchanged = keys.length === 0 ? withRevisionOf(answer, revoked) : []
  if (isOld && store.knownSince > 1) return [...unchanged, ...withRevisionOf(answer, withUncertainKeys(left))]
  return keys.length === 0 ? unchanged : withRevisionOf(answer, left)
}

/** The leases of keys that were put before the history are unknown, so the latest revision may have deleted each. */
function withUncertainKeys(store: Store): Store {
  const { revision, knownSince } = store
  const entries = store.entries.map((each) =>
    each.modRevision > knownSince || each.uncertainSince !== undefined ? each : { ...each, uncertainSince: revision },
  )
  return { ...store, entries, oldRevokes: [...store.oldRevokes, revision] }
}

function leaseOf({ leases }: Store, id: string): Lease | undefined {
  const lease = leases[placeOf(leases, (each) => each.id < id)]
  return lease?.id === id ? lease : undefined
}

function withLease(store: Store, lease: Lease): Store {
  const place = placeOf(store.leases, ({ id }) => id < lease.id)
  return { ...store, leases: store.leases.toSpliced(place, Number(store.leases[place]?.id === lease.id), lease) }
}

function afterCompact(store: Store, revision: number, answer: EtcdAnswer | undefined): readonly Store[] {
  const isDone = revision > store.compacted && revision <= store.revision
  if (answer?.refusal === 'future revision') return revision > store.revision ? [store] : []
  if (answer?.refusal === 'compacted') return compactedTo(store, revision)
  if (isDone) return [{ ...store, compacted: revision, oldCompaction: -1 }]
  return answer === undefined ? [store] : []
}
