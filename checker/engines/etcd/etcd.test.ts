import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { Json } from '../../base/data/json.ts'
import { objects } from '../../models/objects.ts'
import { check } from '../check/check.ts'
import { etcd } from './model.ts'
import { isLegalByBruteForce, operationsIn, randomStore } from './random-stores.fixture.ts'

const stores = caseCount(2400)

test('the procedure, the general search and brute force agree on small random stores', { tags: ['slow'] }, () => {
  const counts = { valid: 0, illegal: 0, unknown: 0 }
  for (let seed = 0; seed < stores; seed++) {
    const before = seed % 4 === 0 ? 1 + (seed % 7) : 0
    const { recorded, isLegal } = randomStore(seed, before)
    const operations = operationsIn(recorded)
    const { verdict } = check(etcd, operations)
    counts[verdict]++
    if (isLegal) expect(verdict, `seed ${seed}`).toBe('valid')
    expect(check({ ...etcd, procedures: [] }, operations).verdict, `seed ${seed}`).toBe(verdict)
    // Brute force does not support a store with unknown initial contents.
    if (recorded.length > 7 || before > 0) continue
    expect(isLegalByBruteForce(recorded) ? 'valid' : 'illegal', `brute force, seed ${seed}`).toBe(verdict)
  }
  expect(counts.unknown).toBe(0)
  expect(Math.min(counts.valid, counts.illegal)).toBeGreaterThan(stores / 10)
})

test('the exported model has the hints readOnly and lost', () => {
  const { readOnly, lost, step, init, codec } = objects.etcd
  const request = (value: Json) => codec.input({ f: 'txn', process: 0, value })
  const [range, txn] = [request({ Type: 'range' }), request({ Type: 'txn' })]
  const at = (Revision: number) => codec.output(range, { Revision })
  expect([readOnly?.(range, at(5)), readOnly?.(txn, undefined)]).toEqual([true, false])
  const [store] = step(init(), range, at(5))
  expect([4, 5, 6].map((revision) => lost?.(store, range, at(revision)))).toEqual([true, false, false])
})
