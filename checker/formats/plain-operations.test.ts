import fc from 'fast-check'
import { expect, test } from 'vitest'
import { readPlainOperations } from './plain-operations.ts'
import { readRecorded } from './recorded/recorded.ts'

const endOfTime = '9223372036854775807'
const values = fc.constantFrom(0, 1, 2, '1', '2', 'ok', 'fail', ':a', 'x y')
const operation = fc.record({
  client: fc.nat(3),
  f: fc.constantFrom('read', 'write', 'cas', 'delete', 'append'),
  key: fc.constantFrom('a', 'b', '1'),
  values: fc.tuple(values, fc.option(values)),
  version: fc.nat(3),
  call: fc.nat(20),
  length: fc.option(fc.nat(5)),
})
const style = fc.record({
  names: fc
    .constantFrom(['process', 'input', 'output', 'call', 'return'], ['ClientId', 'Input', 'Output', 'Call', 'Return'])
    .map((names) => names.map((name) => `"${name}":`)),
  order: fc.shuffledSubarray([0, 1, 2, 3, 4], { minLength: 5 }),
  origin: fc.constantFrom(0n, 999_999_999_999_900n, 1_700_000_000_000_000_000n),
  hasVersions: fc.boolean(),
  hasBlanks: fc.boolean(),
  isList: fc.boolean(),
  writesEndOfTime: fc.boolean(),
})

/** Histories in all variants of the plain form. */
const texts = fc.tuple(fc.array(operation, { maxLength: 6 }), style).map(([drawn, style]) => {
  const { names, order, origin, hasVersions, hasBlanks, isList, writesEndOfTime } = style
  const read = { client: 0, f: 'read', key: 'a', values: [1, null], version: 0, call: 7, length: 1 } as const
  // Unless it is written, a read of such a word is ambiguous.
  const writes = [0, 'ok', 'fail', ':a', 'x y'].map((word) => ({
    ...read,
    client: 4,
    f: 'write',
    values: [word, null],
  }))
  const lines = [read, ...writes, ...drawn].map(({ client, f, key, values: [one, other], version, call, length }) => {
    const input = { f, key, value: { write: one, append: one, cas: [other, one] }[f as string] }
    const seen = { read: { value: other }, cas: { swapped: one === other } }[f as string]
    const output = JSON.stringify({ ...seen, ...(hasVersions ? { version } : {}) })
    const lost = writesEndOfTime || (order[0] ?? 0) % 2 === 0 ? ['null', endOfTime] : []
    const [answer, end] = length === null ? lost : [output, origin + BigInt(call + length)]
    const all = [client, JSON.stringify(input), answer, origin + BigInt(call), end]
    const line = `{${order.flatMap((at) => (all[at] === undefined ? [] : `${names[at]}${all[at]}`)).join(',')}}`
    return hasBlanks ? line.replaceAll('":', '": ').replaceAll('": a"', '":a"').replaceAll(',', ', ') : line
  })
  return isList ? `[${lines.join(',\n')}]\n` : lines.join('\r\n')
})

const inLines = (text: string) => text.split(/(?<=\n)/)

test('a plain history is read, and gives what the general reader gives', { tags: ['slow'] }, () => {
  fc.assert(
    fc.property(texts, (text) => {
      // A version that never changes is an open item, which only the general reader can check.
      fc.pre(!text.includes('version') || /"version": ?[1-9]/.test(text))
      const options = { separateOperations: true }
      expect(readPlainOperations(inLines(text), options)).toEqual(readRecorded(text, 'json', options))
    }),
    { numRuns: 200 },
  )
})

test('a changed history is left to the general reader, or gives what that gives', { tags: ['slow'] }, () => {
  const inserted = fc.constantFrom('', ...'09-.e",:{}[]\n\\', 'null', ',"key":"b"', ',"call":1', '99999999999999999')
  fc.assert(
    fc.property(texts, fc.nat(), fc.nat(2), inserted, (plain, place, removed, insert) => {
      const at = place % plain.length
      const text = plain.slice(0, at) + insert + plain.slice(at + removed)
      const history = readPlainOperations(inLines(text), {})
      if (history !== undefined) expect(history).toEqual(readRecorded(text, 'json'))
    }),
    { numRuns: 3000 },
  )
})

test.each([
  { nilReadsMatchAnything: true },
  { independent: true },
  { keyField: 'process' },
  { ignoredFields: ['key'] },
  { fields: { begin_ms: 'call' } },
])('with the option %o, the general reader reads a plain history', (options) => {
  const text = '{"process":0,"input":{"f":"read","key":"a"},"output":{"value":null},"call":1,"return":2}'
  expect(readPlainOperations(text, {})).toBeDefined()
  expect(readPlainOperations(text, options)).toBeUndefined()
})
