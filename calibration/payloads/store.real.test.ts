/** @module-tag slow */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { declaredBy } from '../../controller/planning/suite/plan.ts'
import { runsFor } from '../../controller/planning/suite/runs.ts'
import { suiteOf } from '../../controller/planning/suite/suite.ts'
import { newlyRefused, withProbedPayloads } from '../../controller/run/payload-probe.ts'
import { endingSoon } from '../../controller/run/session/end-policy.ts'
import { probers } from '../../controller/run/simulate/probers.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { type Plan, withEnd, withPayloads } from '../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'

const system = join(import.meta.dirname, 'kv.yaml')
const planWith = (systemOptions: Record<string, string>): Plan =>
  withEnd(planOf({ system, seed: 'v6-3', isSimulated: true, systemOptions }), { atViolation: 'hurry' })
const outcomeOf = async (plan: Plan) => (await runSimulated(plan)).outcome

test.for([
  ['any', /^the clients wrote payloads \(letters, unicode, quotes, newlines, empty, large\)/],
  ['numbers', /no strings as values \(a write failed with status 400/],
  ['one-word', /no values with spaces.*no values with line breaks \(a write failed with status 400.*\)\.$/],
  ['1kB', /no values above 800 bytes \(a write failed with status 413/],
  ['ascii', /^Runs write no values outside ASCII \([^(]*\)\.$/],
] as const)('a correct store that takes %s passes, with a note', async ([takes, note]) => {
  const { cause, notes, outcome, warnings } = outcomeJson(await outcomeOf(planWith({ takes })))
  expect([outcome, warnings], cause).toEqual(['valid', undefined])
  expect(notes).toContainEqual(expect.stringMatching(note))
})

test.for([
  ['split-character', /^damaged value: .* From byte [\d,]+ on, it has "\ufffd/],
  ['raw-newline', /^damaged value: .* it has nothing in place of "\\n/],
  ['first-word', /^damaged value: .* it has nothing in place of /],
  ['empty-dropped', /absent/],
  ['character-length', /^lost acknowledged write/],
  ['skipped-entry', /^lost acknowledged write|^(stale|non-monotonic) read/],
] as const)('payloads show the bug %s', async ([bug, cause]) => {
  const outcome = await outcomeOf(planWith({ bug }))
  expect(outcomeJson(outcome)).toMatchObject({ outcome: 'illegal', cause: expect.stringMatching(cause) })
  expect(outcome.failures.map(({ name }) => name)).not.toContain('phantom')
})

test('a backlog that the follower refuses stalls the cluster', { tags: ['long'] }, async () => {
  expect(outcomeJson(await outcomeOf(planWith({ bug: 'whole-backlog' }))).anomaly?.class).toBe('no progress')
})

test('the suite builds that backlog before its large values are used up', { tags: ['long'] }, async () => {
  const seed = 'v6-20270109510278'
  const suite = suiteOf({ system, seed, isSimulated: true, systemOptions: { bug: 'whole-backlog' } })
  const firstRound = suite.tests.filter((each) => !declaredBy(each).needsSnapshots)
  const run = runsFor(suite, firstRound, seed).find(({ tests }) => tests.some(({ name }) => name === 'short-backlog'))
  expect(outcomeJson(await outcomeOf(endingSoon(run!.plan))).anomaly?.class).toBe('no progress')
})

test('numbers hide such a bug, and need no probe', async () => {
  const run = await runSimulated(withPayloads(planWith({ bug: 'raw-newline' }), 'none'))
  expect([run.outcome.outcome, run.acceptedPayloads]).toEqual(['valid', undefined])
})

test('a value that blocks the cluster of the probe is one that runs write', async () => {
  const plan = await withProbedPayloads(planWith({ bug: 'oversized-entry' }), { prober: probers.sim })
  expect(plan.acceptedPayloads).toMatchObject({ bytes: 24_000, fatal: [{ kind: 'large', bytes: 48_000 }] })
})

test.for([
  ['any', undefined],
  ['1kB', 'large values'],
  ['ascii', 'values outside ASCII'],
] as const)('a stored plan notices that the store now takes %s', async ([takes, refused]) => {
  const stored = checkedPlan(await withProbedPayloads(planWith({}), { prober: probers.sim }), {
    mode: 'sim',
    set: { takes },
  })
  expect(await newlyRefused(stored, { prober: probers.sim })).toBe(refused)
})
