/** Compares the contradictions that `blocks.ts` finds with brute force and with the general search. */
import { describe, expect, test } from 'vitest'
import type { KvInput, KvValue } from '../../base/history/kv-operations.ts'
import { casRegister, type KvModel } from '../../models/index.ts'
import { replayIndexes } from '../check/replay.ts'
import { search } from '../general/search.ts'
import { orderOfBlocks } from './block-order.ts'
import { blocksOf } from './blocks.ts'
import { registerHistory } from './operations.ts'
import { bruteForce, type KvOperation, plain, randomHistory, type Shape } from './register-histories.fixture.ts'

function isRefuted(model: KvModel, operations: readonly KvOperation[]): boolean {
  const history = registerHistory(model, operations)
  return history !== undefined && blocksOf(history) === 'contradictory'
}

const shapes: Record<string, Shape> = {
  'unique values': plain,
  'equal timestamps': { ...plain, span: 5, longest: 4 },
  'failed compare-and-sets without the actual value': { ...plain, blind: 70, misses: 60, swaps: 45 },
  deletes: { ...plain, deletes: 15 },
  'repeated values': { ...plain, repeated: 20, swaps: 20, longest: 4 },
  everything: { ...plain, deletes: 10, repeated: 5, blind: 40, misses: 40 },
  chains: { ...plain, writes: 10, swaps: 60, misses: 5 },
}

describe.each(Object.entries(shapes))('with %s', (_, shape) => {
  test('brute force confirms each contradiction, and with unique values there always is one', () => {
    const hasUniqueValues = shape.deletes === 0 && shape.repeated === 0
    const seen = { contradictory: 0, missed: 0 }
    for (let seed = 1; seed <= 1500; seed++) {
      const { model, operations } = randomHistory(shape, seed)
      const isIllegal = bruteForce(model, operations) === 'illegal'
      if (isRefuted(model, operations)) {
        expect({ seed, isIllegal }).toEqual({ seed, isIllegal: true })
        seen.contradictory++
      } else if (isIllegal && hasUniqueValues && !operations.some(isRefusal)) seen.missed++
    }
    expect(seen.contradictory).toBeGreaterThan(70)
    expect(seen.missed).toBe(0)
  })

  test('the model accepts each order of blocks, and with unique values and no refusals there always is one', () => {
    const hasUniqueValues = shape.deletes === 0 && shape.repeated === 0
    const seen = { ordered: 0, missed: 0 }
    for (let seed = 1; seed <= 1500; seed++) {
      const { model, operations } = randomHistory(shape, seed)
      const history = registerHistory(model, operations)
      const blocks = history && blocksOf(history)
      if (history === undefined || blocks === undefined || blocks === 'contradictory') continue
      const order = orderOfBlocks(history, blocks)
      if (order !== undefined) {
        expect([seed, replayIndexes(model, operations, order, 'whole')]).toEqual([seed, undefined])
        seen.ordered++
      } else if (hasUniqueValues && !operations.some(isRefusal)) seen.missed++
    }
    expect(seen.ordered).toBeGreaterThan(500)
    expect(seen.missed).toBe(0)
  })

  test('the general search confirms each contradiction of a longer history', () => {
    let contradictory = 0
    const longer = { ...shape, operations: 24, span: shape.span * 4 }
    for (let seed = 1; seed <= 400; seed++) {
      const { model, operations } = randomHistory(longer, seed)
      if (!isRefuted(model, operations)) continue
      const { verdict } = search(model, operations, { budget: 1e6, isOver: () => false })
      expect({ seed, verdict }).toEqual({ seed, verdict: 'illegal' })
      contradictory++
    }
    expect(contradictory).toBeGreaterThan(15)
  })
})

/** A failed compare-and-set whose answer lacks the actual value. */
function isRefusal({ input, output }: KvOperation): boolean {
  return input.f === 'cas' && output?.swapped === false && output.found === undefined
}

const never = Number.POSITIVE_INFINITY

function history(
  ...drafts: [call: number, end: number, input: KvInput, output?: KvOperation['output']][]
): KvOperation[] {
  return drafts.map(([call, end, input, output], id) => ({ id, process: id, input, output, call, return: end }))
}
const read = (value: KvValue): [KvInput, { value: KvValue }] => [{ f: 'read' }, { value }]
const write = (value: KvValue): [KvInput, object] => [{ f: 'write', value }, {}]
const swap = (from: KvValue, to: KvValue): [KvInput, object] => [{ f: 'cas', value: [from, to] }, { swapped: true }]
const failedSwap = (from: KvValue): [KvInput, object] => [{ f: 'cas', value: [from, 99] }, { swapped: false }]

const known: [title: string, operations: KvOperation[], isContradictory: boolean][] = [
  ['an empty history', [], false],
  ['a read of a value that was never written', history([0, 1, ...write(1)], [2, 3, ...read(2)]), true],
  [
    'a read after the value was overwritten',
    history([0, 1, ...write(1)], [2, 3, ...write(2)], [4, 5, ...read(1)], [6, 7, ...read(2)]),
    true,
  ],
  ['the initial value after a write', history([0, 1, ...write(1)], [2, 3, ...read(null)]), true],
  [
    'two compare-and-sets of one write',
    history([0, 1, ...write(1)], [2, 9, ...swap(1, 2)], [2, 9, ...swap(1, 3)]),
    true,
  ],
  ['a cycle of compare-and-sets', history([0, 9, ...swap(1, 2)], [0, 9, ...swap(2, 1)]), true],
  [
    'a chain of pending compare-and-sets that took effect, as a read shows',
    history([0, never, ...write(1)], [0, never, ...swap(1, 2)], [0, never, ...swap(2, 3)], [5, 6, ...read(3)]),
    false,
  ],
  [
    'a read of a value after a pending compare-and-set replaced it',
    history([0, never, ...write(1)], [0, never, ...swap(1, 2)], [5, 6, ...read(2)], [7, 8, ...read(1)]),
    true,
  ],
  [
    'a delete that no read observed',
    history([0, 1, ...write(1)], [0, 4, { f: 'delete' }, {}], [2, 9, ...read(1)]),
    false,
  ],
  [
    'a read that observed a delete, as the initial value was overwritten before',
    history([0, 1, ...write(1)], [2, 3, ...read(1)], [4, 5, { f: 'delete' }, {}], [6, 7, ...read(null)]),
    false,
  ],
  [
    'a read that observed either the initial value or a delete',
    history([0, 9, { f: 'delete' }, {}], [0, 9, ...write(1)], [1, 8, ...read(null)]),
    false,
  ],
  [
    'a compare-and-set that consumed one of two deletes',
    history([0, 9, ...write(1)], [0, 9, { f: 'delete' }, {}], [0, 9, { f: 'delete' }, {}], [1, 8, ...swap(null, 2)]),
    false,
  ],
  [
    'a failed compare-and-set that fits only before a concurrent write of its expected value',
    history([0, 9, ...write(1)], [1, 2, ...failedSwap(1)], [3, 4, ...read(1)]),
    false,
  ],
  [
    'a failed compare-and-set that has no place',
    history([0, 1, ...write(1)], [2, 3, ...failedSwap(1)], [4, 5, ...read(1)]),
    false,
  ],
]

test.each(known)('%s', (_, operations, expected) => {
  expect(isRefuted(casRegister, operations)).toBe(expected)
})
