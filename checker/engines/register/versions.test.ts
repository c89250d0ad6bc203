/** Compares the procedure for versions with brute force and with the general search. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { KvInput, KvOutput } from '../../base/history/kv-operations.ts'
import type { Decision } from '../../base/procedure.ts'
import { appendKv, casRegister, type KvModel } from '../../models/index.ts'
import { check } from '../check/check.ts'
import { search } from '../general/search.ts'
import { bruteForce, everything, type HistoryShape, type KvOperation, proves, randomHistory } from './versions.suite.ts'
import { decideVersions } from './versions.ts'

const limits = { budget: 100_000, attempt: 0, isOver: () => false }
/** The state from which the monitor continues after it has dropped the beginning of a history. */
const continued: KvModel = { ...casRegister, init: () => ({ value: null, version: 3 }) }
const models: readonly KvModel[] = [casRegister, appendKv, everything, continued]

/** Varies the shape with the seed, so that all combinations occur. */
function shapeFor(seed: number, most: number): HistoryShape {
  return {
    model: models[seed % 4]!,
    most,
    span: [4, 12, most * 3][(seed >> 2) % 3]!,
    hasVersions: true,
    pending: [0, 20, 40, 60][(seed >> 4) % 4]!,
    effective: [100, 60, 30][(seed >> 6) % 3]!,
    values: [0, 2, 4][(seed >> 8) % 3]!,
    damaged: 50,
    informed: [90, 40][(seed >> 3) % 2]!,
  }
}

function verdictBySearch(model: KvModel, operations: readonly KvOperation[]): Decision['verdict'] {
  return search(model, operations, limits).verdict
}

function isIllegalByVersionsAlone(model: KvModel, core: readonly KvOperation[]): boolean {
  const options = { budget: 100_000, isOver: () => false }
  return search(model.relax!(core)!, core, options).verdict === 'illegal'
}

/** Compares decisions on many histories with the expected verdicts, and counts them. */
function compare(
  seeds: number,
  most: number,
  expected: (model: KvModel, operations: readonly KvOperation[]) => string,
) {
  const seen = { valid: 0, illegal: 0, unknown: 0, undecided: 0, cores: 0 }
  for (let seed = 1; seed <= seeds; seed++) {
    const { model, ...shape } = shapeFor(seed, most)
    const operations = randomHistory({ model, ...shape }, seed)
    const decision = decideVersions(model, operations, limits)
    seen[decision?.verdict ?? 'undecided']++
    const right = expected(model, operations)
    const verdict = decision?.verdict ?? check(model, operations).verdict
    if (right !== 'unknown') expect({ seed, verdict }).toEqual({ seed, verdict: right })
    if (decision?.verdict === 'valid') expect(proves(model, operations, decision.order), `${seed}`).toBe(true)
    if (decision?.core === undefined) continue
    seen.cores++
    const core = decision.core.map((index) => operations[index]!)
    expect(isIllegalByVersionsAlone(model, core), `${seed}`).toBe(true)
  }
  return seen
}

describe('histories with versions', () => {
  test('get the verdict of brute force', () => {
    const seen = compare(caseCount(8000), 7, (model, operations) =>
      bruteForce(model, operations) ? 'valid' : 'illegal',
    )
    expect(seen.valid).toBeGreaterThan(caseCount(5000))
    expect(seen.illegal).toBeGreaterThan(caseCount(800))
    expect(seen.cores).toBeGreaterThan(caseCount(400))
    expect(seen.undecided + seen.unknown).toBeLessThan(caseCount(8000) / 50)
  })

  test('get the verdict of the general search if they are longer', { tags: ['slow'] }, () => {
    const seen = compare(caseCount(3000), 25, verdictBySearch)
    expect(seen.valid).toBeGreaterThan(caseCount(1500))
    expect(seen.illegal).toBeGreaterThan(caseCount(400))
    expect(seen.undecided + seen.unknown).toBeLessThan(caseCount(3000) / 50)
  })

  test('are decided without a search if values are unique, no matter how many operations are pending', () => {
    for (const model of [casRegister, appendKv]) {
      for (let seed = 1; seed <= 10; seed++) {
        const shape = { ...shapeFor(0, 3000), model, span: 1000, pending: 30, effective: 50, values: 0, damaged: 0 }
        expect(check(model, randomHistory(shape, seed))).toMatchObject({ verdict: 'valid', explored: 0 })
      }
    }
  })

  test('without concurrency are valid, in any order of the list', () => {
    const operations = Array.from({ length: 50 }, (_, id) =>
      answered(id, { f: 'write', value: id }, { version: id + 1 }),
    )
    const decision = decideVersions(casRegister, operations.toReversed(), limits)
    expect(decision).toEqual({
      verdict: 'valid',
      order: Array.from({ length: 50 }, (_, i) => 49 - i),
      explored: 0,
    })
  })
})

function answered(id: number, input: KvInput, output: KvOutput, call = id * 10, end = call + 5): KvOperation {
  return { id, process: id, input, output, call, return: end }
}

function pending(id: number, input: KvInput, call: number): KvOperation {
  return { id, process: id, input, output: undefined, call, return: Number.POSITIVE_INFINITY }
}

const read = (id: number, value: number | string | null, version: number) =>
  answered(id, { f: 'read' }, { value, version })

interface Case {
  readonly title: string
  readonly operations: readonly KvOperation[]
  readonly model?: KvModel
  readonly decision: Partial<Decision> | undefined
}

const cases: readonly Case[] = [
  { title: 'no operation is valid', operations: [], decision: { verdict: 'valid' } },
  {
    title: 'a read at version 0 observes the initial value',
    operations: [read(0, 1, 0)],
    decision: { verdict: 'illegal', core: [0] },
  },
  {
    title: 'a version below the first is impossible',
    operations: [read(0, null, -1)],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'a version far above the number of operations is impossible',
    operations: [pending(0, { f: 'write', value: 1 }, 0), read(1, 1, 2 ** 52)],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'two acknowledged writes of one version are the core',
    operations: [
      answered(0, { f: 'write', value: 1 }, { version: 1 }),
      answered(1, { f: 'write', value: 2 }, { version: 1 }),
    ],
    decision: { verdict: 'illegal', core: [0, 1] },
  },
  {
    title: 'a later read of an earlier version is stale',
    operations: [
      answered(0, { f: 'write', value: 1 }, { version: 1 }),
      answered(1, { f: 'write', value: 2 }, { version: 2 }),
      read(2, 1, 1),
    ],
    decision: { verdict: 'illegal', core: [2, 1] },
  },
  {
    title: 'a pending write fills the gap before a delete',
    operations: [
      pending(0, { f: 'write', value: 7 }, 0),
      answered(1, { f: 'delete' }, { version: 2 }),
      read(2, null, 2),
    ],
    decision: { verdict: 'valid', order: [0, 1, 2] },
  },
  {
    title: 'a pending write that was called too late fills no gap',
    operations: [answered(1, { f: 'delete' }, { version: 2 }), pending(0, { f: 'write', value: 7 }, 100)],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'the expected value of a pending compare-and-set selects the write before it',
    operations: [
      pending(0, { f: 'write', value: 1 }, 0),
      pending(1, { f: 'write', value: 2 }, 0),
      pending(2, { f: 'cas', value: [2, 3] }, 0),
      read(3, 3, 2),
    ],
    decision: { verdict: 'valid', order: [1, 2, 3] },
  },
  {
    title: 'a pending compare-and-set finds its expected value, even if no answer shows that value or the new one',
    operations: [
      pending(0, { f: 'write', value: 1 }, 0),
      pending(1, { f: 'write', value: 2 }, 1),
      pending(2, { f: 'cas', value: [1, 3] }, 2),
      answered(3, { f: 'write', value: 9 }, { version: 4 }),
    ],
    decision: { verdict: 'valid', order: [1, 0, 2, 3] },
  },
  {
    title: 'the text of a read shows the order of pending appends',
    model: appendKv,
    operations: [
      pending(0, { f: 'append', value: 'b ' }, 0),
      pending(1, { f: 'append', value: 'a ' }, 0),
      answered(2, { f: 'append', value: 'c ' }, { version: 3 }),
      read(3, 'a b c ', 3),
    ],
    decision: { verdict: 'valid', order: [1, 0, 2, 3] },
  },
  {
    title: 'an acknowledged append whose token is missing in a later text is lost',
    model: appendKv,
    operations: [
      pending(0, { f: 'append', value: 'b ' }, 0),
      answered(1, { f: 'append', value: 'c ' }, { version: 2 }),
      read(2, 'b ', 2),
    ],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'a compare-and-set cannot fail if it found the expected value',
    operations: [answered(0, { f: 'cas', value: [null, 1] }, { version: 0, swapped: false, found: null })],
    decision: { verdict: 'illegal' },
  },
  {
    title: 'a pending operation with an output is left to other procedures',
    operations: [{ ...pending(0, { f: 'write', value: 1 }, 0), output: { version: 2 } }, read(1, 1, 1)],
    decision: undefined,
  },
  {
    title: 'a text can begin with a written number',
    model: everything,
    operations: [
      pending(0, { f: 'write', value: 5 }, 0),
      answered(1, { f: 'append', value: 'x' }, { version: 2 }),
      read(2, '5x', 2),
    ],
    decision: { verdict: 'valid', order: [0, 1, 2] },
  },
  {
    title: 'a text can begin with a written boolean',
    model: everything,
    operations: [
      pending(0, { f: 'write', value: true }, 0),
      answered(1, { f: 'append', value: 'x' }, { version: 2 }),
      read(2, 'truex', 2),
    ],
    decision: { verdict: 'valid', order: [0, 1, 2] },
  },
  {
    title: 'a compare-and-set that expects the text of a number fails at the number',
    model: everything,
    operations: [
      pending(0, { f: 'write', value: 5 }, 0),
      answered(1, { f: 'append', value: 'x' }, { version: 2 }, 10, 50),
      read(2, '5x', 2),
      answered(3, { f: 'cas', value: ['5', 'z'] }, { version: 1, swapped: false }, 10, 50),
    ],
    decision: { verdict: 'valid', order: [0, 3, 1, 2] },
  },
  {
    title: 'a number can stand before an append instead of a compare-and-set to the same text',
    model: everything,
    operations: [
      pending(0, { f: 'write', value: 'y' }, 0),
      pending(1, { f: 'write', value: 5 }, 1),
      pending(2, { f: 'cas', value: ['q', '5'] }, 2),
      answered(3, { f: 'append', value: 'x' }, { version: 3 }),
      read(4, '5x', 3),
    ],
    decision: { verdict: 'valid', order: [0, 1, 3, 4] },
  },
  {
    title: 'an append can produce a text instead of a compare-and-set',
    model: everything,
    operations: [
      pending(0, { f: 'write', value: 'y' }, 0),
      pending(1, { f: 'append', value: 'a' }, 1),
      pending(2, { f: 'cas', value: ['q', 'ya'] }, 2),
      read(3, 'ya', 2),
    ],
    decision: { verdict: 'valid', order: [0, 1, 3] },
  },
  {
    title: 'of two pending compare-and-sets to the same value, the general search finds the right one',
    operations: [
      pending(0, { f: 'write', value: 1 }, 0),
      pending(1, { f: 'cas', value: [1, 5] }, 1),
      pending(2, { f: 'cas', value: [2, 5] }, 2),
      read(3, 5, 2),
    ],
    decision: undefined,
  },
  {
    title: 'a text of appends is decided correctly if one token is a prefix of another',
    model: appendKv,
    operations: [
      pending(0, { f: 'append', value: 'ab' }, 0),
      pending(1, { f: 'append', value: 'a' }, 1),
      read(2, 'aba', 2),
    ],
    decision: { verdict: 'valid', order: [0, 1, 2] },
  },
  {
    title: 'a write can produce a text that looks like two appends',
    model: everything,
    operations: [
      pending(0, { f: 'append', value: 'a ' }, 0),
      pending(1, { f: 'append', value: 'b ' }, 0),
      pending(2, { f: 'write', value: 'x ' }, 0),
      pending(3, { f: 'write', value: 'a b ' }, 0),
      answered(4, { f: 'cas', value: ['a ', 'z '] }, { version: 1, swapped: false }),
      read(5, 'a b ', 2),
    ],
    decision: { verdict: 'valid', order: [2, 4, 3, 5] },
  },
  {
    title: 'an answer without a version is left to other procedures',
    operations: [answered(0, { f: 'write', value: 1 }, {}), read(1, 1, 1)],
    decision: undefined,
  },
]

test.each(cases)('$title', ({ operations, decision, model = casRegister }) => {
  const found = decideVersions(model, operations, limits)
  if (decision === undefined) expect(found).toBeUndefined()
  else expect(found).toMatchObject(decision)
  expect(check(model, operations).verdict).toBe(bruteForce(model, operations) ? 'valid' : 'illegal')
})

test('an operation that the model does not support throws an error, as in the general search', () => {
  const operations = [answered(0, { f: 'append', value: 'a' }, { version: 1 })]
  expect(() => decideVersions(casRegister, operations, limits)).toThrow('but not append')
})

test('the limit of memory is respected', () => {
  const operations = [read(0, null, 0)]
  expect(decideVersions(casRegister, operations, { ...limits, maxBytes: 10 })?.verdict).toBe('unknown')
})
