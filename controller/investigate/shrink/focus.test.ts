import { expect, test } from 'vitest'
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import { type FaultEvidence, type Plan, type PlannedFault, withEnd } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { crashNamed, failedWith, validRun } from '../../../results/store/examples.fixture.ts'
import { ruleFailure } from '../../../results/store/failure.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { withoutSteps } from '../../planning/inputs/fewer-faults.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import { candidatesOf, focusedPlans } from './focus.ts'
import { candidatesWithLeadUp } from './lead-up.ts'
import { unrolled } from './loop.ts'
import { finePasses, mainPasses } from './smaller.ts'

const scripted = storedPlan('general-scenarios')
const kill = (id: string, atMs: number): PlannedFault => ({
  id,
  fault: 'kill',
  target: { pick: 'one', draw: 7 },
  begin: { atMs },
  forMs: 2_000,
})
const everyFourSeconds = (idAt: (at: number) => string): PlannedFault[] =>
  [0, 1, 2, 3, 4, 5].map((at) => kill(idAt(at), 1_000 + 4_000 * at))
const timed: Plan = { ...planOf({ seed: '1', faults: [] }), faults: everyFourSeconds((at) => `f${at + 1}`) }

/** A run in which a node crashed at this time. */
function crashed(plan: Plan, faults: readonly PlannedFault[], atMs: number) {
  const evidence = faults.map((planned, at): FaultEvidence => {
    const beganUs = (1_000 + 4_000 * at) * 1000
    return { planned, beganUs, endedUs: beganUs + 2_000_000 }
  })
  const outcome = failedWith(validRun().outcome, crashNamed('SIGSEGV', atMs * 1000))
  return [{ plan, evidence, outcome }, soughtOf(failuresOf(plan.system.name, outcome)[0]!)] as const
}

const plays = everyFourSeconds((at) => `s${at + 1}.1`)

test.each([
  ['the scenario of the damage, then the one before it', 14_000, ['s4', 's3']],
  ['no faults, if none had begun', 500, ['no faults']],
  ['the last scenario, if only the final reads showed the damage', 33_000, ['s6']],
])('the first candidates are %s', (_what, atMs, keys) => {
  const all = candidatesOf(...crashed(scripted, plays, atMs)).map(({ key }) => key)
  expect(all.slice(0, keys.length)).toEqual(keys)
  expect(all).toEqual(expect.arrayContaining(['s1', 's5 s6', 'whole']))
})

test('a loop without the opening keeps the failover that the opening has measured', () => {
  const [run, sought] = crashed({ ...scripted, examination: [{ task: 'catch-up' }] }, plays, 14_000)
  const period = { fromUs: 100_000, toUs: 530_000 }
  const absence = {
    ...period,
    nodes: ['n2', 'n3'],
    absent: ['n1'],
    leader: 'n1',
    servedBy: 'n2',
    faults: [],
    refusals: [],
  }
  const outcome = { ...run.outcome, examinations: [{ ...period, absences: [absence] }] }
  const [plan] = focusedPlans({ ...run, outcome }, sought)
  expect([plan?.examination, plan?.scenarios?.measuredFailoverMs, planProblem(plan)]).toEqual([
    undefined,
    430,
    undefined,
  ])
  expect(focusedPlans(run, sought)[0]?.scenarios).not.toHaveProperty('measuredFailoverMs')
})

test('a rule that broke in the sweep is first tried with the sweep alone', () => {
  const [run] = crashed(scripted, plays, 0)
  const rule = (name: string, atMs: number) =>
    ruleFailure({ name, sentence: '', timeUs: atMs * 1000 } as BrokenInvariant)
  const first = (...failures: Outcome['failures']) => {
    const outcome: Outcome = failedWith(run.outcome, ...failures)
    return candidatesOf({ ...run, outcome }, soughtOf(failuresOf(scripted.system.name, outcome)[0]!))[0]
  }
  const late = rule('term-went-back', 60_000)
  expect(first(late)).toMatchObject({ key: 'sweep', loop: { plan: { sweep: true, faults: [], durationMs: 2_000 } } })
  // An earlier rule may be the same bug.
  expect(first(late, rule('log-matching', 14_000))?.key).toBe('s4')
})

test('a scenario that plays again is the same candidate', () => {
  const rounds = everyFourSeconds((at) => (at === 3 ? 's1-2.1' : `s${(at % 3) + 1}.${at}`))
  expect(candidatesOf(...crashed(scripted, rounds.slice(0, 4), 14_000))[0]?.key).toBe('s1')
})

test('a window of timed faults begins at once, and repeats on other nodes', () => {
  const plans = focusedPlans(...crashed(timed, timed.faults, 14_000))
  expect(plans[0]).toMatchObject({
    end: { atViolation: 'heal' },
    faults: [
      { id: 'f4', begin: { atMs: 1_000 }, target: { draw: 7 } },
      { id: 'f4-2', begin: { atMs: 5_000 }, target: { draw: 8 } },
      { id: 'f4-3', begin: { atMs: 9_000 }, target: { draw: 9 } },
    ],
  })
  expect(plans.at(-1)).toEqual(withEnd(timed, { atViolation: 'heal' }))
  expect(plans.map(planProblem).filter(Boolean)).toEqual([])
})

test('real tries also play the scenarios before the damage, and then repeat the suspected one', () => {
  const [run, sought] = crashed(scripted, plays, 14_000)
  const { loop } = candidatesWithLeadUp(run, sought, 'real').find(({ key }) => key === 'start')!
  expect(loop.plan.scenarios?.list.map(({ id }) => id).join(' ')).toBe('s1 s2 s3 s4 s4r1 s4r2 s4r3 s4r4 s4r5')
  const again = candidatesWithLeadUp({ ...run, plan: loop.plan }, sought, 'real')
  expect(again.map((each) => planProblem(unrolled(each.loop))).filter(Boolean)).toEqual([])
})

test('every smaller loop of every scenario is a valid plan', { tags: ['slow'] }, () => {
  const { scenarios } = scripted
  const loops = scenarios!.list.map((scenario) => ({
    plan: { ...scripted, scenarios: { ...scenarios!, list: [scenario] } },
  }))
  const smaller = loops.flatMap((loop) => [...mainPasses, ...finePasses].flatMap((pass) => pass(loop)))
  expect(smaller.length).toBeGreaterThan(100)
  expect(smaller.map((loop) => planProblem(unrolled(loop))).filter(Boolean)).toEqual([])
})

test('a removed fault takes its end and the choice of its nodes with it', () => {
  const target = { pick: 'these', draw: 0 }
  const choose = (as: string) => ({ step: 'choose', as, role: 'leader', count: 1, outside: [], draw: 0 }) as const
  const begin = (as: string, on: string) => ({ step: 'begin', as, fault: 'kill', target, on }) as const
  const steps = [
    choose('a'),
    begin('first', 'a'),
    choose('b'),
    begin('second', 'b'),
    { step: 'end', fault: 'second' } as const,
  ]
  expect(withoutSteps({ id: 's1', name: 'own', steps }, ['second']).steps).toEqual(steps.slice(0, 2))
})

test('a short timeout gives a second loop, whose clients wait for longer than its faults last', () => {
  const timeoutsOf = (opTimeoutMs: number) =>
    candidatesOf(...crashed({ ...timed, opTimeoutMs }, timed.faults, 10_000))
      .filter(({ key }) => key.startsWith('f3'))
      .map(({ loop }) => loop.plan.opTimeoutMs)
  expect([...new Set(timeoutsOf(150))]).toEqual([150, 3_000])
  expect([...new Set(timeoutsOf(2_000))]).toEqual([2_000])
})
