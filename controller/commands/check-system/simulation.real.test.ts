import { join } from 'node:path'
import { expect, test } from 'vitest'
import { planOf } from '../../planning/planner/planner.ts'
import { noFacts } from '../../run/probe/facts.ts'
import { recordingChecklist } from './checklist.fixture.ts'
import { tellSimulated, trySimulation } from './simulation.ts'

const calibration = join(import.meta.dirname, '../../../calibration')

test('a node that runs wild in the simulated trial is shown with its failure', { tags: ['long'] }, async () => {
  const { checklist, lines } = recordingChecklist()
  const system = join(calibration, 'runaway/store.yaml')
  const given = { system, systemOptions: { bug: 'timers' } }
  await trySimulation(checklist, planOf({ ...given, seed: 'v6-plain-1', faults: [] }), given)
  expect(lines).toEqual([expect.stringMatching(/^! in simulation, n\d kept scheduling callbacks at poll/)])
})

test('the advised simulation has the options of the check, but not its seed', () => {
  const { checklist, lines } = recordingChecklist()
  const system = join(calibration, 'runaway/store.yaml')
  const given = { system, seed: 'plain-1', workload: 'register', systemOptions: { bug: 'timers' } }
  const plan = planOf({ ...given, faults: [] })
  tellSimulated(checklist, { plan, trial: { runaway: 'n1 spins' }, facts: noFacts }, given)
  expect(lines.join().split('npx faultline ')[1]).toBe(
    `simulate --system ${system} --workload register --set bug=timers`,
  )
})
