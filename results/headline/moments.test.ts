import { expect, test } from 'vitest'
import { crashNamed, failedWith, illegalRun, stuckRun, withExplained, withFurther } from '../store/examples.fixture.ts'
import { occurrences, ruleFailure } from '../store/failure.ts'
import { brokeAt, failureTimes, shownAt } from './moments.ts'

const run = illegalRun()
const brokenAt = (timeUs: number) => ruleFailure({ name: 'election-safety', node: 'n2', term: 3, timeUs, sentence: '' })

test('an anomaly shows with its last response', () => {
  expect(shownAt(run, 2e7).timeUs).toBe(run.outcome!.failures[0]!.anomaly!.core[2]!.returnUs)
})

test('a run first went wrong where an invariant broke, or at the response that its explanation blames', () => {
  const explained = { timeUs: 9e6, what: 'n1 answered' }
  expect(brokeAt(run, 2e7)).toEqual(shownAt(run, 2e7))
  expect(brokeAt(withExplained(run, explained), 2e7)).toEqual(explained)
  expect(brokeAt(withFurther(withExplained(run, explained), brokenAt(8e6)), 2e7).timeUs).toBe(8e6)
})

test('the messages at both ends of the period of a loss are wanted, those of the anomaly, and those of a further failure', () => {
  const explained = { timeUs: 5e6, what: 'n2 became leader', period: { fromUs: 1e6, toUs: 9e6 } }
  expect(failureTimes(withFurther(withExplained(run, explained), crashNamed('boom', 15e6)), 2e7)).toEqual(
    expect.arrayContaining([1e6, 5e6, 9e6, shownAt(run, 2e7).timeUs, 15e6]),
  )
})

test('each crash shows with its own death, and a failed recovery at the end of the run', () => {
  const crashed = { ...run, outcome: failedWith(run.outcome, crashNamed('foo', 1000), crashNamed('bar', 2000, 'n3')) }
  expect(shownAt(crashed, 9000)).toEqual({ timeUs: 1000, what: 'n1 crashed' })
  expect(shownAt(crashed, 9000, 'bar')).toEqual({ timeUs: 2000, what: 'n3 crashed' })
  expect(shownAt(stuckRun(), 9000)).toEqual({ timeUs: 9000, what: 'the run ended' })
})

test.each([
  [[], 'n2 crashed'],
  [[3000], 'n3 crashed'],
])('the events have the death of a crash that was stored in words, with the times %j', (timesUs, what) => {
  const death = { type: 'node-dead', wanted: false, how: 'gone' } as const
  const events = [
    { ...death, timeUs: 1000, node: 'n1', wanted: true },
    { ...death, timeUs: 2000, node: 'n2' },
    { ...death, timeUs: 3000, node: 'n3' },
  ]
  const crash = { type: 'crash', outcome: 'node-crash', ...occurrences('gone', timesUs), words: { cause: '' } } as const
  expect(shownAt({ events, outcome: failedWith(run.outcome, crash) }, 9000).what).toBe(what)
})
