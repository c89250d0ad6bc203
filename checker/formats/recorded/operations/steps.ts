/** Finds what each row is: its function, its process and, for an event, its type and the row of its invocation. */

import type { HistoryEvent } from '../../../base/history/history.ts'
import { functionOf, isStoreFunction, isTxnFunction, storeFunction, takesNothing } from '../../events/functions.ts'
import { type Cell, textOf, Unreadable } from '../../text/value-reader.ts'
import { guessFunction, likelyFunction } from '../mapping/guessed-words.ts'
import type { Layout } from '../mapping/layout.ts'
import { knownFunction } from '../mapping/vocabulary.ts'
import { twoTests } from '../rows/log-lines.ts'
import { type Column, isNothing, wordOf } from '../rows/table.ts'
import { clientsOf, missing } from './clients.ts'

/** A function of the file. */
export interface Call {
  /** As recorded. */
  readonly name: string
  /** The subject of the entry that says what it returns, such as `result:put`. */
  readonly resultSubject: string
  /** As the models know it. */
  readonly f: string
  /** `head` is a read without a value. */
  readonly variant: 'absent' | 'exists' | 'match' | 'head' | undefined
  /** Whether the only value of such an operation is its response. */
  takesNothing: boolean
  /** Whether the model is that of a key-value store, and has this function. */
  isOfStore: boolean
}

export interface Steps {
  /** Whether the rows are events. Transactions without times count as a log of their completions. */
  readonly isLog: boolean
  readonly calls: Call[]
  readonly processes: readonly number[]
  /** Only if a client has several processes, because its events were paired by ids. */
  readonly clients?: readonly number[]
  /** Empty for whole operations. */
  readonly types: readonly HistoryEvent['type'][]
  /** For each event, the row of its invocation, or -1. Empty for whole operations. */
  readonly requests: readonly number[]
}

/** With `keepsNames`, the caller knows the functions, so none is open. */
export function stepsOf(layout: Layout, keepsNames: boolean): Steps {
  const { table, columns, mapping } = layout
  const { begin, end, duration, value, type } = columns
  const isLog =
    layout.isLog ||
    table.length === 0 ||
    ((begin ?? end ?? duration) === undefined && value?.some(Array.isArray) === true)
  const typeOf = new Map(
    type?.values().map((cell) => [cell, typeFor(mapping.items.get(`status:${wordOf(cell)}`)?.meaning)]),
  )
  const typeAt = (row: number) =>
    type === undefined ? 'ok' : (typeOf.get(type.cells[row] ?? null) ?? table.fail(missing('type', layout), row))
  const types = isLog ? table.rows().map(typeAt) : []
  const ids = columns.id
  const clients =
    layout.tolerating(() => clientsOf(layout, ids) ?? impliedClients(layout, types), undefined) ??
    table.rows().map(() => 0)
  const paired = ids && pairedByIds({ types, clients, ids })
  const processes = paired ?? clients
  const open: number[] = []
  const requests = types.map((each, row) => {
    const process = processes[row] as number
    if (each === 'invoke') open[process] = row
    return open[process] ?? -1
  })
  if (columns.index !== undefined) refuseSecondTest(layout, columns.index, { types, processes })
  return { isLog, calls: callsOf(layout, requests, keepsNames), processes, ...(paired && { clients }), types, requests }
}

/** A completion whose type says more, such as `missing`, is a response. */
function typeFor(meaning: string | undefined): HistoryEvent['type'] {
  return meaning === 'invoke' || meaning === 'fail' || meaning === 'info' ? meaning : 'ok'
}

function callsOf(layout: Layout, requests: readonly number[], keepsNames: boolean): Call[] {
  const { table, columns } = layout
  const cells = columns.f?.values() ?? []
  for (const cell of cells) if (cell instanceof Unreadable) cell.throw()
  const calls = new Map<Cell | undefined, Call>(
    cells.map((cell) => [cell, callOf(wordOf(cell), meaningOf(cell, cells, { layout, keepsNames }))]),
  )
  const unnamed = layout.options.keepsRecords ? callOf('operation', 'operation') : undefined
  const all = new Array<Call>(table.length)
  for (let row = 0; row < all.length; row++) {
    const call = calls.get(columns.f?.cells[row]) ?? all[requests[row] ?? -1] ?? unnamed
    // In some histories a transaction has no function.
    all[row] = call ?? (Array.isArray(columns.value?.cells[row]) ? unnamedTxn : table.fail(missing('f', layout), row))
  }
  return all
}

export const unnamedTxn: Call = callOf('txn', 'txn')

/** Whether a value is a list such as `[[:r 1 nil] [:w 2 3]]`. */
export function isTransaction(value: Cell | undefined): boolean {
  return Array.isArray(value) && isPart(value[0]) && value.every(isPart)
}

function isPart(cell: Cell | undefined): boolean {
  return Array.isArray(cell) && cell.length === 3 && /^:?(?:r|w|append)$/.test(String(cell[0]))
}

function callOf(name: string, meaning: string): Call {
  const [, plain = meaning, variant] = /^(write|delete)-if-(absent|exists|match)$/.exec(meaning) ?? []
  const f = meaning === 'head' ? 'read' : isTxnFunction(plain) ? 'txn' : storeFunction(plain)
  return {
    name,
    resultSubject: `result:${name}`,
    f,
    variant: meaning === 'head' ? meaning : (variant as Call['variant']),
    takesNothing: takesNothing(functionOf(['dequeue', 'pop', 'remove-min'], f)),
    isOfStore: isStoreFunction(f),
  }
}

/** Programs in Go often number their functions. In Porcupine's first example, `op` is true for a read. */
const numbered: Readonly<Record<string, string>> = { true: 'read', 0: 'read', false: 'write', 1: 'write', 2: 'append' }

function meaningOf(
  cell: Cell,
  all: readonly Cell[],
  { layout, keepsNames }: { layout: Layout; keepsNames: boolean },
): string {
  const { columns, mapping, format } = layout
  const { f, value, from, to, answer } = columns
  const [name, subject] = [wordOf(cell), `f:${wordOf(cell)}`]
  const names = all.map(wordOf).map((each) => mapping.stated(`f:${each}`) ?? each)
  const has = (column: Column | undefined, own: Cell) =>
    column?.some((each, row) => f?.cells[row] === own && each !== 0) === true
  // Another number, or a change without a value, shows that the program has its own numbering.
  const isNumbered = () =>
    format === 'porcupine' &&
    from === undefined &&
    value?.every((each, row) => f?.cells[row] !== 2 || typeof each === 'string') === true &&
    all.every((each) => numbered[String(each)] && has(value, each) === (numbered[String(each)] !== 'read'))
  const hasParts = () =>
    value?.some(
      (each, row) => f?.cells[row] === cell && (isTransaction(each) || (Array.isArray(each) && isTransaction(each[1]))),
    )
  const known =
    typeof cell !== 'string'
      ? isNumbered()
        ? numbered[name]
        : undefined
      : (knownFunction(name, names, format) ?? (hasParts() ? 'txn' : keepsNames ? name : undefined))
  const likely = () => {
    if (has(from, cell) && to !== undefined && !has(to, cell) && !has(value, cell)) return 'write'
    if (has(from, cell) || value?.some((each, row) => f?.cells[row] === cell && Array.isArray(each))) return 'cas'
    if (!has(value, cell)) return has(answer, cell) || layout.isLog ? 'read' : 'delete'
    const firstRows = new Map(Array.from(value?.cells ?? [], (each, row) => [each ?? null, row] as const).reverse())
    const own = value?.values().filter((each) => f?.cells[firstRows.get(each) ?? 0] === cell) ?? []
    return 2 * own.length >= firstRows.size - 1 ? 'write' : 'read'
  }
  const row = f?.find((each) => each === cell) ?? 0
  const meaning = mapping.ask({ subject, row, known, guess: () => guessFunction(name, names, likely) })
  // A refusal in version 2 repeats a name such as putIfAbsent as its meaning.
  const isRepeated = mapping.isVersion2 && meaning === name && knownFunction(name, names, 'jepsen') === undefined
  return (isRepeated && likelyFunction(name)) || meaning
}

function impliedClients(layout: Layout, types: Steps['types']): readonly number[] {
  const { table, columns } = layout
  const hasInvocations = types.includes('invoke')
  const { id } = columns
  // With ids, each operation is a client.
  if (hasInvocations && id !== undefined) {
    const numbers = new Map(id.values().map((each, place) => [each, place]))
    return table.rows().map((row) => numbers.get(id.cells[row] ?? null) ?? table.fail(missing('id', layout), row))
  }
  // Without a process, each event must complete the one before it, as in the examples of Elle.
  if (hasInvocations && !types.every((type, row) => (type === 'invoke') === (row % 2 === 0)))
    table.fail(missing('client', layout), 0)
  // Nothing shows which transactions belong to one session, or which writes to one producer, so each has its own.
  const isPoll = (cell: Cell | undefined) => /^(?:poll|watch)$/i.test(wordOf(cell))
  const hasParts = columns.value?.some((cell) => Array.isArray(cell) && typeof cell[0] === 'object')
  if (!hasParts && !columns.f?.values().some(isPoll)) return new Array<number>(table.length).fill(0)
  return table.rows().map((row) => {
    const first = hasInvocations ? row - (row % 2) : row
    if (hasParts) return hasInvocations ? first / 2 : row
    return isPoll(columns.f?.cells[first]) ? 0 : 1 + first
  })
}

/**
 * Some programs record no event for a timeout, or let a client have several open requests. Then only an id shows which
 * invocation a completion belongs to. Gives each operation a process that has no other open operation. Returns
 * `undefined` if each client has at most one, or if the ids do not pair all events.
 */
function pairedByIds({ types, clients, ids }: Pick<Steps, 'types'> & { clients: readonly number[]; ids: Column }) {
  const width = 1 + clients.reduce((most, client) => Math.max(most, client), 0)
  /** The process of each open operation, by its client and id. */
  const open = new Map<string, number>()
  /** For each client, its idle processes and the next unused one. */
  const pools = new Map<number, { readonly idle: number[]; next: number }>()
  const processes: number[] = []
  for (const [row, type] of types.entries()) {
    const client = clients[row] as number
    const id = `${client} ${textOf(ids.cells[row] ?? null)}`
    if (isNothing(ids.cells[row]) || open.has(id) === (type === 'invoke')) return undefined
    const pool = pools.get(client) ?? { idle: [], next: client }
    pools.set(client, pool)
    const process = open.get(id) ?? pool.idle.pop() ?? pool.next
    if (process === pool.next) pool.next += width
    if (type === 'invoke') open.set(id, process)
    else {
      open.delete(id)
      pool.idle.push(process)
    }
    processes.push(process)
  }
  return processes.some((process) => process >= width) ? processes : undefined
}

/**
 * Where the histories of two tests were joined, the index goes back for a process that has been active, to a range that
 * is already used. The joined files of single clients or keys have other processes, or other indexes.
 */
function refuseSecondTest(
  { table }: Layout,
  index: Column,
  { types, processes }: Pick<Steps, 'types' | 'processes'>,
): void {
  const odd = index.find((cell) => !Number.isSafeInteger(cell) || Number(cell) < 0)
  if (odd !== undefined) table.fail('index should be a whole number', odd)
  const indexes = index.cells.map(Number)
  const restart = indexes.findIndex((each, row) => each < (indexes[row - 1] ?? 0))
  const [before, next = 0] = [indexes.slice(0, Math.max(restart, 0)), indexes[restart]]
  if (types[restart] !== 'invoke' || !before.includes(next)) return
  if (before.some((each, row) => processes[row] === processes[restart] && each > next)) table.fail(twoTests, restart)
}
