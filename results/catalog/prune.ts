/** Keeps a directory of runs below a size. Each removed run leaves its line in the list of runs. */
import { appendFileSync, existsSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { readFindingsIfWhole } from '../findings/store.ts'
import { wrapStoreError } from '../store/disk.ts'
import { outcomes } from '../store/outcome.ts'
import { removedRuns } from '../store/run.ts'
import { findRow, listed, type RunRow } from './run-list.ts'
import { bytesOf } from './space.ts'

export interface PruneOptions {
  readonly maxBytes: number
  /** Names of runs that stay: the examples of findings. */
  readonly keep: ReadonlySet<string>
  /** Only return what would be removed. */
  readonly isDryRun: boolean
}

export interface SizedRun {
  readonly row: RunRow
  readonly bytes: number
}

export interface Pruned {
  readonly removed: readonly SizedRun[]
  /** Size of all runs before and after. */
  readonly beforeBytes: number
  readonly afterBytes: number
}

/** The directory of a run is renamed before its files are removed, so that it is never listed as damaged. */
const halfRemoved = '.removed-'

/**
 * Removes runs until the others fit: those that passed first, then those that prove little, then failures; the oldest
 * first. The newest failure of each kind and each finding stays, as do all runs without an outcome, which may be running.
 */
export function prune(
  root: string,
  { maxBytes, keep, isDryRun }: PruneOptions,
  runs: readonly SizedRun[] = sizedRuns(root),
): Pruned {
  const { rows } = listed(runs.map(({ row }) => row))
  const sizes = new Map(runs.map(({ row, bytes }) => [row.name, bytes]))
  const beforeBytes = [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0)
  const removed: SizedRun[] = []
  let afterBytes = beforeBytes
  for (const row of removable(rows, keep)) {
    if (afterBytes <= maxBytes) break
    const bytes = sizes.get(row.name) ?? 0
    removed.push({ row, bytes })
    afterBytes -= bytes
  }
  if (!isDryRun) {
    removeHalfRemoved(root)
    for (const { row } of removed) removeRun(root, row)
  }
  return { removed, beforeBytes, afterBytes }
}

/** The stored runs. Those in `unchanged` are not read again. */
export function sizedRuns(root: string, unchanged: readonly SizedRun[] = []): SizedRun[] {
  const measured = new Map(unchanged.map((run) => [run.row.name, run]))
  const findings = readFindingsIfWhole(root)
  const measure = (name: string): SizedRun | undefined => {
    const row = findRow(root, name, findings)
    return row && { row, bytes: bytesOf(join(root, name)) }
  }
  return (existsSync(root) ? readdirSync(root) : []).flatMap((name) => measured.get(name) ?? measure(name) ?? [])
}

/** `rows` begins with the newest run. */
function removable(rows: readonly RunRow[], keep: ReadonlySet<string>): RunRow[] {
  const newest = new Map(rows.toReversed().flatMap((row) => kindsOf(row).map((kind) => [kind, row.name] as const)))
  const exitCode = ({ outcome }: RunRow): number => (outcome === undefined ? 0 : outcomes[outcome].exitCode)
  const order = [0, 2, 3, 1]
  return rows
    .filter((row) => row.state === 'judged' && !keep.has(row.name))
    .filter((row) => exitCode(row) === 0 || kindsOf(row).every((kind) => newest.get(kind) !== row.name))
    .reverse()
    .sort((a, b) => order.indexOf(exitCode(a)) - order.indexOf(exitCode(b)))
}

function kindsOf({ system, outcome, class: kind, findings = [] }: RunRow): string[] {
  return [[system, outcome, kind].join(' '), ...findings]
}

/** Leaves only the line in the list of runs. The files go first, as a full disk has no room for the line before. */
export function removeRun(root: string, row: RunRow): void {
  const hidden = join(root, `${halfRemoved}${row.name}`)
  wrapStoreError(root, () => {
    renameSync(join(root, row.name), hidden)
    rmSync(hidden, { recursive: true })
    appendFileSync(join(root, removedRuns), `${JSON.stringify({ ...row, hasReport: false, isRemoved: true })}\n`)
  })
}

/** Removes what a killed process has left. */
function removeHalfRemoved(root: string): void {
  const names = existsSync(root) ? readdirSync(root).filter((name) => name.startsWith(halfRemoved)) : []
  for (const name of names) wrapStoreError(root, () => rmSync(join(root, name), { recursive: true, force: true }))
}
