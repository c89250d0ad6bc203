/** Gathers what the pages show of a finding, from a campaign's summary, the stored findings and the reproducer. */

import { lstatSync } from 'node:fs'
import { basename, join } from 'node:path'
import { causeOf, findingNamed } from '../../findings/causes.ts'
import type { CampaignRun, Finding, Sighting } from '../../findings/finding.ts'
import { isSame } from '../../findings/relation.ts'
import { type FindingRow, shownDir, shownIdOf } from '../../findings/rows.ts'
import { storedRun } from '../../findings/shown-run.ts'
import { type Html, html } from '../../format/html.ts'
import { type Code, type CodeOf, excerptsOf } from '../../headline/code.ts'
import { type Headline, headlineOf } from '../../headline/headline.ts'
import { mainPlace, type Place } from '../../headline/places.ts'
import { cluesIn } from '../../store/failure.ts'
import { readRun } from '../../store/load.ts'
import { endOfRun, files } from '../../store/run.ts'
import type { CampaignSummary } from '../../text/campaign/of-campaign.ts'
import { reproducerLines } from '../../text/run/experiments.ts'
import { failurePicture } from '../run/panels/anomaly.ts'
import { drawFrames } from '../run/panels/code.ts'

export interface ShownFinding {
  readonly row: FindingRow
  /** Oldest first. The last one is that of `row`. */
  readonly sightings: readonly Sighting[]
  /** Its runs in the last campaign that saw it. */
  readonly runs: readonly CampaignRun[]
}

/** The findings as a campaign saw them: those that are new or back first, and otherwise by importance. */
export function shownFindings(summary: CampaignSummary, stored: readonly Finding[]): ShownFinding[] {
  return (summary.findings ?? []).toSorted(newFirst).map((row) => {
    const all = findingNamed(stored, row.signature)?.sightings ?? []
    const at = all.findIndex(({ campaign }) => campaign === row.campaign)
    return { row, sightings: [...all.slice(0, Math.max(at, 0)), row], runs: runsOf(row.signature, summary) }
  })
}

export function isNew({ status }: Sighting): boolean {
  return status === 'new' || status === 'back'
}

export function newFirst(a: Sighting, b: Sighting): number {
  return Number(isNew(b)) - Number(isNew(a))
}

export function lastSeen({ sightings }: Pick<Finding, 'sightings'>): Sighting | undefined {
  return sightings.findLast(({ hits }) => hits > 0)
}

/** A run with several failures gets the headline of this finding's failure. */
export function runsOf(signature: string, { runs, findings = [] }: CampaignSummary): CampaignRun[] {
  // The finding may have had a milder outcome in its name then.
  const names = findings.map((row) => row.signature).filter((name) => causeOf(name) === causeOf(signature))
  return runs.flatMap((run) => {
    if (![run.signature ?? '', ...(run.findings ?? [])].some((name) => names.includes(name))) return []
    const own = run.failures.find((failure) => isSame(failure, signature))
    return own?.headline === undefined ? run : { ...run, outcome: own.outcome, ...own.headline }
  })
}

export function runsWithoutResult({ runs }: CampaignSummary): CampaignRun[] {
  return runs.filter(({ outcome, signature }) => outcome !== 'valid' && signature === undefined)
}

/** Runs are looked up by name, because an archive may be unpacked in another layout. Empty if the run was not stored. */
export function runName({ dir = '' }: { readonly dir?: string }): string {
  return basename(dir)
}

/** The run that describes a finding: its newest failure, or its reproducer. */
export function shownName(row: FindingRow): string {
  return basename(shownDir(row) ?? '')
}

/** Stored names may come from elsewhere, so neither a path nor a symbolic link counts. */
export function hasDirectory(parent: string, name: string): boolean {
  if (!/^[^./\0][^/\0]{0,254}$/.test(name)) return false
  return lstatSync(join(parent, name), { throwIfNoEntry: false })?.isDirectory() === true
}

/** The top of the report of the shown run, with the failure of one finding as its headline. */
export interface Excerpt extends Headline {
  readonly picture: Html | undefined
  /** Only in `serve`. */
  readonly code: Html | undefined
  readonly experiments: readonly string[]
}

/** Loading a larger file would stall a campaign for seconds. */
const maxFileBytes = 32e6

/** Returns `undefined` if that run is removed, damaged or very long. The page then has only its stored sentences. */
export function readExcerpt({ row }: ShownFinding, root: string, codeOf?: CodeOf): Excerpt | undefined {
  if (!hasDirectory(root, shownName(row))) return undefined
  const dir = join(root, shownName(row))
  try {
    if (!mayLoad(dir)) return undefined
    const run = readRun(dir)
    if (run.outcome === undefined) return undefined
    const id = shownIdOf(row, run)
    const [place, code] = [mainPlace(cluesIn(run.outcome, id)), codeOf?.(run)]
    const measured = (row.newestDir === undefined ? run : reproducerOf(row, root))?.outcome?.reproducer
    return {
      ...headlineOf(run.outcome, id),
      code: place && code && codePanel(place, code),
      picture: failurePicture(run, endOfRun(run), id),
      experiments: reproducerLines(measured && { ...measured, ...row.rate }),
    }
  } catch {
    return undefined // Loading checks only the main fields, so damage can cause any error.
  }
}

function reproducerOf(row: FindingRow, root: string): ReturnType<typeof storedRun> {
  const dir = join(root, runName(row))
  return hasDirectory(root, runName(row)) && mayLoad(dir) ? storedRun(dir) : undefined
}

/** Whether no file of a run is very large, or a link to another file. */
export function mayLoad(dir: string): boolean {
  const found = Object.values(files).flatMap((file) => lstatSync(join(dir, file), { throwIfNoEntry: false }) ?? [])
  return found.every((file) => file.isFile() && file.size <= maxFileBytes)
}

function codePanel({ stack = [], text }: Place, code: Code): Html {
  return html`<section class="panel"><h2>Your code, as it was during the run</h2><p class="note">${text}.</p>${drawFrames(stack, excerptsOf(stack, code))}</section>`
}
