import { expect, test } from 'vitest'
import { countedSeed } from './options.ts'

test.each([
  ['v6-7', 'v6-7'],
  ['v6-plain-7', 'v6-plain-7'],
  ['7', 'v6-7'],
  ['plain-7', 'v6-plain-7'],
])('seeds can be counted from %s', (given, seed) => {
  expect(countedSeed(given)).toBe(seed)
})

test.each(['v6-plain', 'V2-7', '-1', '9007199254740993'])(
  'the first seed %s is refused with the valid forms',
  (seed) => {
    expect(() => countedSeed(seed)).toThrow('a seed such as 1, plain-1 or v6-1, with at most 15 digits')
  },
)
