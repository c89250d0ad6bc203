import { readdirSync, rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { freshRoot } from '../../results/store/list/runs.fixture.ts'
import { planOf } from '../planner/planner.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { campaignOptions, changesOf } from './options.ts'
import { type Reproducer, wantedNamed } from './reproducer.ts'
import { verificationText } from './text.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const plan = planOf({ seed: 'v2-plain-1', faults: ['kill'], durationMs: 3_000, bug: 'leader-local-read' })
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
      now          failed in 0 of 5 tries
      before       failed in 4 of 5 tries (95 % confidence interval 38 % to 96 %)
      passes       5 in a row; 5 are needed"
  `)
  expect(new Set(plans.map(({ seed }) => seed)).size).toBe(5)
})

test('a bug that fails is still failing', async () => {
  expect((await verified(() => stuck)).text).toMatchInlineSnapshot(`
    "still failing: raft-kv/stuck
      now          failed in 1 of 1 try
      so far       failed in 5 of 6 tries (95 % confidence interval 44 % to 97 %)
      passes       a fix needs 6 in a row
      failure      No recovery. Every answer fits into one order of all ops that respects real time.
    The reproducer has its own options, unless you set them: bug=leader-local-read, checkQuorum=false."
  `)
})

test.each<[string, FakeOutcome, string]>([
  ['passes', {}, 'fixed'],
  ['still fails', stuck, 'still failing'],
  ['now crashes', { outcome: 'node-crash' }, 'undecided'],
])('beside a branch that passes, another seed that had failed counts if it %s', async (_title, outcome, answer) => {
  const reproducer: Reproducer = {
    ...unmeasured,
    mode: 'sim',
    plan: { ...plan, world: { branches: [{ atMs: 1_000, seed: 'branch' }] } },
    rate: { hits: 2, tries: 60 },
    failedSeeds: ['try-4', 'try-9'],
    branch: { rate: { hits: 6, tries: 6 }, fingerprint: 'same' },
  }
  const outcomeOf = ({ seed }: Plan) => ({ ...(seed === 'try-9' && outcome), branchFingerprint: 'same' })
  const verification = await verified(outcomeOf, { reproducer })
  expect(verification.answer).toBe(answer)
  expect(verification.plans.slice(1, 3).map(({ seed }) => seed)).toEqual(['try-4', 'try-9'])
})

test('a rare simulated failure is also tried with delayed examinations, which count only if they fail', async () => {
  const examined: Plan = { ...plan, examination: [{ task: 'catch-up' }] }
  const reproducer: Reproducer = { ...unmeasured, mode: 'sim', plan: examined, rate: { hits: 6, tries: 40 } }
  const fixed = await verified(() => ({}), { reproducer, tries: 200 })
  expect([fixed.answer, fixed.passes, fixed.tries.length]).toEqual(['fixed', 91, 136])
  const hidden = await verified(({ examinationDelayMs }) => (examinationDelayMs ? stuck : {}), {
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
  ['fails in another way', { outcome: 'node-crash' }],
  ['is not decided', { outcome: 'unknown' }],
  ['cannot start', { outcome: 'harness' }],
  ['is vacuous', { outcome: 'vacuous' }],
  ['lacks the effect of a fault that the failure had', { effects: ['pause'] }],
  ['has far fewer operations than the failure', few],
])('a try that %s is no pass', async (_title, outcome) => {
  const { answer, passes, plans, text } = await verified(() => outcome)
  expect([answer, passes, plans.length]).toEqual(['undecided', 0, 5])
  expect(text).toMatch(/not counted +.+ \(5\)\n.*\n.*\nNo try tested the bug\.(\nThe last one: .+)?$/)
  expect(text.includes('The last one: ')).toBe(outcome.outcome !== undefined)
})

const crash: FakeOutcome = { outcome: 'node-crash', counts: { ok: 1_000, fail: 0, info: 0, keys: 1 } }
const besideCrash: Reproducer = { ...measured, older: [wantedNamed('raft-kv/node-crash')] }

/** Gives these outcomes in turn, and then starts over. */
function inTurn(...outcomes: readonly FakeOutcome[]): () => FakeOutcome {
  let at = 0
  return () => outcomes[at++ % outcomes.length] ?? {}
}

test('a bug that has become a crash is not fixed, however many calls try it', async () => {
  for (let call = 0; call < 3; call++) {
    const { answer, passes, text } = await verified(inTurn({}, {}, crash))
    expect([answer, passes]).toEqual(['undecided', 0])
    expect(text).toMatch(
      /not counted {2}raft-kv\/node-crash, which is new \(\d\)\n {2}before.*The other failure: Node crash/s,
    )
  }
  expect((await verified(() => ({}))).answer).toBe('fixed')
})

test('a new simulated failure is stored, and the answer names its run', { tags: ['slow'] }, async () => {
  const simulated = planOf({ seed: 'v2-plain-1', faults: [], durationMs: 500, isSimulated: true })
  const { newFailure, text } = await verified(() => crash, {
    reproducer: { ...measured, mode: 'sim', plan: simulated },
  })
  expect(readdirSync(newFailure?.run.dir ?? '')).toContain('report.html')
  expect(text).toContain(newFailure?.run.dir)
})

test('a failure that counts under another name is shown with that name', async () => {
  const finding = { ...measured.finding, symptomSignatures: ['raft-kv/node-crash'] }
  const { text } = await verified(() => crash, { reproducer: { ...measured, finding } })
  expect(text).toMatch(/^still failing: raft-kv\/stuck.*shown as +raft-kv\/node-crash, /s)
})

test('a try with only an older bug passes, once it runs to its end', async () => {
  const reproducer = { ...besideCrash, plan: { ...plan, endsAtViolation: true } }
  const { text } = await verified((tried) => (tried.endsAtViolation ? { ...crash, mainMs: 500 } : crash), {
    reproducer,
  })
  expect(text).toMatch(/^fixed: .*node-crash, which may hide this bug \(1\)\n.*node-crash, in 5 of the passes/s)
})

test('an older finding whose failures are a part of the rate gives no proof', async () => {
  const reproducer = { ...besideCrash, counted: ['raft-kv/stuck', 'raft-kv/node-crash'] }
  expect((await verified(inTurn({}, crash), { reproducer })).answer).toBe('undecided')
})

test('another kind of stall gives no pass, even if it is an older finding', async () => {
  const [finding, older] = [wantedNamed('raft-kv/stuck/no-leader'), wantedNamed('raft-kv/stuck/hung-node')]
  const problem = { type: 'recovery', outcome: 'stuck', name: 'hung node', cause: '', count: 1, timesUs: [] } as const
  const reproducer = { ...measured, finding, older: [older] }
  const { answer, text } = await verified(() => ({ ...stuck, problems: [problem] }), { reproducer })
  expect([answer, text]).toEqual(['undecided', expect.stringContaining('hung-node, which may hide this bug')])
})

test('an older bug that stops most operations gives no pass', async () => {
  const { answer } = await verified(() => ({ ...crash, counts: few.counts }), { reproducer: besideCrash })
  expect(answer).toBe('undecided')
})

test('a failure that a call has seen beside the bug is older than the fix', async () => {
  expect((await verified(inTurn(crash, stuck))).answer).toBe('still failing')
  expect((await verified(() => crash)).answer).toBe('fixed')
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
  expect(text).toContain('on the code that has the bug')
})

test('a call on the unfixed code measures the rate for the next one', async () => {
  expect(await verified(() => stuck, { reproducer: unmeasured })).toMatchObject({ rate: { hits: 4, tries: 4 } })
  expect(await verified(() => ({}), { reproducer: unmeasured })).toMatchObject({ answer: 'fixed', passes: 5 })
})

test('with a fix by option, the old options measure an unknown rate', async () => {
  const { answer, rate, plans } = await verified(withBug, { reproducer: unmeasured, set: { bug: '' } })
  expect([answer, rate, plans.length]).toEqual(['fixed', { hits: 4, tries: 4 }, 8])
})

test('old options that no longer fail are not measured for ever', async () => {
  const reproducer = { ...measured, rate: { hits: 3, tries: 3 } }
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
  const found = planOf({ seed: 'v2-plain-1', systemOptions: before })
  const set = campaignOptions(found, 'real', { system: 'raft-kv', bug: undefined, systemOptions })
  expect(Object.keys(changesOf(found, 'real', set))).toEqual(changed)
})

test.for([
  ['fixed', {}],
  ['still failing', stuck],
] as const)('side by side, the answer waits for the slowest try: %s', async ([answer, first]) => {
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
  expect(plans).toHaveLength(5)
})
