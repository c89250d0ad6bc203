/** Notes the files that a run writes into its project, so that the next command does not take them for edits. */
import { type FileFacts, isUnchanged, listProjectFiles } from '../../definitions/project/files/list-files.ts'
import { noteOf, readNotes, removeNote } from '../../definitions/project/files/output-notes.ts'
import { isWrittenByHand, noteWritten } from './project-code.ts'

export class RunOutput {
  readonly #projects: readonly string[]
  readonly #before: ReadonlyMap<string, FileFacts>

  /** Must be created before the first node starts. */
  constructor(projects: readonly string[]) {
    this.#projects = projects
    this.#before = this.#list()
  }

  /** Only after a whole start does an untouched file count again. */
  note({ hasStarted, mayWrite }: { readonly hasStarted: boolean; mayWrite(path: string): boolean }): void {
    const changed = new Map([...this.#list()].filter(([path, now]) => !isUnchanged(this.#before.get(path), now)))
    for (const { hash, path } of hasStarted ? readNotes().values() : [])
      if (hash !== undefined && this.#before.has(path) && !changed.has(path)) removeNote(path)
    for (const [path, facts] of changed) {
      // Clients and the commands of faults are not confined, and may keep a log.
      const isLog = !isWrittenByHand(path) && (!this.#before.has(path) || noteOf(path) !== undefined)
      if (isLog || mayWrite(path)) noteWritten(path, facts)
    }
  }

  #list(): Map<string, FileFacts> {
    return new Map(this.#projects.flatMap((folder) => [...listProjectFiles(folder)]))
  }
}
