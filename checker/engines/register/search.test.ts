/** The register search against brute force and the general search; `search-moves.test.ts` tests its rules one by one. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { casRegister, withInitial } from '../../models/index.ts'
import { replay } from '../check/replay.ts'
import { search } from '../general/search.ts'
import { nothing, type RegisterHistory } from './operations.ts'
import { plain, randomHistory } from './register-histories.fixture.ts'
import { decideRegister, registerSearch, searchRegister } from './search.ts'
import {
  executed,
  historyFrom,
  isLegal,
  isLegalByPermutations,
  objection,
  operationsFrom,
  scattered,
} from './search-histories.suite.ts'

const isOver = () => false
const limits = { budget: 200_000, attempt: 0, isOver }

/** Returns the verdict, or what is wrong with the order. */
function answer(history: RegisterHistory): string {
  try {
    const { verdict, order } = searchRegister(history, limits)
    return (verdict === 'valid' ? objection(history, order) : undefined) ?? verdict
  } catch (error) {
    return String(error)
  }
}

const returnOf = ({ operations }: RegisterHistory, index: number | undefined) =>
  operations.find(({ operation }) => operation === index)!.return

const verdictOf = (isRight: boolean) => (isRight ? 'valid' : 'illegal')

describe('the register search', () => {
  test('agrees with all permutations of a few operations', () => {
    const seen = { valid: 0, illegal: 0 }
    for (let seed = 1; seed <= caseCount(12_000); seed++) {
      const history = scattered(seed, 7)
      const expected = verdictOf(isLegalByPermutations(history))
      seen[expected]++
      expect({ seed, answer: answer(history) }).toEqual({ seed, answer: expected })
    }
    expect(seen.valid).toBeGreaterThan(caseCount(3000))
    expect(seen.illegal).toBeGreaterThan(caseCount(3000))
  })

  test('a search without a verdict reports which return it did not pass', () => {
    const history = executed(0, 400, true)
    const { verdict, order, obstacle, progress } = searchRegister(history, { budget: 1, attempt: 0, isOver })
    expect(verdict).toBe('unknown')
    expect(order.length).toBeGreaterThan(0)
    expect(obstacle).toEqual({ kind: 'budget' })
    expect(progress).toMatch(/^the best order found passes \d+ of \d+ returns$/)
  })

  test('finds no legal history of hundreds of operations illegal', () => {
    const few = { budget: 3000, attempt: 0, isOver }
    const verdicts = Array.from(
      { length: caseCount(150) },
      (_, seed) => searchRegister(executed(seed, 400, true), few).verdict,
    )
    expect(verdicts.filter((verdict) => verdict === 'illegal')).toEqual([])
    expect(verdicts.filter((verdict) => verdict === 'valid').length).toBeGreaterThan(caseCount(140))
  })

  test('agrees with the general search on up to 24 operations', () => {
    const seen = { valid: 0, illegal: 0, unknown: 0 }
    for (let seed = 1; seed <= caseCount(1500); seed++) {
      const history = seed % 2 === 0 ? executed(seed, 24) : scattered(seed, 14)
      const model = withInitial(casRegister, history.initial)
      const operations = operationsFrom(history)
      const { verdict } = search(model, operations, { budget: 20_000, isOver })
      seen[verdict]++
      if (verdict === 'unknown') continue
      const found = searchRegister(history, limits)
      expect({ seed, verdict: found.verdict }).toEqual({ seed, verdict })
      const placeOf = (index: number) => history.operations.findIndex(({ operation }) => operation === index)
      const order = Array.from(found.order, (index) => operations[placeOf(index)]!)
      expect(replay(model, order, verdict === 'valid' ? operations : [])).toBeUndefined()
    }
    expect(seen.valid).toBeGreaterThan(caseCount(500))
    expect(seen.illegal).toBeGreaterThan(caseCount(300))
    expect(seen.unknown).toBeLessThan(caseCount(50))
  })

  test('agrees with brute force on up to 24 operations, and finds the first return that no order passes', () => {
    const seen = { valid: 0, illegal: 0 }
    for (let seed = 1; seed <= caseCount(12_000); seed++) {
      const history = seed % 2 === 0 ? executed(seed, 24) : scattered(seed, 12)
      const expected = verdictOf(isLegal(history))
      seen[expected]++
      const { verdict, order, stuck } = searchRegister(history, limits)
      if (verdict === 'valid') {
        expect({ seed, expected, objection: objection(history, order) }).toEqual({ seed, expected: 'valid' })
        continue
      }
      const end = returnOf(history, stuck)
      const facts = {
        passes: isLegal(history, end),
        passesBefore: isLegal(history, end - 1),
        objection: objection(history, order, end - 1),
      }
      expect({ seed, verdict, ...facts }).toEqual({ seed, verdict: expected, passes: false, passesBefore: true })
    }
    expect(seen.valid).toBeGreaterThan(caseCount(6000))
    expect(seen.illegal).toBeGreaterThan(caseCount(3000))
  })
})

test('the example in the first comment of search.ts has the order that is given there', () => {
  const [a, b, c, d, e] = [0, 1, 2, 3, 4]
  const example = historyFrom(
    [
      { ...nothing, puts: 1, call: 0, return: 7 },
      { ...nothing, puts: 2, call: 1, return: 3 },
      { ...nothing, meets: 1, puts: 3, call: 2, return: 8 },
      { ...nothing, meets: 2, call: 4, return: 6 },
      { ...nothing, meets: 3, call: 9, return: 10 },
    ],
    0,
  )
  expect(searchRegister(example, limits)).toMatchObject({ verdict: 'valid', order: [b, d, a, c, e] })
})

describe('limits of the register search:', () => {
  /** Concurrent writes and reads of many values, which allow many orders, and last reads that no order satisfies. */
  const hard = historyFrom(
    [
      ...Array.from({ length: 14 }, (_, i) => ({
        ...nothing,
        [i % 2 === 0 ? 'puts' : 'meets']: 1 + (i >> 1),
        call: i,
        return: 40 + ((i * 7) % 14),
      })),
      { ...nothing, meets: 1, puts: 2, call: 15, return: 60 },
      { ...nothing, meets: 2, puts: 1, call: 16, return: 61 },
      { ...nothing, meets: 7, call: 70, return: 80 },
      { ...nothing, meets: 6, call: 70, return: 80 },
    ],
    0,
  )

  test('if the budget runs out, the verdict is unknown, with an order for a prefix of the history', () => {
    const { verdict, order, stuck, obstacle, progress, explored } = searchRegister(hard, {
      budget: 3,
      attempt: 0,
      isOver,
    })
    expect({ verdict, isFar: explored > 4, obstacle, progress }).toEqual({
      verdict: 'unknown',
      isFar: false,
      obstacle: { kind: 'budget' },
      progress: expect.stringContaining('of 18'),
    })
    expect(objection(hard, order, returnOf(hard, stuck) - 1)).toBeUndefined()
  })

  test('the time limit is checked at least every thousand configurations', () => {
    for (const asked of [0, 1, 5]) {
      let left = asked
      const found = searchRegister(hard, { budget: 1e9, attempt: 0, isOver: () => left-- <= 0 })
      expect(found.explored).toBeLessThan(1000 * (asked + 1))
    }
  })

  test('equal limits give equal answers, even if other histories were decided in between', () => {
    const limits = { budget: 500, attempt: 3, isOver }
    const first = searchRegister(hard, limits)
    for (let seed = 1; seed <= 20; seed++) searchRegister(executed(seed, 200), limits)
    expect(searchRegister(hard, limits)).toEqual(first)
  })

  test('with almost no memory the verdict is the same', () => {
    for (let seed = 1; seed <= caseCount(300); seed++) {
      const history = executed(seed, 20)
      const { verdict } = searchRegister(history, { ...limits, maxBytes: 400 })
      expect({ seed, verdict }).toEqual({ seed, verdict: verdictOf(isLegal(history)) })
    }
  })
})

test('an output that no register can give is illegal by itself', () => {
  const drafts = [
    { ...nothing, puts: 1, call: 0, return: 1 },
    { ...nothing, meets: 1, refuses: 1, call: 2, return: 3 },
  ]
  expect(decideRegister(historyFrom(drafts, 0), limits)).toEqual({ verdict: 'illegal', order: [], explored: 0 })
})

test('an order contains all returned operations, also those that observed and changed nothing', () => {
  let silent = 0
  for (let seed = 1; seed <= 500; seed++) {
    const { model, operations } = randomHistory({ ...plain, blind: 50, repeated: 30, damaged: 0 }, seed)
    const decision = registerSearch.decide(model, operations, limits)
    silent += operations.filter(({ input, output }) => input.f === 'read' && output?.value === undefined).length
    expect(decision?.verdict).toBe('valid')
    const order = Array.from(decision?.order ?? [], (index) => operations[index]!)
    expect(replay(model, order, operations)).toBeUndefined()
  }
  expect(silent).toBeGreaterThan(10)
})
