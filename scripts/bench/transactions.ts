/** Generates legal histories of transactions, as events in the format `jepsen-json`, one on each line. */
import { chances } from '../../checker/tests/chances.fixture.ts'
import { randomFrom } from './histories.ts'

type Part = readonly [f: 'r' | 'w', key: number, value: number | null]

interface Client {
  readonly process: number
  /** A transaction takes four steps: invocation, snapshot, commit and response. */
  step: number
  parts: readonly Part[]
  snapshot: number
  isAborted: boolean
}

/**
 * Ten clients read and blindly write unique values to ten registers. A new key replaces one that was written 32 times.
 * A `strict` store executes each transaction at one moment. A `snapshot` store reads from a snapshot, and the first
 * committer wins. Aborted transactions do not count.
 */
export function registerTransactions(count: number, store: 'strict' | 'snapshot'): string {
  const { below } = randomFrom(1)
  const keys = Array.from({ length: 10 }, (_, key) => ({ key, writes: 0 }))
  const clients = keys.map((_, process): Client => ({ process, step: 0, parts: [], snapshot: 0, isAborted: false }))
  const versions = new Map<number, { readonly at: number; readonly value: number | null }[]>()
  const lines: string[] = []
  let [clock, started, written] = [0, 0, 0]

  function drawPart(): Part {
    const slot = keys[below(keys.length)] ?? { key: 0, writes: 0 }
    if (slot.writes === 32) Object.assign(slot, { key: slot.key + keys.length, writes: 0 })
    if (below(2) === 1) return ['r', slot.key, null]
    slot.writes++
    return ['w', slot.key, ++written]
  }

  function commit(client: Client): void {
    const at = store === 'snapshot' ? client.snapshot : clock
    const own = new Map<number, number | null>()
    const parts = client.parts.map(([f, key, value]): Part => {
      if (f === 'w') own.set(key, value)
      return [f, key, own.get(key) ?? versions.get(key)?.findLast((each) => each.at <= at)?.value ?? null]
    })
    client.isAborted = [...own.keys()].some((key) => versions.get(key)?.some((each) => each.at > at))
    if (client.isAborted) return void started--
    client.parts = parts
    clock++
    for (const [key, value] of own) versions.getOrInsert(key, []).push({ at: clock, value })
  }

  while (started < count || clients.some(({ step }) => step > 0)) {
    const client = clients[below(clients.length)]
    if (client === undefined || (client.step === 0 && started === count)) continue
    const record = (type: string) =>
      lines.push(JSON.stringify({ type, process: client.process, f: 'txn', value: client.parts }))
    if (client.step === 0) {
      started++
      client.parts = Array.from({ length: 1 + below(4) }, drawPart)
      record('invoke')
    } else if (client.step === 1) client.snapshot = clock
    else if (client.step === 2) commit(client)
    else record(client.isAborted ? 'fail' : 'ok')
    client.step = (client.step + 1) % 4
  }
  return lines.join('\n')
}

/** Twenty clients append to six lists at a time and read them. A new list replaces one that has 100 items. */
export function appendTransactions(count: number): string {
  const clients = 20
  const below = chances(1)
  const lists = Array.from({ length: 6 }, (_, key) => ({ key, items: [] as number[] }))
  const running: object[] = []
  const lines: string[] = []
  for (let id = 0; id < count; id++) {
    const parts = Array.from({ length: 1 + below(4) }, (_, place) => {
      const list = lists[below(lists.length)] ?? { key: 0, items: [] }
      if (list.items.length === 100) Object.assign(list, { key: list.key + lists.length, items: [] })
      if (below(2) === 0) return ['r', list.key, [...list.items]]
      list.items.push(4 * id + place)
      return ['append', list.key, 4 * id + place]
    })
    const transaction = { process: id % clients, f: 'txn' }
    const asked = parts.map(([f, key, value]) => [f, key, f === 'r' ? null : value])
    lines.push(JSON.stringify({ type: 'invoke', ...transaction, value: asked }))
    running.push({ type: 'ok', ...transaction, value: parts })
    if (running.length === clients) lines.push(JSON.stringify(running.shift()))
  }
  return lines.join('\n')
}
