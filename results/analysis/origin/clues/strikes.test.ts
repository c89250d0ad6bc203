import { expect, test } from 'vitest'
import type { DiskHit } from '../../../../cluster/interfaces/disk.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { placesOf } from '../../../headline/places.ts'
import { recordsOf } from '../../records/records.ts'
import { strikesOf } from './strikes.ts'

const short: DiskHit = { effect: 'short-write', call: 'write', file: 'wal', askedBytes: 112, keptBytes: 99 }
const failed: DiskHit = { effect: 'eio', call: 'sync', file: 'vote' }
const hit = (second: number, node: string, what: DiskHit): SystemEvent => ({
  type: 'disk-hit',
  node,
  timeUs: second * 1e6,
  ...what,
})

/** Without stacks, as on real processes. n1 crashes after 5 s. */
function linesAfter(hits: readonly SystemEvent[], isSeenLate = false): string[] {
  const crash: SystemEvent = { type: 'node-dead', node: 'n1', timeUs: 5e6, wanted: false, how: 'exit 1' }
  const events = [...hits, crash].sort((a, b) => a.timeUs - b.timeUs)
  const records = recordsOf({ type: 'crash', timesUs: [5e6] }, { events, faults: [], operations: [], isSeenLate })
  return placesOf({ strikes: strikesOf(records) }).map(({ text }) => text)
}

test('a call without a stack has its file and its result, and a short write comes first', () => {
  expect(linesAfter([hit(1, 'n1', short), hit(2, 'n1', failed), hit(3, 'n1', failed), hit(4, 'n2', short)])).toEqual([
    'Struck call: at 1.000 s, the write of wal on n1 returned 99 for 112 bytes.',
    'Struck call: at 3.000 s, the sync of vote on n1 failed with EIO.',
  ])
})

test('on real processes, the time of a call is only a bound', () => {
  expect(linesAfter([hit(3, 'n1', failed)], true)).toEqual([
    'Struck call: by 3.000 s, the sync of vote on n1 failed with EIO.',
  ])
})

test('a later call, a stray one and a power cut are no struck calls', () => {
  const cut: DiskHit = { effect: 'power-cut', file: 'wal' }
  expect(linesAfter([hit(1, 'n1', cut), hit(2, 'n1', { ...failed, isStray: true }), hit(6, 'n1', short)])).toEqual([])
})
