/** The report of a run in `serve`. */

import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { failureIdOf } from '../../findings/failures.ts'
import { withRates } from '../../findings/reproducers.ts'
import { readFindingsIfWhole } from '../../findings/store.ts'
import { readRun, readSmallFiles } from '../../store/load.ts'
import { files } from '../../store/run.ts'
import { mayLoad } from '../campaign/shown.ts'
import { linkedCampaign, withLinks } from '../run/links.ts'
import { reportHtml } from '../run/page.ts'
import { reportLinks } from './findings.ts'
import type { Served } from './frame.ts'

/** `query` is the filter of the list from which the report was opened. */
export function servedReport(served: Served, dir: string, query = new URLSearchParams()): string {
  const stored = readFileSync(join(dir, files.page), 'utf8')
  const list = { href: query.size > 0 ? `/?${query}` : '/', text: 'findings and runs' }
  const links = [list, ...reportLinks(served, basename(dir), linkedCampaign(stored))]
  return withLinks(reportWithCode(served, dir) ?? stored, links)
}

/** Renders a page with source excerpts from the run's data. Stored HTML may contain an untrusted script that could read them. */
function reportWithCode({ root, codeOf }: Served, dir: string): string | undefined {
  try {
    const code = mayLoad(dir) ? codeOf?.(readSmallFiles(dir)) : undefined
    if (code === undefined) return undefined
    const stored = readRun(dir)
    const findings = readFindingsIfWhole(root)
    const owner = findings.find(({ example }) => example.run === stored.name)
    const shown = owner ?? findings.find(({ recent }) => recent?.[0]?.run === stored.name)
    const run = owner ? withRates(stored, owner.example) : stored
    return reportHtml(run, undefined, { id: failureIdOf(shown, run), code })
  } catch {
    return undefined // Loading checks only the main fields, so damage can cause any error.
  }
}
