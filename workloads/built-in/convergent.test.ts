import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { type Op, opOf } from '../checking/op.ts'
import { History } from '../clients/history.ts'
import { interpret } from '../clients/interpreter.ts'
import { workloadOptions } from '../definition/options.ts'
import { ScriptedSystem } from '../fixtures/scripted-system.ts'
import { workloadNamed, workloads } from '../index.ts'
import { convergentCounter, convergentSet } from './convergent.ts'

/** An op of client c1 that begins at second `at` and takes 500 ms. */
function op(at: number, f: string, node: string, value: Json, type: HistoryEvent['type'] = 'ok'): Op {
  const base = { index: 0, process: 1, client: 1, f, key: 'all', node }
  return opOf({
    invocation: { ...base, type: 'invoke', timeUs: at * 1e6, ...(f === 'add' ? { value } : {}) },
    completion: { ...base, type, timeUs: at * 1e6 + 5e5, ...(f === 'read' ? { output: { value } } : {}) },
  })
}
const add = (at: number, value: number, type?: HistoryEvent['type']) => op(at, 'add', 'n1', value, type)
const read = (at: number, node: string, value: Json) => op(at, 'read', node, value)

test('the stable latency of a broadcast lasts until the start of the last read that lacks it', () => {
  const early = (at: number, node: string, elements: Json): Op => ({ ...read(at, node, elements), value: 'early' })
  const adds = [add(1, 7), add(2, 8), add(2, 9, 'info')]
  const reads = [early(3, 'n2', [8]), early(4, 'n1', [7, 8]), early(5, 'n3', [8]), read(9, 'n3', [7, 8])]
  expect(workloads.broadcast.durations?.([...adds, ...reads])).toEqual({ 'stable latency': [3.5e6, 0] })
  expect(workloads.broadcast.durations?.([...adds, read(9, 'n3', [7, 8])])).toEqual({ 'stable latency': [] })
})

test.each<[string, Op[], string | undefined]>([
  ['all nodes show all elements', [add(1, 7), add(2, 8), read(9, 'n1', [7, 8]), read(9, 'n2', [8, 7])], undefined],
  ['only an earlier read lacks an element', [add(1, 7), read(8, 'n2', []), read(9, 'n2', [7])], undefined],
  ['no node shows an element that was not acknowledged', [add(1, 7, 'info'), read(9, 'n1', [])], undefined],
  [
    'a node lacks an acknowledged element',
    [add(1, 7), add(2, 8), read(9, 'n1', [7, 8]), read(9, 'n2', [8])],
    'n1 acknowledged the add of 7 at 1.500 s. The final read on n2 at 9.500 s does not contain it.',
  ],
  [
    'a node lacks an element that was not acknowledged, but took effect',
    [add(1, 7, 'info'), read(9, 'n1', [7]), read(9, 'n2', [])],
    'c1 added 7 on n1 at 1.000 s, and another node showed it. The final read on n2 at 9.500 s does not contain it.',
  ],
  [
    'a node shows an element whose add failed',
    [add(1, 7, 'fail'), read(9, 'n1', [7])],
    'n1 showed 7 at 9.500 s. No client had added it.',
  ],
])('a set where %s', (_what, operations, text) => {
  expect(convergentSet(operations)?.text).toBe(text)
})

test.each<[string, Op[], string | undefined]>([
  ['all nodes show the sum', [add(1, 5), add(2, -2), read(9, 'n1', 3), read(9, 'n2', 3)], undefined],
  ['an unanswered add took effect', [add(1, 5), add(2, -2, 'info'), read(9, 'n1', 3)], undefined],
  [
    'an acknowledged add is missing',
    [add(1, 5), add(2, -2), read(9, 'n1', 5)],
    'n1 showed 5 at 9.500 s. The acknowledged adds sum to 3.',
  ],
  [
    'an unanswered add took effect twice',
    [add(1, 5), add(2, -2, 'info'), read(9, 'n1', 1)],
    'n1 showed 1 at 9.500 s. The acknowledged adds sum to 5. The indeterminate adds cannot explain the difference.',
  ],
  [
    'an unanswered add took effect at one node only',
    [add(1, 5), add(2, -2, 'info'), read(9, 'n1', 3), read(9, 'n2', 5)],
    'n1 showed 3 at 9.500 s, but n2 showed 5 at 9.500 s.',
  ],
])('a counter where %s', (_what, operations, text) => {
  expect(convergentCounter(operations)?.text).toBe(text)
})

test('after the faults, clients read all nodes until the last one shows every element', () => {
  const clock = new Scheduler()
  const added: number[] = []
  const system = new ScriptedSystem({
    nodes: ['n1', 'n2', 'n3'],
    scheduler: clock,
    answer({ node, request, timeUs }) {
      if (request.f === 'add') added.push(Number(request.value))
      const isBehind = node === 'n3' && timeUs < 4_000_000
      return { type: 'ok', output: { value: isBehind ? [] : added } }
    },
  })
  const history = new History({ clock, startUs: 0, clients: 2 })
  const shared = { system, clock, clients: 2, opTimeoutMs: 100, history, leaders: system.leaders }
  const random = seededRandom('1')
  const workload = workloads['g-set']
  const options = workloadOptions(workloadNamed('g-set'))
  const adding = interpret({ ...shared, random, generator: workload.generator(options, random), done: () => {} })
  clock.runUntil(1_000_000)
  adding.stop()
  clock.runUntil(2_000_000)
  expect(added.length).toBeGreaterThan(20)
  let endUs = 0
  interpret({
    ...shared,
    random,
    generator: workload.final!(options, random, history.events, 3),
    done: () => {
      endUs = clock.monotonicUs()
    },
  })
  clock.runUntil(20_000_000)
  expect(endUs).toBeGreaterThan(4_000_000)
  expect(endUs).toBeLessThan(5_000_000)
})

test.each<[Json, Json, string]>([
  [[7], [8], '3 of 3 elements (100 %)'],
  [[7, 8, 9], [7, 9], '1 of 3 elements (33 %)'],
  [[7, 8, 9, 1], [7, 8, 9, 2], '2 of 5 elements (40 %)'],
])('if two nodes show %j and %j, the damage counts both: %s', (first, second, damage) => {
  const operations = [add(1, 7), add(2, 8), add(3, 9), read(9, 'n1', first), read(9, 'n2', second)]
  expect(convergentSet(operations)?.damage).toBe(damage)
})

test.each(['n1', 'n2', 'n3'])('the focus is on %s if only that node lacks an add', (node) => {
  const history = (lacking: Json, whole: Json) => [
    add(1, 7, 'info'),
    ...['n1', 'n2', 'n3'].map((each) => read(9, each, each === node ? lacking : whole)),
  ]
  expect(convergentSet(history([], [7]))?.focus).toMatchObject({ wrong: { node }, flaw: 'missing', value: 7 })
  expect(convergentCounter(history(0, 7))?.focus).toMatchObject({ wrong: { node } })
})
