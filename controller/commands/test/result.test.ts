import { expect, test } from 'vitest'
import { withMoreTime } from './result.ts'

test.each([
  ['--for 20s --jobs 1', 20_000, '--jobs 1 --for 1m'],
  ['--jobs 1 --for=0s', 0, '--jobs 1 --for 1m'],
  ['--jobs 1', 180_000, '--jobs 1 --for 9m'],
])('after an undecided call with %s, the next one searches for longer', (typed, forMs, next) => {
  expect(withMoreTime(typed.split(' '), forMs).join(' ')).toBe(next)
})
