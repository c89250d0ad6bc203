/** The directories of campaigns, `campaigns/NAME` next to the root of their runs. Only one process uses each at a time. */
import { existsSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import { readIssues } from '../../results/findings/issues-file.ts'
import { readFindings } from '../../results/findings/store.ts'
import { lockDirectory } from '../../results/store/disk.ts'
import { campaignsRootOf } from '../../results/store/run.ts'
import { createRoot, createUniqueDirectory } from '../../results/store/store.ts'
import { claimLabel } from '../planning/inputs/labels.ts'
import { defaults } from '../planning/inputs/options.ts'
import { definitionOf, systemNamed } from '../planning/inputs/parts.ts'
import { revisionOf } from '../run/revision.ts'
import { interruptSignal } from '../terminal/interrupt.ts'
import type { CampaignOptions } from './campaign.ts'
import { distribute } from './distributed/distribute.ts'
import { openQueue, type Queue } from './distributed/queue.ts'

interface PlaceOptions {
  readonly root: string
  readonly system?: string
  readonly workload?: string | undefined
  readonly name?: string
  /** The directory of an earlier campaign that is continued. */
  readonly resume?: string
  readonly database?: string
  readonly jobs?: number
}

export type Place = Pick<
  CampaignOptions,
  'dir' | 'root' | 'signal' | 'doRuns' | 'jobs' | 'issues' | 'revision' | 'definition' | 'label'
>

/** Calls `run` with the locked directory of a campaign, and with the workers of its database if there is one. */
export async function inCampaign<Result>(
  { root, system = defaults.system, workload, name, resume, database, jobs }: PlaceOptions,
  run: (place: Place) => Promise<Result>,
): Promise<Result> {
  campaignDirectory(root, name) // Reports an invalid name before anything is created.
  const issues = readIssues()
  createRoot(root)
  readFindings(root)
  const dir = resume ?? createCampaignDirectory(root, name)
  const unlock = lockCampaign(dir) // Also shows other processes that the campaign is running.
  let queue: Queue | undefined
  try {
    queue = database === undefined ? undefined : await openQueue(database)
  } catch (error) {
    unlock()
    if (resume === undefined) rmSync(dir, { recursive: true }) // so that the name can be used again
    throw error
  }
  const { signal } = interruptSignal()
  const workers = queue === undefined ? {} : { doRuns: distribute.bind(undefined, queue) }
  const revision = () => revisionOf(system, systemNamed(system), root)
  try {
    const definition = definitionOf(systemNamed(system), workload)
    const label = claimLabel(root, system, [...issues.keys()])
    return await run({ label, dir, root, signal, issues, revision, definition, jobs: jobs ?? 'auto', ...workers })
  } finally {
    await queue?.close()
    unlock()
  }
}

/** Returns the directory of a campaign. Throws a `UsageError` for an invalid name. */
export function campaignDirectory(root: string, name = timeName()): string {
  if (!/^[A-Za-z0-9_][A-Za-z0-9._-]{0,119}$/.test(name)) {
    throw new UsageError({
      given: `--name ${name}`,
      expected: 'letters, digits, dots, dashes and underscores, not starting with a dot or dash',
      type: '--name nightly-1',
    })
  }
  return join(campaignsRootOf(root), name)
}

/** Creates the directory of a campaign. Throws a `UsageError` if a given name is in use. */
function createCampaignDirectory(root: string, name: string | undefined): string {
  const dir = campaignDirectory(root, name)
  createRoot(dirname(dir))
  if (name === undefined || !existsSync(dir)) return createUniqueDirectory(dirname(dir), basename(dir))
  throw new UsageError({
    given: `the name of an existing campaign: ${dir}`,
    expected: 'a new name; only `campaign` can resume an existing one',
    type: `--name ${name}-2, or npx faultline campaign --resume ${dir}`,
  })
}

/** Prevents that two processes continue the same campaign. */
function lockCampaign(dir: string): () => void {
  const unlock = lockDirectory(dir)
  if (unlock !== undefined) return unlock
  throw new UsageError({
    given: `the campaign ${dir}, which another process is running`,
    expected: 'a finished campaign, or a new one',
    type: 'npx faultline serve, to watch it',
  })
}

/** `20260131T142503`, in UTC. */
function timeName(): string {
  return new Date().toISOString().replace(/[-:]/g, '').slice(0, 15)
}
