import fc from 'fast-check'
import { expect, test } from 'vitest'
import { testSeed } from './test-seed.ts'

test('a property without its own seed has that of the suite', () => {
  expect(fc.check(fc.property(fc.nat(), () => true)).seed).toBe(testSeed)
})
