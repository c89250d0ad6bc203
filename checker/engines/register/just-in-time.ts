/**
 * Proves one key valid while its calls and returns go by, and keeps only its open operations. This is the just-in-time
 * linearization of Lowe 2017, "Testing for linearizability". It suits a key on which few operations overlap.
 *
 * A configuration is a state, and the open operations that have already taken effect. At a return, each configuration is
 * extended by open operations until the returning one has taken effect.
 *
 * Each configuration is thus the end of an order that the model has accepted step by step, in which every operation took
 * effect between its call and its return. If one is left after the last return, the key is valid. The converse does not
 * hold, because this engine skips some orders and limits its work. So it never says that a key is illegal.
 */
import type { KvModel, KvState, KvValue } from '../../base/history/kv-operations.ts'
import type { RecordedOperation } from '../../base/history/pairs.ts'
import { isPending } from '../../base/operation.ts'
import { precedesInClient } from '../check/ties.ts'
import { requiredValue, writtenValue } from './kv-facts.ts'

interface Configuration {
  readonly state: KvState
  /** Has a bit for each open operation that has taken effect. */
  placed: number
}

/** If an operation needs more steps than this on average, the register search is faster. */
const stepsEach = 12
/** The most steps that can be saved up for a burst of operations. */
const maxSteps = 2000
const maxOpen = 16

export class JustInTime {
  readonly #model: KvModel
  readonly #open: RecordedOperation[] = []
  /** The last pending change to each value. It joins the open operations once one of them needs that value. */
  #dormant: Map<KvValue | undefined, RecordedOperation> | undefined
  #configurations: readonly Configuration[]
  #stepsLeft = maxSteps / 10

  constructor(model: KvModel) {
    this.#model = model
    this.#configurations = [{ state: model.init(), placed: 0 }]
  }

  /** Whether the operations so far have a linearization. Once this is false, it stays false. */
  get isProven(): boolean {
    return this.#configurations.length > 0
  }

  giveUp(): void {
    this.#configurations = []
  }

  call(operation: RecordedOperation): void {
    if (!isPending(operation)) return this.#addOpen(operation)
    const value = writtenValue(operation)
    if (value === undefined) return
    this.#dormant ??= new Map()
    this.#dormant.set(value, operation)
    for (const each of this.#open) this.#wake(requiredValue(each))
  }

  /** The open operation of this process returns. */
  return(process: number): void {
    const open = this.#open
    this.#stepsLeft = Math.min(maxSteps, this.#stepsLeft + stepsEach)
    const only = this.#configurations[0]
    // Most operations overlap no other one.
    if (open.length === 1 && this.#configurations.length === 1 && only?.placed === 0) {
      const { input, output } = open.pop() as RecordedOperation
      const state = this.#model.step(only.state, input, output)[0]
      if (state !== only.state) this.#configurations = state === undefined ? [] : [{ state, placed: 0 }]
    } else this.#advance(process)
  }

  #addOpen(operation: RecordedOperation): void {
    if (this.#open.push(operation) > maxOpen) this.giveUp()
    else if (this.#dormant?.size) this.#wake(requiredValue(operation))
  }

  #wake(value: KvValue | undefined): void {
    const writer = this.#dormant?.get(value)
    if (writer === undefined) return
    this.#dormant?.delete(value)
    this.#addOpen(writer)
  }

  #advance(process: number): void {
    const due = 1 << this.#open.findIndex((each) => each.process === process)
    const next: Configuration[] = []
    for (const each of this.#configurations) this.#extend(each, due, next)
    if (this.#stepsLeft < 0) return this.giveUp()
    const everywhere = next.reduce((common, { placed }) => common & placed, -1)
    for (let place = this.#open.length - 1; place >= 0; place--) {
      const bit = 1 << place
      if (bit !== due && !(everywhere & bit && isPending(this.#open[place] as RecordedOperation))) continue
      this.#open.splice(place, 1)
      for (const each of next) each.placed = withoutBit(each.placed, bit)
    }
    this.#configurations = next
  }

  /** Adds the configurations that follow from this one, and in which the operation with the bit `due` has taken effect. */
  #extend({ state, placed: before }: Configuration, due: number, next: Configuration[]): void {
    let placed = before
    let changes = 0
    // An operation that changes nothing takes effect as soon as it can.
    for (let place = 0; place < this.#open.length; place++) {
      const { input, output } = this.#open[place] as RecordedOperation
      if (!this.#model.readOnly?.(input, output)) changes |= 1 << place
      else if (this.#step(state, placed, place) !== undefined) placed |= 1 << place
    }
    if (placed & due) {
      if (!next.some((each) => each.placed === placed && each.state.value === state.value)) next.push({ state, placed })
      return
    }
    for (let place = 0; place < this.#open.length; place++) {
      const after = changes & (1 << place) ? this.#step(state, placed, place) : undefined
      if (after !== undefined) this.#extend({ state: after, placed: placed | (1 << place) }, due, next)
    }
  }

  /** The state after an open operation; `undefined` if that cannot take effect now. */
  #step(state: KvState, placed: number, place: number): KvState | undefined {
    if (placed & (1 << place) || --this.#stepsLeft < 0) return undefined
    const operation = this.#open[place] as RecordedOperation
    for (let other = 0; other < this.#open.length; other++) {
      if (!(placed & (1 << other)) && precedesInClient(this.#open[other] as RecordedOperation, operation))
        return undefined
    }
    return this.#model.step(state, operation.input, operation.output)[0]
  }
}

/** The higher bits move down, as the later items of a list do when one is removed. */
function withoutBit(bits: number, bit: number): number {
  return (bits & (bit - 1)) | ((bits >> 1) & -bit)
}
