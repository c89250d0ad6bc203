/**
 * Do not read this file if you tune the fault search.
 * Each bug adapts the mechanism in a public report, and contains no code of that project.
 */

export type Store = keyof typeof definitions

/** Replaces a string that occurs exactly once. `file` is relative to the folder of the store. */
interface Edit {
  readonly file: string
  readonly from: string
  readonly to: string
}

interface Bug {
  readonly name: string
  readonly store: Store
  readonly mistake: string
  /** Issues and pull requests on GitHub. Not all of them are confirmed by the maintainers. */
  readonly source: string
  /** The outcome of the bug's plan. */
  readonly outcome: 'illegal' | 'stuck' | 'node-crash' | 'invariant'
  readonly edits: readonly Edit[]
}

/** The definition file for all bugs of a store. */
export const definitions = { library: 'members.yaml', streaming: 'kv.yaml', pipelined: 'kv.yaml' } as const

export const bugs: readonly Bug[] = [
  {
    name: 'members-survive-truncation',
    store: 'library',
    mistake: 'a follower keeps a configuration whose entry was truncated',
    source: 'camunda/camunda#57393',
    outcome: 'stuck',
    edits: [
      {
        file: 'store/follower.ts',
        from: '    reloadConfiguration()\n    try {',
        to: '    if (added.some(({ command }) => command.configuration)) reloadConfiguration()\n    try {',
      },
    ],
  },
  {
    name: 'restart-ignores-logged-members',
    store: 'library',
    mistake: 'a restarted node uses the configuration of its snapshot until it receives an entry',
    source: 'camunda/camunda#57389, #58304',
    outcome: 'stuck',
    edits: [
      {
        file: 'store/configuration.ts',
        from: 'reloadConfiguration(): void {\n  configuration = configurationAt(lastIndex())',
        to: 'reloadConfiguration(index = lastIndex()): void {\n  configuration = configurationAt(index)',
      },
      { file: 'store/server.ts', from: 'reloadConfiguration()\n', to: 'reloadConfiguration(snapshot.index)\n' },
    ],
  },
  {
    name: 'transfer-before-promotion-arrives',
    store: 'library',
    mistake: 'TimeoutNow does not wait for the log, and crashes a target that has missed its promotion',
    source: 'databendlabs/openraft#1805, #1806',
    outcome: 'node-crash',
    edits: [
      { file: 'store/transfer.ts', from: ' || match < lastIndex()) return', to: ') return' },
      {
        file: 'store/election.ts',
        from: '  if (!mayCampaign()) return\n',
        to: "  if (marks?.isTransfer && !isVoter(me)) throw new Error('the candidate has no place in the quorum')\n  if (!mayCampaign()) return\n",
      },
    ],
  },
  {
    name: 'commit-beyond-checked-entries',
    store: 'library',
    mistake: 'a follower commits up to its log end, although the request has confirmed only a prefix',
    source: 'atomix/copycat#265, rabbitmq/ra#508',
    outcome: 'illegal',
    edits: [
      {
        file: 'store/follower.ts',
        from: 'Math.min(leaderCommit, prevLogIndex + entries.length)',
        to: 'Math.min(leaderCommit, lastIndex())',
      },
    ],
  },
  {
    name: 'repeated-snapshot-fatal',
    store: 'library',
    mistake: 'a follower crashes if it receives the snapshot that it has already stored',
    source: 'camunda/camunda#14367',
    outcome: 'node-crash',
    edits: [
      { file: 'store/follower.ts', from: '  saveVote,\n', to: '  saveVote,\n  snapshot,\n' },
      {
        file: 'store/follower.ts',
        from: '  if (received.index <= applied) {',
        to: "  if (received.index === snapshot.index) throw new Error('the snapshot exists already')\n  if (received.index <= applied) {",
      },
    ],
  },
  {
    name: 'snapshot-cannot-start-over',
    store: 'library',
    mistake: 'a follower with a part of a snapshot refuses its first chunk, so the leader starts over forever',
    source: 'camunda/camunda#4784, RedisLabs/raft#162',
    outcome: 'stuck',
    edits: [
      {
        file: 'store/follower.ts',
        from: 'if (request.offset === 0) incoming =',
        to: 'if (request.offset === 0 && incoming?.name !== name) incoming =',
      },
    ],
  },
  {
    name: 'state-alone-unsynced',
    store: 'streaming',
    mistake: 'a batch with only the term and the vote is not synced',
    source: 'tikv/tikv#1610 (describes the risk), NodeDB-Lab/nodedb#161',
    outcome: 'illegal',
    edits: [
      {
        file: 'store/disk.ts',
        from: '    if (open.bytes < segmentBytes) return',
        to: '    if (open.bytes < segmentBytes && records.every(({ state }) => state)) return\n    if (open.bytes < segmentBytes) return',
      },
    ],
  },
  {
    name: 'tags-repeat-after-restart',
    store: 'streaming',
    mistake: 'request ids start over at a restart, so a replayed entry completes a new request',
    source: 'etcd-io/etcd#1064 (there, ids that may collide between nodes)',
    outcome: 'illegal',
    edits: [{ file: 'store/server.ts', from: "randomBytes(6).toString('base64url')", to: 'me' }],
  },
  {
    name: 'conflict-overwritten-in-place',
    store: 'streaming',
    mistake: 'a follower overwrites conflicting entries, and keeps the stale ones after them',
    source: 'mofa-org/mofa#1150, #1151',
    outcome: 'illegal',
    edits: [
      {
        file: 'store/log.ts',
        from: '      this.#truncateFrom(firstNew.index)\n      this.#entries.push(...entries.slice(entries.indexOf(firstNew)))',
        to: '      for (const entry of entries) this.#entries[entry.index - this.base.index - 1] = entry\n      this.#firstUnsaved = Math.min(this.#firstUnsaved, firstNew.index)',
      },
    ],
  },
  {
    name: 'lost-probe-not-repeated',
    store: 'streaming',
    mistake: 'a lost probe is repeated only if its follower has also been inactive',
    source: 'etcd-io/etcd#2089, #7042 (adapted)',
    outcome: 'stuck',
    edits: [
      {
        file: 'store/leader.ts',
        from: '      if (follower.match < this.#log.lastIndex &&',
        to: "      if (follower.mode === 'probe' && isActive(follower)) continue\n      if (follower.match < this.#log.lastIndex &&",
      },
    ],
  },
  {
    name: 'log-reset-before-snapshot',
    store: 'streaming',
    mistake: 'the log records an installation before the snapshot is on disk',
    source: 'etcd-io/etcd#12691',
    outcome: 'node-crash',
    edits: [
      {
        file: 'store/disk.ts',
        from: '    if (replacesLog) await this.save([{ reset: true }])\n    for (',
        to: '    for (',
      },
      {
        file: 'store/disk.ts',
        from: '    await fs.writeFile(',
        to: '    if (replacesLog) await this.save([{ reset: true }])\n    await fs.writeFile(',
      },
    ],
  },
  {
    name: 'late-append-truncates',
    store: 'pipelined',
    mistake: 'a follower truncates at any entry that it receives again, even without a conflict',
    source: 'ktoso/akka-raft#66',
    outcome: 'invariant',
    edits: [
      { file: 'store/follower.ts', from: 'import { append, contains,', to: 'import { append, base, contains,' },
      { file: 'store/follower.ts', from: '(entry) => !contains(entry)', to: '(entry) => entry.index > base.index' },
    ],
  },
  {
    name: 'snapshot-loop-at-log-start',
    store: 'pipelined',
    mistake: 'a leader finds no term for the position before its log, and sends its snapshot again and again',
    source: 'apache/ratis#420',
    outcome: 'stuck',
    edits: [
      { file: 'store/replicator.ts', from: 'import { entriesFrom,', to: 'import { entriesFrom, entryAt,' },
      {
        file: 'store/replicator.ts',
        from: '= termAt(prevLogIndex)',
        to: '= prevLogIndex === 0 ? termAt(0) : entryAt(prevLogIndex)?.term',
      },
    ],
  },
  {
    name: 'offsets-survive-failed-write',
    store: 'pipelined',
    mistake: 'the offsets of a failed write are not rolled back, so its repetition leaves junk in the segment',
    source: 'hashicorp/raft-wal#32',
    outcome: 'node-crash',
    edits: [
      {
        file: 'store/segments.ts',
        from: '  for (const line of lines) {\n    size += line.length\n    segment.ends.push(size)\n  }\n',
        to: '',
      },
      {
        file: 'store/segments.ts',
        from: '  const { bytesWritten } =',
        to: '  for (const line of lines) segment.ends.push((segment.ends.at(-1) ?? 0) + line.length)\n  const { bytesWritten } =',
      },
    ],
  },
  {
    name: 'idle-leader-skips-read-quorum',
    store: 'pipelined',
    mistake: 'a leader that has applied its whole log serves reads without a round of heartbeats',
    source: 'deventlab/d-engine#381, #383',
    outcome: 'illegal',
    edits: [
      {
        file: 'store/leader.ts',
        from: 'import { commitIndex, commitUpTo,',
        to: 'import { commitIndex, commitUpTo, lastApplied,',
      },
      {
        file: 'store/leader.ts',
        from: 'if (!(await this.#verify()))',
        to: 'if (lastApplied < lastIndex() && !(await this.#verify()))',
      },
    ],
  },
  {
    name: 'sessions-expire-by-own-clock',
    store: 'pipelined',
    mistake: 'each node expires sessions by its own wall clock while it applies an entry',
    source: 'matrixarkai/TemporalStore#1710 (there, deadlines of keys)',
    outcome: 'illegal',
    edits: [
      {
        file: 'store/messages.ts',
        from: '  readonly result: object\n',
        to: '  readonly result: object\n  readonly expiresAtMs: number\n',
      },
      {
        file: 'store/state-machine.ts',
        from: '  const session = sessions.get(client)\n',
        to: '  if ((sessions.get(client)?.expiresAtMs ?? Infinity) < Date.now()) sessions.delete(client)\n  const session = sessions.get(client)\n',
      },
      {
        file: 'store/state-machine.ts',
        from: '{ serial, result })',
        to: '{ serial, result, expiresAtMs: Date.now() + 30_000 })',
      },
    ],
  },
]
