/** The signatures of logs and of etcd, whose inputs and outputs usually come from their codecs. */
import type { Action, EtcdAnswer, EtcdRequest } from '../engines/etcd/requests.ts'
import type { Poll, Write } from '../engines/logs/operations.ts'
import {
  fieldOf,
  flag,
  item,
  itemOrNull,
  listOf,
  name,
  oneOf,
  optional,
  or,
  record,
  type Shape,
  type Signature,
  type Signatures,
  shape,
  text,
  tuple,
  whole,
} from './shape.ts'

type Fields = Readonly<Record<string, Shape>>

const call = { kind: text, f: text, node: optional(text) }
const start = or(whole, null)
const [position, positionOfDelete] = [or(whole, 'failed'), or(whole, null, 'failed')]
const pairs = listOf(tuple(whole, itemOrNull))
const batches = or(listOf(record({ key: name, from: start, removedBefore: optional(whole), pairs })), 'failed')
const otherBatches = shape('one batch for each key, whose `from` is the position that the poll asked for', () => false)

const write: Signature<Write> = {
  input: record({ ...call, key: name, value: itemOrNull }),
  output: ({ value }) => (value === null ? positionOfDelete : position),
  isBlind: (output) => output === undefined,
  outputOf: (result) => result ?? null,
}

const poll: Signature<Poll> = {
  input: record({ ...call, from: listOf(tuple(name, start)), hasSeveralKeys: flag }),
  output({ from }, output) {
    const given: readonly unknown[] = Array.isArray(output) ? output : []
    const fits = (batch: unknown, place: number) => {
      const key = fieldOf(batch, 'key')
      const asked = from.find((each) => each[0] === key)?.[1] ?? null
      return fieldOf(batch, 'from') === asked && given.findIndex((each) => fieldOf(each, 'key') === key) === place
    }
    return given.every(fits) ? batches : otherBatches
  },
  isBlind: (output) => output === undefined,
  outputOf: (result) => result ?? [],
}

export const logSignatures: Signatures = {
  by: 'kind',
  functions: {
    write,
    poll,
    unchecked: { input: record(call), output: () => oneOf(null, 'failed'), outputOf: (result) => result ?? null },
  },
}

const range = record({ start: text, end: text, limit: whole, keysOnly: flag })
const actions: Readonly<Record<string, Shape>> = {
  range: record({ type: text, range }),
  put: record({ type: text, key: text, value: item, lease: text }),
  delete: record({ type: text, key: text }),
}
const unknownAction = record({ type: oneOf(...Object.keys(actions)) })
const branch = listOf((_index, action) => actions[String(fieldOf(action, 'type'))] ?? unknownAction)

const revision = optional(whole)
const keyValue = record({ key: text, value: item, modRevision: whole, version: whole })
const found = { kvs: listOf(keyValue), count: whole }
const refusal = record({ refusal: oneOf('compacted', 'future revision') })
const event = { key: text, value: optional(item), revision: whole, isCreate: optional(flag) }

/** Every result of a transaction has all fields, and those that its action does not use are empty. */
const noCount: Shape = { ...whole, ignores: (count) => count !== 0 }
const nothingFound = { kvs: { ...found.kvs, ignores: (kvs: unknown) => fieldOf(kvs, 'length') !== 0 }, count: noCount }
const results: Readonly<Record<Action['type'], Shape>> = {
  range: record({ ...found, deleted: noCount }),
  put: record({ ...nothingFound, deleted: noCount }),
  delete: record({ ...nothingFound, deleted: whole }),
}

const rangeAnswer = record({ revision, found: optional(record(found)) })
const watchAnswer = record({ batch: optional(record({ events: listOf(eventAt), progress: revision })) })
const ofLease = request({ lease: text }, () => record({ revision }))

export const etcdSignatures: Signatures = {
  by: 'type',
  functions: {
    range: {
      ...request({ range, revision: whole }, (_input, output) => refusalOr(rangeAnswer, output)),
      isBlind: (output?: EtcdAnswer) => (output?.found ?? output?.refusal) === undefined,
    },
    txn: {
      ...request(
        {
          conditions: listOf(record({ key: text, revision: whole, version: whole })),
          onSuccess: branch,
          onFailure: branch,
        },
        txnAnswer,
      ),
      isBlind: (output?: EtcdAnswer) => output?.txn === undefined,
    },
    leaseGrant: ofLease,
    leaseRevoke: ofLease,
    compact: request({ revision: whole }, (_input, output) => refusalOr(record({}), output)),
    defragment: request({}, () => record({})),
    watch: {
      ...request({ key: text, isPrefix: flag, start: whole, reached: whole }, () => watchAnswer),
      isBlind: (output?: EtcdAnswer) => output?.batch === undefined,
    },
  },
}

function request(fields: Fields, output: Signature['output']): Signature {
  return { input: record({ type: text, ...fields }), output, outputOf: (result) => result ?? {} }
}

function refusalOr(answer: Shape, output: unknown): Shape {
  return fieldOf(output, 'refusal') === undefined ? answer : refusal
}

function txnAnswer(input: Extract<EtcdRequest, { type: 'txn' }>, output: unknown): Shape {
  const taken = fieldOf(fieldOf(output, 'txn'), 'failed') === true ? input.onFailure : input.onSuccess
  const ofActions = tuple(...taken.map(({ type }) => results[type]))
  return record({ revision, txn: optional(record({ failed: flag, results: ofActions })) })
}

/** The previous value of an event repeats its key. */
function eventAt(_index: number, given: unknown): Shape {
  const previous = record({ ...keyValue.fields, key: oneOf(fieldOf(given, 'key')) })
  return record({ ...event, previous: optional(previous) })
}
