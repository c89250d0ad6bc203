import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan, tasksOf } from '../../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../../nemesis/plan/plan-schema.ts'
import { withoutKind, withTasks } from '../../inputs/fewer-faults.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import { planOf } from '../planner.ts'

const raft = 'calibration/progress/kv.yaml'
const other = 'controller/tests/fixtures/stores/primary.yaml'

const plansOf = (options: Partial<PlanOptions>, prefix = 'v6-'): Plan[] =>
  Array.from({ length: 12 }, (_none, at) =>
    planOf({ system: raft, isSimulated: true, ...options, seed: `${prefix}${at}` }),
  )

beforeAll(() => assumeMachine({}))

test('each real run takes a minority from the calm cluster, and checks its liveness after each scenario', {
  tags: ['slow'],
}, () => {
  for (const plan of plansOf({ isSimulated: false })) {
    expect(planProblem(plan)).toBeUndefined()
    expect(plan.examination?.map(({ task }) => task).slice(-3)).toEqual(['leader-away', 'followers-away', 'catch-up'])
    for (const { examination: livenessCheck } of plan.scenarios?.list ?? [])
      expect(livenessCheck?.at(-1)).toMatchObject({ task: 'catch-up' })
  }
  const kinds = new Set(
    plansOf({ isSimulated: false })
      .flatMap(tasksOf)
      .map(({ task }) => task),
  )
  expect([...kinds].sort()).toEqual([
    'bare-restart',
    'catch-up',
    'followers-away',
    'idle',
    'lead',
    'leader-away',
    'restart',
  ])
})

test('faults at fixed times get a liveness check at the end of each burst', () => {
  const faults = plansOf({ hasScenarios: false }).flatMap((plan) => plan.faults)
  expect(new Set(faults.map((each) => each.examination !== undefined))).toEqual(new Set([true, false]))
})

test.each([
  [['pause'], 'followers-away pause, leader-away pause'],
  [['kill:leader'], 'leader-away kill 1'],
  [['kill:follower'], 'followers-away kill 1'],
  [['kill:all', 'weather:slow'], ''],
  [['kill:one'], 'followers-away kill 1, leader-away kill 1, restart kill 1'],
])('liveness checks keep to the faults %j', (faults, expected) => {
  const tasks = plansOf({ faults, isSimulated: false }).flatMap(tasksOf)
  const used = tasks.flatMap((task) => ('fault' in task ? `${task.task} ${task.fault} ${task.most ?? ''}`.trim() : []))
  expect([...new Set(used)].sort().join(', ')).toBe(expected)
})

test.each<[string, Partial<PlanOptions>, string, boolean]>([
  ['a varied run of another system', { system: other, isSimulated: false }, 'v6-', true],
  ['a plain run of a Raft store', {}, 'v6-plain-', true],
  ['a plain run of another system', { system: other, isSimulated: false }, 'v6-plain-', false],
  ['a run without faults', { faults: [] }, 'v6-', false],
  ['a run that checks availability', { availability: 0.5 }, 'v6-', false],
])('%s has liveness checks: %#', (_name, options, prefix, hasLivenessCheck) => {
  expect(new Set(plansOf(options, prefix).map((plan) => tasksOf(plan).length > 0))).toEqual(new Set([hasLivenessCheck]))
})

test('times that the user has given hold', () => {
  const [open] = plansOf({})
  const [given] = plansOf({ recoveryMs: 3000, durationMs: 9000 })
  expect([open?.end?.recovery, open?.end?.hasOpenPace]).toEqual(['open', true])
  expect([given?.end?.recovery, given?.end?.hasOpenPace]).toEqual([undefined, undefined])
})

test('a plan without a kind of fault has it in no liveness check', () => {
  for (const plan of plansOf({})) {
    expect(faultsOf(withoutKind(plan, 'partition')).map(({ fault }) => fault)).not.toContain('partition')
    expect(JSON.stringify(withTasks(plan, () => []))).not.toContain('examination')
  }
})

test.each<[Partial<PlanOptions>, string | undefined]>([
  [{}, 'partition'],
  [{ without: ['partition'] }, 'pause'],
  [{ without: ['long-checks'] }, 'partition'],
  [{ faults: ['kill:follower'], nodes: 3 }, 'kill'],
  [{ faults: ['kill:follower'], nodes: 5 }, undefined],
  [{ system: other, isSimulated: false }, undefined],
])('with %j, the fault that makes a follower necessary is %s', (options, expected) => {
  const plan = planOf({ system: raft, isSimulated: true, seed: 'v6-1', ...options })
  const usedBy = (each: Plan) => tasksOf(each).flatMap((task) => ('using' in task ? task.using : []))[0]
  expect([planProblem(plan), usedBy(plan)]).toEqual([undefined, expected])
  expect(usedBy(withoutKind(plan, expected ?? ''))).toBeUndefined()
})
