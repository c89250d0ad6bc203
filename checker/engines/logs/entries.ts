/** Collects what a history says about each log: its entries in the order of their positions, its writes and its reads. */
import { placeOf } from '../../base/data/place-of.ts'
import type { Batch, LogOperation, LogValue } from './operations.ts'

/** A position with a value, as an acknowledgement or a poll showed it. */
export interface Entry {
  readonly position: number
  readonly value: LogValue
  /** The earliest write that was acknowledged with this position and value. */
  write: LogOperation | undefined
  /** The poll that first returned it. */
  poll: LogOperation | undefined
  isInFinalPoll: boolean
  /** Another entry with the same position. */
  readonly rival: Entry | undefined
}

/** The part of a poll that is about one key. */
export interface Read extends Batch {
  readonly poll: LogOperation
  /** The read began after all writes had begun, and after all acknowledgements. */
  readonly isFinal: boolean
}

export interface Log {
  readonly key: string
  /** In the order of their positions. */
  readonly entries: readonly Entry[]
  /** Also those that failed or timed out. */
  readonly writes: readonly LogOperation[]
  /** In the order of their calls. */
  readonly reads: readonly Read[]
  /** The final polls that failed or timed out. */
  readonly failures: readonly LogOperation[]
}

export function logsOf(operations: readonly LogOperation[], isUnfinished = false): readonly Log[] {
  const lastWrite = isUnfinished ? Number.POSITIVE_INFINITY : lastWriteTime(operations)
  const byKey = new Map<string, { writes: LogOperation[]; reads: Read[] }>()
  const of = (name: string) => {
    const known = byKey.get(name) ?? { writes: [], reads: [] }
    if (known.writes.length + known.reads.length === 0) byKey.set(name, known)
    return known
  }
  for (const op of operations) {
    const { input, output } = op
    if (input.kind === 'write') of(input.key).writes.push(op)
    if (typeof output !== 'object' || output === null) continue
    for (const { key, from, removedBefore, pairs } of output) {
      of(key).reads.push({ key, from, removedBefore, pairs, poll: op, isFinal: op.call > lastWrite })
    }
  }
  const failures = failuresByKey(operations.filter(({ call }) => call > lastWrite))
  return Array.from(byKey, ([key, { writes, reads }]) => {
    reads.sort((a, b) => a.poll.call - b.poll.call)
    return { key, entries: entriesOf(writes, reads), writes, reads, failures: failures.get(key) ?? [] }
  })
}

/** The place of the first entry at this position or after it. */
export function placeAt({ entries }: Log, position: number): number {
  return placeOf(entries, (entry) => entry.position < position)
}

/** The operation that first showed an entry. */
export function witnessOf({ write, poll }: Entry): LogOperation {
  const first = write === undefined || (poll !== undefined && poll.return < write.return) ? poll : write
  if (first === undefined) throw new Error('an entry has neither a write nor a poll')
  return first
}

export function writtenBy({ input }: LogOperation): LogValue {
  return input.kind === 'write' ? input.value : null
}

function lastWriteTime(operations: readonly LogOperation[]): number {
  let last = Number.NEGATIVE_INFINITY
  for (const op of operations) {
    if (op.input.kind === 'write') last = Math.max(last, typeof op.output === 'number' ? op.return : op.call)
  }
  return last
}

function failuresByKey(operations: readonly LogOperation[]): ReadonlyMap<string, readonly LogOperation[]> {
  const byKey = new Map<string, LogOperation[]>()
  for (const op of operations) {
    if (op.input.kind !== 'poll' || Array.isArray(op.output)) continue
    for (const [key] of op.input.from) {
      const ofKey = byKey.get(key) ?? []
      ofKey.push(op)
      byKey.set(key, ofKey)
    }
  }
  return byKey
}

function entriesOf(writes: readonly LogOperation[], reads: readonly Read[]): readonly Entry[] {
  const entries: Entry[] = []
  const byPosition = new Map<number, Entry>()
  /** For positions with several values. It keeps the time linear if a system gives all entries the same position. */
  const contested = new Map<number, Map<LogValue, Entry>>()
  const entryAt = (position: number, value: LogValue): Entry => {
    const rival = byPosition.get(position)
    const known = rival === undefined || rival.value === value ? rival : contested.get(position)?.get(value)
    if (known !== undefined) return known
    const entry = { position, value, write: undefined, poll: undefined, isInFinalPoll: false, rival }
    entries.push(entry)
    if (rival === undefined) byPosition.set(position, entry)
    else contested.set(position, (contested.get(position) ?? new Map<LogValue, Entry>()).set(value, entry))
    return entry
  }
  for (const write of writes) {
    if (typeof write.output !== 'number') continue
    const entry = entryAt(write.output, writtenBy(write))
    if (entry.write === undefined || write.call < entry.write.call) entry.write = write
  }
  for (const { pairs, poll, isFinal } of reads) {
    for (const pair of pairs) {
      const entry = entryAt(pair[0], pair[1])
      if (entry.poll === undefined || poll.return < entry.poll.return) entry.poll = poll
      if (isFinal) entry.isInFinalPoll = true
    }
  }
  return entries.sort((a, b) => a.position - b.position)
}
