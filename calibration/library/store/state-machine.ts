/** Applies committed entries to the keys and sessions, responds to their clients, and takes snapshots. */
import { configurationAt } from './configuration.ts'
import type { Command, Item, Respond, Result, Session, Snapshot, Value } from './messages.ts'
import { hasBug, snapshotEvery } from './settings.ts'
import { isSavingSnapshot, lastIndex, log, offsetOf, saveOwnSnapshot, snapshot, termAt } from './storage.ts'

/** Also the commit index, because entries are applied as soon as they are committed. */
export let applied = 0
export const data = new Map<string, Value>()
/** The clients that wait for an entry, by its index. */
export const writers = new Map<number, { readonly term: number; readonly respond: Respond }>()
export const unknownOutcome = { error: 'outcome unknown' }

const entriesPerBatch = 8
const sessions = new Map<string, Session>()
const readers = new Set<{ readonly index: number; readonly resolve: () => void }>()

export function commitUpTo(index: number): void {
  while (applied < index) {
    const end = Math.min(index, applied + entriesPerBatch)
    while (applied < end) applyNext()
    if (hasBug('snapshot-ahead-of-apply') && writers.has(index) && isSnapshotDue(index)) takeSnapshot(index)
  }
  for (const reader of readers) {
    if (reader.index > applied) continue
    readers.delete(reader)
    reader.resolve()
  }
  if (isSnapshotDue(applied)) takeSnapshot(applied)
}

/** `index` must be above `applied`. */
export function whenApplied(index: number): Promise<void> {
  return new Promise((resolve) => readers.add({ index, resolve }))
}

export function restore({ index, items }: Pick<Snapshot, 'index' | 'items'>): void {
  if (!hasBug('restore-keeps-deleted-keys')) data.clear()
  sessions.clear()
  for (const [table, key, value] of items) {
    if (table === 'data') data.set(key, value)
    else sessions.set(key, value)
  }
  applied = index
}

function applyNext(): void {
  const entry = log[offsetOf(++applied)]
  if (entry === undefined) throw new Error(`the log has no entry ${applied}`)
  const result = execute(entry.command)
  const writer = writers.get(applied)
  if (writer === undefined) return
  writers.delete(applied)
  const isOwnEntry = writer.term === entry.term || hasBug('reply-by-index')
  if (isOwnEntry && result !== undefined) writer.respond(200, result)
  else writer.respond(503, unknownOutcome)
}

/** Returns `undefined` if a later write of the same client has been executed already. */
function execute(command: Command): Result | undefined {
  if (command.f === undefined) return {}
  const { f, key, value = null, from, client, serial } = command
  const [lastSerial, lastResult] = sessions.get(client) ?? []
  if (lastSerial !== undefined && lastSerial >= serial) return lastSerial === serial ? lastResult : undefined
  const result = f === 'cas' ? { swapped: (data.get(key) ?? null) === from } : {}
  if (f === 'write' || result.swapped) data.set(key, value)
  if (f === 'delete') data.delete(key)
  if (f === 'append') data.set(key, `${data.get(key) ?? ''}${value}`)
  sessions.set(client, [serial, result])
  return result
}

function isSnapshotDue(index: number): boolean {
  return index - snapshot.index >= snapshotEvery && !isSavingSnapshot
}

function takeSnapshot(index: number): void {
  const items = [...data].map((pair): Item => ['data', ...pair])
  if (!hasBug('sessions-not-in-snapshot')) for (const pair of sessions) items.push(['session', ...pair])
  const stored = configurationAt(hasBug('uncommitted-members-in-snapshot') ? lastIndex() : applied)
  const configuration = stored.index > 0 ? stored : undefined
  // A disk error rejects the promise, and the process exits.
  void saveOwnSnapshot({ index, term: termAt(index) ?? 0, items, configuration })
}
