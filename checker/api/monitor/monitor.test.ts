import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { HistoryEvent } from '../../base/history/history.ts'
import type { KvInput, KvOutput, KvState } from '../../base/history/kv-operations.ts'
import { isPending } from '../../base/operation.ts'
import { check } from '../../engines/check/check.ts'
import * as plainHistories from '../../engines/register/register-histories.fixture.ts'
import { type HistoryShape, type KvOperation, randomHistory } from '../../engines/register/versions.suite.ts'
import { readHistory } from '../../formats/index.ts'
import { appendKv, casRegister, type KvModel, modelNamed } from '../../models/index.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { HistoryMonitor, kvReductions } from './history-monitor.ts'
import type { OperationEvent } from './key-monitor.ts'
import { Monitor, type MonitorOptions } from './monitor.ts'

type KvEvent = OperationEvent<KvInput, KvOutput>

/** A history as the monitor gets it. */
interface Stream {
  readonly model: KvModel
  readonly events: readonly KvEvent[]
}

/** The events of these operations. Some pending operations get lost at some time, some fail, and others stay open. */
function streamOf(model: KvModel, operations: readonly KvOperation[], seed: number): Stream {
  const below = chances(seed)
  const events = operations.flatMap((operation): KvEvent[] => {
    const { id, process, input, output, call, return: end } = operation
    const called: KvEvent = { kind: 'call', id, process, input, time: call }
    if (!isPending(operation)) return [called, { kind: 'return', id, output, time: end }]
    const time = call + below(6)
    const fate = below(12)
    if (fate < 8) return [called, { kind: 'lost', id, time }]
    return fate < 9 ? [called, { kind: 'fail', id, time }] : [called]
  })
  return { model, events: events.sort((a, b) => a.time - b.time) }
}

/** Puts calls first at equal times, since operations that touch are concurrent. The stream may have another order. */
function inTime({ model, events }: Stream): Stream {
  return { model, events: events.toSorted((a, b) => a.time - b.time || rank(a) - rank(b)) }
}

const rank = ({ kind }: KvEvent) => (kind === 'call' ? 0 : 1)

/** The operations after the first `count` events. */
function prefix(events: readonly KvEvent[], count: number): KvOperation[] {
  const found = new Map<number, KvOperation>()
  for (const event of events.slice(0, count)) {
    const { kind, id } = event
    const known = found.get(id)
    if (kind === 'call') {
      const { process, input, time } = event
      found.set(id, { id, process, input, output: undefined, call: time, return: Infinity })
    } else if (kind === 'fail') found.delete(id)
    else if (kind === 'return') found.set(id, { ...known!, output: event.output, return: event.time })
  }
  return [...found.values()]
}

function watch({ model, events }: Stream, options: MonitorOptions<KvState, KvInput, KvOutput>) {
  const monitor = new Monitor(model, options)
  for (const event of events) if (monitor.observe(event) !== undefined) break
  return monitor.end()
}

/** Compares a monitor with `check`, and returns the verdict. */
function compare(history: Stream, options: MonitorOptions<KvState, KvInput, KvOutput>, name: string) {
  const { model, events } = inTime(history)
  const report = watch(history, options)
  const whole = check(model, prefix(events, events.length)).verdict
  expect([name, report.verdict]).toEqual([name, whole])
  const { alarm } = report
  if (alarm === undefined) return whole
  const at = events.findIndex(({ kind, id }) => kind !== 'call' && id === alarm.operation.id)
  const verdictAt = (count: number) => check(model, prefix(events, count)).verdict
  expect([name, alarm.isExact, verdictAt(at), verdictAt(at + 1)]).toEqual([name, true, 'valid', 'illegal'])
  const { init } = alarm
  expect(check({ ...model, init: () => init }, alarm.operations).verdict).toBe('illegal')
  return whole
}

/** Every fifth history is checked without reductions. */
function optionsFor(model: KvModel, seed: number) {
  return { interval: seed % 4, reductions: seed % 5 === 0 ? [] : kvReductions(model) }
}

const withVersions: readonly [string, Pick<HistoryShape, 'model' | 'values' | 'pending' | 'informed'>][] = [
  ['versions', { model: casRegister, values: 0, pending: 12, informed: 70 }],
  ['versions, repeated values and deletes', { model: casRegister, values: 3, pending: 30, informed: 60 }],
  ['versions, mostly pending', { model: casRegister, values: 2, pending: 50, informed: 80 }],
  ['versions, appends', { model: appendKv, values: 2, pending: 25, informed: 50 }],
  ['versions, appends of unique text', { model: appendKv, values: 0, pending: 25, informed: 50 }],
]

describe('a monitor returns the verdict of `check`, and its alarm names the event that made the history illegal', () => {
  test.each(withVersions)('%s', (name, some) => {
    const shape = { most: 14, span: 22, hasVersions: true, effective: 75, damaged: 45, ...some }
    const counts = { valid: 0, illegal: 0, unknown: 0 }
    for (let seed = 1; seed <= caseCount(800); seed++) {
      const history = streamOf(shape.model, randomHistory(shape, seed), seed)
      counts[compare(history, optionsFor(shape.model, seed), `${name} ${seed}`)]++
    }
    expect(counts.illegal).toBeGreaterThan(caseCount(50))
  })

  const plain = plainHistories.plain
  test.each<[string, Partial<plainHistories.Shape>]>([
    ['unique values', {}],
    ['unique values, deletes', { deletes: 10 }],
    ['unique values, mostly pending', { pending: 45, swaps: 40 }],
    ['some values repeated', { repeated: 15 }],
    ['refusals without the value found', { blind: 40, misses: 40, pending: 10 }],
  ])('without versions: %s', (name, some) => {
    const shape = { ...plain, operations: 14, span: 26, pending: 12, damaged: 40, ...some }
    const counts = { valid: 0, illegal: 0, unknown: 0 }
    for (let seed = 1; seed <= caseCount(800); seed++) {
      const { model, operations } = plainHistories.randomHistory(shape, seed)
      counts[compare(streamOf(model, operations, seed), optionsFor(model, seed), `${name} ${seed}`)]++
    }
    expect(counts.illegal).toBeGreaterThan(caseCount(50))
  })
})

describe('a monitor', () => {
  const call = (id: number, time: number, input: KvInput = { f: 'write', value: 1 }): KvEvent => ({
    kind: 'call',
    id,
    process: id,
    input,
    time,
  })

  test('reports a violation within its interval, if `advance` is called', () => {
    const monitor = new Monitor(casRegister, { interval: 100 })
    monitor.observe(call(0, 0, { f: 'read' }))
    expect(monitor.observe({ kind: 'return', id: 0, output: { value: 7 }, time: 50 })).toBeUndefined()
    expect(monitor.advance(99)).toBeUndefined()
    expect(monitor.advance(150)).toMatchObject({ time: 50, operation: { id: 0 } })
  })

  test('waits for calls at the same time before it checks a return', () => {
    const monitor = new Monitor(casRegister, { interval: 0 })
    monitor.observe(call(0, 0, { f: 'read' }))
    monitor.observe({ kind: 'return', id: 0, output: { value: 1 }, time: 50 })
    expect(monitor.advance(50)).toBeUndefined()
    monitor.observe(call(1, 50))
    expect(monitor.advance(60)).toBeUndefined()
    expect(monitor.end().verdict).toBe('valid')
  })

  test('ignores a write from the moment when it is known to have failed', () => {
    const monitor = new Monitor(casRegister, { interval: 0 })
    monitor.observe(call(0, 0))
    monitor.observe(call(1, 1, { f: 'read' }))
    monitor.observe({ kind: 'return', id: 1, output: { value: 1 }, time: 2 })
    expect(monitor.advance(3)).toBeUndefined()
    monitor.observe({ kind: 'fail', id: 0, time: 4 })
    expect(monitor.advance(5)).toMatchObject({ time: 4, operation: { id: 0 }, isExact: true })
  })

  test('checks each key separately, and reports how many of its operations were verified', () => {
    const monitor = new Monitor(casRegister, { interval: 0 })
    const ask = (id: number, time: number, key: string, input: KvInput, output: KvOutput) => {
      monitor.observe(call(id, time, { ...input, key }))
      monitor.observe({ kind: 'return', id, output, time: time + 1 })
    }
    ask(0, 0, 'a', { f: 'write', value: 1 }, { version: 1 })
    ask(1, 2, 'b', { f: 'read' }, { value: null, version: 0 })
    ask(2, 4, 'a', { f: 'read' }, { value: 1, version: 1 })
    expect(monitor.end()).toEqual({
      verdict: 'valid',
      explored: 0,
      keys: [
        { key: 'a', verdict: 'valid', returned: 2, verified: 2 },
        { key: 'b', verdict: 'valid', returned: 1, verified: 1 },
      ],
    })
  })

  test('returns unknown if its budget is too small, unless the larger budget of the final check is enough', () => {
    const shape = {
      ...plainHistories.plain,
      operations: 80,
      span: 30,
      longest: 20,
      repeated: 80,
      blind: 60,
      misses: 60,
    }
    const counts = { valid: 0, illegal: 0, unknown: 0 }
    for (let seed = 1; seed <= caseCount(120); seed++) {
      const { model, operations } = plainHistories.randomHistory(shape, seed)
      const history = streamOf(model, operations, seed)
      const report = watch(history, { interval: 0, maxConfigurations: 2, maxConfigurationsAtEnd: 2 })
      const whole = check(model, prefix(history.events, history.events.length)).verdict
      counts[report.verdict]++
      if (report.verdict !== 'unknown') expect([seed, report.verdict]).toEqual([seed, whole])
      expect([seed, watch(history, { interval: 0, maxConfigurations: 2 }).verdict]).toEqual([seed, whole])
    }
    expect(counts.unknown).toBeGreaterThan(caseCount(5))
  })

  test('gives up a key that needs too much memory, but no other key', () => {
    const monitor = new Monitor(casRegister, { interval: 0, maxKept: 5 })
    for (let id = 0; id < 10; id++) {
      monitor.observe(call(id, 2 * id, { f: 'write', key: id === 0 ? 'a' : 'b', value: id }))
      monitor.observe({ kind: 'return', id, output: {}, time: 2 * id + 1 })
    }
    expect(monitor.kept.operations).toBe(1)
    expect(monitor.end()).toMatchObject({
      verdict: 'unknown',
      keys: [
        { key: 'a', verdict: 'valid' },
        { key: 'b', verdict: 'unknown', returned: 9, verified: 5, reason: expect.stringContaining('more than 5') },
      ],
    })
  })

  test.each<[string, readonly KvEvent[], RegExp]>([
    ['time that goes back', [call(0, 5), call(1, 4)], /time went back from 5 to 4/],
    ['an operation that is called twice', [call(0, 5), call(0, 6)], /operation 0 is called again/],
    ['one that ends without a call', [{ kind: 'fail', id: 3, time: 1 }], /operation 3 ends, but was not called/],
  ])('refuses %s', (_title, events, message) => {
    const monitor = new Monitor(casRegister)
    expect(() => events.map((event) => monitor.observe(event))).toThrow(message)
  })
})

const fixtures = join(import.meta.dirname, '../../tests/fixtures')

describe('with a check after each event, a recorded history gets the same verdict as by `check`', () => {
  test.each(readdirSync(fixtures).filter((name) => name.endsWith('.jsonl')))('%s', (name) => {
    const { events, model } = readHistory(readFileSync(join(fixtures, name), 'utf8'))
    const monitor = new HistoryMonitor(modelNamed(model), { interval: 0 })
    for (const event of events) monitor.observe(event)
    expect(monitor.end().verdict).toBe(name.split('-')[0])
  })
})

describe('events that contradict each other are an error', () => {
  const event = (index: number, process: number, type: HistoryEvent['type'], f = 'read'): HistoryEvent => ({
    index,
    timeUs: index,
    process,
    type,
    f,
  })

  test.each<[string, readonly HistoryEvent[], RegExp]>([
    [
      'two open operations',
      [event(0, 1, 'invoke'), event(1, 1, 'invoke')],
      /event 1: process 1 begins an operation while that of event 0/,
    ],
    ['an end without a begin', [event(0, 1, 'ok')], /event 0: process 1 completes an operation that it did not begin/],
    [
      'another function',
      [event(0, 1, 'invoke'), event(1, 1, 'ok', 'write')],
      /event 1: the completion is a write, but the invocation a read/,
    ],
    ['an unknown function', [event(0, 1, 'invoke', 'jump')], /event 0: a key-value store has no function "jump"/],
  ])('%s', (_title, events, message) => {
    const monitor = new HistoryMonitor(casRegister)
    expect(() => events.map((each) => monitor.observe(each))).toThrow(message)
  })
})

test.for([0, 1])('a model may be an instance of a class, with %i reductions', (length) => {
  class Constant {
    init(): number {
      return 0
    }
    step(state: number, _input: string, output: number | undefined): readonly number[] {
      return output === undefined || output === state ? [state] : []
    }
  }
  const reductions = Array.from({ length }, () => () => undefined)
  const monitor = new Monitor<number, string, number>(new Constant(), { reductions })
  monitor.observe({ kind: 'call', id: 0, process: 0, input: 'get', time: 0 })
  monitor.observe({ kind: 'return', id: 0, output: 3, time: 1 })
  expect(monitor.end().verdict).toBe('illegal')
})
