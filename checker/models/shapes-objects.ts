/** The signatures of counters, collections, locks, banks and transactions. */
import type { TxnInput, TxnOutput } from '../engines/transactions/spec/transaction.ts'
import { type CounterInput, counter } from './counter.ts'
import {
  anything,
  fieldOf,
  finite,
  flag,
  inputWith,
  isAcknowledgement,
  isLiteral,
  isRecord,
  item,
  itemOrNull,
  listOf,
  name,
  oneOf,
  optional,
  or,
  orBigint,
  record,
  type Shape,
  type Signature,
  type Signatures,
  shape,
  stored,
  storedItem,
  text,
  whole,
} from './shape.ts'

type Fields = Readonly<Record<string, Shape>>

const nothing = oneOf(null)
const isMissing = (output: unknown) => output === undefined || output === null
const ofItem = { value: stored }

const amount = shape('a number with at most 6 decimals', (value) => Number.isFinite(value) && sumOf(value) === value)

export const counterSignatures = byFunction({
  add: adding(amount, 1),
  increment: adding(optional(amount), 1),
  decrement: adding(optional(amount), -1),
  read: { ...observer({}, finite, 0), normalOutput: sumOf },
})

const items: Shape = {
  ...listOf(stored),
  convert: (output) => (output instanceof Set ? [...output] : unwrapped(output)),
}
const presence: Shape = {
  ...or(flag, null),
  convert: (output) => (output === 0 || output === 1 ? output === 1 : unwrapped(output)),
}
const itemsRead: Signature = {
  ...observer({}, items, []),
  outputOf: (result) => (result instanceof Set ? [...result] : (result ?? [])),
}
const setChange: Signature = {
  ...change(ofItem, { ...or(flag, null), adviceFor: () => 'To check whether the set changed, record true or false' }),
  done: null,
  outputOf: (result) => (result !== true && isAcknowledgement(result) ? null : result),
}

export const setSignatures = byFunction({
  add: setChange,
  remove: setChange,
  contains: { ...observer(ofItem, presence, false), isBlind: isMissing },
  read: itemsRead,
})

export const listSignatures = byFunction({ append: change(ofItem), read: itemsRead })

const put = change({ value: storedItem })
const take = observer({}, stored, null)

export const queueSignatures = byFunction({ enqueue: put, dequeue: take })
export const unorderedQueueSignatures = byFunction({ ...queueSignatures.functions, drain: put })
export const stackSignatures = byFunction({ push: put, pop: take })

/** A string of digits is refused, as `'10'` may come before or after `'9'`. */
const priority = shape('a number, or a string that is no number', (value) =>
  typeof value === 'string' ? Number.isNaN(Number(value)) : typeof value === 'number' && !Number.isNaN(value),
)

export const priorityQueueSignatures = byFunction({
  insert: change({ value: orBigint(priority) }),
  'remove-min': observer({}, orBigint(itemOrNull), null),
})

/** Owners are compared by their data, by which all empty objects would be one owner. */
const owner: Shape = { ...stored, accepts: (value) => stored.accepts(value) && !isEmpty(value) }
const attempt: Signature = {
  ...observer({ owner: optional(owner) }, flag, true),
  // Some locks resolve to `null` if they are taken, and others if they succeed. So `null` is refused.
  outputOf: (result) => (result !== null && isAcknowledgement(result) ? true : result),
}
const token = or(whole, false)
const released: Shape = {
  ...flag,
  convert: (output) => (isAcknowledgement(output) || isEmpty(output) || output === 1 ? true : output),
}

export const mutexSignatures = byFunction({ acquire: attempt, release: attempt })
export const fencedLockSignatures = byFunction({
  acquire: { ...attempt, output: () => token },
  release: { ...attempt, output: () => released },
})

/** Sums of halves and quarters are exact. Those of 0.1 are not, and would accuse a correct bank. */
const money = shape(
  'a whole number, such as cents',
  (value) => typeof value === 'number' && (whole.accepts(value) || whole.accepts(value * 1024)),
)
const balance = or(money, null)

export const bankSignatures = byFunction({
  transfer: change({ from: name, to: name, amount: money }),
  read: {
    ...observer({}, anything, null),
    output(_input, output) {
      const accounts = Object.keys(isRecord(output) ? output : {})
      const balances = record(Object.fromEntries(accounts.map((account) => [account, balance])))
      return { ...balances, expected: 'an object with the balance of each account' }
    },
  },
})

const parts: Readonly<Record<string, Shape>> = {
  r: record({ f: text, key: name }),
  w: record({ f: text, key: name, value: itemOrNull }),
  append: record({ f: text, key: name, value: item }),
}
const listSeen = listOf(item)
const unknownPart = record({ f: oneOf(...Object.keys(parts)) })

const txn: Signature<TxnInput, TxnOutput> = {
  input: record({
    f: optional(oneOf('txn')),
    key: optional(name),
    parts: listOf((_index, part) => parts[String(fieldOf(part, 'f'))] ?? unknownPart),
  }),
  // `checkResponse` refuses outputs that do not belong to the parts.
  output: () => listOf((_index, seen) => (Array.isArray(seen) ? listSeen : optional(itemOrNull))),
  isBlind: (output, input) => input.parts.some(({ f }, index) => f === 'r' && output?.[index] === undefined),
  outputOf(result, input) {
    if (result === undefined) return input.parts.map(() => null)
    return Array.isArray(result) ? Array.from(result, (seen) => seen ?? null) : result
  },
}

export const transactionSignatures: Signatures = { functions: { txn } }

/** The content of `{ value }`, which is the form of a register's output. */
function unwrapped(output: unknown): unknown {
  return isLiteral(output) && Object.keys(output).join() === 'value' ? output.value : output
}

function isEmpty(value: unknown): boolean {
  return isLiteral(value) && Object.keys(value).length === 0
}

function byFunction(functions: Signatures['functions']): Signatures {
  return { by: 'f', functions }
}

/** A function whose output need not say anything. */
function change(fields: Fields, output = nothing): Signature {
  return {
    input: inputWith(fields),
    output: () => output,
    done: output === nothing ? null : undefined,
    outputOf: (result) => (isAcknowledgement(result) ? null : result),
  }
}

/** A function whose output shows the state. A call that resolves to nothing has the output `absent`. */
function observer(fields: Fields, output: Shape, absent: unknown): Signature {
  return {
    input: inputWith(fields),
    output: () => output,
    isBlind: (given) => given === undefined,
    outputOf: (result) => result ?? absent,
  }
}

/** The model's step only knows `add`, so an increment and a decrement become one. */
function adding(value: Shape, sign: 1 | -1): Signature<{ readonly f: string; readonly value?: number }> {
  return {
    ...change({ value }, or(finite, null)),
    normalInput: (input) => (input.f === 'add' ? input : { ...input, f: 'add', value: sign * (input.value ?? 1) }),
    normalOutput: sumOf,
  }
}

/** Rounds as the model does, so that a sum of 0.1 and 0.2 is 0.3. */
function sumOf(output: unknown): unknown {
  const read: CounterInput = { f: 'read' }
  return typeof output === 'number' ? counter.codec.output(read, output) : output
}
