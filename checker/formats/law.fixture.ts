/**
 * A sequential history for each model, and its text in each format. Each response is determined: by the operations before
 * it, or by another response where the system has a choice. So no other response is legal in its place.
 */
import { type Fields, isFields, type Json } from '../base/data/json.ts'
import { writeJsonl } from './write.ts'

export interface Step {
  readonly f: string
  readonly value: Json
  readonly output: Json
  /** Further fields of the record with the response. */
  readonly beside?: Fields
}

const steps = (...rows: readonly (readonly [f: string, value: Json, output: Json])[]): readonly Step[] =>
  rows.map(([f, value, output]) => ({ f, value, output }))

const container = (put: string, take: string, first: number, second: number) =>
  steps([put, 11, null], [put, 12, null], [take, null, first], [take, null, second], [take, null, null])

const reads = (output: Json) => steps(['read', null, output], ['read', null, output])

const bank = [
  ...reads({ a: 5, b: 5 }),
  ...steps(['transfer', { from: 'a', to: 'b', amount: 2 }, null]),
  ...reads({ a: 3, b: 7 }),
]

// biome-ignore format: One operation after another is easier to follow.
export const histories: Readonly<Record<string, readonly Step[]>> = {
  register: [...steps(['read', null, null], ['write', 11, null]), ...reads(11)],
  'cas-register': [...steps(['write', 11, null], ['cas', [11, 12], true], ['cas', [11, 13], false]), ...reads(12)],
  'append-kv': [...steps(['write', 'a', null], ['append', 'b', null]), ...reads('ab')],
  counter: [...steps(['add', 2, 2], ['add', 3, 5]), ...reads(5)],
  set: [...steps(['add', 11, true], ['add', 11, false], ['remove', 12, false], ['contains', 11, true]), ...reads([11])],
  list: [...steps(['append', 11, null], ['append', 12, null]), ...reads([11, 12])],
  queue: container('enqueue', 'dequeue', 11, 12),
  'unordered-queue': container('enqueue', 'dequeue', 12, 11),
  'priority-queue': container('insert', 'remove-min', 11, 12),
  stack: container('push', 'pop', 12, 11),
  mutex: steps(['acquire', null, true], ['acquire', null, false], ['release', null, true], ['release', null, false]),
  'fenced-lock': steps(['acquire', null, 11], ['acquire', null, false], ['release', null, true], ['acquire', null, 12]),
  transactions: steps(
    ['txn', [['w', 'x', 11]], [['w', 'x', 11]]],
    ['txn', [['r', 'x', null], ['w', 'y', 12]], [['r', 'x', 11], ['w', 'y', 12]]],
  ),
  bank,
  'bank-total': bank,
  log: steps(['send', 11, 0], ['send', 12, 1], ['poll', 0, [[0, 11], [1, 12]]]),
}

/** The responses of the labs of MIT 6.5840, whose requests have their own fields. */
export const versioned = steps(
  ['put', { value: 'a', version: 0 }, { err: 'OK' }],
  ['put', { value: 'b', version: 0 }, { err: 'ErrVersion' }],
  ['get', null, { value: 'a', version: 1, err: 'OK' }],
)

const [put, pair] = [
  { Key: 'k', Value: { Value: 'a' } },
  { Key: 'k', Value: { Value: 'a' }, ModRevision: 2, Version: 1 },
]
const txn = (action: Fields) => ({ Type: 'txn', Txn: { OperationsOnSuccess: [action] } })
const range = { Type: 'range', Range: { Start: 'k' } }
const result = (Revision: number, fields: Fields) => ({
  Txn: { Failure: false, Results: [{ KVs: null, Count: 0, Deleted: 0, ...fields }] },
  Range: null,
  Revision,
  Persisted: false,
  PersistedRevision: 0,
})

export const etcd = steps(
  ['range', range, { Range: { Count: 0 }, Revision: 1 }],
  ['txn', txn({ Type: 'put-operation', Put: put }), result(2, {})],
  ['range', range, { Range: { KVs: [pair], Count: 1 }, Revision: 2 }],
  ['txn', txn({ Type: 'range-operation', Range: { Start: 'k' } }), result(2, { KVs: [pair], Count: 1 })],
  ['leaseGrant', { Type: 'leaseGrant', LeaseGrant: { LeaseID: 1 } }, { LeaseGrant: {}, Revision: 2 }],
  ['compact', { Type: 'compact', Compact: { Revision: 2 } }, { Compact: {}, Revision: -1 }],
  ['txn', txn({ Type: 'delete-operation', Delete: { Key: 'k' } }), result(3, { Deleted: 1 })],
  ['range', range, { Range: { Count: 0 }, Revision: 3 }],
)

const change = { Type: 'put-operation', Key: 'k', Value: { Value: 'a' }, Revision: 2, IsCreate: true }

export const etcdWatch = [
  ...etcd.slice(0, 2),
  ...steps(['watch', { Key: 'k', Revision: 1 }, { Events: [change], Revision: 2 }]),
]

// biome-ignore format: One operation after another is easier to follow.
export const kafka = steps(
  ['send', [['send', 'k', 11]], [['send', 'k', [0, 11]]]],
  ['send', [['send', 'k', 12]], [['send', 'k', [1, 12]]]],
  ['poll', [['poll']], [['poll', { k: [[0, 11], [1, 12]] }]]],
)

export type Writer = (history: readonly Step[], model: string) => string

const lines = (records: readonly Json[]) => records.map((each) => JSON.stringify(each)).join('\n')
const times = (place: number) => ({ call: 2 * place, return: 2 * place + 1 })

const events = (history: readonly Step[]): readonly Fields[] =>
  history.flatMap(({ f, value, output, beside }) => [
    { process: 0, type: 'invoke', f, value },
    { process: 0, type: 'ok', f, value: output, ...beside },
  ])

/** As in Jepsen, a response that says nothing repeats the argument. */
const repeating = (history: readonly Step[]) => history.map((each) => ({ ...each, output: each.output ?? each.value }))

const flat = (history: readonly Step[]): readonly Fields[] =>
  history.map(({ f, value, output, beside }, place) => ({ client: 0, f, value, output, ...times(place), ...beside }))

function edn(value: Json): string {
  if (typeof value !== 'object') return JSON.stringify(value)
  if (value === null) return 'nil'
  if (!isFields(value)) return `[${value.map(edn).join(' ')}]`
  return `{${Object.entries(value).map(([name, each]) => `:${name} ${edn(each)}`)}}`
}

function table(records: readonly Fields[]): string {
  const names = [...new Set(records.flatMap(Object.keys))]
  const cell = (value: Json = null) =>
    value === null ? '' : typeof value === 'string' ? value : `"${JSON.stringify(value).replaceAll('"', '""')}"`
  return [names, ...records.map((record) => names.map((name) => cell(record[name])))].join('\n')
}

/** The form of outputs in faultline's own format. */
function stored({ f, output }: Step, model: string): Json {
  if (!/register|kv/.test(model)) return output
  if (isFields(output)) return output
  return f === 'cas' ? { swapped: output } : f === 'read' || output !== null ? { value: output } : {}
}

export const formatWriters: Readonly<Record<string, Writer>> = {
  faultline: (history, model) =>
    writeJsonl({
      model,
      initial: null,
      notes: [],
      events: history.flatMap((step, place) => {
        const common = { index: 0, process: 0, f: step.f }
        const value = step.value === null ? {} : { value: step.value }
        return [
          { ...common, timeUs: 2 * place, type: 'invoke', ...value },
          { ...common, timeUs: 2 * place + 1, type: 'ok', output: stored(step, model), ...step.beside },
        ] as const
      }),
    }),
  'events in EDN': (history) =>
    events(repeating(history))
      .map((each) => edn(each).replace(/"(invoke|ok)"/, ':$1'))
      .join('\n'),
  'events in JSON': (history) => lines(events(history)),
  'events with a value and a result': (history) =>
    lines(
      events(history.map((each) => ({ ...each, output: each.value, beside: { result: each.output, ...each.beside } }))),
    ),
  'events in a table': (history) => table(events(history)),
  'history.txt': (history) =>
    events(repeating(history))
      .map(({ type, f, value = null }) => `0\t:${type}\t:${f}\t${edn(value)}`)
      .join('\n'),
  Porcupine: (history) =>
    lines(
      history.map(({ f, value, output, beside }, place) => ({
        ClientId: 0,
        Input: { f, value },
        Output: output,
        ...times(place),
        ...beside,
      })),
    ),
  'flat operations': (history) => lines(flat(history)),
  'operations in a table': (history) => table(flat(history)),
}

export const writeVersioned: Writer = (history) =>
  lines(
    history.map(({ f, value, output, beside }, place) => ({
      input: { op: f, key: 'k', ...(isFields(value) && value) },
      output,
      ...times(place),
      ...beside,
    })),
  )

export const writeEtcd: Writer = (history) =>
  lines(
    history.map(
      ({ f, value, output, beside }, place): Json =>
        f === 'watch'
          ? { Request: value, Responses: [output], ...beside }
          : { ClientId: 0, Input: value, Call: 2 * place, Output: output, Return: 2 * place + 1, ...beside },
    ),
  )

export const writeKafka: Writer = (history) => lines(events(history))
