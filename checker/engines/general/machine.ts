/**
 * Turns a model into a state machine over small integers, and caches its latest steps. If a step of a nondeterministic
 * model leads to several states, the search continues from the set of these states (the power set construction), so it
 * does not branch over them. Operations with equal input and output have the same class. Equal sets have the same
 * number: an even one for a single state, an odd one for several.
 */

import { hashOfData, isSameData, mixed } from '../../base/data/plain-data.ts'
import type { Model, StepContext } from '../../base/model.ts'
import { ModelError, textOf } from '../../base/model-error.ts'
import type { Operation } from '../../base/operation.ts'
import { Numbering } from './hash-index.ts'

/** The result of `successor` if the state does not accept the operation. */
export const refused = -1

interface OperationClass<I, O> {
  readonly input: I
  readonly output: O | undefined
}

/** The approximate memory of a state. */
const bytesPerState = 400
/** The cache of steps grows up to this many slots. A larger one no longer fits into the cache of the processor. */
const maxSlots = 1 << 14
/** The number of steps that are tested for modifying their argument. Testing all would slow down the search. */
const testedSteps = 16

export class Machine<S, I, O> {
  readonly initial: number
  readonly #model: Model<S, I, O>
  readonly #context: StepContext | undefined
  readonly #states: Numbering<S>
  /** Sets of several states, as sorted lists of their numbers. */
  readonly #sets = new Numbering<readonly number[]>(isSameData)
  readonly #classes = new Numbering<OperationClass<I, O>>(isSameClass)
  readonly #isReadOnly: boolean[] = []
  readonly #hasChanged: boolean[] = []
  /** Three words for each slot: a set, a class and their successor. A new step replaces the one in its slot. */
  #steps = new Int32Array(3 * 64).fill(refused)
  #slots = 64
  #misses = 0
  /** Whether the steps were examined for the shape `[ok, state]`. */
  #hasTestedShape = false

  constructor(model: Model<S, I, O>, context: StepContext | undefined) {
    this.#model = model
    this.#context = context
    this.#states = new Numbering<S>(model.equal?.bind(model) ?? isSameData)
    this.initial = 2 * this.#numberOf(model.init())
  }

  get bytes(): number {
    return (this.#states.values.length + this.#sets.values.length) * bytesPerState
  }

  classOf({ input, output }: Operation<I, O>): number {
    const number = this.#classes.numberOf({ input, output }, mixed(hashOfData(input), hashOfData(output)))
    if (number === this.#isReadOnly.length) {
      this.#isReadOnly.push(this.#model.readOnly?.(input, output) ?? false)
      this.#hasChanged.push(false)
    }
    return number
  }

  isReadOnly(operationClass: number): boolean {
    return this.#isReadOnly[operationClass] === true
  }

  /** Whether a step of this class has changed a state so far. */
  hasChanged(operationClass: number): boolean {
    return this.#hasChanged[operationClass] === true
  }

  /** Whether the model says that neither these states nor any later ones accept an operation of this class. */
  isLost(set: number, operationClass: number): boolean {
    const model = this.#model
    if (model.lost === undefined) return false
    if (this.successor(set, operationClass) !== refused) return false
    const { input, output } = this.#classAt(operationClass)
    return this.#membersOf(set).every((state) => model.lost?.(this.#states.values[state] as S, input, output) === true)
  }

  /** One of the states of a set. */
  stateIn(set: number): S {
    return this.#states.values[(set & 1) === 0 ? set >> 1 : (this.#membersOf(set)[0] ?? 0)] as S
  }

  /** The set of states after an operation of this class; `refused` if it is empty. */
  successor(set: number, operationClass: number): number {
    const steps = this.#steps
    const at = 3 * (mixed(set, operationClass) & (this.#slots - 1))
    if (steps[at] === set && steps[at + 1] === operationClass) return steps[at + 2] ?? refused
    const found = (set & 1) === 0 ? this.#stepOfOne(set, operationClass) : this.#stepOfSeveral(set, operationClass)
    steps[at] = set
    steps[at + 1] = operationClass
    steps[at + 2] = found
    if (++this.#misses === this.#slots && this.#slots < maxSlots) {
      this.#slots *= 4
      this.#steps = new Int32Array(3 * this.#slots).fill(refused)
    }
    return found
  }

  #stepOfOne(set: number, operationClass: number): number {
    const state = this.#states.values[set >> 1] as S
    const { input, output } = this.#classAt(operationClass)
    const contents = this.#misses < testedSteps ? this.#hashOfContents(state) : undefined
    const next = this.#model.step(state, input, output, this.#context)
    if (contents !== undefined && contents !== this.#hashOfContents(state)) {
      throw new Error(`the model's step modifies the given state for ${textOf(input)}; it must return a changed copy`)
    }
    // `wrapModelErrors` then reports what the step returned.
    if (typeof next === 'string') throw new TypeError("the model's step returned a string")
    if (next.length === 0) return refused
    if (!this.#hasTestedShape && isPairWithBoolean(next)) this.#testShape(state)
    if (next.length === 1 && next[0] === state) return set
    const found =
      next.length === 1 ? 2 * this.#numberOf(next[0] as S) : this.#setOf(next.map((each) => this.#numberOf(each)))
    if (found === set) return set
    this.#hasChanged[operationClass] = true
    if (!this.isReadOnly(operationClass) || this.#context?.expired() === true) return found
    const mayBeCopy = this.#model.equal === undefined && textOf(next[0]) === textOf(state)
    const advice = mayBeCopy
      ? '; a copy of a Map, a Set or an instance of a class is a change, unless the model has equal'
      : ''
    throw new Error(
      `the model's readOnly is true for ${textOf(input)}, but its step changes the state ${textOf(state)}${advice}`,
    )
  }

  /**
   * Porcupine's `Step` returns `[ok, state]`. As two possible states, that would accept every history. A boolean may also
   * be a real state, but then some operation of the history returns another shape, as a read does.
   */
  #testShape(state: S): void {
    this.#hasTestedShape = true
    const results = ({ input, output }: OperationClass<I, O>) => this.#model.step(state, input, output, this.#context)
    if (!shapes.some((hasShape) => this.#classes.values.every((each) => hasShape(results(each))))) return
    throw new ModelError(
      "the model's step seems to return [ok, state]; expected a list of the possible next states, " +
        'such as ok ? [state] : []',
      { function: 'step' },
    )
  }

  #stepOfSeveral(set: number, operationClass: number): number {
    const next = this.#membersOf(set).flatMap((state) => this.#membersOf(this.successor(2 * state, operationClass)))
    return this.#setOf(next)
  }

  #membersOf(set: number): readonly number[] {
    if (set === refused) return []
    return (set & 1) === 0 ? [set >> 1] : (this.#sets.values[set >> 1] ?? [])
  }

  /** The numbers of the states may be in any order and repeat. */
  #setOf(states: readonly number[]): number {
    const distinct = [...new Set(states)].sort((a, b) => a - b)
    const [first] = distinct
    if (first === undefined) return refused
    return distinct.length === 1 ? 2 * first : 2 * this.#sets.numberOf(distinct, hashOfData(distinct)) + 1
  }

  #numberOf(state: S): number {
    return this.#states.numberOf(state, hashOfState(this.#model, state))
  }

  #hashOfContents(state: S): number {
    return state instanceof Map || state instanceof Set ? hashOfData([...state]) : hashOfState(this.#model, state)
  }

  #classAt(operationClass: number): OperationClass<I, O> {
    const known = this.#classes.values[operationClass]
    if (known === undefined) throw new RangeError(`no class ${operationClass}`)
    return known
  }
}

/** A 32-bit integer that is equal for states that are the same by the model. */
export function hashOfState<S, I, O>(model: Model<S, I, O>, state: S): number {
  return hashOfData(model.equal === undefined ? state : model.hash?.(state))
}

/** `[ok, state]`, where a refusal may lack the state, and `[state, ok]`. */
const shapes: readonly ((next: readonly unknown[]) => boolean)[] = [
  (next) => (next.length === 2 && typeof next[0] === 'boolean') || (next.length === 1 && next[0] === false),
  (next) => next.length === 2 && typeof next[1] === 'boolean',
]

/** Both values of a boolean state do not count, because they are the usual result of a nondeterministic step. */
function isPairWithBoolean(next: readonly unknown[]): boolean {
  if (next.length !== 2) return false
  const [first, second] = next
  return typeof first === 'boolean' ? second !== !first : typeof second === 'boolean'
}

function isSameClass(a: OperationClass<unknown, unknown>, b: OperationClass<unknown, unknown>): boolean {
  return isSameData(a.input, b.input) && isSameData(a.output, b.output)
}
