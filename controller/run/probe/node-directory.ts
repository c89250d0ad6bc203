/** The directory for the nodes of a cluster that is no run, such as that of `check-system` or of the probe of payloads. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { removeAfterExit } from '../../../cluster/base/scratch.ts'
import { nodeDirectoryPrefix } from '../../../cluster/definitions/project/files/list-files.ts'
import { defaultRoot } from '../../../results/store/run.ts'

export interface NodeDirectory {
  readonly directory: string
  /** The nodes must have stopped. */
  remove(): void
}

/**
 * Lies on the same mount as the nodes of a run in `root`, and does not create `root`. In /tmp, a store could not rename a
 * file of its project into its directory. /tmp is used only if no run could be stored either.
 */
export function createNodeDirectory(root = defaultRoot): NodeDirectory {
  const folder = newFolderAt(resolve(root))
  const dismiss = removeAfterExit(folder)
  writeFileSync(join(folder, '.gitignore'), '*\n')
  return {
    directory: join(folder, 'nodes'),
    remove() {
      rmSync(folder, { recursive: true, force: true })
      dismiss()
    },
  }
}

function newFolderAt(path: string): string {
  if (!existsSync(path)) return newFolderAt(dirname(path))
  try {
    return mkdtempSync(join(path, nodeDirectoryPrefix))
  } catch {
    return mkdtempSync(join(tmpdir(), nodeDirectoryPrefix))
  }
}
