/** Writes all files that people, programs and build servers read of a run. */

import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { failureIdOf } from '../findings/failures.ts'
import type { FindingName } from '../findings/finding.ts'
import { files } from '../store/run.ts'
import { readRun, writeAtomically } from '../store/store.ts'
import { runJunit, runMarkdown, summaryOf, writeSummaries } from '../text/run/of-run.ts'
import { type TextReport, textReportOf } from '../text/run/text.ts'
import { withLinksKept } from './run/links.ts'
import { reportHtml } from './run/page.ts'

/**
 * Writes the report of a run as a page and as text, and its summaries. All are made from the run's files alone. Returns
 * the text. With a `finding`, the page and the text open with its failure. Throws a `StoreError` if a file cannot be written.
 */
export function writeReport(dir: string, run = readRun(dir), finding?: FindingName): TextReport {
  const id = failureIdOf(finding, run)
  const report = textReportOf(run, id)
  const summary = summaryOf(run)
  const markdown = runMarkdown(summary, id === undefined ? report : textReportOf(run))
  writeSummaries(dir, { json: summary, junit: runJunit(summary, run.outcome), markdown })
  writeAtomically(dir, files.text, report.text)
  const page = join(dir, files.page)
  const replaced = lstatSync(page, { throwIfNoEntry: false })?.isFile() ? readFileSync(page, 'utf8') : ''
  writeAtomically(dir, files.page, withLinksKept({ report: reportHtml(run, undefined, { id }), replaced }))
  return report
}
