import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { createServices } from './services.ts'

const services = createServices(seededRandom('1'))
const call = (name: string, request: { type: string; [field: string]: unknown }, node = 'n1') =>
  services.get(name)!(request, node)

test.each(['lin-kv', 'seq-kv'])('%s answers each request of the workload lin-kv', (name) => {
  const steps = [
    [
      { type: 'read', key: 1 },
      { type: 'error', code: 20 },
    ],
    [
      { type: 'cas', key: 1, from: 1, to: 2 },
      { type: 'error', code: 20 },
    ],
    [{ type: 'cas', key: 1, from: 0, to: [1], create_if_not_exists: true }, { type: 'cas_ok' }],
    [
      { type: 'cas', key: 1, from: [2], to: 3 },
      { type: 'error', code: 22, text: 'expected [2], but had [1]' },
    ],
    [{ type: 'cas', key: 1, from: [1], to: 2 }, { type: 'cas_ok' }],
    [
      { type: 'read', key: 1 },
      { type: 'read_ok', value: 2 },
    ],
    [{ type: 'write', key: '1', value: 9 }, { type: 'write_ok' }],
    [
      { type: 'read', key: 1 },
      { type: 'read_ok', value: 2 },
    ],
    [{ type: 'ts' }, { type: 'error', code: 10 }],
  ] as const
  for (const [request, reply] of steps) expect(call(name, request)).toMatchObject(reply)
})

/** The values that node n2 reads after each write of a growing number by n1. */
function seenBy(name: string): number[] {
  return Array.from({ length: 200 }, (_none, value) => {
    call(name, { type: 'write', key: 'growing', value })
    return Number(call(name, { type: 'read', key: 'growing' }, 'n2').value ?? -1)
  })
}

test.each([
  { name: 'lin-kv', isLate: false, goesBack: false },
  { name: 'seq-kv', isLate: true, goesBack: false },
  { name: 'lww-kv', isLate: true, goesBack: true },
])('$name returns old values: $isLate, and older ones than before: $goesBack', ({ name, ...expected }) => {
  const seen = seenBy(name)
  const isLate = seen.some((value, at) => value < at)
  const goesBack = seen.some((value, at) => at > 0 && value < seen[at - 1]!)
  expect({ isLate, goesBack }).toEqual(expected)
})

test('without further writes, all reads of seq-kv and lww-kv return the last one in the end', () => {
  for (const name of ['seq-kv', 'lww-kv']) {
    const reads = Array.from({ length: 100 }, () => call(name, { type: 'read', key: 'growing' }, 'n3').value)
    expect(reads.slice(50)).toEqual(Array(50).fill(199))
  }
})

test('the timestamps of lin-tso only grow', () => {
  const stamps = Array.from({ length: 5 }, (_none, at) => call('lin-tso', { type: 'ts' }, `n${at}`).ts)
  expect(stamps).toEqual([0, 1, 2, 3, 4])
})
