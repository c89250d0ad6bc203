import { expect, test } from 'vitest'
import { crashesIn } from './crashes.ts'
import type { MemberState } from './members.ts'
import type { SystemEvent } from './system.ts'

const eventOf = (step: MemberState | 'exit', timeUs: number): SystemEvent =>
  step === 'exit'
    ? { timeUs, type: 'node-dead', node: 'n1', wanted: false, how: 'exit 0' }
    : { timeUs, type: 'member', node: 'n1', state: step, why: '' }

test.each<[(MemberState | 'exit')[], number]>([
  [['leaving', 'removed', 'exit'], 0],
  [['leaving', 'exit', 'removed'], 0],
  [['leaving', 'exit'], 1],
  [['exit', 'leaving', 'removed'], 1],
  [['leaving', 'removed', 'wiped', 'joining', 'learner', 'exit'], 1],
])('%j has %i crashes, and one if removed nodes must keep running', (steps, crashes) => {
  expect(crashesIn(steps.map(eventOf))).toHaveLength(crashes)
  expect(crashesIn(steps.map(eventOf), { mayExitIfRemoved: false })).toHaveLength(1)
})
