/** What the workloads of transactions have in common: their options, their check, and Maelstrom's way to draw them. */
import { type IsolationLevel, isolationLevels } from 'porcupine-ts'
import {
  type Generator,
  type Json,
  lookUp,
  type NamedModel,
  type Random,
  type Request,
  rate,
  type WorkloadOptions,
} from '../definition/api.ts'

/** All keys belong to one store. */
export const store = 'store'
export const maxLength = 16
const levels = Object.fromEntries(isolationLevels.map((level) => [level, level]))

export const transactionOptions = {
  length: { summary: 'maximum number of reads and writes in a transaction', default: 4, min: 1, max: maxLength },
  reads: { summary: 'share of reads within transactions', default: 0.5, max: 1, whole: false },
  isolation: {
    summary: `the level to check, instead of the one that the system promises: ${isolationLevels.join(', ')}`,
    default: 'strict-serializable',
  },
} as const

/** The options of `drawTransactions`, with Maelstrom's defaults. */
export const maelstromOptions = {
  keys: { summary: 'number of keys in use; each is chosen twice as often as the next', default: 10, min: 1, max: 1000 },
  writesPerKey: { summary: 'writes to a key before a new key replaces it', default: 16, min: 1 },
  ...transactionOptions,
} as const

/** The fields of a workload that check the level in its option `isolation`. */
export const isolationCheck = {
  modelName: 'transactions',
  guarantee(options: WorkloadOptions): string {
    const name = levelOf(options).replaceAll('-', ' ')
    return `the transactions were ${name.endsWith('serializable') ? name : `isolated by ${name}`}`
  },
  model: (options: WorkloadOptions): NamedModel => ({
    name: 'transactions',
    isolation: levelOf(options),
    kind: `not ${levelOf(options).replaceAll('-', ' ')}`,
    // All transactions belong to one store, whose name would only lengthen the names of its keys.
    adapt: ({ key: _, ...event }) => ({ ...event, f: 'txn' }),
  }),
}

function levelOf({ isolation: name }: WorkloadOptions): IsolationLevel {
  return lookUp('isolation', levels, String(name), (value) => ({
    flag: 'with',
    value: { name: 'isolation', value },
  })) as IsolationLevel
}

interface Reads<Value> {
  isValue(found: unknown): found is Value
  /** Says in an error what a read must return. */
  readonly example: string
}

/** Returns the parts of a response in the order of the request. Only their order on each key must be the same. */
export function inRequestOrder<Part extends readonly [f: string, key: string, value: Json], Value>(
  request: readonly Part[],
  response: unknown,
  { isValue, example }: Reads<Value>,
): readonly (Part | readonly ['r', string, Value])[] {
  const given = Array.isArray(response) && response.every(Array.isArray) ? response : []
  const byKey = Map.groupBy(given, ([, key]) => key)
  const parts = request.flatMap((part): readonly (Part | readonly ['r', string, Value])[] => {
    const [f, , result]: readonly unknown[] = byKey.get(part[1])?.shift() ?? []
    if (f !== part[0]) return []
    if (f === 'r') return isValue(result) ? [['r', part[1], result]] : []
    return String(result ?? part[2]) === String(part[2]) ? [part] : []
  })
  if (parts.length === request.length && given.length === request.length) return parts
  throw new Error(`expected its parts ${JSON.stringify(request)}, each read with ${example}`)
}

/** A key in use, and the number of its changes so far. */
interface Slot {
  readonly number: number
  readonly changes: number
}

/**
 * Draws transactions as Maelstrom does. A few keys get most of the parts, the changes of a key carry the numbers 1, 2, 3 …,
 * and each client stays with one node. `f` is the operation, and `change` the function of the parts that do not read.
 */
export function drawTransactions(
  { f, change }: Pick<Request, 'f'> & { readonly change: 'append' | 'w' },
  options: WorkloadOptions,
  random: Random,
): Generator {
  const keys = Number(options.keys)
  const ops = random.fork('ops')
  const after = (before: readonly Slot[]): Generator => ({
    next({ client, count }) {
      const stream = ops.fork(`${client}/${count}`)
      const slots = [...before]
      const value = Array.from({ length: stream.between(1, Number(options.length)) }, () => {
        const place = Math.floor(-Math.log2(1 - stream.fraction())) % keys
        const { number, changes } = slots[place] ?? { number: place, changes: 0 }
        if (stream.fraction() < Number(options.reads)) return ['r', `k${number}`, null]
        const isLast = changes + 1 >= Number(options.writesPerKey)
        slots[place] = isLast ? { number: number + keys, changes: 0 } : { number, changes: changes + 1 }
        return [change, `k${number}`, changes + 1]
      })
      const op = { request: { f, key: store, value }, destination: { at: 'any', draw: client } } as const
      return { type: 'op', op, next: after(slots) }
    },
    update() {
      return this
    },
  })
  return rate(Number(options.rate), random.fork('rate'), after([]))
}
