import { expect, test } from 'vitest'
import { FilePatterns } from './file-patterns.ts'

test.each([
  ['wal/000000000000000a-00000000000004f1.wal', 'wal/*.wal'],
  ['snapshot.3b241101-e2bb-4255-beef-4136c566a962', 'snapshot.*'],
  ['tmp-xKqZTe/hardState.json', 'tmp-*/hardState.json'],
  ['segment17.k3j2h1', 'segment*'],
  ['MANIFEST-000004', 'MANIFEST-*'],
  ['snap/db', 'snap/db'],
])('%s has the pattern %s', (file, pattern) => {
  expect(new FilePatterns().of(file)).toBe(pattern)
})

test('arbitrary words give a bounded number of patterns', () => {
  const patterns = new FilePatterns()
  const all = Array.from({ length: 100 }, (_none, at) => patterns.of('x'.repeat(at + 1)))
  expect([new Set(all).size, patterns.of('x')]).toEqual([25, 'x'])
})
