import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import { coloured, endOfRunText, wrapped } from './display.ts'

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
    ['notes', 'note: late'],
    ['commands', 'report  r.html\nrepeat  npx'],
  ] as const
  const report = texts.map(([role, text]) => ({ role, lines: [{ text }] }))
  expect(stripVTControlCharacters(coloured(report, 'illegal', true))).toBe(
    'system    etcd\n\nnote: late\n\nc1 read\n\nILLEGAL: stale\n\nreport  r.html\nrepeat  npx',
  )
})

test.each([
  ['illegal', true, 'note proof'],
  ['illegal', false, 'proof ops note'],
  ['vacuous', true, 'ops note proof weaker'],
] as const)('after a run that is %s (terminal: %s), the output has: %s', (outcome, isTerminal, words) => {
  const report = [
    { role: 'evidence', lines: [{ text: 'proof' }, { text: 'weaker', isBackground: true }] },
    { role: 'statistics', lines: [{ text: 'ops' }] },
    { role: 'notes', lines: [{ text: 'note' }] },
  ] as const
  expect(stripVTControlCharacters(endOfRunText(report, outcome, isTerminal)).match(/\w+/g)).toEqual(words.split(' '))
})
