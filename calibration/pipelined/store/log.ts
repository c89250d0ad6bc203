/**
 * The log in memory. Changes take effect here at once, and reach the segments through a queue of disk jobs. Appends
 * that wait in the queue are merged into one write. A failed job is repeated until it succeeds.
 */
import { pendingSnapshots, snapshot } from './files.ts'
import type { Entry, Position } from './messages.ts'
import { type Batch, recoverSegments, removePrefix, removeSuffix, writeBatch } from './segments.ts'
import { hasBug, sleep, trailingLogs } from './settings.ts'

interface Job {
  readonly run: () => Promise<void>
  /** Only for appends. */
  readonly batch?: Batch
  /** The index up to which the disk matches the memory after this job. */
  storedIndex: number
  readonly waiters: ((isStored: boolean) => void)[]
}

/** The position before the first entry. It is never above the snapshot. */
export let base: Position = { index: 0, term: 0 }
/** The entries up to this index are durable. */
export let storedIndex = 0

const retryMs = 100
const hasTimeout = hasBug('timed-out-write-goes-on') || hasBug('timed-out-write-counted-twice')
const diskTimeoutMs = 2000
let entries: Entry[] = []
/** The first job is running. */
const jobs: Job[] = []
let onStored = (): void => {}

export const lastPosition = (): Position => entries.at(-1) ?? base
export const lastIndex = (): number => base.index + entries.length
export const entryAt = (index: number): Entry | undefined => entries[index - base.index - 1]
export const termAt = (index: number): number | undefined => (index === base.index ? base : entryAt(index))?.term

/** Compacted entries are committed, so they match those of any current leader. */
export function contains({ index, term }: Position): boolean {
  return index < base.index || termAt(index) === term
}

export function entriesFrom(index: number, maxCount: number): Entry[] {
  const offset = index - base.index - 1
  return entries.slice(offset, offset + maxCount)
}

/** Loads the log after the snapshot has been loaded. `listener` is called after each disk job. */
export function recoverLog(listener: () => void): void {
  onStored = listener
  const recovered = recoverSegments()
  base = recovered?.previous ?? { index: snapshot.index, term: snapshot.term }
  entries = recovered?.entries ?? []
  storedIndex = lastIndex()
  if (base.index > snapshot.index)
    throw new Error(`the log begins after ${base.index}, beyond snapshot ${snapshot.index}`)
  // A crash can come between the saving of a snapshot and the reset of the log.
  const fitsSnapshot = hasBug('recovery-compares-only-index') ? lastIndex() >= snapshot.index : contains(snapshot)
  if (!fitsSnapshot) reset(snapshot)
}

export function append(added: readonly Entry[]): void {
  const { index, term } = lastPosition()
  entries.push(...added)
  const waiting = jobs.length > 1 ? jobs.at(-1) : undefined
  if (waiting?.batch !== undefined) {
    waiting.batch.entries.push(...added)
    waiting.storedIndex = lastIndex()
    return
  }
  const batch = { previous: { index, term }, entries: [...added] }
  enqueue({ run: () => writeBatch(batch), batch, storedIndex: lastIndex(), waiters: [] })
}

/** Removes the entries from `index` on. */
export function truncate(index: number): void {
  entries.length = index - base.index - 1
  if (!hasBug('stored-index-survives-truncation')) storedIndex = Math.min(storedIndex, index - 1)
  for (const job of hasBug('running-sync-outlives-truncation') ? jobs.slice(1) : jobs)
    job.storedIndex = Math.min(job.storedIndex, index - 1)
  if (hasBug('truncation-lost-during-snapshot') && pendingSnapshots > 0) return
  enqueue({ run: () => removeSuffix(index), storedIndex: 0, waiters: [] })
}

/** Replaces the whole log by a snapshot that is durable. */
export function reset({ index, term }: Position): void {
  base = { index, term }
  entries = []
  storedIndex = index
  for (const job of jobs) job.storedIndex = 0
  enqueue({ run: () => removeSuffix(0), storedIndex: 0, waiters: [] })
}

/** Removes the entries that a durable snapshot covers, except for the trailing ones. */
export function compact(snapshotIndex: number): void {
  const last = entryAt(snapshotIndex - trailingLogs)
  if (last === undefined) return
  entries = entries.slice(last.index - base.index)
  base = { index: last.index, term: last.term }
  enqueue({ run: () => removePrefix(last.index), storedIndex: 0, waiters: [] })
}

/** Waits until all changes so far are durable. Returns `false` as soon as the disk reports an error. */
export function whenStored(): Promise<boolean> {
  const last = jobs.at(-1)
  return last === undefined ? Promise.resolve(true) : new Promise((resolve) => last.waiters.push(resolve))
}

function enqueue(job: Job): void {
  if (jobs.push(job) === 1) void runJobs()
}

/** Only a bug calls this. The work goes on after the timeout. */
function withTimeout(work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the disk has timed out')), diskTimeoutMs)
    work.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

async function runJobs(): Promise<void> {
  for (let job = jobs[0]; job !== undefined; job = jobs[0]) {
    try {
      await (hasTimeout ? withTimeout(job.run()) : job.run())
      storedIndex = Math.max(storedIndex, job.storedIndex)
    } catch (error) {
      console.log(`cannot write the log: ${error}`)
      for (const { waiters } of jobs) for (const resolve of waiters.splice(0)) resolve(false)
      await sleep(retryMs)
      if (!(hasBug('failed-batch-skipped') && job.batch !== undefined)) continue
    }
    for (const resolve of job.waiters) resolve(true)
    onStored()
    jobs.shift()
  }
}
