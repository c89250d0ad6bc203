/** Correct changes to the store of `calibration/pipelined`. Each gives it the design in which some of the bugs occurred. */
import type { Edit } from '../edits.ts'

/** Recovery writes the log again, because a sync that failed in the previous process may have left its pages clean. */
export const rewritesLog: readonly Edit[] = [
  { file: 'store/segments.ts', from: 'truncateSync }', to: 'truncateSync, writeFileSync }' },
  {
    file: 'store/segments.ts',
    from: '  // After a kill,',
    to: `  writeFileSync(file, readFileSync(file), { flag: 'r+' })
  // After a kill,`,
  },
]

/** The leader replicates only what it has stored. It steps down if its disk makes no progress, and does not campaign. */
export const leaderStoresFirst: readonly Edit[] = [
  {
    file: 'store/log.ts',
    from: 'entries.slice(offset, offset + maxCount)',
    to: 'entries.slice(offset, offset + maxCount).filter((entry) => entry.index <= storedIndex)',
  },
  {
    file: 'store/log.ts',
    from: 'function enqueue(',
    to: `let jobStartMs = 0
export const isDiskStalled = () => jobs.length > 0 && performance.now() - jobStartMs > 1000

function enqueue(`,
  },
  {
    file: 'store/log.ts',
    from: '  if (jobs.push(job)',
    to: '  if (jobs.length === 0) jobStartMs = performance.now()\n  if (jobs.push(job)',
  },
  { file: 'store/log.ts', from: '    jobs.shift()', to: '    jobs.shift()\n    jobStartMs = performance.now()' },
  { file: 'store/replicator.ts', from: 'lastIndex, termAt }', to: 'lastIndex, storedIndex, termAt }' },
  { file: 'store/replicator.ts', from: '#nextIndex <= lastIndex()', to: '#nextIndex <= storedIndex' },
  { file: 'store/replicator.ts', from: '#nextIndex > lastIndex()', to: '#nextIndex > storedIndex' },
  {
    file: 'store/leader.ts',
    from: '      for (const replicator of this.#replicators) replicator.appendSignal.raise()\n      await whenStored()',
    to: '      await whenStored()\n      for (const replicator of this.#replicators) replicator.appendSignal.raise()',
  },
  { file: 'store/leader.ts', from: 'append, lastIndex,', to: 'append, isDiskStalled, lastIndex,' },
  { file: 'store/leader.ts', from: '> leaderLeaseMs)', to: '> leaderLeaseMs || isDiskStalled())' },
  { file: 'store/election.ts', from: '{ lastIndex,', to: '{ isDiskStalled, lastIndex,' },
  {
    file: 'store/election.ts',
    from: "  poll('RequestPreVote',",
    to: "  if (isDiskStalled()) return restartElectionTimer()\n  poll('RequestPreVote',",
  },
]

/**
 * Segments are preallocated, and each record has a checksum. The log ends where the zeros begin. A record that does not
 * end before them is torn, and any other mismatch is corruption, with which the node refuses to start.
 *
 * Only the first page of a segment has its space. Records are padded, so that one crosses into the hole, where a full disk
 * tears it. Linux tears no write within a page.
 */
export const checksums: readonly Edit[] = [
  {
    file: 'store/segments.ts',
    from: "    await (await open(fileOf(tail), 'w')).close()",
    to: `    const created = await open(fileOf(tail), 'w')
    await created.writeFile(Buffer.alloc(4096)).then(() => created.truncate(65536)).finally(() => created.close())`,
  },
  {
    file: 'store/segments.ts',
    from: 'function fileOf(',
    to: `const sealed = (json) => crc32(json).toString(16).padStart(8, '0') + json
const isIntact = (line) => sealed(line.slice(8)) === line

function fileOf(`,
  },
  { file: 'store/segments.ts', from: 'import { pathOf,', to: "import { crc32 } from 'node:zlib'\nimport { pathOf," },
  { file: 'store/segments.ts', from: '{JSON.stringify(record)}', to: '{sealed(JSON.stringify(record).padEnd(300))}' },
  {
    file: 'store/segments.ts',
    from: "  const lines = text.split('\\n').slice(0, -1)",
    to: `  const lines = text.split(/\\0\\0|(?<=^|\\n)\\0/)[0].split('\\n')
  const torn = lines.pop()
  if (!lines.every(isIntact) || isIntact(torn.slice(0, -1))) throw new Error(\`checksum mismatch in \${file}\`)`,
  },
  { file: 'store/segments.ts', from: "if (!text.endsWith('\\n')) truncateSync", to: 'truncateSync' },
  { file: 'store/segments.ts', from: '...records] = lines', to: '...records] = lines.map((line) => line.slice(8))' },
]

/**
 * The state machine is on disk, as a journal of the applied entries. Its sync replaces the node's own snapshots, and
 * comes before each compaction of the log. A disk error in it makes the process exit.
 */
export const stateOnDisk: readonly Edit[] = [
  {
    file: 'store/files.ts',
    from: '/** Blocks until both',
    to: `export function coverLog(state) {
  if (state.index > snapshot.index) snapshot = state
}

/** Blocks until both`,
  },
  {
    file: 'store/state-machine.ts',
    from: 'import { pendingSnapshots, saveSnapshot, snapshot }',
    to: "import fs from 'node:fs'\nimport { coverLog, pathOf, pendingSnapshots, snapshot, syncNow }",
  },
  {
    file: 'store/state-machine.ts',
    from: 'export function commitUpTo(',
    to: `let journal

export function recoverState() {
  restore(snapshot)
  journal = fs.openSync(pathOf('state'), 'a')
  const lines = fs.readFileSync(pathOf('state'), 'utf8').split('\\n').slice(0, -1)
  const whole = lines.map((line) => line + '\\n').join('')
  fs.ftruncateSync(journal, Buffer.byteLength(whole))
  fs.writeFileSync(pathOf('state'), whole, { flag: 'r+' })
  fs.fsyncSync(journal)
  syncNow(pathOf('.'))
  const entries = lines.map((line) => JSON.parse(line)).filter(({ index }) => index > snapshot.index)
  for (const { command } of entries) if (command !== undefined) execute(command)
  if (entries.length > 0) coverLog(stateAt(entries.at(-1)))
}

const stateAt = ({ index, term }) => ({ index, term, data: { keys: [...keys], sessions: [...sessions] } })

export function commitUpTo(`,
  },
  {
    file: 'store/state-machine.ts',
    from: '    if (entry.command === undefined) continue',
    to: "    fs.appendFileSync(journal, JSON.stringify(entry) + '\\n')\n    if (entry.command === undefined) continue",
  },
  {
    file: 'store/state-machine.ts',
    from: '  await saveSnapshot({ index, term: termAt(index) ?? 0 }, () => ({ keys: [...savedKeys], sessions: savedSessions }))',
    to: '  fs.fdatasyncSync(journal)\n  coverLog(stateAt(entryAt(index)))',
  },
  { file: 'store/server.ts', from: 'lastApplied, restore }', to: 'lastApplied, recoverState, restore }' },
  { file: 'store/server.ts', from: 'recoverFiles()\n', to: 'recoverFiles()\nrecoverState()\n' },
]
