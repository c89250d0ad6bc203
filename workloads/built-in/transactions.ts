/**
 * Transactions that append unique numbers to the lists of several keys, and read these lists: the main workload of Jepsen
 * and Elle (Kingsbury and Alvaro, VLDB 2020). The reads show the order of the appends, so an isolation level can be
 * decided without a search.
 */
import {
  type DrawnOp,
  defineWorkload,
  drawKey,
  drawReadDestination,
  keyOptions,
  type Op,
  type OpId,
  type Random,
  type Request,
  steadyOps,
  type TxnPart,
  uniqueValue,
  untilOk,
  type Violation,
  type WorkloadOptions,
} from '../definition/api.ts'
import { inRequestOrder, isolationCheck, maxLength, store, transactionOptions } from './isolation.ts'

export const transactions = defineWorkload({
  name: 'transactions',
  summary: 'transactions that append to lists and read them, checked for an isolation level',
  operations: { txn: { takes: partsIn, returns: listsRead } },
  options: {
    keys: { ...keyOptions.keys, default: 6 },
    // Lists grow, so each key is given up after some hundred items.
    opsPerKey: { ...keyOptions.opsPerKey, default: 60 },
    length: transactionOptions.length,
    reads: transactionOptions.reads,
    previousReads: keyOptions.previousReads,
    anyReads: keyOptions.anyReads,
    isolation: transactionOptions.isolation,
  },
  generator: (options, random) => steadyOps(options, random, (stream, op) => draw(stream, op, options)),
  final(_options, random, history) {
    const keys = [...new Set(history.flatMap(({ value }) => partsIn(value)).map(([, key]) => key))]
    return untilOk([readOf(keys)], random)
  },
  readsEveryNode: true,
  ...isolationCheck,
  check: lostCommit,
  probe: readOf(['probe']),
  trial: (key, _operations, [item] = [1, 2]) => [{ request: readOf([key]) }, { request: appendOf(key, item) }],
  // Retries are not looked for, as a client may safely repeat the beginning of a transaction.
  scratch: (key, number) => ({ changes: number === 0 ? [] : [appendOf(key, number)], read: readOf([key]) }),
})

function readOf(keys: readonly string[]): Request {
  return { f: 'txn', key: store, value: keys.map((key) => ['r', key, null]) }
}

function appendOf(key: string, item: number): Request {
  return { f: 'txn', key: store, value: [['append', key, item]] }
}

function partsIn(value: unknown): readonly TxnPart[] {
  return Array.isArray(value) ? value : []
}

function listsRead(response: unknown, { value }: Request): readonly TxnPart[] {
  const isList = (list: unknown): list is readonly number[] | null =>
    list === null || (Array.isArray(list) && list.every((item) => typeof item === 'number'))
  const example = 'the list of numbers that it found, such as ["r", "x", [1, 2]]'
  return inRequestOrder(partsIn(value), response, { isValue: isList, example })
}

/**
 * Finds an acknowledged append that the final reads lack, although they show a transaction that began after it. Levels
 * without real time would explain this by ordering the lost transaction last, but none of them allows losing a commit. A
 * replica that merely lags shows neither transaction.
 */
function lostCommit(operations: readonly Op[]): Violation | undefined {
  const appendsOf = ({ value }: Op) => partsIn(value).filter(([f]) => f === 'append')
  const writers = operations.filter((op) => appendsOf(op).length > 0)
  const keys = new Set(writers.flatMap(appendsOf).map(([, key]) => key))
  const lastWriteIndex = writers.at(-1)?.index ?? 0
  const finals = operations.filter(({ index, type, value }) => {
    if (type !== 'ok' || index <= lastWriteIndex) return false
    const read = new Set(partsIn(value).map(([, key]) => key))
    return [...keys].every((key) => read.has(key))
  })
  /** A final read that shows the item, by key and item. */
  const readers = new Map<string, Op>()
  for (const final of finals) {
    for (const [, key, list] of partsIn(final.result)) {
      for (const item of Array.isArray(list) ? list : []) readers.set(`${key} ${item}`, final)
    }
  }
  const readerOf = ([, key, item]: TxnPart): Op | undefined => readers.get(`${key} ${item}`)
  const newest = writers.findLast((op) => appendsOf(op).some(readerOf))
  const reader = newest && appendsOf(newest).map(readerOf).find(Boolean)
  if (newest === undefined || reader === undefined) return undefined
  for (const lost of writers) {
    if (lost.type !== 'ok' || lost.endIndex > newest.index) continue
    const [, key, item] = appendsOf(lost).find((part) => readerOf(part) === undefined) ?? []
    if (key === undefined) continue
    const text =
      `T${lost.index} appended ${item} to ${key} and was acknowledged. No final read shows it. ` +
      `T${reader.index} shows T${newest.index}, which began later.`
    return {
      kind: 'lost commit',
      text,
      operations: [lost, newest, reader],
      focus: { wrong: reader, flaw: 'missing', key: String(key), value: item ?? null, source: lost },
    }
  }
  return undefined
}

function draw(random: Random, { client, count }: OpId, options: WorkloadOptions): DrawnOp {
  const parts = Array.from({ length: random.between(1, Number(options.length)) }, (_, place): TxnPart => {
    const key = drawKey(random, count, options)
    const item = uniqueValue({ client, count: count * maxLength + place })
    return random.fraction() < Number(options.reads) ? ['r', key, null] : ['append', key, item]
  })
  const isRead = parts.every(([f]) => f === 'r')
  const destination = isRead ? drawReadDestination(random, options) : ({ at: 'leader' } as const)
  return { request: { f: 'txn', key: store, value: parts }, destination }
}
