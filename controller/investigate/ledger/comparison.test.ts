/** Single rules of `comparison.ts` and `next.ts`, each on a short list of tries. `next.test.ts` tests them together. */
import { describe, expect, test } from 'vitest'
import { type Evidence, next, type Runs, stateOf } from '../verify/next.ts'
import { tableOf } from '../verify/table.ts'
import { passesNeeded } from './chance.ts'
import type { LedgerEvent } from './events.ts'
import type { Try } from './try.ts'

const named = 'kv/illegal/missing-write'
const other = { signature: 'kv/node-crash/assertion' }
const hourMs = 3_600_000

const letters: Readonly<Record<string, Pick<Try, 'result' | 'failures'> & Partial<Try>>> = {
  F: { result: 'failed', failures: [{ signature: named }] },
  p: { result: 'passed', failures: [] },
  r: { result: 'passed', failures: [], isRelated: true },
  '-': { result: 'neither', failures: [] },
}

/** One letter for each try of the current call: `F` failed, `p` passed, `r` had another form of the bug, `-` neither. */
function now(text: string, more: Partial<Try> = {}): Try[] {
  const common = { type: 'try', code: 'current', reproducer: 'given', seed: '', call: 'now', purpose: 'test' } as const
  return [...text].map((letter) => ({ ...common, ...letters[letter]!, ...more }))
}

function old(text: string, more: Partial<Try> = {}): Try[] {
  return now(text, { code: 'old', call: 'stored', purpose: 'measure', ...more })
}

const given = { id: 'given', passMs: 1_000 }

function evidenceOf(events: readonly LedgerEvent[][], more: Partial<Evidence> = {}): Evidence {
  return { named, mode: 'sim', runsPerFailure: 1, call: 'now', candidates: [given], events: events.flat(), ...more }
}

const rarely = `FF${'p'.repeat(58)}`
const tenPasses = 'p'.repeat(10)

test.for([
  ['FFrp', 'ppp', ['3 of 4', '0 of 3']],
  ['FFrp', 'rpF', ['3 of 4', '2 of 3']],
  ['FFpp', 'rpF', ['2 of 4', '2 of 3']],
  ['FFrp', 'rpp', undefined],
  ['FFpp', 'ppF', undefined],
] as const)('after %s and %s, the table has all forms of the bug if the rate has them', ([before, after, cells]) => {
  const row = tableOf(stateOf(evidenceOf([old(before), now(after)]), hourMs)).find((each) => each.includes('any form'))
  expect(row?.split(/ {2,}/).slice(-2)).toEqual(cells)
})

test('each row of the table counts the earlier calls with the same code', () => {
  const fixed = { codeFingerprint: 'fixed' }
  const tries = [
    old('FFFF', { failures: [{ signature: named }, other] }),
    now('pppp', { call: 'first', codeFingerprint: 'another edit' }),
    now('pp', { call: 'second', ...fixed }),
    now('ppp', fixed),
  ]
  const [, ...rows] = tableOf(stateOf(evidenceOf(tries, fixed), hourMs))
  expect(rows.map((row) => row.split(/ {2,}/).at(-1))).toEqual(['0 of 5', '0 of 5'])
})

describe('with several reproducers', () => {
  test('the passes of one that rarely fails do not complete the count of one that always fails', () => {
    const candidates = [given, { ...given, id: 'better' }] as const
    const rates = [old(rarely), old('FFFFFF', { reproducer: 'better' })]
    const resultOf = (reproducer: string) =>
      next(
        evidenceOf([...rates, now('p', { reproducer: 'better' }), now(tenPasses, { reproducer })], { candidates }),
        hourMs,
      )
    expect(resultOf('given')).toMatchObject({ reason: 'test', reproducer: 'better', times: 9 })
    expect(resultOf('better')).toBe('fixed')
  })

  test.each([
    [rarely, 'branch'],
    ['FFFFFFpppppp', 'given'],
  ])('a branch replaces only a long proof: %#', (rate, chosen) => {
    const candidates = [given, { ...given, id: 'branch', isBranch: true }] as const
    const tries = [old(rate), old('FFFFFF', { reproducer: 'branch' })]
    expect(stateOf(evidenceOf(tries, { candidates })).plan.id).toBe(chosen)
  })
})

describe('the earlier rate', () => {
  test('has a simulated seed only once, as it fails each time', () => {
    const tries = [old('FFF', { seed: 'same' }), old('p', { seed: 'other' })]
    expect(stateOf(evidenceOf(tries)).rate).toEqual({ hits: 1, tries: 2 })
    expect(stateOf(evidenceOf(tries, { mode: 'real' })).rate).toEqual({ hits: 3, tries: 4 })
  })

  test('has a try that another failure has cut short as a miss', () => {
    expect(stateOf(evidenceOf([old('F-'), old('-', { isCutShort: true })])).rate).toEqual({ hits: 1, tries: 2 })
  })

  test('loses the other form of the bug if that remains, and the second test gets the risk of the next count', () => {
    const resultOf = (text: string) => stateOf(evidenceOf([old('FFrrpp'), now(text)], { mode: 'real' }))
    expect(resultOf('p').needed).toBe(passesNeeded({ hits: 4, tries: 6 }, 1))
    expect(resultOf('r').needed).toBe(passesNeeded({ hits: 2, tries: 6 }, 2))
  })

  test('a failed count with such a second test has used the risk of two counts', () => {
    const resultOf = (text: string) => stateOf(evidenceOf([old('FFrrpp'), now(text, { call: 'earlier' })])).attempt
    expect([resultOf('pF'), resultOf('rF')]).toEqual([2, 3])
  })
})

test.each([
  ['pF', 30],
  ['ppF', 30],
  ['pFpppppFp', 30],
  ['ppFppFppFppF', passesNeeded({ hits: 4, tries: 12 }, 2)],
  [rarely, passesNeeded({ hits: 2, tries: 60 }, 2)],
])('a few tries of a partial fix raise the count only to a limit: %#', (tries, needed) => {
  const evidence = evidenceOf([old('F'.repeat(12)), now(tries, { call: 'earlier' })], { mode: 'real' })
  expect(stateOf(evidence).needed).toBe(needed)
})

test('a complete count proves nothing if the definition can hide the failure', () => {
  const resultOf = (isHidden: boolean) => next(evidenceOf([old('FFFFFF'), now(tenPasses)], { isHidden }), hourMs)
  expect([resultOf(false), resultOf(true)]).toEqual(['fixed', 'undecided'])
})

test('the passes begin with the seeds that have failed', () => {
  const tries = [old('FFFFF'), old('F', { seed: 'unlucky' })]
  expect(next(evidenceOf(tries), hourMs)).toMatchObject({ reason: 'test', seed: 'unlucky', times: 1 })
  expect(next(evidenceOf([...tries, now('p', { seed: 'unlucky' })]), hourMs)).not.toHaveProperty('seed')
})

test('a seed with which the old code was searched for another failure is not repeated', () => {
  const tries = [old('FFFFFF'), old('F', { seed: 'look', isExact: true, call: 'now' })]
  expect(next(evidenceOf(tries), hourMs)).not.toHaveProperty('seed')
})

test('the runs that can go beside a try are those that would follow it', () => {
  const more = { candidates: [{ ...given, mayDelay: true }] } as const
  const tries = [old(rarely), old('F', { seed: 'a' }), old('F', { seed: 'b', isExact: true })]
  const nextRuns = () => next(evidenceOf(tries, more), hourMs) as Runs
  const { following = [], ...first } = nextRuns()
  expect(following.length).toBeGreaterThan(10)
  for (const run of [first, ...following]) {
    expect({ ...nextRuns(), following: undefined }).toEqual(run)
    tries.push(now('p', { seed: run.seed ?? '', isExact: run.isExact ?? false }))
  }
})

describe('the old code', () => {
  const kept = { old: 'kept code' } as const

  test('repeats its stored run before it is measured', () => {
    const candidates = [{ ...given, storedSeed: 'stored' }] as const
    const exact = { seed: 'stored', isExact: true, call: 'now' }
    const resultOf = (...tries: Try[][]) =>
      next(evidenceOf([now('p', exact), ...tries], { ...kept, candidates }), hourMs)
    expect(resultOf()).toMatchObject({ reason: 'stored run', code: 'old' })
    expect(resultOf(old('F', exact))).toMatchObject({ reason: 'rate', code: 'old' })
  })

  test('is measured for at most half of the time', () => {
    const evidence = evidenceOf([old('pppp', { call: 'now' })], kept)
    expect([next(evidence, 5_000), next(evidence, 4_000)]).toMatchObject([{ code: 'old' }, { code: 'current' }])
  })

  test('is not searched for a better reproducer once a partial fix has made the failure rare', () => {
    const resultOf = (...tries: Try[][]) => next(evidenceOf(tries, { ...kept, searches: [] }), hourMs)
    expect(resultOf(old(rarely))).toMatchObject({ reason: 'search', code: 'old' })
    expect(resultOf(old('FFFFFF'), now(rarely, { call: 'earlier' }))).toMatchObject({ reason: 'test', code: 'current' })
  })
})

test.for([
  ['its stored run has failed', [now('F', { isExact: true }), now('FFFF')], 1],
  ['too few tries have measured the rate that is left', [now('F', { isExact: true }), now('Fp')], 2],
  ['its first draw has failed', [now('p', { isExact: true }), now('FFFF')], 2],
  ['a nearby plan has failed after its passes', [now('pp'), now('F', { isExact: true }), now('FFFF')], 2],
  [
    'a try was unfinished',
    [
      [{ type: 'unfinished', code: 'current', reproducer: 'given', call: 'now' }],
      now('F', { isExact: true }),
      now('FFFF'),
    ],
    2,
  ],
] as const)('the number of the next count after a call in which %s', ([, tries, attempt]) => {
  const earlier = tries.flat().map((each) => ({ ...each, call: 'earlier' }))
  expect(stateOf(evidenceOf([old('FFFp'), earlier])).attempt).toBe(attempt)
})
