import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { SourceMaps } from './source-maps.ts'

/** The file for a line of `app/dist/main.js`. Line 1 comes from the first source, and line 2 from the second. */
function fileOf(line: number, map: { sources: string[]; sourceRoot?: string }): string | undefined {
  const root = mkdtempSync(join(tmpdir(), 'faultline-maps-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const files = {
    'app/src/a b.ts': '',
    'shared/log.ts': '',
    'app/dist/main.js': 'a()\nb()\n//# sourceMappingURL=main.js.map',
    'app/dist/main.js.map': JSON.stringify({ version: 3, names: [], mappings: 'AAAA;ACAA', ...map }),
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(root, name, '..'), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  return new SourceMaps()
    .original({ file: join(root, 'app/dist/main.js'), line, column: 1 })
    ?.file.slice(root.length + 1)
}

test.each([
  '../src/a b.ts',
  'webpack:///./src/a b.ts',
  'webpack:///src/a b.ts',
  'webpack://kv/./src/a b.ts?3f2a',
  'webpack://kv/src/a b.ts',
  'webpack://@my/kv/./src/a b.ts',
  'webpack://@my/kv/src/a b.ts',
  'turbopack:///[project]/app/src/a b.ts',
  '/__parcel_source_root/src/a b.ts',
])('the source %s is found', (source) => {
  expect(fileOf(1, { sources: [source] })).toBe('app/src/a b.ts')
})

test('a source may have a root, or lie outside the project', () => {
  for (const sourceRoot of ['webpack:///', '../', '/'])
    expect(fileOf(1, { sourceRoot, sources: ['src/a b.ts'] })).toBe('app/src/a b.ts')
  expect(fileOf(1, { sources: ['webpack://kv/../shared/log.ts'] })).toBe('shared/log.ts')
})

test("a bundler's own code has no place, and a bundle without its sources keeps its own", () => {
  const bootstrap = 'webpack://kv/webpack/bootstrap'
  expect(fileOf(2, { sources: ['webpack://kv/./src/a b.ts', bootstrap] })).toBeUndefined()
  expect(fileOf(1, { sources: ['webpack://kv/./src/gone.ts', bootstrap] })).toBe('app/dist/main.js')
})
