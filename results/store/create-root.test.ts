import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { isInstalled } from '../../cluster/definitions/check-definition.ts'
import { listProjectFiles } from '../../cluster/definitions/project/files/list-files.ts'
import { projectWith } from '../../cluster/definitions/project/project.fixture.ts'
import { createRoot } from './store.ts'

test('a root that another command creates at the same moment is accepted', () => {
  const base = fs.mkdtempSync(join(tmpdir(), 'faultline-root-'))
  const { mkdirSync } = fs
  const second = vi.spyOn(fs, 'mkdirSync').mockImplementation((path) => {
    mkdirSync(path)
    return void mkdirSync(path)
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    second.mockRestore()
    syncBuiltinESMExports()
    fs.rmSync(base, { recursive: true })
  })
  createRoot(join(base, 'results/runs'))
  expect(second).toHaveBeenCalledTimes(2)
  expect(fs.readdirSync(join(base, 'results'))).toEqual(['runs'])
})

test.skipIf(!isInstalled('git'))("git ignores new folders of results, and none of the user's files (needs git)", () => {
  const cwd = projectWith({ 'results/notes.md': '', 'results/old/mine': '' })
  const roots = ['results/runs', 'results/campaigns', 'results/old', 'kept']
  for (const root of roots) createRoot(join(cwd, root))
  expect(listProjectFiles(cwd).size).toBe(2)
  for (const root of roots) fs.writeFileSync(join(cwd, root, 'new'), '')
  const untracked = execFileSync('sh', ['-c', 'git init -q && git ls-files --others --exclude-standard'], { cwd })
  expect(String(untracked)).toBe('kept/new\nresults/notes.md\nresults/old/mine\nresults/old/new\n')
})
