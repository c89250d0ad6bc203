import { models } from 'porcupine-ts/models'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../cluster/base/random.ts'
import { UsageError } from '../cluster/base/usage.ts'
import type { Output, Request } from '../cluster/interfaces/operation.ts'
import { Scheduler } from '../cluster/runtimes/sim/scheduler.ts'
import { History } from './clients/history.ts'
import { interpret } from './clients/interpreter.ts'
import { workloadOptions } from './definition/options.ts'
import type { Workload } from './definition/workload.ts'
import { type Answer, type Call, limited, ScriptedSystem } from './fixtures/scripted-system.ts'
import type { DrawnOp } from './generators/generator.ts'
import { kvWorkloads, misspellingNotes, workloadNamed, workloads } from './index.ts'

const registry: readonly [string, Workload][] = Object.entries(kvWorkloads)

/** The first ops of a client, as fast as it can. */
function ops(name: keyof typeof workloads, given: Record<string, unknown>, count: number, client = 0): DrawnOp[] {
  let generator = workloads[name].generator(
    workloadOptions(workloadNamed(name), { rate: 0, ...given }),
    seededRandom('seed'),
  )
  return Array.from({ length: count }, (_, index) => {
    const next = generator.next({ timeUs: 0, client, count: index })
    if (next.type !== 'op') throw new Error(`op ${index} is ${next.type}`)
    generator = next.next
    return next.op
  })
}

const tally = (items: readonly string[]) =>
  Object.fromEntries([...Map.groupBy(items, (item) => item)].map(([item, all]) => [item, all.length]))

describe('every workload for key-value stores', () => {
  test.each(registry)('%s names a model that exists', (_name, workload) => {
    expect(Object.keys(models)).toContain(workload.modelName)
  })

  test.each(registry)('%s never writes a value twice', (name) => {
    const values = [0, 1, 2, 999, 1000, 1001, 2000, 9999].flatMap((client) =>
      ops(name as keyof typeof workloads, {}, 300, client).flatMap(({ request }) =>
        request.f === 'write' || request.f === 'append'
          ? [request.value]
          : Array.isArray(request.value)
            ? [request.value[1]]
            : [],
      ),
    )
    expect(values.length).toBeGreaterThan(500)
    expect(new Set(values).size).toBe(values.length)
  })

  test.each(registry)('%s replaces keys after their number of ops', (name) => {
    const keys = ops(name as keyof typeof workloads, { keys: 3, opsPerKey: 10 }, 3000).map(({ request }) => request.key)
    const counts = Object.values(tally(keys))
    expect(counts.length).toBeGreaterThan(95)
    expect(Math.max(...counts)).toBeLessThan(30)
    for (let at = 0; at + 10 < keys.length; at++) expect(new Set(keys.slice(at, at + 10)).size).toBeLessThanOrEqual(5)
  })

  test.each(registry)('%s runs against a store, and reads every key twice at the end', (_name, workload) => {
    const clock = new Scheduler()
    const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, answer: sometimesDown() })
    const history = new History({ clock, startUs: 0, clients: 3 })
    const options = { system, clock, clients: 3, opTimeoutMs: 100, history, leaders: system.leaders }
    const drawn = workloadOptions(workloadNamed(workload === workloads.append ? 'append' : 'register'))
    const phases: string[] = []
    interpret({
      ...options,
      random: seededRandom('main'),
      generator: limited(workload.generator(drawn, seededRandom('ops')), ({ timeUs }) => timeUs >= 2_000_000),
      done: () => void phases.push('main'),
    })
    clock.runUntil(3_000_000)
    expect(phases).toEqual(['main'])
    const main = history.events.length
    expect(history.counts().ok).toBeGreaterThan(60)
    const final = workload.final?.(drawn, seededRandom('final'), history.events, 3)
    if (final === undefined) throw new Error('no final ops')
    interpret({ ...options, random: seededRandom('f'), generator: final, done: () => void phases.push('final') })
    clock.runUntil(20_000_000)
    expect(phases).toEqual(['main', 'final'])
    const touched = new Set(history.events.slice(0, main).map(({ key }) => key))
    const reads = history.events.slice(main).filter(({ type }) => type === 'ok')
    expect(new Set(reads.map(({ f }) => f))).toEqual(new Set(['read']))
    expect(tally(reads.map(({ key }) => key ?? ''))).toEqual(Object.fromEntries([...touched].map((key) => [key, 2])))
  })
})

/** Answers `ok`, except that every seventh call times out and every eleventh is refused. */
function sometimesDown() {
  return ({ number, request }: Call): Answer => {
    if (number % 7 === 6) return 'silent'
    if (number % 11 === 10) return { type: 'fail', error: 'connection refused', contact: 'not-sent' }
    return { type: 'ok', output: request.f === 'read' ? { value: null } : {} }
  }
}

describe('register', () => {
  test('draws its ops by their weights', () => {
    const given = { reads: 50, writes: 30, cas: 20, deletes: 0 }
    const {
      read = 0,
      write = 0,
      cas = 0,
      delete: deleted = 0,
    } = tally(ops('register', given, 2000).map(({ request }) => request.f))
    expect(deleted).toBe(0)
    expect(Math.abs(read - 1000)).toBeLessThan(100)
    expect(Math.abs(write - 600)).toBeLessThan(100)
    expect(Math.abs(cas - 400)).toBeLessThan(100)
  })

  test('sends a share of its reads to the previous leader and to any node', () => {
    const reads = ops('register', { previousReads: 0.5, anyReads: 0.25 }, 4000).filter(
      ({ request }) => request.f === 'read',
    )
    const { previous = 0, any = 0 } = tally(reads.map(({ destination }) => destination.at))
    expect(previous / reads.length).toBeCloseTo(0.5, 1)
    expect(any / reads.length).toBeCloseTo(0.25, 1)
  })

  test('in classic mode, writes and compare-and-sets use the values 0 to 4', () => {
    const values = ops('register', { classic: true }, 500).flatMap(({ request }) =>
      request.f === 'write' ? [request.value] : request.f === 'cas' ? request.value : [],
    )
    expect(new Set(values)).toEqual(new Set([0, 1, 2, 3, 4]))
  })
})

describe('a compare-and-set expects the value that its client last saw, after', () => {
  const read = { f: 'read', key: 'k0' }
  test.each<[string, Request, Output, unknown]>([
    ['a read', read, { value: 5 }, 5],
    ['a read of an absent key', read, { value: null }, null],
    ['a write', { f: 'write', key: 'k0', value: 6 }, { version: 1 }, 6],
    ['a delete', { f: 'delete', key: 'k0' }, {}, null],
    ['a cas that swapped', { f: 'cas', key: 'k0', value: [null, 7] }, { swapped: true }, 7],
    ['a cas that found another value', { f: 'cas', key: 'k0', value: [1, 7] }, { swapped: false, found: 8 }, 8],
    ['a cas that did not say what it found', { f: 'cas', key: 'k0', value: [1, 7] }, { swapped: false }, null],
    ['a write to another key', { f: 'write', key: 'k1', value: 6 }, {}, null],
  ])('%s', (_title, request, output, expected) => {
    const options = workloadOptions(workloads.register, { rate: 0, keys: 1, reads: 0, writes: 0, deletes: 0 })
    const event = { ...request, index: 1, timeUs: 0, process: 0, client: 0, type: 'ok', output } as const
    const generator = workloads.register.generator(options, seededRandom('seed')).update(event)
    const drawnFor = (client: number) => generator.next({ timeUs: 0, client, count: 0 })
    expect(drawnFor(0)).toMatchObject({ op: { request: { f: 'cas', key: 'k0', value: [expected, 1] } } })
    expect(drawnFor(1)).toMatchObject({ op: { request: { value: [null, 2] } } })
  })
})

test('an unknown operation is pointed out only if the workload lacks one', () => {
  expect(misspellingNotes(workloads.register, ['read', 'put', 'cas', 'delete'])).toEqual([
    'register runs without write, which the system lacks. Is its put misspelled?',
  ])
  expect(misspellingNotes(workloads.register, ['read', 'write', 'append'])).toEqual([])
  expect(misspellingNotes(workloads.register, ['read', 'write', 'put', 'watch'])).toEqual([])
  expect(misspellingNotes(workloads.append, ['read', 'append', 'transfer'])).toEqual([])
})

describe('options', () => {
  test('get their defaults, and text is converted to the type of the option', () => {
    const options = workloadOptions(workloadNamed('register'), { keys: '7', classic: 'true', anyReads: 0 })
    expect(options).toMatchObject({ keys: 7, classic: true, anyReads: 0, opsPerKey: 15 })
    expect([...Object.keys(options), 'payloads']).toEqual(Object.keys(workloads.register.options))
  })

  test.each([
    ['regster', {}, /given workload 'regster'; expected one of register, append/],
    ['toString', {}, /given workload 'toString'/],
    ['register', { key: 3 }, /given option 'key' of workload 'register'; expected one of rate, keys/],
    ['register', { keys: 'many' }, /given keys=many .*expected a whole number from 1 to 1000\. Try: --with keys=4/],
    ['register', { keys: 1.5 }, /a whole number from 1/],
    ['register', { keys: '' }, /a whole number from 1/],
    ['register', { rate: -1 }, /expected a number from 0 to/],
    ['register', { rate: Number.POSITIVE_INFINITY }, /expected a number from 0 to/],
    ['register', { anyReads: 1.1 }, /expected a number from 0 to 1/],
    ['register', { classic: 1 }, /expected true or false/],
    ['append', { reads: 0, appends: 0 }, /expected options that allow at least one op/],
  ])('%s %j is refused', (name, given, message) => {
    expect(() => workloadOptions(workloadNamed(name), given)).toThrow(UsageError)
    expect(() => workloadOptions(workloadNamed(name), given)).toThrow(message)
  })
})
