import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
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
