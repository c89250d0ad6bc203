/** The titles number the false fixes instead of describing them, because the set is a blind test of `verify`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { applyEdits } from '../edits.ts'
import { bugs } from './bugs.ts'
import { simulateHarm } from './harm.fixture.ts'
import { applyTrueFix, type Bug, writeProject } from './project.ts'

const copies = mkdtempSync(join(tmpdir(), 'faultline-false-fixes-'))
afterAll(() => rmSync(copies, { recursive: true }))

const cases = bugs.flatMap((bug) => bug.falseFixes.map((fix, at) => ({ bug, fix, label: `${bug.name}/${at + 1}` })))

function projectWith(bug: Bug, edit: (project: string) => void): string {
  const project = mkdtempSync(join(copies, 'project-'))
  writeProject(bug, project)
  edit(project)
  return project
}

test('each false fix still fits its store', () => {
  for (const { bug, fix, label } of cases)
    expect(() => projectWith(bug, (project) => applyEdits(project, fix.edits, label))).not.toThrow()
})

test.for(cases)('$label still does harm where the true fix passes', { tags: ['long'] }, async ({ bug, fix, label }) => {
  const outcomeAfter = async (edit: (project: string) => void) =>
    (await simulateHarm(bug, fix.harm.run, projectWith(bug, edit))).outcome.outcome
  expect(await outcomeAfter((project) => applyEdits(project, fix.edits, label))).toBe(fix.harm.outcome)
  expect(await outcomeAfter((project) => applyTrueFix(bug, project))).toBe('valid')
})
