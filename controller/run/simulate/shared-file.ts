/** Keeps a file that several nodes write from being blamed on the store. */
import { masked } from '../../../cluster/base/secrets.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { SharedFile } from '../../../cluster/interfaces/runtime.ts'
import { isFailure, type Outcome } from '../../../results/store/outcome.ts'

/** Throws a `UsageError` if the file may be the cause of a failure. */
export function sharedFileNotes(file: SharedFile | undefined, { outcome }: Outcome): string[] {
  if (file === undefined) return []
  const { hasEffect, path, writers } = file
  const what = `${writers.slice(0, -1).join(', ')} and ${writers.at(-1)} write the same file, ${masked(path)}`
  if (!hasEffect || !isFailure(outcome)) return [`${what}. Give each node its own directory with {dir} in \`start\``]
  throw new UsageError({
    given: `a setup in which ${what}`,
    expected: 'a data directory for each node, because all nodes share one file system, also on real processes',
    type: 'a relative path in your store, or {dir} as its data directory in `start`, as in `env DATA_DIR={dir} node …`',
  })
}
