/**
 * Finds contradictions in the history of a register whose values hardly repeat, in nearly linear time. The register
 * search would need long for some of them, because it notices a wrong order late. It is the case with a known reads-from
 * mapping of Gibbons & Korach 1997, "Testing shared memories", extended by compare-and-set and pending operations.
 *
 * A write, its reads, the compare-and-set that replaced its value, the reads of that one, and so on form a block. No
 * other write can stand within a block in any linearization, and the order within it is fixed, except for reads of the
 * same write. Let first(B) be the earliest return in a block and last(B) its latest call. If first(A) < last(B), an
 * operation of A returned before an operation of B was called, so A precedes B. So the history is illegal if
 *
 *  1. an observed value has no source, two compare-and-sets replaced the value of the same write, or compare-and-sets
 *     form a cycle in which each replaced the value of another one;
 *  2. within a block, an operation returned before the call of an operation that precedes it in the block;
 *  3. two blocks precede each other.
 *
 * Not all operations have a known place:
 *   - Refusals (failed compare-and-sets whose answers lack the actual value) are left out, and so are reads of a value
 *     with several possible sources.
 *   - Compare-and-sets with several possible sources count as plain writes, so each begins a block.
 *   - A pending operation belongs to a block only if another operation observed it, which shows that it took effect.
 *
 * Each linearization of the history contains one of the operations that are left. So what contradicts these contradicts
 * the whole history. If there is no contradiction, `block-order.ts` tries to build an order, and then the search decides.
 */
import { placeOf } from '../../base/data/place-of.ts'
import { infinity, none, type RegisterHistory, type RegisterOperation } from './operations.ts'

export interface Node {
  readonly operation: RegisterOperation
  /**
   * The latest call of an operation that returned before this one was called, and that shows another value than this
   * one observed. No write that returned before that call can be the source of this operation.
   */
  readonly otherCall: number
  /** The latest call and the earliest return of this operation and of the reads that observed it. */
  latestCall: number
  earliestReturn: number
  /** The compare-and-set that replaced its value. */
  swap: Node | undefined
  /** The only write whose value it can have observed. */
  source: Node | undefined
  hasTakenEffect: boolean
  /** The place of a write in the order that `block-order.ts` builds. */
  rank: number
}

export interface Blocks {
  /** In the order of their calls. */
  readonly nodes: readonly Node[]
  /** The first write of each block. No block must precede an earlier one. */
  readonly roots: readonly Node[]
}

export function blocksOf(history: RegisterHistory): Blocks | 'contradictory' {
  const nodes = nodesOf(history)
  const writers = writersOf(nodes, history.values)
  const roots: Node[] = []
  let swaps = 0
  // The list grows meanwhile.
  const effective = nodes.filter(({ hasTakenEffect }) => hasTakenEffect)
  for (const node of effective) {
    const { meets, refuses, puts, call, return: end } = node.operation
    if (meets !== none && meets === refuses) return 'contradictory'
    const source = meets === none ? 'unknown' : sourceOf(node, writers[meets])
    if (source === 'none') return 'contradictory'
    if (source === 'unknown') {
      if (puts !== none) roots.push(node)
      continue
    }
    if (!source.hasTakenEffect) effective.push(source)
    source.hasTakenEffect = true
    node.source = source
    if (puts !== none) {
      if (source.swap !== undefined) return 'contradictory'
      source.swap = node
      swaps++
    } else {
      source.latestCall = Math.max(source.latestCall, call)
      source.earliestReturn = Math.min(source.earliestReturn, end)
    }
  }
  const blocks: Block[] = []
  for (const root of roots) {
    let [first, last]: [number, number] = [infinity, none]
    for (let node: Node | undefined = root; node !== undefined; node = node.swap) {
      if (node !== root) swaps--
      if (node.earliestReturn < Math.max(last, node.operation.call)) return 'contradictory'
      first = Math.min(first, node.earliestReturn)
      last = Math.max(last, node.latestCall)
    }
    blocks.push({ root, first, last })
  }
  // No root leads to the compare-and-sets of a cycle.
  if (swaps > 0 || hasMutualPrecedence(blocks)) return 'contradictory'
  return { nodes, roots: blocks.map(({ root }) => root) }
}

interface Block {
  readonly root: Node
  readonly first: number
  readonly last: number
}

/**
 * Sorts the blocks by their key, min(first, last). If a block B precedes a block A that stands before it, the two
 * precede each other: we know first(B) < last(A), and the key of A is at most the key of B, so at most first(B). So the
 * key of A is not last(A) but first(A). It is also below last(B), so A precedes B.
 */
function hasMutualPrecedence(blocks: Block[]): boolean {
  blocks.sort((a, b) => Math.min(a.first, a.last) - Math.min(b.first, b.last))
  let latest = none
  for (const { first, last } of blocks) {
    if (first < latest) return true
    latest = Math.max(latest, last)
  }
  return false
}

/** One node for each operation, after one for the initial value, which counts as written before all operations. */
function nodesOf({ operations, initial }: RegisterHistory): readonly Node[] {
  const first = { meets: none, refuses: none, puts: initial, call: none, return: none, operation: none }
  const byReturn = operations.toSorted((a, b) => a.return - b.return)
  let returned = 0
  // The latest call so far, the value that its operation shows, and the latest call of one that shows another value.
  let [latest, shown, other] = [none, none, none]
  return [first, ...operations].map((operation): Node => {
    const { call, return: end, meets } = operation
    for (let each = byReturn[returned]; each !== undefined && each.return < call; each = byReturn[++returned]) {
      // A compare-and-set shows two values, so it counts as one that differs from all others.
      const value = each.meets !== none && each.puts !== none ? none - 1 - returned : Math.max(each.meets, each.puts)
      if (value === none) continue
      if (value !== shown) other = Math.max(other, Math.min(each.call, latest))
      if (each.call > latest) [latest, shown] = [each.call, value]
    }
    const otherCall = meets === shown ? other : latest
    const hasTakenEffect = end !== infinity
    return {
      operation,
      otherCall,
      latestCall: call,
      earliestReturn: end,
      swap: undefined,
      source: undefined,
      hasTakenEffect,
      rank: none,
    }
  })
}

/** The operations that write one value, in the order of their calls. */
interface Writers {
  readonly returned: Node[]
  /** For each of `returned`, the latest return among it and those before it. */
  readonly latestReturn: number[]
  readonly pending: Node[]
}

/** By value. A value with only one writer, as most are, needs no lists. */
function writersOf(nodes: readonly Node[], values: number): readonly (Node | Writers | undefined)[] {
  const byValue = new Array<Node | Writers | undefined>(values).fill(undefined)
  for (const node of nodes) {
    const { puts } = node.operation
    if (puts === none) continue
    const known = byValue[puts]
    byValue[puts] = known === undefined ? node : withWriter(listed(known), node)
  }
  return byValue
}

function listed(writers: Node | Writers): Writers {
  return 'operation' in writers ? withWriter({ returned: [], latestReturn: [], pending: [] }, writers) : writers
}

function withWriter(writers: Writers, node: Node): Writers {
  const { return: end } = node.operation
  if (end === infinity) writers.pending.push(node)
  else {
    writers.returned.push(node)
    writers.latestReturn.push(Math.max(end, writers.latestReturn.at(-1) ?? none))
  }
  return writers
}

/** With more writers to compare, the source counts as unknown. This keeps the time linear. */
const maxCompared = 100

/** The only write whose value the operation can have observed, if there is only one. */
function sourceOf({ operation, otherCall }: Node, writers: Node | Writers | undefined): Node | 'none' | 'unknown' {
  if (writers === undefined) return 'none'
  if ('operation' in writers) {
    return writers.operation.call < operation.return && writers.operation.return >= otherCall ? writers : 'none'
  }
  const { returned, latestReturn, pending } = writers
  const isCalledBefore = (writer: Node) => writer.operation.call < operation.return
  const last = placeOf(returned, isCalledBefore) - 1
  let source: Node | 'none' = 'none'
  for (let i = last; i >= 0 && (latestReturn[i] ?? none) >= otherCall; i--) {
    const writer = returned[i]
    if (last - i > maxCompared) return 'unknown'
    if (writer === undefined || writer.operation.return < otherCall) continue
    if (source !== 'none') return 'unknown'
    source = writer
  }
  for (const writer of pending.slice(0, 2).filter(isCalledBefore)) {
    if (source !== 'none') return 'unknown'
    source = writer
  }
  return source
}
