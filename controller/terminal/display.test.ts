import { stripVTControlCharacters } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { hanging, indented, whole } from '../../results/format/lines.ts'
import { illegalRun } from '../../results/store/examples.fixture.ts'
import { coreLanes, textReportOf } from '../../results/text/run/text.ts'
import { coloured, endOfRunText, wrapped } from './display.ts'

test('prose is broken between words, and goes on below its first word or after its label', () => {
  expect(wrapped('  one two three\nfour', 10)).toBe('  one two\n  three\nfour')
  expect(wrapped(hanging('ops   ', '12 ok'), 8)).toBe('ops   12\n      ok')
  expect(wrapped('averylongword and more', 10)).toBe('averylongword\nand more')
  expect(wrapped(indented(hanging('ops ', '12 ok')), 8)).toBe('  ops 12\n      ok')
})

test('the caller says which lines stay whole, and their words do not', () => {
  expect(wrapped(whole('git bisect run x'), 10)).toBe('git bisect run x')
  expect(wrapped('repeat the run', 10)).toBe('repeat the\nrun')
})

test('in a narrow terminal, a report keeps its commands and its drawing whole', () => {
  onTestFinished(() => void Reflect.deleteProperty(process.stdout, 'columns'))
  Object.defineProperty(process.stdout, 'columns', { value: 30, configurable: true })
  const run = illegalRun()
  const rows = stripVTControlCharacters(coloured(textReportOf(run).paragraphs, 'illegal', true)).split('\n')
  const lanes = coreLanes(run.outcome?.failures[0]?.anomaly?.core ?? [])
  expect(lanes.length).toBeGreaterThan(1)
  expect(rows).toEqual(expect.arrayContaining([...lanes, `repeat  ${run.environment.repeat}`]))
  expect(rows.find((row) => row.startsWith('system '))?.length).toBeLessThanOrEqual(30)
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
