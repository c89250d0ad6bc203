/**
 * What the register search works on: the history, with one object for each operation and an index by value, and its
 * configurations. A configuration is the state after some operations took effect, and is never modified.
 */
import { placeOf } from '../../base/data/place-of.ts'
import { infinity, none, type RegisterHistory, type RegisterOperation } from './operations.ts'

export interface SearchedOperation extends RegisterOperation {
  /** Operations that returned are numbered from 0 in the order of their calls, pending ones within their class. */
  readonly number: number
  /** The class of a pending operation. */
  readonly pending: PendingClass | undefined
}

/** Equal pending operations. They take effect in the order of their calls, so the search only counts them. */
export interface PendingClass {
  readonly index: number
  readonly meets: number
  readonly puts: number
  readonly members: SearchedOperation[]
}

/** The operations that observe, write or refuse one value, in the order of their calls. */
export interface ValueHistory {
  /** Operations that must meet the value. */
  readonly observers: SearchedOperation[]
  /** For each observer: the earliest return of it and of all observers after it. */
  readonly earliestReturn: number[]
  /** Operations that returned and put the value. */
  readonly sources: SearchedOperation[]
  readonly pendingSources: PendingClass[]
  /** Pending compare-and-sets that expect the value. */
  readonly pendingSwaps: PendingClass[]
  /** The last return of a compare-and-set that was refused because the value was not there. */
  lastRefusal: number
}

export interface SearchHistory {
  readonly initial: number
  /** Operations that returned, in the order of their calls, and in the order of their returns. */
  readonly operations: readonly SearchedOperation[]
  readonly byReturn: readonly SearchedOperation[]
  readonly pending: readonly PendingClass[]
  readonly values: readonly ValueHistory[]
}

export function historyOf({ operations: given, initial, values: count }: RegisterHistory): SearchHistory {
  // The values that no operation reads or expects share one number, the highest.
  const observed = new Uint8Array(count)
  for (const { meets, refuses } of given) {
    if (meets !== none) observed[meets] = 1
    if (refuses !== none) observed[refuses] = 1
  }
  const nameOf = (value: number) => (value === none || observed[value] === 1 ? value : count)
  const operations: SearchedOperation[] = []
  const pending: PendingClass[] = []
  const values = new Array(count + 1).fill(0).map(emptyValue)
  for (const each of given) {
    const { meets, refuses, call, return: end, operation } = each
    const puts = nameOf(each.puts)
    const same = end === infinity ? classOf(meets, puts, pending, values) : undefined
    const list = same?.members ?? operations
    // A spread with further fields is several times slower, and so is a lookup of the index `none`.
    const searched = { meets, refuses, puts, call, return: end, operation, number: list.length, pending: same }
    list.push(searched)
    if (same !== undefined) continue
    if (meets !== none) values[meets]?.observers.push(searched)
    if (puts !== none) values[puts]?.sources.push(searched)
    const refused = refuses === none ? undefined : values[refuses]
    if (refused !== undefined) refused.lastRefusal = Math.max(refused.lastRefusal, end)
  }
  for (const { observers, earliestReturn } of values) {
    let earliest: number = infinity
    for (let i = observers.length - 1; i >= 0; i--) {
      earliest = Math.min(earliest, observers[i]?.return ?? infinity)
      earliestReturn[i] = earliest
    }
  }
  const byReturn = operations.toSorted((a, b) => a.return - b.return)
  return { initial: nameOf(initial), operations, byReturn, pending, values }
}

function emptyValue(): ValueHistory {
  return {
    observers: [],
    earliestReturn: [],
    sources: [],
    pendingSources: [],
    pendingSwaps: [],
    lastRefusal: none,
  }
}

function classOf(meets: number, puts: number, pending: PendingClass[], values: readonly ValueHistory[]): PendingClass {
  const known = values[puts]?.pendingSources.find((each) => each.meets === meets)
  if (known !== undefined) return known
  const added: PendingClass = { index: pending.length, meets, puts, members: [] }
  pending.push(added)
  values[puts]?.pendingSources.push(added)
  values[meets]?.pendingSwaps.push(added)
  return added
}

/** Returns the index of the first operation with at least this number, in a list in the order of calls. */
export function firstFrom(list: readonly SearchedOperation[], number: number): number {
  return placeOf(list, (each) => each.number < number)
}

export interface Configuration {
  /** Number of returns passed. Their operations have all taken effect. */
  readonly passed: number
  /** Number of operations called, without pending ones. */
  readonly called: number
  /** The present value. */
  readonly state: number
  /** Operations that are called and have not taken effect, without pending ones, in the order of their calls. */
  readonly open: readonly SearchedOperation[]
  /** Writes with a number below this were called before the last visible write took effect, so it can hide them. */
  readonly hideable: number
  /** For each class of pending operations, the number that took effect. */
  readonly used: readonly number[]
  /** The operation that wrote the present value; `undefined` for the initial value. */
  readonly shown: SearchedOperation | undefined
  /** The operations that took effect. */
  readonly trail: Trail | undefined
}

/** A linked list of operations that took effect, the last one first. */
export interface Trail {
  readonly operation: SearchedOperation
  readonly isHidden: boolean
  readonly before: Trail | undefined
  readonly length: number
}

/** An operation that can take effect next. */
export interface Move {
  readonly operation: SearchedOperation
  /** The write took effect directly before the last visible write, so that no operation met its value. */
  readonly isHidden: boolean
  /** The earliest return of an operation that waits for this. */
  readonly wantedBy: number
}

export function firstConfiguration(history: SearchHistory): Configuration {
  const used = history.pending.map(() => 0)
  const { initial: state } = history
  return advance(
    { passed: 0, called: 0, state, open: [], hideable: 0, used, shown: undefined, trail: undefined },
    history,
  )
}

export function afterMove(before: Configuration, { operation, isHidden }: Move, history: SearchHistory): Configuration {
  const { pending, puts, meets, number } = operation
  const open = before.open.filter((each) => each !== operation)
  const trail = extended(before.trail, operation, isHidden)
  if (isHidden) return advance({ ...before, open, trail }, history)
  const hideable = meets === none ? before.called : before.hideable
  const used = pending === undefined ? before.used : before.used.with(pending.index, number + 1)
  return advance({ ...before, state: puts, open, hideable, used, shown: operation, trail }, history)
}

/**
 * Advances past all returns whose operations have already taken effect, and adds the operations called before the next
 * return. Reads and refusals take effect at once if the present value allows it.
 */
function advance(start: Configuration, { operations, byReturn }: SearchHistory): Configuration {
  const { state } = start
  let { passed, called, trail } = start
  const open: SearchedOperation[] = []
  const add = (operation: SearchedOperation) => {
    if (isSatisfied(operation, state)) trail = extended(trail, operation, false)
    else open.push(operation)
  }
  for (const operation of start.open) add(operation)
  for (let due = byReturn[passed]; due !== undefined; due = byReturn[++passed]) {
    for (let next = operations[called]; next !== undefined && next.call < due.return; next = operations[++called])
      add(next)
    if (open.includes(due)) break
  }
  return { ...start, passed, called, open, trail }
}

function isSatisfied({ meets, refuses, puts }: SearchedOperation, state: number): boolean {
  return puts === none && refuses !== state && (meets === none || meets === state)
}

function extended(before: Trail | undefined, operation: SearchedOperation, isHidden: boolean): Trail {
  return { operation, isHidden, before, length: 1 + (before?.length ?? 0) }
}

/**
 * Returns the order in which operations took effect, as indexes into the partition's operations. The trail contains
 * hidden writes after the visible write that hides them, but in the order they are directly before it.
 */
export function orderOf(trail: Trail | undefined): number[] {
  const backwards: number[] = []
  let hidden: number[] = []
  for (let at = trail; at !== undefined; at = at.before) {
    const { operation, puts, meets } = at.operation
    if (at.isHidden) {
      hidden.push(operation)
      continue
    }
    backwards.push(operation)
    if (puts === none || meets !== none) continue
    backwards.push(...hidden)
    hidden = []
  }
  return backwards.reverse()
}

/**
 * Whether every completion of `other` also completes `one`. So if `one` has failed, `other` can be given up. Both must
 * be at the same return, with the same value and the same open swaps. In addition:
 *
 * - each read and refusal that `one` still has to place, `other` has to place too;
 * - `one` has used no pending operation that `other` has not used;
 * - each write that is open in `other` is open in `one`, and if `other` can already hide an open write, so can `one`.
 */
export function covers(one: Configuration, other: Configuration): boolean {
  if (one.passed !== other.passed || one.state !== other.state) return false
  let at = 0
  for (const operation of one.open) {
    while ((other.open[at]?.number ?? operation.number) < operation.number)
      if (other.open[at++]?.puts !== none) return false
    const isShared = other.open[at] === operation
    if (isShared) at++
    const { puts, meets, number } = operation
    const isWrite = puts !== none && meets === none
    if (!isWrite && !isShared) return false
    if (isWrite && number >= one.hideable && number < other.hideable) return false
  }
  for (; at < other.open.length; at++) if (other.open[at]?.puts !== none) return false
  return one.used === other.used || one.used.every((count, index) => count <= (other.used[index] ?? 0))
}
