import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { DefinedNode } from '../../cluster/interfaces/defined-node.ts'
import { SystemEvents } from '../../cluster/interfaces/events.ts'
import type { System } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { NodeChild } from '../../cluster/runtimes/local/node-child.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { drawFaults } from '../draw.ts'
import type { PlannedFault } from '../plan/plan.ts'
import { basicFaults as faults, restartFaults } from '../registry.ts'
import { Schedule } from '../schedule.ts'
import { stopNotes } from './restart-faults.ts'

const known = { ...faults, ...restartFaults }
const nodes = ['n1', 'n2', 'n3']

function planned(fault: string, atMs: number, forMs: number, hit = ['n1']): PlannedFault {
  return { id: `${fault}${atMs}`, fault, target: { pick: 'these', draw: 7, nodes: hit }, begin: { atMs }, forMs }
}

/** Runs a plan on nodes that are ready 200 ms after their start, and exit with code 3 some time after SIGTERM. */
async function run(
  plan: readonly PlannedFault[],
  { exitMs = 300, mainMs = 12_000, removedAtMs = Number.POSITIVE_INFINITY } = {},
) {
  const clock = new Scheduler()
  const events = new SystemEvents(clock)
  const seen: SystemEvent[] = []
  events.subscribe((event) => seen.push(event))
  const childOf = (id: string): NodeChild =>
    new NodeChild({
      id,
      clock,
      directory: '',
      machineRandom: undefined,
      spawnInTurn: (spawn) => spawn(),
      files: { losePower: async () => ({ lostBytes: 0 }), damage: () => undefined, repair: () => undefined },
      emit: (event) => events.emit(event.type === 'harness' ? event : { ...event, node: id }),
      runner: {
        start(_node, _incarnation, { exit, ready }) {
          let [isFrozen, cancelExit] = [false, () => {}]
          clock.after(200_000, ready)
          return {
            signal(name) {
              isFrozen = name === 'SIGSTOP'
              if (name !== 'SIGKILL') return
              cancelExit()
              clock.after(1000, () => exit({ how: 'SIGKILL', signal: 'SIGKILL' }))
            },
            stop() {
              cancelExit = clock.after(exitMs * 1000, () => isFrozen || exit({ how: 'exit 3', exitCode: 3 }))
            },
            pids: () => [],
            isStopped: () => isFrozen,
          }
        },
      },
    })
  const children = new Map(nodes.map((id) => [id, childOf(id)]))
  const upgraded: string[] = []
  const system: Partial<System> = {
    nodes,
    links: [],
    subscribe: (listener) => events.subscribe(listener),
    memberState: (node) => (node === 'n1' && clock.monotonicUs() >= removedAtMs * 1000 ? 'removed' : 'member'),
    access: { nodes: nodes.map((id) => ({ id }) as DefinedNode), open: () => expect.unreachable() },
    controls: {
      crash: {
        kill: (node) => children.get(node)?.kill(),
        restart: (node) => children.get(node)?.start(),
        stop: (node) => children.get(node)?.stop({ stopTimeoutMs: 2000 }),
        upgrade: (node) => upgraded.push(node) > 0,
      },
      power: { cut: (node) => children.get(node)?.cutPower() },
      pause: { pause: (node) => children.get(node)?.pause(), resume: (node) => children.get(node)?.resume() },
    },
  }
  for (const child of children.values()) child.start()
  clock.runUntil(500_000)
  seen.length = 0
  const schedule = new Schedule({
    faults: plan,
    known,
    system: system as System,
    clock,
    startUs: 0,
    onMistake: expect.unreachable,
  })
  clock.after(mainMs * 1000 - clock.monotonicUs(), () => schedule.heal())
  for (let ms = 500; ms < mainMs + 3000; ms += 10) {
    clock.runUntil(ms * 1000)
    await turn()
  }
  expect([schedule.hasOpenFaults(), [...children.values()].every((child) => child.takesRequests)]).toEqual([
    false,
    true,
  ])
  const steps = seen.flatMap((event) => {
    if (event.type === 'node-dead') return `${event.node} ${event.wanted ? '' : 'crashed: '}${event.how}`
    return 'node' in event ? `${event.node} ${event.type.replace('node-', '')}` : event.type
  })
  return { steps, seen, upgraded, effects: schedule.evidence().map(({ effect }) => effect) }
}

const back = ['n1 started', 'n1 ready']
const exited = 'n1 exit 3 after SIGTERM'

test('a node that exits after SIGTERM with any code has not crashed, and stays down until the fault ends', async () => {
  const { effects, seen, steps } = await run([planned('restart', 1000, 2000)])
  expect([steps, effects, stopNotes(seen)]).toEqual([[exited, ...back], ['n1 shut down (exit 3 after SIGTERM)'], []])
  expect(seen[1]?.timeUs).toBe(3_000_000)
})

test('a node that ignores the signal is killed after the limit, and a note says so', async () => {
  const { effects, seen } = await run([planned('restart', 1000, 500)], { exitMs: 60_000 })
  expect(effects).toEqual(['n1 was killed, as it had not exited 2 s after SIGTERM'])
  expect(stopNotes(seen)).toEqual([expect.stringMatching(/^n1 did not shut down in time: killed, .* stopTimeoutMs$/)])
})

test.each<[string, PlannedFault, string[]]>([
  [
    'a shutdown that a kill cuts short is repeated',
    planned('kill', 1100, 50),
    ['n1 SIGKILL', ...back, exited, ...back],
  ],
  [
    'a shutdown that a power cut cuts short is repeated',
    planned('power', 1100, 50),
    ['n1 power cut', ...back, exited, ...back],
  ],
  ['a dead node is restarted when it is back', planned('kill', 900, 3000), ['n1 SIGKILL', ...back, exited, ...back]],
  [
    'a frozen node continues in order to shut down',
    planned('pause', 900, 500),
    ['n1 paused', 'n1 resumed', exited, ...back],
  ],
  [
    'a pause during the shutdown waits for the start',
    planned('pause', 1100, 4000),
    [exited, ...back, 'n1 paused', 'n1 resumed'],
  ],
])('%s', async (_title, other, steps) => {
  expect((await run([planned('restart', 1000, 1000), other])).steps).toEqual(steps)
})

test('a rolling restart stops each node only when the one before it is ready', async () => {
  const { effects, steps } = await run([planned('restart', 1000, 100, nodes)])
  const order = effects[0]?.match(/n\d/g) ?? []
  expect(order.toSorted()).toEqual(nodes)
  expect(steps).toEqual(order.flatMap((node) => [exited, ...back].map((step) => step.replace('n1', node))))
})

test('each node is upgraded once', async () => {
  const { effects, upgraded } = await run([
    planned('upgrade', 1000, 100),
    planned('upgrade', 3000, 100, nodes),
    planned('upgrade', 11_000, 100, nodes),
  ])
  expect([upgraded.toSorted(), effects]).toEqual([
    nodes,
    ['upgraded n1', expect.stringMatching(/^upgraded n[23], then n[23]$/), undefined],
  ])
})

test.each([0, 1100])('a node that is removed at %i ms is not restarted, but returns upgraded', async (removedAtMs) => {
  const { effects, steps, upgraded } = await run([planned('upgrade', 1000, 100, nodes)], { removedAtMs })
  expect([upgraded.toSorted(), steps.filter((step) => step.startsWith('n1'))]).toEqual([nodes, []])
  expect(effects).toEqual([expect.stringMatching(/^upgraded n[23], then n[23]$/)])
})

test('an upgrade goes no further when the main phase is over', async () => {
  const { effects, upgraded } = await run([planned('upgrade', 1000, 100, nodes)], { mainMs: 1100 })
  expect(effects).toEqual([`upgraded ${upgraded.join()}; the main phase ended after 1 of 3 nodes`])
})

test.each([[['upgrade']], [['upgrade', 'kill']]])('a plan of %j has one upgrade', (chosen) => {
  const plan = drawFaults({ faults: chosen, known, random: seededRandom(1), durationMs: 60_000, nodes: 3 })
  expect(plan.filter(({ fault }) => fault === 'upgrade')).toHaveLength(1)
  expect(plan.length > 5).toBe(chosen.length > 1)
})
