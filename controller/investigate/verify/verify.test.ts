import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { type Plan, withEnd } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { withoutHits } from '../../../results/findings/findings.ts'
import { wantedNamed } from '../../../results/findings/wanted.ts'
import { illegalRun } from '../../../results/store/examples.fixture.ts'
import { ruleFailure } from '../../../results/store/failure.ts'
import { stepAfter } from '../../commands/investigate/verify-advice.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { failedRecovery } from '../../run/judge/reasons.ts'
import { hitsOf } from '../ledger/totals.ts'
import { costOf, timeLeftMs } from './cost.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { campaignOptions, changesOf } from './options.ts'
import type { Reproducer } from './reproducer.ts'
import { verificationText } from './text.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const plan = planOf({ seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000, bug: 'leader-local-read' })
const unmeasured: Reproducer = {
  finding: { signature: 'raft-kv/stuck', sightings: [] },
  title: 'Stuck',
  mode: 'real',
  plan,
  keepsSeed: false,
  faults: ['kill'],
  operations: 1_000,
}
const measured: Reproducer = { ...unmeasured, rate: { hits: 4, tries: 5 } }
const stuck: FakeOutcome = { outcome: 'stuck' }
const edited = (): FakeOutcome => ({ codeFingerprint: 'edited' })
const withBug = ({ system }: Plan): FakeOutcome => (system.bug === undefined ? {} : stuck)

/** Verifies with time for so many tries. */
async function verified(outcomeOf: (plan: Plan) => FakeOutcome, { tries = 30, set = {}, reproducer = measured } = {}) {
  const { plans, ...system } = fakeSystem(outcomeOf)
  const trials = { root, signal: new AbortController().signal, ...system }
  const verification = await verify(reproducer, { trials, set, nearby: 0, forMs: tries * 10_000 + 2_000 })
  return { ...verification, plans, text: verificationText(reproducer, verification) }
}

test('a bug is fixed after enough passes, each with a new seed', async () => {
  const { text, plans } = await verified(() => ({}))
  expect(text).toMatchInlineSnapshot(`
    "fixed: raft-kv/stuck
      Excludes a failure rate above 46 % in 5 tries of the reproducer. Faults: kill in 5.

      before       failed in 4 of 5 tries
      passes       5 in a row; 5 are needed"
  `)
  expect(new Set(plans.map(({ seed }) => seed)).size).toBe(5)
})

test('a bug that fails is still failing', async () => {
  expect((await verified(() => stuck)).text).toMatchInlineSnapshot(`
    "still failing: raft-kv/stuck
      Fix the failure below.

      now          fails in 4 of 4 tries

      No recovery
      Every answer fits into one order of all ops that respects real time."
  `)
})

test('the further lines of a failure are indented too', async () => {
  const { text } = await verified(() => ({ ...stuck, cause: 'No node serves.\nn1 has no leader.' }))
  expect(text).toMatch(/\n {2}No node serves\.\n {2}n1 has no leader\.$/)
})

test('the time that is left follows the speed of the later tries', async () => {
  const simulated: Reproducer = { ...measured, mode: 'sim' }
  const progress = await verified(() => ({}), { tries: 7, reproducer: simulated })
  const { ms } = costOf(simulated, progress)
  const leftAfter = (...seconds: number[]) =>
    timeLeftMs(simulated, { ...progress, ends: seconds.map((each) => ({ atMs: 1000 * each, lengthMs: 8000 })) })
  expect(timeLeftMs(simulated, progress)).toBe(ms)
  expect(leftAfter(60, 90, 95, 97, 98, 99, 100)).toBe(ms / 8)
  expect(leftAfter(60, 90)).toBeUndefined()
})

test('a try that was interrupted with the failure is neither a failure nor a reason to keep the count', async () => {
  const interrupt = new AbortController()
  const finding = wantedNamed('raft-kv/node-crash')
  const { plans, ...system } = fakeSystem(() => {
    if (plans.length < 3) return {}
    interrupt.abort()
    return { outcome: 'node-crash', isInterrupted: true }
  })
  const trials = { root, signal: interrupt.signal, ...system }
  const cut = await verify({ ...measured, finding }, { trials, nearby: 0, forMs: 300_000 })
  expect([cut.answer, cut.failure, cut.others.size, cut.made.length]).toEqual(['undecided', undefined, 0, 2])
  const next = await verified(() => ({}), { reproducer: { ...measured, finding } })
  expect([next.answer, next.plans.length]).toEqual(['fixed', next.needed])
})

test('a failure of one reproducer shows that the code is not fixed for the others', async () => {
  const other = { ...measured, plan: { ...plan, clients: 2 } }
  expect(await verified(() => ({}), { tries: 4 })).toMatchObject({ answer: 'undecided', passes: 4 })
  expect(await verified(() => stuck, { reproducer: other })).toMatchObject({ answer: 'still failing' })
  expect(await verified(() => ({}))).toMatchObject({ answer: 'undecided', doubt: 'same code' })
})

test.each([
  ['crash', true],
  ['rule', true],
  ['recovery', undefined],
] as const)('a try for a failure in the layer %s hurries after a crash: %s', async (layer, hurries) => {
  const reproducer = { ...measured, plan: withEnd(plan, { recovery: 'open' }), finding: { ...measured.finding, layer } }
  expect((await verified(() => ({}), { reproducer })).plans[0]?.end?.recovery).toBe(
    hurries ? 'open until crash' : 'open',
  )
})

test('a try that measures ends at its first violation, unless a search has chosen its end', async () => {
  const endsOf = async (isSearched: boolean) => {
    const { plans } = await verified(() => stuck, { reproducer: { ...unmeasured, isSearched, keepsSeed: isSearched } })
    return plans.slice(0, 2).map(({ end }) => end?.atViolation && true)
  }
  expect([await endsOf(false), await endsOf(true)]).toEqual([
    [undefined, true],
    [undefined, undefined],
  ])
})

test('a limit that is too short for one try says what a try takes', async () => {
  expect((await verified(() => ({}), { tries: 0 })).text).toMatch(/^undecided: .*in time\. A pass takes 3 s, /s)
})

const few = { counts: { ok: 20, fail: 0, info: 0, keys: 1 }, outcome: 'vacuous' } as const

test.each<[string, FakeOutcome]>([
  ['is not decided', { outcome: 'unknown' }],
  ['cannot start', { outcome: 'harness' }],
  ['is vacuous', { outcome: 'vacuous' }],
  ['lacks the effect of a fault that the failure had', { effects: ['pause'] }],
  ['has far fewer operations than the failure', few],
])('a try that %s is no pass', async (_title, outcome) => {
  const { answer, passes, plans, text } = await verified(() => outcome)
  expect([answer, passes, plans.length]).toEqual(['undecided', 0, 5])
  expect(text).toMatch(/could not have shown the failure.*not counted +.+ \(5\)$/s)
  expect(text.includes('The last one: ')).toBe(outcome.outcome !== undefined)
})

test('a store that no longer starts is blamed on the edit, and not on the tester', async () => {
  const { text } = await verified(() => ({ outcome: 'harness' }))
  expect(text).toMatch(/^undecided: \S+\n {2}Check your last edit.*not counted .* \(5\)/s)
  expect(text).not.toContain('harness')
})

const counts = { ok: 1_000, fail: 0, info: 0, keys: 1 }
const crash: FakeOutcome = { outcome: 'node-crash', counts }

/** Gives these outcomes in turn, and then starts over. */
function inTurn(...outcomes: readonly FakeOutcome[]): () => FakeOutcome {
  let at = 0
  return () => outcomes[at++ % outcomes.length] ?? {}
}

function storeIssue(signature: string): void {
  const example = { mode: 'real', cause: '' } as const
  storeFindings(root, [
    { signature, outcome: 'node-crash', sightings: [], example, issue: { name: '1', workloads: [] } },
  ])
}

test('any other failure ends the call without an answer', async () => {
  const { answer, passes, plans, text } = await verified(inTurn({}, crash))
  expect([answer, passes, plans.length]).toEqual(['undecided', 0, 2])
  expect(text).toMatch(/Fix the other failure below.*other +raft-kv\/node-crash: Node crash/s)
})

test('a bug that has become a crash is not fixed, however many calls try it', async () => {
  for (let call = 0; call < 3; call++)
    expect(await verified(inTurn({}, {}, crash))).toMatchObject({ answer: 'undecided', passes: 0 })
  const { answer, made, passes } = await verified(() => ({}))
  expect([answer, passes]).toEqual(['fixed', made.length])
})

test('a try goes on after a known issue, and passes', async () => {
  storeIssue('raft-kv/node-crash')
  const reproducer = { ...measured, plan: withEnd(plan, { atViolation: 'heal' }) }
  const outcomeOf = (tried: Plan) => (tried.end?.atViolation ? { ...crash, mainMs: 500 } : crash)
  expect(await verified(outcomeOf, { reproducer })).toMatchObject({ answer: 'fixed', passes: 5 })
})

test.each<[string, FakeOutcome]>([
  ['ends each try early', { ...crash, mainMs: 500 }],
  ['stops most operations', { ...crash, counts: few.counts }],
])('a known issue that %s gives no pass', async (_title, outcome) => {
  storeIssue('raft-kv/node-crash')
  expect(await verified(() => outcome)).toMatchObject({ answer: 'undecided', doubt: 'not counted', passes: 0 })
})

test('beside a known issue, the other forms of the bug are no part of its rate', async () => {
  storeIssue('raft-kv/node-crash')
  const reproducer = { ...measured, failedTries: hitsOf({ hits: 4, tries: 5 }) }
  expect(await verified(() => ({}), { reproducer, tries: 1 })).toMatchObject({ rate: { hits: 4 }, needed: 5 })
  expect(await verified(inTurn({}, crash), { reproducer })).toMatchObject({ answer: 'undecided', rate: { hits: 0 } })
})

test.each([
  ['still failing', []],
  ['undecided', ['raft-kv/invariant/election-safety']],
])(
  'the answer is %s if the named failure is the symptom of another, with the known issues %j',
  async (answer, known) => {
    known.forEach(storeIssue)
    const rule = ruleFailure({ name: 'election-safety', node: 'n1', term: 1, sentence: '', timeUs: 1 })
    const illegal = illegalRun().outcome!
    const reproducer: Reproducer = {
      ...measured,
      finding: { ...wantedNamed('raft-kv/illegal/stale-read'), layer: 'read' },
    }
    const outcome = { ...illegal, counts, failures: [...illegal.failures, rule] }
    expect(await verified(() => outcome, { reproducer })).toMatchObject({ answer, passes: 0 })
  },
)

test('a crash that the definition now expects is still failing', async () => {
  const finding = wantedNamed('raft-kv/node-crash/error-no-run')
  const { text } = await verified(() => ({ expectedCrashes: ['Error: no run'] }), {
    reproducer: { ...measured, finding },
  })
  expect(text).toMatch(/^still failing: .*expectedCrashes tolerates Error: no run, which is no fix/s)
})

test('the rate of a partial fix decides the passes of the next one', async () => {
  const reproducer = { ...measured, rate: { hits: 8, tries: 8 } }
  const { text } = await verified(inTurn({}, stuck, {}, {}), { reproducer })
  expect(text).toMatch(/^still failing: .*fails in 4 of 14 tries/s)
  expect(await verified(edited, { reproducer, tries: 5 })).toMatchObject({ answer: 'undecided', rate: { tries: 14 } })
})

test('another kind of stall gives no pass, even if it is a known issue', async () => {
  storeIssue('raft-kv/stuck/hung-node')
  const hung = { nodes: ['n1'], forMs: 1000, mayBeNormal: false }
  const failure = failedRecovery('hung node', { behind: [], boundMs: 1000, hung }, [])
  const reproducer = { ...measured, finding: wantedNamed('raft-kv/stuck/no-leader') }
  const { answer, text } = await verified(() => ({ ...stuck, counts, failures: [failure] }), { reproducer })
  expect([answer, text]).toEqual(['undecided', expect.stringContaining('hung-node may have hidden this failure')])
})

test('a handler that ignores the error of a crash gives no pass', async () => {
  const reproducer = { ...measured, finding: { ...wantedNamed('raft-kv/node-crash'), layer: 'crash' as const } }
  const ignoring = await verified(() => ({ ignoredError: 'n1 ignored a TypeError' }), { reproducer })
  expect([ignoring.answer, (await verified(() => ({}), { reproducer })).answer]).toEqual(['undecided', 'fixed'])
})

test.each([
  ['has skipped that rule', { understood: 9, uncheckedRules: ['vote-for-stale-log'] }],
  ['has understood no message', { understood: 0, uncheckedRules: [] }],
])('a broken rule gets no pass from a try whose audit %s', async (_what, facts) => {
  const reproducer = { ...measured, rule: 'vote-for-stale-log' }
  const { answer, text } = await verified(() => ({ audited: { messages: 9, mapping: {}, ...facts } }), { reproducer })
  expect([answer, text]).toEqual(['undecided', expect.stringContaining('vote-for-stale-log was not checked')])
})

test('a rule that is checked only in part gives passes only if the failed run had that limit too', async () => {
  const rule = 'vote-for-stale-log'
  const audited = { messages: 9, understood: 9, mapping: {}, uncheckedRules: [], weakenedRules: [rule] }
  const answerFor = async (weakenedRules: string[]) =>
    (await verified(() => ({ audited }), { reproducer: { ...measured, rule, weakenedRules } })).answer
  expect([await answerFor([]), await answerFor([rule])]).toEqual(['undecided', 'fixed'])
})

test('a small reproducer passes with as few operations as it failed with, unless it is interrupted', async () => {
  const reproducer = { ...measured, operations: 30 }
  expect((await verified(() => ({ ...few, isInterrupted: true }), { reproducer })).answer).toBe('undecided')
  expect((await verified(() => few, { reproducer })).answer).toBe('fixed')
})

test('passes add up over calls, and a later call confirms the fix anew', async () => {
  const calls = [await verified(() => ({}), { tries: 3 }), await verified(() => ({})), await verified(() => ({}))]
  expect(calls.map(({ answer, plans }) => `${answer} after ${plans.length}`)).toEqual([
    'undecided after 3',
    'fixed after 2',
    'fixed after 5',
  ])
  expect(calls[1]?.text).toContain('5 in a row, 3 of them from earlier commands')
})

test('a failure starts the count again', async () => {
  await verified(() => ({}), { tries: 4 })
  await verified(() => stuck)
  expect(await verified(edited, { tries: 4 })).toMatchObject({ passes: 4, rate: { hits: 4, tries: 8 } })
})

test('passes with different options are counted apart', async () => {
  await verified(() => ({}), { tries: 4, set: { preVote: 'false' } })
  expect(await verified(() => ({}), { tries: 1, set: { bug: '' } })).toMatchObject({ passes: 1, changes: { bug: '' } })
  expect(await verified(() => ({}), { tries: 1 })).toMatchObject({ passes: 1 })
  expect(await verified(() => ({}), { set: { preVote: false } })).toMatchObject({ answer: 'fixed' })
})

test('without a rate, a fix needs 30 passes, and the answer says that a rarer bug may remain', async () => {
  const { text } = await verified(() => ({}), { reproducer: unmeasured, tries: 10 })
  expect(text).toMatch(/^undecided: .*once with the code that has the bug.*10 in a row; 30 are needed/s)
  const next = await verified(() => ({}), { reproducer: unmeasured })
  expect(next.text).toMatch(/^fixed: .*above 10 % in 30 tries.*a rarer bug may remain/s)
})

test.each([
  [1, 0, 30],
  [40, 0, 400],
  [1, 20, 210],
])('a failure in 1 of %i runs and in 0 of %i tries needs %i passes', async (runs, tries, needed) => {
  const sightings = [{ ...withoutHits({ campaign: 'night', runs }, 'new'), hits: 1 }]
  const reproducer = { ...unmeasured, finding: { ...unmeasured.finding, sightings }, rate: { hits: 0, tries } }
  expect(await verified(() => ({}), { reproducer, tries: 1 })).toMatchObject({ answer: 'undecided', needed })
})

test('a call on the unfixed code measures the rate for the next one', async () => {
  expect(await verified(() => stuck, { reproducer: unmeasured })).toMatchObject({ made: { length: 4 } })
  expect(await verified(edited, { reproducer: unmeasured })).toMatchObject({ answer: 'fixed', passes: 5 })
})

test('with a fix by option, the old options measure an unknown rate', async () => {
  const { answer, rate, plans } = await verified(withBug, { reproducer: unmeasured, set: { bug: '' } })
  expect([answer, rate, plans.length]).toEqual(['fixed', { hits: 4, tries: 4 }, 8])
})

test.each([
  [5, /verify stuck$/],
  [60, /verify stuck --for \d+m$/],
])('after 4 failures in %i tries, the next command has the time for the missing passes', async (tries, command) => {
  const reproducer = { ...unmeasured, rate: { hits: 4, tries } }
  const verification = await verified(() => ({}), { reproducer, tries: 1 })
  const step = stepAfter(verification, { reproducer, name: 'stuck', root, others: [] })
  expect(step.command.replace(/ --root \S+/, '')).toMatch(command)
})

test('old options that no longer fail are not measured for ever', async () => {
  const reproducer = { ...measured, rate: { hits: 2, tries: 2 } }
  const { answer, plans } = await verified(() => ({}), { reproducer, set: { bug: '' }, tries: 100 })
  expect([answer, plans.filter(({ system }) => system.bug).length]).toEqual(['fixed', 18])
})

test('a regression test fails at the first failure of any kind, and ignores earlier calls', async () => {
  const reproducer = { ...measured, isFromFile: true }
  await verified(() => ({}), { reproducer, tries: 4 })
  expect(await verified(() => ({}), { reproducer, tries: 4 })).toMatchObject({ answer: 'undecided', passes: 4 })
  const { answer, plans } = await verified(() => ({ outcome: 'node-crash' }), { reproducer })
  expect([answer, plans.length]).toEqual(['still failing', 1])
})

test.each([{ nothing: '1' }, { preVote: 'perhaps' }, { bug: 'unheard-of' }])(
  'the option %j is refused',
  async (set) => {
    await expect(verified(() => ({}), { set })).rejects.toThrow(UsageError)
  },
)

test('an option that the definition has lost is left out', async () => {
  const system = { ...plan.system, options: { ...plan.system.options, removed: 1 } }
  const { answer, plans } = await verified(() => ({}), { reproducer: { ...measured, plan: { ...plan, system } } })
  expect([answer, plans[0]?.system]).toEqual(['fixed', plan.system])
})

test.each([
  ['removes an option that it no longer sets', { tickMs: 77 }, {}, ['tickMs']],
  ['keeps an option that it still sets', { tickMs: 77 }, { tickMs: '77' }, []],
  ['keeps a value that campaigns draw', { snapshotEvery: 20 }, {}, []],
  ['removes a value that campaigns do not draw', { snapshotEvery: 21 }, {}, ['snapshotEvery']],
  ['replaces a drawn value by its own', { snapshotEvery: 20 }, { snapshotEvery: '60' }, ['snapshotEvery']],
])('a retest %s', (_title, before, systemOptions, changed) => {
  const found = planOf({ seed: 'v6-plain-1', systemOptions: before })
  const set = campaignOptions(found, 'real', { system: 'raft-kv', bug: undefined, systemOptions })
  expect(Object.keys(changesOf(found, 'real', set))).toEqual(changed)
})

test.for([
  ['fixed', {}],
  ['still failing', stuck],
] as const)('side by side, the answer waits for the slowest try: %s', async ([answer, slowest]) => {
  const { doRuns: oneByOne, nowMs, plans } = fakeSystem(() => (plans.length === 2 ? slowest : {}))
  // The first try of each step ends last, as a cluster that is stuck does.
  const doRuns: typeof oneByOne = async (options) => {
    const held: Parameters<typeof options.onFinished>[0][] = []
    const onFinished: typeof options.onFinished = (finished) =>
      held.length === 0 ? held.push(finished) : options.onFinished(finished)
    await oneByOne({ ...options, onFinished })
    for (const finished of held) options.onFinished(finished)
  }
  const trials = { root, signal: new AbortController().signal, doRuns, nowMs }
  const { made, ...verification } = await verify(measured, { trials, nearby: 0, forMs: 300_000 })
  expect(verification.answer).toBe(answer)
  expect(made.filter(({ purpose }) => purpose === 'test')).toHaveLength(5)
})
