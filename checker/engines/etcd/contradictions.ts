/**
 * Finds two answers of etcd that contradict each other, no matter what requests without an answer did, and explains them
 * in one sentence.
 */

import { placeOf } from '../../base/data/place-of.ts'
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { contradictionInOrder, type Place, sortByVersion } from '../../base/version-order.ts'
import { describeRequest, keyText } from './describe.ts'
import type { EtcdAnswer, EtcdRequest, EtcdValue, Found, KeyValue } from './requests.ts'
import { faultOf, isWatched, spanOf } from './watches.ts'

export type EtcdOperation = Operation<EtcdRequest, EtcdAnswer>
export type At = (time: number) => string

/** Two operations that contradict each other, and the sentence that says why. */
interface Contradiction {
  readonly pair: readonly [number, number]
  readonly kind?: string
  readonly text: (at: At) => string
}

export function contradictionIn(operations: readonly EtcdOperation[]): Contradiction | undefined {
  const places = placesOf(operations)
  return (
    inOrder(operations, places, ofRevisions) ??
    inContents(operations, places) ??
    inOrder(operations, compactionsOf(operations), ofCompactions) ??
    inWatches(operations)
  )
}

/** The revision of the store in each answer that contains it, and whether the request made this revision. */
export function placesOf(operations: readonly EtcdOperation[]): ReadonlyMap<number, Place> {
  const places = new Map<number, Place>()
  for (const [index, { input, output }] of operations.entries()) {
    if (output?.revision !== undefined) places.set(index, { version: output.revision, role: roleOf(input, output) })
  }
  return places
}

function roleOf(request: EtcdRequest, { txn }: EtcdAnswer): Place['role'] {
  if (request.type === 'leaseRevoke') return 'either'
  if (request.type !== 'txn') return 'read'
  if (txn === undefined) return 'either'
  const actions = txn.failed ? request.onFailure : request.onSuccess
  const isChange = actions.some(
    ({ type }, place) => type === 'put' || (type === 'delete' && txn.results[place]?.deleted !== 0),
  )
  return isChange ? 'write' : 'read'
}

/** Each accepted compaction must have a higher revision than those before it. */
function compactionsOf(operations: readonly EtcdOperation[]): ReadonlyMap<number, Place> {
  const places = new Map<number, Place>()
  for (const [index, { input, output }] of operations.entries()) {
    if (input.type !== 'compact' || output === undefined || output.refusal !== undefined) continue
    places.set(index, { version: input.revision, role: 'write' })
  }
  return places
}

function inOrder(
  operations: readonly EtcdOperation[],
  places: ReadonlyMap<number, Place>,
  text: (first: EtcdOperation, second: EtcdOperation, at: At) => string,
): Contradiction | undefined {
  const [i = -1, j = -1] = contradictionInOrder(operations, places, sortByVersion(operations, places)) ?? []
  const [first, second] = [operations[i], operations[j]]
  if (first === undefined || second === undefined) return undefined
  return { pair: [i, j], text: (at) => text(first, second, at) }
}

/** The change of a key by an answered request. */
export interface Change {
  readonly key: string
  readonly revision: number
  /** `undefined` if the key was deleted. */
  readonly value: EtcdValue | undefined
  readonly lease: string | undefined
}

/**
 * An answer shows a key with an old revision, although an answered request had changed the key since then. Or it shows a
 * key with another value than the one that was put at this revision.
 */
function inContents(
  operations: readonly EtcdOperation[],
  places: ReadonlyMap<number, Place>,
): Contradiction | undefined {
  const byKey = new Map<string, { readonly index: number; readonly change: Change }[]>()
  const byRevision = new Map<number, number>()
  for (const [index, { role, version }] of places) {
    if (role !== 'write') continue
    byRevision.set(version, index)
    for (const change of changesOf(operations[index])) {
      const others = byKey.get(change.key)
      if (others === undefined) byKey.set(change.key, [{ index, change }])
      else others.push({ index, change })
    }
  }
  for (const changes of byKey.values()) changes.sort((a, b) => a.change.revision - b.change.revision)
  for (const [index, { role }] of places) {
    const viewer = operations[index]
    for (const { revision, found } of viewsOf(viewer, role === 'write')) {
      for (const kv of found.kvs) {
        const changes = byKey.get(kv.key) ?? []
        const latest = changes[placeOf(changes, ({ change }) => change.revision <= revision) - 1]
        const isDenied = latest !== undefined && contradicts(latest.change, kv)
        const place = isDenied ? latest.index : (byRevision.get(kv.modRevision) ?? -1)
        const writer = operations[place]
        if (viewer === undefined || writer === undefined || (!isDenied && place === latest?.index)) continue
        return { pair: [place, index], text: (at) => ofContents(viewer, writer, { kv, revision }, at) }
      }
    }
  }
  return undefined
}

/** A response of a watch goes past an acknowledged change of its keys without delivering it. */
function inWatches(operations: readonly EtcdOperation[]): Contradiction | undefined {
  if (!operations.some(({ input }) => input.type === 'watch')) return undefined
  const changes = operations.flatMap((writer, index) =>
    changesOf(writer).map((change) => ({ ...change, writer, index })),
  )
  changes.sort((a, b) => a.revision - b.revision)
  for (const [index, watcher] of operations.entries()) {
    const { input, output: { batch } = {} } = watcher
    if (input.type !== 'watch' || batch === undefined || faultOf(input, batch) !== undefined) continue
    const [first, last] = spanOf(input, batch)
    const delivered = new Set(batch.events.map(({ revision, key }) => `${revision} ${key}`))
    const skipped = changes
      .slice(
        placeOf(changes, ({ revision }) => revision < first),
        placeOf(changes, ({ revision }) => revision <= last),
      )
      .find(({ revision, key }) => isWatched(input, key) && !delivered.has(`${revision} ${key}`))
    if (skipped === undefined) continue
    const kind = 'skipped entry'
    return {
      pair: [skipped.index, index],
      kind,
      text: (at) => ofSkipped(watcher, skipped.writer, skipped, at),
    }
  }
  return undefined
}

/** Whether an answer that shows `kv` contradicts this change. No later change of the key may come between the two. */
function contradicts({ revision, value }: Change, kv: KeyValue): boolean {
  return kv.modRevision < revision || (kv.modRevision === revision && kv.value !== '' && kv.value !== value)
}

export function changesOf(operation: EtcdOperation | undefined): readonly Change[] {
  const { input, output } = operation ?? {}
  if (input?.type !== 'txn' || output?.txn === undefined || output.revision === undefined) return []
  const { revision, txn } = output
  const changes = new Map<string, Change>()
  for (const [place, action] of (txn.failed ? input.onFailure : input.onSuccess).entries()) {
    const { type } = action
    if (type === 'range' || (type === 'delete' && txn.results[place]?.deleted === 0)) continue
    const { value, lease } = type === 'put' ? action : {}
    changes.set(action.key, { key: action.key, revision, value, lease })
  }
  return [...changes.values()]
}

/** The contents of the store at a revision, as shown by an answer. */
export interface View {
  readonly revision: number
  readonly found: Found
}

/**
 * Returns what an answer shows of the store. With `isChange`, the request is a transaction that made a new revision. It
 * read the revision before that one, so the keys that it changed itself are left out.
 */
export function viewsOf(operation: EtcdOperation | undefined, isChange: boolean): readonly View[] {
  const { input, output } = operation ?? {}
  if (output?.revision === undefined || input === undefined) return []
  const { revision, found, txn } = output
  if (input.type === 'range' && found !== undefined) return [{ revision: input.revision || revision, found }]
  const before = isChange ? revision - 1 : revision
  return (txn?.results ?? []).map(({ count, kvs }) => {
    return { revision: before, found: { count, kvs: kvs.filter(({ modRevision }) => modRevision <= before) } }
  })
}

/** The relaxed model is only used for small cores, because comparing all pairs of a long history takes too long. */
const relaxedAtMost = 12

/**
 * A weaker model that only checks whether two answers contradict each other. If it accepts a history, it also accepts
 * each part of it. So two operations that it refuses prove that the history is illegal.
 */
export function relaxed(
  operations: readonly EtcdOperation[],
): Model<readonly EtcdOperation[], EtcdRequest, EtcdAnswer> | undefined {
  if (operations.length > relaxedAtMost) return undefined
  return {
    init: () => [],
    step(before, input, output) {
      const operation = { id: before.length, process: 0, input, output, call: 1, return: 1 }
      const isPossible = before.every(
        (other) => contradictionIn([{ ...other, call: 0, return: 0 }, operation]) === undefined,
      )
      return isPossible ? [[...before, operation]] : []
    },
  }
}

/** `second` comes after `first` in the order of revisions, but it has the same one or returned before `first` was called. */
function ofRevisions(first: EtcdOperation, second: EtcdOperation, at: At): string {
  const [early, late] = [second.output?.revision, first.output?.revision]
  if (early === late && placesOf([second]).get(0)?.role === 'write') {
    const isPut = ({ input }: EtcdOperation) =>
      input.type === 'txn' && input.onSuccess.every(({ type }) => type === 'put')
    return (
      `Two acknowledged ${isPut(first) && isPut(second) ? 'puts' : 'changes'} have revision ${late}: ` +
      `${clientRequest(first)} ${at(first.return)}, and ${clientRequest(second)} ${at(second.return)}. Each change must make a new revision.`
    )
  }
  const seen = `${clientRequest(second)} returned revision ${early} ${at(second.return)}`
  return early === late
    ? `${seen}, before the change that made this revision was called: ${clientRequest(first)} ${at(first.call)}.`
    : `The revision went backwards: ${seen}, but ${clientRequest(first)}, called ${at(first.call)}, returned revision ${late}.`
}

function ofCompactions(first: EtcdOperation, second: EtcdOperation, at: At): string {
  return (
    `The compaction went backwards: ${clientRequest(first)} was accepted ${at(first.return)}, although ` +
    `${clientRequest(second)} had been accepted ${at(second.return)}.`
  )
}

function ofContents(
  viewer: EtcdOperation,
  writer: EtcdOperation,
  { kv, revision }: { readonly kv: KeyValue; readonly revision: number },
  at: At,
): string {
  return (
    `${clientRequest(viewer)} ${at(viewer.return)} returned ${keyText(kv)} at revision ${revision}, although ` +
    `${clientRequest(writer)} made revision ${writer.output?.revision}, acknowledged ${at(writer.return)}.`
  )
}

function ofSkipped(watcher: EtcdOperation, writer: EtcdOperation, { key, revision }: Change, at: At): string {
  const { events = [], progress } = watcher.output?.batch ?? {}
  const before = events.findLast((each) => each.revision < revision)
  const next = events.find((each) => each.revision >= revision)
  const delivered =
    next === undefined
      ? `reported progress to revision ${progress}`
      : `delivered ${before === undefined ? 'revision' : `revisions ${before.revision} and`} ${next.revision}`
  return (
    `${clientRequest(watcher)} ${delivered} without the change of ${key} at revision ${revision} ${at(watcher.return)}. ` +
    `${clientRequest(writer)} made that revision, acknowledged ${at(writer.return)}.`
  )
}

export function clientRequest({ process, input }: EtcdOperation): string {
  return `c${process}'s ${describeRequest(input)}`
}
