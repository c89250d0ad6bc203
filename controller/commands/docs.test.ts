/** Compares the pages in `docs/` with the code. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { models, objects } from 'porcupine-ts/models'
import { expect, test } from 'vitest'
import { checkCluster, clusterTemplate } from '../../cluster/runtimes/already-running/definition.ts'
import { systems } from '../../cluster/systems/index.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { files } from '../../results/store/run.ts'
import { ManualPage } from '../../scripts/manual-page.ts'
import { leadsSomewhere } from '../../scripts/markdown-links.ts'
import { commands } from './index.ts'

const root = join(import.meta.dirname, '..', '..')

function page(name: string): string {
  return readFileSync(join(root, 'docs', name), 'utf8')
}

const fileNames = Object.fromEntries(Object.values(files).map((name) => [name, name]))

test.each([
  ['installation.md', { systems }],
  ['check.md', { models, objects }],
  ['../cluster/raft-kv/known-bugs.md', { bugs }],
  ['results.md', { outcomes }],
  ['formats.md', { fileNames }],
])('docs/%s has a row for each entry of its registries', (name, registries) => {
  const text = page(name)
  const missing = Object.values(registries)
    .flatMap((registry) => Object.keys(registry))
    .filter((entry) => !new RegExp(`^\\|[^|]*\`${entry}\``, 'm').test(text))
  expect(missing).toEqual([])
})

test('docs/results.md gives the exit code of each outcome', () => {
  const text = page('results.md')
  const wrong = Object.entries(outcomes).filter(
    ([name, { exitCode }]) => !text.includes(`| \`${name}\` | ${exitCode} |`),
  )
  expect(wrong).toEqual([])
})

test.each(Object.entries(commands))('the help of %s has few flags, or common ones that exist', async (_name, entry) => {
  const flags = (await entry.load()).options.filter(({ hidden }) => !hidden).map(({ long }) => long)
  if (entry.common === undefined) expect(flags.length).toBeLessThan(8)
  else expect(flags).toEqual(expect.arrayContaining(entry.common.split(' ')))
})

test.each([
  ['nightly', '--time', /default: random, usually 20 or 30/],
  ['nightly', '--op-timeout', /default: random, usually 150, 300 or 1000/],
  ['campaign', '--op-timeout', /default: 1000, .*; with --for, random/],
])('the help of %s says that %s is drawn', async (name, flag, expected) => {
  const { options } = await commands[name]!.load()
  expect(options.find(({ long }) => long === flag)?.description).toMatch(expected)
})

test.each([
  ['../README.md', 'raft.yaml'],
  ['your-system.md', 'store.yaml'],
])('docs/%s shows example/%s as it is', (shownIn, name) => {
  const [, ...code] = page(`example/${name}`).split('\n') // The first line says how to use the file.
  expect(page(shownIn)).toContain(code.join('\n').trim())
})

test.each(Object.entries(commands))('the examples in the help of %s use only its options', async (_name, entry) => {
  for (const example of entry.examples ?? []) {
    expect((await entry.load()).parseOptions(example.split(' ')).unknown, example).toEqual([])
  }
})

test('the commands from the first test to a confirmed fix exist, and so do their options', async () => {
  const text = ['../README.md', 'your-system.md', 'screens.md', 'findings.md', 'verify.md'].map(page).join('')
  const typed = new ManualPage(text).commands().filter(({ command }) => command.startsWith('npx faultline '))
  expect(typed.length).toBeGreaterThan(12)
  for (const { command } of typed) {
    const [, , first = '', ...words] = command.split(' ')
    expect((await commands[first]!.load()).parseOptions(words).unknown, command).toEqual([])
  }
})

test('the fix in the README deletes the line that it names', () => {
  const [, pattern = ''] = /sed -i "\/(.*)\/d"/.exec(page('../README.md')) ?? []
  const lines = page('example/raft.mjs').split('\n')
  const deleted = lines.flatMap((line, at) => (line.includes(pattern) ? at + 1 : []))
  expect(deleted).toHaveLength(1)
  expect(page('../README.md')).toContain(`Line ${deleted[0]} `)
})

test('the bug that docs/screens.md adds changes one line of its store', () => {
  const [, pattern = ''] = /sed -i 's\/(.*?)\.\*\//.exec(page('screens.md')) ?? []
  expect(page('example/raft.mjs').split(pattern)).toHaveLength(2)
})

test('each definition of a running cluster in the manual is valid', () => {
  const blocks = [...page('recipes.md').matchAll(/```yaml\n(nodes: \{.*?)```/gs)].map(([, text = '']) => text)
  expect(blocks).toHaveLength(1)
  const recipes = ['docker', 'kubernetes', 'ssh'].map((name) => page(`example/${name}/cluster.yaml`))
  for (const text of [...blocks, ...recipes]) {
    const definition = clusterTemplate(text, root)
    expect(definition, text).toBeDefined()
    if (definition) checkCluster(definition)
  }
})

test('every page that a message names exists', () => {
  const exclude = ['**/node_modules/**', '**/dist/**', 'results/runs/**']
  const named = globSync('**/*.ts', { cwd: root, exclude }).flatMap(
    (from) => readFileSync(join(root, from), 'utf8').match(/\bdocs\/[\w-]+\.md\b/g) ?? [],
  )
  expect(named.length).toBeGreaterThan(2)
  expect(named.filter((path) => !existsSync(join(root, path)))).toEqual([])
})

test('every heading that a message links to exists', () => {
  const exclude = ['**/node_modules/**', '**/dist/**', 'results/runs/**', '**/*.test.ts']
  const links = globSync('**/*.{ts,mts,cjs,mjs,yaml}', { cwd: root, exclude }).flatMap(
    (from) => readFileSync(join(root, from), 'utf8').match(/\b(?:docs|cluster)\/[\w/-]+\.md#[\w-]+/g) ?? [],
  )
  expect(links.length).toBeGreaterThan(10)
  expect(links.filter((link) => !leadsSomewhere(root, 'README.md', link))).toEqual([])
})

test('every file and folder that ARCHITECTURE.md or CONTRIBUTING.md names exists', () => {
  const text = page('../ARCHITECTURE.md') + page('../CONTRIBUTING.md')
  const paths = [...text.matchAll(/`([\w-]+\/\w[\w./-]*)`/g)].map(([, path = '']) => path)
  expect(paths.length).toBeGreaterThan(30)
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([])
})
