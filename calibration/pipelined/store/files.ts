/**
 * The stable store, which has the term and the vote, and the snapshot store. Both replace whole files by renaming.
 * A disk error in either makes the process exit.
 */
import { closeSync, fsyncSync, openSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Position, Snapshot, State } from './messages.ts'
import { directory, hasBug } from './settings.ts'

export let currentTerm = 0
export let votedFor: string | undefined
/** The newest snapshot on disk. */
export let snapshot: Snapshot = { index: 0, term: 0, data: { keys: [], sessions: [] } }
/** The number of snapshots that are being saved, or wait for that. */
export let pendingSnapshots = 0

const retainedSnapshots = 2
let lastSave = Promise.resolve()

export const pathOf = (name: string): string => join(directory, name)

export function recoverFiles(): void {
  // The previous process may have died between a rename and the sync of the directory.
  syncNow(directory)
  // `existsSync` would also return false after a disk error.
  if (readdirSync(directory).includes('stable'))
    ({ currentTerm, votedFor } = JSON.parse(readFileSync(pathOf('stable'), 'utf8')))
  const newest = snapshotNames().at(-1)
  if (newest === undefined) return
  const [header = '', data = ''] = readFileSync(pathOf(newest), 'utf8').split('\n')
  snapshot = { ...JSON.parse(header), data: JSON.parse(data) }
}

/** Blocks until both values are durable, so that no message can reveal them earlier. */
export function saveTermAndVote(term: number, vote: string | undefined): void {
  writeFileSync(pathOf('stable.tmp'), JSON.stringify({ currentTerm: term, votedFor: vote }))
  syncNow(pathOf('stable.tmp'))
  renameSync(pathOf('stable.tmp'), pathOf('stable'))
  syncNow(directory)
  currentTerm = term
  votedFor = vote
}

/** Saves one snapshot at a time, and skips one that is no longer the newest. `contents` is called after the header. */
export function saveSnapshot({ index, term }: Position, contents: () => State): Promise<void> {
  pendingSnapshots++
  lastSave = lastSave.then(async () => {
    if (index > snapshot.index) await writeSnapshot({ index, term }, contents)
    pendingSnapshots--
  })
  return lastSave
}

export async function syncDirectory(): Promise<void> {
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

/** Syncs a file or a directory, and blocks meanwhile. */
export function syncNow(path: string): void {
  const descriptor = openSync(path, 'r')
  fsyncSync(descriptor)
  closeSync(descriptor)
}

async function writeSnapshot(position: Position, contents: () => State): Promise<void> {
  const handle = await open(pathOf('snapshot.tmp'), 'w')
  await handle.writeFile(`${JSON.stringify(position)}\n`)
  const saved = { ...position, data: contents() }
  await handle.writeFile(JSON.stringify(saved.data))
  await handle.sync()
  await handle.close()
  await rename(pathOf('snapshot.tmp'), pathOf(`snapshot-${saved.term}-${saved.index}`))
  await syncDirectory()
  for (const name of snapshotNames().slice(0, -retainedSnapshots)) await rm(pathOf(name))
  snapshot = saved
}

/** The oldest comes first. */
function snapshotNames(): string[] {
  const names = readdirSync(directory).filter((name) => name.startsWith('snapshot-'))
  const indexOf = (name: string) => Number(name.split('-')[2])
  return hasBug('snapshots-sorted-as-strings') ? names.sort() : names.sort((a, b) => indexOf(a) - indexOf(b))
}
