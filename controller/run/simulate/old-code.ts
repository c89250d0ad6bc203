/**
 * Finds the code with which a simulation has failed, so that its bug can be measured after it was fixed. That code
 * is used only if it still repeats its run.
 */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import { warn } from '../../../cluster/base/warnings.ts'
import { useScriptsOf } from '../../../cluster/definitions/project/scripts/last-command.ts'
import type { StoreCode } from '../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { reasonOf } from '../../../results/store/disk.ts'
import { readRun } from '../../../results/store/load.ts'
import { type RunWithoutHistory, shortCommit } from '../../../results/store/run.ts'
import { storeCodeOf } from '../code-fingerprint.ts'
import { differences, differenceText } from './differences.ts'
import { type Archive, baseOf, mirrorOf } from './kept-code/archive.ts'
import { isKept, keptAs } from './kept-code/cache.ts'
import { archiveOfCommit, hasCommit } from './kept-code/commit.ts'
import { checkNodeSupport, Interrupted, isIsolated, runSimulated, type SimulatedRun } from './simulate.ts'

/** The code of a stored run, in a temporary directory. */
export interface OldCode {
  /** The run, as the old code has repeated it. */
  readonly again: SimulatedRun
  /** The same plan with the old code. */
  planOf(plan: Plan): Plan
}

export interface OldCodeOptions {
  /** Called before any old code runs. `source` completes "the old code …". */
  readonly onOldCode?: ((source: string) => void) | undefined
  /** Ends the repetition of the run. There is then no old code. */
  readonly signal?: AbortSignal | undefined
}

interface Source {
  readonly text: string
  read(built: StoreCode['built']): Archive | undefined
}

export function hasOldCode(run: RunWithoutHistory): boolean {
  return sourceOf(run) !== undefined
}

/**
 * Returns `undefined` if the run has no code, or that code does not repeat it. Old code with today's data files may have
 * other bugs, and their rate would make an unfixed bug look fixed.
 */
export async function oldCodeOf(run: RunWithoutHistory, options: OldCodeOptions = {}): Promise<OldCode | undefined> {
  const source = sourceOf(run)
  if (source === undefined) return undefined
  const { name } = run.plan.system
  const { cutoff } = run.environment
  try {
    const built = storeCodeOf(run.plan.system)?.built ?? new Map()
    const archive = source.read(built)
    if (archive === undefined) return undefined
    options.onOldCode?.(source.text)
    const mirror = mirrorOf(archive, baseOf(name), built)
    useScriptsOf(baseOf(name), mirror)
    const copy = join(mirror, basename(name))
    const planOf = (plan: Plan): Plan => ({ ...plan, system: { ...plan.system, name: copy } })
    const again = await runSimulated(planOf(run.plan), {
      cutoff,
      signal: options.signal,
    })
    const different = differences(readRun(run.dir), again)
    if (different.length === 0) return { again, planOf }
    await checkNodeSupport(run.plan)
    warn(
      `the old code ${source.text} is not used, because it does not repeat its run, as with a changed data file or another Node.js. ${differenceText(different)}`,
    )
  } catch (error) {
    if (error instanceof Interrupted) return undefined
    warn(
      `the old code ${source.text} cannot be used: ${error instanceof UsageError ? error.usage.given : reasonOf(error)}`,
    )
  }
  return undefined
}

/** This machine has written its cache, and the user has checked out the commit. No code comes from the run itself. */
function sourceOf({ environment, plan }: RunWithoutHistory): Source | undefined {
  const { codeHash, mode, revision } = environment
  const { name } = plan.system
  if (mode !== 'sim' || !existsSync(name) || !isIsolated(name)) return undefined
  if (isKept(codeHash)) return { text: 'from the cache of this machine', read: () => keptAs(codeHash) }
  const base = baseOf(name)
  if (hasCommit(base, revision))
    return { text: `of commit ${shortCommit(revision)}`, read: (built) => archiveOfCommit(base, revision, built) }
  return undefined
}
