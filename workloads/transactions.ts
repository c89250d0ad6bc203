/**
 * Transactions that append unique numbers to the lists of several keys, and read these lists: the main workload of Jepsen
 * and Elle (Kingsbury and Alvaro, VLDB 2020). The reads show the order of the appends, so an isolation level can be
 * decided without a search.
 */
import { type IsolationLevel, isolationLevels } from 'porcupine-ts'
import type { Matched } from 'porcupine-ts/formats'
import type { TxnPart } from '../cluster/operation.ts'
import type { Random } from '../cluster/random.ts'
import { lookUp } from '../cluster/usage.ts'
import { type DrawnOp, type OpId, steadyOps, untilOk, type WorkloadOptions } from './generator.ts'
import { drawKey, drawReadDestination, keyOptions, uniqueValue } from './kv.ts'
import { type Guarantee, modelGuarantee, numberOf, resultOf, type Violation, type Workload } from './workload.ts'

/** All keys belong to one store. */
const store = 'store'
const maxLength = 16
const levels = Object.fromEntries(isolationLevels.map((level) => [level, level]))

export const transactions: Workload = {
  summary: 'transactions that append to lists and read them, checked for an isolation level',
  model: 'transactions',
  guarantee: (options) => isolation(levelOf(options)),
  options: {
    rate: keyOptions.rate,
    keys: { ...keyOptions.keys, default: 6 },
    // Lists grow, so each key is given up after some hundred items.
    opsPerKey: { ...keyOptions.opsPerKey, default: 60 },
    length: { summary: 'most parts of a transaction', default: 4, min: 1, max: maxLength },
    reads: { summary: 'share of parts that read', default: 0.5, max: 1, whole: false },
    previousReads: keyOptions.previousReads,
    anyReads: keyOptions.anyReads,
    isolation: {
      summary: `the expected level, if not the one that the system promises: ${isolationLevels.join(', ')}`,
      default: 'strict-serializable',
    },
  },
  weights: { txn: null },
  readsEveryNode: true,
  probe: { f: 'txn', key: store, value: [['r', 'probe', null]] },
  generator(options, random) {
    levelOf(options) // A wrong level is refused before the run.
    return steadyOps(options, random, (stream, op) => draw(stream, op, options))
  },
  final(_options, random, history) {
    const parts = history.flatMap(({ value }) => (Array.isArray(value) ? (value as TxnPart[]) : []))
    const keys = [...new Set(parts.map(([, key]) => key))]
    return untilOk([{ f: 'txn', key: store, value: keys.map((key) => ['r', key, null]) }], random)
  },
}

function isolation(level: IsolationLevel): Guarantee {
  const name = level.replaceAll('-', ' ')
  const text = `the transactions were ${level.endsWith('serializable') ? name : `isolated by ${name}`}`
  const guarantee = modelGuarantee(text, 'transactions', {
    isolation: level,
    kind: `not ${name}`,
    // All transactions belong to one store, whose name would only lengthen the names of its keys.
    adapt: ({ key: _, ...event }) => event,
  })
  return {
    ...guarantee,
    beyondModel: lostCommit,
    violation: (operations) => guarantee.violation(operations) ?? lostCommit(operations),
  }
}

/**
 * Finds an acknowledged append that the final reads lack, although they show a transaction that began after it. Levels
 * without real time would explain this by ordering the lost transaction last, but none of them allows losing a commit. A
 * replica that merely lags shows neither transaction.
 */
function lostCommit(operations: readonly Matched[]): Violation | undefined {
  const partsIn = (value: unknown): readonly TxnPart[] => (Array.isArray(value) ? value : [])
  const appendsOf = ({ invocation }: Matched) => partsIn(invocation.value).filter(([f]) => f === 'append')
  const writers = operations.filter((op) => appendsOf(op).length > 0)
  const keys = new Set(writers.flatMap(appendsOf).map(([, key]) => key))
  const lastWriteIndex = writers.at(-1)?.invocation.index ?? 0
  const finals = operations.filter(({ invocation, completion }) => {
    if (completion?.type !== 'ok' || invocation.index <= lastWriteIndex) return false
    const read = new Set(partsIn(invocation.value).map(([, key]) => key))
    return [...keys].every((key) => read.has(key))
  })
  /** A final read that shows the item, by key and item. */
  const readers = new Map<string, Matched>()
  for (const final of finals) {
    for (const [, key, list] of partsIn(resultOf(final))) {
      for (const item of Array.isArray(list) ? list : []) readers.set(`${key} ${item}`, final)
    }
  }
  const readerOf = ([, key, item]: TxnPart): Matched | undefined => readers.get(`${key} ${item}`)
  const newest = writers.findLast((op) => appendsOf(op).some(readerOf))
  const reader = newest && appendsOf(newest).map(readerOf).find(Boolean)
  if (newest === undefined || reader === undefined) return undefined
  for (const lost of writers) {
    if (lost.completion?.type !== 'ok' || lost.completion.index > newest.invocation.index) continue
    const [, key, item] = appendsOf(lost).find((part) => readerOf(part) === undefined) ?? []
    if (key === undefined) continue
    const text =
      `T${lost.invocation.index} appended ${item} to ${key} and was acknowledged, but no final read shows it. ` +
      `T${reader.invocation.index} shows T${newest.invocation.index}, which began later: lost commit.`
    return { kind: 'lost commit', text, operations: [lost, newest, reader] }
  }
  return undefined
}

function levelOf({ isolation: name }: WorkloadOptions): IsolationLevel {
  return lookUp('isolation', levels, String(name), '--with isolation') as IsolationLevel
}

function draw(random: Random, { client, count }: OpId, options: WorkloadOptions): DrawnOp {
  const parts = Array.from({ length: random.between(1, numberOf(options, 'length')) }, (_, place): TxnPart => {
    const key = drawKey(random, count, options)
    const item = uniqueValue({ client, count: count * maxLength + place })
    return random.fraction() < numberOf(options, 'reads') ? ['r', key, null] : ['append', key, item]
  })
  const isRead = parts.every(([f]) => f === 'r')
  const destination = isRead ? drawReadDestination(random, options) : ({ at: 'leader' } as const)
  return { request: { f: 'txn', key: store, value: parts }, destination }
}
