/**
 * Answers which files of a project are the store: those that git does not ignore, and any other that a simulated node has
 * opened. Files that a run or a build has written are no edits.
 *
 * 1. A command lists and hashes the project once, before its first node starts. After that it looks only at the sources again,
 *    so no output can change the fingerprint within a command.
 * 2. A file that real nodes may have written keeps its earlier hash, until it changes between runs, or a run leaves it alone.
 * 3. Where nodes may write, the user's edit during a run looks like a write of a node. So a source must change in two runs in a row.
 */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import ignore, { type Ignore } from 'ignore'
import { remembered } from '../../base/scratch.ts'
import { userDirectory } from '../../base/user-directories.ts'
import {
  type FileFacts,
  type Filter,
  isSharedFolder,
  listProjectFiles,
  statsOf,
  upwardsFrom,
} from '../../definitions/project/files/list-files.ts'
import {
  noteOf,
  noteRedirections,
  readNotes,
  removeNote,
  writeNote,
} from '../../definitions/project/files/output-notes.ts'
import { isWithin } from '../../machine/confinement/write-rule.ts'
import { compiled, compiledSources, configuration, hashOf, headOf, isSource, stampOf } from './code-files.ts'
import { packagesOf } from './packages.ts'

/** What the commands of a definition can reach. */
interface Reach {
  readonly folders: readonly string[]
  /** The scripts that they run with their imports, and the inputs of `go run`. These count although git may ignore them. */
  readonly modules: readonly string[]
  /** The nodes run a compiled program, and no `build` compiles it, so its sources do not count. */
  readonly isCompiled: boolean
}

interface Entry {
  readonly path: string
  readonly stamp: string
  readonly hash: string
}

/** These files are ignored in each project: logs, documents, tests, and the files of editors and of faultline. */
const usualPatterns = `*.log *.log.[0-9]* *.pid *.md *.rst *.html *.pyc *.sw[op] *.tsbuildinfo *~ .git?* *[._]test.* *.spec.*
  *.fixture.* *.d.ts *.d.[cm]ts test_*.py faultline-known-issues.yaml`
const usual = ignore().add(usualPatterns.split(/\s+/))
const isUsuallyIgnored: Filter = (path, stats) => stats.isFile() && usual.ignores(basename(path))
/** Only these subfolders of a home or temporary directory belong to a script that lies there. */
const besideScript = ['src', 'lib', 'dist', 'config']
/** A larger file counts by its size, unless it is code. */
const mostBytes = 4 << 20
/** Each run looks at so many sources, the nearest first. The next command notices an edit of the others. */
const mostWatched = 2_000

/** The hash with which each file has counted at the start of this command. */
const firstHashes = new Map<string, string>()

export class ProjectCode {
  readonly #entries: readonly Entry[]
  readonly #watched: readonly Entry[]

  constructor({ folders, isCompiled, modules }: Reach) {
    this.#entries = remembered(['store files', folders, modules], () => entriesIn(folders, modules)).filter(
      ({ path }) => !isCompiled || !compiledSources.test(path),
    )
    for (const { hash, path } of this.#entries) firstHashes.set(path, hash)
    this.#watched = this.#entries.filter(({ path }) => isSource(path)).slice(0, mostWatched)
  }

  /** By path. */
  hashes(): Map<string, string> {
    return new Map([...this.#entries.map(({ hash, path }) => [path, hash] as const), ...this.edits()])
  }

  /** The hashes of the sources that were written since the command began. */
  edits(): [path: string, hash: string][] {
    return this.#watched.flatMap(({ hash, path, stamp }) => {
      const stats = statsOf(path)
      if (stampOf(stats) === stamp) return []
      const note = noteOf(path)
      return [[path, note?.hash === hash && !note.isDoubted ? hash : (contentOf(path, stats) ?? '')]]
    })
  }
}

/** The files that git does not ignore. The folder need not be in a repository. */
export function listStoreFiles(folder: string): Map<string, FileFacts> {
  const others = isSharedFolder(folder) ? besideScript.map((name) => join(folder, name)) : []
  const isIgnored = ignoredIn(folder)
  return new Map([folder, ...others].flatMap((each) => [...listProjectFiles(each, isIgnored)]))
}

export function ignoredIn(folder: string): Filter {
  const above = upwardsFrom(folder)
  const top = above.find((each) => existsSync(join(each, '.git'))) ?? folder
  const own = [userDirectory('XDG_CACHE_HOME'), userDirectory('XDG_STATE_HOME')]
  const isShared = isSharedFolder(folder)
  const rules = new Map<string, Ignore>()
  const rulesIn = (directory: string): Ignore => {
    const patterns = ['.git/info/exclude', '.gitignore'].flatMap((name) => patternsIn(join(directory, name)))
    const found = ignore({ ignorecase: false }).add(patterns)
    // A store may lie in an ignored folder of another project.
    const hidesAll =
      above.includes(directory) && directory !== folder && found.ignores(`${relative(directory, folder)}/`)
    const kept = hidesAll ? ignore() : found
    rules.set(directory, kept)
    return kept
  }
  return (path, stats) => {
    const name = basename(path)
    if (isUsuallyIgnored(path, stats) || own.includes(path)) return true
    if (isShared && stats.isFile() && (name.startsWith('.') || !(isWrittenByHand(name) || name.endsWith('.json'))))
      return true
    // The nearest file with a matching pattern decides.
    const verdicts = upwardsFrom(dirname(path))
      .filter((each) => isWithin(each, top))
      .map((each) => (rules.get(each) ?? rulesIn(each)).test(relative(each, path) + (stats.isFile() ? '' : '/')))
    return verdicts.find(({ ignored, unignored }) => ignored || unignored)?.ignored ?? false
  }
}

/** Notes a file that has changed during a run. */
export function noteWritten(path: string, { mtimeMs }: FileFacts): void {
  const [hash, last] = [firstHashes.get(path), noteOf(path)]
  const isFirst = last === undefined || (last.isDoubted === true && last.mtimeMs === mtimeMs)
  writeNote({ path, hash, mtimeMs, isDoubted: hash !== undefined && isWrittenByHand(path) && isFirst })
}

function entriesIn(folders: readonly string[], modules: readonly string[]): Entry[] {
  noteRedirections(folders)
  const notes = readNotes()
  const installed = folders.flatMap(packagesOf).flatMap((each) => [...listProjectFiles(each, isUsuallyIgnored)])
  const listed = [...folders.flatMap((each) => [...listStoreFiles(each)]), ...installed]
  return [...new Map([...modules.map((path) => [path, statsOf(path)] as const), ...listed])].flatMap(
    ([path, facts]) => {
      const note = notes.get(path)
      if (note === undefined && isWrittenByHand(path) && noteOf(path)) removeNote(path)
      const hash = note && !note.isDoubted ? note.hash : contentOf(path, facts)
      return hash === undefined ? [] : { path, stamp: stampOf(facts), hash }
    },
  )
}

/** Returns `undefined` for a file that `save` has written, or that cannot be read. */
export function contentOf(path: string, facts: FileFacts | undefined = statsOf(path)): string | undefined {
  if (facts === undefined) return undefined
  try {
    if (/\.(ya?ml|sh)$/.test(path) && /^faultline-reproducer:/m.test(headOf(path, 65_536))) return undefined
    const isCode = isSource(path) || compiled.test(path) || (facts.mode & 0o100) !== 0
    return isCode || facts.size <= mostBytes ? hashOf(path, stampOf(facts)) : String(facts.size)
  } catch {
    return undefined
  }
}

export function isWrittenByHand(path: string): boolean {
  return isSource(path) || path.endsWith('.sh') || configuration.test(basename(path))
}

/** Without a byte order mark, which Git skips too. */
/** Like git, this skips an excessively large file. A longer pattern than any path would overflow its regular expression. */
function patternsIn(path: string): string[] {
  const [mostBytes, longestPath] = [1_000_000, 4096]
  const stats = statsOf(path)
  if (!stats?.isFile() || stats.size > mostBytes) return []
  return new TextDecoder()
    .decode(readFileSync(path))
    .split(/\r?\n/)
    .filter((line) => line.length <= longestPath)
}
