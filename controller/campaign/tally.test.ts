import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../nemesis/registry.ts'
import { allScenarios, scenarioNamed } from '../../nemesis/scenarios/scenarios.ts'
import { Script } from '../../nemesis/scenarios/script.ts'
import { type CountedRun, emptyTally, tallyOf, withTally } from '../../results/analysis/coverage/tally.ts'
import { sizeOf } from '../../results/findings/rows.ts'
import { validRun } from '../../results/store/examples.fixture.ts'

/** One play of a scenario under slow links and an overlapping restart. The faults with the labels `idle` have no effect. */
function played(name: string, idle: readonly string[]): CountedRun {
  const faults = name === 'single' ? ['pause'] : Object.keys(builtInFaults)
  const script = new Script({ faults, without: [], nodes: 5, random: seededRandom(1) })
  script.drawn('weather:slow', 'all')
  scenarioNamed(name).write(script)
  script.overlap('restart')
  const begins = script.steps.filter((step) => step.step === 'begin')
  expect(begins.map(({ as }) => as)).toEqual(expect.arrayContaining([...idle]))
  const evidence = begins.map(({ as, fault, target }, at): FaultEvidence => {
    const planned = { id: `s1.${at + 1}`, composite: name, fault, target, begin: { atMs: 0 }, forMs: 1 }
    return { planned, beganUs: 0, ...(!idle.includes(as) && { effect: 'seen' }) }
  })
  const { plan, outcome } = validRun()
  const scenarios = { failoverMs: 1000, list: [{ id: 's1', name, steps: script.steps }] }
  return { plan: { ...plan, system: { ...plan.system, nodes: 5 }, scenarios }, outcome: outcome!, evidence }
}

test.each([
  ['between-votes', 'disk-step1', 'its fault disk-step had no effect'],
  ['between-votes', 'hold8', 'the message that it waits for was not sent'],
  ['sleeper', 'partition1', 'its fault partition had no effect'],
  ['crash', 'crash-point1', 'its fault crash-point had no effect'],
  ['single', 'pause1', 'its fault pause had no effect'],
  ['turnover', 'membership2', 'its fault membership had no effect'],
])('%s does not count without an effect of %s', (name, idle, why) => {
  expect(tallyOf(played(name, [idle]), allScenarios).scenarios).toEqual({ [name]: { tries: 1, effects: 0, why } })
})

test.each([
  ['sleeper', 'the faults that the planner has added', ['weather1', 'restart1']],
  ['single', 'the faults that the planner has added', ['weather1', 'restart1']],
  ['between-votes', 'the holds that only bar messages', ['hold1', 'hold2', 'hold3', 'hold5', 'hold7']],
  ['purge', 'a change that is needless, and one that is refused', ['membership1', 'membership2']],
])('%s counts without an effect of %s', (name, _what, idle) => {
  expect(tallyOf(played(name, idle), allScenarios).scenarios).toEqual({ [name]: { tries: 1, effects: 1 } })
})

test.each([
  ['writes', { why: 'the nodes stopped acknowledging its writes' }],
  ['snapshot', { why: 'its writes led to no snapshot', lacksSnapshot: true }],
  ['aim', { why: expect.stringContaining('missed the snapshot') }],
] as const)('a scenario that lacks its %s does not count, although all its faults took effect', (lacks, count) => {
  const run = played('short-backlog', [])
  const evidence = run.evidence.map((each) => ({ ...each, lacks }))
  expect(tallyOf({ ...run, evidence }, allScenarios).scenarios).toEqual({
    'short-backlog': { tries: 1, effects: 0, ...count },
  })
})

test('a scenario that has missed its aim names the steps that waited in vain', () => {
  const run = played('late-snapshot', ['hold2'])
  const at = run.plan.scenarios!.list[0]!.steps.findIndex(({ step }) => step === 'held')
  const evidence = run.evidence.map((each) => ({ ...each, vainSteps: [at] }))
  expect(tallyOf({ ...run, evidence }, allScenarios).scenarios['late-snapshot']?.why).toBe(
    `the message that it waits for was not sent; step ${at + 1} (held) waited in vain for the last chunk of a snapshot`,
  )
})

test('a scenario that the plan has cut short does not count', () => {
  const { plan, ...run } = played('sleeper', [])
  const list = plan.scenarios!.list.map((scenario) => ({ ...scenario, isCutShort: true as const }))
  expect(
    tallyOf({ ...run, plan: { ...plan, scenarios: { ...plan.scenarios!, list } } }, allScenarios).scenarios,
  ).toEqual({})
})

test('a scenario needs no effect of its partition if the nodes send each other no messages', () => {
  const run = played('sleeper', ['partition1'])
  const outcome = { ...run.outcome, messages: { ...run.outcome.messages!, betweenNodes: 0 } }
  expect(tallyOf({ ...run, outcome }, allScenarios).scenarios.sleeper?.effects).toBe(1)
})

test('a composite fault that is no scenario of the plan is not counted as one', () => {
  const run = played('sleeper', [])
  const planned = { ...run.evidence[1]!.planned, id: 'x1.1', composite: 'examination' }
  const { scenarios } = tallyOf({ ...run, evidence: [...run.evidence, { planned }] }, allScenarios)
  expect(scenarios).toEqual({ sleeper: { tries: 1, effects: 1 } })
})

test('liveness checks are counted apart from the faults that they begin', () => {
  const run = played('single', [])
  const livenessCheck = { fromUs: 0, toUs: 1, absences: [] }
  const planned = { ...run.evidence[0]!.planned, id: 'x1.1', composite: 'examination', fault: 'kill' }
  const withChecks = tallyOf(
    {
      ...run,
      outcome: { ...run.outcome, examinations: [livenessCheck, livenessCheck] },
      evidence: [...run.evidence, { planned, effect: 'seen' }],
    },
    allScenarios,
  )
  expect(withChecks).toEqual({
    ...tallyOf(run, allScenarios),
    examinations: 2,
    examinationFaults: ['kill'],
    checkFaults: { kill: 1 },
  })
  expect(withTally(withChecks, withChecks)).toMatchObject({ examinations: 4, checkFaults: { kill: 2 } })
})

test('a campaign of one run states the operations and faults of its reproducer', () => {
  const run = validRun()
  const { amounts } = withTally(emptyTally, tallyOf({ ...run, outcome: run.outcome! }, allScenarios))
  const { faults, operations } = sizeOf(run.plan, run.outcome!)
  expect([amounts, faults > 0]).toEqual([{ faults, operations }, true])
})

test('a campaign that an older release has begun states no partial sum', () => {
  const { amounts: _new, ...old } = tallyOf(played('single', []), allScenarios)
  expect(withTally(withTally(emptyTally, old), tallyOf(played('single', []), allScenarios)).amounts).toBeUndefined()
})

test.each([
  [{ s1: true }, { effects: 1 }],
  [{ s1: false }, { effects: 0, why: expect.stringContaining('the messages did not show a voter that restarted') }],
  [undefined, { effects: 1, unconfirmed: 1 }],
])('the messages decide whether a scenario with an aim counts: %j', (plays, count) => {
  const run = played('after-vote', [])
  const audited = { messages: 9, understood: 9, mapping: {}, uncheckedRules: [], ...(plays && { plays }) }
  const { scenarios } = tallyOf({ ...run, outcome: { ...run.outcome, audited } }, allScenarios)
  expect(scenarios).toEqual({ 'after-vote': { tries: 1, ...count } })
})
