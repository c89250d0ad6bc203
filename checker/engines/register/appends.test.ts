/** Compares the procedure for appends with brute force and with the general search. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { KvInput, KvOutput } from '../../base/history/kv-operations.ts'
import type { Decision } from '../../base/procedure.ts'
import { longestPrefix } from '../../explain/longest-prefix.ts'
import { appendKv, type KvModel, withInitial } from '../../models/index.ts'
import { search } from '../general/search.ts'
import { appends } from './appends.ts'
import { bruteForce, type HistoryShape, type KvOperation, proves, randomHistory } from './versions.suite.ts'

const limits = { budget: 1000, attempt: 0, isOver: () => false }
const appendsOnly: KvModel = { ...appendKv, functions: ['read', 'append'] }
const withoutDeletes: KvModel = { ...withInitial(appendKv, ''), functions: ['read', 'read', 'write', 'append'] }
const models: readonly KvModel[] = [appendKv, appendsOnly, withoutDeletes]

function shapeFor(seed: number, most: number): HistoryShape {
  return {
    model: models[seed % 3]!,
    most,
    span: [4, 12, most * 3][(seed >> 2) % 3]!,
    hasVersions: false,
    pending: [0, 20, 40][(seed >> 4) % 3]!,
    effective: [100, 60, 30][(seed >> 6) % 3]!,
    values: seed % 7 === 0 ? 9 : 0,
    damaged: 60,
    informed: 0,
  }
}

function verdictBySearch(model: KvModel, operations: readonly KvOperation[]): Decision['verdict'] {
  return search(model, operations, { budget: 3000, isOver: () => false }).verdict
}

function compare(
  seeds: number,
  most: number,
  expected: (model: KvModel, operations: readonly KvOperation[]) => string,
) {
  const seen = { valid: 0, illegal: 0, unknown: 0, undecided: 0 }
  for (let seed = 1; seed <= seeds; seed++) {
    const shape = shapeFor(seed, most)
    const operations = randomHistory(shape, seed)
    const decision = appends.decide(shape.model, operations, limits)
    seen[decision?.verdict ?? 'undecided']++
    if (decision === undefined || decision.verdict === 'unknown') continue
    const right = expected(shape.model, operations)
    if (right !== 'unknown') expect({ seed, verdict: decision.verdict }).toEqual({ seed, verdict: right })
    if (decision.verdict === 'valid') expect(proves(shape.model, operations, decision.order), `${seed}`).toBe(true)
  }
  return seen
}

describe('histories with appends', () => {
  test('get the verdict of brute force', () => {
    const seen = compare(caseCount(8000), 7, (model, operations) =>
      bruteForce(model, operations) ? 'valid' : 'illegal',
    )
    expect(seen.valid).toBeGreaterThan(caseCount(2000))
    expect(seen.illegal).toBeGreaterThan(caseCount(300))
  })

  test('get the verdict of the general search if they are longer', () => {
    const seen = compare(caseCount(1500), 16, verdictBySearch)
    expect(seen.valid).toBeGreaterThan(caseCount(500))
    expect(seen.illegal).toBeGreaterThan(caseCount(150))
  })
})

function answered(id: number, input: KvInput, output: KvOutput = {}, call = id * 10, end = call + 5): KvOperation {
  return { id, process: id, input, output, call, return: end }
}

const append = (id: number, value: string) => answered(id, { f: 'append', value })
const pending = (id: number, value: string): KvOperation => ({
  ...append(id, value),
  output: undefined,
  return: Number.POSITIVE_INFINITY,
})
const read = (id: number, value: string | number | null) => answered(id, { f: 'read' }, { value })

interface Case {
  readonly title: string
  readonly operations: readonly KvOperation[]
  readonly decision: Partial<Decision> | undefined
}

const cases: readonly Case[] = [
  {
    title: 'a pending append took effect if a text has its token, else it is left out',
    operations: [pending(0, 'a '), pending(1, 'b '), read(2, 'b ')],
    decision: { verdict: 'valid', order: Int32Array.of(1, 2) },
  },
  {
    title: 'an acknowledged append whose token is missing in the next text is lost',
    operations: [append(0, 'a '), append(1, 'b '), read(2, 'a ')],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'an acknowledged append may be overwritten before it is read',
    operations: [append(0, 'a '), answered(1, { f: 'write', value: 'x ' }), append(2, 'b '), read(3, 'x b ')],
    decision: { verdict: 'valid', order: Int32Array.of(0, 1, 2, 3) },
  },
  {
    title: 'a read of a text that no operations can produce is illegal',
    operations: [append(0, 'a '), read(1, 'a b ')],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'two texts that order appends differently are illegal',
    operations: [pending(0, 'a '), pending(1, 'b '), read(2, 'a b '), read(3, 'b a ')],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'a token that is a prefix of another one is left to the search',
    operations: [append(0, 'a'), append(1, 'ab'), read(2, 'aab')],
    decision: undefined,
  },
  {
    title: 'a history in which several operations append the same token is left to the search',
    operations: [append(0, 'a '), read(1, 'a '), append(2, 'a '), read(3, 'a a ')],
    decision: undefined,
  },
  {
    title: 'a text that was either written or appended is left to the search',
    operations: [append(0, 'a '), read(1, 'a '), answered(2, { f: 'write', value: 'a ' })],
    decision: undefined,
  },
  {
    title: 'a history with both null and the empty text is left to the search',
    operations: [append(0, 'a '), answered(1, { f: 'write', value: '' }), read(2, '')],
    decision: undefined,
  },
  {
    title: 'a pending read is ignored, even if it has an output',
    operations: [append(0, 'a '), { ...read(1, 'b '), return: Number.POSITIVE_INFINITY }, read(2, 'a ')],
    decision: { verdict: 'valid', order: Int32Array.of(0, 2) },
  },
  {
    title: 'a text with the same token as an earlier text, but another root, is parsed separately',
    operations: [
      append(0, 'a '),
      answered(1, { f: 'read' }, { value: 'a ' }, 12, 14),
      answered(2, { f: 'write', value: 'x ' }),
      append(3, 'b '),
      read(4, 'x b '),
      read(5, 'x a '),
    ],
    decision: { verdict: 'illegal' },
  },
  { title: 'a history without appends is left to other procedures', operations: [read(0, null)], decision: undefined },
  {
    title: 'an answer with a version is left to other procedures',
    operations: [append(0, 'a '), answered(1, { f: 'read' }, { value: 'a ', version: 1 })],
    decision: undefined,
  },
]

test.each(cases)('$title', ({ operations, decision }) => {
  const found = appends.decide(appendKv, operations, limits)
  if (decision === undefined) expect(found).toBeUndefined()
  else expect(found).toMatchObject(decision)
})

test('an illegal verdict has no incomplete order, as the order would depend on texts that were read later', () => {
  // Both "1 " and "2 " are first tokens of texts. But until the read of "2 " returned, "1 " could have been second.
  const operations = [
    answered(0, { f: 'append', value: '1 ' }, {}, 0, 30),
    answered(1, { f: 'read' }, { value: '2 ' }, 10, 40),
    pending(2, '2 '),
    answered(3, { f: 'append', value: '5 ' }, {}, 25, 35),
    answered(4, { f: 'append', value: '0 ' }, {}, 5, 60),
    answered(5, { f: 'append', value: '8 ' }, {}, 50, 70),
    answered(6, { f: 'read' }, { value: '1 5 0 8 ' }, 80, 85),
    answered(7, { f: 'delete' }, {}, 90, 95),
  ]
  expect(appends.decide(appendKv, operations, limits)).toEqual({
    verdict: 'illegal',
    order: [],
    explored: expect.any(Number),
  })
  expect(longestPrefix(appendKv, operations).stuck).toBe(operations[6])
})

test('each token is parsed once, even if many texts contain it', () => {
  const operations: KvOperation[] = []
  let text = ''
  for (let id = 0; id < 3000; id += 2) {
    text += `${id % 7}.${id} `
    operations.push(append(id, `${id % 7}.${id} `), read(id + 1, text))
  }
  expect(appends.decide(appendKv, operations, limits)?.verdict).toBe('valid')
})
