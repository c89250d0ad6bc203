import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import { coloured, wrapped } from './display.ts'

test('long lines are broken between words, but neither drawings nor commands that are copied', () => {
  expect(wrapped('  one two three\nfour', 10)).toBe('  one two\n  three\nfour')
  expect(wrapped('ops   12 ok', 8)).toBe('ops   12\n      ok')
  expect(wrapped('averylongword and more', 10)).toBe('averylongword\nand more')
  for (const whole of ['repeat  npx faultline run --seed 1', 'c1 read  │├──┤ │ 1 s'])
    expect(wrapped(whole, 10)).toBe(whole)
})

test('in a terminal the finding comes last, before the commands', () => {
  const texts = [
    ['headline', 'ILLEGAL: stale'],
    ['evidence', 'c1 read'],
    ['statistics', 'system    etcd'],
    ['statistics', 'note: late'],
    ['commands', 'report  r.html\nrepeat  npx'],
  ] as const
  const report = texts.map(([role, text]) => ({ role, lines: [{ text }] }))
  expect(stripVTControlCharacters(coloured(report, 'illegal', true))).toBe(
    'system    etcd\n\nnote: late\n\nc1 read\n\nILLEGAL: stale\n\nreport  r.html\nrepeat  npx',
  )
})
