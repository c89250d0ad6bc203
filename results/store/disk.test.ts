import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isLocked, lockDirectory } from './disk.ts'

test('a directory has one lock, which is free again when its process is killed', { tags: ['slow'] }, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-lock-'))
  const lock = JSON.stringify(join(import.meta.dirname, 'disk.ts'))
  const script = `const { lockDirectory } = await import(${lock}); globalThis.unlock = lockDirectory(${JSON.stringify(dir)}); console.log('locked'); setInterval(() => {}, 1000)`
  const other = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  try {
    expect(isLocked(dir)).toBe(false)
    await once(other.stdout, 'data')
    expect(lockDirectory(dir)).toBeUndefined()
    expect(isLocked(dir)).toBe(true)
    other.kill('SIGKILL')
    await once(other, 'exit')
    expect(isLocked(dir)).toBe(false)
    const unlock = lockDirectory(dir)
    expect(lockDirectory(dir)).toBeUndefined()
    unlock?.()
    const unlockAgain = lockDirectory(dir)
    expect(unlockAgain).toBeDefined()
    unlockAgain?.()
  } finally {
    other.kill('SIGKILL')
    rmSync(dir, { recursive: true })
  }
})

// On ext4, one of the next directories gets the inode of a removed one.
test('a new directory does not inherit the lock of a removed one', () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-lock-'))
  const removed = mkdtempSync(join(root, 'run-'))
  const unlock = lockDirectory(removed)
  try {
    expect(isLocked(removed)).toBe(true)
    rmSync(removed, { recursive: true })
    const created = Array.from({ length: 100 }, () => mkdtempSync(join(root, 'run-')))
    expect(created.filter(isLocked)).toEqual([])
  } finally {
    unlock?.()
    rmSync(root, { recursive: true })
  }
})
