import { expect, test } from 'vitest'
import { completedVerdictOf } from '../../verdict.fixture.ts'
import { marksOf } from '../records.fixture.ts'

const table = (header: string, ...rows: readonly string[]) => [header, ...rows].join('\n')
const plain = (...rows: readonly string[]) => table('client,op,key,value,start,end', ...rows)
const withIds = (...rows: readonly string[]) => table('request_id,client,op,key,value,start,end', ...rows)
const json = (...records: readonly object[]) => records.map((each) => JSON.stringify(each)).join('\n')
const read = (process: number, key: string, call: number, end: number) => ({
  process,
  input: { f: 'read', key },
  output: { value: null },
  call,
  return: end,
})
const many = (length: number) =>
  Array.from({ length }, (_, at) => `c${at % 2},${at % 2},write,k${at},1,${2 * at},${2 * at + 1}`)

// biome-ignore format: a table
test.each([
  ['an id', withIds('7,1,write,a,1,1,2', '8,2,read,a,1,3,4', '7,1,write,b,1,5,6'), 'line 4, column 1: several operations have the same request_id 7'],
  ['an id and a key', withIds('7,1,read,a,,1,2', '7,1,write,a,1,3,4', '8,2,read,a,1,5,6'), 'the same request_id 7'],
  ['an id, without clients', table('id,op,key,value,start,end', '7,write,a,1,1,2', '7,write,b,1,3,4', '8,read,a,1,5,6'), 'the same id 7'],
  ['an id, eight at a time', withIds(...many(16)), 'the same request_id "c0"'],
  ['an id in JSON', json({ ...read(1, 'a', 1, 2), id: 't' }, { ...read(1, 'b', 3, 4), id: 't' }, read(2, 'a', 1, 2)), 'the same id "t"'],
  ['an id of events', table('id,process,type,f,key,value', '7,1,invoke,read,a,', '7,1,ok,read,a,', '7,1,invoke,read,b,', '8,2,invoke,read,b,'), 'the same id 7'],
  ['times', plain('1,write,a,1,1,4', '1,write,b,1,1,4', '1,read,a,1,4,5', '2,read,a,1,2,3'), 'the same start and end'],
  ['times in the plain form of JSON', json(read(1, 'a', 1, 4), read(1, 'b', 1, 4), read(2, 'a', 2, 3)), 'the same start and end'],
])('operations that share %s are refused, unless the user calls them separate', (_, text, message) => {
  expect(() => completedVerdictOf(text)).toThrow(message)
  expect(() => completedVerdictOf(text)).toThrow('--separate-operations')
  expect(completedVerdictOf(text, { separateOperations: true })).toBe('valid')
})

test.each([
  ['each client counts its requests', withIds('1,1,write,a,1,1,2', '1,2,read,a,1,3,4', '2,1,write,b,1,5,6')],
  ['a retry has the id of its request', withIds('7,1,write,a,1,1,', '7,1,write,a,1,3,4', '8,2,read,a,1,5,6')],
  ['ids are missing', withIds('NULL,1,write,a,1,1,2', 'NULL,1,write,b,1,3,4', '8,2,read,a,1,5,6')],
  ['the clock is coarse', plain('1,write,a,1,1,1', '1,write,b,1,1,1', '2,read,a,1,2,3')],
  ['different clients have equal times', plain('1,write,a,1,1,4', '2,write,b,1,1,4', '2,read,a,1,4,5')],
  ['a client never waits', plain('1,write,a,1,1,4', '1,write,b,1,1,4', '1,read,a,1,2,5', '2,read,a,1,2,3')],
  ['all operations have client 0', plain('0,write,a,1,1,4', '0,write,b,1,1,4')],
])('operations are separate if %s', (_, text) => {
  expect(completedVerdictOf(text)).toBe('valid')
})

test.each([
  ['the id is that of the client', withIds('1,1,write,a,1,1,2', '1,1,write,b,1,3,4', '2,2,read,a,1,5,6')],
  ['the id is that of the key', withIds('a,1,write,a,1,1,2', 'a,1,read,a,1,3,4', 'b,2,read,b,,5,6')],
  ['the id is that of the run', withIds('7,1,write,a,1,1,2', '7,1,write,b,1,3,4', '7,2,read,a,1,5,6')],
  ['an id has many operations, as a connection does', withIds(...many(40))],
])('an id is marked, and may be called unused, if %s', (_, text) => {
  expect(marksOf(text)).toContain('field:request_id')
  expect(completedVerdictOf(text, { ignoredFields: ['request_id'] })).toBe('valid')
})
