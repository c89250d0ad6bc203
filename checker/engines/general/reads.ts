/**
 * Guesses the order of appends from the strings and lists that later operations returned. In a model that appends to a
 * string or a list, n concurrent appends lead to n! states, and a later read accepts only one of them. The output of
 * that read shows which one. A guess only decides which move is tried first, and all other moves
 * follow, so the search stays complete if the guess is wrong.
 */

import { isPlainObject, isSameData } from '../../base/data/plain-data.ts'
import type { Operation } from '../../base/operation.ts'
import type { Item } from './item.ts'

export type Sequence = string | readonly unknown[]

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

/** Returns `undefined` unless the outputs look like those of a string or a list that grows. */
export function readsOf(
  operations: readonly Operation<unknown, unknown>[],
  byCall: readonly Item[],
): Reads | undefined {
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
  return isGrowing(reads) ? new Reads(reads, byCall) : undefined
}

export class Reads {
  /** In the order of their calls. */
  readonly #reads: readonly Read[]
  readonly #outputs: ReadonlyMap<Item, Sequence>
  /** By the number of completed operations called: the number of reads among them. */
  readonly #readsCalled = [0]
  readonly #isUnread = new Map<Item, boolean>()

  constructor(reads: readonly Read[], byCall: readonly Item[]) {
    this.#reads = reads
    this.#outputs = new Map(reads.map(({ item, output }) => [item, output]))
    let count = 0
    for (const item of byCall) this.#readsCalled.push(this.#outputs.has(item) ? ++count : count)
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
export function sequenceIn(value: unknown): Sequence {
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

function isGrowing(reads: readonly Read[]): boolean {
  let previous: Sequence = ''
  let changes = 0
  let appends = 0
  for (const { output } of reads) {
    // Concurrent reads can take effect in either order.
    const isPrefix = output.length > previous.length ? startsWith(output, previous) : startsWith(previous, output)
    if (!isPrefix || output.length !== previous.length) changes++
    if (isPrefix && output.length !== previous.length) appends++
    previous = output
  }
  // A single item shows no order.
  return appends > leastShareOfAppends * changes && reads.some(({ output }) => output.length > 1)
}

/** Instances of classes are not inspected, because they can be large or contain cycles. */
function fieldsOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value
  return typeof value === 'object' && value !== null && isPlainObject(value) ? Object.values(value) : [value]
}

function isSequence(value: unknown): value is Sequence {
  return typeof value === 'string' || Array.isArray(value)
}
