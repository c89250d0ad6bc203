import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Json } from '../../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { examplePlan } from '../../../results/store/examples.fixture.ts'
import { bank } from '../../../workloads/built-in/bank.ts'
import { append, register } from '../../../workloads/built-in/kv.ts'
import { keyRequestsOf } from '../../../workloads/clients/cues.ts'
import { History } from '../../../workloads/clients/history.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { type Script, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { Clients } from './clients.ts'

interface Setup extends Pick<Script, 'answer'> {
  readonly plan?: Partial<Plan>
  readonly workload?: Workload
  readonly exactlyOnce?: boolean | undefined
}

function begin({ exactlyOnce, plan: given, workload = append, ...script }: Setup = {}) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, ...script })
  const options = workloadOptions(workload, {})
  const plan = { ...examplePlan, clients: 3, opTimeoutMs: 100, workload: { name: workload.name, options }, ...given }
  const history: History = new History({ clock, startUs: 0, clients: 3, sink: (event) => clients.observe(event) })
  const random = seededRandom(1)
  const clients = new Clients({ plan, system, clock, leaders: system.leaders, history, random, workload, exactlyOnce })
  const endsUs: number[] = []
  clients.run({ generator: workload.generator(options, random) }, () => endsUs.push(clock.monotonicUs()))
  return { clients, clock, cues: clients.cues, endsUs, events: history.events, system }
}

test('the clients are silent until the last silence or the main phase ends', () => {
  const { clients, clock, cues, events } = begin()
  const [first, second] = [cues.silence(), cues.silence()]
  first()
  clock.runUntil(1e6)
  expect(events).toEqual([])
  second()
  clock.runUntil(2e6)
  cues.silence()
  clock.runUntil(3e6)
  expect(events.at(-1)!.timeUs / 1e6).toBeCloseTo(2, 0)
  clients.endMain()
  clock.runUntil(4e6)
  expect(events.at(-1)!.timeUs).toBeGreaterThan(3e6)
})

test.each([
  ['write', register],
  ['append', append],
])('a cue sends %s to one node, and reads its key at another', (f, workload) => {
  const { clock, cues, system } = begin({ workload })
  cues.silence()
  const written = cues.write('n2')
  clock.runUntil(1e6)
  cues.read('n3')
  expect(written).toEqual({ sent: 1, open: 0, ok: 1 })
  expect(system.calls).toMatchObject([
    { node: 'n2', request: { f, key: 'cue0' }, delivery: { isDirect: true } },
    { node: 'n3', request: { f: 'read', key: 'cue0' }, delivery: { isDirect: true } },
  ])
})

test('a workload with its own check gets no operations on cue', () => {
  const { cues } = begin({ workload: bank })
  expect([cues.write('n1').sent, cues.whyNot]).toEqual([0, 'the workload bank cannot write and read on cue'])
})

test.each<[string, Partial<Workload>]>([
  ['never reads at any node', { options: {} }],
  ['has one scratch key', { scratch: (_key, value) => ({ changes: [{ f: 'write', key: 'spare', value }] }) }],
  ['changes a key in its final read', { finalRead: 'delete' }],
])('a workload that %s gets no operations on cue', (_name, change) => {
  expect(keyRequestsOf({ ...register, ...change }, {})).toBeUndefined()
})

test('the phase waits for a burst, whose timeouts reuse no process', () => {
  const { clients, clock, cues, endsUs, events } = begin({ answer: () => 'silent' })
  clock.runUntil(1e6)
  cues.write('n1', { count: 5, timeoutMs: 100 })
  clock.runUntil(2e6)
  expect(cues.write('n1', { count: 100 }).sent).toBe(32)
  clients.stop()
  clock.runUntil(9e6)
  expect(endsUs).toEqual([7e6])
  expect(new Set(events.map(({ process }) => process)).size).toBe(events.length / 2)
})

test('only the writes of every third client have the long timeout', () => {
  const { clock, events } = begin({ plan: { patienceMs: 3000 }, answer: () => 'silent' })
  clock.runUntil(20e6)
  const longWaits = [...Map.groupBy(events, ({ process }) => process).values()].flatMap(([call, end]) =>
    end && end.timeUs - call!.timeUs > 1e5 ? `${end.client} ${end.f} ${end.timeUs - call!.timeUs}` : [],
  )
  expect(new Set(longWaits)).toEqual(new Set(['2 append 3000000']))
})

test('the first write of a new leader is read at the old one', () => {
  const { clock, cues, system } = begin({ plan: { readBackShare: 0 } })
  cues.silence()
  system.elect('n3', 1)
  system.elect('n1', 2)
  cues.write('n1', { count: 2 })
  clock.runUntil(1e6)
  expect(system.calls.map(({ node, request }) => `${request.f} ${node}`)).toEqual(['append n1', 'append n1', 'read n3'])
})

test.each([
  // The store keeps its sessions for this long.
  { keepsS: 99, exactlyOnce: true, isRepeated: true, isExposed: false },
  { keepsS: 2, exactlyOnce: true, isRepeated: true, isExposed: true },
  { keepsS: 2, exactlyOnce: false, isRepeated: false, isExposed: false },
  { keepsS: 2, exactlyOnce: undefined, isRepeated: false, isExposed: false },
  { keepsS: 0, exactlyOnce: true, isRepeated: true, isExposed: true },
])('writes are repeated only after a promise: %o', ({ exactlyOnce, keepsS, ...expected }) => {
  const data = new Map<string, (Json | undefined)[]>()
  const serials = new Map<number, number>()
  const { clients, clock, events } = begin({
    exactlyOnce,
    plan: { retries: { repeatShare: 0.3 } },
    answer({ ids: { clientId, serial }, number, request: { f, key, value }, timeUs }) {
      if (f === 'read') return { type: 'ok', output: { value: data.get(key)?.join('') ?? null } }
      if (number % 23 === 22) return { type: 'fail', error: 'refused', contact: 'responded' }
      expect(serial).toBeGreaterThanOrEqual(serials.get(clientId) ?? 0)
      if (timeUs >= keepsS * 1e6 || serials.get(clientId) !== serial) data.set(key, [...(data.get(key) ?? []), value])
      serials.set(clientId, serial)
      return number % 29 === 28 ? 'silent' : { type: 'ok', output: {} }
    },
  })
  clock.runUntil(5e6)
  const applied = [...data.values()].flat()
  expect(events.filter(({ type, value }) => type === 'fail' && applied.includes(value))).toEqual([])
  expect({
    isRepeated: (clients.repeats.repetitions?.acknowledged ?? 0) > 0,
    isExposed: new Set(applied).size < applied.length,
  }).toEqual(expected)
})
