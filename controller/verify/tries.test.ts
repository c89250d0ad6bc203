import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { freshRoot } from '../../results/store/list/runs.fixture.ts'
import { passesNeeded, savedPassesNeeded, simulatedPassesNeeded } from '../shrink/chance.ts'
import { readTries, type StoredTry, storeTry, sumOf, tallyOf, triesFile } from './tries.ts'

/** One letter for each try: `F` failed, `p` passed, `P` passed and completed a count, `-` neither. Spaces separate calls. */
function triesOf(calls: string, more: Partial<StoredTry> = {}): StoredTry[] {
  return calls.split(' ').flatMap((call, at) =>
    [...call].map((letter) => ({
      ...{ reproducer: 'abc', finding: 'store/stuck', endedAt: '', seed: '', seconds: 1, outcome: 'valid' as const },
      ...{ call: String(at), purpose: 'test' as const, ...(letter === 'P' && { isProof: true }), ...more },
      result: letter === 'F' ? 'failed' : letter === '-' ? 'neither' : 'passed',
    })),
  )
}

test.each([
  [6, 6, 1, 3],
  [4, 5, 1, 5],
  [3, 5, 1, 10],
  [1, 1, 1, 39],
  [1, 10, 1, 390],
  [4, 5, 2, 8],
  [40, 50, 10, 6],
])('after %d failures in %d tries, count %d needs %d passes', (hits, tries, attempt, passes) => {
  expect(passesNeeded({ hits, tries }, attempt)).toBe(passes)
})

test.each([
  [20, 20, 10, 10],
  [6, 12, 23, 16],
  [6, 40, 91, 62],
  [3, 20, 146, 76],
  [1, 10, 490, 420],
])(
  'after %d failures in %d tries, a simulation needs %d passes, and its saved file %d',
  (hits, tries, passes, saved) => {
    expect([simulatedPassesNeeded({ hits, tries }), savedPassesNeeded({ hits, tries }, 'sim')]).toEqual([passes, saved])
  },
)

test.each([0.15, 0.3, 0.6, 0.9])(
  'a simulated bug with the rate %d that was measured until six hits hardly ever passes',
  (rate) => {
    const riskAt = (later: number): number => {
      let [chance, risk] = [rate ** 6, 0]
      for (let tries = 6; tries < 400; tries++) {
        risk += chance * (1 - later) ** simulatedPassesNeeded({ hits: 6, tries })
        chance *= (tries / (tries - 5)) * (1 - rate)
      }
      return risk
    }
    expect(riskAt(rate)).toBeLessThan(1 / 1000)
    // An edit may lower the rate without fixing anything.
    expect(riskAt(rate / 2)).toBeLessThan(1 / 100)
  },
)

test('whatever the true rate, the first count calls an unfixed bug fixed in at most 2.5 % of cases', () => {
  let worst = 0
  for (const tries of [1, 2, 3, 4, 5, 6, 8, 12, 20, 50]) {
    const needed = Array.from({ length: tries }, (_none, at) => passesNeeded({ hits: at + 1, tries }))
    for (let rate = 0.002; rate < 1; rate += 0.002) {
      let [chanceOfHits, risk] = [(1 - rate) ** tries, 0]
      for (const [at, passes] of needed.entries()) {
        chanceOfHits *= ((tries - at) / (at + 1)) * (rate / (1 - rate))
        risk += chanceOfHits * (1 - rate) ** passes
      }
      worst = Math.max(worst, risk)
    }
  }
  expect(worst).toBeGreaterThan(0.015)
  expect(worst).toBeLessThanOrEqual(0.025)
})

test.each([0.1, 0.3, 0.6])('in 60 nights of two tries, a bug with the rate %d is rarely called fixed', (rate) => {
  const random = seededRandom(String(rate))
  const cases = 400
  let wrong = 0
  for (let each = 0; each < cases; each++) {
    const measured = { hits: Array.from({ length: 6 }).filter(() => random.chance(rate)).length, tries: 6 }
    const tries: StoredTry[] = []
    for (let night = 0; night < 60 && measured.hits > 0; night++) {
      tries.push(...triesOf([1, 2].map(() => (random.chance(rate) ? 'F' : 'p')).join(''), { call: String(night) }))
      const tally = tallyOf(tries)
      if (tally.passes < passesNeeded(sumOf(measured, tally.rate), tally.attempt)) continue
      wrong++
      break
    }
  }
  expect(wrong / cases).toBeLessThanOrEqual(0.05)
})

test.each([
  ['passes add up over calls', 'pp p pp', { hits: 0, tries: 0 }, 5, 1],
  ['a try that is neither does not count', 'p-p -', { hits: 0, tries: 0 }, 2, 1],
  ['a failure starts the count again', 'pp pF p', { hits: 1, tries: 4 }, 1, 2],
  ['the passes after a failure in one call belong to the rate', 'Fpp', { hits: 1, tries: 3 }, 0, 2],
  ['a complete count is not used again', 'ppP p', { hits: 0, tries: 0 }, 1, 1],
  ['a complete count does not lower the rate of a bug that is back', 'ppP F', { hits: 1, tries: 1 }, 0, 2],
])('%s', (_title, calls, rate, passes, attempt) => {
  expect(tallyOf(triesOf(calls))).toEqual({ rate, passes, attempt })
})

test('the exact repetition of a simulated run is no pass, and its failure is no part of the rate', () => {
  const exact = (calls: string): StoredTry[] => triesOf(calls, { isExact: true, call: 'exact' })
  expect(tallyOf([...triesOf('pp'), ...exact('p')])).toMatchObject({ passes: 2 })
  expect(tallyOf([...triesOf('pp'), ...exact('F')])).toEqual({ rate: { hits: 0, tries: 2 }, passes: 0, attempt: 2 })
})

test('measuring a rate uses up no count', () => {
  expect(tallyOf(triesOf('FpF', { purpose: 'measure' }))).toMatchObject({ rate: { hits: 2, tries: 3 }, attempt: 1 })
})

test('the count starts again if a campaign sees the finding', () => {
  const tries = triesOf('pp', { lastSeenIn: 'monday' })
  expect([tallyOf(tries, 'monday'), tallyOf(tries, 'tuesday')]).toMatchObject([
    { passes: 2 },
    { passes: 0, attempt: 2 },
  ])
})

test('the half line of a killed process loses no other try', () => {
  const root = freshRoot()
  const tries = triesOf('pF')
  for (const tried of [...tries, ...triesOf('p', { reproducer: 'other' })]) {
    storeTry(root, tried)
    appendFileSync(join(root, triesFile), '{"reproducer":"abc","call')
  }
  expect(readTries(root, { reproducer: 'abc', finding: 'kv/stuck' })).toEqual(tries)
  rmSync(root, { recursive: true })
})
