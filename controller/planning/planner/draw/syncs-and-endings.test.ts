/** Which plans get slow syncs and endings. */
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../../nemesis/plan/plan-schema.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import { planOf } from '../planner.ts'

beforeAll(() => assumeMachine({}))

const plansOf = (options: Partial<PlanOptions>): Plan[] =>
  Array.from({ length: 45 }, (_none, at) =>
    planOf({ system: 'calibration/library/members.yaml', isSimulated: true, ...options, seed: `v6-${at}` }),
  )
const scenariosOf = (plans: readonly Plan[]) => plans.flatMap(({ scenarios }) => scenarios?.list ?? [])
const hasSlowSyncs = (plan: Plan): boolean => faultsOf(plan).some(({ target }) => target.isOfSyncs)

test('some runs have slow syncs in all their scenarios, and some scenarios end in a restart of bare majorities', {
  tags: ['slow'],
}, () => {
  const plans = plansOf({})
  expect(plans.map(planProblem).filter(Boolean)).toEqual([])
  const slow = plans.filter(hasSlowSyncs)
  expect(slow.length).toSatisfy((count) => count >= 5 && count <= 25)
  for (const { steps } of scenariosOf(slow)) expect(steps[0]).toMatchObject({ target: { at: 'all', isOfSyncs: true } })
  const cut = scenariosOf(plans).filter(({ isCutShort }) => isCutShort)
  expect(new Set(cut.map((each) => each.examination?.[0]?.task))).toEqual(new Set(['bare-restart']))
  expect(cut.flatMap(({ steps }) => steps).filter((step) => 'fault' in step && step.fault === 'membership')).toEqual([])
  expect(scenariosOf(plans).map(({ name }) => name)).toContain('dwindle')
})

test.each<[string, Partial<PlanOptions>]>([
  ['real processes', { isSimulated: false }],
  ['a list of faults without disks and deaths', { faults: ['partition', 'pause'] }],
  ['deaths of single nodes', { faults: ['partition', 'kill:leader'] }],
  ['a required availability', { availability: 0.5 }],
  ['a program without disks', { system: 'calibration/systems/maelstrom.yaml', workload: 'unique-ids' }],
])('neither is drawn with %s', { tags: ['slow'] }, (_what, options) => {
  const plans = plansOf(options)
  expect([plans.filter(hasSlowSyncs), scenariosOf(plans).filter(({ isCutShort }) => isCutShort)]).toEqual([[], []])
})

test('a scenario that the user has named is played to its end', { tags: ['slow'] }, () => {
  expect(scenariosOf(plansOf({ scenarios: ['rounds'] })).filter(({ isCutShort }) => isCutShort)).toEqual([])
})
