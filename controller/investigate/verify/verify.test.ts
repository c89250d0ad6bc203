import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { wantedNamed } from '../../../results/findings/wanted.ts'
import { stepAfter } from '../../commands/investigate/verify-advice.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { hitsOf } from '../ledger/totals.ts'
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
  ...{ finding: { signature: 'raft-kv/stuck', sightings: [] }, title: 'Stuck', mode: 'real', plan },
  ...{ keepsSeed: false, faults: ['kill'], operations: 1_000 },
}
const measured: Reproducer = { ...unmeasured, rate: { hits: 4, tries: 5 } }
const stuck: FakeOutcome = { outcome: 'stuck' }
const withBug = ({ system }: Plan): FakeOutcome => (system.bug === undefined ? {} : stuck)

/** Verifies with time for so many tries. */
async function verified(outcomeOf: (plan: Plan) => FakeOutcome, { tries = 30, set = {}, reproducer = measured } = {}) {
  const { plans, ...system } = fakeSystem(outcomeOf)
  const trials = { root, signal: new AbortController().signal, ...system }
  const verification = await verify(reproducer, { trials, set, forMs: tries * 10_000 + 2_000 })
  return { ...verification, plans, text: verificationText(reproducer, verification) }
}

test('a bug is fixed after enough passes, each with a new seed', async () => {
  const { text, plans } = await verified(() => ({}))
  expect(text).toMatchInlineSnapshot(`
    "fixed: raft-kv/stuck
      Excludes a failure rate above 46 % in 5 tries of the reproducer. Faults: kill in 5.
                             before     now
      stuck                  4 of 5     0 of 5

      passes       5 in a row; 5 are needed"
  `)
  expect(new Set(plans.map(({ seed }) => seed)).size).toBe(5)
})

test('a bug that fails is still failing', async () => {
  expect((await verified(() => stuck)).text).toMatchInlineSnapshot(`
    "still failing: raft-kv/stuck
      Fix the failure below.
                             before     now
      stuck                  4 of 5     1 of 1

      passes       a fix needs 6 in a row
      failure      No recovery. Every answer fits into one order of all ops that respects real time.
    The reproducer has its own options, unless you set them: bug=leader-local-read, checkQuorum=false."
  `)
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
  const cut = await verify({ ...measured, finding }, { trials, forMs: 300_000 })
  expect([cut.answer, cut.failure, cut.others, cut.now.length]).toEqual(['undecided', undefined, [], 2])
  const next = await verified(() => ({}), { reproducer: { ...measured, finding } })
  expect([next.answer, next.plans.length]).toEqual(['fixed', next.needed])
})

const branched: Reproducer = {
  ...unmeasured,
  mode: 'sim',
  plan: { ...plan, world: { branches: [{ atMs: 1_000, seed: 'branch' }] } },
  rate: { hits: 2, tries: 60 },
  failedTries: hitsOf({ hits: 2, tries: 60 }, 'raft-kv/stuck', ['try-9', 'try-4']),
  branch: { rate: { hits: 6, tries: 6 }, fingerprint: 'same' },
}

test.each<[string, FakeOutcome, string]>([
  ['passes', {}, 'fixed'],
  ['still fails', stuck, 'still failing'],
  ['now crashes', { outcome: 'node-crash' }, 'undecided'],
])(
  'beside a branch that passes, another seed that had failed counts if it %s',
  { tags: ['slow'] },
  async (_title, outcome, answer) => {
    const outcomeOf = ({ seed }: Plan) => ({ ...(seed === 'try-9' && outcome), branchFingerprint: 'same' })
    const verification = await verified(outcomeOf, { reproducer: branched })
    expect(verification.answer).toBe(answer)
    expect(verification.plans.slice(1, 3).map(({ seed }) => seed)).toEqual(['try-4', 'try-9'])
  },
)

test.each([
  ['the stored run', () => 'other', { hasDiverged: true, used: { rate: { hits: 2 } } }],
  [
    'only its new tries',
    ({ world }: Plan) => (world?.branches?.[0]?.seed === 'branch' ? 'same' : 'other'),
    { hasDiverged: false, used: { rate: { hits: 6 } }, passes: 0 },
  ],
])('a branch proves nothing if an edit has changed %s before it', async (_what, fingerprintOf, expected) => {
  const outcomeOf = (tried: Plan) => ({ branchFingerprint: fingerprintOf(tried) })
  expect(await verified(outcomeOf, { reproducer: branched })).toMatchObject({ answer: 'undecided', ...expected })
})

test('a rare simulated failure is also tried with delayed liveness checks, which count only if they fail', {
  tags: ['slow'],
}, async () => {
  const withChecks: Plan = { ...plan, examination: [{ task: 'catch-up' }] }
  const reproducer: Reproducer = { ...unmeasured, mode: 'sim', plan: withChecks, rate: { hits: 6, tries: 40 } }
  const fixed = await verified(() => ({}), { reproducer, tries: 200 })
  expect([fixed.answer, fixed.passes, fixed.now.length]).toEqual(['fixed', 91, 137])
  const hidden = await verified(({ examinationDelayMs: checkDelayMs }) => (checkDelayMs ? stuck : {}), {
    reproducer,
    tries: 200,
  })
  expect(hidden.answer).toBe('still failing')
})

test('a failure ends the open counts of all reproducers of its finding', async () => {
  const other = { ...measured, plan: { ...plan, clients: 2 } }
  expect(await verified(() => ({}), { tries: 4 })).toMatchObject({ answer: 'undecided', passes: 4 })
  expect(await verified(() => stuck, { reproducer: other })).toMatchObject({ answer: 'still failing' })
  expect(await verified(() => ({}), { tries: 1 })).toMatchObject({ answer: 'undecided', passes: 1 })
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
  expect(text).toMatch(/not counted +.+ \(5\)\nNo try tested the bug\.(\nThe last one: .+)?$/)
  expect(text.includes('The last one: ')).toBe(outcome.outcome !== undefined)
})

test('a store that no longer starts is blamed on the edit, and not on the tester', async () => {
  const { text } = await verified(() => ({ outcome: 'harness' }))
  expect(text).toMatch(/^undecided: \S+\n {2}Check your last edit.*could not run +0 of 5 +5 of 5\n/s)
  expect(text).not.toContain('harness')
})

const crash: FakeOutcome = { outcome: 'node-crash', counts: { ok: 1_000, fail: 0, info: 0, keys: 1 } }
const besideCrash: Reproducer = { ...measured, older: ['raft-kv/node-crash'] }

/** Gives these outcomes in turn, and then starts over. */
function inTurn(...outcomes: readonly FakeOutcome[]): () => FakeOutcome {
  let at = 0
  return () => outcomes[at++ % outcomes.length] ?? {}
}

test('a try that fails in a new way is no pass', async () => {
  const { answer, passes, plans } = await verified(() => ({ outcome: 'node-crash' }))
  expect([answer, passes, plans.length]).toEqual(['undecided', 0, 5])
})

test('a bug that has become a crash is not fixed, however many calls try it', async () => {
  for (let call = 0; call < 3; call++) {
    const { answer, passes, text } = await verified(inTurn({}, {}, crash))
    expect([answer, passes]).toEqual(['undecided', 0])
    expect(text).toMatch(/new: raft-kv\/node-crash\n.*may be the same bug in another form\.\nNode crash/s)
  }
  const { answer, now, passes } = await verified(() => ({}))
  expect([answer, passes]).toEqual(['fixed', now.length])
})

test('a try goes on after another failure, and passes if the old code had that one too', async () => {
  const reproducer = { ...besideCrash, plan: { ...plan, endsAtViolation: true } }
  const { text } = await verified((tried) => (tried.endsAtViolation ? { ...crash, mainMs: 500 } : crash), {
    reproducer,
  })
  expect(text).toMatch(/^fixed: .*node crash +seen +5 of 5 +remains: raft-kv\/node-crash/s)
})

test('an older failure that ends each try before the moment of the named one gives no pass', async () => {
  const answerAfter = async (mainMs: number) =>
    (await verified(() => ({ ...crash, mainMs }), { reproducer: { ...besideCrash, shownMs: 1_000 } })).answer
  expect([await answerAfter(500), await answerAfter(1_500)]).toEqual(['undecided', 'fixed'])
})

test('it does give passes if the named failure has occurred beside it', async () => {
  const failures = [{ signature: 'raft-kv/stuck' }, { signature: 'raft-kv/node-crash' }]
  const failedTries = ['a', 'b', 'c', 'd'].map((seed) => ({ seed, failures, isHit: true }) as const)
  const reproducer = { ...measured, shownMs: 1_000, failedTries }
  expect((await verified(() => ({ ...crash, mainMs: 500 }), { reproducer })).answer).toBe('fixed')
  const earlier = { ...crash, mainMs: 500, counts: { ...few.counts, ok: 300 } }
  expect((await verified(() => earlier, { reproducer })).answer).toBe('undecided')
})

test('a rate whose hits had several names proves nothing while one of them remains', async () => {
  const finding = { ...measured.finding, symptomSignatures: ['raft-kv/node-crash'] }
  const reproducer = { ...besideCrash, finding, failedTries: hitsOf({ hits: 4, tries: 5 }) }
  expect(await verified(inTurn({}, crash), { reproducer })).toMatchObject({ answer: 'undecided', rate: { hits: 0 } })
})

test('a crash that the definition now expects is still failing', async () => {
  const finding = wantedNamed('raft-kv/node-crash/error-no-run')
  const { text } = await verified(() => ({ expectedCrashes: ['Error: no run'] }), {
    reproducer: { ...measured, finding },
  })
  expect(text).toMatch(/^still failing: .*expectedCrashes, which tolerates it but is no fix/s)
})

test('a partial fix is reported as one, and its own rate decides the next proof', async () => {
  const reproducer = { ...measured, rate: { hits: 8, tries: 8 } }
  const { text } = await verified(inTurn({}, stuck, {}, {}), { reproducer })
  expect(text).toMatch(/^still failing: .*stuck +8 of 8 +4 of 14\n.*may be a partial fix/s)
  expect(await verified(() => ({}), { reproducer, tries: 5 })).toMatchObject({
    answer: 'undecided',
    rate: { tries: 14 },
  })
})

test('another kind of stall gives no pass, even if it is an older finding', async () => {
  const [finding, older] = [wantedNamed('raft-kv/stuck/no-leader'), 'raft-kv/stuck/hung-node']
  const problem = { type: 'recovery', outcome: 'stuck', name: 'hung node', cause: '', count: 1, timesUs: [] } as const
  const reproducer = { ...measured, finding, older: [older] }
  const { answer, text } = await verified(() => ({ ...stuck, problems: [problem] }), { reproducer })
  expect([answer, text]).toEqual(['undecided', expect.stringContaining('hung-node may have hidden this failure')])
})

test('an older bug that stops most operations gives no pass', async () => {
  const { answer } = await verified(() => ({ ...crash, counts: few.counts }), { reproducer: besideCrash })
  expect(answer).toBe('undecided')
})

test('a failure that a call has seen beside the bug is older than the fix', async () => {
  expect((await verified(inTurn(crash, stuck))).answer).toBe('still failing')
  expect((await verified(() => crash)).answer).toBe('fixed')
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

test('passes add up over calls, and a later call proves the fix anew', async () => {
  const calls = [await verified(() => ({}), { tries: 3 }), await verified(() => ({})), await verified(() => ({}))]
  expect(calls.map(({ answer, plans }) => `${answer} after ${plans.length}`)).toEqual([
    'undecided after 3',
    'fixed after 2',
    'fixed after 5',
  ])
  expect(calls[1]?.text).toContain('5 in a row, 3 of them in earlier calls')
})

test('a failure starts the count again', async () => {
  await verified(() => ({}), { tries: 4 })
  await verified(() => stuck)
  expect(await verified(() => ({}), { tries: 4 })).toMatchObject({ passes: 4, rate: { hits: 5, tries: 10 } })
})

test('passes with different options are counted apart', async () => {
  await verified(() => ({}), { tries: 4, set: { preVote: 'false' } })
  expect(await verified(() => ({}), { tries: 1, set: { bug: '' } })).toMatchObject({ passes: 1, changes: { bug: '' } })
  expect(await verified(() => ({}), { tries: 1 })).toMatchObject({ passes: 1 })
  expect(await verified(() => ({}), { set: { preVote: false } })).toMatchObject({ answer: 'fixed' })
})

test('the run that found a bug is no measure of its rate', async () => {
  const { answer, needed, text } = await verified(() => ({}), { reproducer: unmeasured })
  expect([answer, needed]).toEqual(['undecided', 390])
  expect(text.match(/undo your fix/g)).toHaveLength(1)
})

test('without a rate, the answer has the rate that its passes exclude, and asks for no number of them', async () => {
  const reproducer: Reproducer = { ...unmeasured, mode: 'sim', rate: { hits: 0, tries: 20 } }
  const { needed, text } = await verified(() => ({}), { reproducer, tries: 10 })
  expect(needed).toBe(1_270)
  expect(text).toMatch(
    /^undecided: \S+\n {2}The failure has not occurred again, .*10 in a row, which excludes a failure rate above 26 %/s,
  )
  expect(text).not.toContain('1,270')
})

test('a call on the unfixed code measures the rate for the next one', async () => {
  expect(await verified(() => stuck, { reproducer: unmeasured })).toMatchObject({ now: { length: 4 } })
  expect(await verified(() => ({}), { reproducer: unmeasured })).toMatchObject({ answer: 'fixed', passes: 5 })
})

test('with a fix by option, the old options measure an unknown rate', async () => {
  const { answer, rate, plans } = await verified(withBug, { reproducer: unmeasured, set: { bug: '' } })
  expect([answer, rate, plans.length]).toEqual(['fixed', { hits: 3, tries: 3 }, 8])
})

test('with the old code at hand, a missing rate needs only more time', async () => {
  const { passes, text } = await verified(() => ({}), { reproducer: unmeasured, set: { bug: '' }, tries: 12 })
  expect(text).toContain('For a proof, allow more time to measure the old code.')
  expect(text).not.toContain('undo your fix')
  expect(text.includes('The passes add up')).toBe(passes > 0)
})

test.each([
  [5, /verify stuck$/],
  [60, /verify stuck --for \d+m$/],
])('after 4 failures in %i tries, the next command has the time for the missing passes', async (tries, command) => {
  const reproducer = { ...unmeasured, rate: { hits: 4, tries } }
  const verification = await verified(() => ({}), { reproducer, tries: 1 })
  const step = stepAfter(verification, { reproducer, given: 'stuck', root, remaining: [] })
  expect(step.command.replace(/ --root \S+/, '')).toMatch(command)
})

test('old options that no longer fail are not measured for ever', async () => {
  const reproducer = { ...measured, rate: { hits: 2, tries: 2 } }
  const { answer, plans } = await verified(() => ({}), { reproducer, set: { bug: '' }, tries: 100 })
  expect([answer, plans.filter(({ system }) => system.bug).length]).toEqual(['fixed', 3])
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
  ['fixed', {}, 5],
  ['still failing', stuck, 20],
] as const)('side by side, the answer waits for the slowest try: %s', async ([answer, first, tries]) => {
  const { doRuns: oneByOne, nowMs, plans } = fakeSystem(() => (plans.length === 1 ? first : {}))
  // The first try ends last, as a cluster that is stuck does.
  const doRuns: typeof oneByOne = async (options) => {
    const held: Parameters<typeof options.onFinished>[0][] = []
    const onFinished: typeof options.onFinished = (finished) =>
      held.length === 0 ? held.push(finished) : options.onFinished(finished)
    await oneByOne({ ...options, onFinished })
    for (const finished of held) options.onFinished(finished)
  }
  const trials = { root, signal: new AbortController().signal, doRuns, nowMs }
  const verification = await verify(measured, { trials, forMs: 300_000 })
  expect(verification.answer).toBe(answer)
  expect(plans).toHaveLength(tries)
})
