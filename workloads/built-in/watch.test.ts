import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { Json } from '../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { opsOf } from '../checking/op.ts'
import { History } from '../clients/history.ts'
import { interpret } from '../clients/interpreter.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { type Answer, type Call, limited, ScriptedSystem } from '../fixtures/scripted-system.ts'
import type { Generator } from '../generators/generator.ts'
import { watch } from './watch.ts'

type Entry = [position: number, value: Json]
type Filter = (entry: Entry, at: { readonly node: string; readonly oldest: number }) => boolean

/** A store that compacts at every 20th delete and drops every 13th request. Its watches deliver what passes `delivers`. */
function store(delivers: Filter): (call: Call) => Answer {
  const logs = new Map<string, Entry[]>()
  let [revision, oldest, deletes] = [0, 0, 0]
  const resultOf = ({ node, request: { f, key, value = null } }: Call): Json => {
    const log = logs.get(key) ?? []
    logs.set(key, log)
    if (f === 'watch') {
      if (Number(value) < oldest) return { removedBefore: oldest, entries: [] }
      return log.filter((entry) => entry[0] >= Number(value) && delivers(entry, { node, oldest })).slice(0, 5)
    }
    if (f === 'delete' && (log.at(-1)?.[1] ?? null) === null) return null
    log.push([++revision, value])
    if (f === 'delete' && ++deletes % 20 === 0) oldest = revision
    return revision
  }
  return (call) => (call.number % 13 === 0 ? 'silent' : { type: 'ok', output: { value: resultOf(call) } })
}

function run(delivers: Filter) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, answer: store(delivers) })
  const history = new History({ clock, startUs: 0, clients: 4 })
  const options = workloadOptions(watch, { rate: 60, opsPerKey: 20 })
  /** Returns whether the generator ended within 15 s. */
  const phase = (generator: Generator): boolean => {
    let isDone = false
    const done = (): void => {
      isDone = true
    }
    const common = { system, clock, history, clients: 4, opTimeoutMs: 20, leaders: system.leaders }
    const clients = interpret({ ...common, generator, random: seededRandom('clients'), done })
    clock.runUntil(clock.monotonicUs() + 15_000_000)
    clients.stop()
    return isDone
  }
  phase(limited(watch.generator(options, seededRandom('ops')), ({ timeUs }) => timeUs >= 3_000_000))
  const main = opsOf(history.events)
  const hasEnded = phase(watch.final?.(options, seededRandom('final'), history.events, 3) ?? expect.unreachable())
  const all = opsOf(history.events)
  return { main, final: all.slice(main.length), hasEnded, found: violationOf(guaranteeOf(watch, options), all) }
}

test('a correct store is valid, and each key is read in the end at every node from its oldest position', () => {
  const { final, found, hasEnded, main } = run(() => true)
  expect([found, hasEnded]).toEqual([undefined, true])
  const starts = final.filter(({ f, type, value }) => f === 'watch' && type === 'ok' && value === 0)
  const keys = [...new Set(main.map(({ key }) => key))]
  expect(starts.map(({ key, node }) => `${key} ${node}`).sort()).toEqual(
    keys.flatMap((key) => ['n1', 'n2', 'n3'].map((node) => `${key} ${node}`)).sort(),
  )
})

test('the values of all puts are unique and positive, because a system may return them as strings of digits', () => {
  const { final, main } = run(() => true)
  const values = [...main, ...final].flatMap(({ f, value }) => (f === 'put' ? [Number(value)] : []))
  expect([new Set(values).size, Math.min(...values) > 0]).toEqual([values.length, true])
})

test('watchers start from past and future positions, and mostly stay on their node', () => {
  const { main } = run(() => true)
  const watches = main.filter(({ f }) => f === 'watch')
  const newestAt = (index: number): number =>
    Math.max(0, ...main.flatMap((op) => (op.f !== 'watch' && op.index < index ? Number(op.result ?? 0) : [])))
  const distances = watches.map(({ index, value }) => Number(value) - newestAt(index))
  expect([distances.some((each) => each < -50), distances.some((each) => each > 1)]).toEqual([true, true])
  const nodes = watches.toSorted((a, b) => a.client - b.client).map(({ node }) => node)
  expect(new Set(nodes).size).toBe(3)
  expect(nodes.filter((node, at) => node === nodes[at - 1]).length).toBeGreaterThan(nodes.length / 2)
})

test.each<[string, Filter, string]>([
  ['the delete at which it compacted', ([position], { oldest }) => position !== oldest, 'lost write'],
  ['deletes at one node', ([, value], { node }) => value !== null || node !== 'n2', 'skipped entry'],
  ['everything at one node', (_entry, { node }) => node !== 'n3', 'unseen tail'],
])('a store that leaves out %s is illegal', (_what, delivers, kind) => {
  expect(run(delivers).found).toMatchObject({ kind })
})
