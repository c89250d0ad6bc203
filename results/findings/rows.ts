/** Findings as rows of a table. The console, the summaries, the web interface and `faultline runs` show the same rows. */

import { join } from 'node:path'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { count, plural } from '../format/figures.ts'
import { type Headline, headlineOf, type StoredHeadline } from '../headline/headline.ts'
import { outcomeTitles } from '../headline/words.ts'
import type { Clues } from '../store/clues.ts'
import { amountsOf } from '../store/counts.ts'
import { cluesIn } from '../store/failure.ts'
import type { Outcome, OutcomeName } from '../store/outcome.ts'
import { outcomes } from '../store/outcome.ts'
import type { LoadedRun } from '../store/run.ts'
import { causeOf } from './causes.ts'
import { failureIdOf } from './failures.ts'
import { shownTrait } from './figures.ts'
import type { Confirmation, Finding, FindingStatus, Rate, RunSize, Sighting } from './finding.ts'
import { issueOf, unexplainedBy } from './known-issues.ts'
import { isStaleRead } from './relation.ts'
import { type RevisionRange, rangeOf } from './revisions.ts'
import { shownRunOf, storedRun } from './shown-run.ts'
import { failureNamed } from './signatures.ts'

/** A finding as its last campaign saw it. */
export interface FindingRow extends Sighting, RevisionRange, Omit<StoredHeadline, 'title' | 'cause'> {
  readonly signature: string
  readonly outcome: OutcomeName
  /** The first campaign that saw it. */
  readonly since: string
  /** Read it with `titleOf`. */
  readonly title?: string
  readonly cause: string
  readonly repeat?: string
  /** See `Environment`. */
  readonly wholeRepeat?: string
  /** Directory of the example; absent if it was not stored. */
  readonly dir?: string
  /** Directory of the newest failure, if that run describes the finding instead of the example. */
  readonly newestDir?: string
  /** The faults that began in the reproducer, and its operations. */
  readonly faults?: number
  readonly operations?: number
  readonly rate?: Rate
  /** The rate of tries that keep the start of the run. */
  readonly branchRate?: Rate
  readonly isShrunk?: boolean
  readonly isReduced?: true
  /** Its run has the source files of the store. */
  readonly keepsCode?: boolean
  /** The system of the run that describes it. Absent if `systemOfRun` does not know it. */
  readonly system?: TestedSystem
  readonly confirmation?: Confirmation
  /** The runs of its other failures. */
  readonly otherRuns?: Finding['otherRuns']
  /** The commands that repeat those, and its newest failure. */
  readonly otherRepeats?: readonly string[]
  /** The issue that explains it, and the workloads, bugs and causes of this campaign that it does not. */
  readonly issue?: string
  readonly unexplained?: readonly string[]
}

/** What a command must be given to test the same system as a run. */
export interface TestedSystem {
  readonly name: string
  readonly bug?: string | undefined
  readonly setOptions: Readonly<Record<string, unknown>>
}

/** Returns `undefined` for a plan that was made from objects, and if it is unknown which options were set. */
export function systemOfRun({ environment, plan }: Pick<LoadedRun, 'environment' | 'plan'>): TestedSystem | undefined {
  const { bug, name, options } = plan.system
  const { setOptions = Object.keys(options).length === 0 ? {} : undefined } = environment
  return plan.inline || !setOptions ? undefined : { name, ...(bug && { bug }), setOptions }
}

/** Whether someone has to look at the finding. */
export function isOpen({ hits, issue, unexplained = [] }: FindingRow): boolean {
  return hits > 0 && (issue === undefined || unexplained.length > 0)
}

/** `shown` is the run that describes the finding. */
export function rowOf(finding: Finding, root: string, shown = shownRunOf(finding, root)): FindingRow {
  const { signature, outcome, sightings, example, confirmation, otherRuns } = finding
  const issue = issueOf(finding)
  const [first, last] = [sightings[0], sightings.at(-1)]
  if (first === undefined || last === undefined) throw new Error(`no campaign saw ${signature}`)
  const { title, cause, details, problemName, failureId } = shown
  const { run, rate, isShrunk } = example
  const environmentOf = (name: string) => storedRun(join(root, name))?.environment
  const environment = run === undefined || isShrunk ? undefined : environmentOf(run)
  const { repeat } = environment?.wholeRepeat ? environment : example
  const size = example.size ?? (run === undefined ? undefined : storedSize(join(root, run)))
  const repeatOf = (name: string): string[] => {
    const other = environmentOf(name)
    return other ? [other.wholeRepeat ?? other.repeat] : []
  }
  const further = [
    ...Object.values(otherRuns ?? {}),
    ...(shown.run === undefined || shown.run === run ? [] : [shown.run]),
  ]
  const described = shown.run === undefined ? undefined : storedRun(join(root, shown.run))
  const system = described && systemOfRun(described)
  const unexplained = issue === undefined ? [] : unexplainedBy(issue, last)
  return {
    signature,
    outcome,
    ...last,
    since: first.campaign,
    ...rangeOf(sightings),
    title: titleOf({ outcome, cause, ...(title && { title }) }),
    cause,
    details,
    problemName,
    failureId,
    ...(repeat === undefined ? {} : { repeat }),
    ...(environment?.wholeRepeat && { wholeRepeat: environment.wholeRepeat }),
    ...(run === undefined ? {} : { dir: join(root, run) }),
    ...(shown.run !== undefined && shown.run !== run && { newestDir: join(root, shown.run) }),
    ...(size && { faults: size.faults, operations: size.operations }),
    ...(rate === undefined ? {} : { rate }),
    ...(example.branch && { branchRate: example.branch.rate }),
    ...(isShrunk !== undefined && { isShrunk }),
    ...(example.isReduced && { isReduced: true }),
    ...(environment?.keepsCode && { keepsCode: true }),
    ...(system && { system }),
    ...(confirmation && { confirmation }),
    ...(otherRuns && { otherRuns }),
    ...(further.length > 0 && { otherRepeats: further.flatMap(repeatOf) }),
    ...(issue === undefined ? {} : { issue: issue.name }),
    ...(unexplained.length === 0 ? {} : { unexplained }),
  }
}

/** The directory of the run that describes a finding. */
export function shownDir({ dir, newestDir = dir }: Pick<FindingRow, 'dir' | 'newestDir'>): string | undefined {
  return newestDir
}

/** The clues of a finding in that run. */
export function cluesOf(row: FindingRow): Clues | undefined {
  const run = storedRun(shownDir(row))
  return run && cluesIn(run.outcome, shownIdOf(row, run))
}

/** The id of its failure in that run. */
export function shownIdOf(row: FindingRow, run: Pick<LoadedRun, 'outcome' | 'plan'>): string | undefined {
  return row.failureId ?? failureIdOf(row, run)
}

/** The headline of a finding in that run. If the run is gone, the lines that the finding has kept take the place of the clues. */
export function headlineOfRow(row: FindingRow): Headline {
  const run = storedRun(shownDir(row))
  if (run?.outcome === undefined) {
    const { output, ...kept } = keptHeadline(row)
    return { ...kept, clues: output.map((text) => ({ text })), output: [] }
  }
  const headline = headlineOf(run.outcome, shownIdOf(row, run))
  const { faults, scenarios, workload } = run.plan
  if (scenarios || faults.length > 0 || outcomes[row.outcome].exitCode !== 1) return headline
  // A run without scenarios and faults has only tested its workload.
  return { ...headline, test: { kind: 'workload', name: workload.name } }
}

/** Without its run, a finding has only a paragraph, and the lines below it. */
export function keptHeadline(kept: Titled & Pick<FindingRow, 'details'>): Headline {
  const [example = '', ...output] = detailsOf(kept).split('\n')
  return { title: titleOf(kept), example, cause: '', faults: [], clues: [], advice: [], trail: [], output }
}

export function sizeOf({ clients, system }: Plan, outcome: Outcome): RunSize {
  return { ...amountsOf(outcome), nodes: system.nodes, clients }
}

/** Returns `undefined` if the run is removed or damaged. */
function storedSize(dir: string): RunSize | undefined {
  const run = storedRun(dir)
  return run?.outcome && sizeOf(run.plan, run.outcome)
}

type Titled = Pick<FindingRow, 'outcome' | 'title' | 'cause'>

/** The title of a finding or a run of a campaign. Valid runs store none. */
export function titleOf({ outcome, title }: Titled): string {
  return title ?? outcomeTitles[outcome]
}

/** The example and the cause, which follow the title. */
export function detailsOf({ cause, details }: Pick<FindingRow, 'cause' | 'details'>): string {
  return details ?? cause
}

/** The stored `known` would read as if a known issue exempted the finding, and `verify` says `fixed` for `gone`. */
export function statusWord(status: FindingStatus): string {
  return status === 'known' ? 'seen again' : status === 'gone' ? 'fixed' : status
}

/** `new`, `seen again, first seen in 20260131T142503`, `seen again, known issue 123`. */
export function statusText(row: FindingRow): string {
  const { status, campaign, since } = row
  return `${statusWord(status)}${issueText(row)}${since === campaign ? '' : `, first seen in ${since}`}`
}

/** Says why a finding is back. Empty for any other status. */
export function backText({ hasProvedCode, status }: FindingRow): string {
  if (status !== 'back') return ''
  if (hasProvedCode === undefined) return 'the fix was confirmed by mistake, or an edit has brought the bug back'
  return hasProvedCode
    ? 'the code is the same as when the fix was confirmed, so that confirmation was wrong or did not cover these runs'
    : 'the code has changed since the fix was confirmed, so an edit may have brought the bug back'
}

export function issueText({ issue, outdatedIssue, unexplained = [] }: FindingRow): string {
  if (issue === undefined) return outdatedIssue === undefined ? '' : `, issue ${outdatedIssue} predates the fix`
  return `, known issue ${issue}${unexplained.length === 0 ? '' : `, which does not explain it in ${unexplained.map(shownTrait).join(', ')}`}`
}

/** `31 of 600 runs, first in seed 7: register (20), append (11); bug commit-old-term (31)`. */
export function seenText(row: FindingRow): string {
  const { hits, runs, first, groups, bugs, common, outcome, outcomes = {} } = row
  const list = (counts: Readonly<Record<string, number>>): string =>
    Object.entries(counts)
      .map(([name, times]) => `${name} (${count(times)})`)
      .join(', ')
  const planted = Object.keys(bugs).length === 0 ? '' : `; bug ${list(bugs)}`
  const mixed = Object.keys(outcomes).some((name) => name !== outcome) ? `; outcome ${list(outcomes)}` : ''
  const retested = retestText(row) && `; retest: ${retestText(row)}`
  const where = row.isFirstFromShrinking ? first : `in ${first}`
  return `${count(hits)} of ${plural(runs, 'run')}${first === undefined ? '' : `, first ${where}: ${list(groups)}${planted}${mixed}`}${common === undefined ? '' : `; ${common}`}${retested}`
}

/** How far a finding that was not seen is from being gone. Empty without a retest. */
export function retestText({
  hasSameCode,
  hasUnknownCode,
  lacksRate,
  retest: { passes, needed } = { passes: 0, needed: 0 },
}: Sighting): string {
  const passed = passes === 0 ? 'no pass yet' : plural(passes, 'pass', 'passes')
  if (hasUnknownCode) return `${passed} on code that may be unchanged`
  if (hasSameCode) return `${passed} on unchanged code${lacksRate ? ', and no failure rate' : ''}`
  if (passes >= needed) return ''
  return `${count(passes)} of the ${count(needed)} passes that are needed${lacksRate ? ' without a failure rate' : ''}`
}

/** `stale read (12), lost update (3)`, with the number of runs, the most frequent first; empty if there are none. */
export function symptomsText({ symptoms = {} }: Pick<Sighting, 'symptoms'>): string {
  return Object.entries(symptoms)
    .sort(([, a], [, b]) => b - a)
    .map(([name, times]) => `${name} (${count(times)})`)
    .join(', ')
}

/** `my-store/illegal/missing-write in 5 runs, 2 of them without this failure; run NAME`, for each other kind of failure. */
export function otherTexts({ others = {}, otherRuns = {} }: Pick<FindingRow, 'others' | 'otherRuns'>): string[] {
  return Object.entries(others).map(([signature, { runs, alone }]) => {
    const without = alone === 0 ? '' : `, ${alone === runs ? '' : `${count(alone)} of them `}without this failure`
    const [, run] = Object.entries(otherRuns).find(([kind]) => causeOf(kind) === causeOf(signature)) ?? []
    return `${signature} in ${plural(runs, 'run')}${without}${run === undefined ? '' : `; run ${run}`}`
  })
}

/** Counts all kinds of failure that a campaign has seen. Empty if there was only one. */
export function kindsText(rows: readonly FindingRow[]): string {
  const seen = rows.filter(({ hits }) => hits > 0)
  const names = seen.flatMap(({ signature, others = {} }) => [signature, ...Object.keys(others)])
  const kinds = new Set(names.map(causeOf)).size
  const further = kinds - seen.length
  const [all, found] = [plural(kinds, 'kind of failure', 'kinds of failure'), plural(seen.length, 'finding')]
  // Findings of earlier campaigns are never joined.
  const stale = seen.filter((row) => isStaleRead(failureNamed(row))).length
  if (further === 0 && stale > 1) return `${all}, of which ${count(stale)} are stale reads that one mistake may cause`
  if (further === 0) return kinds > 1 ? `${all}, which may have different causes` : ''
  return `${all}: ${found}, and ${count(further)} that may be ${further === 1 ? 'a symptom or a further bug' : 'symptoms or further bugs'}`
}

/** `2 faults, 310 operations, fails in 9 of 10 tries`; empty if there is no reproducer. */
export function exampleText({ branchRate, faults, operations, rate, isReduced, isShrunk }: FindingRow): string {
  return [
    ...(faults === undefined ? [] : [plural(faults, 'fault')]),
    ...(operations === undefined ? [] : [plural(operations, 'operation')]),
    ...(!rate?.tries ? [] : [`fails in ${rate.hits} of ${plural(rate.tries, 'try', 'tries')}`]),
    ...(branchRate ? [`fails in ${branchRate.hits} of ${branchRate.tries} with the start of the run kept`] : []),
    ...(isShrunk === false && !isReduced ? ['not shrunk'] : []),
  ].join(', ')
}

/** `confirmed on real processes by the run NAME`, `not confirmed on real processes in 12 tries`. */
export function confirmationText({ isConfirmed, run, tries, problem }: Confirmation): string {
  if (isConfirmed) return `confirmed on real processes${run === undefined ? '' : ` by the run ${run}`}`
  if (tries > 0) return `not confirmed on real processes in ${plural(tries, 'try', 'tries')}`
  return problem === undefined
    ? 'not tested on real processes yet'
    : `not tested on real processes, because of ${problem}`
}
