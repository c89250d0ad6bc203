/**
 * Completes stored runs before they are shown. If the controller was killed, the run is judged now: its history is
 * complete up to a few milliseconds before that moment.
 */

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { crashesIn } from '../../../cluster/interfaces/crashes.ts'
import { type RunRow, readRow, readRows } from '../../../results/catalog/run-list.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { cleanRun } from '../../../results/store/clean.ts'
import { endsWithinLine, lockDirectory, reasonOf } from '../../../results/store/disk.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { DamagedRunError, files, readRun } from '../../../results/store/store.ts'
import { defineWorkload } from '../../../workloads/definition/workload.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { judge } from './judge.ts'
import { decideKeyValue } from './key-value.ts'
import { withStoreErrors } from './reasons.ts'
import { checkRules } from './rules/rules.ts'

/** Reads the list of runs, and judges those that were interrupted. */
export function readJudgedRows(root: string): RunRow[] {
  return readRows(root).map((row) =>
    row.state === 'open' && judgeInterrupted(join(root, row.name)) ? readRow(root, row.name) : row,
  )
}

/**
 * Writes the outcome and the report of a run. Returns false if it has an outcome, no operations, or is still running,
 * or if it cannot be judged. An error is only printed, as the run can still be listed and looked at.
 */
export function judgeInterrupted(dir: string): boolean {
  if (existsSync(join(dir, files.outcome)) || !existsSync(join(dir, files.history))) return false
  const unlock = lockDirectory(dir)
  if (unlock === undefined) return false
  try {
    cleanRun(dir) // The process that does this for a dead tester may have died with it.
    const outcome = outcomeOfInterrupted(dir)
    if (outcome === undefined) return false
    writeOutcome(dir, outcome)
    writeReport(dir)
    return true
  } catch (error) {
    if (!(error instanceof DamagedRunError)) console.error(`${basename(dir)} cannot be judged: ${reasonOf(error)}`)
    return false
  } finally {
    unlock()
  }
}

/** Stands in for a user's workload, because looking at a run must not run code. `check` loads the workload. */
const unchecked = defineWorkload({ name: 'unchecked', operations: {}, check: () => 'undecided' })

/** `undefined` without operations. The history is freed when this returns, before the report reads it again. */
function outcomeOfInterrupted(dir: string): Outcome | undefined {
  const { plan, environment, history, events, evidence: written } = readRun(dir)
  if (history.length === 0) return undefined
  // A killed controller leaves no evidence, but its faults count as planned.
  const evidence = written.length > 0 ? written : plan.faults.map((planned) => ({ planned }))
  const crashes = crashesIn(events)
  const result = { history, evidence, crashes, harness: [], nodes: [], unread: [], recovery: undefined }
  const workload = plan.workload.isOwn ? unchecked : workloadNamed(plan.workload.name)
  // Without evidence it is not known which faults were active, so the outcome does not say why.
  const known = written.length > 0 ? events : []
  // Each line is written in one call. An incomplete one shows a full disk, which may also have crashed the nodes.
  const incomplete =
    crashes.length === 0 ? [] : [files.history, files.events].filter((file) => endsWithinLine(join(dir, file)))
  const errors = incomplete.map((file) => `${file} ends within a line, so the disk was probably full`)
  return judge(plan, workload, withStoreErrors({ ...result, events: known, isInterrupted: true }, errors), {
    rules: checkRules(events, environment.protocol),
  })
}

/**
 * Reads a run for its report. Early versions stored no proof of an anomaly, so it is made from the history. Throws a
 * `DamagedRunError` if the outcome is damaged.
 */
export function readJudged(dir: string): LoadedRun {
  judgeInterrupted(dir)
  const run = readRun(dir)
  const { header, history, outcome } = run
  if (outcome === undefined && existsSync(join(dir, files.outcome)))
    throw new DamagedRunError(`${join(dir, files.outcome)} is damaged: a new report would say less than the stored one`)
  const { cause, state } = readRow(dirname(dir), basename(dir))
  if (state === 'damaged') throw new DamagedRunError(`${dir} is damaged: ${cause}`)
  const [failure] = outcome?.failures ?? []
  if (!header || !outcome || !failure?.anomaly) return run
  const { anomaly } = failure
  if (anomaly.proof || anomaly.focus || anomaly.guarantee) return run
  const { proof, core = [] } = decideKeyValue(header.model, history).failures?.[0]?.anomaly ?? {}
  const isSame = core.map(({ callUs }) => callUs).join() === anomaly.core.map(({ callUs }) => callUs).join()
  if (!proof || !isSame) return run
  const failures = outcome.failures.with(0, { ...failure, anomaly: { ...anomaly, proof } })
  return { ...run, outcome: { ...outcome, failures } }
}
