/** Finds and reads stored runs. Accepts files that a killed controller left incomplete, but no damaged history. */

import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { type DecodedHistory, decode, FormatError } from 'porcupine-ts/base'
import { fileLines, filePieces } from '../../cluster/base/file-pieces.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { FaultEvidence, Plan } from '../../nemesis/plan/plan.ts'
import { isPlan } from '../../nemesis/plan/plan-schema.ts'
import { DamagedRunError, reasonOf } from './disk.ts'
import { withUniqueIds } from './failure.ts'
import { isFields } from './fields.ts'
import { isStoredMessage } from './messages.ts'
import { withFailures } from './migrations/failures.ts'
import { migratedMessage } from './migrations/messages.ts'
import { migratedOutcome, type StoredOutcome } from './migrations/outcome.ts'
import { migratedPlan } from './migrations/plan.ts'
import { fromVersion0, migratedEvent, migratedEvidence, migratedSetup } from './migrations/run.ts'
import { matchedOperations } from './operations.ts'
import { type Failure, type Outcome, outcomes } from './outcome.ts'
import {
  type Environment,
  files,
  fileVersion,
  type LoadedRun,
  latest,
  type RunWithoutHistory,
  type VersionedFile,
  versionFields,
} from './run.ts'

export { DamagedRunError }

/**
 * Reads all files of a run. Gaps that a killed controller explains, such as a missing outcome or an incomplete last
 * line, become notes. A damaged plan, environment or history throws a `DamagedRunError` that names the file.
 */
export function readRun(dir: string): LoadedRun {
  const run = readWithoutHistory(dir)
  const notes: string[] = []
  const decoded = readHistory(run.dir, notes)
  const history = decoded?.events ?? []
  return {
    ...run,
    ...(decoded === undefined ? {} : { header: decoded.header }),
    history,
    operations: matchedOperations(history),
    notes: [...notes, ...run.notes],
  }
}

/** Like `readRun`, for callers that need no ops. Those of a long run take a gigabyte. */
export function readWithoutHistory(dir: string): RunWithoutHistory {
  const path = resolve(dir)
  const notes: string[] = []
  const setup = readSetup(path)
  const events = readLines(path, files.events, isSystemEvent, notes)?.map(migratedEvent) ?? []
  const messages = readLines(path, files.messages, isStoredMessage, notes)?.map(migratedMessage)
  const evidence = readEvidence(path, notes)
  if (evidence === undefined)
    notes.push('There is no evidence.json, so it is not known whether the faults took effect.')
  const outcome = checkedOutcome(path, optional(path, files.outcome, isOutcome, notes), setup.environment)
  if (outcome === undefined) notes.push('There is no outcome: the run was interrupted, or has not been checked yet.')
  return {
    dir: path,
    name: basename(path),
    ...migratedSetup(setup, { dir: path, outcome }),
    events,
    evidence: evidence ?? [],
    ...(messages === undefined ? {} : { messages }),
    ...(outcome === undefined ? {} : { outcome }),
    notes,
    files: rawFiles(path),
  }
}

/** Reads a run without its history, events and evidence. Unlike for `readRun`, a damaged outcome is an error too. */
export function readSmallFiles(dir: string): Pick<LoadedRun, 'plan' | 'environment' | 'outcome'> {
  const notes: string[] = []
  const stored = optional(dir, files.outcome, isOutcome, notes)
  const [damage] = notes
  if (damage !== undefined) throw new DamagedRunError(damage)
  const setup = readSetup(dir)
  const outcome = checkedOutcome(dir, stored, setup.environment)
  return { ...migratedSetup(setup, { dir, outcome }), ...(outcome && { outcome }) }
}

/** Returns `undefined` if the file is missing or damaged. */
export function readEvidence(dir: string, notes: string[] = []): LoadedRun['evidence'] | undefined {
  return optional(dir, files.evidence, isEvidence, notes)?.faults.map(migratedEvidence)
}

function checkedOutcome(
  dir: string,
  outcome: StoredOutcome | undefined,
  { faultline }: Environment,
): Outcome | undefined {
  try {
    return outcome && outcomeFrom(outcome, faultline)
  } catch (cause) {
    // `isOutcome` checks only the main fields.
    throw new DamagedRunError(`${join(dir, files.outcome)} is damaged: ${reasonOf(cause)}`, { cause })
  }
}

/** The fields that `outcomeJson` derives from the failures. */
const rendered = ['why', 'isCircumstantial', 'circumstances', 'traits', 'explained', 'clues', 'anomaly', 'invariant']

/** The facts in the content of an `outcome.json`. `version` is that of the release that has made the run. */
export function outcomeFrom(json: StoredOutcome, version: string): Outcome {
  const { problems = [], ...stored } = withFailures(migratedOutcome(json, version))
  const without = (fields: readonly string[], whole: object): unknown =>
    Object.fromEntries(Object.entries(whole).filter(([field]) => !fields.includes(field)))
  // The shapes are those that `outcomeJson` was given.
  const facts = without(
    [...rendered, ...(outcomes[stored.outcome].exitCode === 1 ? ['title', 'cause'] : [])],
    stored,
  ) as Outcome
  return { ...facts, failures: withUniqueIds(problems.map((each) => without(['cause', 'rule'], each) as Failure)) }
}

function readSetup(dir: string): Pick<LoadedRun, 'plan' | 'environment'> {
  return {
    plan: required(dir, files.plan, isStoredPlan, migratedPlan),
    environment: required(dir, files.environment, isEnvironment),
  }
}

/** The texts of the latest plans that were valid. The pages of a campaign read a few plans a hundred times. */
const validPlans: string[] = []
const mostValidPlans = 16

/** Checking a plan takes seven times as long as parsing it. */
function isStoredPlan(value: unknown, text: string): value is Plan {
  if (validPlans.includes(text)) return true
  if (!isPlan(value)) return false
  if (validPlans.push(text) > mostValidPlans) validPlans.shift()
  return true
}

/** The names of all runs below `root`, oldest first. Empty if `root` does not exist. */
export function listRuns(root: string): string[] {
  return runDirectories(root).filter((name) => name !== latest || originalOfLatest(root) === undefined)
}

/**
 * Tools that follow links, such as `cp -rL` and `zip`, turn `latest` into a second copy of a run. Returns the name of that
 * run; `undefined` if `latest` is still a link, or the only copy.
 */
export function originalOfLatest(root: string): string | undefined {
  if (!isLatestCopied(root)) return undefined
  const setupOf = (name: string): string | undefined => {
    try {
      return [files.environment, files.plan].map((file) => readFileSync(join(root, name, file), 'utf8')).join()
    } catch {
      return undefined // The list reports a damaged run.
    }
  }
  const copied = setupOf(latest)
  return copied && runDirectories(root).findLast((name) => name !== latest && setupOf(name) === copied)
}

/** Whether `latest` is the directory of a run instead of a link. */
export function isLatestCopied(root: string): boolean {
  return isRun(join(root, latest)) && lstatSync(join(root, latest)).isDirectory()
}

function runDirectories(root: string): string[] {
  if (!existsSync(root)) return []
  return readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && isRun(join(root, entry.name)))
    .map(({ name }) => name)
    .sort(naturalOrder.compare)
}

/** Whether a word is `latest`, or begins the name of a run. */
export function isRunName(root: string, given: string): boolean {
  return given === latest || (given !== '' && listRuns(root).some((name) => name.startsWith(given)))
}

/** Finds a run's directory from its name, the beginning of its name, its path, or `latest`. */
export function resolveRun(root: string, given: string): string {
  const runs = listRuns(root)
  const original = given === latest ? originalOfLatest(root) : undefined
  if (original !== undefined) return resolve(root, original)
  const newest = runs.at(-1)
  if (given === latest && !isRun(join(root, latest)) && newest !== undefined) return resolve(root, newest)
  for (const path of [join(root, given), given]) if (given !== '' && isRun(path)) return realpathSync(path) // A report must name the directory, not the link `latest`.
  const matches = given === '' ? [] : runs.filter((name) => name.startsWith(given))
  const [only] = matches
  if (only !== undefined && matches.length === 1) return resolve(root, only)
  throw noSuchRun(root, given, matches.length > 1 ? matches : runs)
}

function noSuchRun(root: string, given: string, candidates: readonly string[]): UsageError {
  const names = candidates.slice(-5).toReversed()
  const older = candidates.length > names.length ? ` and ${candidates.length - names.length} older` : ''
  const exists = names.length === 0 ? 'which holds no runs yet' : `which has ${names.join(', ')}${older}`
  return new UsageError({
    given: `the run ${JSON.stringify(given)}`,
    expected: `${names.length === 0 ? '' : `"${latest}", `}a path to a run's directory, or the name of one run in ${resolve(root)}, ${exists}`,
    type: names.length === 0 ? 'npx faultline run' : latest,
  })
}

export function isRun(path: string): boolean {
  return existsSync(join(path, files.plan))
}

/** `undefined` if the controller died before it had written the first line. */
function readHistory(dir: string, notes: string[]): DecodedHistory | undefined {
  const decoded = reading(dir, files.history, (path) => {
    const [start = ''] = filePieces(path)
    return start.endsWith('\n') ? decode(filePieces(path)) : undefined
  })
  if (decoded === undefined) notes.push('There is no history: the run ended before any client started.')
  else notes.push(...decoded.notes.map((note) => `${files.history}: ${note}.`))
  return decoded
}

/** Reads events or messages. They do not affect the verdict, so damaged lines are skipped and counted in a note. */
function readLines<T>(
  dir: string,
  file: string,
  isIt: (value: unknown) => value is T,
  notes: string[],
): T[] | undefined {
  const lines = reading(dir, file, (path) => [...fileLines(path)])
  if (lines === undefined) return undefined
  const isIncomplete = lines.at(-1) !== ''
  const values: T[] = []
  let damaged = 0
  for (const line of lines.slice(0, -1)) {
    const value = parsed(line)
    if (isIt(value)) values.push(value)
    else damaged++
  }
  if (isIncomplete) notes.push(`${file}: the last line is incomplete and was left out.`)
  if (damaged > 0) notes.push(`${file}: ${damaged} damaged line${damaged === 1 ? '' : 's'} left out.`)
  return values
}

function required<T>(
  dir: string,
  file: string,
  isIt: (value: unknown, text: string) => value is T,
  migrated = (stored: unknown) => stored,
): T {
  const text = textOf(dir, file)
  if (text === undefined) throw new DamagedRunError(`${dir} is not a run: it has no ${file}`)
  const value = migrated(parsed(text))
  if (isIt(value, text)) return value
  throw new DamagedRunError(`${join(dir, file)} is damaged, or was written by another version of faultline`)
}

/** Throws a `DamagedRunError` for a file of a later version: without it, a new report would be worse than the stored. */
function optional<T>(
  dir: string,
  file: VersionedFile,
  isIt: (value: unknown) => value is T,
  notes: string[],
): T | undefined {
  const text = textOf(dir, file)
  if (text === undefined) return undefined
  const read = parsed(text)
  const { [versionFields[file]]: version = 0, ...content } = isFields(read) ? read : {}
  if (Number(version) > fileVersion)
    throw new DamagedRunError(
      `${dir} cannot be opened: ${file} has version ${version}, and this faultline reads versions up to ${fileVersion}: install a newer one`,
    )
  const value = version === 0 ? fromVersion0(file, read) : content
  if (isIt(value)) return value
  notes.push(`${file} is damaged, or was written by another version of faultline; it was left out.`)
  return undefined
}

function textOf(dir: string, file: string): string | undefined {
  return reading(dir, file, (path) => readFileSync(path, 'utf8'))
}

/**
 * Returns `undefined` if the file does not exist. Runs may come from elsewhere: a link could lead outside of the
 * directory, and reading a pipe could block.
 */
function reading<T>(dir: string, file: string, read: (path: string) => T): T | undefined {
  const path = join(dir, file)
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found === undefined) return undefined
  if (!found.isFile()) throw new DamagedRunError(`${path} is not a regular file`)
  try {
    return read(path)
  } catch (cause) {
    const problem = cause instanceof FormatError ? 'is damaged' : 'cannot be read'
    throw new DamagedRunError(`${path} ${problem}: ${reasonOf(cause)}`, { cause })
  }
}

/** Parses JSON; returns `undefined` if the text is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined // Callers check the shape of the value, so they reject `undefined`.
  }
}

function isEnvironment(value: unknown): value is Environment {
  return isFields(value) && ['startedAt', 'mode', 'command', 'repeat'].every((name) => typeof value[name] === 'string')
}

function isOutcome(value: unknown): value is StoredOutcome {
  return (
    isFields(value) &&
    typeof value.outcome === 'string' &&
    Object.hasOwn(outcomes, value.outcome) &&
    typeof value.cause === 'string' &&
    [value.counts, value.checker, value.faults].every(isFields) &&
    [value.nodes, value.notes, value.setupWarnings ?? []].every(Array.isArray)
  )
}

function isEvidence(value: unknown): value is { readonly faults: readonly FaultEvidence[] } {
  return (
    isFields(value) &&
    Array.isArray(value.faults) &&
    value.faults.every((one: unknown) => isFields(one) && isFields(one.planned))
  )
}

function isSystemEvent(value: unknown): value is SystemEvent {
  return isFields(value) && typeof value.timeUs === 'number' && typeof value.type === 'string'
}

/** The run's files without the generated reports, so that writing a report twice gives the same page. */
function rawFiles(dir: string): string[] {
  const { page: _page, text: _text, ...raw } = files
  const known = Object.values(raw)
  const logs = join(dir, 'logs')
  // A link in a received run could lead to any folder.
  const logFiles = lstatSync(logs, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(logs).sort() : []
  return [...known.filter((file) => existsSync(join(dir, file))), ...logFiles.map((file) => `logs/${file}`)]
}

/** Names begin with the start time. Runs of the same second end in `-2` … `-10`, which are compared as numbers. */
const naturalOrder = new Intl.Collator('en', { numeric: true })
