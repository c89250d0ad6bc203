import { describe, expect, test } from 'vitest'
import { diagnose } from '../api/diagnose.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { isPending } from '../base/operation.ts'
import { check, replay } from '../engines/check/check.ts'
import { type Chance, chances } from '../tests/chances.fixture.ts'
import { bugs, simulatedStore, tagKinds } from './conditional.fixture.ts'
import { conditionalKv } from './conditional-kv.ts'
import { decideConditional } from './conditional-search.ts'
import type { ConditionalInput, ConditionalOutput, ConditionalOperation as Op, Tag } from './conditional-step.ts'

const randomOf = (chance: Chance) => () => chance(1 << 30) / (1 << 30)
const limits = { budget: 1_000_000, attempt: 0, isOver: () => false }

function explained(operations: readonly Op[]) {
  const [partition] = check(conditionalKv, operations).partitions
  if (partition?.verdict !== 'illegal') return undefined
  const explain = (core: readonly Op[], _: unknown, at: (time: number) => string) => {
    const found = conditionalKv.explain?.(core, at, { operations, failed: () => [] })
    return typeof found === 'string' ? { text: found } : found
  }
  return diagnose({ name: 'conditional-kv', model: conditionalKv, operations, explain }, partition)
}

/** One operation after the other. An operation without an output timed out. */
function sequence(...steps: readonly (readonly [ConditionalInput, ConditionalOutput?])[]): readonly Op[] {
  return steps.map(([input, output], id) => {
    const end = output === undefined ? Number.POSITIVE_INFINITY : 2 * id + 1
    return { id, process: id, input: { key: 'k', ...input }, output, call: 2 * id, return: end }
  })
}

const put = (value: string, condition = {}): ConditionalInput => ({ f: 'write', value, ...condition })
const [read, remove] = [{ f: 'read' }, { f: 'delete' }] as const

test.each([
  [
    'lost update: c1 wrote "b" to k if version 1 and got version 2 at 3000 ns. c2 wrote "c" to k if version 1 and got version 3 at 5000 ns. Both replaced version 1, and both were acknowledged.',
    sequence([put('a'), { tag: 1 }], [put('b', { ifMatch: 1 }), { tag: 2 }], [put('c', { ifMatch: 1 }), { tag: 3 }]),
  ],
  [
    'double delete: c1 deleted k and found a value at 3000 ns. c2 deleted k and found a value at 5000 ns. Both removed one value',
    sequence([put('a'), {}], [remove, { existed: true }], [remove, { existed: true }]),
  ],
  ['double create', sequence([put('a', { ifExists: false }), {}], [put('b', { ifExists: false }), {}])],
  [
    'stale read: c0 wrote "a" to k at 1000 ns. c1 tried to delete k and found nothing',
    sequence([put('a'), {}], [remove, { existed: false }]),
  ],
  ['false conflict', sequence([put('a'), { tag: 'x' }], [put('b', { ifMatch: 'x' }), { applied: false }])],
  ['ignored condition', sequence([put('a'), { tag: 'x' }], [put('b'), { tag: 'y' }], [put('c', { ifMatch: 'x' }), {}])],
  ['reused tag', sequence([put('a'), { tag: 'x' }], [put('b'), { tag: 'x' }])],
  ['decreasing version', sequence([put('a'), { tag: 5 }], [put('b'), { tag: 4 }])],
  ['phantom', sequence([put('a'), { tag: 'x' }], [read, { value: 'z' }])],
  [
    'lost update',
    sequence([put('a'), { tag: 'x' }], [put('b', { ifMatch: 'x' }), {}], [put('z')], [put('c', { ifMatch: 'x' }), {}]),
  ],
])('a violation is explained as %s', (text, history) => {
  const found = explained(history)
  expect(found?.text.slice(0, text.length)).toBe(text)
  expect(found?.confirmed).toBe(true)
})

test.each([
  [
    'a hash comes back with its value',
    sequence(
      [put('a'), { tag: 'x' }],
      [put('b', { ifMatch: 'x' }), { tag: 'y' }],
      [put('a')],
      [put('c', { ifMatch: 'x' }), {}],
    ),
  ],
  [
    'a write of the same value keeps the tag',
    sequence([put('a'), { tag: 1 }], [put('a', { ifMatch: 1 }), { tag: 1 }], [put('b', { ifMatch: 1 }), { tag: 7 }]),
  ],
  [
    'versions restart unseen',
    sequence([put('a'), { tag: 'v1' }], [remove, {}], [put('b')], [put('c', { ifMatch: 'v1' }), { tag: 'v2' }]),
  ],
  ['a conditional delete of an absent key is acknowledged', sequence([{ ...remove, ifMatch: 3 }, {}])],
])('it is legal that %s', (_, history) => {
  expect(check(conditionalKv, history).verdict).toBe('valid')
})

/**
 * Tries all orders, and all tags for the writes that show none. `isGlobal` says whether a tag stands for one value in the
 * whole history.
 */
function isLegal(history: readonly Op[], tags: readonly Tag[], isGlobal: boolean): boolean {
  type Key = { value: KvValue; tag?: Tag }
  const from = (key: Key, left: readonly Op[], used: readonly Key[]): boolean =>
    left.every(isPending) ||
    left.some((op) => {
      const { input, output, call } = op
      if (left.some((other) => other.return < call)) return false
      const rest = left.filter((other) => other !== op)
      const exists = key.value !== null
      const holds = (input.ifMatch ?? key.tag) === key.tag && (input.ifExists ?? exists) === exists
      if ((output?.existed ?? exists) !== exists) return false
      if (output?.applied === false) return !holds && from(key, rest, used)
      if (input.f === 'delete') return (holds || !exists) && from({ value: null }, rest, used)
      if (input.f !== 'write')
        return output?.value === key.value && (output.tag ?? key.tag) === key.tag && from(key, rest, used)
      const { value } = input
      const isPossible = (tag: Tag) =>
        (tag === key.tag ? value === key.value : !(Number(tag) < Number(key.tag))) &&
        !(isGlobal && used.some((each) => each.tag === tag && each.value !== value))
      const fresh = typeof tags[0] === 'number' ? Number(key.tag ?? 0) + 1 / 64 : `fresh ${used.length}`
      const next = (output?.tag === undefined ? [...tags, fresh] : [output.tag]).filter(isPossible)
      return holds && next.some((tag) => from({ value, tag }, rest, [...used, { value, tag }]))
    })
  return from({ value: null }, history, [])
}

/** A short history of the simulated store, in which one response may be changed or lack its tag. */
function mutated(seed: number) {
  const chance = chances(seed)
  const kind = tagKinds[chance(tagKinds.length)] ?? 'none'
  const options = { size: 3 + chance(5), clients: 1 + chance(3), tags: kind, timeouts: chance(3) / 6 }
  const bug = bugs[chance(2 * bugs.length)]
  const history = simulatedStore(randomOf(chance), {
    ...options,
    ...(chance(2) === 0 && { values: 2 }),
    ...(bug && { bug }),
  })
  const tags = [...new Set(history.flatMap(({ input, output }) => [input.ifMatch ?? [], output?.tag ?? []].flat()))]
  const tag = tags[chance(tags.length + 1)]
  const victim = history[chance(history.length)]
  const changed = history.map((op): Op => {
    const { input, output } = op
    if (output === undefined) return op
    const { tag: shown, ...rest } = output
    if (op !== victim) return chance(6) === 0 ? { ...op, output: rest } : op
    if (output.existed !== undefined && chance(2) === 0) return { ...op, output: { existed: !output.existed } }
    if (tag !== undefined && shown !== undefined && chance(2) === 0) return { ...op, output: { ...rest, tag } }
    if (input.f === 'read') return op
    if (tag !== undefined && input.ifExists === undefined && chance(2) === 0)
      return { ...op, input: { ...input, ifMatch: tag } }
    return { ...op, output: output.applied === false ? {} : { applied: false } }
  })
  const mayRestart =
    kind !== 'hashes' &&
    kind !== 'unique' &&
    changed.some(({ input, output }) => input.f === 'delete' && output?.applied !== false)
  return { history: changed, tags, isGlobal: !mayRestart }
}

test('the verdict follows brute force, also in tiny segments', { tags: ['slow'] }, () => {
  const counts = { legal: 0, illegal: 0, missed: 0 }
  for (let seed = 0; seed < 3000; seed++) {
    const { history, tags, isGlobal } = mutated(seed)
    const { verdict } = check(conditionalKv, history)
    const inSegments = decideConditional(conditionalKv, history, limits, 1 + (seed % 4))
    expect(inSegments.verdict, `seed ${seed}`).toBe(verdict)
    const order = Array.from(inSegments.order, (index) => history[index] as Op)
    if (verdict === 'valid') expect(replay(conditionalKv, order, history), `seed ${seed}`).toBeUndefined()
    if (isLegal(history, tags, isGlobal)) {
      expect(verdict, `seed ${seed}`).toBe('valid')
      counts.legal++
      continue
    }
    // The model does not remember which tags an unknown one was found to differ from.
    const hasUnknownTag = history.some(
      ({ input, output }) => input.f === 'write' && output?.applied !== false && output?.tag === undefined,
    )
    if (!hasUnknownTag || tags.length === 0) expect(verdict, `seed ${seed}`).toBe('illegal')
    counts[verdict === 'illegal' ? 'illegal' : 'missed']++
    if (verdict === 'illegal' && seed % 8 === 0) expect(explained(history)?.shown.length).toBeGreaterThan(0)
  }
  expect(Math.min(counts.legal, counts.illegal)).toBeGreaterThan(900)
  expect(counts.missed).toBeLessThan(counts.illegal / 100)
})

describe.each(tagKinds)('a store with tags of the kind %s', (tags) => {
  const options = { size: 1500, clients: 6, tags, timeouts: 0.02 }

  test('passes if it is correct', () => {
    for (const more of [{}, { values: 4 }]) {
      expect(check(conditionalKv, simulatedStore(randomOf(chances(1)), { ...options, ...more })).verdict).toBe('valid')
    }
  })

  test.each(bugs)('fails if it %s', { tags: ['slow'] }, (bug) => {
    const history = simulatedStore(randomOf(chances(2)), { ...options, timeouts: 0.002, bug, bugAfter: 300 })
    expect(explained(history)?.shown.length).toBeLessThan(30)
  })
})
