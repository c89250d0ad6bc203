/** The log in memory, and the rules by which a follower changes it (Raft 5.3 and 7). */
import assert from 'node:assert'
import type { Append, AppendResponse, Entry, InstallSnapshot, RaftMessage, Snapshot, VoteRequest } from './messages.ts'
import { hasBug } from './settings.ts'

export class Log {
  snapshot: Snapshot
  /** A snapshot of the leader, until it is stored. */
  incoming: Snapshot | undefined
  /** The position before the first entry. */
  base: { readonly index: number; readonly term: number | undefined }
  commit: number
  #entries: Entry[]
  /** The first index that was not handed out for saving. */
  #firstUnsaved: number
  /** The last index that was handed out for applying. */
  #lastHandedOut: number

  constructor(snapshot: Snapshot, entries: Entry[]) {
    this.snapshot = snapshot
    this.base = { index: snapshot.index, term: snapshot.term }
    this.commit = snapshot.index
    this.#entries = entries
    this.#firstUnsaved = this.lastIndex + 1
    this.#lastHandedOut = snapshot.index
  }

  get lastIndex(): number {
    return this.base.index + this.#entries.length
  }

  get hasUnapplied(): boolean {
    return this.commit > this.#lastHandedOut
  }

  termAt(index: number): number | undefined {
    return index === this.base.index ? this.base.term : this.#entries[index - this.base.index - 1]?.term
  }

  /** Both ends are included. */
  slice(first: number, last: number): Entry[] {
    return this.#entries.slice(first - this.base.index - 1, last - this.base.index)
  }

  push(entry: Entry): void {
    this.#entries.push(entry)
  }

  commitTo(index: number): void {
    assert(index <= this.lastIndex, 'the commit index is beyond the log')
    this.commit = Math.max(this.commit, index)
  }

  /** Returns the entries to save and the entries to apply since the last call. */
  handOut(): { entries: Entry[]; committed: Entry[] } {
    const entries = this.slice(this.#firstUnsaved, this.lastIndex)
    const committed = this.slice(this.#lastHandedOut + 1, this.commit)
    this.#firstUnsaved = this.lastIndex + 1
    this.#lastHandedOut = this.commit
    return { entries, committed }
  }

  /** Drops the entries that the node's own snapshot covers, except the last `keep` of them. */
  compact(snapshot: Snapshot, keep: number): void {
    if (snapshot.index <= this.snapshot.index) return
    this.snapshot = snapshot
    const index = snapshot.index - keep
    const base = { index, term: this.termAt(index) }
    this.#entries = this.slice(index + 1, this.lastIndex)
    this.base = base
  }

  /** Whether a candidate's log is at least as complete as this one. Raft 5.4.1. */
  allowsVoteFor({ lastLogIndex, lastLogTerm = -1 }: VoteRequest): boolean {
    const term =
      (hasBug('empty-log-votes-as-term-zero') ? this.#entries.at(-1)?.term : this.termAt(this.lastIndex)) ?? 0
    return lastLogTerm > term || (lastLogTerm === term && lastLogIndex >= this.lastIndex)
  }

  append({ prevLogIndex, prevLogTerm, entries, commit }: Append): AppendResponse {
    const skipsCommitCheck = hasBug('compacted-position-refused') && prevLogIndex < this.base.index
    if (prevLogIndex < this.commit && !skipsCommitCheck) return accepted(this.commit)
    if (this.termAt(prevLogIndex) !== prevLogTerm) {
      let hint = Math.min(prevLogIndex - 1, this.lastIndex)
      while (hint > this.commit && this.termAt(hint) === this.termAt(prevLogIndex)) hint--
      return { type: 'AppendResp', success: false, refusedIndex: prevLogIndex, hint }
    }
    const firstNew = entries.find(({ index, term }) => this.termAt(index) !== term)
    if (firstNew) {
      this.#truncateFrom(firstNew.index)
      this.#entries.push(...entries.slice(entries.indexOf(firstNew)))
    }
    const end = prevLogIndex + entries.length
    this.commitTo(Math.min(commit, end))
    return accepted(end)
  }

  /** Replaces the log with the snapshot, unless the log already has the last entry of the snapshot. */
  install({ snapshotIndex: index, snapshotTerm, data, term }: RaftMessage<InstallSnapshot>): AppendResponse {
    if (hasBug('second-snapshot-asserts')) assert(!this.incoming, 'a snapshot is already being installed')
    const isNew = index > this.commit || hasBug('outdated-snapshot-installed')
    if (isNew && this.termAt(index) !== snapshotTerm) {
      const base = { index, term: hasBug('install-takes-current-term') ? term : snapshotTerm }
      this.base = base
      this.snapshot = { ...base, data }
      this.incoming = this.snapshot
      this.#entries = []
      this.#firstUnsaved = index + 1
      this.#lastHandedOut = index
    }
    this.commitTo(index)
    return accepted(this.commit)
  }

  /** Truncates the log at the first uncommitted entry that differs from one of these. Only a bug calls this. */
  truncateAtConflict(entries: readonly Entry[]): void {
    const conflict = entries.find(
      ({ index, term }) => index > this.commit && index <= this.lastIndex && this.termAt(index) !== term,
    )
    if (conflict) this.#truncateFrom(conflict.index)
  }

  #truncateFrom(index: number): void {
    assert(index > this.commit, 'a committed entry conflicts')
    this.#entries.length = Math.min(this.#entries.length, index - this.base.index - 1)
    this.#firstUnsaved = Math.min(this.#firstUnsaved, index)
  }
}

function accepted(matchIndex: number): AppendResponse {
  return { type: 'AppendResp', success: true, matchIndex }
}
