import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { runReal } from '../../controller/run/run.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { bugs, type Form, plant } from './bugs.ts'
import { planOf } from './plans.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-disk-reports-'))
afterAll(() => rmSync(root, { recursive: true }))

const planted = (name: string, form: Form): string => plant(name, form, mkdtempSync(join(root, `${name}-`)))

test.for(Object.keys(bugs))('the edits of %s apply', (name) => {
  expect(planted(name, 'broken')).toMatch(/kv\.yaml$/)
})

async function outcomeOf(name: string, form: Form): Promise<string> {
  const plan = planOf(name, planted(name, form))
  // Only real processes can have a bit flipped.
  const { outcome } =
    name === 'bad-checksum-ends-log'
      ? await runReal(checkedPlan(plan, { mode: 'real' }), { root, signal: new AbortController().signal })
      : await runSimulated(checkedPlan(plan, { mode: 'sim' }))
  return outcome.outcome
}

test.for(Object.keys(bugs))('%s fails its plan, and its design passes', { tags: ['long'] }, async (name) => {
  expect(await outcomeOf(name, 'broken')).toBeOneOf(['illegal', 'stuck', 'node-crash', 'invariant'])
  expect(await outcomeOf(name, 'correct')).toBe('valid')
})
