/**
 * A plain implementation of each built-in object. It shares no code with the models, and compares whole responses, so it
 * is not blind to a field that a model ignores.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Model } from '../base/model.ts'
import { appendKv, casRegister, objects, register } from '../models/index.ts'

export interface Reference<S = unknown, I = unknown> {
  readonly model: Model<unknown, unknown, unknown>
  readonly initial: S
  readonly inputs: readonly I[]
  /** Begins each history, and is never changed. */
  readonly first?: I
  respond(state: S, input: I): readonly [state: S, response: unknown]
  /** The next states, for an object that has a choice or may say less. Default: the response must equal the output. */
  accepts?(state: S, input: I, output: unknown): readonly S[]
}

type Value = string | number | null
interface Input {
  readonly f: string
  readonly value?: Value
}

export function nextStates({ respond, accepts }: Reference, state: unknown, input: unknown, output: unknown) {
  if (accepts !== undefined) return accepts(state, input, output)
  const [next, response] = respond(state, input)
  return isDeepStrictEqual(response, output) ? [next] : []
}

const reference = <S, I>(given: Reference<S, I>): Reference => given
const withValues = (f: string, values: readonly Value[] = [1, 2, 3]): Input[] => values.map((value) => ({ f, value }))

interface Key {
  readonly value: Value
  readonly version: number
}
type KeyInput = Input | { readonly f: 'cas'; readonly value: readonly [Value, Value] }

function respondAsKey({ value, version }: Key, input: KeyInput): readonly [Key, Readonly<Record<string, unknown>>] {
  const changed = (to: Value, says = {}) =>
    [
      { value: to, version: version + 1 },
      { ...says, version: version + 1 },
    ] as const
  if (typeof input.value === 'object' && input.value !== null) {
    const [from, to] = input.value
    return from === value
      ? changed(to, { swapped: true, found: value })
      : [
          { value, version },
          { swapped: false, found: value, version },
        ]
  }
  if (input.f === 'read')
    return [
      { value, version },
      { value, version },
    ]
  return changed(input.f === 'append' ? `${value ?? ''}${input.value}` : (input.value ?? null))
}

type ConditionalInput = Input & { readonly ifExists?: boolean }

function respondConditionally(state: Key, input: ConditionalInput): ReturnType<typeof respondAsKey> {
  const existed = state.value !== null
  if (input.ifExists === !existed) return [state, { applied: false, existed }]
  const [next, response] = respondAsKey(state, input)
  return [next, { ...response, applied: true, existed }]
}

/** A response of a key may leave out fields. A read that has `value: undefined` found nothing. */
function isPartOf(response: Readonly<Record<string, unknown>>, output: unknown): boolean {
  if (typeof output !== 'object' || output === null || Array.isArray(output)) return false
  const said = Object.entries(output).filter(([name, each]) => each !== undefined || name === 'value')
  const isSilent = said.length === 0 && ('value' in response || 'swapped' in response)
  return !isSilent && said.every(([name, each]) => response[name] === (each ?? null))
}

function keyValue(model: Reference['model'], inputs: readonly KeyInput[], hasVersions: boolean): Reference {
  return reference<Key, KeyInput>({
    model,
    initial: { value: null, version: 0 },
    inputs: [{ f: 'read' }, { f: 'read' }, ...inputs],
    respond(state, input) {
      const [next, { version, ...response }] = respondAsKey(state, input)
      return [next, hasVersions ? { ...response, version } : response]
    },
    accepts(state, input, output) {
      const [next, response] = respondAsKey(state, input)
      return isPartOf(response, output) ? [next] : []
    },
  })
}

const writes = withValues('write', [1, 2])
const swaps: readonly KeyInput[] = [{ f: 'delete' }, { f: 'cas', value: [1, 2] }, { f: 'cas', value: [null, 1] }]
const appends = [...withValues('append', ['a', 'b']), { f: 'write', value: 'c' }]

function container(
  model: Reference['model'],
  put: string,
  take: string,
  add: (items: Value[], item: Value) => Value[],
) {
  return {
    model,
    initial: [],
    inputs: [...withValues(put), { f: take }, { f: take }],
    respond: (items, { f, value = null }) =>
      f === put ? [add(items, value), null] : [items.slice(1), items[0] ?? null],
  } satisfies Reference<Value[], Input>
}

const queue = container(objects.queue, 'enqueue', 'dequeue', (items, item) => [...items, item])

function respondAsSet(items: Value[], { f, value = null }: Input): readonly [Value[], unknown] {
  const others = items.filter((each) => each !== value)
  if (f === 'read') return [items, items]
  if (f === 'add') return [[...others, value].sort(), !items.includes(value)]
  return [f === 'remove' ? others : items, items.includes(value)]
}

type Balances = Readonly<Record<'a' | 'b', number>>
const bank = {
  initial: { a: 50, b: 50 },
  first: { f: 'read' },
  inputs: [{ f: 'read' }, ...[1, 2].map((amount) => ({ f: 'transfer', from: 'a', to: 'b', amount }))],
  respond: ({ a, b }: Balances, { f, amount = 0 }: { f: string; amount?: number }) =>
    [{ a: a - amount, b: b + amount }, f === 'read' ? { a, b } : null] as const,
}

type Part = { readonly f: string; readonly key: string; readonly value?: number }
const read: Part = { f: 'r', key: 'x' }

export const references: Readonly<Record<string, Reference>> = {
  register: keyValue(register, writes, false),
  'cas-register': keyValue(casRegister, [...writes, ...swaps], false),
  'cas-register with versions': keyValue(casRegister, [...writes, ...swaps], true),
  'append-kv': keyValue(appendKv, appends, false),
  'append-kv with versions': keyValue(appendKv, appends, true),
  'conditional-kv': reference<Key, ConditionalInput>({
    model: objects['conditional-kv'],
    initial: { value: null, version: 0 },
    inputs: [
      { f: 'read' },
      { f: 'delete' },
      ...writes,
      ...[true, false].map((ifExists) => ({ f: 'write', value: 3, ifExists })),
    ],
    respond(state, input) {
      const [next, { version: _, ...response }] = respondConditionally(state, input)
      return [next, response]
    },
    accepts(state, input, output) {
      const [next, response] = respondConditionally(state, input)
      // A response without `applied` says that the operation was applied.
      const isRefusalHidden = response.applied === false && Object(output).applied !== false
      return isPartOf(response, output) && !isRefusalHidden ? [next] : []
    },
  }),
  cache: reference<Value, Input>({
    model: objects.cache,
    initial: null,
    inputs: [{ f: 'read' }, { f: 'read' }, { f: 'delete' }, ...writes],
    respond: (held, { f, value = null }) => (f === 'read' ? [held, { value: held }] : [value, {}]),
    accepts(held, { f, value = null }, output) {
      if (f !== 'read') return isPartOf({}, output) ? [value] : []
      return isPartOf({ value: held }, output) || isPartOf({ value: null }, output) ? [held] : []
    },
  }),
  counter: reference<number, { f: string; value?: number }>({
    model: objects.counter,
    initial: 0,
    inputs: [{ f: 'read' }, { f: 'add', value: 1 }, { f: 'add', value: 2 }],
    respond: (sum, { value = 0 }) => [sum + value, sum + value],
    accepts: (sum, { f, value = 0 }, output) =>
      output === sum + value || (f === 'add' && (output ?? null) === null) ? [sum + value] : [],
  }),
  set: reference<Value[], Input>({
    model: objects.set,
    initial: [],
    inputs: [
      { f: 'read' },
      { f: 'read' },
      ...['add', 'add', 'remove', 'contains'].flatMap((f) => withValues(f, [1, 2])),
    ],
    respond: respondAsSet,
    accepts(items, input, output) {
      const [next, response] = respondAsSet(items, input)
      const saysNothing = ['add', 'remove'].includes(input.f) && (output ?? null) === null
      return saysNothing || isDeepStrictEqual(response, Array.isArray(output) ? output.toSorted() : output)
        ? [next]
        : []
    },
  }),
  list: reference<Value[], Input>({
    model: objects.list,
    initial: [],
    inputs: [...withValues('append'), { f: 'read' }, { f: 'read' }],
    respond: (items, { f, value = null }) => (f === 'read' ? [items, items] : [[...items, value], null]),
  }),
  queue,
  stack: container(objects.stack, 'push', 'pop', (items, item) => [item, ...items]),
  'priority-queue': container(objects['priority-queue'], 'insert', 'remove-min', (items, item) =>
    [...items, item].sort(),
  ),
  'unordered-queue': reference<Value[], Input>({
    ...queue,
    model: objects['unordered-queue'],
    accepts(items, { f, value = null }, output) {
      if (output === null) return [f === 'enqueue' ? [...items, value] : items]
      const place = f === 'enqueue' ? -1 : items.indexOf(output as Value)
      return place < 0 ? [] : [items.toSpliced(place, 1)]
    },
  }),
  mutex: reference<boolean, Input>({
    model: objects.mutex,
    initial: false,
    inputs: [{ f: 'acquire' }, { f: 'release' }],
    respond: (isHeld, { f }) => [f === 'acquire', isHeld !== (f === 'acquire')],
  }),
  'fenced-lock': reference<{ isHeld: boolean; token: number }, Input>({
    model: objects['fenced-lock'],
    initial: { isHeld: false, token: -10 },
    inputs: [{ f: 'acquire' }, { f: 'release' }],
    respond({ isHeld, token }, { f }) {
      if (f === 'release' || isHeld) return [{ isHeld: f === 'acquire', token }, f === 'release' && isHeld]
      return [{ isHeld: true, token: Math.max(token, 0) + 1 }, Math.max(token, 0) + 1]
    },
    accepts({ isHeld, token }, { f }, output) {
      if (f === 'release' || isHeld)
        return output === (f === 'release' && isHeld) ? [{ isHeld: f === 'acquire', token }] : []
      return typeof output === 'number' && output > token ? [{ isHeld: true, token: output }] : []
    },
  }),
  'versioned-kv': reference<Key, Input & { version?: number }>({
    model: objects['versioned-kv'],
    initial: { value: '', version: 0 },
    inputs: [{ f: 'get' }, { f: 'get' }, ...[0, 0, 1].map((version, i) => ({ f: 'put', value: `v${i}`, version }))],
    respond(state, { f, value = null, version }) {
      if (f === 'get') return [state, { f, ...state }]
      return version === state.version
        ? [
            { value, version: version + 1 },
            { f, result: 'applied' },
          ]
        : [state, { f, result: 'refused' }]
    },
  }),
  bank: { ...bank, model: objects.bank },
  'bank-total': { ...bank, model: objects['bank-total'] },
  transactions: reference<{ x: Value }, { parts: readonly Part[] }>({
    model: objects.transactions,
    initial: { x: null },
    inputs: [{ parts: [read] }, ...[1, 2].map((value) => ({ parts: [read, { f: 'w', key: 'x', value }] }))],
    respond: (state, { parts: [, write] }) =>
      write === undefined ? [state, [state.x]] : [{ x: write.value ?? null }, [state.x, null]],
    // The place of a write may be empty, or repeat its value.
    accepts(state, { parts: [, write] }, output) {
      const rests = write === undefined ? [[]] : [[], [null], [undefined], [write.value]]
      // An absent key may be read as an empty list, and a value as a list of one item.
      const seen = [state.x, state.x === null ? [] : [state.x]]
      const isRight = seen.some((each) => rests.some((rest) => isDeepStrictEqual(output, [each, ...rest])))
      return isRight ? [{ x: write?.value ?? state.x }] : []
    },
  }),
}
