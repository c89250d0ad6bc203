import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { type Answer, type Call, limited, ScriptedSystem } from '../fixtures/scripted-system.ts'
import { drawOps, type Generator, rate, untilOk } from '../generators/generator.ts'
import { History } from './history.ts'
import { interpret } from './interpreter.ts'

const writes = (n: number): Generator =>
  limited(
    drawOps(seededRandom(1), (_random, { client, count }) => ({
      request: { f: 'write', key: `k${client}`, value: count },
      destination: { at: 'leader' },
    })),
    ({ count }) => count >= n,
  )

interface Setup {
  readonly generator: Generator
  readonly clients?: number
  readonly nodes?: string[]
  readonly answer?: (call: Call) => Answer
}

function begin({ generator, clients = 1, nodes = ['n1', 'n2', 'n3'], answer }: Setup) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes, scheduler: clock, ...(answer ? { answer } : {}) })
  const history = new History({ clock, startUs: 0, clients })
  const { leaders } = system
  let done = 0
  const run = interpret({
    system,
    clock,
    random: seededRandom('clients'),
    clients,
    generator,
    opTimeoutMs: 100,
    history,
    leaders,
    done: () => void done++,
  })
  return { clock, system, history, leaders, run, done: () => done }
}

/** A history as lines: time in ms, process, node, and event. */
const lines = (history: History) =>
  history.events.map(({ timeUs, process, type, f, value, node }) =>
    [`${timeUs / 1000}`, `p${process}`, node, type, f, JSON.stringify(value)].join(' '),
  )

test('ops are recorded before they are sent and after they were answered', () => {
  const { clock, history, system, done } = begin({ generator: writes(2) })
  clock.runUntil(1_000_000)
  expect(lines(history)).toEqual([
    '0 p0 n1 invoke write 0',
    '1 p0 n1 ok write 0',
    '1 p0 n1 invoke write 1',
    '2 p0 n1 ok write 1',
  ])
  expect(system.connections).toEqual(['open n1', 'close n1'])
  expect(done()).toBe(1)
})

test('an abandoned op is indeterminate at once, and its own timeout adds nothing', () => {
  const { clock, history, run, done } = begin({ generator: writes(2), answer: () => 'silent' })
  clock.after(10_000, () => run.abandon())
  clock.runUntil(1_000_000)
  expect(lines(history)).toEqual(['0 p0 n1 invoke write 0', '10 p0 n1 info write 0'])
  expect(done()).toBe(1)
})

test('after an info the client opens a new connection to the next node as a new process', () => {
  const { clock, history, system } = begin({
    generator: writes(2),
    clients: 1,
    answer: ({ number }) => (number === 0 ? 'silent' : { type: 'ok', output: {} }),
  })
  clock.runUntil(1_000_000)
  expect(history.events.map(({ type, process, node }) => `${type} p${process} ${node}`)).toEqual([
    'invoke p0 n1',
    'info p0 n1',
    'invoke p1 n2',
    'ok p1 n2',
  ])
  expect(system.connections).toEqual(['open n1', 'close n1', 'open n2', 'close n2'])
  expect(history.events[1]).toMatchObject({ timeUs: 100_000, error: 'time-out' })
  expect(history.events[2]?.timeUs).toBeGreaterThanOrEqual(105_000)
})

test('a client follows a hint, and keeps the connection to the node that gave it', () => {
  const { clock, history, system } = begin({
    generator: writes(3),
    answer: ({ node }) =>
      node === 'n3'
        ? { type: 'ok', output: {} }
        : { type: 'fail', error: 'not_leader', contact: 'not-leader', leader: 'n3' },
  })
  clock.runUntil(1_000_000)
  expect(history.events.filter(({ type }) => type !== 'invoke').map(({ type, node }) => `${type} ${node}`)).toEqual([
    'fail n1',
    'ok n3',
    'ok n3',
  ])
  expect(system.connections).toEqual(['open n1', 'open n3', 'close n1', 'close n3'])
})

test('after a stop, open ops end and no further ops begin', () => {
  const { clock, history, run, done } = begin({
    generator: writes(100),
    clients: 2,
    answer: ({ node }) => (node === 'n2' ? 'silent' : { type: 'ok', output: {}, afterUs: 10_000 }),
  })
  clock.runUntil(15_000)
  run.stop()
  run.stop()
  expect(done()).toBe(0)
  clock.runUntil(1_000_000)
  expect(history.events.map(({ timeUs, type, client }) => `${timeUs / 1000} c${client} ${type}`)).toEqual([
    '0 c0 invoke',
    '0 c1 invoke',
    '10 c0 ok',
    '10 c0 invoke',
    '20 c0 ok',
    '100 c1 info',
  ])
  expect(done()).toBe(1)
})

test('a stop before the first op also ends the phase', () => {
  const { clock, history, run, done } = begin({ generator: writes(1), clients: 3 })
  run.stop()
  expect(done()).toBe(0)
  clock.runUntil(1000)
  expect([done(), history.events.length]).toEqual([1, 0])
})

test('a client without ops does not delay the end', () => {
  const { clock, history, done } = begin({ generator: limited(writes(2), ({ client }) => client !== 1), clients: 3 })
  clock.runUntil(1_000_000)
  expect(new Set(history.events.map(({ client }) => client))).toEqual(new Set([1]))
  expect(done()).toBe(1)
})

test('for a pending client the generator is called again at the set time', () => {
  const { clock, history } = begin({ generator: rate(20, seededRandom(1), writes(20)) })
  clock.runUntil(10_000_000)
  const begins = history.events.filter(({ type }) => type === 'invoke').map(({ timeUs }) => timeUs)
  expect(begins).toHaveLength(20)
  expect(begins.at(-1)).toBeGreaterThan(500_000)
})

test('a client that waits for other clients gets an op as soon as one of them fails', () => {
  const { clock, history, done } = begin({
    generator: untilOk([{ f: 'read', key: 'k0' }], seededRandom(1)),
    clients: 3,
    answer: ({ number }) => (number === 0 ? 'silent' : { type: 'ok', output: { value: null } }),
  })
  clock.runUntil(1_000_000)
  // Client 2 takes over at once, while client 0 still backs off.
  expect(history.events.map(({ timeUs, type, client }) => `${timeUs / 1000} c${client} ${type}`)).toEqual([
    '0 c0 invoke',
    '0 c1 invoke',
    '1 c1 ok',
    '100 c0 info',
    '100 c1 invoke',
    '101 c1 ok',
  ])
  expect(done()).toBe(1)
})

test('process numbers continue in the next phase', () => {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler: clock, answer: () => 'silent' })
  const history = new History({ clock, startUs: 0, clients: 2 })
  const { leaders } = system
  const phase = () =>
    interpret({
      system,
      clock,
      random: seededRandom(1),
      clients: 2,
      generator: writes(1),
      opTimeoutMs: 10,
      history,
      leaders,
      done: () => {},
    })
  phase()
  clock.runUntil(1_000_000)
  phase()
  clock.runUntil(2_000_000)
  expect(history.events.filter(({ type }) => type === 'invoke').map(({ process }) => process)).toEqual([0, 1, 2, 3])
})

test('a connection that throws is a bug, and ends the run', () => {
  const { clock } = begin({
    generator: writes(1),
    answer: () => {
      throw new Error('broken connection')
    },
  })
  expect(() => clock.runUntil(1000)).toThrow('broken connection')
})

test('an op at another node closes the stream of that op, and no other', () => {
  const sent = [
    ['watch', 0],
    ['watch', 0],
    ['put', 1],
    ['watch', 1],
  ] as const
  const ops = drawOps(seededRandom(1), (_random, { count }) => {
    const [f, draw] = sent[count] ?? sent[0]
    return { request: { f, key: 'k' }, destination: { at: 'any', draw } }
  })
  const { clock, system } = begin({ generator: limited(ops, ({ count }) => count >= sent.length) })
  const closed: string[] = []
  const connect = system.connect.bind(system)
  system.connect = (node) => ({ ...connect(node), closeStream: (f) => closed.push(`${f} ${node}`) })
  clock.runUntil(1_000_000)
  expect(closed).toEqual(['put n1', 'watch n1'])
})
