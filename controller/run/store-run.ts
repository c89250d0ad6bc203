/** The last step of a real run: writes its outcome and its report. If the disk is full, the caller still gets both. */

import { shortened } from '../../results/format/figures.ts'
import { writeOutcome } from '../../results/headline/outcome-file.ts'
import { summaryText } from '../../results/headline/words.ts'
import { writeReport } from '../../results/html/write-report.ts'
import { reasonOf, showsFullDisk } from '../../results/store/disk.ts'
import { failureIn } from '../../results/store/failure.ts'
import { type Outcome, outcomes } from '../../results/store/outcome.ts'
import { type RunSummary, readSummary, summaryOf } from '../../results/text/run/of-run.ts'
import type { TextReport } from '../../results/text/run/text.ts'
import type { PreparedRun } from './prepare.ts'
import { type Recording, storeErrors } from './record.ts'

export interface Report extends TextReport {
  readonly outcome: Outcome
  readonly summary: RunSummary
}

export function storeRun(run: PreparedRun, recording: Recording, found: Outcome): Report {
  const judged: Outcome = recording.isDiskFull ? { ...found, isDiskFull: true } : found
  const { stored, traffic } = run
  const { result, originUs } = recording
  try {
    writeOutcome(stored.dir, judged)
  } catch (error) {
    const why = reasonOf(error)
    const outcome = withoutRecord(showsFullDisk(error) ? { ...judged, isDiskFull: true } : judged, why)
    // Without any outcome, the run would be judged again later. The terminal still shows it if this fails too.
    storeErrors(() => writeOutcome(stored.dir, briefOutcome(outcome, why)))
    return reportFromMemory(run, recording, outcome, [])
  }
  try {
    const messages = traffic.messagesOf(judged, result, originUs)
    if (messages.length > 0) stored.writeMessages(messages)
    recording.clearHistory() // The report reads it from its file.
    return { outcome: judged, ...writeReport(stored.dir), summary: readSummary(stored.dir) }
  } catch (error) {
    return reportFromMemory(run, recording, judged, [`The report could not be written: ${reasonOf(error)}`])
  }
}

/** A short report that needs no files. */
function reportFromMemory(run: PreparedRun, { result }: Recording, outcome: Outcome, notes: string[]): Report {
  const { stored, plan, environment } = run
  const text = [`${outcome.outcome}: ${summaryText(outcome)}`, ...outcome.notes, stored.dir, ...notes].join('\n')
  return {
    outcome,
    text,
    paragraphs: [{ role: 'headline', lines: [{ text }] }],
    summary: summaryOf({ ...stored, plan, environment, outcome, evidence: result.evidence, operations: [], notes }),
  }
}

/** The outcome of a run whose outcome could not be written. Failures are kept; others become `harness`. */
function withoutRecord(judged: Outcome, why: string): Outcome {
  const { outcome, notes } = judged
  const isKept = outcomes[outcome].exitCode === 1 || outcome === 'harness'
  if (isKept) return { ...judged, notes: [...notes, why] }
  const { warnings: _ofPass, ...facts } = judged
  return {
    ...facts,
    outcome: 'harness',
    title: 'The results could not be stored',
    cause: why,
    notes: [`also ${outcome}: ${summaryText(judged)}`, ...notes],
  }
}

/** The part of an outcome that always fits into the space that `reserveOutcome` has taken. */
function briefOutcome(whole: Outcome, why: string): Outcome {
  const { verdict, counts, checker, faults } = whole
  const notes = [why, ...whole.notes.filter((note) => note !== why).slice(0, 10)].map((note) => shortened(note, 200))
  const [facts, cause] = [{ verdict, counts, checker, faults, nodes: [], notes }, shortened(summaryText(whole), 1000)]
  const failure = failureIn(whole)
  if (failure === undefined) return { ...facts, outcome: 'harness', cause, failures: [] }
  const { count, id, name, outcome, timesUs, type } = failure
  const failures = [{ id, name, type, outcome, count, timesUs: timesUs.slice(0, 1), words: { cause } }]
  return { ...facts, outcome, failures }
}
