import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { LogRules } from '../../base/object-model.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { check } from '../check/check.ts'
import { checkLog } from './check-log.ts'
import { log } from './model.ts'
import { naiveDamage } from './naive.fixture.ts'
import { arbitrarySketch, legalSketch, operationsIn, plants, type Sketch } from './random-logs.fixture.ts'
import { proofOf, sentenceOf } from './sentences.ts'
import { logAnomalyKinds } from './violation.ts'

/** Each poll of a random log has one key. */
const plantedKinds = logAnomalyKinds.filter((kind) => kind !== 'unrequested key')

const seeds = (all: number) => Array.from({ length: caseCount(all) }, (_, seed) => seed)

test('random legal histories are valid, and so far is each of their beginnings', () => {
  for (const seed of seeds(320)) {
    const chance = chances(seed)
    const sketch = legalSketch(chance)
    expect(check(log, operationsIn(sketch)).verdict, `seed ${seed}`).toBe('valid')
    expect(compared(sketch, { realTimeOrder: true }, seed), `seed ${seed}`).toEqual([])
    const now = chance(80) * 1e6
    const soFar = operationsIn(sketch)
      .filter(({ call }) => call <= now)
      .map((each) => (each.return <= now ? each : { ...each, output: undefined, return: Infinity }))
    expect(checkLog(soFar, { isUnfinished: true, realTimeOrder: true }).anomalies, `seed ${seed}`).toEqual([])
  }
})

test.each(plantedKinds)('a planted %s is found and named', (kind) => {
  const planted = seeds(96).filter((seed) => {
    const chance = chances(seed)
    const sketch = legalSketch(chance)
    if (!plants[kind](sketch, chance)) return false
    expect(compared(sketch, { realTimeOrder: kind !== 'reordered writes' }, seed)[0], `seed ${seed}`).toBe(kind)
    return true
  })
  expect(planted.length).toBeGreaterThan(caseCount(48))
})

test('the checker agrees with the naive rules on arbitrary histories', { tags: ['slow'] }, () => {
  const found = seeds(8000).map((seed) => {
    const chance = chances(seed)
    const rules = { realTimeOrder: chance(2) === 0, allowDuplicates: chance(4) === 0 }
    return compared(arbitrarySketch(chance), rules, seed)
  })
  expect(new Set(found.flat())).toEqual(new Set(plantedKinds))
  expect(found.filter(({ length }) => length === 0).length).toBeGreaterThan(caseCount(800))
})

/** Returns the kinds of anomalies, after comparing them with the naive rules and checking their proofs. */
function compared(sketch: Sketch, rules: LogRules, seed: number): readonly string[] {
  const operations = operationsIn(sketch)
  const { anomalies } = checkLog(operations, rules)
  const naive = naiveDamage(sketch, rules)
  const counts = Object.fromEntries(anomalies.map(({ kind, count }) => [kind, count]))
  if (naive !== 'unwritten') expect(counts, `seed ${seed}`).toEqual(naive)
  else expect(Object.keys(counts).join(), `seed ${seed}`).toMatch(/phantom|aborted|duplicate/)
  for (const { example, key, kind } of anomalies) {
    const proof = proofOf(example)
    expect([1, 2], `seed ${seed}`).toContain(proof.length)
    expect(sentenceOf(example, key, String), `seed ${seed}`).not.toMatch(/undefined|Infinity|NaN/)
    // These also depend on how many polls there are, or on other entries with the same value.
    if (kind === 'unseen tail' || naive === 'unwritten') continue
    const alone = operations.filter((each) => each.input.kind === 'write' || proof.includes(each))
    expect(checkLog(alone, rules).anomalies, `seed ${seed}`).not.toEqual([])
  }
  return Object.keys(counts)
}
