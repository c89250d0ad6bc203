/** Compares the general search with a simple search, and tests its limits. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { replay } from '../check/replay.ts'
import { historyOf, orderOf } from './configuration.ts'
import { Search, type SearchOptions, search } from './search.ts'
import {
  firstStuck,
  isLegal,
  listsSubject,
  mirroredTextObject,
  plainRegisterObject,
  randomHistory,
  registerObject,
  rowObject,
  separateListsSubject,
  stackObject,
  type TestObject,
  textObject,
  tossObject,
} from './test-objects.fixture.ts'
import { Walk } from './walk.ts'

const unlimited: SearchOptions = { budget: Number.POSITIVE_INFINITY, isOver: () => false }
const variants = { 'the search': unlimited, 'the search with a tiny cache': { ...unlimited, maxBytes: 1 } }
// biome-ignore lint/suspicious/noExplicitAny: testObjects differ in all their types, and each is only used with itself.
const testObjects: Record<string, TestObject<any, any, any>> = {
  'a register': registerObject,
  'a register without hints': plainRegisterObject,
  'lists and transactions': listsSubject,
  'lists of separate keys': separateListsSubject,
  'a row of registers': rowObject,
  'a string with appends': textObject,
  'a string that grows at its start': mirroredTextObject,
  'a stack': stackObject,
  'a nondeterministic object': tossObject,
}

describe.each(Object.entries(testObjects))('the search over %s', (_, testObject) => {
  const { model } = testObject

  test('agrees with a simple search that branches over every state', () => {
    const below = chances(1)
    const seen = { valid: 0, illegal: 0 }
    for (let round = 0; round < caseCount(1000); round++) {
      const operations = randomHistory(testObject, below, { most: 8, span: 12 })
      const expected = isLegal(model, operations) ? 'valid' : 'illegal'
      seen[expected]++
      for (const [name, options] of Object.entries(variants)) {
        const { verdict, order } = search(model, operations, options)
        expect(verdict, `${name}, round ${round}`).toBe(expected)
        const placed = order.map((index) => operations[index]!)
        expect(replay(model, placed, verdict === 'valid' ? operations : [])).toBeUndefined()
      }
    }
    expect(Math.min(seen.valid, seen.illegal)).toBeGreaterThan(caseCount(50))
  })

  test('agrees with a simple search on histories of up to 25 operations', () => {
    const below = chances(2)
    const seen = { valid: 0, illegal: 0 }
    for (let round = 0; round < caseCount(300); round++) {
      const operations = randomHistory(testObject, below, { most: 25, span: 50 })
      const expected = isLegal(model, operations) ? 'valid' : 'illegal'
      seen[expected]++
      expect(search(model, operations, unlimited).verdict, `round ${round}`).toBe(expected)
      // Short histories end before the depth-first walk gets a turn, and before the agenda is full.
      for (const [strategy, maxBytes] of [
        ['depth first', 2 ** 20],
        ['likely first', 4000],
      ] as const) {
        const walk = new Walk(historyOf(model, operations, undefined), strategy, maxBytes)
        expect(walk.run(1e9, 1e9), `${strategy}, round ${round}`).toBe(expected)
        const placed = orderOf(walk.farthest).map((index) => operations[index]!)
        expect(replay(model, placed, expected === 'valid' ? operations : [])).toBeUndefined()
      }
    }
    expect(Math.min(seen.valid, seen.illegal)).toBeGreaterThan(caseCount(50))
  })

  test('a search that is continued after each configuration reaches the same verdict', () => {
    const below = chances(4)
    for (let round = 0; round < caseCount(200); round++) {
      const operations = randomHistory(testObject, below, { most: 12, span: 20 })
      const paused = new Search(model, operations, {})
      let result = paused.run({ ...unlimited, budget: 0 })
      for (let turn = 0; result.verdict === 'unknown' && turn < 1e5; turn++)
        result = paused.run({ ...unlimited, budget: 1 })
      const { verdict, stuck } = search(model, operations, unlimited)
      expect(result).toMatchObject({ verdict, stuck })
    }
  })

  test('names the first return that no order passes, with an order up to that return', () => {
    const below = chances(3)
    let named = 0
    for (let round = 0; round < caseCount(1200); round++) {
      const operations = randomHistory(testObject, below, { most: 10, span: [8, 20][round % 2]! })
      const end = firstStuck(model, operations)
      for (const [name, options] of Object.entries(variants)) {
        const { stuck, order } = search(model, operations, options)
        if (end === undefined) expect(stuck).toBeUndefined()
        if (stuck === undefined) continue
        named++
        expect(operations[stuck]?.return, `${name}, round ${round}`).toBe(end)
        const placed = new Set(order.map((index) => operations[index]!))
        expect(operations.filter((each) => each.return < end! && !placed.has(each))).toEqual([])
      }
    }
    expect(named).toBeGreaterThan(caseCount(200))
  })
})

/** A counter. The output of an operation is the count before it. */
const counter: Model<number, string, number> = {
  init: () => 0,
  step: (state, _input, output) => (output === undefined || output === state ? [state + 1] : []),
}
const count = (id: number, output: number | undefined, call: number, end: number): Operation<string, number> => ({
  id,
  process: id,
  input: 'count',
  output,
  call,
  return: end,
})
const counts = (most: number) => Array.from({ length: most }, (_, i) => count(i, most - 1 - i, 0, 1))

test('a search inside a model step does not disturb the search that called the step', () => {
  const below = chances(5)
  const inner = randomHistory(registerObject, below, { most: 20, span: 20 })
  const expected = search(registerObject.model, inner, unlimited)
  let nested = 0
  for (let round = 0; round < 100; round++) {
    const operations = randomHistory(tossObject, below, { most: 14, span: 20 })
    const plain = search(tossObject.model, operations, unlimited)
    const nesting: typeof tossObject.model = {
      ...tossObject.model,
      step(state, input, output) {
        nested++
        expect(search(registerObject.model, inner, unlimited)).toEqual(expected)
        return tossObject.model.step(state, input, output)
      },
    }
    expect(search(nesting, operations, unlimited)).toEqual(plain)
  }
  expect(nested).toBeGreaterThan(500)
})

test('a step that throws does not affect the next search', () => {
  const operations = counts(10)
  const before = search(counter, operations, unlimited)
  let steps = 0
  const failing: typeof counter = {
    ...counter,
    step(state, input, output) {
      if (++steps > 5) throw new Error('broken')
      return counter.step(state, input, output)
    },
  }
  expect(() => search(failing, operations, unlimited)).toThrow('broken')
  expect(search(counter, operations, unlimited)).toEqual(before)
})

describe('many pending operations', () => {
  /** A string. An input is appended to it, and an output is the whole string before that. */
  const text: Model<string, string, string> = {
    init: () => '',
    step: (state, input, output) => (output === undefined || output === state ? [state + input] : []),
  }
  const letters = [...'abcdefghijklmnopqrst']
  const pending = letters.map((input, id) => ({ id, process: id, input, output: undefined, call: id, return: 1 / 0 }))
  const append = (id: number, input: string, output: string | undefined, call: number, end: number) => {
    return { id, process: id, input, output, call, return: end }
  }

  test('a wrong order of two operations is corrected before all combinations of pending ones are tried', () => {
    const last = [append(20, '1', undefined, 30, 32), append(21, '2', undefined, 31, 33), append(22, '', '21', 34, 35)]
    expect(search(text, [...pending, ...last], { ...unlimited, budget: 100 }).verdict).toBe('valid')
  })

  test('they may all take effect in the order of their calls', () => {
    // The output hides the order, so that the search cannot guess it.
    const hidden: typeof text = { ...text, step: (state, input, output) => text.step(state, input, output?.slice(1)) }
    const read = append(20, '', `?${letters.join('')}`, 30, 31)
    expect(search(hidden, [...pending, read], { ...unlimited, budget: 20_000 }).verdict).toBe('valid')
  })
})

describe('limits', () => {
  /** The first 30 operations fit in any order. The last one never fits. */
  const hard = [
    ...Array.from({ length: 30 }, (_, i) => ({ ...count(i, undefined, 0, 1), input: `${i}` })),
    count(30, 99, 0, 1),
  ]

  test('the search expands exactly as many configurations as the budget allows', () => {
    const { verdict, explored, reason } = search(counter, hard, { ...unlimited, budget: 1234 })
    expect({ verdict, explored, reason }).toEqual({
      verdict: 'unknown',
      explored: 1234,
      reason: 'the budget of configurations ran out',
    })
  })

  test('the time limit is checked every 1024 moves', () => {
    let asked = 0
    const { verdict, explored, reason } = search(counter, hard, { ...unlimited, isOver: () => ++asked > 3 })
    expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: 'time is up' })
    expect(explored).toBeLessThanOrEqual(4 * 1024)
  })

  test('the search gives up if the states exceed the memory limit, but not if the cached configurations do', () => {
    const wordy: Model<string, string, number> = {
      init: () => '',
      step: (state, input, output) => (output === undefined ? [`${state} ${input}`] : []),
    }
    const { verdict, reason } = search(wordy, hard, { ...unlimited, maxBytes: 1 << 18 })
    expect({ verdict, reason }).toEqual({
      verdict: 'unknown',
      reason: 'the states of the model do not fit into the memory allowed',
    })
    const { verdict: forgetful } = search(counter, counts(9), { ...unlimited, maxBytes: 1 })
    expect(forgetful).toBe('valid')
  })
})
