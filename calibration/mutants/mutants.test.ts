import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { mutantsOf, sets, writeMutant } from './mutants.ts'
import { mutationsOf } from './mutate.ts'

test('a mutation drops a statement or a condition, or shifts a comparison', { tags: ['slow'] }, async () => {
  const edits = await mutationsOf('a.mjs', 'console.log(1)\nif (a < b && c) save()\n')
  expect(edits.map(({ to }) => to).sort()).toEqual([
    'if (a < b && c) void 0',
    'if (a <= b && c) save()',
    'if (false) save()',
    'if (true && c) save()',
    'if (true) save()',
  ])
})

test.each(sets)('each mutant of the set %s still fits its store', { tags: ['slow'] }, (set) => {
  const project = mkdtempSync(join(tmpdir(), 'faultline-mutant-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  expect(mutantsOf(set).length).toBeGreaterThanOrEqual(60)
  for (const mutant of mutantsOf(set)) expect(() => writeMutant(mutant, project)).not.toThrow()
})

test('no held-out mutant is among those for tuning', () => {
  const edits = sets.flatMap(mutantsOf).map(({ store, file, from, to }) => JSON.stringify([store, file, from, to]))
  expect([mutantsOf('held-out').length, new Set(edits).size]).toEqual([60, edits.length])
})
