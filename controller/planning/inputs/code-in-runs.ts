/** A run may come from anyone, and its plan may name any file. So no definition or workload is loaded from a run's folder. */
import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import { files } from '../../../results/store/run.ts'

/** Throws a `UsageError` if the file is within a run. The directories around the current one are the user's own. */
export function refuseCodeInRun(file: string): void {
  const isOwn = (dir: string): boolean => join(process.cwd(), '/').startsWith(join(dir, '/'))
  for (const path of [resolve(file), ...(existsSync(file) ? [realpathSync(file)] : [])]) {
    for (let dir = dirname(path); !isOwn(dir); dir = dirname(dir)) {
      if (!existsSync(join(dir, files.plan)) || !existsSync(join(dir, files.environment))) continue
      throw new UsageError({
        given: `${file}, which is in the folder of a run`,
        expected:
          'a file of your project, because faultline executes no code that comes with a run. If you trust the file, move it there and correct the plan',
      })
    }
  }
}
