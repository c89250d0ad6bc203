import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { noteTested } from '../../../results/findings/definitions.ts'
import { claimLabel } from '../../planning/inputs/labels.ts'
import { definitionNamed, usualDefinition } from './definition.ts'

const yaml = 'ports: { http: both }\nstart: node kv.mjs\noperations:\n  read: { request: GET / }\n'
const others = {
  'package.json': '{ "scripts": { "start": "node kv.mjs" } }',
  'compose.yaml': 'services:\n  kv: { image: kv }\n',
  'kv.mjs': 'throw new Error("executed")',
  'kv.test.ts': 'export default defineSystem({})',
  'node_modules/other/kv.yaml': yaml,
}

function projectWith(files: Record<string, string>): { dir: string; root: string } {
  const dir = freshRoot()
  onTestFinished(() => rmSync(dir, { recursive: true }))
  for (const [name, text] of Object.entries({ ...others, ...files })) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  return { dir, root: join(dir, 'results/runs') }
}

test.each([
  ['kv.yaml', yaml],
  ['test/broken.yml', `${yaml}  write: { request`],
  ['kv.json', '{ "start": "./kv", "operations": {} }'],
  ['gossip.yaml', 'protocol: maelstrom\nstart: ./gossip'],
  ['system.ts', 'export default defineSystem({})'],
])('%s is the only definition of its project', (name, text) => {
  const { dir, root } = projectWith({ [name]: text })
  expect(usualDefinition(root, dir)).toBe(`./${name}`)
})

test('a project without a definition is told how to get one', () => {
  const { dir, root } = projectWith({})
  expect(() => usualDefinition(root, dir)).toThrow('faultline init')
})

test('a folder stands for its only definition, unless a built-in system has its name', () => {
  const { dir } = projectWith({ 'kv/a.yaml': yaml, 'etcd/b.yaml': yaml, 'empty/notes.txt': '' })
  const named = ['kv', './kv/', 'etcd', './etcd', 'absent', 'kv/a.yaml'].map((name) => definitionNamed(name, dir))
  expect(named).toEqual(['./kv/a.yaml', './kv/a.yaml', 'etcd', './etcd/b.yaml', 'absent', 'kv/a.yaml'])
  expect(definitionNamed('.', join(dir, 'kv'))).toBe('./a.yaml')
  expect(() => definitionNamed('.', dir)).toThrow('several definitions')
  expect(() => definitionNamed('empty', dir)).toThrow(`no definition in ${join(dir, 'empty')}`)
})

test('of several definitions, it takes the one that it used last', () => {
  const { dir, root } = projectWith({ 'a.yaml': yaml, 'b.yaml': yaml })
  expect(() => usualDefinition(root, dir)).toThrow('./a.yaml, ./b.yaml')
  noteTested(root, claimLabel(root, join(dir, 'b.yaml')), {})
  for (const name of ['b.yaml', 'a.yaml']) claimLabel(root, join(dir, name))
  expect(usualDefinition(root, dir)).toBe('./b.yaml')
})
