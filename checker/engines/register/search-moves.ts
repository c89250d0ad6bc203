/** The moves that the register search tries from a configuration. The head of `search.ts` explains its rules. */
import { infinity, none } from './operations.ts'
import {
  type Configuration,
  firstFrom,
  type Move,
  type PendingClass,
  type SearchedOperation,
  type SearchHistory,
} from './search-history.ts'

/** `wantedBy` of moves that no operation waits for: hiding the due write, and writing the present value again. */
const secondToLast = infinity - 2
const last = infinity - 1

/** The moves that the rules leave at a configuration, and the values for which its open operations wait. */
interface Choices {
  readonly configuration: Configuration
  /** The operation whose return comes next. */
  readonly due: SearchedOperation
  /** By the value that they write: open writes, and open compare-and-sets that expect the present value. */
  readonly writes: ReadonlyMap<number, SearchedOperation>
  readonly swaps: ReadonlyMap<number, SearchedOperation>
  readonly pendingSwaps: readonly SearchedOperation[]
  /** The earliest return of a refused compare-and-set that waits for any other value than the present one. */
  readonly refusedBy: number
  /** Whether there is an open write that the last visible write cannot hide. */
  readonly hasUnhideable: boolean
  /** Whether the present value can be replaced, by rule 6. */
  readonly canLeave: boolean
}

export class Moves {
  /** The latest return that was found impossible to pass. If the search ends without an order, no order passes it. */
  impassable = none
  readonly #history: SearchHistory
  /** The values that open operations wait for, and by value the earliest return of those operations. */
  readonly #wanted: number[] = []
  readonly #wantedBy: Int32Array

  constructor(history: SearchHistory) {
    this.#history = history
    this.#wantedBy = new Int32Array(history.values.length).fill(infinity)
  }

  /** The moves from a configuration, the most urgent first. */
  from(configuration: Configuration, due: SearchedOperation): Move[] {
    const choices = this.#look(configuration, due)
    this.#wantForPending(choices)
    const moves: Move[] = []
    this.#addSwaps(choices, moves)
    this.#addWrites(choices, moves)
    if (due.puts !== none && due.meets === none) this.#addDueWrite(choices, moves)
    for (const value of this.#wanted) this.#wantedBy[value] = infinity
    this.#wanted.length = 0
    if (moves.length === 0) this.impassable = Math.max(this.impassable, due.return)
    return moves.sort((a, b) => a.wantedBy - b.wantedBy)
  }

  #look(configuration: Configuration, due: SearchedOperation): Choices {
    const { state, hideable } = configuration
    const writes = new Map<number, SearchedOperation>()
    const swaps = new Map<number, SearchedOperation>()
    let refusedBy: number = infinity
    let hasUnhideable = false
    for (const operation of configuration.open) {
      const { meets, puts, number } = operation
      if (meets !== none && meets !== state) this.#want(meets, operation.return)
      else if (puts === none) refusedBy = Math.min(refusedBy, operation.return)
      else {
        keepFirstToReturn(meets === none ? writes : swaps, operation)
        hasUnhideable ||= meets === none && number >= hideable
      }
    }
    const classes = this.#history.values[state]?.pendingSwaps ?? []
    const pendingSwaps = classes.flatMap((each) => nextOf(each, configuration, due) ?? [])
    const canLeave = this.#canBeMet(state, configuration, undefined, state)
    return { configuration, due, writes, swaps, pendingSwaps, refusedBy, hasUnhideable, canLeave }
  }

  #want(value: number, by: number): void {
    const known = this.#wantedBy[value] ?? infinity
    if (known === infinity) this.#wanted.push(value)
    if (by < known) this.#wantedBy[value] = by
  }

  /** Rule 4: if the result of a pending compare-and-set is wanted, so is its expected value. Adds the exception. */
  #wantForPending({ configuration, due, swaps, pendingSwaps, hasUnhideable }: Choices): void {
    const { state } = configuration
    if (hasUnhideable && swaps.size + pendingSwaps.length > 0) this.#want(state, last)
    // This loop also visits the values that it adds.
    for (const value of this.#wanted) {
      for (const each of this.#history.values[value]?.pendingSources ?? []) {
        if (each.meets === none || each.meets === state || !nextOf(each, configuration, due)) continue
        this.#want(each.meets, this.#wantedBy[value] ?? infinity)
      }
    }
  }

  /** The earliest return of an operation that waits for a value; `infinity` if there is none. */
  #urgencyOf(value: number, { configuration, refusedBy }: Choices): number {
    return Math.min(this.#wantedBy[value] ?? infinity, value === configuration.state ? infinity : refusedBy)
  }

  #addSwaps(choices: Choices, moves: Move[]): void {
    const { configuration, swaps, pendingSwaps } = choices
    for (const operation of swaps.values()) {
      if (!this.#canBeMet(configuration.state, configuration, operation, operation.puts)) continue
      const wantedBy = Math.min(operation.return, this.#urgencyOf(operation.puts, choices))
      moves.push({ operation, isHidden: false, wantedBy })
    }
    for (const operation of pendingSwaps) if (!swaps.has(operation.puts)) this.#addIfWanted(operation, choices, moves)
  }

  #addWrites(choices: Choices, moves: Move[]): void {
    const { configuration, due, writes, refusedBy } = choices
    const { values, pending } = this.#history
    for (const operation of writes.values()) this.#addIfWanted(operation, choices, moves)
    const classes =
      refusedBy < infinity ? pending : this.#wanted.flatMap((value) => values[value]?.pendingSources ?? [])
    for (const each of classes) {
      const operation = each.meets === none && !writes.has(each.puts) ? nextOf(each, configuration, due) : undefined
      if (operation !== undefined) this.#addIfWanted(operation, choices, moves)
    }
  }

  #addIfWanted(operation: SearchedOperation, choices: Choices, moves: Move[]): void {
    const { configuration, canLeave } = choices
    const wantedBy = this.#urgencyOf(operation.puts, choices)
    if (wantedBy === infinity || !(canLeave || operation.puts === configuration.state)) return
    moves.push({ operation, isHidden: false, wantedBy })
  }

  /** Rule 3: the due write must now be hidden or become visible. */
  #addDueWrite(choices: Choices, moves: Move[]): void {
    const { configuration, due, hasUnhideable, canLeave } = choices
    const isThere = due.puts === configuration.state
    const isHideable = due.number < configuration.hideable && !isThere
    if (isHideable && this.#canBeMet(due.puts, configuration, due, configuration.state)) {
      moves.push({ operation: due, isHidden: true, wantedBy: secondToLast })
    }
    if (this.#urgencyOf(due.puts, choices) < infinity || !(canLeave || isThere)) return
    if (isHideable && !hasUnhideable && !this.#mayBeWanted(due, configuration)) return
    moves.push({ operation: due, isHidden: false, wantedBy: due.return })
  }

  /** Whether an operation that is called later may need this write, for its value or to replace the present one. */
  #mayBeWanted({ puts, return: end }: SearchedOperation, { called, state }: Configuration): boolean {
    const { values } = this.#history
    const { observers = [], pendingSwaps = [] } = values[puts] ?? {}
    const hasObserver = (observers.at(-1)?.number ?? none) >= called || pendingSwaps.length > 0
    return hasObserver || (values[state]?.lastRefusal ?? none) > end
  }

  /**
   * Rule 6: whether all operations that must still observe `value` can do so after `spent` took effect and the present
   * value is `state`. For this, an operation must remain that writes `value` and is called before the first of them
   * returns. If it is a compare-and-set, the value that it expects must be possible, too.
   */
  #canBeMet(value: number, configuration: Configuration, spent: SearchedOperation | undefined, state: number): boolean {
    const { values, byReturn } = this.#history
    const { called, used } = configuration
    const { observers = [], earliestReturn = [] } = values[value] ?? {}
    let by = earliestReturn[firstFrom(observers, called)] ?? infinity
    for (const each of configuration.open) if (each.meets === value && each !== spent) by = Math.min(by, each.return)
    if (by > (byReturn.at(-1)?.return ?? none)) return true
    const needed = [value]
    const isThere = (expected: number) => {
      if (expected === none || expected === state) return true
      if (!needed.includes(expected)) needed.push(expected)
      return false
    }
    for (const each of needed) {
      const { sources = [], pendingSources = [] } = values[each] ?? {}
      for (const operation of configuration.open) {
        if (operation.puts === each && operation !== spent && isThere(operation.meets)) return true
      }
      for (let i = firstFrom(sources, called); (sources[i]?.call ?? infinity) < by; i++) {
        if (isThere(sources[i]?.meets ?? none)) return true
      }
      for (const { members, index, meets } of pendingSources) {
        if ((members[used[index] ?? 0]?.call ?? infinity) < by && isThere(meets)) return true
      }
    }
    this.impassable = Math.max(this.impassable, by)
    return false
  }
}

/** Rule 5: returns the first unused operation of a class, if it was called before the due return. */
function nextOf({ members, index }: PendingClass, { used }: Configuration, due: SearchedOperation) {
  const next = members[used[index] ?? 0]
  return next !== undefined && next.call < due.return ? next : undefined
}

/** Rule 5: of equal operations, only the first to return is tried. */
function keepFirstToReturn(byValue: Map<number, SearchedOperation>, operation: SearchedOperation): void {
  const known = byValue.get(operation.puts)
  if (known === undefined || operation.return < known.return) byValue.set(operation.puts, operation)
}
