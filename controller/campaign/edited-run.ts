/** In the edit loop, the user may save a file during a run. A node that restarts then loads code that is half edited. */
import { visible } from '../../results/format/html.ts'
import { isOfTwoVersions } from '../run/code-fingerprint.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'

/** Whether the run had two versions of the code, and so says nothing about either. Prints a line if it had. */
export function wasEdited({ run }: FinishedRun, print: (line: string) => void): boolean {
  const isEdited = isOfTwoVersions(run.codeFingerprint)
  if (isEdited) print(visible(`${run.id} is not counted (${run.outcome}), because the store changed during it`))
  return isEdited
}
