/**
 * Hashes all that nodes can read in their project, without their own output.
 *
 * 1. A command lists and hashes the project once, before its first node starts. After that it looks only at the sources again,
 *    so no output can change the fingerprint within a command.
 * 2. A file that appears or changes during a real run is output, and is noted as such for later commands. Sources and
 *    configuration files that existed before are never output.
 * 3. The user may have made that change. So a file that existed before counts again after a command whose nodes left it alone.
 *    It also counts again if it changes between runs, and so does a new program or file of settings.
 */
import { basename, join, relative } from 'node:path'
import { remembered } from '../../base/scratch.ts'
import { userDirectory } from '../../base/user-directories.ts'
import { type FileFacts, isSharedFolder, listProjectFiles, statsOf } from '../../definitions/project/list-files.ts'
import { compiled, compiledSources, configuration, hashOf, headOf, scripts, stampOf } from './code-files.ts'
import { packagesOf } from './folders.ts'
import { noteRedirections, readNotes, removeNote, writeNote } from './output-notes.ts'

/** What the commands of a definition can reach. */
export interface Reach {
  readonly folders: readonly string[]
  /** The nodes compile their sources when they start. Otherwise only the result of a compiler counts. */
  readonly compiles: boolean
  /** They also write the result into the project. */
  readonly builds: boolean
}

interface Entry {
  readonly path: string
  readonly stamp: string
  readonly hash: string
  readonly isOutput: boolean
}

/** Logs, documents, tests, and the files of editors and of faultline. */
const neverRead =
  /\.(log(\.\d+)?|pid|md|rst|html|pyc|sw[op]|tsbuildinfo)$|~$|([._]test|\.spec|\.fixture)\.\w+$|\.d\.[cm]?ts$|^(test_.*\.py|\.git\w+|faultline-known-issues\.yaml)$/
export const buildOutput = /(^|\/)(target|_?build|dist|obj|out|zig-out)\//
/** Only these subfolders of a home or temporary directory belong to a script that lies there. */
const besideScript = ['src', 'lib', 'dist', 'config']
/** A larger file counts by its size, unless it is code. */
const mostBytes = 4 << 20
/** Each run looks at so many sources, the nearest first. The next command notices an edit of the others. */
const mostWatched = 2_000

export class ProjectCode {
  readonly #reach: Reach
  readonly #entries: ReadonlyMap<string, Entry>
  readonly #watched: readonly Entry[]

  constructor(reach: Reach) {
    const entries = remembered(['project code', reach], () => entriesIn(reach))
    this.#reach = reach
    this.#entries = new Map(entries.map((entry) => [entry.path, entry]))
    this.#watched = entries.filter(({ isOutput, path }) => !isOutput && isSource(path)).slice(0, mostWatched)
  }

  /** Changes with each edit that `hashes` would show, and is much cheaper. */
  stamp(): string {
    return this.#watched.map(({ path }) => stampOf(statsOf(path))).join()
  }

  /** By path. */
  hashes(): Map<string, string> {
    const hashes = new Map(Array.from(this.#entries, ([path, { hash }]) => [path, hash]))
    for (const { path, stamp } of this.#watched) {
      const stats = statsOf(path)
      if (stats === undefined) hashes.delete(path)
      else if (stampOf(stats) !== stamp) hashes.set(path, contentOf(path, stats) ?? '')
    }
    return hashes
  }

  /** Must be called when the nodes of a real run have stopped. */
  noteOutput(startedAtMs: number): void {
    const notes = readNotes()
    for (const [path, facts] of filesIn(this.#reach)) {
      const [entry, note] = [this.#entries.get(path), notes.get(path)]
      const isUntouched = entry?.stamp === stampOf(facts)
      if (isUntouched && entry?.isOutput) removeNote(path)
      if (isUntouched || facts.ctimeMs < startedAtMs || (note && note.mtimeMs === undefined)) continue
      if (entry && (isWrittenByHand(path) || contentOf(path, facts) === entry.hash)) continue
      const mayBeEdit = entry !== undefined || mayBeWrittenByHand(path) || isCode(path, facts)
      writeNote({ path, hash: entry?.hash, mtimeMs: mayBeEdit ? facts.mtimeMs : undefined })
    }
  }
}

function entriesIn(reach: Reach): Entry[] {
  noteRedirections(reach.folders)
  const notes = readNotes()
  const packages = [...new Set(reach.folders.flatMap(packagesOf))]
  const files = new Map([...filesIn(reach), ...filesIn({ folders: packages, compiles: false, builds: false })])
  return [...files].flatMap(([path, facts]) => {
    const note = notes.get(path)
    const hash = note ? note.hash : contentOf(path, facts)
    return hash === undefined ? [] : { path, stamp: stampOf(facts), hash, isOutput: note !== undefined }
  })
}

function filesIn({ builds, compiles, folders }: Reach): [string, FileFacts][] {
  const own = [userDirectory('XDG_CACHE_HOME'), userDirectory('XDG_STATE_HOME')].flatMap((each) => each ?? [])
  return folders.flatMap((folder) => {
    const isShared = isSharedFolder(folder)
    return [folder, ...(isShared ? besideScript.map((name) => join(folder, name)) : [])]
      .flatMap((each) => [...listProjectFiles(each)])
      .filter(([path]) => !neverRead.test(basename(path)) && (compiles || !compiledSources.test(path)))
      .filter(([path]) => !own.some((each) => path.startsWith(`${each}/`) && !folder.startsWith(each)))
      .filter(([path]) => !builds || !buildOutput.test(relative(folder, path)))
      .filter(([path]) => !isShared || (mayBeWrittenByHand(path) && !basename(path).startsWith('.')))
  })
}

/** Returns `undefined` for a file that `save` has written, or that cannot be read. */
function contentOf(path: string, facts: FileFacts): string | undefined {
  try {
    if (/\.(ya?ml|sh)$/.test(path) && /^faultline-reproducer:/m.test(headOf(path, 65_536))) return undefined
    return isCode(path, facts) || facts.size <= mostBytes ? hashOf(path, stampOf(facts)) : String(facts.size)
  } catch {
    return undefined
  }
}

function isCode(path: string, { mode }: FileFacts): boolean {
  return isSource(path) || compiled.test(path) || (mode & 0o100) !== 0
}

export function isSource(path: string): boolean {
  return scripts.test(path) || compiledSources.test(path)
}

export function isWrittenByHand(path: string): boolean {
  return isSource(path) || path.endsWith('.sh') || configuration.test(basename(path))
}

function mayBeWrittenByHand(path: string): boolean {
  return isWrittenByHand(path) || path.endsWith('.json')
}
