/**
 * Eight disk bugs, as edits of the store of `calibration/pipelined`. Each adapts the mechanism in a public report, and
 * contains no code of that project.
 */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { applyEdits, type Edit } from '../edits.ts'
import { checksums, leaderStoresFirst, rewritesLog, stateOnDisk } from './designs.ts'

interface Bug {
  readonly mistake: string
  /** Issues and pull requests on GitHub. Not all of them are confirmed by the maintainers. */
  readonly source: string
  /** With only these edits, the store is correct. */
  readonly design: readonly Edit[]
  readonly edits: readonly Edit[]
}

export type Form = 'broken' | 'correct'

/** Copies the store into `folder`, with the bug or with only its design. Returns the path of its definition. */
export function plant(name: string, form: Form, folder: string): string {
  const bug = bugs[name]
  if (bug === undefined) throw new Error(`${name} is not one of ${Object.keys(bugs).join(', ')}`)
  for (const part of ['store', 'bugs.ts', 'kv.yaml'])
    cpSync(join(import.meta.dirname, '../pipelined', part), join(folder, part), { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n')
  applyEdits(folder, [...rewritesLog, ...bug.design, ...(form === 'broken' ? bug.edits : [])], name)
  return join(folder, 'kv.yaml')
}

export const bugs: Readonly<Record<string, Bug>> = {
  'vote-error-ignored': {
    mistake: 'an error in saving the term and the vote is only logged',
    source: 'sofastack/sofa-jraft#96',
    design: [],
    edits: [
      {
        file: 'store/files.ts',
        from: "  writeFileSync(pathOf('stable.tmp')",
        to: "  try {\n  writeFileSync(pathOf('stable.tmp')",
      },
      {
        file: 'store/files.ts',
        from: '  currentTerm = term\n',
        to: "  } catch (error) { console.log('cannot save the vote: ' + error) }\n  currentTerm = term\n",
      },
    ],
  },
  'failed-sync-says-refused': {
    mistake: 'after a failed sync, the leader refuses the writes and forgets them, but they stay in its log file',
    source: 'tursodatabase/turso#2091 (the log of a database, not of a Raft library)',
    design: leaderStoresFirst,
    edits: [
      {
        file: 'store/log.ts',
        from: '/** Removes the entries from `index` on. */',
        to: `export function rollBack(index) {
  entries.length = index - base.index - 1
  for (const job of jobs) job.storedIndex = Math.min(job.storedIndex, index - 1)
  for (const { batch } of jobs) if (batch) batch.entries = batch.entries.filter((entry) => entry.index < index)
}
`,
      },
      { file: 'store/leader.ts', from: 'lastIndex, storedIndex,', to: 'lastIndex, rollBack, storedIndex,' },
      {
        file: 'store/leader.ts',
        from: '      await whenStored()',
        to: `      if (!(await whenStored()) && !this.isStopped) {
        rollBack(firstIndex)
        for (const offset of batch.keys()) writers.delete(firstIndex + offset)
        for (const { respond } of batch) respond({ status: 409, body: { error: 'rolled back' } })
      }`,
      },
      // The next batch replaces the forgotten one, so the file stays well-formed.
      { file: 'store/segments.ts', from: '  let tail =', to: '  if (entries.length === 0) return\n  let tail =' },
      {
        file: 'store/segments.ts',
        from: '  const { bytesWritten }',
        to: '  if (segment.hasRemains) await segment.handle.truncate(size)\n  segment.hasRemains = true\n  const { bytesWritten }',
      },
      {
        file: 'store/segments.ts',
        from: '  for (const line of lines) {',
        to: '  segment.hasRemains = false\n  for (const line of lines) {',
      },
    ],
  },
  'failed-rollover-wedges': {
    mistake: 'if a new segment cannot be created, the closed one stays current, and all writes fail until a restart',
    source: 'influxdata/influxdb#24460, #9657 (the log of a database, not of a Raft library)',
    design: [],
    edits: [
      {
        file: 'store/segments.ts',
        from: '    if (tail !== undefined) await closeSegment(tail)',
        to: '    await tail?.handle?.sync()\n    await tail?.handle?.close()',
      },
    ],
  },
  'apply-error-skipped': {
    mistake: 'a disk error in the state machine is only logged, and the entry counts as applied',
    source: 'sofastack/sofa-jraft#137, MartinKalema/horizontal-scaling-convex#144',
    design: stateOnDisk,
    edits: [
      {
        file: 'store/state-machine.ts',
        from: "    fs.appendFileSync(journal, JSON.stringify(entry) + '\\n')",
        to: `    const { size } = fs.fstatSync(journal)
    try {
      fs.appendFileSync(journal, JSON.stringify(entry) + '\\n')
    } catch (error) {
      console.log('cannot apply entry ' + lastApplied + ': ' + error)
      if (fs.fstatSync(journal).size > size) fs.ftruncateSync(journal, size)
      writers.get(lastApplied)?.(unknownOutcome)
      writers.delete(lastApplied)
      continue
    }`,
      },
    ],
  },
  'stalled-leader-stays': {
    mistake: 'a leader whose disk hangs keeps sending heartbeats, so no other node takes over',
    source: 'hashicorp/raft#503',
    design: leaderStoresFirst,
    edits: [{ file: 'store/leader.ts', from: ' || isDiskStalled())', to: ')' }],
  },
  'bad-checksum-ends-log': {
    mistake: 'recovery takes a checksum mismatch in the middle of the log for its end',
    source: 'camunda/camunda#6098',
    design: checksums,
    edits: [
      {
        file: 'store/segments.ts',
        from: '  if (!lines.every(isIntact) || isIntact(torn.slice(0, -1))) throw',
        to: `  const end = hasEnded ? 0 : lines.findIndex((line) => !isIntact(line))
  hasEnded = end >= 0 || isIntact(torn.slice(0, -1))
  if (end >= 0) lines.length = end
  if (false) throw`,
      },
      { file: 'store/segments.ts', from: 'const segmentEntries', to: 'let hasEnded = false\nconst segmentEntries' },
    ],
  },
  'log-dropped-before-sync': {
    mistake: "the log is compacted although the state machine's file has not been synced",
    source: 'tikv/tikv#2308, ArcadeData/arcadedb#4509',
    design: stateOnDisk,
    edits: [{ file: 'store/state-machine.ts', from: '  fs.fdatasyncSync(journal)\n', to: '' }],
  },
  'torn-preallocated-fatal': {
    mistake: 'recovery knows a torn record only by the end of the file, so in a preallocated one it counts as corrupt',
    source: 'rabbitmq/ra#284',
    design: checksums,
    edits: [
      { file: 'store/segments.ts', from: 'isIntact(torn.slice(0, -1)))', to: "(torn !== '' && text.endsWith('\\0')))" },
    ],
  },
}
