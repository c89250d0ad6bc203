import { expect, test } from 'vitest'
import { type Random, seededRandom } from '../../cluster/base/random.ts'
import { caseCount } from '../../scripts/case-count.ts'
import type { Op } from '../checking/op.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { usualWorkloadsFor, workloadsFor } from '../index.ts'
import { type RegisterPart, txnRwRegister } from './txn-rw-register.ts'

interface Row {
  readonly parts: readonly RegisterPart[]
  readonly node?: string
  readonly type?: Op['type']
}

/** Each transaction ends before the next one begins. */
function opsOf(rows: readonly Row[]): Op[] {
  return rows.map(({ parts, node = 'n1', type = 'ok' }, client) => {
    const [index, endIndex] = [2 * client, type === 'info' ? Infinity : 2 * client + 1]
    const value = parts.map(([f, key, item]) => [f, key, f === 'r' ? null : item])
    const call = { f: 'transaction', key: 'store', value, node, client, process: client, index, endIndex }
    const end = type === 'ok' ? { type, result: parts } : { type, error: 'error' }
    return { ...call, ...end, startUs: index, endUs: endIndex }
  })
}

/** Reads rows such as `n2 x=1 y:2`, with a write and a read. `?` is indeterminate, and `!` has failed. */
function rowsOf(text: string): Row[] {
  return text.split('; ').map((row) => ({
    parts: [...row.matchAll(/(\w)([=:])(\d*)/g)].map(([, key = '', sign, value]) =>
      sign === '=' ? ['w', key, Number(value)] : ['r', key, value === '' ? null : Number(value)],
    ),
    node: /n\d/.exec(row)?.[0] ?? 'n1',
    type: row.includes('?') ? 'info' : row.includes('!') ? 'fail' : 'ok',
  }))
}

function findingAt(isolation: string, rows: readonly Row[]) {
  return violationOf(guaranteeOf(txnRwRegister, workloadOptions(txnRwRegister, { isolation })), opsOf(rows))
}

function kindAt(isolation: string, rows: readonly Row[]): string | undefined {
  const found = findingAt(isolation, rows)
  return typeof found === 'object' ? found.kind : found
}

test.each([
  ['stale and non-repeatable reads', 'x=1; x=2; x:2 x:1 x:', undefined, undefined],
  ['a lost update', 'x: x=1; n2 x: x=2; x:2; n2 x:2', undefined, undefined],
  ['a read of an indeterminate write', '? x=1; x:1; x:', undefined, undefined],
  ['an aborted read', '! x=1; x:1', undefined, 'aborted read'],
  ['an intermediate read', 'x=1 x=2; x:1', undefined, 'intermediate read'],
  ['a missed own write', 'x=1; x=2 x:1', undefined, 'internal inconsistency'],
  ['writes after dirty reads', 'x=1 y:2 y=1; y=2 x:1 x=2', undefined, 'circular information flow'],
  ['a value that was never written', 'x=1; x:7', 'garbage read', 'garbage read'],
  ['mixed final values', 'x=1 y=1; n2 x=2 y=2; x:1 y:2; n2 x:1 y:2', 'write cycle', 'write cycle'],
  ['mixed final values at one of two nodes', 'x=1 y=1; n2 x=2 y=2; x:1 y:2; n2 x:2 y:2', undefined, undefined],
  ['mixed values without a read at a writing node', 'x=1 y=1; n2 x=2 y=2; x:1 y:2', undefined, undefined],
  ['mixed values of an indeterminate transaction', 'x=1 y=1; ? x=2 y=2; x:1 y:2', undefined, undefined],
  ['mixed values before the end', 'x=1 y=1; x=2 y=2; x:1 y:2; x:2 y:2', undefined, undefined],
])('%s: %s is %s at read uncommitted, and %s at read committed', (_name, text, uncommitted, committed) => {
  expect(['read-uncommitted', 'read-committed'].map((level) => kindAt(level, rowsOf(text)))).toEqual([
    uncommitted,
    committed,
  ])
})

test('a write cycle names its transactions and the read that shows it', () => {
  expect(findingAt('read-uncommitted', rowsOf('x=1 y=1; x=2 y=2; x:1 y:2'))).toMatchObject({
    text: 'T0 wrote y, which ended with the 2 of T2. T2 wrote x, which ended with the 1 of T0. T4 and all other final reads show these values.',
    operations: [{ index: 0 }, { index: 2 }, { index: 4 }],
  })
})

const keys = ['w', 'x', 'y', 'z']

function ordersOf<T>(items: readonly T[]): (readonly T[])[] {
  if (items.length === 0) return [[]]
  return items.flatMap((first, at) => ordersOf(items.toSpliced(at, 1)).map((others) => [first, ...others]))
}

test('final values have a write cycle exactly if no order of the transactions leaves them', () => {
  const random = seededRandom('write cycles')
  const kinds = new Set<string | undefined>()
  for (let round = 0; round < caseCount(1600); round++) {
    const writers = Array.from({ length: random.between(2, 5) }, (_, at) => ({
      value: at + 1,
      keys: random.shuffle(keys).slice(0, random.between(1, 3)),
    }))
    const writersOf = (key: string, order: readonly (typeof writers)[number][]) =>
      order.filter((writer) => writer.keys.includes(key))
    const finals = keys.map(
      (key): RegisterPart => ['r', key, random.shuffle(writersOf(key, writers))[0]?.value ?? null],
    )
    const hasOrder = ordersOf(writers).some((order) =>
      finals.every(([, key, value]) => (writersOf(key, order).at(-1)?.value ?? null) === value),
    )
    const rows = writers.map((writer): Row => ({ parts: writer.keys.map((key) => ['w', key, writer.value]) }))
    const kind = kindAt('read-uncommitted', [...rows, { parts: finals }])
    expect(kind, JSON.stringify({ writers, finals })).toBe(hasOrder ? undefined : 'write cycle')
    kinds.add(kind)
  }
  expect(kinds.size).toBe(2)
})

/**
 * Three totally available replicas, in which the write with the highest timestamp wins. They exchange single keys at random.
 * With dirty reads, the parts of transactions interleave, and failed transactions leave their writes behind.
 */
function availableStore(random: Random, isDirty: boolean): Row[] {
  const replicas = ['n1', 'n2', 'n3'].map((node) => ({
    node,
    versions: new Map<string, { readonly timestamp: number; readonly value: number }>(),
  }))
  type Replica = (typeof replicas)[number]
  const merge = ({ versions }: Replica, key: string, version = { timestamp: -1, value: 0 }): void => {
    if (version.timestamp >= (versions.get(key)?.timestamp ?? 0)) versions.set(key, version)
  }
  const read = ({ versions }: Replica, key: string): RegisterPart => ['r', key, versions.get(key)?.value ?? null]
  const rows = Array.from({ length: 20 }, (_, timestamp) => {
    const replica = random.pick(replicas)
    const type = random.pick(['ok', 'ok', 'ok', 'ok', 'info', 'fail'] as const)
    const parts: RegisterPart[] = []
    return { replica, node: replica.node, type, timestamp, parts, length: random.between(1, 4) }
  })
  let value = 0
  for (let open = rows; open.length > 0; open = open.filter(({ parts, length }) => parts.length < length)) {
    const { parts, replica, timestamp, type } = random.pick(open.slice(0, isDirty ? 4 : 1))
    const key = random.pick(keys)
    const part: RegisterPart = random.chance(0.5) ? read(replica, key) : ['w', key, ++value]
    const isBetweenTransactions = parts.length === 0
    parts.push(part)
    if (part[0] === 'w' && (isDirty || type !== 'fail')) merge(replica, key, { timestamp, value })
    const source = random.pick(replicas)
    const isCommitted = (source.versions.get(key)?.timestamp ?? 0) < timestamp
    if (isDirty || (isBetweenTransactions && isCommitted)) merge(random.pick(replicas), key, source.versions.get(key))
  }
  for (const key of keys.filter(() => random.chance(0.8)))
    for (const source of replicas) for (const replica of replicas) merge(replica, key, source.versions.get(key))
  return [...rows, ...replicas.map((each) => ({ node: each.node, parts: keys.map((key) => read(each, key)) }))]
}

test.each([
  ['read-uncommitted', 'read-committed'],
  ['read-committed', 'snapshot-isolation'],
])('a totally available store keeps %s, and breaks %s', (level, stronger) => {
  const random = seededRandom(level)
  const histories = Array.from({ length: caseCount(400) }, () => availableStore(random, level === 'read-uncommitted'))
  for (const rows of histories) expect(findingAt(level, rows)).toBeUndefined()
  expect(histories.some((rows) => typeof findingAt(stronger, rows) === 'object')).toBe(true)
})

test('the changes of each key count from 1 to 16, and each client stays with one node', () => {
  let generator = txnRwRegister.generator(workloadOptions(txnRwRegister, { rate: 0 }), seededRandom('1'))
  const parts: RegisterPart[] = []
  for (let count = 0; count < 300; count++) {
    const next = generator.next({ timeUs: 0, client: count % 3, count })
    if (next.type !== 'op') return expect.fail(next.type)
    expect(next.op.destination).toEqual({ at: 'any', draw: count % 3 })
    parts.push(...(next.op.request.value as readonly RegisterPart[]))
    generator = next.next
  }
  const writes = parts.filter(([f]) => f === 'w')
  const values = [...Map.groupBy(writes, ([, key]) => key).values()].map((each) => each.map(([, , value]) => value))
  expect(values).toEqual(values.map((each) => each.map((_, at) => at + 1)))
  expect(Math.max(...values.map(({ length }) => length))).toBe(16)
})

test('only a system with the operation transaction runs it, and campaigns on lists keep their workload', () => {
  expect(workloadsFor(['txn'])).toEqual(['transactions', 'txn-list-append'])
  expect(usualWorkloadsFor(['txn'])).toEqual(['transactions'])
  expect(usualWorkloadsFor(['transaction'])).toEqual(['txn-rw-register'])
})

test.each([
  ['garbage read', 'x=1; x:0 y:0; x:1; y:0; ! z=5; z:5', '2 of 5 transactions (40 %)'],
  ['aborted read', '! x=1; x:1; x:1 x:1; x:', '2 of 3 transactions (67 %)'],
  ['intermediate read', 'x=1 x=2; x:1; x:2; x:1', '2 of 4 transactions (50 %)'],
  ['internal inconsistency', 'x=1 x:; y=1 y:; z:', '2 of 3 transactions (67 %)'],
])('the damage of a %s counts all transactions with one, and a run gets no advice on flags', (kind, rows, damage) => {
  const found = findingAt('read-committed', rowsOf(rows))
  expect(found).toMatchObject({ kind, damage, text: expect.not.stringContaining('--') })
})
