import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import type { JsonTestResults } from 'vitest/node'
import { shareOfCommit, shares } from './shares.ts'

const root = join(import.meta.dirname, '..')

test('commits choose each share about equally often', () => {
  const commits = Array.from({ length: 100 * shares.length }, (_none, at) => at.toString(16).padStart(40, '0'))
  const chosen = Map.groupBy(commits, shareOfCommit)
  expect(shares.filter((share) => (chosen.get(share)?.length ?? 0) < 70)).toEqual([])
})

/** Has two long tests for each share, which get their tag in all the ways that Vitest offers. */
const files = {
  'mixed.test.ts': `import { describe, test } from 'vitest'
    const rows = Array.from({ length: ${shares.length - 1} }, (_, at) => at)
    test('quick', () => {})
    test('long', { tags: ['long'] }, () => {})
    describe('suite', { tags: ['long'] }, () => test.each(rows)('long row', () => {}))`,
  'whole.test.ts': `// @module${'-'}tag long
    import { test } from 'vitest'
    for (let left = ${shares.length}; left > 0; left--) test.concurrent('long', () => {})`,
}

test("each long test is in exactly one share, and CI's filter runs only that share", { tags: ['slow'] }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-shares-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  const flags = [
    '--config',
    join(root, 'vitest.config.ts'),
    '--root',
    cwd,
    '--reporter=json',
    '--outputFile=report.json',
  ]
  await execa('vitest', ['run', ...flags, '--tags-filter=!long||share-2'], { cwd, preferLocal: true })

  const { testResults }: JsonTestResults = JSON.parse(readFileSync(join(cwd, 'report.json'), 'utf8'))
  expect(testResults).toHaveLength(2)
  for (const { assertionResults } of testResults) {
    const long = assertionResults.filter(({ title }) => title !== 'quick')
    const given = long.map(({ tags }) => tags.filter((tag) => tag !== 'long').join())
    expect(given.toSorted()).toEqual(shares.toSorted())
    expect(long.map(({ status }) => status)).toEqual(given.map((share) => (share === 'share-2' ? 'passed' : 'skipped')))
  }
  const quick = testResults.flatMap(({ assertionResults }) => assertionResults).find(({ title }) => title === 'quick')
  expect(quick).toMatchObject({ status: 'passed', tags: [] })
})
