/** The paths to which `strace -P` limits a fault. */
import { type FSWatcher, realpathSync, watch } from 'node:fs'
import { join, relative } from 'node:path'
import { entriesIn, isPrivateFile, type NodeEntry, statsOf } from '../node-files.ts'
import { type Injection, kindOf } from './options.ts'
import { workingDirectoryOf } from './proc-files.ts'

/** Bounds the command line for a program that gives each file a new name. */
const maxNewNames = 200
/** The time in which a new `strace` can see a write to the known files, before more names replace it. */
const collectMs = 200

export class KnownPaths {
  readonly #directory: string
  /** The names that have appeared during `watch`. Temporary files are often gone before `strace` starts. */
  readonly #seen = new Set<string>()
  #watchers: FSWatcher[] = []
  #timer: NodeJS.Timeout | undefined

  constructor(directory: string) {
    this.#directory = directory
  }

  /**
   * The options of `strace`, and the existing files that they name. Links are left out, as it would also break the files to
   * which they lead.
   */
  filter(
    injection: Injection | undefined,
    pids: readonly number[],
  ): { readonly options: string[]; readonly files: NodeEntry[] } {
    const files = entriesIn(this.#directory).filter(
      (file) => file.stats.isDirectory() || (isPrivateFile(file.stats) && !injection?.spares?.(file)),
    )
    const top = realpathSync(this.#directory)
    const gone = [...this.#seen].map((name) => join(top, name)).filter((path) => statsOf(path) === undefined)
    const names = files.map(({ name }) => name)
    const hasRenames = injection?.calls.some((name) => kindOf(name) === 'rename')
    const spellings = hasRenames ? this.#spellings([...names.map((name) => join(top, name)), ...gone], pids) : []
    return { options: [...new Set(['.', ...names, ...gone, ...spellings])].flatMap((path) => ['-P', path]), files }
  }

  /** The usual ways to write these real paths. The filter compares the names in a rename as they are written. */
  #spellings(paths: readonly string[], pids: readonly number[]): string[] {
    const top = realpathSync(this.#directory)
    const folders = [...new Set(pids.flatMap((pid) => workingDirectoryOf(pid) ?? []))]
    return paths.flatMap((path) => {
      const fromFolders = folders.map((folder) => relative(folder, path)).filter((each) => each !== '')
      const throughLinks = top === this.#directory ? [] : [join(this.#directory, relative(top, path))]
      return [...fromFolders, ...fromFolders.map((each) => `./${each}`), ...throughLinks]
    })
  }

  /** Calls `onNew` once, soon after a file has appeared that `filter` did not name. */
  watch(onNew: () => void): void {
    const entries = entriesIn(this.#directory)
    const known = new Set(entries.map(({ name }) => name))
    const folders = ['', ...entries.filter(({ stats }) => stats.isDirectory()).map(({ name }) => name)]
    for (const folder of folders) {
      const onChange = (kind: string, file: string | null): void => {
        const name = join(folder, file ?? '')
        if (this.#seen.has(name) || this.#seen.size >= maxNewNames || (known.has(name) && kind !== 'rename')) return
        this.#seen.add(name)
        if (!known.has(name)) this.#timer ??= setTimeout(onNew, collectMs)
      }
      try {
        this.#watchers.push(watch(join(this.#directory, folder), onChange).on('error', () => undefined))
      } catch {
        // The folder is gone, or the machine allows no more watches. The files that exist now are still covered.
      }
    }
  }

  stopWatching(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    for (const watcher of this.#watchers.splice(0)) watcher.close()
  }
}
