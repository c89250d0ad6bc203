import { expect, test } from 'vitest'
import { crashesIn, crashName, isCrashAtStart, joinNotes } from './crashes.ts'
import type { MemberState } from './members.ts'
import type { SystemEvent } from './system-event.ts'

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

const exit = { timeUs: 2, type: 'node-dead', node: 'n1', wanted: false, how: 'exit 2', exitCode: 2 } as const

test.each([
  ['panic', 1],
  ['defect', 1],
  ['exception', 0],
] as const)('a removed node that exits with an error of the kind %s has %i crashes', (errorKind, crashes) => {
  expect(crashesIn([eventOf('removed', 1), { ...exit, errorKind }])).toHaveLength(crashes)
})

test.each([
  [true, ['n1'], { error: 'Error: a bug', errorKind: 'exception' }],
  [true, ['n1'], { signal: 'SIGSEGV' }],
  [true, ['n2'], { error: 'TypeError: x is undefined', errorKind: 'defect' }],
  [false, [], { error: 'TypeError: x is undefined', errorKind: 'defect' }],
  [false, ['n2'], { error: 'panic: unknown flag', errorKind: 'panic' }],
  [false, ['n1'], { error: 'Error: listen EADDRINUSE', errorKind: 'exception' }],
  [false, ['n1'], { error: "Error: Cannot find module 'level'", errorKind: 'exception' }],
  [false, ['n1'], {}],
] as const)('a crash at the start: %s, if %j had been ready and n1 exits with %j', (expected, ready, death) => {
  expect(isCrashAtStart({ ...exit, ...death }, new Set(ready))).toBe(expected)
})

test('a crash without a log is named by its signal, its exit code, or the error of a simulated node', () => {
  const deaths = [{ how: 'SIGSEGV after SIGTERM', signal: 'SIGSEGV' }, exit, { how: 'entry 7 of n2 is committed' }]
  expect(deaths.map(crashName)).toEqual(['SIGSEGV', 'exit 2', 'entry N of nN is committed'])
})

test('repeated exits of a joining node are one note', () => {
  const exit = { timeUs: 1, type: 'node-dead', node: 'n1', wanted: true, how: 'exit 2 before it had joined' } as const
  const joining = { ...exit, wasJoining: true }
  expect(joinNotes([{ ...exit, node: 'n2' }, joining, joining])).toEqual([
    'n1: exit 2 before it had joined. This does not count as a crash. See its log for the reason',
  ])
})
