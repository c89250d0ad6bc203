/** Applies committed entries in the background, responds to their clients, and takes and restores snapshots. */
import { pendingSnapshots, saveSnapshot, snapshot } from './files.ts'
import { compact, entryAt, termAt } from './log.ts'
import {
  notLeader,
  type Outcome,
  type Session,
  type Snapshot,
  unknownOutcome,
  type Value,
  type Write,
} from './messages.ts'
import { hasBug, snapshotEvery } from './settings.ts'

export let commitIndex = 0
export let lastApplied = 0
/** The clients that wait for an entry, by its index. They keep waiting if the leader steps down. */
export const writers = new Map<number, (outcome: Outcome) => void>()

/** The apply queue yields to the event loop after this many entries. */
const maxApplyEntries = 8
let keys = new Map<string, Value>()
let sessions = new Map<string, Session>()
const readers = new Set<{ readonly index: number; readonly resolve: () => void }>()
let isApplyScheduled = false

export const readKey = (key: string): Value => keys.get(key) ?? null

export function commitUpTo(index: number): void {
  commitIndex = Math.max(commitIndex, index)
  if (isApplyScheduled || lastApplied >= commitIndex) return
  isApplyScheduled = true
  setImmediate(applyBatch)
}

export function whenApplied(index: number): Promise<void> {
  return index <= lastApplied ? Promise.resolve() : new Promise((resolve) => readers.add({ index, resolve }))
}

export function restore({ index, data }: Snapshot): void {
  keys = new Map(data.keys)
  sessions = new Map(data.sessions)
  lastApplied = index
  commitIndex = index
  wakeReaders()
}

/** Responds to the clients whose entries, from `firstIndex` on, leave this log. Other nodes may still commit them. */
export function abandonWriters(firstIndex: number): void {
  for (const [index, respond] of writers) {
    if (index < firstIndex) continue
    writers.delete(index)
    respond(hasBug('removed-entry-says-not-leader') ? notLeader : unknownOutcome)
  }
}

function applyBatch(): void {
  const end = Math.min(commitIndex, lastApplied + maxApplyEntries)
  while (lastApplied < end) {
    const entry = entryAt(++lastApplied)
    if (entry === undefined) throw new Error(`the log has no entry ${lastApplied}`)
    if (entry.command === undefined) continue
    const outcome = execute(entry.command)
    writers.get(lastApplied)?.(outcome)
    writers.delete(lastApplied)
  }
  wakeReaders()
  if (lastApplied - snapshot.index >= snapshotEvery && pendingSnapshots === 0) void takeSnapshot()
  isApplyScheduled = false
  commitUpTo(commitIndex)
}

function execute({ f, key, value = null, from, client, serial }: Write): Outcome {
  const session = sessions.get(client)
  if (session?.serial === serial) return { status: 200, body: session.result }
  if (session !== undefined && session.serial > serial) return unknownOutcome
  const result = f === 'cas' ? { swapped: readKey(key) === from } : {}
  if (f === 'write' || result.swapped) keys.set(key, value)
  if (f === 'delete') keys.delete(key)
  if (f === 'append') keys.set(key, `${readKey(key) ?? ''}${value}`)
  if (!hasBug('sessions-only-on-leader') || writers.has(lastApplied)) sessions.set(client, { serial, result })
  return { status: 200, body: result }
}

function wakeReaders(): void {
  for (const reader of readers) {
    if (reader.index > lastApplied) continue
    readers.delete(reader)
    reader.resolve()
  }
}

/** Copies the state, because entries are applied while the snapshot is saved. */
async function takeSnapshot(): Promise<void> {
  const index = hasBug('snapshot-at-commit-index') ? commitIndex : lastApplied
  const savedKeys = hasBug('snapshot-shares-live-keys') ? keys : new Map(keys)
  const savedSessions = [...sessions]
  await saveSnapshot({ index, term: termAt(index) ?? 0 }, () => ({ keys: [...savedKeys], sessions: savedSessions }))
  console.log(`took snapshot ${index}`)
  compact(Math.min(index, lastApplied))
}
