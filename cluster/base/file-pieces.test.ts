import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fileLines, filePieces } from './file-pieces.ts'

test.each([
  ['an empty file', ''],
  ['one line without a line break', 'a'],
  ['empty lines', '\n\na\n\n'],
  ['characters that lie across two chunks', '€€€\n'.repeat(30_000)],
  ['a line that is longer than two chunks', `a\n${'€'.repeat(60_000)}\nb`],
])('%s is read completely', (_, text) => {
  const path = fileWith(text)
  expect([...filePieces(path)].join('')).toBe(text)
  expect([...fileLines(path)]).toEqual(text.split('\n'))
})

test('a byte order mark is dropped, and an invalid byte leaves the other text readable', () => {
  const path = fileWith(Buffer.concat([Buffer.from('\ufeffa\ncaf'), Buffer.from('é\nb', 'latin1')]))
  expect([...fileLines(path)]).toEqual(['a', 'caf\ufffd', 'b'])
})

test('a line of gigabytes is refused', { tags: ['slow'] }, () => {
  const path = fileWith('a\n')
  truncateSync(path, 3 * 2 ** 30)
  expect(() => [...fileLines(path)]).toThrow('has a line of more than 512 MB')
})

test('a line that is longer than asked for is cut, and the others stay whole', () => {
  const path = fileWith(`a\nbcd${'x'.repeat(1e6)}\ne\nfgh${'x'.repeat(1e6)}`)
  expect([...fileLines(path, 3)]).toEqual(['a', 'bcd', 'e', 'fgh'])
  expect([...filePieces(path, 3)].join('').length).toBeLessThan(300_000)
})

function fileWith(text: string | Buffer): string {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-pieces-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const path = join(dir, 'file')
  writeFileSync(path, text)
  return path
}
