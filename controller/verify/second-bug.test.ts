/** What `verify` says about a fixed bug while the store has another failure. */
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot } from '../../results/store/list/runs.fixture.ts'
import type { Problem } from '../../results/store/problems.ts'
import { planOf } from '../planner/planner.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { type Reproducer, wantedNamed } from './reproducer.ts'
import { verificationText } from './text.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const counts = { ok: 1_000, fail: 0, info: 0, keys: 1 }

function failing(problem: Pick<Problem, 'outcome' | 'type' | 'name'> & Partial<Problem>): FakeOutcome {
  return { outcome: problem.outcome, counts, problems: [{ cause: 'it failed', count: 1, timesUs: [1e6], ...problem }] }
}

const rule = (name: string) => failing({ outcome: 'invariant', type: 'rule', name })
const lostWrite = failing({
  ...{ outcome: 'illegal', type: 'anomaly', name: 'lost acknowledged write' },
  origin: { kind: 'unknown', facts: [] },
})
const signature = 'raft-kv/invariant/election-safety'
const missingWrite = 'raft-kv/illegal/missing-write'
const reproducer: Reproducer = {
  finding: { signature, sightings: [], layer: 'rule', isByCause: true },
  ...{ title: 'Two leaders', mode: 'real', plan: planOf({ seed: 'v2-plain-1', faults: ['kill'], durationMs: 3_000 }) },
  ...{ keepsSeed: false, faults: ['kill'], operations: 1_000, rate: { hits: 4, tries: 5 }, counted: [signature] },
}

async function verified(tries: readonly FakeOutcome[], changed: Partial<Reproducer> = {}, forMs = 400_000) {
  let at = 0
  const { plans: _plans, ...system } = fakeSystem(() => tries[at++ % tries.length] ?? {})
  const trials = { root, signal: new AbortController().signal, ...system }
  const given = { ...reproducer, ...changed }
  return verificationText(given, await verify(given, { trials, forMs, search: { onExample: () => undefined } }))
}

const isGone = /This rule no longer breaks, and here is another failure: /

test.each<[string, string, FakeOutcome[], Partial<Reproducer>?]>([
  ['another broken rule', 'fixed', [rule('log-matching'), {}]],
  ['a lost write that is known as another bug', 'fixed', [lostWrite, {}], { older: [wantedNamed(missingWrite)] }],
  ['a lost write that may be its symptom', 'undecided', [lostWrite, {}]],
])('beside %s, the rule is gone and the answer is %s', async (_title, answer, tries, changed) => {
  const text = await verified(tries, changed)
  expect(text).toMatch(new RegExp(`^${answer}: `))
  expect(text).toMatch(isGone)
})

test.each<[string, string, FakeOutcome[], Partial<Reproducer>?]>([
  ['the rule breaks again later', 'still failing', [rule('log-matching'), {}, {}, rule('election-safety')]],
  ['the rate has counted the lost writes', 'still failing', [lostWrite, {}], { counted: [signature, missingWrite] }],
  ['the store now crashes', 'undecided', [rule('log-matching'), {}, { outcome: 'node-crash', counts }]],
  ['the store now hangs', 'undecided', [{ outcome: 'stuck', counts }, {}]],
  ['the other failure ends each try early', 'undecided', [{ ...rule('log-matching'), mainMs: 100 }]],
])('nothing is said to be gone if %s', async (_title, answer, tries, changed) => {
  const text = await verified(tries, changed)
  expect(text).toMatch(new RegExp(`^${answer}: `))
  expect(text).not.toMatch(isGone)
})

test('a proof of the cause that lacks only time is undecided, and the next call completes it', async () => {
  const withSymptom = { finding: { ...reproducer.finding, symptomSignatures: [missingWrite] } }
  const tries = [lostWrite, {}, {}, {}, {}, {}, {}, {}, {}]
  expect(await verified(tries, withSymptom, 45_000)).toMatch(
    /^undecided: .* in a row; 5 are needed\n.*This cause has not shown again, .*\nRepeat the command/s,
  )
  expect(await verified(tries, withSymptom)).toMatch(isGone)
})
