/** The titles number the bugs instead of naming them, because the set is held out. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { hasGo } from '../../cluster/definitions/project/go/go.fixture.ts'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { planOf, scripts } from './plans.ts'
import { namesOf, plant, stores } from './plant.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-held-out-'))
afterAll(() => rmSync(root, { recursive: true }))

test.for(stores)('the edits of %s apply', (store) => {
  expect(plant(store, root)).toMatch(/kv\.yaml$/)
})

describe('the store in Node.js', () => comparePlans('nodejs'))
describe.skipIf(!hasGo)('the store in Go (needs go)', () => comparePlans('go'))

function comparePlans(store: (typeof stores)[number]): void {
  const names = namesOf(store).filter((name) => name in scripts)
  test.for(names)('plan %$ fails with its bug, and passes without it', { tags: ['long'] }, async (name) => {
    const definition = plant(store, root)
    const outcomeWith = async (bug: string) =>
      (await runSimulated(checkedPlan(planOf(name, definition, bug), { mode: 'sim' }))).outcome.outcome
    expect(await outcomeWith(name)).toBeOneOf(['illegal', 'stuck', 'node-crash', 'invariant', 'runaway'])
    expect(await outcomeWith('none')).toBe('valid')
  })
}
