import { rmSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot, makeRun } from '../../../results/catalog/runs.fixture.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { examplePlan, stuckRun, withExplained } from '../../../results/store/examples.fixture.ts'
import { idOf } from '../ledger/rated-plan.ts'
import { needsOf, reproducerOfFinding } from './reproducer.ts'

const root = freshRoot()
afterAll(() => rmSync(root, { recursive: true }))
const run = stuckRun()

test('a pass needs only the faults that began before the failure showed', () => {
  const [first, second] = run.evidence
  const early = withExplained(run, { timeUs: second!.beganUs! - 1, what: '' })
  expect(needsOf(run).faults.length).toBeGreaterThan(1)
  expect(needsOf(early).faults).toEqual([first!.planned.fault])
})

test.each([
  [{ hits: 2, tries: 3 }, ['a', 'b']],
  [{ hits: 4, tries: 4 }, ['', '', '', '']],
  [{ hits: 1, tries: 20 }, ['']],
])('a finding with the rate %j has as many failed tries, although its run lists 2 of 3', (rate, seeds) => {
  const [name, signature] = [`measured-${rate.tries}`, 'raft-kv/stuck']
  const failedTries = ['a', 'b'].map((seed) => ({ seed, failures: [{ signature }], isHit: true as const }))
  const reproducer = { hits: 2, tries: 3, failedTries, experiments: [] }
  writeOutcome(makeRun(root, { name, outcome: 'stuck' }).dir, { ...run.outcome!, reproducer })
  const example = { mode: 'sim', plan: examplePlan, run: name, rate, repeat: '', cause: '', isShrunk: true } as const
  const finding = { signature, outcome: 'stuck', sightings: [], example } as unknown as Finding
  expect(reproducerOfFinding(root, finding)?.failedTries?.map(({ seed }) => seed)).toEqual(seeds)
})

const plan: Plan = { ...examplePlan, rotation: 0, end: { recovery: 'open' } }

test.each<[string, Plan, boolean]>([
  ['another seed', { ...plan, seed: 'other' }, true],
  ['another rotation', { ...plan, rotation: 2 }, true],
  ['shorter waits after a crash', { ...plan, end: { recovery: 'open until crash' } }, true],
  ['a moved definition', { ...plan, system: { ...plan.system, name: './moved.yaml' } }, true],
  ['no rotation', { ...examplePlan, end: { recovery: 'open' } }, false],
  ['other clients', { ...plan, clients: 1 }, false],
])('a plan shares the tries of its reproducer only if it fails at the same rate: %s', (_what, other, isShared) => {
  const reproducer = { finding: { signature: 'raft-kv/stuck', sightings: [] }, mode: 'sim', keepsSeed: false } as const
  expect(idOf({ ...reproducer, plan: other }) === idOf({ ...reproducer, plan })).toBe(isShared)
})
