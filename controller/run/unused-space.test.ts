import { linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freeUnusedSpace } from './nodes.ts'

test('reserved space that a node never used is freed, and its files keep their content', () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-space-'))
  const file = join(root, '0.wal')
  const content = Buffer.concat([Buffer.from('an entry'), Buffer.alloc(4 << 20)])
  writeFileSync(file, content)
  writeFileSync(join(root, 'wal-0'), content)
  linkSync(join(root, 'wal-0'), join(root, 'synced'))
  freeUnusedSpace(root)
  expect(readFileSync(file).equals(content)).toBe(true)
  expect(statSync(file).blocks * 512).toBeLessThan(1 << 17)
  expect(readdirSync(root)).toEqual(['0.wal', 'synced', 'wal-0'])
  expect(statSync(join(root, 'synced')).ino).toBe(statSync(join(root, 'wal-0')).ino)
  rmSync(root, { recursive: true })
})

test('a file behind a link to another directory is not replaced', () => {
  const [nodes, outside] = ['nodes', 'outside'].map((name) => mkdtempSync(join(tmpdir(), `faultline-${name}-`)))
  const file = join(outside!, 'data')
  writeFileSync(file, Buffer.alloc(2 << 20))
  symlinkSync(outside!, join(nodes!, 'link'))
  const { ino } = statSync(file)
  freeUnusedSpace(nodes!)
  expect(statSync(file).ino).toBe(ino)
  for (const each of [nodes, outside]) rmSync(each!, { recursive: true })
})
