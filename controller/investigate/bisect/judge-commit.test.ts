import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { type FakeOutcome, fakeSystem } from '../verify/fake-system.fixture.ts'
import type { Reproducer } from '../verify/reproducer.ts'
import { judgeCommit, passesOfGoodCommit } from './judge-commit.ts'

const saved: Reproducer = {
  finding: { signature: 'raft-kv/stuck', sightings: [] },
  title: 'Stuck',
  mode: 'real',
  plan: planOf({ seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000 }),
  keepsSeed: false,
  isFromFile: true,
  faults: ['kill'],
  rate: { hits: 6, tries: 6 },
}
const crash: FakeOutcome = { outcome: 'node-crash', counts: { ok: 1_000, fail: 0, info: 0, keys: 1 } }

test.each<[string, FakeOutcome[], string, number]>([
  ['passes', [{}], 'good', 4],
  ['fails in its last try', [{}, {}, {}, { outcome: 'stuck' }], 'bad', 4],
  ['has only another bug', [crash], 'good', 4],
  ['has both bugs', [crash, { outcome: 'stuck' }], 'bad', 2],
  ['has another bug that ends each try early', [{ ...crash, mainMs: 100 }], 'skip', 5],
  ['does not start', [{ outcome: 'harness' }], 'skip', 5],
  ['escapes the fault in some tries', [{ effects: [] }, {}], 'good', 8],
])('a commit that %s', async (_title, outcomes, expected, tries) => {
  let at = 0
  const { plans, ...system } = fakeSystem(() => outcomes[at++ % outcomes.length] ?? {})
  const { mark } = await judgeCommit(saved, { root: '', signal: new AbortController().signal, ...system })
  expect([mark, plans.length]).toEqual([expected, tries])
})

test.each([2, 4, 6])(
  'with a rate of a third, measured until %i hits, 19 of 20 bisections see five bad commits',
  (hits) => {
    const random = seededRandom('rates')
    const chances = Array.from({ length: 2_000 }, () => {
      let tries = 0
      for (let found = 0; found < hits; tries++) found += Number(random.chance(1 / 3))
      return (1 - (2 / 3) ** passesOfGoodCommit({ hits, tries }, 'real')) ** 5
    })
    expect(chances.reduce((sum, each) => sum + each) / chances.length).toBeGreaterThan(0.95)
  },
)
