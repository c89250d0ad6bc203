import { expect, test } from 'vitest'
import { count, duration, moment, plural, shortened, shortenedAtWord } from './figures.ts'

test.each([
  [0, '0 µs'],
  [850, '850 µs'],
  [999.6, '1 ms'],
  [1_250, '1.25 ms'],
  [12_340, '12.3 ms'],
  [99_960, '100 ms'],
  [340_000, '340 ms'],
  [999_600, '1 s'],
  [12_500_000, '12.5 s'],
  [120_000_000, '2 min'],
  [200_000_000, '3 min 20 s'],
])('%d µs are shown as %s', (us, text) => {
  expect(duration(us)).toBe(text)
})

test('digits are grouped, and nouns have the right number', () => {
  expect([count(7), count(1_234), count(1_234_567), plural(1, 'op'), plural(2_000, 'op')]).toEqual([
    '7',
    '1,234',
    '1,234,567',
    '1 op',
    '2,000 ops',
  ])
})

test('a long text is cut between characters', () => {
  expect([shortened('abc', 3), shortened('abcd', 3), shortened('😀😀😀', 2)]).toEqual(['abc', 'ab…', '😀…'])
})

test.each([
  ['the log is not found', 'the log is not found'],
  ['the log entry is not contiguous', 'the log entry is …'],
  ['an AssertionErrorWithALongName', 'an AssertionErrorWi…'],
])('a title with "%s" ends after a whole word if it can', (text, expected) => {
  expect(shortenedAtWord(text, 20)).toBe(expected)
})

test('a sentence has no negative time', () => {
  expect([-242_000, 0].map(moment)).toEqual(['0.242 s before the clients started', '0.000 s'])
})
