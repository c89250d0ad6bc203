import { expect, test } from 'vitest'
import { planProblem, unknownPlanFields } from '../../../nemesis/plan/plan-schema.ts'
import { examplePlan } from '../examples.fixture.ts'
import { asVersion1, migratedPlan } from './plan.ts'

const old = { ...examplePlan, plan: 1 }
const retries = { prefersLeader: true, repeatShare: 0.2, sessionTtl: 10 }
const planning = { hasDrawnFaults: true, leftOut: { kill: 'no data' }, openSettings: ['nodes'], without: ['disk'] }

test.each<[object, object]>([
  [{}, {}],
  [retries, { retries }],
  [planning, { planning }],
  [{ endsAtViolation: false, hasOpenRecovery: false }, {}],
  [{ endsAtViolation: true }, { end: { atViolation: 'heal' } }],
  [{ endsAtViolation: true, endsSoonAfter: 'violation' }, { end: { atViolation: 'hurry' } }],
  [{ endsSoonAfter: 'any-failure' }, { end: { atViolation: 'hurry', atBrokenRule: 'heal soon' } }],
  [{ endsSoonAfter: 'any-failure', endsAtBrokenRule: true }, { end: { atViolation: 'hurry', atBrokenRule: 'heal' } }],
  [{ hasOpenPace: true, endsAtBrokenRule: false }, { end: { hasOpenPace: true, atBrokenRule: 'go on' } }],
  [{ hasOpenRecovery: true }, { end: { recovery: 'open' } }],
  [{ hasOpenRecovery: true, hurriesAfterCrash: true }, { end: { recovery: 'open until crash' } }],
  [{ hasBriefWaits: true, overtimeMs: 5 }, { end: { hasBriefWaits: true, overtimeMs: 5 } }],
])('a plan of version 1 with %j gets %j', (fields, expected) => {
  const plan = migratedPlan({ ...old, ...fields })
  expect(plan).toStrictEqual({ ...examplePlan, ...expected })
  expect([planProblem(plan), unknownPlanFields(plan)]).toEqual([undefined, []])
  expect(migratedPlan(plan)).toBe(plan)
})

test('a mistake in a plan of version 1 is still reported', () => {
  expect(planProblem(migratedPlan({ ...old, readBackShare: 7 }))).toContain('readBackShare is 7')
  expect(unknownPlanFields(migratedPlan({ ...old, swep: true }))).toMatchObject([{ field: 'swep' }])
})

test.each([true, false, undefined])(
  'the ledger hashes the same fields as before. Ends at a rule: %s',
  (endsAtBrokenRule) => {
    const waits = { hasOpenRecovery: true, hasOpenPace: true, hasBriefWaits: true }
    const hashed = { ...old, ...retries, ...planning, ...waits, endsAtBrokenRule }
    const others = { endsAtViolation: true, endsSoonAfter: 'violation', hurriesAfterCrash: true, overtimeMs: 5 }
    expect(asVersion1(migratedPlan({ ...hashed, ...others }))).toEqual(hashed)
  },
)
