import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readText } from './read-text.ts'

test('a byte order mark is dropped, and another encoding than UTF-8 is refused', () => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-text-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const path = join(dir, 'store.yaml')
  writeFileSync(path, '\ufeffname: café')
  expect(readText(path)).toBe('name: café')
  for (const bytes of [Buffer.from('\ufeffname: a', 'utf16le'), Buffer.from('name: café', 'latin1')]) {
    writeFileSync(path, bytes)
    expect(() => readText(path)).toThrow('save it as UTF-8')
  }
})
