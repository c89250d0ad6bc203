import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { DiskStep } from '../../../cluster/interfaces/tape.ts'
import { trailLines } from '../../headline/trail.ts'
import type { Row } from '../../store/trail.ts'
import { recordsOf } from '../records/records.ts'
import { interludesOf } from './between.ts'
import { Messages } from './evidence/messages.ts'

const start = (second: number, node: string): SystemEvent => ({ type: 'node-started', node, timeUs: second * 1e6 })
const step = (second: number, effect: object) =>
  ({ node: 'n1', at: { timeUs: second * 1e6, order: 0 }, path: 'log', inode: 1, ...effect }) as DiskStep

/** The trail has rows at 1 s and at 10 s. */
function lineOf({ disk = [], omitted = [] }: { disk?: DiskStep[]; omitted?: Row[] }) {
  const tape = {
    messages: [],
    disk,
    isComplete: () => true,
    entriesOf: () => [],
    keep() {},
    exchangeOf: () => undefined,
  }
  const all = [start(0, 'n1'), start(2, 'n2')]
  const records = recordsOf({ type: 'recovery', timesUs: [] }, { events: all, operations: [], faults: [] })
  const ends = [1e6, 10e6].map((timeUs): Row => ({ type: 'response', node: 'n1', timeUs }))
  const evidence = { ...records, messages: new Messages(tape) }
  const interludes = interludesOf([{ type: 'stall', toUs: 10e6, rows: ends }], omitted, evidence)
  return interludes.length === 0 ? undefined : trailLines([{ type: 'between', interludes, rows: [] }])[0]
}

test('of many restarts, the first and the last ones have their times', () => {
  const omitted = [3, 4, 5, 6, 7].map(
    (second): Row => ({
      type: 'event',
      node: 'n2',
      timeUs: second * 1e6,
      event: { type: 'node-started', node: 'n2', timeUs: 0 },
    }),
  )
  expect(lineOf({ omitted })).toBe('Between these rows, n2 restarted at 3.000, 2 more times, 6.000, 7.000.')
})

test('a truncation counts if it removes a part of a file', () => {
  const disk = [
    step(0, { type: 'write', offset: 0, bytes: new Uint8Array(10) }),
    ...[10, 4, 0].map((size, at) => step(3 + at, { type: 'truncate', size })),
  ]
  expect(lineOf({ disk })).toBe('Between these rows, n1 truncated log at 4.000.')
})
