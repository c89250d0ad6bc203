/** Chooses the run that describes a finding. After an edit, the reproducer shows old code, and perhaps a bug that is fixed. */

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { cluesIn } from '../store/failure.ts'
import { DamagedRunError, readSmallFiles } from '../store/load.ts'
import type { Example, Finding } from './finding.ts'
import type { FindingEvent } from './life-cycle.ts'

/** The newest failure, unless the reproducer is later or has fewer faults. With the same code, a run with a trail wins. */
export function shownRunOf({ example, recent = [], sightings }: Finding, root: string): Example {
  const [newest] = recent
  const other = newest && runOf(newest, root)
  if (newest === undefined || other === undefined || newest.run === example.run) return example
  const own = runOf(example, root)
  if (own === undefined) return newest
  const { codeFingerprint: code, startedAt } = own.environment
  const isLater = startedAt > other.environment.startedAt
  if (code !== undefined && code === other.environment.codeFingerprint) {
    const hasOwnTrail = cluesIn(own.outcome, example.failureId)?.trail !== undefined
    const hasOtherTrail = cluesIn(other.outcome, newest.failureId)?.trail !== undefined
    if (hasOwnTrail !== hasOtherTrail) return hasOwnTrail ? example : newest
    return example.isShrunk || isLater ? example : newest
  }
  // `verify` may have made the reproducer later, but with the kept code.
  const isOldCode = code !== undefined && sightings.some(({ failedCode }) => failedCode === code)
  return !isOldCode && isLater ? example : newest
}

/** The edit loop shows the run that it has just made, also if a shrunk reproducer has the same code. */
export function newestRunOf(finding: Finding, root: string): Example {
  const [newest] = finding.recent ?? []
  return newest && runOf(newest, root) ? newest : shownRunOf(finding, root)
}

/** Whether a failure with this code would describe the finding better than the run that does so now. */
export function showsOtherCode(finding: Finding, root: string, code: string | undefined): boolean {
  const shown = runOf(shownRunOf(finding, root), root)?.environment.codeFingerprint
  return code !== undefined && shown !== undefined && code !== shown
}

/** The event that makes a stored run the newest failure of a finding. */
export function shownBy({ recent = [], signature }: Finding, example: Example, root: string): FindingEvent {
  const plan = runOf(example, root)?.plan
  const same = recent.filter((each) => isDeepStrictEqual(runOf(each, root)?.plan, plan))
  return { type: 'shown', signature, example, replaces: same.flatMap(({ run }) => run ?? []) }
}

function runOf({ run }: Example, root: string): ReturnType<typeof storedRun> {
  return run === undefined ? undefined : storedRun(join(root, run))
}

/** Returns `undefined` if the run is removed or damaged. */
export function storedRun(dir: string | undefined): ReturnType<typeof readSmallFiles> | undefined {
  try {
    return dir === undefined ? undefined : readSmallFiles(dir)
  } catch (error) {
    if (error instanceof DamagedRunError) return undefined
    throw error
  }
}
