import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { gateFiles, namespaceFiles, partNames, testFiles } from './parts.ts'

const root = join(import.meta.dirname, '../..')
const files = testFiles()

test('each file of tests is in a part, or a journey runs it', () => {
  const all = globSync('{calibration,checker,cluster,controller,nemesis,results,scripts,workloads}/**/*.test.ts', {
    cwd: root,
    exclude: ['**/node_modules', 'results/{runs,campaigns}'],
  })
  const inParts = files.flatMap(({ part, path }) => (part === undefined ? [] : path))
  const onlyInGate = 'controller/tests/journeys/npm-test.real.test.ts'
  expect([...inParts, ...namespaceFiles(), onlyInGate].sort()).toEqual(all.sort())
  expect(gateFiles().whole).toContain(onlyInGate)
})

test('no path is a part of another, because Vitest selects files by a part of their path', () => {
  const paths = files.map(({ path }) => path)
  expect(paths.filter((path) => paths.some((other) => other !== path && other.includes(path)))).toEqual([])
})

test('CONTRIBUTING.md says when to run each part', () => {
  const [, table = ''] = readFileSync(join(root, 'CONTRIBUTING.md'), 'utf8').split('| part | tests |')
  const named = table.split('\n\n')[0]?.match(/(?<=^\| `)[^`]+/gm)
  expect(named?.sort()).toEqual(partNames.toSorted())
})
