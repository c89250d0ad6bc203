/**
 * Finds two answers of etcd that contradict each other, no matter what requests without an answer did, and explains them
 * in one sentence.
 */
import type { Model } from '../model.ts'
import type { Operation } from '../operation.ts'
import { placeOf } from '../place-of.ts'
import { contradictionInOrder, type Place, sortByVersion } from '../version-order.ts'
import { describeAnswer, describeRequest, keyText } from './describe.ts'
import {
  type EtcdAnswer,
  type EtcdRequest,
  type EtcdValue,
  type Found,
  isIn,
  type KeyRange,
  type KeyValue,
} from './requests.ts'

export type EtcdOperation = Operation<EtcdRequest, EtcdAnswer>
type At = (time: number) => string

/** Two operations that contradict each other, and the sentence that says why. */
interface Contradiction {
  readonly pair: readonly [number, number]
  readonly text: (at: At) => string
}

export function contradictionIn(operations: readonly EtcdOperation[]): Contradiction | undefined {
  const places = placesOf(operations)
  return (
    inOrder(operations, places, ofRevisions) ??
    inContents(operations, places) ??
    inOrder(operations, compactionsOf(operations), ofCompactions)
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
interface Change {
  readonly key: string
  readonly revision: number
  /** `undefined` if the key was deleted. */
  readonly value: EtcdValue | undefined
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

/** Whether an answer that shows `kv` contradicts this change. No later change of the key may come between the two. */
function contradicts({ revision, value }: Change, kv: KeyValue): boolean {
  return kv.modRevision < revision || (kv.modRevision === revision && kv.value !== '' && kv.value !== value)
}

function changesOf(operation: EtcdOperation | undefined): readonly Change[] {
  const { input, output } = operation ?? {}
  if (input?.type !== 'txn' || output?.txn === undefined || output.revision === undefined) return []
  const { revision, txn } = output
  const changes = new Map<string, Change>()
  for (const [place, action] of (txn.failed ? input.onFailure : input.onSuccess).entries()) {
    const { type } = action
    if (type === 'range' || (type === 'delete' && txn.results[place]?.deleted === 0)) continue
    changes.set(action.key, { key: action.key, revision, value: type === 'put' ? action.value : undefined })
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

const maxChanges = 4

/** Explains a core of two contradicting answers, or of an answer and the latest changes of its keys. */
export function explain(core: readonly EtcdOperation[], at: At): string | undefined {
  const found = contradictionIn(core)
  if (found !== undefined) return found.text(at)
  const last = core.at(-1)
  if (last === undefined || core.length > maxChanges + 1) return undefined
  const before = core
    .slice(0, -1)
    .map((each) => `${clientRequest(each)}, revision ${each.output?.revision} ${at(each.return)}`)
  const changes = before.length === 0 ? 'there are none' : before.join('; ')
  return (
    `No order of the requests explains this response. ${clientRequest(last)} returned ${at(last.return)} with ` +
    `${describeAnswer(last.output)}. The latest acknowledged changes of its keys: ${changes}.`
  )
}

/** Returns the indexes of a request and of the latest answered changes of its keys. */
export function withLatestChanges(operations: readonly EtcdOperation[], stuck: number): readonly number[] {
  const { input, output } = operations[stuck] ?? {}
  const version = output?.revision ?? Number.POSITIVE_INFINITY
  const isOfRequest = (key: string) => input !== undefined && rangesOf(input).some((range) => isIn(range, key))
  const latest = new Map<string, { readonly index: number; readonly revision: number }>()
  for (const [index, operation] of operations.entries()) {
    for (const { key, revision } of index === stuck ? [] : changesOf(operation)) {
      if (revision > version || !isOfRequest(key) || (latest.get(key)?.revision ?? 0) >= revision) continue
      latest.set(key, { index, revision })
    }
  }
  const changes = [...latest.values()].sort((a, b) => b.revision - a.revision).slice(0, maxChanges)
  return [...new Set(changes.map(({ index }) => index)), stuck]
}

function rangesOf(request: EtcdRequest): readonly KeyRange[] {
  if (request.type === 'range') return [request.range]
  if (request.type !== 'txn') return []
  return [...request.conditions, ...request.onSuccess, ...request.onFailure].map((each) =>
    'range' in each ? each.range : { start: each.key, end: '', limit: 0, keysOnly: false },
  )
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

function clientRequest({ process, input }: EtcdOperation): string {
  return `c${process}'s ${describeRequest(input)}`
}
