import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { freshRoot, makeRun } from '../../../results/catalog/runs.fixture.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { saveCommand } from './save.ts'

const root = freshRoot()
beforeAll(() => {
  const stored = makeRun(root, { name: 'failed', outcome: 'illegal' })
  writeFileSync(join(stored.dir, 'plan.json'), JSON.stringify(planOf({ seed: 'v6-plain-1' })))
  writeOutcome(stored.dir, {
    ...readWithoutHistory(stored.dir).outcome!,
    reproducer: { hits: 5, tries: 5, experiments: [] },
  })
  vi.spyOn(console, 'log').mockImplementation(() => {})
})
afterAll(() => {
  vi.restoreAllMocks()
  rmSync(root, { recursive: true })
})

function saveOver(content: string): { readonly saving: Promise<unknown>; text(): string } {
  const file = join(root, 'store.yaml')
  writeFileSync(file, content)
  const saving = saveCommand().parseAsync(['failed', file, '--root', root], { from: 'user' })
  return { saving, text: () => readFileSync(file, 'utf8') }
}

test('it does not overwrite another YAML file, such as the definition', async () => {
  const { saving, text } = saveOver('nodes: 3\n')
  await expect(saving).rejects.toThrow('exists and is no reproducer')
  expect(text()).toBe('nodes: 3\n')
})

test('it replaces an earlier reproducer', async () => {
  const { saving, text } = saveOver('# A reproducer\nfaultline-reproducer: 1\n')
  await saving
  expect(text()).toContain('failedBefore: { hits: 5, tries: 5 }')
})
