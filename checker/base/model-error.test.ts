/** Errors in a model are reported with the function, the operation and the cause. */
import { expect, test } from 'vitest'
import { check } from '../engines/check/check.ts'
import type { Model } from './model.ts'
import { ModelError, wrapModelErrors } from './model-error.ts'
import type { Operation } from './operation.ts'

type Counter = Model<number, string, number>

const counter: Counter = {
  init: () => 0,
  step: (count, input, output) =>
    input === 'add' ? [count + 1] : output === undefined || output === count ? [count] : [],
}
const history: readonly Operation<string, number>[] = [
  { id: 4, process: 0, input: 'add', output: 0, call: 0, return: 1 },
  { id: 7, process: 1, input: 'get', output: 1, call: 2, return: 3 },
]
const cause = new RangeError('boom')
const boom = () => {
  throw cause
}

function errorOf(model: Counter): unknown {
  try {
    check(model, history)
  } catch (error) {
    return error
  }
  return undefined
}

const onGet = <T>(otherwise: T) => {
  return (input: string) => (input === 'get' ? boom() : otherwise)
}

const mistakes: readonly [name: string, change: Partial<Counter>, message: string, operation: number | undefined][] = [
  ['init', { init: boom }, "the model's init threw RangeError: boom", undefined],
  [
    'step',
    { step: (count, input) => onGet([count])(input) },
    `the model's step on operation 7 (input "get", output 1) threw RangeError: boom`,
    7,
  ],
  ['key', { key: onGet('k') }, `the model's key on operation 7 (input "get", output 1) threw RangeError: boom`, 7],
  ['readOnly', { readOnly: onGet(false) }, `the model's readOnly on operation 7 (`, 7],
  ['scope', { scope: onGet('s') }, `the model's scope on operation 7 (`, 7],
  ['partition', { partition: boom }, "the model's partition threw RangeError: boom", undefined],
  ['simplify', { simplify: boom }, "the model's simplify threw RangeError: boom", undefined],
  ['hash', { hash: boom, equal: Object.is }, "the model's hash threw RangeError: boom", undefined],
]

test.each(mistakes)('a model whose %s throws causes a ModelError', (name, change, message, operation) => {
  const error = errorOf({ ...counter, ...change })
  expect(error).toBeInstanceOf(ModelError)
  expect(error).toMatchObject({ function: name, operation, cause })
  expect(String(error)).toContain(message)
})

test('the error for a step that returns no list shows what it returned', () => {
  const wrong = (given: unknown) => errorOf({ ...counter, step: () => given as number[] })
  const expected = 'expected a list of the possible next states'
  expect(String(wrong(undefined))).toContain(
    `the model's step on operation 4 (input "add", output 0) returned undefined; ${expected}`,
  )
  expect(String(wrong(''))).toContain(`returned ""; ${expected}`)
  expect(String(wrong(true))).toContain(`returned true; ${expected}`)
  expect(String(wrong(Promise.resolve([1])))).toContain(`returned a promise; ${expected}`)
})

test('a model may be frozen, or an instance of a class with private fields', () => {
  class Own implements Counter {
    readonly #start = 0
    init(): number {
      return this.#start
    }
    step(count: number, input: string): readonly number[] {
      return this.#start === 0 ? onGet([count])(input) : []
    }
  }
  expect(errorOf(Object.freeze({ ...counter, step: boom }))).toMatchObject({ function: 'step', operation: 4, cause })
  expect(errorOf(new Own())).toMatchObject({ function: 'step', operation: 7, cause })
})

test('errors of other code stay unchanged, and a run without errors uses the model itself', () => {
  const other = new Error('not the model')
  const run = () =>
    wrapModelErrors(counter, history, () => {
      throw other
    })
  expect(run).toThrow(other)
  expect(wrapModelErrors(counter, history, (model) => model)).toBe(counter)
})

test('long inputs are shortened in the message', () => {
  const long = [{ id: 0, process: 0, input: 'x'.repeat(1000), output: 1n, call: 0, return: 1 }]
  expect(() => check({ init: () => 0, step: boom }, long)).toThrow(
    /^the model's step on operation 0 \(input "x{199}…, output 1\) threw RangeError: boom$/,
  )
})

test('equal and hash are called as methods of the model', () => {
  class Coin implements Counter {
    readonly #sides = 2
    init(): number {
      return 0
    }
    step(count: number): readonly number[] {
      return [count + 1, count + 2]
    }
    equal(a: number, b: number): boolean {
      return a % this.#sides === b % this.#sides
    }
    hash(count: number): number {
      return count % this.#sides
    }
  }
  expect(check(new Coin(), history).verdict).toBe('valid')
})

function modifying<S>(init: () => S, modify: (state: S) => unknown): Model<S, string, number> {
  return {
    init,
    step(state) {
      modify(state)
      return [state]
    },
  }
}

test('a step that modifies its state gets an error, not a verdict', () => {
  const message = `the model's step modifies the given state for "add"`
  const list = modifying(
    (): number[] => [],
    (items) => items.push(1),
  )
  const map = modifying(
    () => new Map([['a', 0]]),
    (entries) => entries.set('a', 1),
  )
  expect(() => check(list, history)).toThrow(message)
  expect(() => check(map, history)).toThrow(message)
})

test('the error for a wrong readOnly shows a bigint, and explains why a copy is a change', () => {
  const readOnly = () => true
  expect(() => check({ init: () => 5n, step: (sum) => [sum + 1n], readOnly }, history)).toThrow(/changes the state 5$/)
  const copying = { init: () => new Set(), step: (items: Set<unknown>) => [new Set(items)], readOnly }
  expect(() => check(copying, history)).toThrow('unless the model has equal')
})
