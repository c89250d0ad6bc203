/** Receives entries and snapshots from the leader. */
import { configurationAt, reloadConfiguration } from './configuration.ts'
import { acceptLeader, noteNewEntries } from './election.ts'
import type { AppendReply, AppendRequest, Item, Snapshot, SnapshotReply, SnapshotRequest } from './messages.ts'
import { hasBug } from './settings.ts'
import { applied, commitUpTo, restore } from './state-machine.ts'
import {
  base,
  lastIndex,
  log,
  offsetOf,
  saveReceivedSnapshot,
  saveVote,
  term,
  termAt,
  writeEntries,
} from './storage.ts'

/** The chunks of a snapshot that have arrived so far. */
let incoming: { readonly name: string; readonly items: Item[]; nextOffset: number } | undefined

export function onAppend(request: AppendRequest): AppendReply {
  if (!acceptLeader(request)) return { term, success: false, conflictIndex: 1 }
  const { prevLogIndex, prevLogTerm, entries, leaderCommit } = request
  if (prevLogIndex > lastIndex()) return { term, success: false, conflictIndex: lastIndex() + 1 }
  const skipsCheck = hasBug('compacted-term-unchecked') && prevLogTerm === 0
  if (prevLogIndex >= base.index && termAt(prevLogIndex) !== prevLogTerm && !skipsCheck) {
    if (hasBug('conflict-hint-is-log-end')) return { term, success: false, conflictIndex: lastIndex() + 1 }
    let conflictIndex = prevLogIndex
    while (conflictIndex > base.index + 1 && termAt(conflictIndex - 1) === termAt(prevLogIndex)) conflictIndex--
    return { term, success: false, conflictIndex }
  }
  const firstNew = entries.find((entry) => entry.index > base.index && termAt(entry.index) !== entry.term)
  if (firstNew !== undefined) {
    const added = entries.slice(entries.indexOf(firstNew))
    log.splice(offsetOf(firstNew.index), Infinity, ...added)
    reloadConfiguration()
    try {
      writeEntries(added)
    } catch (error) {
      if (!hasBug('unwritten-entries-acknowledged')) throw error
      return { term, success: false, conflictIndex: firstNew.index }
    }
  }
  commitUpTo(Math.min(leaderCommit, prevLogIndex + entries.length))
  if (entries.length > 0) noteNewEntries()
  return { term, success: true }
}

export function onSnapshot(request: SnapshotRequest): SnapshotReply {
  if (!acceptLeader(request)) return { term, success: false }
  const name = `${request.term}/${request.lastIncludedIndex}`
  if (hasBug('partial-snapshot-blocks-next') && incoming && !incoming.name.startsWith(`${request.term}/`))
    return { term, success: false }
  if (request.offset === 0) incoming = { name, items: [], nextOffset: 0 }
  if (hasBug('chunk-without-start')) incoming ??= { name, items: [], nextOffset: request.offset }
  if (incoming?.name !== name || incoming.nextOffset !== request.offset) return { term, success: false }
  incoming.items.push(...request.data)
  incoming.nextOffset++
  if (request.done) {
    const { lastIncludedIndex, lastIncludedTerm } = request
    const configuration = hasBug('installed-snapshot-keeps-members') ? configurationAt(applied) : request.configuration
    install({ index: lastIncludedIndex, term: lastIncludedTerm, items: incoming.items, configuration })
    incoming = undefined
  }
  return { term, success: true }
}

function install(received: Snapshot): void {
  if (received.index <= applied) {
    console.log(`got old snapshot ${received.index} at ${applied}`)
    if (hasBug('old-snapshot-installed') && received.index < applied) restore({ index: applied, items: received.items })
    return
  }
  saveReceivedSnapshot(received)
  restore(received)
  reloadConfiguration()
  console.log(`installed snapshot ${received.index}`)
  if (hasBug('snapshot-sets-term') && received.term < term) saveVote(received.term, null)
  commitUpTo(received.index)
}
