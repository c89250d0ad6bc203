/**
 * Do not read this file if you tune the suite.
 * Each bug adapts the mechanism in a public report, and contains no code of that project.
 */
import { rewritesLog } from '../disk-reports/designs.ts'
import type { Edit } from '../edits.ts'
import type { Bug, BugSet } from './bug-set.ts'

/** A node survives a snapshot that it cannot save. It keeps its log, and tries again later. */
const survivesFailedSnapshots: readonly Edit[] = [
  {
    file: 'store/files.ts',
    from: '  lastSave = lastSave.then(async () => {',
    to: '  const save = lastSave.then(async () => {',
  },
  {
    file: 'store/files.ts',
    from: '    pendingSnapshots--\n  })\n  return lastSave',
    to: `  }).finally(() => pendingSnapshots--)
  lastSave = save.catch(() => {})
  return save`,
  },
  {
    file: 'store/files.ts',
    from: "  const handle = await open(pathOf('snapshot.tmp'), 'w')",
    to: "  const handle = await open(pathOf('snapshot.tmp'), 'w')\n  let saved\n  try {",
  },
  { file: 'store/files.ts', from: '  const saved = {', to: '  saved = {' },
  {
    file: 'store/files.ts',
    from: '  await handle.close()\n  await rename(',
    to: '  } finally {\n    await handle.close()\n  }\n  await rename(',
  },
  { file: 'store/follower.ts', from: "    if (!hasBug('failed-snapshot-blocks-later-ones')) throw error\n", to: '' },
  {
    file: 'store/state-machine.ts',
    from: 'void takeSnapshot()',
    to: "takeSnapshot().catch((error) => console.log('cannot take a snapshot: ' + error))",
  },
]

/** As in etcd, a leader never sends entries again that a follower has acknowledged. */
const trustsMatchIndex: Edit = {
  file: 'store/replicator.ts',
  from: 'Math.max(1, indexesOf(response).retryFrom ?? 0)',
  to: 'Math.max(this.matchIndex + 1, indexesOf(response).retryFrom ?? 0)',
}

const diskBugs: readonly Bug[] = [
  {
    name: 'read-error-ends-log',
    mistake: 'recovery takes an error in reading a segment for the end of its data',
    harm: 'the segment is removed as empty, so the node loses acknowledged entries, or has a gap and never starts again',
    source: 'ArcadeData/arcadedb#4320 (the log of a database, not of a Raft library)',
    edits: [
      {
        file: 'store/segments.ts',
        from: "  const text = readFileSync(file, 'utf8')",
        to: `  let text = ''
  try {
    text = readFileSync(file, 'utf8')
  } catch (error) {
    if (!hasBug('read-error-ends-log')) throw error
  }`,
      },
    ],
  },
  {
    name: 'failed-install-acknowledged',
    mistake: 'the leader is told that a snapshot has arrived, although the follower could not save it',
    harm: 'the match index is beyond the log of the follower, which refuses all appends until the next snapshot or leader',
    source: 'deventlab/d-engine#308',
    edits: [
      {
        file: 'store/follower.ts',
        from: '    return storageError\n  }',
        to: "    return hasBug('failed-install-acknowledged') ? { term: currentTerm, success: true } : storageError\n  }",
      },
    ],
  },
  {
    name: 'short-write-counts-as-whole',
    mistake: 'the number of written bytes is ignored when a snapshot is saved',
    harm: 'a part of a snapshot is renamed into place, and the node cannot start until a later snapshot replaces it',
    source: 'tidesdb/tidesdb#648 (the files of a database, not of a Raft library)',
    edits: [
      {
        file: 'store/files.ts',
        from: 'await handle.writeFile(JSON.stringify(saved.data))',
        to: "await handle[hasBug('short-write-counts-as-whole') ? 'write' : 'writeFile'](JSON.stringify(saved.data))",
      },
    ],
  },
  {
    name: 'failed-truncation-skipped',
    mistake: 'after a failed truncation of the log, the node goes on appending',
    harm: 'new entries follow the stale ones or a hole, so the node cannot start. Or they go to a removed segment, and fail',
    source: 'nats-io/nats-server#3911, #3870',
    edits: [
      {
        file: 'store/log.ts',
        from: '  enqueue({ run: () => removeSuffix(index),',
        to: `  const onError = (error) => {
    if (!hasBug('failed-truncation-skipped')) throw error
    console.log('cannot truncate the log: ' + error)
  }
  enqueue({ run: () => removeSuffix(index).catch(onError),`,
      },
    ],
  },
  {
    name: 'term-file-rewritten-in-place',
    mistake: 'the file with the term and the vote is emptied and written again, and an incomplete one counts as absent',
    harm: 'a node that dies in between returns in term 0, and can vote or campaign again in a term that has had a leader',
    source: 'ClickHouse/ClickHouse#111454',
    edits: [
      {
        file: 'store/files.ts',
        from: "  writeFileSync(pathOf('stable.tmp'),",
        to: "  const file = pathOf(hasBug('term-file-rewritten-in-place') ? 'stable' : 'stable.tmp')\n  writeFileSync(file,",
      },
      {
        file: 'store/files.ts',
        from: "  syncNow(pathOf('stable.tmp'))\n  renameSync(pathOf('stable.tmp'),",
        to: "  syncNow(file)\n  if (file !== pathOf('stable')) renameSync(file,",
      },
      {
        file: 'store/files.ts',
        from: "JSON.parse(readFileSync(pathOf('stable'), 'utf8'))",
        to: "parseStable(readFileSync(pathOf('stable'), 'utf8'))",
      },
      {
        file: 'store/files.ts',
        from: '/** The oldest comes first. */',
        to: `function parseStable(text) {
  return hasBug('term-file-rewritten-in-place') && !text.endsWith('}') ? { currentTerm: 0 } : JSON.parse(text)
}

/** The oldest comes first. */`,
      },
    ],
  },
  {
    name: 'log-stays-failed',
    mistake: 'after one disk error, the log refuses all changes until the node is restarted',
    harm: 'the node runs on after the repair, but acknowledges no entry, so no majority that needs it commits',
    source: 'ArcadeData/arcadedb#5345, #7037 (with Apache Ratis)',
    edits: [
      { file: 'store/log.ts', from: 'let onStored =', to: 'let failure\nlet onStored =' },
      {
        file: 'store/log.ts',
        from: '      await (hasTimeout ?',
        to: '      if (failure !== undefined) throw failure\n      await (hasTimeout ?',
      },
      {
        file: 'store/log.ts',
        from: '      await sleep(retryMs)',
        to: "      if (hasBug('log-stays-failed')) failure = error\n      await sleep(retryMs)",
      },
    ],
  },
]

const otherBugs: readonly Bug[] = [
  {
    name: 'late-append-follows-snapshot',
    mistake: "the entries of a late append from before the follower's snapshot are placed directly after that snapshot",
    harm: 'old commands take the indexes of new ones of the same term, whose writes are missing once this node leads',
    source: 'RedisLabs/raft#49 (there, only an append from the start of the log)',
    edits: [
      { file: 'store/follower.ts', from: 'import { append, contains,', to: 'import { append, base, contains,' },
      {
        file: 'store/follower.ts',
        from: '  const added = entries.filter(',
        to: `  const shift = hasBug('late-append-follows-snapshot') ? Math.max(0, base.index - prevLogIndex) : 0
  const added = entries.map((entry) => ({ ...entry, index: entry.index + shift })).filter(`,
      },
    ],
  },
  {
    name: 'reset-leaves-last-segment',
    mistake: 'when a snapshot replaces the log, the last segment is forgotten but not removed',
    harm: 'the next start finds a gap between that segment and the new ones, and fails',
    source: 'apache/fluss#4012 (a replicated log without Raft)',
    edits: [
      {
        file: 'store/segments.ts',
        from: '  const kept = segments.findLast(',
        to: `  if (hasBug('reset-leaves-last-segment') && index === 0) await segments.pop()?.handle?.close()
  const kept = segments.findLast(`,
      },
    ],
  },
  {
    name: 'restart-applies-whole-log',
    mistake: 'a restarted node applies all entries of its log, also those that are not committed',
    harm: 'it skips the entries that later replace them, and serves the wrong values once it leads',
    source: 'goraft/raft#69',
    edits: [
      {
        file: 'store/server.ts',
        from: 'restore(snapshot)\n',
        to: "restore(snapshot)\nif (hasBug('restart-applies-whole-log')) commitUpTo(lastPosition().index)\n",
      },
    ],
  },
  {
    name: 'term-from-last-entry',
    mistake: 'a restarted node takes the term of its last entry as its current term',
    harm: 'a node that has voted in a term without entries forgets that term, and can elect a second leader of it',
    source: 'seaweedfs/raft#9',
    edits: [
      {
        file: 'store/files.ts',
        from: '/** Blocks until both',
        to: `export function resumeTerm(term) {
  if (term !== currentTerm) votedFor = undefined
  currentTerm = term
}

/** Blocks until both`,
      },
      { file: 'store/server.ts', from: 'recoverFiles, snapshot }', to: 'recoverFiles, resumeTerm, snapshot }' },
      {
        file: 'store/server.ts',
        from: 'restartElectionTimer()\n',
        to: "if (hasBug('term-from-last-entry')) resumeTerm(lastPosition().term)\nrestartElectionTimer()\n",
      },
    ],
  },
]

/** The names that several bugs use. */
const imports: readonly Edit[] = [
  { file: 'store/server.ts', from: '{ recoverLog }', to: '{ lastPosition, recoverLog }' },
  { file: 'store/server.ts', from: '{ httpAddress, me }', to: '{ hasBug, httpAddress, me }' },
  { file: 'store/server.ts', from: '{ lastApplied, restore }', to: '{ commitUpTo, lastApplied, restore }' },
]

export const nodejs: BugSet = {
  original: 'pipelined',
  design: [...rewritesLog, ...survivesFailedSnapshots, trustsMatchIndex, ...imports],
  declaration: (name) => ({
    file: 'bugs.ts',
    from: 'export const bugs = {',
    to: `export const bugs = {\n  '${name}': {},`,
  }),
  bugs: [...diskBugs, ...otherBugs],
}
