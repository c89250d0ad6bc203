/** The list of runs, with filters and sort orders. It is read from the small files of all runs. */

import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { effectiveKinds, faultsOf } from '../../nemesis/plan/plan.ts'
import { failuresOf } from '../findings/failures.ts'
import type { Finding } from '../findings/finding.ts'
import { findingOf } from '../findings/grouping.ts'
import { isCovered } from '../findings/relation.ts'
import { labelOf } from '../findings/signatures.ts'
import { readFindingsIfWhole } from '../findings/store.ts'
import { count, duration, outcomeWord } from '../format/figures.ts'
import { headlineOf } from '../headline/headline.ts'
import { summaryText } from '../headline/words.ts'
import type { Counts } from '../store/counts.ts'
import { invokedCount } from '../store/counts.ts'
import { reasonOf } from '../store/disk.ts'
import { DamagedRunError, originalOfLatest, readEvidence, readSmallFiles } from '../store/load.ts'
import { type OutcomeName, outcomes } from '../store/outcome.ts'
import { files, latest, removedRuns, summaryFile } from '../store/run.ts'

/** The value by which runs are sorted, for each sort order. */
export const sorts = {
  started: ({ startedAt }) => sortableTime(startedAt),
  name: ({ name }) => name,
  outcome: ({ outcome, state }) => outcome ?? `~${state}`,
  workload: ({ workload }) => workload,
  system: ({ system }) => system,
  bug: ({ bug }) => bug,
  faults: ({ effectiveFaults }) => effectiveFaults?.join(),
  seed: ({ seed }) => seed && (Number.parseFloat(seed.replace(/^v\d+-(plain-)?/, '')) || 0),
  duration: ({ seconds }) => seconds,
  ops: ({ ops }) => ops && invokedCount(ops),
} satisfies Readonly<Record<string, (row: RunRow) => string | number | undefined>>

export type SortName = keyof typeof sorts

/** What lists show of a run, besides its name and outcome. */
export const columns: Readonly<Partial<Record<SortName, (row: RunRow) => string | undefined>>> = {
  started: ({ startedAt }) => startedAt?.slice(0, 19).replace('T', ' '),
  workload: ({ workload }) => workload,
  faults: ({ effectiveFaults }) => (effectiveFaults ? effectiveFaults.join(', ') || 'none' : 'unknown'),
  system: ({ system = '–', mode }) => `${system}${mode === 'sim' ? ' (sim)' : ''}`,
  bug: ({ bug }) => bug,
  seed: ({ seed }) => seed,
  duration: ({ seconds }) => (seconds === undefined ? undefined : duration(seconds * 1e6)),
  ops: ({ ops }) => ops && count(invokedCount(ops)),
}

export interface RunFilter {
  /** Runs with any of these outcomes. `open` and `damaged` select runs without one, and `failed` all failures. */
  readonly outcomes?: readonly string[]
  readonly workload?: string
  readonly system?: string
  /** `none` selects runs without a bug. */
  readonly bug?: string
  /** A kind of fault that took effect. `none` selects runs in which no fault did. */
  readonly fault?: string
  readonly mode?: string
  /** Earliest start time, ISO 8601. */
  readonly since?: string
  /** Words that must all occur in the run's name, cause, seed or other texts. Case is ignored. */
  readonly text?: string
  readonly sort?: SortName
  readonly isAscending?: boolean
  readonly limit?: number
  readonly offset?: number
}

export interface Listing {
  readonly rows: readonly RunRow[]
  /** Number of matching runs, ignoring limit and offset. */
  readonly total: number
}

/** Reads the rows of all runs, also of those whose files were removed to save space. */
export function readRows(root: string): RunRow[] {
  const names = existsSync(root) ? readdirSync(root) : []
  const known = readFindingsIfWhole(root)
  const rows = names.flatMap((name) => findRow(root, name, known) ?? [])
  const stored = new Set(rows.map(({ name }) => name))
  return [...rows, ...removedRows(root).filter(({ name }) => !stored.has(name))]
}

/** Selects, sorts and limits rows; the newest run is first by default. */
export function listed(rows: readonly RunRow[], filter: RunFilter = {}): Listing {
  const { sort = 'started', isAscending = false, offset = 0, limit = Number.POSITIVE_INFINITY } = filter
  const way = isAscending ? 1 : -1
  const found = rows
    .filter(matcher(filter))
    .map((row) => ({ row, by: sorts[sort](row) }))
    // Runs without a value come last. Equal runs are ordered by name, so that each page always has the same rows.
    .sort((a, b) => {
      if (a.by !== b.by && (a.by === undefined || b.by === undefined)) return a.by === undefined ? 1 : -1
      return way * (compare(a.by, b.by) || compare(a.row.name, b.row.name))
    })
    .map(({ row }) => row)
  return { rows: found.slice(offset, offset + limit), total: found.length }
}

/** Raise this if a field changes its meaning. New fields need no new version. */
const runsVersion = 1

/** The output of `faultline runs --json`, and `/runs.json` of the web interface. */
export function runsJson(root: string, { rows, total }: Listing): string {
  return `${JSON.stringify({ 'faultline-runs': runsVersion, root, total, runs: rows }, undefined, 2)}\n`
}

/** The last line of a run counts. Damaged lines are skipped. */
function removedRows(root: string): RunRow[] {
  const file = join(root, removedRuns)
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  const rows = lines.flatMap((line): [string, RunRow][] => {
    try {
      const row: RunRow = JSON.parse(line)
      return [[row.name, checked(row)]]
    } catch {
      return []
    }
  })
  return [...new Map(rows).values()]
}

/** Throws if a list could not show, sort or search the row. */
function checked(row: RunRow): RunRow {
  const cells = [
    row.name,
    row.cause,
    row.title ?? '',
    searchText(row),
    ...Object.values(columns).map((textOf) => textOf(row) ?? ''),
  ]
  const isKnown = row.outcome === undefined || Object.hasOwn(outcomes, row.outcome)
  if (!isKnown || cells.some((cell) => typeof cell !== 'string')) throw new Error('a field has the wrong type')
  return row
}

function matcher({ outcomes = [], workload, system, bug, fault, mode, since, text = '' }: RunFilter) {
  const words = searchable(text)
    .split(/\s+/)
    .filter((word) => word !== '')
  const isEqual = (wanted: string | undefined, value: string | undefined): boolean =>
    wanted === undefined || wanted === value
  return (row: RunRow): boolean =>
    (outcomes.length === 0 || outcomes.map(outcomeWord).some((word) => resultWords(row).includes(word))) &&
    isEqual(workload, row.workload) &&
    isEqual(system, row.system) &&
    isEqual(mode, row.mode) &&
    (bug === 'none' ? row.bug === undefined && row.state !== 'damaged' : isEqual(bug, row.bug)) &&
    (fault === 'none' ? row.effectiveFaults?.length === 0 : !fault || row.effectiveFaults?.includes(fault) === true) &&
    (since === undefined || (sortableTime(row.startedAt) ?? '') >= since) &&
    words.every((word) => searchText(row).includes(word))
}

/** The word for the outcome of a run, and `failed` for each failure of the system. */
export function resultWords({ outcome, state }: RunRow): string[] {
  return [...(outcome && outcomes[outcome]?.exitCode === 1 ? ['failed'] : []), outcomeWord(outcome ?? state)]
}

function searchText(row: RunRow): string {
  const { name, state, outcome, title, cause, class: kind, mode, system, bug, workload, seed, startedAt } = row
  const texts = [
    name,
    state,
    outcome,
    ...resultWords(row),
    title,
    cause,
    kind,
    mode,
    system,
    bug,
    workload,
    seed,
    startedAt,
  ]
  return searchable([...texts, ...(row.effectiveFaults ?? []), ...(row.findings ?? [])].join('\n'))
}

/** Normalizes a text for comparison: Unicode form NFKC, lower case. */
function searchable(text: string): string {
  return text.normalize('NFKC').toLowerCase()
}

/** ISO 8601 in UTC, which sorts as text; `undefined` if the text is not a time. */
function sortableTime(text: string | undefined): string | undefined {
  const time = new Date(text ?? '')
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString()
}

function compare<Value extends string | number | undefined>(a: Value, b: Value): number {
  if (a === b) return 0
  return (a ?? 0) < (b ?? 0) ? -1 : 1
}

/** `judged`: the run has an outcome. `open`: it is running, or was interrupted. `damaged`: a file cannot be read. */
type RunState = 'judged' | 'open' | 'damaged'

/**
 * A run in the list, as `runs --json` prints it and `runs.jsonl` keeps it. It needs neither history nor events, unlike
 * `summary.json`, and can also describe a run that is damaged or still running.
 */
export interface RunRow {
  /** Name of the run's directory. */
  readonly name: string
  readonly state: RunState
  readonly outcome?: OutcomeName
  /** Absent if the run is valid or has no outcome. A removed run may lack it too. */
  readonly title?: string
  /** The reason for the outcome in one sentence. For a damaged run, the problems with its files. */
  readonly cause: string
  /** Class of the anomaly, for example `stale read`. */
  readonly class?: string
  /** The findings of a failed run. A failure that has no stored finding has the name that one would get. */
  readonly findings?: readonly string[]
  readonly mode?: string
  readonly system?: string
  readonly nodes?: number
  readonly bug?: string
  readonly workload?: string
  readonly clients?: number
  /** Kinds of planned faults, sorted and without duplicates. */
  readonly faults: readonly string[]
  /** The kinds that took effect, which lists show and filter by. Absent if the run has no evidence of its faults. */
  readonly effectiveFaults?: readonly string[]
  readonly seed?: string
  /** ISO 8601. */
  readonly startedAt?: string
  /** Planned length of the main phase. A run of the suite ends with its last test instead. */
  readonly durationMs?: number
  /** The time until its last operation ended, as in its summary. Absent without one. */
  readonly seconds?: number
  /** Absent without an outcome. */
  readonly ops?: Counts
  readonly faultsTookEffect?: number
  readonly faultsPlanned?: number
  readonly hasReport: boolean
  /** The run's files were removed to save space. */
  readonly isRemoved?: boolean
}

/** A directory without any of these is not a run. */
const runFiles = [files.plan, files.environment, files.outcome, files.page, files.history, files.evidence] as const

/** Reads the row of a run; `undefined` if there is no run of this name. */
export function findRow(root: string, name: string, known: readonly Finding[] = []): RunRow | undefined {
  const isVisible = name !== '' && !name.startsWith('.') && !name.includes('/')
  const dir = join(root, name)
  if (!isVisible || lstatSync(dir, { throwIfNoEntry: false })?.isDirectory() !== true) return undefined
  if (name === latest && originalOfLatest(root) !== undefined) return undefined
  try {
    const isRun = runFiles.some((file) => lstatSync(join(dir, file), { throwIfNoEntry: false }) !== undefined)
    return isRun ? readRow(root, name, known) : undefined
  } catch (error) {
    return damagedRow(dir, error, false) // The directory may belong to another user.
  }
}

/** Reads the row of a run that exists. Any error makes it `damaged`, so that one run cannot hide all others. */
export function readRow(root: string, name: string, known: readonly Finding[] = []): RunRow {
  const dir = join(root, name)
  const hasReport = lstatSync(join(dir, files.page), { throwIfNoEntry: false })?.isFile() === true
  try {
    return checked(rowOf(dir, hasReport, known))
  } catch (error) {
    return damagedRow(dir, error, hasReport)
  }
}

function damagedRow(dir: string, error: unknown, hasReport: boolean): RunRow {
  const name = basename(dir)
  const problem = error instanceof DamagedRunError ? error.message : `its files cannot be read: ${reasonOf(error)}`
  return { name, state: 'damaged', cause: problem.replace(`${dir}/`, '').replace(dir, name), faults: [], hasReport }
}

function rowOf(dir: string, hasReport: boolean, known: readonly Finding[]): RunRow {
  const { plan, environment, outcome } = readSmallFiles(dir)
  const { system, workload, clients, seed, durationMs } = plan
  const { counts, faults } = outcome ?? {}
  const anomaly = outcome?.failures[0]?.anomaly
  const evidence = readEvidence(dir)
  const failures = outcome ? failuresOf(labelOf(plan), outcome) : []
  // A failure at a node of unknown role is also listed under a finding with a role that is gone.
  const owners = failures.map((each) => findingOf(each, known) ?? known.find((other) => isCovered(each, other)) ?? each)
  const findings = new Set(owners.map(({ signature }) => signature))
  return {
    name: basename(dir),
    state: outcome === undefined ? 'open' : 'judged',
    ...(outcome === undefined || outcome.outcome === 'valid' ? {} : { title: headlineOf(outcome).title }),
    cause: outcome ? summaryText(outcome) : 'no outcome yet',
    ...(outcome === undefined ? {} : { outcome: outcome.outcome }),
    ...(anomaly?.class === undefined ? {} : { class: anomaly.class }),
    ...(findings.size > 0 && { findings: [...findings] }),
    mode: environment.mode,
    system: system.name,
    nodes: system.nodes,
    ...(system.bug === undefined ? {} : { bug: system.bug }),
    workload: workload.name,
    clients,
    faults: [...new Set(faultsOf(plan).map(({ fault }) => fault))].sort(),
    ...(evidence && { effectiveFaults: effectiveKinds(evidence) }),
    seed,
    startedAt: environment.startedAt,
    durationMs,
    ...secondsIn(join(dir, summaryFile)),
    ...(counts === undefined ? {} : { ops: counts }),
    ...(faults === undefined ? {} : { faultsTookEffect: faults.tookEffect, faultsPlanned: faults.planned }),
    hasReport,
  }
}

function secondsIn(summary: string): Pick<RunRow, 'seconds'> {
  try {
    const { seconds } = lstatSync(summary).isFile() ? JSON.parse(readFileSync(summary, 'utf8')) : { seconds: undefined }
    return Number.isFinite(seconds) ? { seconds } : {}
  } catch {
    return {} // A summary is derived from the other files, so the run is whole without it.
  }
}
