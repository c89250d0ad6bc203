/** Writes all files that people, programs and build servers read of a run. */

import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FindingName } from '../findings/finding.ts'
import { headedBy, otherFailuresOf } from '../findings/resolve.ts'
import { files } from '../store/run.ts'
import { readRun, writeAtomically } from '../store/store.ts'
import { runJunit, runMarkdown, summaryOf, writeSummaries } from '../text/run/of-run.ts'
import { reportText, type TextReport, textReportOf } from '../text/run/text.ts'
import { withLinksKept } from './run/links.ts'
import { reportHtml } from './run/page.ts'

/**
 * Writes the report of a run as a page and as text, and its summaries. All are made from the run's files alone. Returns
 * the text. With a `finding`, the page and the text open with its failure. Throws a `StoreError` if a file cannot be written.
 */
export function writeReport(dir: string, run = readRun(dir), finding?: FindingName): TextReport {
  const shown = finding ? headedBy(finding, run) : run
  const { text, paragraphs } = textReportOf(shown)
  const summary = summaryOf(run)
  const markdown = runMarkdown(summary, shown === run ? text : reportText(run))
  writeSummaries(dir, { json: summary, junit: runJunit(summary), markdown })
  writeAtomically(dir, files.text, text)
  const page = join(dir, files.page)
  const replaced = lstatSync(page, { throwIfNoEntry: false })?.isFile() ? readFileSync(page, 'utf8') : ''
  writeAtomically(
    dir,
    files.page,
    withLinksKept({ report: reportHtml(shown, undefined, { others: otherFailuresOf(shown) }), replaced }),
  )
  return { text, paragraphs }
}
