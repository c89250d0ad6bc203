/** Writes the directory of a simulated run. It simulates nothing: a failure gets its trail from `explain`. */

import { join } from 'node:path'
import { makeDirectory } from '../../../cluster/base/make-directory.ts'
import { masked } from '../../../cluster/base/secrets.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { FindingName } from '../../../results/findings/finding.ts'
import { stacksOf } from '../../../results/headline/code.ts'
import { outcomeJson, writeOutcome } from '../../../results/headline/outcome-file.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { isFailure, type Outcome } from '../../../results/store/outcome.ts'
import type { Environment } from '../../../results/store/run.ts'
import { writeAtomically } from '../../../results/store/store.ts'
import type { TextReport } from '../../../results/text/run/text.ts'
import { definitionOf, partsOf } from '../../planning/inputs/parts.ts'
import { storeCodeOf } from '../code-fingerprint.ts'
import { createDirectory, createHistory, type DirectoryOptions } from '../directory.ts'
import { describeEnvironment } from '../environment.ts'
import { revisionOf } from '../revision.ts'
import { archiveOfLoaded, isMovable } from './kept-code/archive.ts'
import { keep } from './kept-code/cache.ts'
import { planAsRun, type SimulatedRun } from './simulate.ts'

interface StoreOptions extends DirectoryOptions, Pick<Environment, 'repeatsPlanFile'> {
  /** The report opens with the failure of this finding. Default: with the worst one. */
  readonly finding?: FindingName
}

const unexplainedNote = 'this run was simulated only once. `replay` repeats it, and adds its trail'

/** Throws a `StoreError`. */
export function storeSimulated(plan: Plan, run: SimulatedRun, options: StoreOptions): TextReport & { dir: string } {
  // No seed draws an early end, so only the stored plan repeats such a run. Only `replay` knows where a signal has ended it.
  const needsReplay = run.isCutShort === true
  const wholeRepeat = plan.end?.atViolation === 'hurry' && !options.repeatsPlanFile ? options.repeat : undefined
  const repeat = wholeRepeat ? undefined : options.repeat
  const { repeatsPlanFile = repeat === undefined } = options
  const { system, workload } = partsOf(plan)
  const revision = revisionOf(plan.system.name, system, options.root)
  const definition = definitionOf(system, plan.workload.name)
  const { codeFingerprint } = run
  const environment = {
    ...describeEnvironment('sim', repeat),
    ...(revision && { revision }),
    ...(codeFingerprint && { codeFingerprint }),
    ...(definition && { definition }),
    repeatsPlanFile,
    ...(wholeRepeat && { wholeRepeat }),
    ...(run.cutoff && { cutoff: run.cutoff }),
    ...(run.logs && { fingerprint: run.digest }),
    ...(run.cpuSeconds && { speed: Number((run.seconds / run.cpuSeconds).toPrecision(2)) }),
    ...keptCode(plan, run),
  }
  const stored = createDirectory(planAsRun(plan, run), environment, { ...options, repeat, needsReplay })
  if (run.logs) writeLogs(join(stored.dir, 'logs'), run.logs)
  const history = createHistory(stored, plan, workload)
  for (const event of run.history) history.add(event)
  history.close()
  const events = stored.eventsWriter()
  for (const event of run.events) events.add(event)
  events.close()
  stored.writeEvidence(run.evidence)
  const { messages = [], outcome } = run
  const isUnexplained = run.logs !== undefined && isFailure(outcome.outcome) && !run.isExplained
  writeOutcome(stored.dir, isUnexplained ? { ...outcome, notes: [...outcome.notes, unexplainedNote] } : outcome)
  if (messages.length > 0) stored.writeMessages(messages)
  if (isFailure(run.outcome.outcome)) writeRegression(stored.dir, plan, run.outcome)
  return { dir: stored.dir, ...writeReport(stored.dir, undefined, options.finding) }
}

/** Puts the code of a failed run into the cache. */
function keptCode({ system }: Plan, run: SimulatedRun): Pick<Environment, 'codeHash' | 'keepsCode'> {
  const { openedFiles, outcome } = run
  // The stacks of compiled code name its sources, which no node has opened.
  const sources = new Set(stacksOf(run).flatMap((stack) => stack.map(({ file }) => file)))
  const isKept = openedFiles !== undefined && isDefinitionFile(system.name) && isFailure(outcome.outcome)
  if (!isKept) return {}
  const code = storeCodeOf(system)
  code?.noteOpened(openedFiles)
  const archive = archiveOfLoaded(system, [...openedFiles, ...sources], code?.built)
  const codeHash = archive && keep(archive)
  if (archive === undefined || codeHash === undefined) return {}
  return { codeHash, ...(isMovable(archive, system) && { keepsCode: true }) }
}

export function writeLogs(dir: string, logs: NonNullable<SimulatedRun['logs']>): void {
  makeDirectory(dir)
  for (const [name, text] of Object.entries(logs)) writeAtomically(dir, `${name}.log`, masked(text))
}

/** Writes the plan as a file for `regressions/`. Nodes with a known bug must fail again, and correct nodes must be fixed. */
function writeRegression(dir: string, plan: Plan, judged: Outcome): void {
  const { outcome, cause, invariant } = outcomeJson(judged)
  const failure = { outcome, ...(invariant && { invariant: invariant.name }) }
  const expect = plan.system.bug === undefined ? { outcome: 'valid' } : failure
  const regression = { note: `${outcome} with seed ${plan.seed}: ${cause}`, plan, expect }
  writeAtomically(dir, 'regression.json', `${JSON.stringify(regression, undefined, 2)}\n`)
}
