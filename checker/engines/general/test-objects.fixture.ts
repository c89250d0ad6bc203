/**
 * Several small objects, random histories of them, and a simple search to compare the general search with. Some
 * histories are illegal because their outputs were changed. Some operations never return.
 */

import type { KvState } from '../../base/history/kv-operations.ts'
import type { Model } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import { casRegister, type KvInput, type KvModel, type KvOutput } from '../../models/index.ts'
import type { Chance } from '../../tests/chances.fixture.ts'
import { type TxnInput, type TxnOutput, type TxnPart, type TxnState, transactions } from '../transactions/model.ts'

export interface TestObject<S, I, O> {
  readonly model: Model<S, I, O>
  readonly input: (below: Chance) => I
  /** The output of an operation that led from `before` to `after`. If `isDamaged`, it may be a wrong one. */
  readonly answer: (input: I, before: S, after: S, isDamaged: boolean, below: Chance) => O
}

export interface Shape {
  /** The maximum number of operations. */
  readonly most: number
  /** Calls are at times from 0 to this. */
  readonly span: number
}

/** A random history. Each operation takes effect at a random time in its interval. About a fifth never return. */
export function randomHistory<S, I, O>(
  { model, input, answer }: TestObject<S, I, O>,
  below: Chance,
  { most, span }: Shape,
): Operation<I, O>[] {
  const damages = below(3) > 0
  const drafts = Array.from({ length: 1 + below(most) }, (_, id) => {
    const call = below(span)
    const length = below(8)
    return { id, call, length, moment: call + (below(8) * length) / 7, isOpen: below(5) === 0, input: input(below) }
  })
  let state = model.init()
  const operations: Operation<I, O>[] = []
  for (const draft of drafts.toSorted((a, b) => a.moment - b.moment || a.id - b.id)) {
    const { id, call, length, isOpen } = draft
    const before = state
    const successors = model.step(before, draft.input, undefined)
    if (!isOpen || below(3) > 0) state = successors[below(successors.length)] ?? before
    const output = isOpen ? undefined : answer(draft.input, before, state, damages && below(3) === 0, below)
    const end = isOpen ? Number.POSITIVE_INFINITY : call + length
    operations.push({ id, process: id, input: draft.input, output, call, return: end })
  }
  return operations.sort((a, b) => a.id - b.id)
}

/**
 * Whether the model accepts some order that respects the times, with all completed and any of the pending operations.
 */
export function isLegal<S, I, O>(model: Model<S, I, O>, operations: readonly Operation<I, O>[]): boolean {
  const failed = new Set<string>()
  const extend = (state: S, rest: readonly Operation<I, O>[]): boolean => {
    if (rest.every(isPending)) return true
    const name = `${JSON.stringify(state)} ${rest.map(({ id }) => id)}`
    if (failed.has(name)) return false
    const barrier = Math.min(...rest.map((each) => each.return))
    for (const operation of rest) {
      if (operation.call > barrier) continue
      const others = rest.filter((each) => each !== operation)
      for (const next of model.step(state, operation.input, operation.output)) {
        if (extend(next, others)) return true
      }
    }
    failed.add(name)
    return false
  }
  return extend(model.init(), operations)
}

/** The time of the first return that no order passes; `undefined` if the operations are legal. */
export function firstStuck<S, I, O>(model: Model<S, I, O>, operations: readonly Operation<I, O>[]): number | undefined {
  if (isLegal(model, operations)) return undefined
  const ends = operations.filter((each) => !isPending(each)).map((each) => each.return)
  return ends
    .sort((a, b) => a - b)
    .find((end) => {
      const called = operations.filter(({ call }) => call <= end)
      return !isLegal(
        model,
        called.map((each) => (each.return <= end ? each : { ...each, return: Number.POSITIVE_INFINITY })),
      )
    })
}

function pick<T>(below: Chance, items: readonly [T, ...T[]]): T {
  return items[below(items.length)] ?? items[0]
}

const registerInput = (below: Chance): KvInput =>
  pick<KvInput>(below, [
    { f: 'read' },
    { f: 'read' },
    { f: 'write', value: below(3) },
    { f: 'cas', value: [below(3), below(3)] },
    { f: 'delete' },
  ])

function kvAnswer(input: KvInput, before: KvState, after: KvState, isDamaged: boolean, below: Chance): KvOutput {
  if (input.f === 'read') return { value: isDamaged ? pick(below, [0, 1, null, 'a', 'ab']) : after.value }
  if (input.f !== 'cas') return {}
  return { swapped: (before.value === input.value[0]) !== isDamaged }
}

/** A register with only three values and compare-and-set, so many operations are equal or have several sources. */
export const registerObject: TestObject<KvState, KvInput, KvOutput> = {
  model: unversioned(casRegister),
  input: registerInput,
  answer: kvAnswer,
}

/** The same register without hints, so that the search does not know which operations are read-only. */
export const plainRegisterObject: TestObject<KvState, KvInput, KvOutput> = {
  ...registerObject,
  model: { init: registerObject.model.init, step: registerObject.model.step },
}

/** Removes the versions from the states. No output shows them here, and without them many more states are equal. */
function unversioned(model: KvModel): KvModel {
  return {
    ...model,
    step: (state, input, output) => model.step(state, input, output).map(({ value }) => ({ value, version: 0 })),
  }
}

type TxnSubject = TestObject<TxnState, TxnInput, TxnOutput>

function txnSubject(parts: (below: Chance) => readonly TxnPart[]): TxnSubject {
  return {
    model: transactions,
    input: (below) => ({ parts: parts(below) }),
    answer(input, before, _after, isDamaged, below) {
      let state = before
      return input.parts.map((part) => {
        if (part.f === 'r') return isDamaged ? pick(below, [null, 'a', ['a'], ['a', 'b']]) : (state[part.key] ?? null)
        const [next = state] = transactions.step(state, { parts: [part] }, undefined)
        state = next
        return undefined
      })
    },
  }
}

const textPart = (below: Chance): TxnPart => {
  const key = pick(below, ['x', 'x', 'y', 'z'])
  const value = pick(below, ['a', 'b'])
  return pick<TxnPart>(below, [
    { f: 'r', key },
    { f: 'r', key },
    { f: 'append', key, value },
    { f: 'append', key, value },
    { f: 'append', key, value },
    { f: 'w', key, value },
  ])
}

/** Lists under three keys. Some transactions connect several keys, which tests scopes. */
export const listsSubject = txnSubject((below) =>
  Array.from({ length: below(100) < 15 ? 1 + below(3) : 1 }, () => textPart(below)),
)
export const separateListsSubject = txnSubject((below) => [textPart(below)])

/** A row of registers and transactions over two neighbours, so that distant operations are connected by others. */
export const rowObject = txnSubject((below) => {
  const at = below(4)
  const read = { f: 'r', key: `k${at}` } as const
  const write = (key: string) => ({ f: 'w', key, value: 1 + below(2) }) as const
  return below(3) === 0 ? [pick<TxnPart>(below, [read, write(read.key)])] : [read, write(`k${at + 1}`)]
})

export interface TextInput {
  readonly f: 'read' | 'append' | 'write'
  readonly value: string
}

/** A string without hints. Its few values repeat and overlap, so the guesses of `reads.ts` are often wrong. */
export const textObject: TestObject<string, TextInput, string> = {
  model: {
    init: () => '',
    step(state, { f, value }, output) {
      if (f === 'read') return output === undefined || output === state ? [state] : []
      return [f === 'write' ? value : state + value]
    },
  },
  input(below) {
    const f = pick(below, ['read', 'read', 'read', 'append', 'append', 'append', 'append', 'write'] as const)
    return { f, value: f === 'read' ? '' : pick(below, ['a', 'b', 'ab', '']) }
  },
  answer({ f, value }, _before, after, isDamaged, below) {
    if (f !== 'read') return value
    return isDamaged ? pick(below, [after.slice(1), `${after}a`]) : after
  },
}

/** The same with the newest value first. */
export const mirroredTextObject: typeof textObject = {
  ...textObject,
  model: {
    init: () => '',
    step: (state, input, output) =>
      input.f === 'append' ? [input.value + state] : textObject.model.step(state, input, output),
  },
}

type Items = { readonly items: readonly number[] }

/** A stack without hints that can be read as a whole. A number as input is pushed. */
export const stackObject: TestObject<Items, number | 'pop' | 'read', Items> = {
  model: {
    init: () => ({ items: [] }),
    step(state, input, output) {
      if (input === 'read') return output === undefined || `${output.items}` === `${state.items}` ? [state] : []
      return [{ items: input === 'pop' ? state.items.slice(0, -1) : [...state.items, input] }]
    },
  },
  input: (below) => pick(below, ['read', 'read', 'pop', 0, 1, 1]),
  answer(input, _before, after, isDamaged) {
    if (input !== 'read') return { items: [] }
    return isDamaged ? { items: [...after.items.slice(1), 0] } : after
  },
}

export type TossInput = 'toss' | 'look' | 'half' | 'step'

/**
 * A nondeterministic object with the states 0 to 5. `toss` leads to any of three states, `look` shows the state, and
 * `half` shows whether it is odd. `step` leads to the next state without an output; it is not possible from the last.
 */
const toss: Model<number, TossInput, number> = {
  init: () => 0,
  step(state, input, output) {
    switch (input) {
      case 'toss':
        return [state, (state + 1) % 6, (state + 3) % 6]
      case 'look':
        return output === undefined || output === state ? [state] : []
      case 'half':
        return output === undefined || output === state % 2 ? [state] : []
      case 'step':
        return state === 5 ? [] : [state + 1]
      default:
        return input satisfies never
    }
  },
  readOnly: (input) => input === 'look' || input === 'half',
}

export const tossObject: TestObject<number, TossInput, number> = {
  model: toss,
  input: (below) => pick(below, ['toss', 'toss', 'look', 'half', 'half', 'step']),
  answer(input, _before, after, isDamaged, below) {
    if (input === 'look') return isDamaged ? below(6) : after
    if (input === 'half') return (isDamaged ? below(6) : after) % 2
    return 0
  },
}
