/** Tests of EDN as JSON values: a table, and a comparison with `edn-data` on random and recorded texts. */

import { readFileSync } from 'node:fs'
import { parseEDNString, toEDNString } from 'edn-data'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { isAbsent, needsData, recordedFiles } from '../../../scripts/recorded-data.ts'
import type { Json } from '../../base/data/json.ts'
import { FormatError } from './text.ts'
import { ValueReader } from './value-reader.ts'

function valuesIn(text: string): readonly Json[] {
  const reader = new ValueReader(text, 'edn')
  const values: Json[] = []
  while (!reader.isAtEnd) values.push(reader.value())
  return values
}

test.each<[text: string, values: readonly Json[]]>([
  ['nil true false', [null, true, false]],
  ['1 -2 3.5 4N 1e3 1/2 ##Inf', [1, -2, 3.5, 4, 1000, '1/2', '##Inf']],
  ['"a\\n\\"\\u0041" \\a \\newline \\u0042', ['a\n"A', 'a', '\n', 'B']],
  [':a :a/b ":a"', [':a', ':a/b', '":a"']],
  ['[1, (2 3)] {:a 1} #{5 4}', [[1, [2, 3]], { ':a': 1 }, [4, 5]]],
  ['; nothing\n 1 #_ [2 3] 4 ; end', [1, 4]],
  ['#inst "2020" ^{:m 1} [5] #x.Op{:a 1}', ['2020', [5], { ':a': 1 }]],
])('EDN %s', (text, values) => {
  expect(valuesIn(text)).toEqual(values)
})

test('a name that only begins like the one in the map before is another name', () => {
  const maps = '{:a 1 :b 2} {:a 1 :b 3} {:a 1 :bc 4} {:a 1\n:b,5} {:a 1 :b{:a 6}} {:a 1 :b 7 :c 8}'
  const seen = [
    [1, 2],
    [1, 3],
    [1, undefined, 4],
    [1, 5],
    [1, { ':a': 6 }],
    [1, 7, undefined, 8],
  ]
  expect(valuesIn(maps)).toEqual(seen.map(([a, b, bc, c]) => ({ ':a': a, ':b': b, ':bc': bc, ':c': c })))
  const reader = new ValueReader('[{"a": 1, "b": 2}, {"a": 1, "b" : 3}, {"a": 1, "bc": 4}]', 'json')
  expect(reader.value()).toEqual([
    { a: 1, b: 2 },
    { a: 1, b: 3 },
    { a: 1, bc: 4 },
  ])
})

test.each([
  ['an open bracket', '[1\n {:a 1', 2, 2, '{ is never closed'],
  ['a closing bracket alone', '1 )', 1, 3, ') has no opening bracket'],
  ['an open string', '\n "abc', 2, 2, 'a string is never closed'],
  ['a key without a value', '{:a}', 1, 1, 'a map has a key without a value'],
  ['a repeated key', '{:a 1 :a 2}', 1, 7, ':a appears twice'],
  ['a repeated value in a set', '#{1 1}', 1, 1, 'a set has a value twice'],
  ['an invalid number', '12x', 1, 1, '12x is not a number'],
  ['an octal number', '010', 1, 1, '010 is not a number'],
  ['a large integer', '9007199254740993', 1, 1, '9007199254740993 cannot be represented exactly as a double'],
  ['deep nesting', '['.repeat(300), 1, 201, 'values are nested deeper than 200'],
])('%s is an error with line and column', (_, text, line, column, message) => {
  expect(() => valuesIn(text)).toThrow(new FormatError(message, line, column))
})

test.each(['json', 'edn'] as const)(
  'in %s, the fast path for simple values agrees with the general one',
  async (notation) => {
    const parts = fc.constantFrom(
      'true',
      'false',
      'null',
      'nil',
      't',
      'f',
      'e',
      'N',
      '0',
      '7',
      '90071992',
      '.',
      '-',
      ':',
      '"',
    )
    const read = (text: string) => {
      try {
        return new ValueReader(text, notation).value()
      } catch (error) {
        if (error instanceof FormatError) return error.problem
        throw error
      }
    }
    await fc.assert(
      fc.property(fc.array(parts, { minLength: 1, maxLength: 3 }), (some) => {
        // The fast path takes no number or word that a tab follows.
        expect(read(`[${some.join('')}]`)).toEqual(read(`[${some.join('')}\t]`))
      }),
    )
  },
)

test('an ignored value may be invalid', () => {
  const odd = [
    '#object[a.B 0x1f "a\\"b"]',
    '{:a 1 :a 2}',
    '#{1 1}',
    '12x',
    '^{:a 1} [b]',
    '['.repeat(500) + ']'.repeat(500),
  ]
  const reader = new ValueReader(odd.join(' '), 'edn')
  expect(odd.map(() => reader.ignore())).toEqual(odd)
  expect(reader.isAtEnd).toBe(true)
})

/** Converts a value of `edn-data` to the JSON that `ValueReader` returns. */
function asJson(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value === 'string') return value.startsWith(':') || value.startsWith('"') ? JSON.stringify(value) : value
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(asJson)
  const [[name, inner] = ['', null]] = Object.entries(value)
  if (name === 'key') return `:${inner}`
  if (name === 'sym' || name === 'char') return inner
  if (name === 'map') {
    const entries = (inner as [unknown, unknown][]).map(([key, item]) => [asJson(key), asJson(item)] as const)
    return Object.fromEntries(entries.map(([key, item]) => [typeof key === 'string' ? key : JSON.stringify(key), item]))
  }
  if (name === 'set') {
    return (inner as unknown[]).map(asJson).sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
  }
  return asJson('val' in value ? value.val : inner)
}

const name = fc.stringMatching(/^[a-z][a-z0-9*!_?-]{0,12}$/)
const leaf: fc.Arbitrary<unknown> = fc.oneof(
  fc.constant(null),
  fc.boolean(),
  fc.maxSafeInteger(),
  fc.integer({ min: -20, max: 20 }),
  fc.string({ unit: fc.constantFrom('a', ' ', '"', '\\', '\n', '\t', 'ü', ';', '#', '{', '1', ':') }),
  name.map((key) => ({ key })),
)
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3, withCrossShrink: true },
    leaf,
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(tie('value'), { maxLength: 4 }).map((list) => ({ list })),
    fc.uniqueArray(fc.integer(), { maxLength: 4 }).map((set) => ({ set })),
    fc
      .uniqueArray(fc.tuple(name, tie('value')), { maxLength: 4, selector: ([key]) => key })
      .map((entries) => ({ map: entries.map(([key, item]) => [{ key }, item]) })),
    fc.tuple(name, tie('value')).map(([tag, val]) => ({ tag: `my/${tag}`, val })),
  ),
}))

test('what edn-data writes is read as edn-data reads it', async () => {
  await fc.assert(
    fc.property(fc.array(value, { minLength: 1, maxLength: 3 }), (values) => {
      const text = toEDNString(values as never)
      expect(valuesIn(text)).toEqual([asJson(parseEDNString(text))])
    }),
    { numRuns: 300 },
  )
})

test('every text is either read or fails with a valid line and column', async () => {
  const unit = fc.constantFrom(...'(){}[]#"\\:;^_ ,\n01-+./NMeax'.split(''), '#_', '#{', '##Inf', 'nil')
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 30 }), fc.boolean(), (text, isIgnored) => {
      try {
        if (isIgnored) new ValueReader(text, 'edn').ignore()
        else valuesIn(text)
      } catch (error) {
        if (!(error instanceof FormatError)) throw error
        const lines = text.split('\n')
        expect(lines[error.line - 1]?.length).toBeGreaterThanOrEqual(error.column - 1)
      }
    }),
    { numRuns: 1000 },
  )
})

describe.skipIf(isAbsent)(`recorded histories ${needsData}`, { tags: ['slow'] }, () => {
  const files = (['knossos/cas-register/good', 'knossos/cas-register/bad', 'porcupine/kv'] as const).flatMap(
    recordedFiles,
  )
  test.each(files)('%s is read as edn-data reads it', (file) => {
    const text = readFileSync(file, 'utf8')
    expect(valuesIn(`[${text}\n]`)).toEqual([asJson(parseEDNString(`[${text}\n]`))])
  })
})
