/**
 * The campaigns that `--limit` counts and may delete: those that ran with a limit on the same root. Their parent directory
 * also has the campaigns of other roots and commands, and the user's own files. These are never touched.
 */
import { readdirSync, readFileSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { bytesOf } from '../../results/catalog/space.ts'
import { removeReports, siteFiles } from '../../results/html/campaign/files.ts'
import { SiteWriter } from '../../results/html/campaign/write.ts'
import { isLocked, wrapStoreError } from '../../results/store/disk.ts'
import { writeAtomically } from '../../results/store/store.ts'
import { lcovFile } from '../../results/text/campaign/functions.ts'
import { readCampaign } from '../../results/text/campaign/of-campaign.ts'
import { summaryFiles } from '../../results/text/run/of-run.ts'
import { freeReserve } from './reserve.ts'
import { finishedFile } from './results.ts'
import { definitionFile } from './schedule/planned-runs.ts'

export interface CampaignPlace {
  readonly root: string
  /** The directory of the campaign. */
  readonly dir: string
}

const markFile = 'limit.json'
/** The mark is deleted last, so that a later campaign finishes an interrupted deletion. */
const ownFiles = [
  ...Object.values(siteFiles),
  ...Object.values(summaryFiles),
  definitionFile,
  finishedFile,
  lcovFile,
  markFile,
]

/** Puts a campaign under the limit of its root. Throws a `StoreError`. */
export function markAsLimited(place: CampaignPlace): void {
  writeAtomically(place.dir, markFile, markOf(place))
}

/** The size of this campaign and of the others under its limit. */
export function limitedBytes(current: CampaignPlace): number {
  return ownBytes([current.dir, ...limitedBeside(current)])
}

/** Earlier campaigns lose the reports of their sites. If that is not enough, the oldest ones are removed. */
export function shrinkEarlier(current: CampaignPlace, maxBytes: number): void {
  const earlier = endedBeside(current)
  earlier.forEach(freeReserve) // A killed campaign has left it.
  let bytes = ownBytes(earlier)
  for (const shrink of [removeReports, (dir: string) => removeCampaign({ dir, root: current.root })])
    for (const campaign of earlier) {
      if (bytes <= maxBytes) return
      bytes -= ownBytes([campaign])
      shrink(campaign)
      bytes += ownBytes([campaign])
    }
}

export function removeEarlierReports(current: CampaignPlace): void {
  for (const campaign of endedBeside(current)) removeReports(campaign)
}

function removeCampaign({ dir, root }: CampaignPlace): void {
  const summary = readCampaign(dir)
  if (summary) new SiteWriter({ dir, root }).unlink(summary)
  wrapStoreError(dir, () => {
    for (const file of ownFiles) rmSync(join(dir, file), { recursive: true, force: true })
    if (readdirSync(dir).length === 0) rmdirSync(dir)
  })
}

function endedBeside(current: CampaignPlace): string[] {
  return limitedBeside(current).filter((dir) => !isLocked(dir))
}

/** The directories of the other campaigns, the oldest first. */
function limitedBeside({ dir: current, root }: CampaignPlace): string[] {
  return readdirSync(dirname(current), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== basename(current))
    .flatMap(({ name }) => {
      const dir = join(dirname(current), name)
      const markedMs = markedMsOf({ dir, root })
      return markedMs === undefined ? [] : { dir, markedMs }
    })
    .sort((a, b) => a.markedMs - b.markedMs)
    .map(({ dir }) => dir)
}

function markedMsOf(place: CampaignPlace): number | undefined {
  const file = join(place.dir, markFile)
  try {
    return readFileSync(file, 'utf8') === markOf(place) ? statSync(file).mtimeMs : undefined
  } catch {
    return undefined
  }
}

/** The mark has the campaign's name, so a copy that the user keeps under another name is not marked. */
function markOf({ dir, root }: CampaignPlace): string {
  return `${JSON.stringify({ campaign: basename(dir), root: basename(resolve(root)) })}\n`
}

function ownBytes(campaigns: readonly string[]): number {
  const paths = campaigns.flatMap((dir) => ownFiles.map((file) => join(dir, file)))
  return paths.reduce((sum, path) => sum + bytesOf(path), 0)
}
