/** Stores with several bugs at once, and their fixes in the order in which `faultline test` shows them. For `bench:test`. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { applyEdits, type Edit } from '../edits.ts'
import { definition } from './project.ts'

export interface FixedStore {
  readonly name: string
  readonly isReal: boolean
  /** A source file, for an edit that fixes nothing. */
  readonly source: string
  readonly fixes: number
  /** Writes the store after so many fixes, also over an earlier version. */
  write(directory: string, fixes: number): void
}

const inRaft = (from: string, to: string): Edit => ({ file: 'raft.mjs', from, to })
const inPython = (from: string, to: string): Edit => ({ file: 'store.py', from, to })

const upToDate = '&& isUpToDate &&'
const majority = '.sort((a, b) => b - a)[majority - 1]'
const synced = '\\n`)\n  fdatasyncSync(file)'

/** The example has only the stale read. These bugs are put in first. */
const raftBugs = {
  sync: inRaft(synced, '\\n`) // The kernel writes it later.'),
  commit: inRaft(majority, '.sort((a, b) => b - a)[0]'),
  vote: inRaft(upToDate, '&& request.lastLogIndex >= log.length - 1 &&'),
}

const undone = ({ from, to }: Edit): Edit[] => [inRaft(to, from)]

const raftFixes: readonly (readonly Edit[])[] = [
  undone(raftBugs.sync),
  undone(raftBugs.commit),
  undone(raftBugs.vote),
  [inRaft("command.f === 'read'", 'false')],
]

const pythonFixes: readonly (readonly Edit[])[] = [
  [inPython('if args.index > 0 and args.reads == "primary":', 'if args.index > 0:')],
  [
    inPython(
      'data = {}\n',
      `journal = open("journal", "a+")
journal.seek(0)
data = dict(json.loads(line) for line in journal)
`,
    ),
    inPython(
      '            data[self.path] = change["value"]\n',
      `            journal.write(json.dumps([self.path, change["value"]]) + "\\n")
            journal.flush()
            data[self.path] = change["value"]
`,
    ),
  ],
  [
    inPython('import queue\n', 'import os\nimport queue\n'),
    inPython('journal.flush()\n', 'journal.flush()\n            os.fsync(journal.fileno())\n'),
    inPython(
      'data = dict(json.loads(line) for line in journal)\n',
      `whole = journal.read().split("\\0")[0].rpartition("\\n")[0]
journal.truncate(len(whole) + bool(whole))
os.fsync(journal.fileno())
os.fsync(os.open(".", os.O_RDONLY))
data = dict(json.loads(line) for line in whole.splitlines())
`,
    ),
  ],
]

export const fixedStores: readonly FixedStore[] = [
  fromExample('raft.mjs', { isReal: false, bugs: Object.values(raftBugs), fixes: raftFixes }),
  fromExample('store.py', { isReal: true, bugs: [], fixes: pythonFixes }),
]

function fromExample(
  source: string,
  { bugs, fixes, isReal }: { isReal: boolean; bugs: readonly Edit[]; fixes: readonly (readonly Edit[])[] },
): FixedStore {
  const [name = ''] = source.split('.')
  const examples = join(import.meta.dirname, '../../docs/example')
  return {
    name,
    isReal,
    source,
    fixes: fixes.length,
    write(directory, count) {
      cpSync(join(examples, source), join(directory, source))
      cpSync(join(examples, `${name}.yaml`), join(directory, definition))
      applyEdits(directory, [bugs, ...fixes.slice(0, count)].flat(), name)
    },
  }
}
