import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { PowerLoss } from '../../machine/disk/damage.ts'
import type { Exit } from '../../machine/processes/children.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { NodeChild } from './node-child.ts'
import type { ProcessEvents } from './node-runner.ts'

/** A running node whose process exits when it is killed, and whose power cuts finish on command. */
function runningNode() {
  const steps: string[] = []
  let finish = (_: PowerLoss): void => undefined
  const child = new NodeChild({
    id: 'n1',
    directory: '',
    clock: realClock(),
    machineRandom: undefined,
    spawnInTurn: (spawn) => spawn(),
    runner: {
      start: (_node, _incarnation, events) => ({
        signal: () => void setImmediate(events.exit, exitOf('SIGKILL')),
        stop: () => undefined,
        pids: () => [],
        isStopped: () => false,
      }),
    },
    files: {
      losePower: () =>
        new Promise((resolve) => {
          steps.push('cut')
          finish = resolve
        }),
      damage: () => void steps.push('damage'),
      repair: () => undefined,
    },
    emit: (event) => steps.push(event.type === 'node-dead' ? `dead, lost ${event.lostBytes}` : event.type),
  })
  child.start()
  steps.length = 0
  async function finishCut(lostBytes: number): Promise<void> {
    await nextTurn()
    finish({ lostBytes })
    await nextTurn()
  }
  return { child, steps, finishCut }
}

test('power cuts and damage change the files one after another, and the node restarts after them', async () => {
  const { child, finishCut, steps } = runningNode()
  child.cutPower()
  child.damage('flip')
  child.cutPower()
  child.start()
  await finishCut(3)
  expect(steps).toEqual(['cut', 'damage', 'cut'])
  await finishCut(4)
  expect(steps.slice(3)).toEqual(['dead, lost 7', 'node-started'])
})

test('a node that was dead before a power cut reports its loss, and restarts only after it', async () => {
  const { child, finishCut, steps } = runningNode()
  child.kill()
  await nextTurn()
  child.cutPower()
  child.start()
  expect(steps).toEqual(['dead, lost undefined', 'cut'])
  await finishCut(3)
  expect(steps.slice(2)).toEqual(['dead, lost 3', 'node-started'])
})

/** A third-party node whose processes exit on command, and whose timers never run by themselves. */
function scriptedNode() {
  const [deaths, starts]: [string[], ProcessEvents[]] = [[], []]
  const timers: (() => void)[] = []
  const child = new NodeChild({
    id: 'n1',
    directory: '',
    machineRandom: undefined,
    spawnInTurn: (spawn) => spawn(),
    clock: {
      ...realClock(),
      after(_us, run) {
        timers.push(run)
        return () => undefined
      },
    },
    runner: {
      start(_node, _incarnation, events) {
        starts.push(events)
        return { signal: () => undefined, stop: () => undefined, pids: () => [], isStopped: () => false }
      },
    },
    emit: (event) => event.type === 'node-dead' && deaths.push(`${event.wanted ? 'expected' : 'crash'}: ${event.how}`),
  })
  return { child, deaths, starts, timers }
}

test.each([
  ['exit 1', 'expected: exit 1 after SIGTERM'],
  ['SIGTERM', 'expected: SIGTERM'],
  ['SIGSEGV', 'crash: SIGSEGV after SIGTERM'],
])('%s during a shutdown is %s', (how, death) => {
  const { child, deaths, starts } = scriptedNode()
  child.start()
  child.stop({})
  starts[0]?.exit(exitOf(how))
  expect(deaths).toEqual([death])
})

test('a wiped node that aborts while it joins has crashed', () => {
  const { child, deaths, starts } = scriptedNode()
  child.retire(() => child.start())
  starts[0]?.exit(exitOf('SIGABRT'))
  expect(deaths).toEqual(['crash: SIGABRT'])
})

test('a wiped node that exits is started again until it has been ready, and crashes only after that', () => {
  const { child, deaths, starts, timers } = scriptedNode()
  child.retire(() => child.start())
  starts[0]?.exit(exitOf('exit 1'))
  expect(starts).toHaveLength(1)
  timers.shift()?.()
  starts[1]?.exit(exitOf('exit 2'))
  child.kill()
  timers.shift()?.()
  expect(starts).toHaveLength(2)
  child.start()
  starts[2]?.ready()
  starts[2]?.exit(exitOf('exit 3'))
  expect(deaths).toEqual([
    'expected: exit 1 before it had joined',
    'expected: exit 2 before it had joined',
    'crash: exit 3',
  ])
  expect(timers).toEqual([])
})

function exitOf(how: string): Exit {
  return how.startsWith('SIG') ? { how, signal: how } : { how, exitCode: Number(how.split(' ')[1]) }
}
