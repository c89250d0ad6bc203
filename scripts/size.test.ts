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
  const checkout = mkdtempSync(join(tmpdir(), 'faultline-size-'))
  onTestFinished(() => rmSync(checkout, { recursive: true }))
  for (const file of [
    'controller/planning/new/deep/draw.ts',
    'controller/planning/draw.test.ts',
    'controller/planning/fixtures/store.mjs',
    'controller/planning/README.md',
    'controller/new.ts',
    'checker/dist/index.js',
  ]) {
    mkdirSync(dirname(join(checkout, file)), { recursive: true })
    writeFileSync(join(checkout, file), 'one\n\nthree\n')
  }
  expect(sizesIn(checkout).filter(({ lines }) => lines > 0)).toMatchObject([
    { name: 'planner', lines: 3 },
    { name: 'shared code', lines: 3 },
  ])
})
