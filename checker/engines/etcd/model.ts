/**
 * The model of a whole etcd store, for the reports of etcd's robustness tests and other histories with the model `etcd`.
 *
 * The general search decides them. Nearly every answer contains the store's revision, and each change makes the next one,
 * so the search hardly has a choice: the state accepts only the requests that saw its revision. The exception are
 * requests without an answer, which may have made any revision. Later answers show most of these revisions, and rule out
 * nearly all requests for each of them.
 */

import { placeOf } from '../../base/data/place-of.ts'
import { isSameData } from '../../base/data/plain-data.ts'
import type { Model } from '../../base/model.ts'
import { type ObjectModel, UnreadableOp } from '../../base/object-model.ts'
import type { Decision, Limits } from '../../base/procedure.ts'
import { search } from '../general/search.ts'
import type { Entry, Store } from './contents.ts'
import { contradictionIn, type EtcdOperation, placesOf, relaxed, viewsOf } from './contradictions.ts'
import { describe } from './describe.ts'
import { explain, withLatestChanges } from './explain.ts'
import {
  type Action,
  answerOf,
  type EtcdAnswer,
  type EtcdRequest,
  type KeyValue,
  requestOf,
  type WatchEvent,
} from './requests.ts'
import { emptyStore, step, unknownStore } from './store.ts'
import { uncheckedFields } from './unchecked.ts'
import { faultOf } from './watches.ts'

export const etcd: ObjectModel<Store, EtcdRequest, EtcdAnswer> = {
  summary: "a whole etcd store: range, txn, leaseGrant, leaseRevoke, compact, as etcd's robustness tests record them",
  functions: ['range', 'txn', 'leaseGrant', 'leaseRevoke', 'compact', 'defragment', 'watch'],
  init: () => unknownStore,
  step,
  equal: isSameStore,
  hash: ({ revision }) => revision,
  readOnly: isRead,
  // A read changes nothing, so a legal history stays legal without it.
  removable: (operations) => operations.flatMap(({ input }, index) => (isRead(input) ? [[index]] : [])),
  // Revisions only increase.
  lost: ({ revision }, _request, answer) => answer?.revision !== undefined && revision > answer.revision,
  simplify(operations) {
    return { model: learningFromReads(this), operations }
  },
  relax: relaxed,
  explain,
  describeOperation: describe,
  describeState({ revision, entries }) {
    const keys = entries.flatMap(({ key, value, isDeleted }) => (isDeleted ? [] : [`${key}=${value ?? '?'}`]))
    return `revision ${revision}, ${keys.join(' ') || 'empty'}`
  },
  procedures: [
    {
      name: 'revisions',
      decide(model, operations, limits) {
        const isThis = model.step === step && model.init() === unknownStore
        return isThis ? decideRevisions(model, operations, limits) : undefined
      },
    },
  ],
  codec: {
    input: ({ value = null }) => requestOf(value),
    output(input, output) {
      const answer = answerOf(input, output)
      if (answer === undefined) throw new UnreadableOp('its type is ok, but its output is an Error')
      return answer
    },
    unchecked: uncheckedFields,
  },
}

type EtcdModel = Model<Store, EtcdRequest, EtcdAnswer>

function isRead({ type }: EtcdRequest): boolean {
  return type === 'range' || type === 'watch'
}

/** A range request never changes the store, but it can show unknown contents, which changes the state of the model. */
function learningFromReads(model: EtcdModel): EtcdModel {
  return { ...model, readOnly: ({ type }) => type === 'watch' }
}

function decideRevisions(model: EtcdModel, operations: readonly EtcdOperation[], limits: Limits): Decision {
  const core = contradictionIn(operations)?.pair
  if (core !== undefined) return { verdict: 'illegal', order: [], core, explored: operations.length }
  const wrong = operations.findIndex(
    ({ input, output }) => input.type === 'watch' && output?.batch && faultOf(input, output.batch),
  )
  if (wrong !== -1) return { verdict: 'illegal', order: [], unconfirmedCore: [wrong], explored: operations.length }
  const indexes = withoutNeedlessCompactions(operations)
  const used = indexes.flatMap((index) => operations[index] ?? [])
  const { stuck: first, order, ...found } = search(withHints(model, operations, true), used, limits)
  const decision = { ...found, order: order.map((place) => indexes[place] ?? -1) }
  if (found.verdict !== 'illegal' || first === undefined) return decision
  // Later answers may have ruled out an order that gets further. The search finds it without them, if it is quick.
  const exact = search(withHints(model, operations, false), used, { ...limits, budget: budgetForStuck })
  const stuck = (exact.verdict === 'illegal' ? exact.stuck : undefined) ?? first
  return { ...decision, order: [], unconfirmedCore: withLatestChanges(operations, indexes[stuck] ?? -1) }
}

const budgetForStuck = 10_000

/**
 * The indexes of all operations that matter. A compaction without an answer matters only if it is needed to explain a
 * refusal, because no acknowledged compaction before that request explains it.
 */
function withoutNeedlessCompactions(operations: readonly EtcdOperation[]): readonly number[] {
  const isDone = ({ input, output }: EtcdOperation) =>
    input.type === 'compact' && output?.refusal === undefined && output
  const done = operations.filter(isDone)
  const unexplained = operations.filter(
    (each) =>
      each.output?.refusal === 'compacted' &&
      !done.some((other) => other.return < each.call && revisionIn(other) > revisionIn(each)),
  )
  return Array.from(operations.keys()).filter((index) => {
    const { input, output } = operations[index] ?? {}
    return input?.type !== 'compact' || output !== undefined || unexplained.length > 0
  })
}

function revisionIn({ input }: EtcdOperation): number {
  return input.type === 'compact' || input.type === 'range' ? input.revision : 0
}

/** The model with what the answers show of the first contents and, if `isAhead`, of all later ones. */
function withHints(model: EtcdModel, operations: readonly EtcdOperation[], isAhead: boolean): EtcdModel {
  const canMake = isAhead ? changesAllowedBy(operations) : () => true
  // A store at revision 1 is empty, and so was the store before the change that made revision 2.
  const isEmptyAtFirst = [...placesOf(operations).values()].some(
    ({ version, role }) => version === (role === 'write' ? 2 : 1),
  )
  return {
    ...(isEmptyAtFirst ? { ...model, init: () => emptyStore } : learningFromReads(model)),
    step: (store, request, answer) => {
      const isPossible = answer !== undefined || request.type === 'compact' || canMake(request, store.revision + 1)
      return isPossible ? model.step(store, request, answer) : []
    },
  }
}

/** Returns whether a request without an answer can have made a revision, according to all answers. */
function changesAllowedBy(operations: readonly EtcdOperation[]) {
  const made = new Set<number>()
  const putAt = new Map<number, KeyValue>()
  /** For each key, the revisions at which it was put, and the latest revision at which it still had that value. */
  const kept = new Map<string, Map<number, number>>()
  for (const [index, { version, role }] of placesOf(operations)) {
    if (role === 'write') made.add(version)
    for (const { revision, found } of viewsOf(operations[index], role === 'write')) {
      for (const kv of found.kvs) {
        putAt.set(kv.modRevision, kv)
        const known = kept.get(kv.key) ?? new Map<number, number>()
        kept.set(kv.key, known.set(kv.modRevision, Math.max(revision, known.get(kv.modRevision) ?? 0)))
      }
    }
  }
  const intervals = new Map(Array.from(kept, ([key, known]) => [key, [...known].sort(([a], [b]) => a - b)]))
  const eventAt = new Map<number, WatchEvent>()
  for (const { output } of operations)
    for (const event of output?.batch?.events ?? []) eventAt.set(event.revision, event)
  return (request: EtcdRequest, revision: number): boolean => {
    if (made.has(revision)) return false
    if (request.type !== 'txn') return true
    const { onSuccess, onFailure } = request
    const actions = [...onSuccess, ...onFailure]
    const shown = putAt.get(revision)
    if (shown !== undefined && !actions.some((each) => each.type === 'put' && each.key === shown.key)) return false
    const event = eventAt.get(revision)
    const makesEvent = (each: Action) =>
      each.type !== 'range' && each.key === event?.key && (each.type === 'put' ? each.value : undefined) === event.value
    if (event !== undefined && !actions.some(makesEvent)) return false
    // Which of the two lists is executed depends on the conditions.
    if (onSuccess.length > 0 && onFailure.length > 0) return true
    return actions.every((each) => {
      if (each.type === 'range') return true
      const known = intervals.get(each.key) ?? []
      const [, until = 0] = known[placeOf(known, ([from]) => from < revision) - 1] ?? []
      return until < revision
    })
  }
}

/** Equal contents can be reached in several orders. Most entries are then the same objects. */
function isSameStore(a: Store, b: Store): boolean {
  return (
    a.revision === b.revision &&
    a.compacted === b.compacted &&
    a.oldCompaction === b.oldCompaction &&
    a.knownSince === b.knownSince &&
    isSameList(a.entries, b.entries, isSameEntry) &&
    isSameList(a.leases, b.leases, isSameData) &&
    isSameList(a.oldRevokes, b.oldRevokes, isSameData) &&
    isSameList(a.vacant, b.vacant, isSameData)
  )
}

function isSameList<T>(a: readonly T[], b: readonly T[], isSame: (x: T, y: T) => boolean): boolean {
  return a === b || (a.length === b.length && a.every((item, i) => isSame(item, b[i] as T)))
}

function isSameEntry(a: Entry | undefined, b: Entry | undefined): boolean {
  if (a === b || a === undefined || b === undefined) return a === b
  return (
    a.key === b.key &&
    a.value === b.value &&
    a.modRevision === b.modRevision &&
    a.version === b.version &&
    a.isDeleted === b.isDeleted &&
    a.lease === b.lease &&
    a.uncertainSince === b.uncertainSince &&
    !a.isAssumed === !b.isAssumed &&
    isSameEntry(a.before, b.before)
  )
}
