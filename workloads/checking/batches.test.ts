import fc from 'fast-check'
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { batchesOf, eventsOf, opsPerBatch } from './batches.ts'
import { checkModel } from './model.ts'
import { opOf } from './op.ts'

function readOf(key: string, place: number, value = 0): Matched {
  const invocation: HistoryEvent = { index: 2 * place, timeUs: 2 * place, process: 0, type: 'invoke', f: 'read', key }
  const index = invocation.index + 1
  return { invocation, completion: { ...invocation, index, timeUs: index, type: 'ok', output: { value } } }
}

test('each key is in one batch with all its events in order, and only a single key makes a batch too large', () => {
  fc.assert(
    fc.property(
      fc.array(fc.constantFrom(...'abcdef'), { maxLength: 30 }),
      fc.integer({ min: 1, max: 12 }),
      (keys, size) => {
        const operations = keys.map((key, place) => readOf(key, place))
        const batches = batchesOf(operations, ({ invocation }) => invocation.key, size)
        expect(batches.flat()).toHaveLength(operations.length)
        for (const batch of batches) {
          const own = new Set(batch.map(({ invocation }) => invocation.key))
          expect(eventsOf(batch)).toEqual(eventsOf(operations).filter(({ key }) => own.has(key)))
          expect(batch.length <= size || own.size === 1).toBe(true)
        }
      },
    ),
  )
})

test('a violation in the last batch of a long history is found', () => {
  const operations = Array.from({ length: opsPerBatch }, (_, place) => readOf(`k${place % 1000}`, place))
  const wrong = readOf('last', opsPerBatch, 7)
  const found = checkModel({ name: 'counter' }, [...operations, wrong].map(opOf))
  expect(found).toMatchObject({ operations: [opOf(wrong)] })
})
