import { expect, test } from 'vitest'
import { isCostlyStorm } from './isolated.ts'
import type { SimulatedRun } from './simulate-here.ts'

test.each([
  ['runaway', 'message flood', 20, true],
  ['runaway', 'callback storm', 20, true],
  ['runaway', 'message flood', 2, false],
  ['runaway', 'memory leak', 20, false],
  ['runaway', 'endless loop', 20, false],
  ['illegal', 'message flood', 20, false],
])('a run that is %s with a %s after %i CPU seconds is played only once: %s', (outcome, error, cpuSeconds, isOnce) => {
  const run = { cpuSeconds, outcome: { outcome }, events: [{ type: 'node-dead', cause: 'runaway', error }] }
  expect(isCostlyStorm(run as unknown as SimulatedRun)).toBe(isOnce)
})
