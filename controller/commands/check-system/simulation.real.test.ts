import { join } from 'node:path'
import { expect, test } from 'vitest'
import { planOf } from '../../planning/planner/planner.ts'
import { adviseSimulation, trySimulation } from './simulation.ts'
import { recordingChecklist } from './testbed.fixture.ts'

const calibration = join(import.meta.dirname, '../../../calibration')

test('a node that runs wild in the simulated trial is shown with its failure', { tags: ['long'] }, async () => {
  const { checklist, lines } = recordingChecklist()
  const system = join(calibration, 'runaway/store.yaml')
  const given = { system, systemOptions: { bug: 'timers' } }
  await trySimulation(checklist, planOf({ ...given, seed: 'v6-plain-1', faults: [] }), given)
  expect(lines).toEqual([expect.stringMatching(/^! in simulation, n\d kept scheduling callbacks at poll/)])
})

test.each([
  ['runaway/store.yaml', [expect.stringContaining('the simulation names its line: npx faultline simulate --system')]],
  ['systems/disk-store.yaml', []],
])('after timeouts, only a Node.js store gets the advice to simulate: %s', (name, advice) => {
  const { checklist, lines } = recordingChecklist()
  const given = { system: join(calibration, name) }
  adviseSimulation(checklist, planOf({ ...given, seed: 'v6-plain-1', faults: [] }), given)
  expect(lines).toEqual(advice)
})

test('the advised simulation has the options of the check, but not its seed', () => {
  const { checklist, lines } = recordingChecklist()
  const system = join(calibration, 'runaway/store.yaml')
  const given = { system, seed: 'v6-plain-1', workload: 'register', systemOptions: { bug: 'timers' } }
  adviseSimulation(checklist, planOf({ ...given, faults: [] }), given)
  expect(lines.join().split('npx faultline ')[1]).toBe(
    `simulate --system ${system} --workload register --set bug=timers`,
  )
})
