import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { systemNamed } from '../plan/parts.ts'
import { initCommand } from './init.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-init-'))
afterEach(() => rmSync(directory, { recursive: true, force: true }))

test.each(['my-store.yaml'])('%s can be loaded, and is never overwritten', async (name) => {
  const file = join(directory, name)
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  await initCommand().parseAsync([file], { from: 'user' })
  expect(log.mock.lastCall?.[0]).toContain(`\n  npx faultline check-system ${file}`)
  expect(systemNamed(file).operations).toEqual(['read', 'write', 'cas', 'delete'])
  const before = readFileSync(file, 'utf8')
  await expect(initCommand().parseAsync([file], { from: 'user' })).rejects.toThrow('which exists already')
  expect(readFileSync(file, 'utf8')).toBe(before)
})
