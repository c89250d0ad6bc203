/**
 * Guesses the order of appends from the strings and lists that later operations returned. In a model that appends to a
 * string or a list, n concurrent appends lead to n! states, and a later read accepts only one of them. The output of
 * that read shows which one. A guess only decides which move is tried first, and all other moves
 * follow, so the search stays complete if the guess is wrong.
 *
 * A state or an output may have the newest item first, as a timeline does. It is then reversed, so that the guesses see
 * only sequences that grow at their end.
 */

import { isPlainObject, isSameData } from '../../base/data/plain-data.ts'
import type { Operation } from '../../base/operation.ts'
import type { Item } from './item.ts'
import { type Machine, refused } from './machine.ts'

export type Sequence = string | readonly unknown[]

type AnyMachine = Pick<Machine<unknown, unknown, unknown>, 'initial' | 'successor' | 'stateIn'>

/** The part of a configuration that says which operations are still to be linearized. */
interface Position {
  readonly open: readonly Item[]
  readonly called: number
}

/** A completed operation that returned a string or a list. */
interface Read {
  readonly item: Item
  readonly output: Sequence
}

/** The number of later reads that a guess looks at. It limits the time for an operation with a long interval. */
const maxReadsAhead = 32
/** Guessing pays if at least this share of the changes between consecutive reads are appends. */
const leastShareOfAppends = 1 / 3
/** A string is a status, such as "OK", if more than this share of the operations return it, and more than four. */
const shareOfStatus = 1 / 4
/** The number of operations that may show at which end the state grows. */
const maxProbes = 256

/**
 * Empty unless the outputs look like those of a string or a list that grows. A single read does not show at which end
 * the outputs grow. There is then a second result, for a read that returns the state in reverse.
 */
export function readsOf(
  operations: readonly Operation<unknown, unknown>[],
  { byCall, pending, machine }: { byCall: readonly Item[]; pending: readonly Item[]; machine: AnyMachine },
): readonly Reads[] {
  const found: Read[] = []
  const counts = new Map<Sequence, number>()
  for (const item of byCall) {
    const operation = operations[item.index] as Operation<unknown, unknown>
    const output = sequenceIn(operation.output)
    // A list with empty places holds the results of a transaction. The response to a write often repeats its value.
    if ((output.at(-1) ?? null) === null || fieldsOf(operation.input).includes(output)) continue
    found.push({ item, output })
    if (typeof output === 'string') counts.set(output, (counts.get(output) ?? 0) + 1)
  }
  const maxCount = Math.max(4, shareOfStatus * byCall.length)
  const reads = found.filter(({ output }) => (counts.get(output) ?? 0) <= maxCount)
  // A single item shows no order.
  if (!reads.some(({ output }) => output.length > 1)) return []
  const [atEnd, atStart] = [shareOfAppends(reads, startsWith), shareOfAppends(reads, endsWith)]
  if (Math.max(atEnd, atStart) <= leastShareOfAppends) return []
  const reversesStates = growsAtStart(machine, [...byCall, ...pending])
  const choices = atEnd === atStart ? [reversesStates, !reversesStates] : [atStart > atEnd]
  return choices.map((reversesOutputs) => {
    const oriented = reversesOutputs ? reads.map(({ item, output }) => ({ item, output: reversed(output) })) : reads
    return new Reads(oriented, byCall, reversesStates)
  })
}

export class Reads {
  /** In the order of their calls. */
  readonly #reads: readonly Read[]
  readonly #outputs: ReadonlyMap<Item, Sequence>
  /** By the number of completed operations called: the number of reads among them. */
  readonly #readsCalled = [0]
  readonly #isUnread = new Map<Item, boolean>()
  readonly #reversesStates: boolean

  constructor(reads: readonly Read[], byCall: readonly Item[], reversesStates: boolean) {
    this.#reversesStates = reversesStates
    this.#reads = reads
    this.#outputs = new Map(reads.map(({ item, output }) => [item, output]))
    let count = 0
    for (const item of byCall) this.#readsCalled.push(this.#outputs.has(item) ? ++count : count)
  }

  /** The string or list in a state, with its newest item last. */
  sequenceOf(state: unknown): Sequence {
    return this.#reversesStates ? reversed(sequenceIn(state)) : sequenceIn(state)
  }

  /** The shortest of the next outputs that appends can turn `current` into. */
  goalOf(from: Position, due: Item, current: Sequence): Sequence | undefined {
    let goal: Sequence | undefined
    for (const output of this.#outputsAhead(from, due)) {
      if (output.length <= current.length || (goal !== undefined && goal.length <= output.length)) continue
      if (startsWith(output, current)) goal = output
    }
    return goal
  }

  /** Whether none of the next outputs contains what an operation wrote. The first result for an operation is kept. */
  isUnread(from: Position, item: Item, current: Sequence, next: Sequence): boolean {
    let isUnread = this.#isUnread.get(item)
    if (isUnread === undefined) {
      const written = startsWith(next, current) ? next.slice(current.length) : next
      isUnread = written.length > 0 && !this.#outputsAhead(from, item).some((output) => contains(output, written))
      this.#isUnread.set(item, isUnread)
    }
    return isUnread
  }

  /**
   * The outputs that can be the first to show the effect of an operation. They belong to the open reads, and to the later
   * reads up to the first one that is called after the operation returned.
   */
  #outputsAhead({ open, called }: Position, item: Item): readonly Sequence[] {
    const outputs: Sequence[] = []
    for (const each of open) {
      const output = this.#outputs.get(each)
      if (output !== undefined) outputs.push(output)
    }
    const first = this.#readsCalled[called] ?? 0
    for (let place = first; place < this.#reads.length && place < first + maxReadsAhead; place++) {
      const read = this.#reads[place] as Read
      outputs.push(read.output)
      if (read.item.call > item.return) break
    }
    return outputs
  }
}

/** The value itself if it is a string or a list, else the longest of its fields that is one. */
function sequenceIn(value: unknown): Sequence {
  if (isSequence(value)) return value
  let longest: Sequence = ''
  for (const field of fieldsOf(value)) if (isSequence(field) && field.length > longest.length) longest = field
  return longest
}

export function startsWith(whole: Sequence, start: Sequence): boolean {
  if (start.length > whole.length) return false
  if (typeof whole === 'string' && typeof start === 'string') return whole.slice(0, start.length) === start
  // Two orders of the same appends differ near their end.
  for (let i = start.length - 1; i >= 0; i--) if (!isSameData(whole[i], start[i])) return false
  return true
}

/** Of a list, only the last item is looked for. */
function contains(whole: Sequence, part: Sequence): boolean {
  if (typeof whole === 'string') return typeof part === 'string' && whole.includes(part)
  return whole.findLastIndex((each) => isSameData(each, part.at(-1))) >= 0
}

/** The share of the changes between consecutive reads in which one output `includes` the other. */
function shareOfAppends(reads: readonly Read[], includes: typeof startsWith): number {
  let previous: Sequence = ''
  let changes = 0
  let appends = 0
  for (const { output } of reads) {
    // Concurrent reads can take effect in either order.
    const isPart = output.length > previous.length ? includes(output, previous) : includes(previous, output)
    if (!isPart || output.length !== previous.length) changes++
    if (isPart && output.length !== previous.length) appends++
    previous = output
  }
  return appends / changes
}

/** Applies the first operations to the model, until one of them shows at which end the state grows. */
function growsAtStart(machine: AnyMachine, items: readonly Item[]): boolean {
  let state = machine.initial
  for (const item of items.slice(0, maxProbes)) {
    const after = machine.successor(state, item.class)
    if (after === refused) continue
    const [current, next] = [sequenceIn(machine.stateIn(state)), sequenceIn(machine.stateIn(after))]
    if (startsWith(next, current) !== endsWith(next, current)) return endsWith(next, current)
    state = after
  }
  return false
}

function endsWith(whole: Sequence, end: Sequence): boolean {
  if (typeof whole === 'string' && typeof end === 'string') return whole.endsWith(end)
  const offset = whole.length - end.length
  for (let i = 0; offset >= 0 && i < end.length; i++) if (!isSameData(whole[offset + i], end[i])) return false
  return offset >= 0
}

function reversed(sequence: Sequence): Sequence {
  return typeof sequence === 'string' ? sequence.split('').reverse().join('') : sequence.toReversed()
}

/** Instances of classes are not inspected, because they can be large or contain cycles. */
function fieldsOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value
  return typeof value === 'object' && value !== null && isPlainObject(value) ? Object.values(value) : [value]
}

function isSequence(value: unknown): value is Sequence {
  return typeof value === 'string' || Array.isArray(value)
}
