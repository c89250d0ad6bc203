/**
 * Decides histories of one key in which every answer contains the key's version. The versions put the answered
 * operations in order, see `../version-order.ts`. If no answered operation made a version, a pending change must have
 * made it. Two passes find these changes:
 *
 * 1. Backwards, from the last answer to the first, because later answers show what a change must have written. An
 *    answer shows the value of its version. Before an append, the key held this value without the appended text; before
 *    a compare-and-set, the expected value; before a write, any value. So for most missing versions the value is known,
 *    and only one pending change can have written it.
 * 2. Forwards, this replays all operations with the model. Versions whose value is not known get any of the changes
 *    that are left.
 *
 * The replay proves that a history is valid. If no change is left for a missing version, the history is illegal, unless
 * there had been a choice between different changes. Then the history is left to the general search.
 */

import { changes, type KvInput, type KvOutput, type KvState, type KvValue } from '../../base/history/kv-operations.ts'
import type { Model, Procedure } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import { type Decision, type Limits, refuseForMemory } from '../../base/procedure.ts'
import { contradictionInOrder, type Place, sortByVersion } from '../../base/version-order.ts'
import { textOf } from './appends.ts'
import { requiredValue, writtenValue } from './kv-facts.ts'

type KvModel = Model<KvState, KvInput, KvOutput>
type KvOperation = Operation<KvInput, KvOutput>

export const versions: Procedure<KvState, KvInput, KvOutput> = { name: 'versions', decide: decideVersions }

/** The maximum memory per operation. */
const bytesEach = 256

export function decideVersions(
  model: KvModel,
  operations: readonly KvOperation[],
  limits: Limits,
): Decision | undefined {
  const places = new Map<number, Place>()
  for (const [index, operation] of operations.entries()) {
    const { input, output } = operation
    if (isPending(operation) && output === undefined) continue
    if (isPending(operation) || output?.version === undefined) return undefined
    if (input.f === 'cas' && output.swapped === undefined) return undefined
    places.set(index, { version: output.version, role: changes(input, output) ? 'write' : 'read' })
  }
  const refusal = refuseForMemory(operations, limits, bytesEach)
  if (refusal !== undefined) return refusal
  const line = sortByVersion(operations, places)
  const core = contradictionInOrder(operations, places, line)
  if (core !== undefined) return illegal(core)
  const made = line.filter((index) => places.get(index)?.role === 'write').length
  return new Gaps(model, operations, line).decide(made)
}

function illegal(core?: readonly number[]): Decision {
  return { verdict: 'illegal', order: [], explored: 0, ...(core === undefined ? {} : { core }) }
}

/** The value of a version. */
interface Shown {
  /** As text, because an append does not tell a number from its digits. The replay does. */
  readonly text: string
  /** The operation that shows it; `undefined` if it follows from the value of a later version. */
  readonly by?: number
}

interface PendingChange extends KvOperation {
  readonly index: number
  /** Equal for equal inputs. */
  readonly name: string
}

/** Finds the pending changes that made the missing versions. */
class Gaps {
  readonly #first: KvState
  readonly #model: KvModel
  readonly #operations: readonly KvOperation[]
  /** The answered operations, in the order of their versions. */
  readonly #line: readonly number[]
  /** For each place in the line, the earliest return from there on. A change before it must have been called by then. */
  readonly #deadlines: Float64Array
  /** In the order of their calls. */
  readonly #pending: readonly PendingChange[]
  /** The pending changes by the text that they write or, after a `+`, append. */
  readonly #byText = new Map<string, PendingChange[]>()
  /** The texts that any operation writes or appends, in the same form, and the distinct lengths of the appended ones. */
  readonly #texts = new Set<string>()
  readonly #lengths = new Set<number>()
  /** The changes that made missing versions, by version. */
  readonly #writers = new Map<number, PendingChange>()
  /** Whether different changes could have made a version. Then a contradiction may only show a wrong choice. */
  #hasGuessed = false

  constructor(model: KvModel, operations: readonly KvOperation[], line: readonly number[]) {
    this.#first = model.init()
    this.#model = model
    this.#operations = operations
    this.#line = line
    this.#deadlines = new Float64Array(line.length + 1).fill(Number.POSITIVE_INFINITY)
    for (let place = line.length - 1; place >= 0; place--) {
      this.#deadlines[place] = Math.min(this.#deadlines[place + 1] ?? 0, this.#at(line[place]).return)
    }
    this.#pending = operations
      .flatMap((each, index) =>
        each.output !== undefined || each.input.f === 'read'
          ? []
          : { ...each, index, name: JSON.stringify(each.input) },
      )
      .sort((a, b) => a.call - b.call)
    for (const change of this.#pending) addTo(this.#byText, writtenText(change), change)
    if (this.#pending.length === 0) return
    this.#texts.add(textOf(this.#first.value))
    for (const operation of operations) {
      if (operation.input.f === 'append') this.#lengths.add(operation.input.value.length)
      if (operation.input.f !== 'read') this.#texts.add(writtenText(operation))
    }
  }

  #at(index: number | undefined): KvOperation {
    const operation = this.#operations[index ?? -1]
    if (operation === undefined) throw new RangeError(`there is no operation ${index}`)
    return operation
  }

  /** `made` is the number of versions that answered operations made. */
  decide(made: number): Decision | undefined {
    const { version } = this.#first
    const last = this.#line.length === 0 ? version : (this.#at(this.#line.at(-1)).output?.version ?? 0)
    const missing = last - version - made
    if (missing < 0 || missing > this.#pending.length) return illegal()
    const contradiction = this.#findWriters(last)
    if (contradiction === undefined) return this.#replay()
    return this.#hasGuessed && contradiction.core === undefined ? undefined : illegal(contradiction.core)
  }

  #findWriters(last: number): { readonly core?: readonly number[] } | undefined {
    let version = last
    let shown: Shown | undefined
    for (let place = this.#line.length - 1; place >= -1; place--) {
      const index = this.#line[place]
      const operation = index === undefined ? undefined : this.#at(index)
      for (; version > (operation?.output?.version ?? this.#first.version); version--) {
        // Before a write, the value may be any. The replay finds a change for such a version.
        if (shown === undefined) continue
        const writer = this.#takeWriter(shown.text, this.#deadlines[place + 1] ?? 0)
        if (writer === undefined) return {}
        this.#writers.set(version, writer)
        shown = valueBefore(writer.input, shown.text)
      }
      const value = operation === undefined ? this.#first.value : valueAfter(operation)
      if (value !== undefined && shown !== undefined && textOf(value) !== shown.text) {
        return shown.by === undefined ? {} : { core: index === undefined ? [shown.by] : [index, shown.by] }
      }
      if (index === undefined || operation === undefined) break
      if (value !== undefined) shown = { text: textOf(value), by: index }
      const { input, output } = operation
      if (!changes(input, output)) continue
      if (input.f === 'append' && shown?.text.endsWith(input.value) === false) return {}
      shown = valueBefore(input, shown?.text, index)
      version--
    }
    return undefined
  }

  /** Takes the change that was called last of those that can have written the text by then. */
  #takeWriter(text: string, deadline: number): PendingChange | undefined {
    const possible: PendingChange[][] = []
    for (const name of [text, ...this.#endsOf(text).filter((end) => this.#canHold(withoutEnd(text, end)))]) {
      const list = this.#byText.get(name) ?? []
      // The next deadlines are earlier, so these come too late for them too.
      while ((list.at(-1)?.call ?? deadline) > deadline) list.pop()
      if (list.length > 0) possible.push(list)
    }
    // Before a write or a delete, the key may have held any value, so they fit best. Compare-and-sets fit worst.
    const isWrite = ({ input }: PendingChange) => input.f === 'write' || input.f === 'delete'
    const list = possible.find((each) => each.some(isWrite)) ?? possible.at(-1)
    const writer = list?.findLast(isWrite) ?? list?.at(-1)
    if (list === undefined || writer === undefined) return undefined
    this.#hasGuessed ||= possible.length > 1 || list.some(({ name }) => name !== writer.name)
    list.splice(list.lastIndexOf(writer), 1)
    return writer
  }

  /** The texts of appends with which this text can end. */
  #endsOf(text: string): readonly string[] {
    return [...this.#lengths]
      .filter((length) => length <= text.length)
      .map((length) => `+${text.slice(text.length - length)}`)
      .filter((end) => this.#texts.has(end))
  }

  /** Whether the key can hold this text at all. This tells an append of "4.1 " from one of "14.1 ". */
  #canHold(text: string): boolean {
    return this.#endsOf(text).length > 0 || this.#texts.has(text)
  }

  #replay(): Decision | undefined {
    const taken = new Set(this.#writers.values())
    const left = this.#pending.filter((change) => !taken.has(change))
    /** The changes that are left: compare-and-sets by the value that they expect, all others by `undefined`. */
    const free = new Map<KvValue | undefined, PendingChange[]>()
    let called = 0
    let hasChosen = this.#hasGuessed
    let state = this.#first
    const order: number[] = []
    /** Returns false if the model refuses the operation, or if it leads to another version. */
    const apply = (index: number, version: number): boolean => {
      const { input, output } = this.#at(index)
      const [after] = this.#model.step(state, input, output)
      if (after?.version !== version) return false
      state = after
      order.push(index)
      return true
    }
    for (const [place, index] of this.#line.entries()) {
      const { input, output } = this.#at(index)
      for (let next = left[called]; next && next.call <= (this.#deadlines[place] ?? 0); next = left[++called]) {
        addTo(free, next.input.f === 'cas' ? next.input.value[0] : undefined, next)
      }
      const version = (output?.version ?? 0) - (changes(input, output) ? 1 : 0)
      while (state.version < version) {
        const known = this.#writers.get(state.version + 1)
        const writer = known ?? free.get(state.value)?.pop() ?? free.get(undefined)?.pop()
        if (writer === undefined)
          return this.#hasGuessed || left.some(({ input }) => input.f === 'cas') ? undefined : illegal()
        if (known === undefined) hasChosen = true
        if (!apply(writer.index, state.version + 1)) return hasChosen ? undefined : illegal()
      }
      if (!apply(index, output?.version ?? 0)) return hasChosen ? undefined : illegal()
    }
    return { verdict: 'valid', order, explored: 0 }
  }
}

function addTo<K, V>(lists: Map<K, V[]>, key: K, item: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

/** The text that a change writes or, after a `+`, appends. */
function writtenText(change: KvOperation): string {
  return change.input.f === 'append' ? `+${change.input.value}` : textOf(valueAfter(change) ?? null)
}

function withoutEnd(text: string, end: string): string {
  return text.slice(0, text.length - end.length + 1)
}

/** The value that the key holds after the operation, if the operation itself tells it. */
function valueAfter(operation: KvOperation): KvValue | undefined {
  const written = writtenValue(operation)
  return written === undefined ? requiredValue(operation) : written
}

/** The value before a change that left this text, if the change tells it. */
function valueBefore(input: KvInput, text: string | undefined, by?: number): Shown | undefined {
  if (input.f === 'cas') return { text: textOf(input.value[0]), ...(by === undefined ? {} : { by }) }
  return input.f === 'append' && text !== undefined
    ? { text: text.slice(0, text.length - input.value.length) }
    : undefined
}
