import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { sizesIn } from './size.ts'

test('no capability exceeds its limit of lines in scripts/size.ts', () => {
  const sizes = sizesIn(join(import.meta.dirname, '..'))
  expect(sizes.filter(({ limit, lines }) => lines > limit || lines === 0)).toEqual([])
})

test('each source file counts for one capability, and tests and built files for none', () => {
  const files = [
    'controller/planning/new/deep/draw.ts',
    'controller/planning/draw.test.ts',
    'controller/planning/fixtures/store.mjs',
    'controller/planning/README.md',
    'controller/new.ts',
    'checker/dist/index.js',
  ]
  expect(sizesOf(files, 'one\ntwo\n')).toMatchObject([
    { name: 'planner', lines: 2 },
    { name: 'shared code', lines: 2 },
  ])
})

test.for([
  ['new.ts', '/**\n * Größe → 😀\n */\nconst a = 1 // one\n\n// two\n/* three */ const b = 2\n', 2],
  ['new.ts', 'const glob = "a/*"\nconst script = `\n// text\n`\nconst end = "*/"\n', 5],
  ['new.tsx', 'const page = (\n  <p>\n    // text\n  </p>\n)\n', 5],
  ['new.css', '/* one\n   two */\np {\n  margin: 0; /* three */\n}\n', 3],
] as const)('comments and blank lines do not count in %s: %j', ([name, text, lines]) => {
  expect(sizesOf([`controller/${name}`], text)).toMatchObject([{ lines }])
})

/** The capabilities that have code in a checkout with these files. */
function sizesOf(files: readonly string[], text: string) {
  const checkout = mkdtempSync(join(tmpdir(), 'faultline-size-'))
  onTestFinished(() => rmSync(checkout, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(checkout, file)), { recursive: true })
    writeFileSync(join(checkout, file), text)
  }
  return sizesIn(checkout).filter(({ lines }) => lines > 0)
}
