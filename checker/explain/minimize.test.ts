import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import { pairs, type RecordedOperation } from '../base/history/pairs.ts'
import { check } from '../engines/check/check.ts'
import { bruteForce, plain, randomHistory } from '../engines/register/register-histories.fixture.ts'
import { anEvent, type Line, script } from '../formats/script.fixture.ts'
import { appendKv, casRegister, type KvModel, register, withInitial } from '../models/index.ts'
import { coreAround, minimize } from './minimize.ts'

const noise: Line[] = Array.from({ length: 30 }, (_, i) => [
  anEvent(2 * i, 9, 'invoke', 'write', 100 + i),
  anEvent(2 * i + 1, 9, 'ok', 'write', {}),
]).flat()

function core(model: KvModel, events: readonly HistoryEvent[]) {
  const { operations } = pairs(events)
  const { verdict, partitions } = check(model, operations)
  expect(verdict).toBe('illegal')
  const found = minimize(model, operations, partitions[0]?.stuck)
  expect(check(model, found.core).verdict).toBe('illegal')
  return { ...found, texts: found.core.map((each) => textOf(model, each)) }
}

function textOf(model: KvModel, { input, output }: RecordedOperation): string | undefined {
  return model.describeOperation?.(input, output)
}

const staleRead = [
  ...noise,
  anEvent(100, 1, 'invoke', 'write', 2),
  anEvent(101, 1, 'ok', 'write', {}),
  anEvent(102, 1, 'invoke', 'write', 3),
  anEvent(103, 1, 'ok', 'write', {}),
  anEvent(104, 2, 'invoke', 'read'),
  anEvent(105, 2, 'ok', 'read', { value: 2 }),
  anEvent(106, 2, 'invoke', 'read'),
  anEvent(107, 2, 'ok', 'read', { value: 3 }),
]

test('the core of a stale read consists of two writes and the read', () => {
  const { texts, confirmed, isMinimal } = core(register, script(staleRead))
  expect(texts).toEqual(['write 2', 'write 3', 'read -> 2'])
  expect({ confirmed, isMinimal }).toEqual({ confirmed: true, isMinimal: true })
})

function versioned(lines: readonly Line[]): HistoryEvent[] {
  let version = 0
  return script(lines).map((event) => {
    if (event.type !== 'ok') return event
    if (event.f === 'write') version++
    return { ...event, output: { ...(event.output as object), version } }
  })
}

test('with versions, the core consists of two answers that contradict each other', () => {
  const { texts, confirmed, isMinimal } = core(register, versioned(staleRead))
  expect(texts).toEqual(['write 3 (version 32)', 'read -> 2 (version 32)'])
  expect({ confirmed, isMinimal }).toEqual({ confirmed: true, isMinimal: true })
})

test('the core has no versions if only some answers have them and it is illegal without them', () => {
  const [first, second, ...rest] = versioned(staleRead)
  const events = [first!, { ...second!, output: {} }, ...rest]
  expect(core(register, events).texts).toEqual(['write 2', 'write 3', 'read -> 2'])
})

test('if only the number of changes is wrong, the core keeps the writes and loses the other operations', () => {
  const events = script([
    anEvent(1, 1, 'invoke', 'write', 1),
    anEvent(2, 1, 'ok', 'write', {}),
    anEvent(3, 3, 'invoke', 'read'),
    anEvent(4, 3, 'ok', 'read', { value: 1, version: 1 }),
    anEvent(5, 1, 'invoke', 'write', 2),
    anEvent(6, 2, 'invoke', 'write', 3),
    anEvent(7, 1, 'ok', 'write', { version: 2 }),
    anEvent(8, 2, 'ok', 'write', { version: 2 }),
    anEvent(9, 1, 'invoke', 'write', 4),
    anEvent(10, 1, 'ok', 'write', { version: 3 }),
  ])
  expect(core(register, events).texts).toEqual(['write 1', 'write 2 (version 2)', 'write 3 (version 2)'])
})

test('compare-and-sets that depend on each other are removed or kept together', () => {
  const events = script([
    ...noise,
    anEvent(100, 1, 'invoke', 'write', 1),
    anEvent(101, 1, 'ok', 'write', {}),
    anEvent(102, 1, 'invoke', 'cas', [1, 2]),
    anEvent(103, 1, 'ok', 'cas', { swapped: true }),
    anEvent(104, 2, 'invoke', 'cas', [1, 3]),
    anEvent(105, 2, 'ok', 'cas', { swapped: true }),
  ])
  expect(core(casRegister, events).texts).toEqual(['write 1', 'cas 1 to 2 -> done', 'cas 1 to 3 -> done'])
})

test('of a refused compare-and-set that does not say what it found, the core keeps the value that it expected', () => {
  const events = script([
    ...noise,
    anEvent(100, 1, 'invoke', 'write', 1),
    anEvent(101, 1, 'ok', 'write', {}),
    anEvent(102, 2, 'invoke', 'cas', [1, 2]),
    anEvent(103, 2, 'ok', 'cas', { swapped: false }),
  ])
  expect(core(casRegister, events).texts).toEqual(['write 1', 'cas 1 to 2 -> refused'])
})

test('appends that no read saw are removed', () => {
  const events = script([
    anEvent(1, 1, 'invoke', 'append', 'x'),
    anEvent(2, 1, 'info', 'append'),
    anEvent(3, 2, 'invoke', 'append', 'a;'),
    anEvent(4, 2, 'ok', 'append', {}),
    anEvent(5, 2, 'invoke', 'read'),
    anEvent(6, 2, 'ok', 'read', { value: 'a;a;' }),
  ])
  expect(core(appendKv, events).texts).toEqual(['append "a;"', 'read -> "a;a;"'])
})

test('minimizing a legal history is an error', () => {
  const { operations } = pairs(script(noise))
  expect(() => minimize(register, operations, undefined)).toThrow('not illegal')
})

test('with unique values, each core is small enough to be confirmed by brute force', () => {
  let found = 0
  for (let seed = 0; seed < caseCount(3000); seed++) {
    const shape = { ...plain, operations: 40, span: 90, longest: 12, swaps: 35, pending: 15, misses: 10 }
    const { model, operations } = randomHistory(shape, seed)
    const [partition] = check(model, operations).partitions
    if (partition?.verdict !== 'illegal') continue
    const { confirmed } = minimize(model, operations, partition.stuck, { core: partition.core })
    expect(confirmed, `seed ${seed}`).toBe(true)
    found++
  }
  expect(found).toBeGreaterThan(caseCount(300))
})

test('operations after the given ones do not belong to their core', () => {
  const events = script([
    anEvent(1, 1, 'invoke', 'write', 1),
    anEvent(2, 1, 'ok', 'write', {}),
    anEvent(3, 2, 'invoke', 'read'),
    anEvent(4, 2, 'ok', 'read', { value: null }),
    anEvent(5, 3, 'invoke', 'delete'),
    anEvent(6, 3, 'ok', 'delete', {}),
  ])
  const { operations } = pairs(events)
  const given = operations.slice(0, 2)
  expect(coreAround(casRegister, operations, given)?.core.map(({ id }) => id)).toEqual(given.map(({ id }) => id))
})

test('if a few operations have a confirmed core, the whole history is illegal', () => {
  let found = 0
  for (let seed = 0; seed < caseCount(6000); seed++) {
    const shape = { ...plain, repeated: seed % 2 === 0 ? 60 : 0 }
    const { model, operations } = randomHistory(shape, seed)
    const given = operations.filter((_, at) => ((seed * 2654435761) >>> (at + 8)) % 2 === 1)
    if (given.length === 0 || coreAround(model, operations, given) === undefined) continue
    found++
    expect(bruteForce(model, operations), `seed ${seed}`).toBe('illegal')
  }
  expect(found).toBeGreaterThan(caseCount(100))
})

test('a core that starts from any state is illegal for every initial value', () => {
  let found = 0
  for (let seed = 0; seed < caseCount(2400); seed++) {
    const { model, operations } = randomHistory({ ...plain, operations: 16, span: 40, repeated: 80, blind: 50 }, seed)
    const [partition] = check(model, operations).partitions
    if (partition?.verdict !== 'illegal') continue
    const { core, start } = minimize(model, operations, partition.stuck)
    if (start === 'given') continue
    found++
    const seen = core.flatMap(({ input, output }) => [
      output?.value,
      output?.found,
      input.f === 'cas' ? input.value[0] : null,
    ])
    for (const value of ['none of them', ...seen.filter((each) => each !== undefined)]) {
      expect(bruteForce(withInitial(model, value), core), `seed ${seed} from ${value}`).toBe('illegal')
    }
  }
  expect(found).toBeGreaterThan(caseCount(15))
})

test('a long history whose values repeat has a confirmed core near its stale read', () => {
  const operations = Array.from({ length: 3000 }, (_, id) => {
    const isRead = id === 2500
    const input = isRead ? ({ f: 'read' } as const) : ({ f: 'write', value: id % 3 } as const)
    return { id, process: 0, input, output: isRead ? { value: 2 } : {}, call: 2 * id, return: 2 * id + 1 }
  })
  const { core, confirmed, start } = minimize(register, operations, undefined)
  expect([core.map(({ id }) => id), confirmed, start]).toEqual([[2499, 2500], true, 'any'])
})
