/** @module-tag slow */

import * as v from 'valibot'
import { describe, expect, expectTypeOf, onTestFinished, test } from 'vitest'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { defineSystem, defineWorkload, type SystemDefinition, type WorkloadDefinition } from '../../../index.ts'
import { basicFaults as faults } from '../../../nemesis/registry.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { timeLimitsMs } from '../../../workloads/definition/guard.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import { readWorkload } from '../../../workloads/definition/read-workload.ts'
import { type Answer, type Call, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { Session } from './session.ts'

const tickets = defineWorkload({
  name: 'tickets',
  operations: { take: { takes: v.number(), returns: v.number() }, peek: { returns: v.number(), readOnly: true } },
  options: { most: { summary: 'most tickets at a time', default: 3 } },
  *client({ key, options, random, send }) {
    const taken = yield* send.take(key(), random.between(1, options.most))
    if (taken.type === 'ok') expectTypeOf(taken.result).toEqualTypeOf<number>()
    yield* send.peek(taken.key)
  },
  finalRead: 'peek',
  model: {
    init: () => ({ next: 0 }),
    step(state, request) {
      if (request.f === 'take') state.next += request.value
      return { state, result: state.next }
    },
  },
})

/** A correct server. Every tenth response is lost, and every second one of these requests takes effect. */
function server(instead?: (call: Call, counts: Map<string, number>) => Answer | undefined) {
  const counts = new Map<string, number>()
  return (call: Call): Answer => {
    const { key, value = 0 } = call.request
    const other = instead?.(call, counts)
    if (other !== undefined || call.number % 20 === 9) return other ?? 'silent'
    counts.set(key, (counts.get(key) ?? 0) + Number(value))
    return call.number % 20 === 19 ? 'silent' : { type: 'ok', output: { value: counts.get(key) ?? 0 } }
  }
}

function run(changes: Partial<WorkloadDefinition> = {}, answer = server()) {
  const workload = readWorkload({ ...tickets, ...changes }, 'tickets.ts')
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2'], scheduler: clock, answer })
  const drawn = planOf({ seed: '1', faults: [], durationMs: 3000, clients: 3, opTimeoutMs: 100 })
  const plan = { ...drawn, workload: { name: workload.name, options: workloadOptions(workload) } }
  let result: SessionResult | undefined
  new Session({
    plan,
    system,
    clock,
    parts: { workload, faults },
    kind: { isBlackBox: true, operations: ['take', 'peek'] },
    onHistory: () => undefined,
    onSystem: () => undefined,
    onPhase: () => undefined,
    done: (ended) => (result = ended),
  }).start()
  while (result === undefined && clock.step());
  return { ...outcomeJson(judge(plan, workload, result!)), history: result!.history, calls: system.calls }
}

test('a correct system is valid although responses are lost, and gets no request that is not recorded', () => {
  const { calls, counts, history, outcome } = run()
  expect([outcome, counts.info > 5]).toEqual(['valid', true])
  expect(calls.length).toBe(history.filter(({ type }) => type === 'invoke').length)
})

test('a system that forgets is illegal, and the sentence says what the model returns', () => {
  const { anomaly, outcome } = run(
    {},
    server(({ number }, counts) => void (number === 40 && counts.clear())),
  )
  expect(outcome).toBe('illegal')
  expect(anomaly?.sentence).toMatch(/^n\d returned \d+ to c\d for \w+ .*\. No order .* the model returns \d+\.$/)
  expect(anomaly?.core.length).toBeGreaterThan(1)
})

test('the final reads find what was lost after the main phase', () => {
  const forgets = server(({ timeUs }, counts) => void (timeUs > 3_900_000 && counts.clear()))
  expect(run({}, forgets).anomaly?.class).toBe('wrong result of peek')
})

test('the clients continue until the system has recovered, and a system that does not is stuck', {
  tags: ['slow'],
}, () => {
  const down = (untilUs: number) =>
    server(({ timeUs }) => (timeUs > 2_900_000 && timeUs < untilUs ? 'silent' : undefined))
  const { outcome, recovery } = run({}, down(6_000_000))
  expect([outcome, Math.round((recovery?.servedMs ?? 0) / 1000)]).toEqual(['valid', 3])
  expect(run({}, down(Infinity)).outcome).toBe('stuck')
})

test('an operation that never succeeds makes the run vacuous', () => {
  const refuses = server(({ request }) =>
    request.f === 'take' ? { type: 'fail', error: 'no such route', contact: 'responded' } : undefined,
  )
  const { cause, outcome } = run({}, refuses)
  expect([outcome, cause]).toEqual(['vacuous', expect.stringMatching(/^take never succeeded .* no such route$/)])
})

test('a script that sleeps sends its next op after that time', () => {
  const { history } = run({
    *client({ send, sleep }) {
      yield* send.take!('k', 1)
      yield* sleep(700)
    },
  })
  const times = history
    .filter(({ client, f, type }) => client === 0 && f === 'take' && type === 'invoke')
    .map(({ timeUs }) => timeUs)
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(700_000)
  expect(times[1]! - times[0]!).toBeLessThan(900_000)
})

test('a script cannot change a value that it has sent', () => {
  const { history } = run(
    {
      *client({ send }) {
        const list = [1]
        yield* send.take!('k', list)
        list.push(2)
      },
      model: undefined as never,
      check: () => undefined,
    },
    () => ({ type: 'ok', output: { value: 0 } }),
  )
  expect(history[0]?.value).toEqual([1])
})

describe('the run ends as harness, with its history, if', () => {
  const fails = (): never => {
    throw new RangeError('oops')
  }
  const hangs = (): never => {
    for (;;);
  }
  const afterOneOp = (
    then: (context: Parameters<NonNullable<WorkloadDefinition['client']>>[0]) => unknown,
  ): Partial<WorkloadDefinition> => ({
    *client(context) {
      yield* context.send.take!('k', 1)
      const more = then(context)
      if (more !== undefined) yield* more as never[]
    },
  })
  test.each<[string, Partial<WorkloadDefinition>, RegExp]>([
    [
      'the client throws',
      afterOneOp(fails),
      /client of the workload tickets.ts threw RangeError: oops \(.*own-workload.test.ts:\d+\)/,
    ],
    ['the client hangs', afterOneOp(hangs), /client of the workload tickets.ts did not return within/],
    [
      'the client forgets yield*',
      afterOneOp(({ send }) => void send.peek!('k')),
      /send.peek\(…\) does nothing without `yield\*`/,
    ],
    [
      'a value is not JSON',
      afterOneOp(({ send }) => send.take!('k', Number.NaN)),
      /sent take, but its value is not JSON/,
    ],
    ['a key is missing', afterOneOp(({ send }) => send.take!(undefined as never)), /its key is undefined/],
    [
      'the clients sleep through the recovery',
      afterOneOp(({ sleep }) => sleep(1e9)),
      /sent no operation after the faults/,
    ],
    ['a named model throws', { model: { name: 'cas-register', adapt: fails } }, /threw RangeError: oops/],
    ['the final ops throw', { final: fails }, /threw RangeError: oops/],
    ['the check throws', { check: fails }, /check of the workload tickets.ts threw RangeError: oops/],
    ['the check hangs', { model: undefined as never, check: hangs }, /check of the workload tickets.ts did not return/],
    ['the check returns true', { check: () => true as never }, /returned true; expected \{ kind, text, operations \}/],
    ['the check is asynchronous', { check: (async () => undefined) as never }, /returned a promise/],
    ['the model throws', { model: { init: () => 0, step: fails } }, /threw RangeError: oops/],
    [
      'the model returns no result',
      { model: { init: () => 0, step: (state) => ({ state }) } },
      /expected \{ state, result \}/,
    ],
  ])('%s', { tags: ['slow'] }, (title, changes, message) => {
    const usual = { ...timeLimitsMs }
    onTestFinished(() => void Object.assign(timeLimitsMs, usual))
    if (title.endsWith('hangs')) timeLimitsMs[title.includes('client') ? 'client' : 'check'] = 500
    const { cause, history, outcome } = run(changes)
    expect([outcome, cause, history.length > 0]).toEqual(['harness', expect.stringMatching(message), true])
  })
})

test.each<[object, string]>([
  [{ name: 'a b' }, 'name is "a b"; expected a name'],
  [{ operations: { take: { returns: 'number' } } }, 'operations.take.returns is "number"; expected a schema'],
  [{ operations: { peek: { readonly: true } } }, "did you mean 'readOnly'"],
  [{ chek: () => undefined }, "did you mean 'check'"],
  [{ model: undefined }, 'it checks nothing'],
  [{ model: { init: () => 0 } }, 'model.step is'],
  [{ generator: undefined }, 'it sends no operations'],
  [{ finalRead: 'read' }, 'finalRead is "read"; expected one of take, peek'],
])('a workload with %j is refused', (changes, message) => {
  expect(() => readWorkload({ ...tickets, ...changes }, 'tickets.ts')).toThrow(message)
})

test('the operations of a definition get their types from its workloads', () => {
  const start = { ports: {}, start: () => [], connect: () => new Map<string, number>() }
  const system = defineSystem({
    ...start,
    workloads: [tickets],
    operations: { take: (map, key, count) => (map.get(key) ?? 0) + count, peek: async (map, key) => map.get(key) ?? 0 },
  })
  // @ts-expect-error: `peek` must return a number.
  defineSystem({ ...start, workloads: [tickets], operations: { take: () => 1, peek: () => 'one' } })
  defineSystem({ ...start, operations: { read: (map, key) => map.get(key), other: (map, key) => map.has(key) } })
  const { operations } = defineSystem({
    ...system,
    operations: {
      ...system.operations,
      take: (_map, _key, count) => {
        expectTypeOf(count).toEqualTypeOf<number>()
        return count
      },
    },
  })
  const untyped: SystemDefinition<Map<string, number>> = system
  defineSystem({ ...untyped, operations: { ...untyped.operations, other: (map, key) => map.has(key) } })
  defineSystem({ ...system, operations: { ...system.operations, other: (map, key) => map.has(key) } })
  // @ts-expect-error: also in a definition that extends another one.
  defineSystem({ ...system, operations: { ...system.operations, peek: () => 'one' } })
  expect(Object.keys(operations)).toEqual(['take', 'peek'])
})
