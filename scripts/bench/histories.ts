/**
 * Generates histories of a register, a bank and a queue. Each operation takes effect at a random moment between its
 * call and its return, so a history is legal unless it is corrupted.
 */
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs'
import { type HistoryEvent, type WriterName, writers } from 'porcupine-ts/formats'
import type { Json } from '../../checker/base/data/json.ts'
import { chances } from '../../checker/tests/chances.fixture.ts'

export interface Shape {
  readonly object: keyof typeof objects
  readonly operations: number
  readonly clients: number
  /** Registers only. Ten keys are in use at a time, and new keys replace them. */
  readonly keys?: number
  /** The share of operations whose response is lost. Half of them take effect, perhaps long after their call. */
  readonly lost?: number
  /** Whether one read, after 90 % of the history, returns an impossible value. */
  readonly isCorrupted?: boolean
  readonly seed?: number
}

export interface Generated {
  readonly process: number
  readonly input: { readonly f: string; readonly key?: string; readonly value?: Json }
  /** Absent if the response is lost. */
  readonly output: { readonly [field: string]: Json } | undefined
  readonly call: number
  /** When the response arrived or the client gave up. */
  readonly return: number
}

export interface Random {
  /** A number from 0 to 1. */
  fraction(): number
  below(bound: number): number
}

export function randomFrom(seed: number): Random {
  const draw = chances(seed)
  const fraction = () => draw(2 ** 32) / 2 ** 32
  return { fraction, below: (bound) => Math.floor(fraction() * bound) }
}

/** An operation whose response is lost takes effect within this time, if at all. */
const lingerUs = 2000

/** Returns the operations in the order of their calls. */
export function generate(shape: Shape): readonly Generated[] {
  const random = randomFrom(shape.seed ?? 1)
  const clients = Array.from({ length: shape.clients }, (_, process) => ({ process, at: random.below(200) }))
  const drafts = Array.from({ length: shape.operations }, (_, id) => {
    const client = clients.reduce((first, each) => (each.at < first.at ? each : first))
    const { process, at: call } = client
    const length = 10 + random.below(200)
    const isLost = random.fraction() < (shape.lost ?? 0)
    client.at += length + 1
    if (isLost) client.process += shape.clients
    const effect = call + random.fraction() * (isLost ? lingerUs : length)
    return { id, process, call, end: call + length, isLost, effect }
  })
  const execute = objects[shape.object](shape, random)
  const history = new Array<Generated>(shape.operations)
  for (const { id, process, call, end, isLost } of drafts.sort((a, b) => a.effect - b.effect)) {
    const { input, output } = execute({ id, process, takesEffect: !isLost || random.below(2) === 0 })
    history[id] = { process, input, output: isLost ? undefined : output, call, return: end }
  }
  return shape.isCorrupted ? corrupted(history) : history
}

function corrupted(history: readonly Generated[]): readonly Generated[] {
  const read = history.find(({ output }, id) => id > 0.9 * history.length && output?.value !== undefined)
  return history.map((each) => (each === read ? { ...each, output: { value: -1 } } : each))
}

/** Draws the next request and executes it. */
type Execute = (request: {
  readonly id: number
  readonly process: number
  readonly takesEffect: boolean
}) => Pick<Generated, 'input' | 'output'>

const objects = { register, bank, queue }

/** Reads, writes of unique values, and compare-and-sets that expect the present value or the client's last one. */
function register({ operations, clients, keys = 1 }: Shape, { below }: Random): Execute {
  const values = new Map<string, number>()
  const seen: (number | null)[] = []
  return ({ id, process, takesEffect }) => {
    const key = `k${keys <= 10 ? below(keys) : 10 * Math.floor((id / operations) * (keys / 10)) + below(10)}`
    const before = values.get(key) ?? null
    const client = process % clients
    const kind = below(10)
    const from = kind >= 7 && below(2) === 0 ? (seen[client] ?? null) : before
    if (kind >= 4 && from === before && takesEffect) values.set(key, id + 1)
    seen[client] = values.get(key) ?? null
    if (kind < 4) return { input: { f: 'read', key }, output: { value: before } }
    if (kind < 7) return { input: { f: 'write', key, value: id + 1 }, output: {} }
    return { input: { f: 'cas', key, value: [from, id + 1] }, output: { swapped: from === before } }
  }
}

/** Five accounts. A read returns all balances, and a transfer fails if it would overdraw an account. */
function bank(_: Shape, { below }: Random): Execute {
  let balances = [100, 100, 100, 100, 100]
  return ({ takesEffect }) => {
    if (below(10) < 3) return { input: { f: 'read' }, output: { value: balances } }
    const from = below(5)
    const to = (from + 1 + below(4)) % 5
    const amount = 1 + below(50)
    const ok = (balances[from] ?? 0) >= amount
    if (ok && takesEffect) balances = balances.map((sum, i) => sum + (i === to ? amount : i === from ? -amount : 0))
    return { input: { f: 'transfer', value: [from, to, amount] }, output: { ok } }
  }
}

/** A queue of at most eight unique items. */
function queue(_: Shape, { below }: Random): Execute {
  const items: number[] = []
  return ({ id, takesEffect }) => {
    if (below(2) === 0 || items.length === 8) {
      return { input: { f: 'dequeue' }, output: { value: (takesEffect ? items.shift() : null) ?? null } }
    }
    if (takesEffect) items.push(id + 1)
    return { input: { f: 'enqueue', value: id + 1 }, output: {} }
  }
}

/** Writes the format `porcupine`, with one operation on each line. */
export function writeOperations(path: string, history: readonly Generated[]): void {
  const file = openSync(path, 'w')
  const linesPerWrite = 10_000
  for (let start = 0; start < history.length; start += linesPerWrite) {
    const lines = history
      .slice(start, start + linesPerWrite)
      .map((each) => `${JSON.stringify(each.output === undefined ? { ...each, return: undefined } : each)}\n`)
    writeSync(file, lines.join(''))
  }
  closeSync(file)
}

/** Writes a history of registers in a format of events. */
export function writeEvents(path: string, history: readonly Generated[], format: WriterName = 'faultline'): void {
  writeFileSync(path, writers[format]({ events: eventsOf(history), model: 'cas-register', initial: null, notes: [] }))
}

/** Writes a history of one register as Jepsen's `history.txt`, or with a prefix as its log. */
export function writeLogLines(path: string, history: readonly Generated[], prefix = ''): void {
  const lines = eventsOf(history).map(({ process, type, f, value = null, output }) => {
    const { swapped, value: read }: { swapped?: boolean; value?: Json } = Object(output)
    const edn = JSON.stringify(read ?? value)
      .replaceAll('null', 'nil')
      .replaceAll(',', ' ')
    return `${prefix}${process}\t:${swapped === false ? 'fail' : type}\t:${f}\t${edn}\n`
  })
  writeFileSync(path, lines.join(''))
}

function eventsOf(history: readonly Generated[]): HistoryEvent[] {
  // Calls get even times and returns odd ones, so that operations that touch stay concurrent.
  const events = history.flatMap(({ process, input, output, call, return: end }): HistoryEvent[] => {
    const invocation = { index: 0, timeUs: 2 * call, process, type: 'invoke', ...input } as const
    const response = output === undefined ? ({ type: 'info' } as const) : ({ type: 'ok', output } as const)
    return [invocation, { ...invocation, timeUs: 2 * end + 1, ...response }]
  })
  return events.sort((a, b) => a.timeUs - b.timeUs).map((event, index) => ({ ...event, index }))
}
