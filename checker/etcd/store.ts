/**
 * A whole etcd store as one object. Every change makes the next revision, and older revisions can still be read. If the
 * store was not empty when the history began, its contents are unknown until an answer shows them. Unknown contents
 * contradict no answer.
 */
import { placeOf } from '../place-of.ts'
import { type Entry, held, type Store, showing } from './contents.ts'
import {
  type Action,
  type Condition,
  type EtcdAnswer,
  type EtcdRequest,
  type Found,
  type KeyRange,
  noLease,
} from './requests.ts'

export const unknownStore: Store = storeAt(0)
export const emptyStore: Store = storeAt(1)

/** A store of which only the revision is known. At revision 1, a store is empty. */
function storeAt(revision: number): Store {
  return { revision, knownSince: revision, vacant: [], entries: [], leases: [], compacted: -1 }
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
    // Unknown contents stay unknown after a change.
    if (request.type !== 'compact' || answer?.refusal !== undefined) return [store]
    const done = request.revision > compacted ? [{ ...store, compacted: request.revision }] : []
    return answer === undefined ? [store, ...done] : done
  }
  // This is the first answer with a revision. The store had this revision or, if the request made it, the one before.
  return [revision, revision - 1].flatMap((began) =>
    began < Math.max(1, compacted) ? [] : applied({ ...storeAt(began), compacted }, request, answer),
  )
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
      return withRevisionOf(answer, { ...store, leases: [...store.leases, request.lease].sort() })
    case 'leaseRevoke':
      return afterRevoke(store, request.lease, answer)
    case 'compact':
      return afterCompact(store, request.revision, answer)
    case 'defragment':
      return [store]
    default:
      return request satisfies never
  }
}

/** Returns the store if it has the revision of the answer. */
function withRevisionOf(answer: EtcdAnswer | undefined, store: Store): readonly Store[] {
  return answer?.revision === undefined || answer.revision === store.revision ? [store] : []
}

function afterRange(
  store: Store,
  { range, revision }: Extract<EtcdRequest, { type: 'range' }>,
  answer: EtcdAnswer | undefined,
): readonly Store[] {
  if (answer === undefined) return [store]
  const { refusal, found } = answer
  if (refusal === 'future revision') return revision > store.revision ? [store] : []
  if (refusal === 'compacted') return revision < store.compacted || store.knownSince > 1 ? [store] : []
  if (revision > store.revision || (revision > 0 && revision < store.compacted)) return []
  if (found === undefined) return withRevisionOf(answer, store)
  if (answer.revision === undefined && revision === 0) return canHaveShown(store, range, found) ? [store] : []
  const readRevision = revision === 0 ? store.revision : revision
  return withRevisionOf(answer, store).flatMap((each) => showing(each, range, found, readRevision) ?? [])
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
        // A put with an unknown lease fails the whole transaction, unless the lease was granted before the history
        // began.
        if (lease !== noLease && !store.leases.includes(lease) && store.knownSince === 1) {
          return answer === undefined ? [store] : []
        }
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
        draft = changed(draft, deleted(action.key, next))
        if (before === 'unknown' && result === undefined) isPerhapsChange = true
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

function deleted(key: string, modRevision: number): Entry {
  return { key, value: '', lease: noLease, modRevision, version: 0, isDeleted: true, before: undefined }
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
function afterRevoke(store: Store, lease: string, answer: EtcdAnswer | undefined): readonly Store[] {
  const next = store.revision + 1
  if (!store.leases.includes(lease)) {
    // The lease may have been granted before the history began. Then its keys are unknown.
    return [...withRevisionOf(answer, store), ...(store.knownSince > 1 ? withRevisionOf(answer, storeAt(next)) : [])]
  }
  const revoked: Store = { ...store, leases: store.leases.filter((each) => each !== lease) }
  const keys = store.entries.filter((each) => each.lease === lease && !each.isDeleted)
  if (keys.length === 0) return withRevisionOf(answer, revoked)
  const left = keys.reduce<Store>((draft, { key }) => changed(draft, deleted(key, next)), revoked)
  return withRevisionOf(answer, { ...left, revision: next })
}

function afterCompact(store: Store, revision: number, answer: EtcdAnswer | undefined): readonly Store[] {
  const isDone = revision > store.compacted && revision <= store.revision
  if (answer?.refusal === 'future revision') return revision > store.revision ? [store] : []
  if (answer?.refusal === 'compacted') {
    if (revision <= store.compacted) return [store]
    // The store may have been compacted before the history began.
    return revision <= store.knownSince && store.knownSince > 1 ? [{ ...store, compacted: revision }] : []
  }
  if (isDone) return [{ ...store, compacted: revision }]
  return answer === undefined ? [store] : []
}
