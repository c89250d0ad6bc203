import { lostAppends } from 'porcupine-ts'
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { describe, expect, test } from 'vitest'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { countsOf } from './counts.ts'
import { matchedOperations } from './operations.ts'
import {
  type Gap,
  latencies,
  longestOutage,
  longestUnavailability,
  probeSuccessOf,
  quantile,
  recoveries,
} from './statistics.ts'

/** Parses ops: `ok 10-20` was invoked at 10 and answered at 20; `info 10-` never ended. */
function operations(...texts: string[]): Matched[] {
  return texts.map((text, process) => {
    const [, type, from, to, key] = /^(ok|fail|info) (\d+)-(\d*) ?(\w*)$/.exec(text) ?? []
    if (type !== 'ok' && type !== 'fail' && type !== 'info') throw new Error(`not an op: ${text}`)
    const invocation = {
      index: 0,
      process,
      f: 'read',
      type: 'invoke',
      timeUs: Number(from),
      ...(key && { key }),
    } as const
    return { invocation, completion: to === '' ? undefined : { ...invocation, type, timeUs: Number(to) } }
  })
}

test.each([
  [[5], 0.5, 5],
  [[1, 2, 3, 4], 0.5, 2],
  [[1, 2, 3, 4], 0.51, 3],
  [[1, 2, 3, 4], 0.99, 4],
  [[1, 2, 3, 4], 0, 1],
  [[1, 2, 3, 4], 1, 4],
])('for %j, the %d-quantile is %d', (values, q, expected) => {
  expect(quantile(values, q)).toBe(expected)
})

test('a quantile of an empty list throws', () => {
  expect(() => quantile([], 0.5)).toThrow('no 0.5-quantile among 0 values')
})

test('ops are counted by outcome, and each key once', () => {
  expect(countsOf(operations('ok 1-2 a', 'ok 3-4 a', 'fail 5-6 b', 'info 7-', 'info 8-9'))).toEqual({
    ok: 2,
    fail: 1,
    info: 2,
    keys: 2,
  })
})

test('latency is grouped by outcome and kind of op, and ignores ops that never ended', () => {
  const [first, ...others] = operations('ok 0-30', 'ok 0-10', 'ok 0-20', 'fail 0-5', 'info 0-')
  const found = latencies([{ ...first!, invocation: { ...first!.invocation, f: 'write' } }, ...others])
  expect(found).toEqual([
    { f: 'read', outcome: 'ok', count: 2, p50Us: 10, p90Us: 20, p99Us: 20, maxUs: 20 },
    { f: 'write', outcome: 'ok', count: 1, p50Us: 30, p90Us: 30, p99Us: 30, maxUs: 30 },
    { f: 'read', outcome: 'fail', count: 1, p50Us: 5, p90Us: 5, p99Us: 5, maxUs: 5 },
  ])
})

const gaps: [title: string, ops: string[], gap: Gap | undefined][] = [
  ['without ops', [], undefined],
  ['with steady answers', ['ok 0-10', 'ok 5-20', 'ok 21-30'], { fromUs: 0, toUs: 10 }],
  ['with a gap in the middle', ['ok 0-10', 'fail 20-30', 'ok 40-90', 'ok 50-95'], { fromUs: 20, toUs: 90 }],
  ['with a gap until the end', ['ok 0-10', 'info 5-300'], { fromUs: 10, toUs: 300 }],
  ['although the clients were silent for longer', ['ok 0-10', 'ok 100-120'], { fromUs: 100, toUs: 120 }],
  ['after a failure and a silence', ['ok 0-10', 'fail 11-12', 'ok 900000-900020'], { fromUs: 900000, toUs: 900020 }],
  ['across a silence if ops fail again', ['ok 0-10', 'fail 11-12', 'fail 900000-900020'], { fromUs: 11, toUs: 900020 }],
  ['before a silence', ['ok 0-10', 'info 11-500', 'ok 900000-900020'], { fromUs: 11, toUs: 500 }],
  ['without any successful op', ['fail 7-10', 'info 20-'], { fromUs: 7, toUs: 20 }],
]

test.each(gaps)('the longest unavailability is found %s', (_title, ops, gap) => {
  expect(longestUnavailability(operations(...ops))).toEqual(gap)
})

test.each<[string, number | undefined, string[], Gap]>([
  ['ends an outage, although a final read fails', 100, ['fail 9000000-9000010'], { fromUs: 20, toUs: 100_030 }],
  ['prolongs an outage until it is served', 5000, [], { fromUs: 20, toUs: 5_000_030 }],
  ['ends no outage if it is not served', undefined, ['fail 9000000-9000010'], { fromUs: 20, toUs: 9_000_020 }],
])('the recovery check %s', (_title, servedMs, failed, gap) => {
  const all = operations('ok 0-10', 'fail 20-30', ...failed, 'ok 9000001-9000020')
  const probedUs = probeSuccessOf(all, { durationMs: 1 }, servedMs === undefined ? {} : { servedMs })
  expect(longestUnavailability(all, probedUs)).toEqual(gap)
})

describe('recovery', () => {
  const fault = (id: string, endedUs?: number): FaultEvidence => ({
    planned: { id, fault: 'pause', target: { pick: 'leader', draw: 0 }, begin: { atMs: 0 }, forMs: 1 },
    ...(endedUs === undefined ? {} : { beganUs: 0, endedUs }),
  })

  test('is the next successful op after each fault that ended, if there is one', () => {
    const found = recoveries(operations('ok 0-10', 'fail 11-25', 'ok 12-40'), [
      fault('f1', 50),
      fault('f2'),
      fault('f3', 20),
    ])
    expect(found).toEqual([
      { id: 'f3', fault: 'pause', endedUs: 20, nextOkUs: 40 },
      { id: 'f1', fault: 'pause', endedUs: 50 },
    ])
  })
})

describe('lost appends', () => {
  /** Parses ops that follow one another: `append a 1.1 ok`, `read a "1.1 2.1 " ok`. */
  function history(...ops: string[]): HistoryEvent[] {
    return ops.flatMap((text, at): HistoryEvent[] => {
      const [, f = '', key = '', value = '', type] = /^(\w+) (\w+) (.*) (ok|info|fail)$/.exec(text) ?? []
      const event = { process: 0, f, key, ...(f === 'append' ? { value: `${value} ` } : {}) }
      return [
        { ...event, type: 'invoke', index: 2 * at, timeUs: at },
        { ...event, type: type as HistoryEvent['type'], index: 2 * at + 1, timeUs: at, output: { value } },
      ]
    })
  }

  test.each([
    [
      'an acknowledged one that no final read shows is lost',
      ['append a 1.1 ok', 'append a 2.1 ok', 'read a 2.1 ok'],
      1,
      2,
    ],
    ['one that might have failed is not counted', ['append a 1.1 info', 'append a 2.1 fail', 'read a - ok'], 0, 0],
    [
      'an append that one of the final reads shows is not lost',
      ['append a 1.1 ok', 'read a 1.1 ok', 'read a - ok'],
      0,
      1,
    ],
    ['earlier reads do not count', ['append a 1.1 ok', 'read a 1.1 ok', 'read a - ok', 'read a - ok'], 1, 1],
    ['a key without a later read is left out', ['read a - ok', 'append a 1.1 ok', 'read b - ok'], 0, 0],
    ['only whole texts count', ['append a 1.1 ok', 'read a 11.1 ok'], 1, 1],
  ])('%s', (_, ops, lost, acknowledged) => {
    expect(lostAppends(matchedOperations(history(...ops)))).toMatchObject({ lost, acknowledged })
  })
})

test('a liveness check ends an outage only if a node has served in it', () => {
  const ops = operations('ok 0-10', 'fail 20-30', 'fail 60-70', 'fail 90-100')
  const period = { fromUs: 40, toUs: 50 }
  const served = { ...period, nodes: ['n1'], absent: [], faults: [], refusals: [], servedBy: 'n1' }
  const outageWith = (absences: (typeof served)[]) =>
    longestOutage(ops, { durationMs: 1 }, { examinations: [{ ...period, absences }] })
  expect(outageWith([])).toEqual({ fromUs: 20, toUs: 100 })
  expect(outageWith([served])).toEqual({ fromUs: 60, toUs: 100 })
})
