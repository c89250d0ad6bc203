/** The likely history against brute force. */
import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { replayIndexes } from '../check/replay.ts'
import { likelyHistory } from './likely.ts'
import { infinity, nothing, registerHistory } from './operations.ts'
import { bruteForce, plain, randomHistory } from './register-histories.fixture.ts'
import { searchLikelyFirst, searchRegister } from './search.ts'
import { historyFrom } from './search-histories.suite.ts'

const limits = { budget: 200_000, attempt: 0, isOver: () => false }

test('searching the likely history first changes no verdict, and the model accepts its orders', () => {
  let decidedByLikely = 0
  for (let seed = 1; seed <= caseCount(6000); seed++) {
    const { model, operations } = randomHistory({ ...plain, deletes: 10, repeated: 5, blind: 60, misses: 40 }, seed)
    const history = registerHistory(model, operations)
    const likely = history && likelyHistory(history)
    if (history === undefined || likely === undefined) continue
    const { verdict, order } = searchLikelyFirst(history, limits)
    expect([seed, verdict]).toEqual([seed, bruteForce(model, operations)])
    if (verdict === 'valid') expect(replayIndexes(model, operations, order, 'whole')).toBeUndefined()
    if (searchRegister(likely, limits).verdict === 'valid') decidedByLikely++
  }
  expect(decidedByLikely).toBeGreaterThan(caseCount(500))
})

test('a refusal may need a pending compare-and-set that the likely history leaves out', () => {
  const swap = { ...nothing, meets: 0, puts: 1, call: 0, return: Number.POSITIVE_INFINITY }
  const history = historyFrom([swap, { ...nothing, refuses: 0, call: 1, return: 2 }], 0)
  expect(likelyHistory(history)?.operations).toHaveLength(1)
  expect(searchLikelyFirst(history, limits)).toMatchObject({ verdict: 'valid', order: [0, 1] })
})

test('a chain of pending operations returns with the first observer of its result', () => {
  const pending = { ...nothing, return: Number.POSITIVE_INFINITY }
  const reads = [4, 3].map((end) => ({ ...nothing, meets: 2, call: 2, return: end }))
  const history = historyFrom(
    [{ ...pending, puts: 1, call: 0 }, { ...pending, meets: 1, puts: 2, call: 1 }, ...reads],
    0,
  )
  expect(history.operations.map((each) => each.return)).toEqual([infinity, infinity, 5, 4])
  expect(likelyHistory(history)?.operations.map((each) => each.return)).toEqual([4, 4, 5, 4])
})

test('the search accepts no refusal that found the value it expected', () => {
  const write = { ...nothing, puts: 1, call: 0, return: Number.POSITIVE_INFINITY }
  const history = historyFrom([write, { ...nothing, meets: 1, refuses: 1, call: 1, return: 2 }], 0)
  expect([searchRegister(history, limits).verdict, searchLikelyFirst(history, limits).verdict]).toEqual([
    'illegal',
    'illegal',
  ])
})
