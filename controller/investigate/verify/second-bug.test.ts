/** What `verify` says about a fixed bug while the store has another failure. */
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { illegalRun } from '../../../results/store/examples.fixture.ts'
import type { Problem } from '../../../results/store/problems.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { hitsOf } from '../ledger/totals.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import type { Reproducer } from './reproducer.ts'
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
  finding: { signature, sightings: [], layer: 'rule' },
  ...{ title: 'Two leaders', mode: 'real', plan: planOf({ seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000 }) },
  ...{ keepsSeed: false, faults: ['kill'], operations: 1_000, rate: { hits: 4, tries: 5 } },
}

async function verified(tries: readonly FakeOutcome[], changed: Partial<Reproducer> = {}, forMs = 400_000) {
  let at = 0
  const { plans: _plans, ...system } = fakeSystem(() => tries[at++ % tries.length] ?? {})
  const trials = { root, signal: new AbortController().signal, ...system }
  const given = { ...reproducer, ...changed }
  return verificationText(given, await verify(given, { trials, forMs, search: { onExample: () => undefined } }))
}

const logMatching = 'raft-kv/invariant/log-matching'
/** The rule broke, and then a write was lost. */
const both: FakeOutcome = {
  ...lostWrite,
  problems: [lostWrite, rule('election-safety')].flatMap((each) => each.problems ?? []),
}

test.each<[string, FakeOutcome, string]>([
  ['another broken rule', rule('log-matching'), logMatching],
  ['a lost write, which might be its symptom', lostWrite, missingWrite],
])('beside %s, the answer depends on whether the old code had it', async (_title, other, name) => {
  expect(await verified([other, {}])).toMatch(
    new RegExp(`^undecided: .* new: ${name}\n.*same bug in another form`, 's'),
  )
  expect(await verified([other, {}], { older: [name] })).toMatch(new RegExp(`^fixed: .* remains: ${name}\n`, 's'))
})

test.each([
  ['may have been lost in an election too', 'fixed', 1e6, signature],
  ['was lost in that cut', 'undecided', 3e6, signature],
  ['may be the named failure', 'undecided', 1e6, missingWrite],
])('an old lost write stands for one after a power cut that %s: %s', async (_title, answer, electedUs, named) => {
  const loss = { type: 'loss', outages: [{ timeUs: 2e6, hadUnsyncedData: true }], elections: [{ timeUs: electedUs }] }
  const [problem] = lostWrite.problems ?? []
  const afterCut = { ...lostWrite, problems: [{ ...problem, origin: { kind: 'power-cut', facts: [loss] } }] }
  let tries = 0
  const { plans: _plans, ...system } = fakeSystem(() => (tries++ % 2 ? {} : (afterCut as unknown as FakeOutcome)))
  const trials = { root, signal: new AbortController().signal, ...system }
  const given = { ...reproducer, finding: { ...reproducer.finding, signature: named }, older: [missingWrite] }
  expect((await verify(given, { trials, forMs: 400_000 })).answer).toBe(answer)
})

const staleRead = failing({
  outcome: 'illegal',
  type: 'anomaly',
  name: 'stale read',
  anomaly: { ...illegalRun().outcome!.anomaly!, class: 'stale read' },
  origin: { kind: 'unknown', facts: [] },
})
const once = [staleRead, ...Array<FakeOutcome>(40).fill({})]
const older = ['raft-kv/illegal/stale-read-from-deposed-leader']
const ofWrite = { signature: missingWrite, sightings: [], layer: 'write' } as const
const ofFollower = { signature: 'raft-kv/illegal/stale-read-from-follower', sightings: [], layer: 'read' } as const

test.each<[string, string, FakeOutcome[], Partial<Reproducer>]>([
  ['is rare, and the old code had one', 'fixed', once, { older }],
  ['is rare, and the old code had none', 'undecided', once, {}],
  ['is rare, and may be a form of the named lost write', 'undecided', once, { older, finding: ofWrite }],
  ['is frequent', 'undecided', [staleRead, {}], { older }],
  ['is the named failure at another node', 'still failing', once, { older, finding: ofFollower }],
])('beside a stale read with a new name that %s, the answer is %s', async (_title, answer, tries, changed) => {
  expect(await verified(tries, { rate: { hits: 4, tries: 10 }, ...changed })).toMatch(new RegExp(`^${answer}: `))
})

test.each([
  ['the code of the failure', 'a', 'remains'],
  ['edited code', 'b', 'new'],
])(
  'with %s (%s), a failure that was not seen before is marked `%s`, and prevents a proof',
  async (_title, codeFingerprint, mark) => {
    const text = await verified([{ ...rule('log-matching'), codeFingerprint }], { codeFingerprint: 'a' })
    expect(text).toMatch(new RegExp(`^undecided: .* ${mark}: ${logMatching}\n`, 's'))
  },
)

test('the table has each failure before and after the fix', async () => {
  expect(await verified([both], { rate: { hits: 0, tries: 0 } })).toMatch(/^still failing: /)
  expect(await verified([lostWrite], { rate: { hits: 0, tries: 0 } })).toMatchInlineSnapshot(`
    "fixed: raft-kv/invariant/election-safety
      Excludes a failure rate above 46 % in 5 tries of the reproducer. Faults: kill in 5.
                             before     now
      election safety        4 of 4     0 of 5
      lost write             4 of 4     5 of 5     remains: raft-kv/illegal/missing-write

      passes       5 in a row; 5 are needed
      code         the same as in the failure, and so are the options
    No edit was detected. Unless your fix is elsewhere, these passes were luck.
    The old code had this failure too: Anomaly. Every answer fits into one order of all ops that respects real time."
  `)
})

test.each<[string, string, FakeOutcome[]]>([
  ['the rule breaks again later', 'still failing', [rule('log-matching'), {}, {}, rule('election-safety')]],
  ['the store now crashes', 'undecided', [rule('log-matching'), {}, { outcome: 'node-crash', counts }]],
  ['the store now hangs', 'undecided', [{ outcome: 'stuck', counts }, {}]],
  ['the other failure ends each try early', 'undecided', [{ ...rule('log-matching'), mainMs: 100 }]],
])('beside an older rule, nothing is fixed if %s', async (_title, answer, tries) => {
  expect(await verified(tries, { older: [logMatching] })).toMatch(new RegExp(`^${answer}: `))
})

const crash = failing({ outcome: 'node-crash', type: 'crash', name: 'TypeError', timesUs: [2e6] })
const crashAfterRule = { ...crash, problems: [crash, rule('log-matching')].flatMap((each) => each.problems ?? []) }

test.each([
  ['is rare, and follows an older broken rule', 'fixed', crashAfterRule, 40, 10],
  ['is rare, and occurs alone', 'undecided', crash, 40, 10],
  ['is frequent', 'undecided', crashAfterRule, 2, 10],
  ['is as rare as the named failure was', 'undecided', crashAfterRule, 12, 40],
])('beside a new crash that %s, the answer is %s', async (_title, answer, crashed, passes, tries) => {
  const outcomes = [rule('log-matching'), ...Array<FakeOutcome>(passes).fill({})].with(2, crashed)
  const text = await verified(outcomes, { older: [logMatching], rate: { hits: 4, tries } }, 1e6)
  expect(text).toMatch(
    new RegExp(`^${answer}: .* ${answer === 'fixed' ? 'fits an old failure' : 'new'}: raft-kv/node-crash`, 's'),
  )
})

test('the named failure also counts as a symptom, and the answer points to the failure before it', async () => {
  const finding = { signature: missingWrite, sightings: [], layer: 'write' } as const
  expect(await verified([both], { finding })).toMatch(
    /^still failing: .*only after another failure, which may cause it/s,
  )
})

/** A lost write, whose plan was shrunk until it only broke the rule. */
const shrunkToRule = { finding: ofWrite, older: [signature], failedTries: hitsOf({ hits: 4, tries: 5 }, signature) }

test.each<[string, Partial<Reproducer>]>([
  ['has only that form', {}],
  ['has no hit', { rate: { hits: 0, tries: 5 }, failedTries: [] }],
  ['was not measured', { rate: { hits: 0, tries: 0 }, failedTries: [] }],
])('beside another form of the bug, no time is enough for a proof if the rate %s', async (_title, changed) => {
  expect(await verified([rule('election-safety'), {}], { ...shrunkToRule, ...changed }, Infinity)).toMatch(
    /^undecided: \S+\n {2}Fix the other failure below.* 15 of 30 .*its absence proves nothing/s,
  )
})

test('a rate of another form proves the later edit that removes this form, with the risk of a later count', async () => {
  expect(await verified([{ ...rule('election-safety'), codeFingerprint: 'a' }], shrunkToRule)).toMatch(/^undecided: /)
  expect(await verified([{ codeFingerprint: 'b' }], shrunkToRule)).toMatch(/^fixed: .*10 in a row; 10 are needed/s)
})

test('a failure with its own rate is fixed although another form remains', async () => {
  const failedTries = [signature, missingWrite].flatMap((name) => hitsOf({ hits: 2, tries: 5 }, name))
  expect(await verified([rule('election-safety')], { ...shrunkToRule, failedTries }, Infinity)).toMatch(/^fixed: /)
})

test('the answer describes the named failure, although its run has a worse one', async () => {
  expect(await verified([both])).toMatch(/failure +Broken Raft invariant/)
})

test('a proof beside another failure that lacks only time is completed by the next call', async () => {
  const [tries, changed] = [[lostWrite, {}], { older: [missingWrite] }] as const
  expect(await verified(tries, changed, 35_000)).toMatch(
    /^undecided: \S+\n {2}Repeat the command.*3 in a row; 5 are needed/s,
  )
  expect(await verified(tries, changed)).toMatch(/^fixed: .*3 of them in earlier calls/s)
})
