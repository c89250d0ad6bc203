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
    'this checkout: 399 simulated seconds / 20.0 CPU seconds = 20.0',
    'median: 21 simulated seconds per CPU second',
  ]
  expect(lineOf(row, output.join('\n'))).toBe(`| ${row.title} | 21 |`)
  expect(lineOf(row, output[0]!)).toBeUndefined()
})
