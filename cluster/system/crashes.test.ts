import { expect, test } from 'vitest'
import { crashesIn, joinNotes } from './crashes.ts'
import type { MemberState } from './members.ts'
import type { SystemEvent } from './system.ts'

type Step = MemberState | 'exit' | 'SIGSEGV'

const eventOf = (step: Step, timeUs: number): SystemEvent =>
  step === 'exit' || step === 'SIGSEGV'
    ? {
        timeUs,
        type: 'node-dead',
        node: 'n1',
        wanted: false,
        how: step,
        ...(step === 'exit' ? { exitCode: 0 } : { signal: step }),
      }
    : { timeUs, type: 'member', node: 'n1', state: step, why: '' }

test.each<[Step[], number]>([
  [['leaving', 'removed', 'exit'], 0],
  [['leaving', 'exit', 'removed'], 0],
  [['leaving', 'exit'], 1],
  [['exit', 'leaving', 'removed'], 1],
  [['leaving', 'exit', 'member', 'leaving', 'removed'], 1],
  [['leaving', 'SIGSEGV', 'removed'], 1],
  [['leaving', 'removed', 'SIGSEGV'], 1],
  [['leaving', 'removed', 'wiped', 'joining', 'learner', 'exit'], 1],
])('%j has %i crashes, and one if removed nodes must keep running', (steps, crashes) => {
  expect(crashesIn(steps.map(eventOf))).toHaveLength(crashes)
  expect(crashesIn(steps.map(eventOf), { mayExitIfRemoved: false })).toHaveLength(1)
})

test('repeated exits of a joining node are one note', () => {
  const exit = { timeUs: 1, type: 'node-dead', node: 'n1', wanted: true, how: 'exit 2 before it had joined' } as const
  const joining = { ...exit, wasJoining: true }
  expect(joinNotes([{ ...exit, node: 'n2' }, joining, joining])).toEqual([
    'n1: exit 2 before it had joined. This does not count as a crash. See its log for the reason',
  ])
})
