/**
 * Finds an edit after a stored run by the times of the project's sources. A fingerprint would be exact, but it loads the
 * definition and runs its build, which a report must not do.
 */
import { statSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { realPathOf } from '../../cluster/definitions/project/list-files.ts'
import { compiledSources, scripts } from '../../cluster/runtimes/code/code-files.ts'
import { projectOf } from '../../cluster/runtimes/code/folders.ts'
import { ProjectCode } from '../../cluster/runtimes/code/project-code.ts'
import { isDefinitionFile } from '../../cluster/systems/load.ts'

/** A build writes these files again without an edit. */
const generated = /(^|\/)(dist|build|out|target|node_modules)\//

/** The source or definition that was written last, if that was after this time. */
export function editedSince(definition: string, time: string): string | undefined {
  if (!isDefinitionFile(definition) || !statSync(definition, { throwIfNoEntry: false })?.isFile()) return undefined
  const directory = dirname(realPathOf(definition))
  const project = projectOf(directory)
  const code = new ProjectCode({ folders: [...new Set([project, directory])], compiles: true, builds: false })
  const sources = [...code.hashes().keys()].filter(
    (path) => (scripts.test(path) || compiledSources.test(path)) && !generated.test(relative(project, path)),
  )
  const [last] = [realPathOf(definition), ...sources]
    .map((path) => ({ path, ms: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.ms - a.ms)
  return last && last.ms > Date.parse(time) ? relative('.', last.path) : undefined
}
