import { expect, test } from 'vitest'
import type { DiskHit } from '../../interfaces/disk.ts'
import { type DiskCall, DiskFaults } from './disk-faults.ts'

const write = (file: string): DiskCall => ({ call: 'write', file, askedBytes: 10 })
const sync = (file: string): DiskCall => ({ call: 'sync', file })

function resultsOf(faults: DiskFaults, calls: readonly DiskCall[]): unknown[] {
  return calls.map((call) => (faults.stalls(call) ? 'stall' : (faults.strike(call) ?? 'ok')))
}

test('the write that fills a disk keeps a prefix, and later writes fail until the repair', () => {
  const faults = new DiskFaults()
  faults.fail({ fails: 'enospc', aim: { call: 'write', nth: 2, keptShare: 0.3 } })
  expect(resultsOf(faults, [write('log'), write('log'), sync('log'), write('vote')])).toEqual(['ok', 3, 'ok', 'enospc'])
  expect(faults.repair()).toEqual({ slowed: 0, failed: 2 })
  expect(resultsOf(faults, [write('log')])).toEqual(['ok'])
})

test('an aimed error strikes one call, and can spare the file with the most syncs', () => {
  const faults = new DiskFaults()
  resultsOf(faults, [sync('log-1'), sync('log-1')])
  faults.fail({ fails: 'eio', aim: { call: 'sync', nth: 1, sparesLog: true } })
  const calls = [sync('log-17'), write('snapshot'), sync('snapshot'), sync('snapshot')]
  expect(resultsOf(faults, calls)).toEqual(['ok', 'ok', 'eio', 'ok'])
})

test('a failing disk reports the first hit of each file, and few in all', () => {
  const hits: DiskHit[] = []
  const faults = new DiskFaults((hit) => hits.push(hit))
  faults.fail({ fails: 'eio' })
  for (let at = 0; at < 1000; at++) faults.strike(write(`key-${at >> 1}`))
  expect(hits).toHaveLength(12)
  expect(hits[1]).toEqual({ effect: 'eio', call: 'write', file: 'key-1', askedBytes: 10 })
})

test.for([
  ['an overwrite', { allocatedBytes: 10, isExtending: false }, ['ok', 'ok'], { failed: 0, fitted: 2 }],
  ['a write into a hole', { allocatedBytes: 0, isExtending: false }, ['enospc', 'enospc'], { failed: 2 }],
  ['a write across the end of its file', { allocatedBytes: 7, isExtending: true }, [7, 7], { failed: 2 }],
] as const)('a full disk keeps just the allocated part of %s', ([, space, results, counts]) => {
  const faults = new DiskFaults()
  faults.fail({ fails: 'enospc' })
  expect([1, 2].map(() => faults.strike(write('slots'), space) ?? 'ok')).toEqual(results)
  expect(faults.repair()).toEqual({ slowed: 0, ...counts })
})
