import { expect, test } from 'vitest'
import { checkDefinition } from './check-definition.ts'
import { membersIn } from './clients/change-requests.ts'
import type { SystemDefinition } from './definition.ts'
import { hostnameAdvice, hostTable } from './host-names.ts'
import { assignPorts, definedNodes } from './nodes.ts'
import { isAt } from './yaml/requests.ts'
import { templateDefinition } from './yaml/template.ts'

const defined = (fields: string, start = 'store'): SystemDefinition =>
  templateDefinition(`ports: { http: 8080 }\nstart: ${start}\noperations: { read: { request: GET / } }\n${fields}`)

function nodesOf(definition: SystemDefinition) {
  const ports = assignPorts(definition, ['n1', 'n2'])
  return definedNodes({ definition, directory: '/', ports, shared: {}, options: {} }, '127.1.0.')
}

test.each([
  ['', { n1: 1, n2: 2 }],
  ["hostname: 'Raft-{number}'", { 'raft-1': 1, n1: 1, 'raft-2': 2, n2: 2 }],
  ['hostname: [alpha, beta.local]', { alpha: 1, n1: 1, 'beta.local': 2, n2: 2 }],
  ["hostname: 'n{index}'", { n0: 1, n1: 2, n2: 2 }],
])('the names for `%s` lead to their nodes', (fields, numbers) => {
  const addresses = Object.entries(numbers).map(([name, number]) => [name, `127.1.0.${number}`] as const)
  expect(hostTable(nodesOf(defined(fields)))).toEqual(new Map(addresses))
})

test('a command gets the names, and keeps the variable of a shell', () => {
  const fields = "hostname: 'raft-{number}'\nlists: { peers: '{hostname}:{port.http}' }"
  const variable = ['$', '{hostname}'].join('')
  const definition = defined(fields, `store {hostname} {all.hostname} {others.peers} ${variable}`)
  expect(definition.start(nodesOf(definition)[0]!)).toEqual([
    'store',
    'raft-1',
    'raft-1,raft-2',
    'raft-2:8080',
    variable,
  ])
})

test('a list gives the default number of nodes', () => {
  expect(defined('hostname: [a, b, c, d]').nodes).toBe(4)
  expect(defined('hostname: [a, b, c, d]\nnodes: 2').nodes).toBe(2)
})

test.each([
  ['raft', 'hostname is "raft" for n2 and for n1'],
  ['[a, A]', 'hostname is "A" for n2 and for n1'],
  ['[a]', 'hostname has no name for n2'],
  ["'raft-{number}:80'", 'without a port'],
  ["'a {number}'", 'expected a name such as raft-1'],
  ["'{host}'", 'expected a name such as raft-1'],
  ['[localhost, b]', 'not localhost'],
  ['{number}', "write '{number}'"],
])('the hostname %s is refused', (hostname, message) => {
  expect(() => nodesOf(defined(`hostname: ${hostname}`))).toThrow(message)
})

test('a string in this field of a definition in TypeScript is refused', () => {
  expect(() => checkDefinition({ ...defined(''), hostname: 'localhost' })).toThrow('hostname is "localhost"; expected')
})

test.each([
  [8080, 'http://raft-2:8080/kv/a', ['n2']],
  [8080, 'n1:8080', ['n1']],
  [80, 'http://raft-2/kv/a', ['n2']],
  [8080, 'http://raft-2/kv/a', []],
  [80, '/raft-2', []],
])('with the port %i, a redirect to %s leads to %j', (http, location, ids) => {
  const nodes = nodesOf({ ...defined("hostname: 'raft-{number}'"), ports: { http } })
  expect(nodes.filter((node) => isAt(node, { location })).map(({ id }) => id)).toEqual(ids)
})

test('a list of members may use the names', () => {
  const listed = ['raft-1', 'http://raft-2:8080', 'n1:8080'].map((node) => [{ id: node, node }])
  const nodes = nodesOf(defined("hostname: 'raft-{number}'"))
  expect(listed.map((list) => membersIn(list, nodes)[0]?.node)).toEqual(['n1', 'n2', 'n1'])
})

test.each([
  ['raft-2', "`hostname: 'raft-{number}'`"],
  ['kv2-node03.cluster1.local', "`hostname: 'kv2-node0{number}.cluster1.local'`"],
  ['node1 node0', "`hostname: 'node{index}'`"],
  ['n4 n5', '`nodes: 5`'],
  ['alpha', '`hostname: [alpha, beta, gamma]`'],
  ['db.example.com', '`hosts: false`'],
])('the advice for %s has %s', (names, advice) => {
  expect(hostnameAdvice(names.split(' '), ['n1', 'n2', 'n3'])).toContain(advice)
})
