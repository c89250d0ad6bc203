import { expect, test } from 'vitest'
import { collectingWarnings } from '../../base/warnings.ts'
import { readFields } from './read-fields.ts'
import { systemFile } from './schema.ts'

function read(write: string, more = '') {
  return readFields(systemFile, `ports: { api: both }\nstart: store\noperations:\n  write: ${write}\n${more}`)
}

test.each([
  ['{ request: PUT /, body: { value: {value} } }', 'operations.write.body.value has {value} without quotes'],
  ['{ request: PUT /, body: [{value|json}] }', "write '{value|json}'"],
  ['{ request: PUT /, body: { {key}: 1 } }', "write '{key}'"],
  ['{ request: PUT /, ok: { leader: {shown.api} } }', "write '{shown.api}'"],
  ['{ request: PUT /{key} }', 'may need quotes'],
  ['{ request:\u00a0PUT / }', 'line 4 has a no-break or invisible space (U+00A0)'],
  ['\n    request:\u00a0PUT /\n    body: 1', 'line 5 has a no-break'],
  ['\n    request: PUT /\n    value: data\u00a0', 'line 6 has a no-break'],
  ['{ grpc: Kv/Put, proto: kv.proto }', 'move it to the top level'],
])('%j is refused with its cause', (write, message) => {
  expect(() => read(write)).toThrow(message)
})

test('objects and spaces that are meant stay as they are', () => {
  expect(read('{ request: PUT /, body: [{ value: null }, {sync}, 5\u00a0km], absent: {value} }').operations).toEqual({
    write: { request: 'PUT /', body: [{ value: null }, { sync: null }, '5\u00a0km'], absent: { value: null } },
  })
})

test('merge keys and CR line ends are read', () => {
  const { operations } = read('&put { request: PUT /, body: 1 }\r  delete: { <<: *put, body: 2 }')
  expect(operations).toMatchObject({ delete: { request: 'PUT /', body: 2 } })
})

test('an option that YAML changes gets a warning', () => {
  const warnings: string[] = []
  collectingWarnings(warnings, () => read('{ request: PUT / }', "options: { a: 1.10, b: '1.10', c: 1.5 }"))
  expect(warnings).toEqual([expect.stringContaining('options.a is 1.10, which is read as the number 1.1')])
})

test.each<[string, string, string, number]>([
  ['body', '{ other.id }', '{other.id}', 0],
  ['body', '{ value }', '{value}', 0],
  ['body', 'http://{other.shown.api }/{ key|json}', 'http://{other.shown.api}/{key|json}', 0],
  ['request', 'PUT /kv/{ key }', 'PUT /kv/{key}', 0],
  ['text', 'SET { key } 1', 'SET { key } 1', 1],
  ['text', '{ get(key: "{key}") { value } }', '{ get(key: "{key}") { value } }', 0],
  ['text', '{{ env.HOME }} { print } const { id } = a', '{{ env.HOME }} { print } const { id } = a', 0],
])('the %s %s is read as %s, with %i warnings', (field, given, expected, count) => {
  const warnings: string[] = []
  const write = JSON.stringify({ request: 'PUT /', [field]: given })
  const { operations } = collectingWarnings(warnings, () => read(write))
  expect([Object(operations).write[field], warnings.length]).toEqual([expected, count])
})
