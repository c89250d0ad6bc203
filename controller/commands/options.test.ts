import { expect, test } from 'vitest'
import { countedSeed } from './options.ts'

test.each(['v3-7', 'v3-plain-7', '7'])('seeds can be counted from %s', (seed) => {
  expect(countedSeed(seed)).toBe(seed)
})

test.each(['v3-plain', 'V2-7', '-1', '9007199254740993'])(
  'the first seed %s is refused with the valid forms',
  (seed) => {
    expect(() => countedSeed(seed)).toThrow('a seed such as v6-1 or v6-plain-1, or a whole number')
  },
)
