/** Notices edits of the files of a store. A needless start is harmless, so all files count that git does not ignore. */
import { existsSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { isSharedFolder, ofTools, realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import { readNotes } from '../../../cluster/definitions/project/files/output-notes.ts'
import { projectOf } from '../../../cluster/definitions/project/files/project-folder.ts'
import { isWithin } from '../../../cluster/machine/confinement/write-rule.ts'
import { isSource } from '../../../cluster/runtimes/code/code-files.ts'
import { contentOf, ignoredIn, listStoreFiles } from '../../../cluster/runtimes/code/project-code.ts'

export class WatchedFiles {
  /** `starting`: the test may be building the store. `running`: its nodes may be writing into the project. */
  phase: 'starting' | 'running' | 'idle' = 'starting'
  readonly #definition: string
  readonly #project: string
  /** The hash of each file at the start of the test. */
  readonly #hashes = new Map<string, string | undefined>()
  /** The store's files that git ignores, or that lie elsewhere. A build may replace their folders, so they are polled. */
  #others: readonly string[] = []
  /** What builds and runs had written before this test. */
  #output = new Set<string>()
  /** Whether the project has had an event, or the phase has changed, since it was last listed. */
  #isStale = false
  #listedIn: WatchedFiles['phase'] = 'starting'

  constructor(definition: string) {
    this.#definition = realPathOf(definition)
    this.#project = projectOf(dirname(this.#definition))
  }

  /** Returns a function that ends the watch. `root` is that of the runs, beside which the campaigns lie. */
  async open(root: string): Promise<() => Promise<void>> {
    const { watch } = await import('chokidar')
    const isIgnored = ignoredIn(this.#project)
    const results = [resolve(root), resolve(root, '../campaigns')].filter((each) => !isWithin(this.#project, each))
    const watcher = watch(this.#project, {
      ignoreInitial: true,
      ...(isSharedFolder(this.#project) && { depth: 0 }),
      ignored: (path, stats) =>
        path !== this.#project &&
        (results.includes(path) || ofTools.test(basename(path)) || (stats !== undefined && isIgnored(path, stats))),
    })
    watcher.on('all', () => {
      this.#isStale = true
    })
    watcher.on('error', (error) => console.error(`warning: some edits may start no test, because of ${error}`))
    await new Promise<void>((ready) => watcher.once('ready', ready))
    return () => watcher.close()
  }

  /** Takes the files as they are now, for a new test. */
  begin(): void {
    this.phase = 'starting'
    this.#output = new Set(readNotes().keys())
    this.#isStale = true
    this.#hashes.clear()
    for (const path of [...listStoreFiles(this.#project).keys(), this.#definition, ...this.#others])
      this.#hashes.set(path, contentOf(path))
  }

  /** The test has built the store, and knows its files. */
  add(files: readonly string[]): void {
    const listed = isSharedFolder(this.#project) ? new Map() : listStoreFiles(this.#project)
    this.#others = files.filter((path) => !listed.has(path) && !path.includes('/node_modules/'))
    for (const path of this.#others) this.#hashes.set(path, contentOf(path))
    if (this.phase === 'starting') this.phase = 'running'
  }

  /** A file that was edited, added or removed since the start of the test. Only the end of a build shows what it has written. */
  changed(): string | undefined {
    const isEdited = (path: string): boolean => contentOf(path) !== this.#hashes.get(path)
    if (isEdited(this.#definition)) return this.#definition
    if (this.phase === 'starting') return undefined
    const isDue = this.#isStale || this.#listedIn !== this.phase
    ;[this.#isStale, this.#listedIn] = [false, this.phase]
    const paths = isDue ? [...this.#hashes.keys(), ...listStoreFiles(this.#project).keys()] : this.#others
    const edited = paths.filter(isEdited)
    const notes = edited.length > 0 ? readNotes() : undefined
    // The nodes' files get their notes at the end of each run.
    const mayBeOfNodes = (path: string): boolean =>
      this.#output.has(path) || (!this.#hashes.has(path) && !isSource(path))
    return edited.find((path) => {
      const note = notes?.get(path)
      if (note) return note.isDoubted === true || (this.#hashes.has(path) && !this.#output.has(path))
      // A failed build often removes its earlier output.
      if (this.#output.has(path) && !existsSync(path)) return false
      return this.phase === 'idle' || !mayBeOfNodes(path)
    })
  }
}
