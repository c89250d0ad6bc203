/**
 * Finds an edit after a stored run by the times of the project's sources. A fingerprint would be exact, but it loads the
 * definition and runs its build, which a report must not do.
 */
import { dirname, relative } from 'node:path'
import { realPathOf, statsOf } from '../../cluster/definitions/project/files/list-files.ts'
import { readNotes } from '../../cluster/definitions/project/files/output-notes.ts'
import { projectOf } from '../../cluster/definitions/project/files/project-folder.ts'
import { isSource } from '../../cluster/runtimes/code/code-files.ts'
import { listStoreFiles } from '../../cluster/runtimes/code/project-code.ts'
import { isDefinitionFile } from '../../cluster/systems/load.ts'

/** The source or definition that was written last, if that was after this time. */
export function editedSince(definition: string, time: string): string | undefined {
  if (!isDefinitionFile(definition) || !statsOf(definition)?.isFile()) return undefined
  const [own, notes] = [realPathOf(definition), readNotes()]
  const [last] = [...listStoreFiles(projectOf(dirname(own)))]
    .filter(([path]) => (path === own || isSource(path)) && !notes.has(path))
    .map(([path, { mtimeMs }]) => ({ path, ms: mtimeMs }))
    .sort((a, b) => b.ms - a.ms)
  return last && last.ms > Date.parse(time) ? relative('.', last.path) : undefined
}
