/**
 * Notices edits of the sources, configuration and programs of a store. It polls, because editors replace files and builds
 * replace folders, and either ends a watcher of the operating system.
 */
import { readdirSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { listProjectFiles, realPathOf, statsOf } from '../../../cluster/definitions/project/list-files.ts'
import { hashOf, stampOf } from '../../../cluster/runtimes/code/code-files.ts'
import { projectOf } from '../../../cluster/runtimes/code/folders.ts'
import { readNotes } from '../../../cluster/runtimes/code/output-notes.ts'
import { buildOutput, isSource, isWrittenByHand } from '../../../cluster/runtimes/code/project-code.ts'

/** The programs that the nodes run, which may be compiled or outside the project, and all other files of the store. */
export interface StoreFiles {
  readonly programs: readonly string[]
  readonly files: readonly string[]
}

export class WatchedFiles {
  /** `starting`: the call may be building the store. `running`: its nodes may be writing into the project. */
  phase: 'starting' | 'running' | 'idle' = 'starting'
  readonly #definition: string
  readonly #project: string
  /** The hash of each file at the start of the call. */
  readonly #hashes = new Map<string, string>()
  /** The stamp of each of their folders when it was last listed. */
  readonly #folders = new Map<string, string>()
  readonly #programs = new Set<string>()
  /** Configuration files that a start script or a node has written. */
  readonly #output = new Set(readNotes().keys())

  constructor(definition: string) {
    this.#definition = realPathOf(definition)
    this.#project = projectOf(dirname(this.#definition))
  }

  /** Takes the files as they are now, for a new call. */
  begin(): void {
    const known = [...this.#hashes.keys(), this.#definition, ...listProjectFiles(this.#project).keys()]
    this.phase = 'starting'
    this.#hashes.clear()
    for (const path of known) this.#note(path)
  }

  /** The call has built the store, and knows its files. */
  add({ files, programs }: StoreFiles): void {
    for (const path of programs) this.#programs.add(path)
    for (const path of files) if (!this.#hashes.has(path) || this.#isBuilt(path)) this.#note(path)
    if (this.phase === 'starting') this.phase = 'running'
  }

  /** A file that was edited, added or removed since the start of the call. */
  changed(): string | undefined {
    const added = this.#added()
    if (this.phase !== 'idle') for (const path of added) if (!isSource(path)) this.#output.add(path)
    const edited = [...this.#hashes].flatMap(([path, hash]) => (contentOf(path) === hash ? [] : path))
    return [...edited, ...added].find(
      (path) => this.#counts(path) && !(this.phase === 'starting' && this.#isBuilt(path)),
    )
  }

  #added(): string[] {
    return [...this.#folders].flatMap(([folder, before]) => {
      const stamp = stampOf(statsOf(folder))
      this.#folders.set(folder, stamp)
      const paths = stamp === before ? [] : namesIn(folder).map((name) => join(folder, name))
      return paths.filter((path) => !this.#hashes.has(path) && this.#counts(path) && contentOf(path) !== '')
    })
  }

  #note(path: string): void {
    if (!this.#counts(path)) return
    this.#hashes.set(path, contentOf(path))
    this.#folders.set(dirname(path), stampOf(statsOf(dirname(path))))
  }

  #counts(path: string): boolean {
    if (path === this.#definition || this.#programs.has(path) || isSource(path)) return true
    return isWrittenByHand(path) && !this.#output.has(path)
  }

  #isBuilt(path: string): boolean {
    return buildOutput.test(relative(this.#project, path)) || (!isWrittenByHand(path) && path !== this.#definition)
  }
}

/** Empty for a file that is missing or cannot be read. A file is read again only if its stamp has changed. */
function contentOf(path: string): string {
  try {
    const stats = statsOf(path)
    return stats?.isFile() ? hashOf(path, stampOf(stats)) : ''
  } catch {
    return ''
  }
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}
