/** The files of a campaign's site. All paths are relative to the directory of the campaign. */

import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { word } from '../../store/failure.ts'
import { campaignIndex } from '../../store/run.ts'
import { writeAtomically } from '../../store/store.ts'

export const siteFiles = { index: campaignIndex, folder: 'site' } as const

const reportPrefix = 'run-'

export function findingFile(signature: string): string {
  return `${siteFiles.folder}/finding-${portable(signature)}.html`
}

/** The copy of a run's report. */
export function reportFile(run: string): string {
  return `${siteFiles.folder}/${reportPrefix}${portable(run)}.html`
}

/** A short name that needs no escaping in a link, an archive or any file system. The hash keeps it unique. */
function portable(name: string): string {
  return `${word(name).slice(0, 60)}-${createHash('sha256').update(name).digest('hex').slice(0, 6)}`
}

const removedPage = `<!doctype html>
<meta name="color-scheme" content="light dark">
<title>Removed report</title>
<p>This report was removed to save space. <a href="../${siteFiles.index}">Back to the campaign</a></p>
`

/** Frees nearly all space of an ended campaign's site. A note replaces each report, so that all links still open. */
export function removeReports(campaign: string): void {
  const folder = join(campaign, siteFiles.folder)
  for (const file of existsSync(folder) ? readdirSync(folder) : [])
    if (file.startsWith(reportPrefix)) writeAtomically(folder, file, removedPage)
}
