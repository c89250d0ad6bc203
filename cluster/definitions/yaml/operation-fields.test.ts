import { expect, test } from 'vitest'
import { clientOf } from './client.fixture.ts'
import { templateDefinition } from './template.ts'

/** The client responds with the key of each request, which is a line of JSON. */
const echo = `require('readline').createInterface(process.stdin).on('line', (line) => console.log(JSON.parse(line).key))`

test.each<[string, object, unknown, object]>([
  ['[cas: { fromAbsent: false }]', { type: 'ok', value: true }, null, { type: 'fail' }],
  ['{ read: , cas: { fromAbsent: false } }', { type: 'ok', value: true }, 1, { output: { swapped: true } }],
  ['{ cas: { ok: { type: ok } } }', { type: 'ok', value: false }, 1, { output: { swapped: false } }],
  [
    '{ cas: { mismatch: { type: fail, error: old } } }',
    { type: 'fail', error: 'old' },
    1,
    { output: { swapped: false } },
  ],
  ['{ cas: { mismatch: { value: null } } }', { type: 'info' }, 1, { type: 'info' }],
  ['{ cas: { mismatch: { error: old } } }', { type: 'fail', error: 'old' }, 1, { type: 'fail' }],
  ['{ cas: { surelyFailed: { error: busy } } }', { type: 'info', error: 'busy' }, 1, { type: 'fail' }],
  [
    '{ cas: { fromAbsent: false } }\nsurelyFailed: { error: busy }',
    { type: 'info', error: 'busy' },
    1,
    { type: 'info' },
  ],
])('beside client, the operations %s read %j rightly', { tags: ['slow'] }, async (operations, line, from, expected) => {
  const client = JSON.stringify(`'${process.execPath}' -e "${echo}"`)
  const { call } = clientOf(`client: ${client}\noperations: ${operations}`, [1])
  expect(await call({ f: 'cas', key: JSON.stringify(line), value: [from as number | null, 2] })).toMatchObject(expected)
})

test.each([
  ['client: a\noperations: { read: { request: GET / } }', 'operations.read has request; expected only value'],
  ['client: a\noperations: [read: { version: v }]', 'operations.read has version; expected only value'],
  ['client: a\noperations: [read: { fromAbsent: false }]', 'which only cas can have'],
  ['client: a\noperations: [cas: { fromAbsnt: false }]', "did you mean 'fromAbsent'?"],
  ['operations: { read: { value: a } }', 'operations.read has no request; expected request'],
  ['operations: [read]', 'operations is a list; expected a request'],
])('%j is refused', (fields, message) => {
  expect(() => templateDefinition(`ports: { api: both }\nstart: store\n${fields}`)).toThrow(message)
})
