/** A new runtime needs only an entry in `cluster/systems/index.ts`. The planner, the run and the report take it as it is. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Clock } from '../../../cluster/base/clock.ts'
import { SystemEvents } from '../../../cluster/interfaces/events.ts'
import type { Json } from '../../../cluster/interfaces/operation.ts'
import type { Observers, Runtime, Setup } from '../../../cluster/interfaces/runtime.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { run } from '../../library/run.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { simulate } from '../../run/parallel/finished-run.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { runtimeSuite, simulationSuite } from './runtime.suite.ts'

/** Nodes in the tester's own process, which share one map. With the option `forgets`, a kill empties it. */
function toyNodes({ nodes, options, onTrace }: Setup & Observers, clock: Clock): System {
  const events = new SystemEvents(clock)
  const values = new Map<string, Json>()
  const [dead, paused] = [new Set<string>(), new Set<string>()]
  return {
    nodes,
    links: [],
    controls: {
      crash: {
        kill(node) {
          dead.add(node)
          if (options.forgets) values.clear()
          events.emit({ type: 'node-dead', node, wanted: true, how: 'SIGKILL' })
        },
        restart: (node) => dead.delete(node) && events.emit({ type: 'node-ready', node }),
      },
      pause: {
        pause: (node) => paused.add(node) && events.emit({ type: 'node-paused', node }),
        resume: (node) => paused.delete(node) && events.emit({ type: 'node-resumed', node }),
      },
    },
    start: (done) => clock.after(0, done),
    stop: (done) => clock.after(0, done),
    connect: (node) => ({
      call({ f, key, value = null }, timeoutMs, done) {
        onTrace?.(clock.monotonicUs(), node, `${f} ${key}`)
        if (dead.has(node))
          return void clock.after(1000, () => done({ type: 'fail', error: 'connection refused', contact: 'not-sent' }))
        if (paused.has(node))
          return void clock.after(timeoutMs * 1000, () =>
            done({ type: 'info', error: 'time-out', contact: 'timed-out' }),
          )
        if (f === 'write') values.set(key, value)
        const output = f === 'read' ? { value: values.get(key) ?? null } : {}
        clock.after(1000, () => done({ type: 'ok', output }))
      },
      close() {},
    }),
    subscribe: (listener) => events.subscribe(listener),
    addresses: () => ({}),
    logs: () => ({}),
  }
}

const controls: Runtime['controls'] = ['crash', 'pause']

const lacksControl = 'faultline cannot inject it into these nodes'

const toy: SystemKind = {
  summary: 'a map',
  nodes: { default: 3, min: 1, max: 5 },
  options: { forgets: { summary: 'a kill loses all values', default: false } },
  operations: ['read', 'write'],
  isBlackBox: true,
  reports: [],
  runtimes: {
    real: { startsNodes: true, controls, create: (setup) => toyNodes(setup, setup.clock) },
    sim: {
      controls,
      create(setup) {
        const clock = new Scheduler()
        // It yields to the event loop, as a runtime with child processes would.
        const runUntil = async (isOver: () => boolean) => {
          while (!isOver() && clock.step()) if (clock.events % 500 === 0) await setImmediate()
          return clock.events
        }
        return { system: toyNodes(setup, clock), clock, runUntil }
      },
    },
  },
}

const root = mkdtempSync(join(tmpdir(), 'faultline-toy-'))
beforeAll(() => void Object.assign(systems, { toy }))
afterAll(() => {
  Reflect.deleteProperty(systems, 'toy')
  rmSync(root, { recursive: true, force: true })
})

runtimeSuite('a toy in real time', () => ({ system: 'toy' }))
simulationSuite('a simulated toy', () => ({ system: 'toy' }))

test.each(['v6-1', '1'])(
  'a campaign from seed %s draws only the faults that the runtime supports, and passes',
  { tags: ['slow'] },
  async (seed) => {
    const runs = simulatedRuns({ system: 'toy', seed, durationMs: 10_000 }, 3)
    for (let at = 0; at < runs.count; at++) {
      const { plan, outcome } = await simulate(runs.at(at))
      expect(faultsOf(plan).filter(({ fault }) => fault !== 'kill' && fault !== 'pause')).toEqual([])
      expect([plan.planning?.leftOut?.partition, outcome.outcome]).toEqual([lacksControl, 'valid'])
    }
  },
)

test('a named fault is refused if the runtime has not declared its control', () => {
  expect(() => planOf({ system: 'toy', seed: 'v6-1', isSimulated: true, faults: ['power'] })).toThrow(lacksControl)
})

test('the broken toy is illegal, and gets a report', async () => {
  const options = { system: 'toy', faults: ['kill:one'], systemOptions: { forgets: true }, durationMs: 8000 }
  const plan = planOf({ ...options, seed: 'v6-plain-1', isSimulated: true })
  const { text } = storeSimulated(plan, await runSimulated(plan), { root })
  expect(text).toMatch(/^ILLEGAL: /)
})

test('the library runs the toy in real time', { tags: ['slow'] }, async () => {
  const result = await run({ system: 'toy', faults: ['pause:one'], durationMs: 4000, clients: 60, root })
  expect(result.outcome, result.text).toBe('valid')
})
