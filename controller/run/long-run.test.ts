import type { HistoryEvent } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { opsAtMost, pageData } from '../../results/html/run/data.ts'
import { failedWith, validRun } from '../../results/store/examples.fixture.ts'
import { matchedOperations } from '../../results/store/operations.ts'
import { historyLimits, limitReached } from './history-limits.ts'
import { decideKeyValue } from './judge/key-value.ts'

test.each([
  [{ bytes: 1_099_999_999, keys: 99_999, opsOnKey: 249_999 }, undefined],
  [{ bytes: 550_000_000, keys: 1, opsOnKey: 1 }, 'the history had reached its limit of 550 MB'],
  [{ bytes: 1_100_000_000, keys: 2, opsOnKey: 1 }, 'the history had reached its limit of 1,100 MB'],
  [{ bytes: 1, keys: 100_000, opsOnKey: 1 }, 'the history had reached its limit of 100,000 keys'],
  [{ bytes: 1, keys: 1, opsOnKey: 250_000 }, 'the history had reached its limit of 250,000 operations on one key'],
])('the limit that a history of %o has reached', (size, reason) => {
  expect(limitReached(size, historyLimits)).toBe(reason)
})

test('the anomaly of a long run is found in a later batch, and its page keeps all ops near it and a sample of the others', {
  tags: ['slow'],
}, () => {
  const [length, wrongOp] = [opsAtMost + 1000, 120_050]
  // Each key is written once, and then read 99 times.
  const history = Array.from({ length: 2 * length }, (_, index): HistoryEvent => {
    const [op, type] = [index >> 1, index % 2 === 0 ? 'invoke' : 'ok'] as const
    const [key, output] = [`k${Math.floor(op / 100)}`, { value: op === wrongOp ? null : 1 }]
    if (op % 100 === 0) return { index, timeUs: index, process: 0, type, f: 'write', key, value: 1 }
    return { index, timeUs: index, process: 0, type, f: 'read', key, output }
  })
  const operations = matchedOperations(history)
  const verdict = decideKeyValue('cas-register', history, undefined, operations)
  expect(verdict).toMatchObject({
    verdict: 'illegal',
    counts: { ok: length },
    failures: [{ anomaly: { key: 'k1200', confirmed: true } }],
  })

  const run = validRun({ ops: 10 })
  const outcome = failedWith(run.outcome, ...verdict.failures!)
  const { ops, core } = pageData({ ...run, history, operations, outcome }, history.length)
  expect(core).toContain(2 * wrongOp)
  expect(ops.length).toBeLessThanOrEqual(opsAtMost)
  expect(ops.filter(({ id }) => Math.abs(id / 2 - wrongOp) <= 49_000)).toHaveLength(98_001)
  expect(ops.filter(({ id }) => id < 6000)).toHaveLength(1000)
})
