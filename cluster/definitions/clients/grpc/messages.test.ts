import { join } from 'node:path'
import protobuf from 'protobufjs'
import { expect, test } from 'vitest'
import { extract } from '../../../base/placeholders.ts'
import { methodsIn } from '../../../base/proto-files.ts'
import { decodeMessage, encodeMessage, whyNever } from './messages.ts'

const methods = methodsIn('proto', [join(import.meta.dirname, 'fixtures/kv.proto')])
const member = methods.get('/test.v1.Admin/Change')!.request
const unset = {
  id: 0,
  role: 'FOLLOWER',
  term: 0,
  weight: null,
  peers: [],
  notes: {},
  shares: {},
  name: null,
  is_local: null,
}
const maxId = '18446744073709551615'

test.each([
  [{ weight: null }, '', {}],
  [{ id: maxId }, '08ffffffffffffffffff01', {}],
  [{ role: 'LEADER', term: -2 }, '10011803', {}],
  [{ role: 1, term: '1' }, '10011802', { role: 'LEADER', term: 1 }],
  [{ weight: 0, is_local: false }, '20004800', {}],
  [{ peers: [{ id: 7 }] }, '2a020807', { peers: [{ ...unset, id: 7 }] }],
  [{ notes: { [maxId]: 'é' } }, '320f08ffffffffffffffffff011202c3a9', {}],
  [{ shares: { false: 2 } }, '3a0b0800110000000000000040', {}],
  [{ name: [5] }, '42035b355d', { name: '[5]' }],
])('%j is sent as %s, and read with all its fields', (body, hex, changed) => {
  expect(Buffer.from(encodeMessage('body', member, body)).toString('hex')).toBe(hex)
  expect(decodeMessage(member, Buffer.from(hex, 'hex'))).toEqual({ ...unset, ...body, ...changed })
})

test.each([
  [{ isLocal: true }, "body: Member has no field 'isLocal'; did you mean 'is_local'?"],
  [{ peers: [{ id: -1 }] }, 'body.peers.0.id is -1; expected an integer that fits uint64'],
  [{ weight: 2 ** 31 }, 'an integer that fits int32'],
  [{ weight: 'k1' }, 'an integer that fits int32'],
  [{ id: 2 ** 60 }, 'expected quotes'],
  [{ role: 'leader' }, 'expected one of FOLLOWER, LEADER'],
  [{ is_local: 'no' }, 'expected true or false'],
  [{ peers: {} }, 'expected a list'],
  [{ name: 'a', is_local: true }, 'the oneof place allows one'],
  ['a', 'expected an object with the fields of Member'],
])('%j is refused', (body, message) => {
  expect(() => encodeMessage('body', member, body)).toThrow(message)
})

const signed32 = { fit: [-(2 ** 31), 2 ** 31 - 1], misfit: [2 ** 31, -(2 ** 31) - 1, 0.5] }
const unsigned32 = { fit: [2 ** 32 - 1], misfit: [2 ** 32, -1] }
const signed64 = { fit: [`${-(2n ** 63n)}`, `${2n ** 63n - 1n}`, -12345678], misfit: [`${2n ** 63n}`, 2 ** 53] }
const unsigned64 = { fit: [maxId, 12345678, 2 ** 53 - 1], misfit: [`${2n ** 64n}`, -1] }

test.each(
  Object.entries({
    float: { fit: [2 ** 24, 2 ** 30, -0.1, 1.5e-7], misfit: [2 ** 24 + 1, 0.123456789, 1e39, 1e-46, '1e999'] },
    double: { fit: [2 ** 24 + 1, 0.123456789, 1e300], misfit: ['9007199254740993', '1e999', '1e-999'] },
    int32: signed32,
    sint32: signed32,
    sfixed32: signed32,
    uint32: unsigned32,
    fixed32: unsigned32,
    int64: signed64,
    sint64: signed64,
    sfixed64: signed64,
    uint64: unsigned64,
    fixed64: unsigned64,
  }),
)('a number for a field of the type %s returns unchanged, or is refused', (name, { fit, misfit }) => {
  const isKey = /\d/.test(name)
  const fields = `${name} one = 1; repeated ${name} list = 2; map<${isKey ? name : 'string'}, ${name}> map = 3;`
  const type = protobuf.parse(`syntax = "proto3"; message M { ${fields} }`).root.resolveAll().lookupType('M')
  for (const one of fit) {
    const body = { one, list: [one], map: { [one]: one } }
    expect(decodeMessage(type, encodeMessage('body', type, body))).toEqual(body)
  }
  for (const one of misfit) expect(() => encodeMessage('body', type, { one }), `${one}`).toThrow('body.one is')
})

const document = methodsIn('proto', [join(import.meta.dirname, 'fixtures/struct.proto')]).get('/Documents/Put')!.request

test('a field of google.protobuf.Value is sent and read by its name in the .proto file', () => {
  const name = 'number_value'
  const bytes = encodeMessage('body', document, { fields: { a: { [name]: 5 } } })
  const read = decodeMessage(document, bytes)
  expect(Buffer.from(bytes).toString('hex')).toBe('0a0e0a01611209110000000000001440')
  expect([whyNever(document, ['fields', 'a', name]), extract(read, `fields.a.${name}`)]).toEqual([undefined, 5])
  expect(JSON.stringify(read)).toMatch(/^[^A-Z]*"number_value":5[^A-Z]*$/)
})

test.each([
  [{ string_valu: 'x' }, "did you mean 'string_value'?"],
  [{ stringValue: 'x' }, "did you mean 'string_value'?"],
  [{ string_value: 'x', bool_value: true }, 'has string_value and bool_value; the oneof kind allows one'],
])('the google.protobuf.Value %j is refused', (value, message) => {
  expect(() => encodeMessage('body', document, { fields: { a: value } })).toThrow(message)
})
