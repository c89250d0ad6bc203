/**
 * Transfers between accounts that begin at 0 and may be overdrawn. Each read of all balances must sum to 0, and the final
 * balances must fit the transfers. Both checks take linear time, and allow stale reads, as snapshot isolation does.
 */
import * as v from 'valibot'
import {
  damageOf,
  defineWorkload,
  drawOps,
  type Generator,
  type Op,
  opsOf,
  rate,
  resultOf,
  seconds,
  type Violation,
  type WorkloadVerdict,
} from '../definition/api.ts'

const form = 'expected balances such as { "a": -3, "e": 3 }'
/** Accounts at 0 are left out, so that a system may list them or not. `null`: all are at 0. */
const balances = v.pipe(
  v.unknown(),
  v.check((given) => !Array.isArray(given), form),
  v.nullable(v.record(v.string(), v.pipe(v.number(), v.safeInteger()), form)),
  v.transform((all) => {
    const used = Object.entries(all ?? {}).filter(([, balance]) => balance !== 0)
    return used.length === 0 ? null : Object.fromEntries(used.sort(([a], [b]) => (a < b ? -1 : 1)))
  }),
)
const operations = {
  transfer: { takes: v.object({ from: v.string(), to: v.string(), amount: v.number() }) },
  balances: { returns: balances, readOnly: true },
}

type BankOp = Op<typeof operations>
type Read = Extract<BankOp, { f: 'balances'; type: 'ok' }>

const key = 'bank'
const names = [...'abcdefghijklmnopqrstuvwxyz']
/** Wrong final balances count only if the reads show them for this long. Until then, a replica may catch up. */
const lastingUs = 3_000_000

export const bank = defineWorkload({
  name: 'bank',
  summary: 'transfer money between accounts and read all balances; the total must not change',
  operations,
  options: { accounts: { summary: 'number of accounts', default: 8, min: 2, max: names.length } },
  *client({ options: { accounts }, random, send }) {
    if (random.chance(0.5)) return void (yield* send.balances(key))
    // Each account only pays or only receives. Otherwise lost transfers would cancel each other out.
    const half = Math.floor(accounts / 2)
    const [from, to] = [random.pick(names.slice(0, half)), random.pick(names.slice(half, accounts))]
    yield* send.transfer(key, { from, to, amount: random.between(1, 9) }, { at: random.pick(['leader', 'any']) })
  },
  final(_options, random, history) {
    const ranges = rangesOf(opsOf(history) as BankOp[]) // The history has only the operations of this workload.
    const reads = drawOps(random, (_stream, { client, count }) => ({
      request: { f: 'balances', key },
      destination: { at: 'any', draw: client + count },
    }))
    return readUntilFit(rate(5, random.fork('rate'), reads), ranges)
  },
  guarantee: 'each read showed the same total, and the final balances fit the transfers',
  check(history) {
    const reads = history.filter((op): op is Read => op.f === 'balances' && op.type === 'ok')
    return wrongTotal(reads) ?? wrongFinalBalance(history, reads)
  },
  modelName: 'zero-sum-bank', // The checker's model `bank` has other operations.
  // These accounts are not among those of the run.
  trial: (unused) => [
    { request: { f: 'transfer', key: unused, value: { from: 'payer', to: 'payee', amount: 1 } } },
    {
      request: { f: 'balances', key: unused },
      expected: [{ payer: -1, payee: 1 }],
      otherwise: 'after a transfer of 1 in a new bank, `balances` must return { "payer": -1, "payee": 1 }',
    },
  ],
  scratch: (unused) => ({
    changes: [{ f: 'transfer', key: unused, value: { from: 'payer', to: 'payee', amount: 1 } }],
    read: { f: 'balances', key: unused },
  }),
})

function wrongTotal(reads: readonly Read[]): Violation | undefined {
  const totalOf = ({ result }: Read): number => Object.values(result ?? {}).reduce((sum, each) => sum + each, 0)
  const wrong = reads.filter((read) => totalOf(read) !== 0)
  const [first] = wrong
  if (first === undefined) return undefined
  const listed = Object.entries(first.result ?? {}).map(([name, balance]) => `${name}=${balance}`)
  const text =
    `${first.node} showed c${first.client} balances that sum to ${totalOf(first)} instead of 0 at ` +
    `${seconds(first.endUs)}: ${listed.join(', ')}.`
  return {
    kind: 'wrong total',
    text,
    damage: damageOf(wrong.length, reads.length, 'reads'),
    operations: [first],
    focus: { wrong: first },
  }
}

/** One final read that fits is enough, as other nodes may be stale, unless all reads after it are wrong for long. */
function wrongFinalBalance(history: readonly BankOp[], reads: readonly Read[]): WorkloadVerdict {
  const transfers = history.filter((op) => op.f === 'transfer')
  const lastIndex = transfers.reduce((last, op) => Math.max(last, op.type === 'ok' ? op.endIndex : op.index), 0)
  const finals = reads.filter(({ index }) => index > lastIndex)
  const ranges = rangesOf(history)
  const fit = finals.findLast(({ result }) => misfit(result, ranges) === undefined)
  // The last fault may lose transfers after a read of the main phase has shown them all.
  const later = finals.filter(({ index }) => index > (fit?.endIndex ?? 0))
  const [first, last] = [later[0], later.at(-1)]
  const wrong = last && misfit(last.result, ranges)
  if (!first || !last || !wrong || last.startUs - first.endUs < lastingUs) {
    if (fit === undefined) return 'undecided: the final reads are missing'
    if (!transfers.some(({ type }) => type === 'ok')) return 'undecided: no transfer was acknowledged'
    return finals.length === reads.length ? 'undecided: no read succeeded while clients made transfers' : undefined
  }
  const { balance, high, low, name } = wrong
  const isLost = low > 0 ? balance < low : high < 0 && balance > high
  const text =
    `${last.node} showed ${balance} in account ${name} in the final read at ${seconds(last.endUs)}. The ` +
    `transfers add up to ${low === high ? low : `between ${low} and ${high}`}. ` +
    (isLost ? 'An acknowledged transfer was lost.' : 'A transfer took effect twice, or although it had failed.')
  return { kind: isLost ? 'lost transfer' : 'extra transfer', text, operations: [last], focus: { wrong: last } }
}

type Ranges = ReadonlyMap<string, { readonly low: number; readonly high: number }>

/** The balances that each account may have after all transfers. An indeterminate one may take effect or not. */
function rangesOf(history: readonly BankOp[]): Ranges {
  const ranges = new Map<string, { low: number; high: number }>()
  for (const { f, type, value } of history) {
    if (f !== 'transfer') continue
    for (const [name, change] of Object.entries({ [value.from]: -value.amount, [value.to]: value.amount })) {
      const { low, high } = ranges.get(name) ?? { low: 0, high: 0 }
      const changes = { ok: [change], info: [change, 0], fail: [0] }[type]
      ranges.set(name, { low: low + Math.min(...changes), high: high + Math.max(...changes) })
    }
  }
  return ranges
}

/** The first account whose balance is outside its range. */
function misfit(read: Read['result'], ranges: Ranges) {
  const accounts = [...ranges].map(([name, range]) => ({ name, balance: read?.[name] ?? 0, ...range }))
  return accounts.find(({ balance, high, low }) => balance < low || balance > high)
}

function readUntilFit(reads: Generator, ranges: Ranges): Generator {
  const done: Generator = { next: () => ({ type: 'done' }), update: () => done }
  return {
    next(context) {
      const next = reads.next(context)
      return next.type === 'done' ? next : { ...next, next: readUntilFit(next.next, ranges) }
    },
    update({ output, type }) {
      return type === 'ok' && misfit(v.parse(balances, resultOf(output)), ranges) === undefined ? done : this
    },
  }
}
