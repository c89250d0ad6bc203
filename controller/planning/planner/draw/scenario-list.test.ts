import { expect, test } from 'vitest'
import { seededRandom } from '../../../../cluster/base/random.ts'
import { basicScenarios } from '../../../../nemesis/scenarios/basic-scenarios.ts'
import { drawScenarios } from './scenario-list.ts'

const drawn = (faults: readonly string[], size: number) =>
  drawScenarios({ faults, without: [], nodes: size, random: seededRandom(1), durationMs: 200_000, slowShare: 0.5 }).list
const begun = (list: ReturnType<typeof drawn>) =>
  list.flatMap((each) => each.steps).filter((step) => step.step === 'begin')

test('with all faults, each scenario is drawn, as plain data', () => {
  const list = drawn(['partition', 'kill', 'pause', 'power', 'disk', 'weather', 'crash-point'], 5)
  expect(new Set(list.map(({ name }) => name))).toEqual(new Set(Object.keys(basicScenarios)))
  expect(JSON.parse(JSON.stringify(list))).toEqual(list)
})

test.each([[['partition']], [['kill', 'pause']], [['partition', 'power']], [['clock', 'weather:slow']]])(
  'scenarios use only the faults %j',
  (faults) => {
    const used = new Set(begun(drawn(faults, 3)).map(({ fault }) => fault))
    expect(used).toEqual(new Set(faults.map((name) => name.split(':')[0])))
  },
)

test('faults that are limited to the leader hit no other node', () => {
  const list = drawn(['partition:isolate-leader', 'kill:leader'], 5)
  expect(list.map(({ name }) => name)).toEqual(expect.arrayContaining(['handover', 'comeback']))
  for (const step of list.flatMap((each) => each.steps)) {
    if (step.step === 'choose') expect(step).toMatchObject({ role: 'leader', count: 1 })
    if (step.step === 'begin') expect(['these', 'leader', 'isolate-leader']).toContain(step.target.pick)
  }
})
