import { expect, test } from 'vitest'
import { collectingWarnings } from '../../base/warnings.ts'
import { definedNodes } from '../nodes.ts'
import { templateDefinition } from './template.ts'

function described(fields: string, { size = 3, wiped = '' } = {}) {
  const definition = templateDefinition(`ports: { api: both }\noperations: { read: { request: GET / } }\n${fields}`)
  const ports = Object.fromEntries([1, 2, 3].slice(0, size).map((number) => [`n${number}`, { api: 1000 + number }]))
  const roster = { generations: new Map(wiped ? [[wiped, 1]] : []) }
  const nodes = definedNodes({ definition, directory: '/a b', ports, shared: {}, options: {}, roster })
  return { commands: nodes.map((node) => definition.start(node)), files: definition.files?.(nodes[0]!) }
}

test.each([
  ["[--peer, '{id}']", '{others.peer}', ['--peer', 'n2', '--peer', 'n3']],
  ["['--peer={id}']", '{all.peer}', ['--peer=n1', '--peer=n2', '--peer=n3']],
  ["[-p, '{dir}', 5]", '{all.1.peer}', ['-p', '/a b/n2', '5']],
  ["[--peer, '{id}']", `'exec store {others.peer}'`, ['exec store --peer n2 --peer n3']],
  ["['{id}']", '{others.peer|json}', ['["n2","n3"]']],
  ["'{id}'", '{others.peer}', ['n2,n3']],
])('with the list %s, %s becomes %j', (list, placeholder, expected) => {
  expect(described(`lists: { peer: ${list} }\nstart: store ${placeholder}`).commands[0]).toEqual(['store', ...expected])
})

test('a single node gets no word for its peers, but still an empty one for a joined list', () => {
  const fields = "lists: { peer: [--peer, '{id}'], joined: '{id}' }\nstart: store {others.peer} {others.joined}"
  expect(described(fields, { size: 1 }).commands).toEqual([['store', '']])
})

test.each(["[--join, '{others.0.id}']", "'--join {others.0.id}'"])('only the first node lacks the words %s', (join) => {
  const fields = `lists: { join: { others: ${join} } }\nstart: store {join}`
  expect(described(fields).commands).toEqual([['store'], ['store', '--join', 'n1'], ['store', '--join', 'n1']])
  expect(described(fields, { size: 1 }).commands).toEqual([['store']])
})

test('a wiped first node joins, and does not bootstrap a second cluster', () => {
  const fields =
    "lists: { role: { first: --new, others: '--join {others.0.id}' } }\nstart: store {role}\nfiles: { a: '{role}' }"
  expect([described(fields).commands[0], described(fields).files]).toEqual([['store', '--new'], { a: '--new' }])
  expect(described(fields, { wiped: 'n1' }).commands[0]).toEqual(['store', '--join', 'n2'])
})

test('flags that are joined by commas keep their meaning, and the warning has the list that repeats them', () => {
  const commandWith = (line: string, warnings: string[]) =>
    collectingWarnings(warnings, () => described(`lists:\n  ${line}\nstart: store {others.peer}`).commands[0])
  const warnings: string[] = []
  expect(commandWith("peer: '--peer {id}'", warnings)).toEqual(['store', '--peer n2,--peer n3'])
  const [, advised = ''] = /`(.*)`/.exec(warnings.pop() ?? '') ?? []
  expect([commandWith(advised, warnings), warnings]).toEqual([['store', '--peer', 'n2', '--peer', 'n3'], []])
})
