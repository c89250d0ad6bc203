/** @module-tag slow */
/** Each plan that faultline draws is accepted again, and its printed command draws it on a better equipped machine. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { assumeMachine, type FailedTrials, onMachine } from '../../../cluster/interfaces/runtime.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { faultsOf, type Plan, withPlanning } from '../../../nemesis/plan/plan.ts'
import { unknownPlanFields } from '../../../nemesis/plan/plan-schema.ts'
import { canRun } from '../../investigate/shrink/loop.ts'
import { runnablePlan } from '../../investigate/verify/options.ts'
import { readReproducer, reproducerText } from '../../investigate/verify/reproducer-file.ts'
import { mistakesIn, printedCommands, wordsOf } from '../../tests/fixtures/printed-commands.ts'
import { plansOfCommand, runsOfCommand } from '../planner/commands.fixture.ts'
import { drawableItemsOf } from '../planner/drawable-items.ts'
import { planOf, repeatablePlan } from '../planner/planner.ts'
import { withTasks } from './fewer-faults.ts'
import { systemNamed } from './parts.ts'
import { checkedPlan } from './read-plan.ts'

beforeAll(() => assumeMachine({}))
const dir = mkdtempSync(join(tmpdir(), 'faultline-round-trip-'))
afterAll(() => rmSync(dir, { recursive: true }))

const noStrace = { disk: 'no strace', crashPoint: 'no strace', power: 'no strace' }
const noNamespaces = { links: 'no nft', weather: 'no nft' }
const machines: FailedTrials[] = [{}, noStrace, noNamespaces, { ...noStrace, ...noNamespaces, clock: 'no compiler' }]

const example = './docs/example/raft.yaml'
const usersSystems = [
  example,
  './controller/tests/fixtures/stores/forgetful.yaml',
  './controller/tests/fixtures/definitions/own-faults.yaml',
]
const seeds = ['v6-plain-1', 'v6-plain-2', '3', 'monday', ...Array.from({ length: 20 }, (_none, at) => `v6-${at}`)]

/** The reasons for leaving a fault out differ between machines. */
const comparable = (plan: Plan) => [
  withPlanning(plan, { leftOut: undefined }),
  Object.keys(plan.planning?.leftOut ?? {}),
]

for (const system of [...usersSystems, ...Object.keys(systems)]) {
  const modes = (['real', 'sim'] as const).filter((mode) => systemNamed(system).runtimes[mode])
  const tags = system === example ? [] : ['slow']
  test.for(modes)(`the %s plans of ${system} are accepted, and their commands draw them again`, { tags }, (mode) => {
    for (const [at, seed] of seeds.entries()) {
      const { plan, repeat } = onMachine(machines[at % machines.length]!, () => {
        const drawn = repeatablePlan({ system, seed, isSimulated: mode === 'sim' })
        expect(checkedPlan(JSON.parse(JSON.stringify(drawn.plan)), { mode })).toEqual(drawn.plan)
        expect(unknownPlanFields(drawn.plan)).toEqual([])
        expect(runnablePlan(drawn.plan, mode, {})).toEqual(drawn.plan)
        expect(canRun(drawn, mode)).toBe(true)
        return drawn
      })
      const [again] = runsOfCommand(printedCommands(repeat)[0]!)
      expect([again?.repeat, comparable(again!.plan)]).toEqual([repeat, comparable(plan)])
    }
  })
}

test.each(['real', 'sim'] as const)('a saved %s reproducer gives its plan back', (mode) => {
  const file = join(dir, 'saved.yaml')
  const drawn = planOf({ system: example, seed: 'v6-3', isSimulated: mode === 'sim' })
  const plan = withPlanning(drawn, { leftOut: undefined })
  const finding = { signature: 'raft/stuck', sightings: [] }
  const rate = { hits: 1, tries: 1 }
  writeFileSync(file, reproducerText({ finding, title: '', mode, plan, rate, keepsSeed: false, faults: [] }, file))
  expect(runnablePlan(readReproducer(file).plan, mode, {})).toEqual(plan)
})

test.each([{ system: example }, { system: example, isSimulated: true }, { system: 'galera' }, { bug: 'double-vote' }])(
  'the advice of a nightly campaign with %j has no flag that nightly lacks',
  async (options) => {
    const advice = new Set(drawableItemsOf({ ...options, seed: 'v6-1' }).map(({ leftOut }) => leftOut))
    const text = [...advice].join('\n')
    expect(printedCommands(text)).not.toEqual([])
    expect(await mistakesIn(text, 'nightly')).toEqual([])
  },
)

test('the commands of a campaign name the faults that its machine lacks', { tags: ['slow'] }, () => {
  const [run] = onMachine(noStrace, () => runsOfCommand(wordsOf('campaign --for 1h --system etcd --first-seed v6-1')))
  expect(run?.repeat).toBe(`npx faultline run --system etcd --without crash-point,disk,power --seed ${run?.plan.seed}`)
})

test.each([
  ['run --without dsk', 'Try: --without disk'],
  ['run --faults kill,disk --without disk', 'the fault disk, but the run was asked to do without it'],
])('`%s` is refused', (command, message) => {
  expect(() => plansOfCommand(wordsOf(command))).toThrow(message)
})

describe('a stored plan', () => {
  const use = { mode: 'real', file: 'plan.json' } as const

  test.each([example, 'raft-kv-blind'])(
    'of %s blames the machine that lacks a fault, and runs without it',
    (system) => {
      const plan = withTasks(
        planOf({ system, seed: 'v6-plain-1', faults: ['disk:slow', 'kill'], hasScenarios: true }),
        () => [],
      )
      onMachine(noStrace, () => {
        expect(() => checkedPlan(plan, use)).toThrow(
          /this machine does not support: no strace.*Try: npx faultline run --plan plan.json --without disk$/,
        )
        const others = checkedPlan(checkedPlan(plan, { ...use, without: ['disk'] }), use)
        expect(faultsOf(others)).toEqual(faultsOf(plan).filter(({ fault }) => fault === 'kill'))
      })
    },
  )

  test('with a fault that only the simulation has is refused on real processes', () => {
    const plan = planOf({ system: example, seed: 'v6-plain-1', faults: ['clock:fast'], isSimulated: true })
    expect(() => checkedPlan(plan, use)).toThrow(/this system does not.*Try: npx faultline simulate --plan plan.json$/)
  })

  test('of a real run can be simulated, although the simulation skips one of its faults', () => {
    const plan = planOf({ seed: 'v6-plain-1', faults: ['upgrade'], systemOptions: { 'upgrade.preVote': false } })
    expect(checkedPlan(plan, { mode: 'sim' })).toEqual(plan)
  })
})
