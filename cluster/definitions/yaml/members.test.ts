import { expect, test } from 'vitest'
import { membersIn } from '../clients/change-requests.ts'
import { definedNodes } from '../nodes.ts'
import { templateDefinition } from './template.ts'

const base = `
ports: { http: both }
lists: { peers: '{id}={shown.http}' }
start: store --bootstrap {all.peers}
files: { id: '{id}', mode: bootstrap }
operations: { read: { request: 'GET /{key}' } }
surelyFailed: [9]
`
const members = `
members:
  list: { command: 'echo [{"n":"n1","ID":"a"},{"n":"127.0.0.1:1003","ID":"c","learns":true}]', id: ID, node: n, isLearner: learns }
  add: { command: 'echo {id} adds {other.peers} in generation {other.generation}' }
  remove: { command: 'echo {id} removes {member} of {other.id}' }
  promote: { command: 'echo {id} promotes {member} of {other.id}' }
  start: store --join {members.peers} --generation {generation}
  files: { mode: 'join {joins}' }
`
const nodes = definedNodes({
  definition: { ports: { http: 'both' } },
  directory: '/data',
  ports: { n1: { http: 1001 }, n2: { http: 1002 }, n3: { http: 1003 } },
  shared: {},
  options: {},
  roster: { generations: new Map([['n3', 2]]), members: ['n1', 'n3'] },
})
const [n1, n3] = [nodes[0]!, nodes[2]!]

test('a node that joins has its own command and files, which know its generation and the members', () => {
  const { files, start } = templateDefinition(base + members)
  expect(start(n1)).toEqual(['store', '--bootstrap', 'n1=127.0.0.1:1001,n2=127.0.0.1:1002,n3=127.0.0.1:1003'])
  expect(start(n3)).toEqual(['store', '--join', 'n1=127.0.0.1:1001,n3=127.0.0.1:1003', '--generation', '2'])
  expect(files?.(n1)).toEqual({ id: 'n1', mode: 'bootstrap' })
  expect(files?.(n3)).toEqual({ id: 'n3', mode: 'join true' })
})

test('commands list, add, remove and promote members', async () => {
  const definition = templateDefinition(base + members)
  const client = await definition.connect(n1)
  expect(membersIn(await definition.members?.list(client, n1), nodes)).toEqual([
    { id: 'a', node: 'n1' },
    { id: 'c', node: 'n3', isLearner: true },
  ])
  expect(await definition.members?.add?.(client, n3)).toBe('n1 adds n3=127.0.0.1:1003 in generation 2')
  expect(await definition.members?.remove(client, 'c', n3)).toBe('n1 removes c of n3')
  expect(await definition.members?.promote?.(client, 'c', n3)).toBe('n1 promotes c of n3')
  expect(membersIn([{ id: 'b', node: 'http://localhost:1002' }], nodes)).toEqual([{ id: 'b', node: 'n2' }])
})

test('there is no list if beforeList fails', async () => {
  const definition = templateDefinition(`${base}${members}  beforeList: { command: 'false' }`)
  await expect(definition.members?.list(await definition.connect(n1), n1)).rejects.toThrow('false exited with code 1')
})

test('the names of these placeholders stay free for lists and for variables of a shell', () => {
  const script = `echo $\{members} $\{generation} {members} {all.members}`
  const { start } = templateDefinition(base.replace('peers:', 'members:').replace(/store --.*/, script))
  const all = 'n1=127.0.0.1:1001,n2=127.0.0.1:1002,n3=127.0.0.1:1003'
  expect(start(n1)).toEqual(['echo', `$\{members}`, `$\{generation}`, 'n1=127.0.0.1:1001', all])
})

test.each([
  [/ {2}remove: .*\n/, '', 'members.remove is missing'],
  [/add: .*/, 'add: POST /members', 'members.add is "POST /members"; expected an object'],
  [', isLearner: learns', '', 'members.promote needs members.list.isLearner'],
  ['isLearner:', 'learner:', "members.list has no field 'learner'; did you mean 'isLearner'?"],
])('a mistake in members is named: %s', (right, wrong, expected) => {
  expect(() => templateDefinition(base + members.replace(right, wrong))).toThrow(expected)
})
