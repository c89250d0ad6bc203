import { expect, test } from 'vitest'
import { defineFault } from '../../../../cluster/definitions/define-fault.ts'
import { thirdPartySystem } from '../../../../cluster/runtimes/third-party/system.ts'
import { faultsOf } from '../../../../nemesis/plan/plan.ts'
import { named } from '../../inputs/inline.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import { checkedPlan } from '../../inputs/read-plan.ts'
import { planOf } from '../planner.ts'

const second = { systemOptions: { 'upgrade.preVote': 'false' } }

test.each<[Partial<PlanOptions>, string]>([
  [{ faults: ['upgrade'] }, '--set upgrade.NAME=VALUE'],
  [{ faults: ['upgrade:n1'], seed: 'v6-1' }, 'it has no second version'],
  [{ faults: ['restart'], isSimulated: true }, 'simulated nodes get no signals'],
  [{ faults: ['restart'], system: 'maelstrom' }, 'would forget its data'],
  [{ faults: ['upgrade'], systemOptions: { 'upgrade.preVote': 'perhaps' } }, 'true or false'],
  [{ faults: ['upgrade'], systemOptions: { 'upgrade.prevote': 'true' } }, "option 'upgrade.prevote'"],
])('%j is refused', (options, text) => {
  expect(() => planOf({ seed: 'v6-plain-1', ...options })).toThrow(text)
})

test('a stored plan keeps the options of the second version, and is refused without them', () => {
  const plan = planOf({ seed: 'v6-plain-1', faults: ['upgrade'], ...second })
  expect(checkedPlan(plan, { mode: 'real' }).system.options).toMatchObject({ 'upgrade.preVote': false })
  expect(() => checkedPlan({ ...plan, system: { ...plan.system, options: {} } }, { mode: 'real' })).toThrow(
    'no second version',
  )
})

test('an own fault may have the name upgrade', () => {
  const plan = planOf({
    seed: 'v6-plain-1',
    ...named({ faults: [defineFault({ name: 'upgrade', begin: () => 'done' })] }),
  })
  expect(plan.faults.length).toBeGreaterThan(1)
})

test.each<[Partial<PlanOptions>, string[]]>([
  [{ hasChanges: false, ...second }, []],
  [{}, ['restart']],
  [second, ['restart', 'upgrade']],
])('varied plans with %j draw %j', (options, expected) => {
  const plans = Array.from({ length: 16 }, (_none, at) => planOf({ seed: `v6-${at}`, ...options }))
  const drawn = plans.flatMap(faultsOf).map(({ fault }) => fault)
  expect(['restart', 'upgrade'].filter((name) => drawn.includes(name))).toEqual(expected)
})

test('a second version whose program is missing is refused before the run', () => {
  const upgrade = { start: () => ['/no/such/program'] }
  const kind = thirdPartySystem({ ports: { http: 'both' }, start: () => ['sh'], upgrade, connect() {}, operations: {} })
  expect(() => kind.runtimes.real?.prepare?.({ nodes: 1, options: {} })).toThrow(
    'in its second version, there is no program /no/such/program',
  )
})
