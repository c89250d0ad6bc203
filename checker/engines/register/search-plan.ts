/**
 * A plan for the next thousand returns of the register search. It assigns a *source* to each observer: the operation
 * that writes the observed value. A source can have any number of reads, but only one compare-and-set, which replaces
 * the value.
 *
 * The plan is found by local search (min-conflicts, Minton et al. 1992): a random observer without a source gets the
 * one with the lowest cost, and observers that contradict this choice lose theirs. Each draw increases the weight of an
 * observer, so that it keeps its source later (Morris 1993). A plan is a guess: it only decides which move is tried
 * first.
 */
import { infinity, none } from './operations.ts'
import type { Configuration, Move, SearchedOperation, SearchHistory } from './search-history.ts'

/** Returns a random integer from 0 to 2^32 - 1. */
export type Draw = () => number

/** The length of a plan in returns, and how many returns before its end the next plan is made. */
const returnsAhead = 1024
const overlap = 128
/** The maximum number of draws is `drawsEach` for each observer, plus `moreDraws`. */
const drawsEach = 2
const moreDraws = 500
/** Maximum number of pending operations of each class in a plan. */
const maxOfClass = 4
/** A source may return at most this many positions before the call of its observer. */
const longestGap = 16
/** The cost of a source that is not concurrent with its observer. */
const gapCost = 0.3

interface Node {
  operation: SearchedOperation
  /** Whether it must take effect. Other operations take effect only if an observer needs their value. */
  readonly isRequired: boolean
  source: Node | undefined
  /** The compare-and-set and the number of reads that have this as their source. */
  swap: Node | undefined
  reads: number
  /** The cost of removing its source. */
  weight: number
}

export class Plan {
  readonly #end: number
  readonly #isLast: boolean
  readonly #nodes = new Map<SearchedOperation, Node>()
  /** By value: the operations that write it. */
  readonly #sources: Node[][] = []
  /** Observers that may need a source. */
  readonly #loose: Node[] = []
  readonly #draw: Draw

  constructor({ operations, byReturn, pending }: SearchHistory, start: Configuration, draw: Draw) {
    this.#draw = draw
    this.#end = Math.min(byReturn.length, start.passed + returnsAhead)
    this.#isLast = this.#end === byReturn.length
    const until = byReturn[this.#end - 1]?.return ?? infinity
    const { shown, called, used } = start
    if (shown !== undefined) {
      // The operation has already taken effect, and its value is still the present one.
      const now = byReturn[start.passed]?.return ?? infinity
      this.#add(shown, { ...shown, meets: none, puts: start.state, call: none, return: now }, false)
    }
    for (const each of start.open) this.#add(each, each, each.return <= until)
    for (let i = called, each = operations[i]; each !== undefined && each.call < until; each = operations[++i]) {
      this.#add(each, each, each.return <= until)
    }
    for (const { members, index } of pending) {
      const next = used[index] ?? 0
      for (const each of members.slice(next, next + maxOfClass)) if (each.call < until) this.#add(each, each, false)
    }
    for (let left = drawsEach * this.#loose.length + moreDraws; left > 0 && this.#loose.length > 0; left--) {
      this.#settleOne()
    }
  }

  /** Whether it is time for the next plan. */
  isEnding({ passed }: Configuration): boolean {
    return !this.#isLast && passed > this.#end - overlap
  }

  #add(name: SearchedOperation, operation: SearchedOperation, isRequired: boolean): void {
    const node: Node = { operation, isRequired, source: undefined, swap: undefined, reads: 0, weight: 1 }
    this.#nodes.set(name, node)
    const { puts, meets } = operation
    const others = this.#sources[puts]
    if (others !== undefined) others.push(node)
    else if (puts !== none) this.#sources[puts] = [node]
    if (isRequired && meets !== none) this.#loose.push(node)
  }

  /** Gives a random loose observer the source with the lowest cost. */
  #settleOne(): void {
    const node = this.#takeLoose()
    if (node === undefined || node.source !== undefined || !isNeeded(node)) return
    let best: Node | undefined
    let least = Number.POSITIVE_INFINITY
    let ties = 0
    for (const source of this.#sources[node.operation.meets] ?? []) {
      if (source === node || !mayPrecede(source, node)) continue
      const cost = costOf(node, source)
      if (cost > least) continue
      ties = cost < least ? 1 : ties + 1
      least = cost
      if (this.#draw() % ties === 0) best = source
    }
    node.weight++
    if (best !== undefined) this.#link(node, best)
  }

  #takeLoose(): Node | undefined {
    const at = this.#draw() % this.#loose.length
    const node = this.#loose[at]
    const last = this.#loose.pop()
    if (last !== undefined && last !== node) this.#loose[at] = last
    return node
  }

  #link(node: Node, source: Node): void {
    this.#unlink(contradictionOf(node, source))
    if (isSwap(node)) {
      this.#unlink(source.swap)
      source.swap = node
    } else source.reads++
    node.source = source
    if (source.operation.meets !== none && source.source === undefined) this.#loose.push(source)
  }

  #unlink(node: Node | undefined): void {
    const source = node?.source
    if (node === undefined || source === undefined) return
    node.source = undefined
    if (isSwap(node)) source.swap = undefined
    else source.reads--
    if (isNeeded(node)) this.#loose.push(node)
    if (!isNeeded(source)) this.#unlink(source)
  }

  /** Puts the planned move first, if it is among the moves of a configuration. */
  favour(moves: Move[], configuration: Configuration, due: SearchedOperation): void {
    const next = this.#next(configuration, due)
    if (next === undefined) return
    const isNext = ({ operation, isHidden }: Move) =>
      next === 'hide' ? isHidden : !isHidden && operation.meets === next.meets && operation.puts === next.puts
    const at = moves.findIndex(isNext)
    const [move] = at < 0 ? [] : moves.splice(at, 1)
    if (move === undefined) return
    if (next !== 'hide') this.#exchange(move.operation, next)
    moves.unshift(move)
  }

  /** Returns the operation that the plan makes next, or `hide` if the due write should be hidden. */
  #next(configuration: Configuration, due: SearchedOperation): SearchedOperation | 'hide' | undefined {
    const { shown, state } = configuration
    const swap = shown && this.#nodes.get(shown)?.swap
    if (swap !== undefined && isReady(swap, configuration)) return swap.operation
    let node = this.#nodes.get(due)
    if (node === undefined) return undefined
    if (due.meets === none && due.puts !== none) return node.swap === undefined && node.reads === 0 ? 'hide' : due
    let observer: Node | undefined
    for (; node.source !== undefined; node = node.source) {
      if (isDone(node.source, configuration)) return undefined
      observer = node
    }
    if (node.operation.meets !== none || observer === undefined) return undefined
    // The value of the first source may already be the present one.
    if (node.operation.puts !== state) return node.operation
    return isReady(observer, configuration) ? observer.operation : undefined
  }

  /** Exchanges a planned operation for an equal one, because the search tries only one of several equal operations. */
  #exchange(one: SearchedOperation, other: SearchedOperation): void {
    const a = this.#nodes.get(one)
    const b = this.#nodes.get(other)
    if (a === undefined || b === undefined || a === b) return
    this.#nodes.set(one, b).set(other, a)
    a.operation = other
    b.operation = one
  }
}

function costOf(node: Node, source: Node): number {
  const { call, return: end } = node.operation
  const isApart = Math.max(call, source.operation.call) > Math.min(end, source.operation.return)
  let cost = isApart ? gapCost : 0
  if (isSwap(node)) cost += source.swap?.weight ?? 0
  if (source.operation.meets !== none && !isNeeded(source)) cost += source.weight
  return cost + (contradictionOf(node, source)?.weight ?? 0)
}

/** Follows the sources back from `source`, to the operation whose own source is `node` or is too late for `node`. */
function contradictionOf(node: Node, source: Node): Node | undefined {
  let after = source
  for (let at: Node | undefined = source; at !== undefined; at = at.source) {
    if (at === node || !mayPrecede(at, node)) return after
    after = at
  }
  return undefined
}

function mayPrecede({ operation: first }: Node, { operation: second }: Node): boolean {
  return first.call < second.return && first.return >= second.call - longestGap
}

function isSwap({ operation: { meets, puts } }: Node): boolean {
  return meets !== none && puts !== none
}

function isNeeded({ isRequired, swap, reads }: Node): boolean {
  return isRequired || swap !== undefined || reads > 0
}

function isReady({ operation }: Node, { open: called }: Configuration): boolean {
  return operation.pending !== undefined || called.includes(operation)
}

function isDone({ operation }: Node, { called, open: left }: Configuration): boolean {
  if (operation.call === none) return true
  return operation.pending === undefined && operation.number < called && !left.includes(operation)
}
