import { expect, test } from 'vitest'
import type { StepObserver } from '../../cluster/interfaces/disk-steps.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { SharedControls } from '../faults/shared-controls.ts'
import { StepDeaths } from './step-deaths.ts'

test('a wiped node passes all steps until it has been ready', () => {
  const observers = new Map<string, StepObserver | undefined>()
  const controls = { diskSteps: { watch: observers.set.bind(observers) } }
  const deaths = new StepDeaths({ system: { controls }, clock: new Scheduler(), shared: new SharedControls(controls) })
  const fatalSteps = () => ['log', 'vote'].flatMap((file) => observers.get('n1')?.({ kind: 'write', file }) ?? [])
  deaths.begin(['n1'], 'kill', { draw: 0, nth: 1 })
  deaths.observe({ type: 'member', node: 'n1', state: 'wiped', why: '', timeUs: 0 })
  expect(fatalSteps()).toEqual([])
  deaths.observe({ type: 'node-ready', node: 'n1', timeUs: 1 })
  expect(fatalSteps()).toEqual(['between write log and write vote, while running'])
})
