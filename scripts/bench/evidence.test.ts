import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { lineOf, tables } from './evidence.ts'

const page = readFileSync(new URL('../../docs/evidence.md', import.meta.url), 'utf8')

test.each(Object.entries(tables))('the manual has the rows of the table %s, in their order', (_name, rows) => {
  const shown = page.split('\n\n').map((table) => table.split('\n').slice(2))
  expect(shown).toContainEqual(rows.map(({ title }) => expect.stringContaining(`| ${title} | `)))
})

test('a row shows the figures in the output, and no figure if they are missing', () => {
  const row = tables.speed[0]!
  const output = [
    '  this       22.3 s per CPU s, 1.17 CPU s per run, 778 MB; 40 valid',
    '  beside     20.1 s per CPU s, 1.30 CPU s per run, 778 MB; 40 valid',
    '  1.11 times the runs per CPU second of old; 40 of 40 runs identical',
  ]
  expect(lineOf(row, output.join('\n'))).toBe(`| ${row.title} | 1.11 |`)
  expect(lineOf(row, output[0]!)).toBeUndefined()
})
