import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { mutantsOf, sets, writeMutant } from './mutants.ts'
import { type Kind, mutationsOf } from './mutate.ts'

const heldOutCount = 26

async function mutated(kind: Kind, source: string): Promise<string[]> {
  const mutations = await mutationsOf('a.mjs', source)
  return mutations.flatMap((each) => (each.kind === kind ? each.edit.to : [])).sort()
}

test('a mutation drops a statement or a condition, or shifts a comparison', { tags: ['slow'] }, async () => {
  expect(await mutated('algorithm', 'console.log(1)\nif (a < b && c) save()\n')).toEqual([
    'if (a < b && c) void 0',
    'if (a <= b && c) save()',
    'if (false) save()',
    'if (true && c) save()',
    'if (true) save()',
  ])
})

test('a mutation empties a catch block, drops a part of it, or skips a check of an error', {
  tags: ['slow'],
}, async () => {
  const source = 'try { save() } catch (error) {\nundo()\nthrow error\n}\nif (bytesWritten !== size) retry()\n'
  expect(await mutated('handler', source)).toEqual([
    'if (false) retry()',
    'if (true) retry()',
    'try { save() } catch {}',
    'void 0',
    'void 0',
  ])
})

test('a mutation swallows the error of a disk call, but not in a planted bug', { tags: ['slow'] }, async () => {
  const source = "import fs from 'node:fs'\nfs.fsyncSync(file)\nif (hasBug('a')) fs.rmSync(path)\n"
  expect(await mutated('swallowed', source)).toEqual(['try { fs.fsyncSync(file) } catch {}'])
})

test.each(sets)('each mutant of the set %s still fits its store', { tags: ['slow'] }, (set) => {
  const project = mkdtempSync(join(tmpdir(), 'faultline-mutant-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  expect(mutantsOf(set).length).toBeGreaterThanOrEqual(heldOutCount)
  for (const mutant of mutantsOf(set)) expect(() => writeMutant(mutant, project)).not.toThrow()
})

test('no held-out mutant is among those for tuning', () => {
  const edits = sets.flatMap(mutantsOf).map(({ store, file, from, to }) => JSON.stringify([store, file, from, to]))
  expect([mutantsOf('held-out').length, new Set(edits).size]).toEqual([heldOutCount, edits.length])
})
