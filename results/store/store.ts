/**
 * Writes the directory of a run while it is running. Plan and environment are written before the system starts, so that
 * a run can be repeated even if it crashes at once.
 */

import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, parse, resolve, sep } from 'node:path'
import { encodeEvent, encodeHeader, type HistoryEvent, type Json } from 'porcupine-ts/base'
import { makeDirectory } from '../../cluster/base/make-directory.ts'
import { masked } from '../../cluster/base/secrets.ts'
import { setting, UsageError } from '../../cluster/base/usage.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { FaultEvidence, Plan } from '../../nemesis/plan/plan.ts'
import { LineFile, StoreError, wrapStoreError } from './disk.ts'
import { isLatestCopied, originalOfLatest } from './load.ts'
import type { StoredMessage } from './messages.ts'
import type { Outcome } from './outcome.ts'
import { defaultRoot, type Environment, files, latest, withVersion } from './run.ts'

export { StoreError } from './disk.ts'
export { DamagedRunError, listRuns, readRun, readWithoutHistory, resolveRun } from './load.ts'
// Reading lives in `load.ts`; both halves of the store are imported from here.
export { defaultRoot, files, latest } from './run.ts'

/** The facts about a run that are stored before it starts. */
export interface RunSetup {
  readonly plan: Plan
  readonly environment: Environment
  /** Replaces the environment's `repeat` if that command must name the run's directory. */
  readonly repeat?: (dir: string) => string
  /** Leave `latest` as it is. Default: false. */
  readonly keepsLatest?: boolean | undefined
}

/** Enough for most outcomes. */
const reservedBytes = 16 << 10

/** Start time (UTC), workload, bug or `ok`, and seed: `20260131-142503-register-raft-kv-7`. */
export function runName({ seed, system, workload }: Plan, environment: Environment): string {
  const started = new Date(environment.startedAt)
  if (Number.isNaN(started.getTime())) throw new Error(`startedAt is not a date: ${environment.startedAt}`)
  const [day = '', time = ''] = started.toISOString().replace(/[-:]/g, '').split(/[T.]/)
  return safeName([day, time, parse(workload.name).name, system.bug ?? parse(system.name).name, seed].join('-'))
}

/**
 * Creates the run's directory below `root` and points `latest` to it. If the name is taken, a number is appended. A failed
 * write throws a `StoreError`.
 */
export function createRun(root: string, name: string, { plan, environment, repeat, keepsLatest }: RunSetup) {
  createRoot(root)
  const dir = createUniqueDirectory(resolve(root), safeName(name))
  writeAtomically(dir, files.plan, `${JSON.stringify(plan, undefined, 2)}\n`) // The plan has its secrets by name.
  writeJson(dir, files.environment, repeat === undefined ? environment : { ...environment, repeat: repeat(dir) })
  const [logs, nodes] = [join(dir, 'logs'), join(dir, 'nodes')]
  wrapStoreError(dir, () => [logs, nodes].map((each) => mkdirSync(each)))
  if (!keepsLatest) linkLatest(root, basename(dir))
  return {
    dir,
    name: basename(dir),
    /** The directories for what the nodes log, and for their data. */
    logs,
    nodes,
    /** Creates history.jsonl. The header is for readers who have only this file. */
    historyWriter(header: { readonly workload: string; readonly model: string; readonly [fact: string]: Json }) {
      const file = join(dir, files.history)
      wrapStoreError(file, () => writeFileSync(file, encodeHeader({ 'faultline-history': 1, ...header })))
      return new LineFile<HistoryEvent>(file, (event) => encodeEvent(withMaskedError(event)))
    },
    eventsWriter: () =>
      new LineFile(join(dir, files.events), (event: SystemEvent) => `${JSON.stringify(event, maskSentences)}\n`),
    writeEvidence: (evidence: readonly FaultEvidence[]) =>
      writeJson(dir, files.evidence, withVersion(files.evidence, { faults: evidence })),
    writeMessages: (messages: readonly StoredMessage[]) => writeMessages(dir, messages),
    /** Takes the disk space for the outcome, so that it can be stored even if the run fills the disk. */
    reserveOutcome: () =>
      wrapStoreError(join(dir, files.outcome), () =>
        writeFileSync(freshPath(dir, files.outcome), ' '.repeat(reservedBytes)),
      ),
  }
}

export function writeMessages(dir: string, messages: readonly StoredMessage[]): void {
  writeAtomically(
    dir,
    files.messages,
    messages.map((message) => `${JSON.stringify(message, (_field, value) => maskString(value))}\n`).join(''),
  )
}

/** Creates `root` and its parents. Throws a `UsageError` if that fails. */
export function createRoot(root: string): void {
  const path = resolve(root)
  try {
    const outermost = makeDirectory(path)
    // Only a new folder is hidden from git. `results` itself and existing folders may hold the user's files.
    for (let each = path; outermost !== undefined && each.startsWith(outermost); each = dirname(each))
      if (basename(dirname(each)) === dirname(defaultRoot)) writeFileSync(join(each, '.gitignore'), '*\n')
  } catch (cause) {
    const isUsual = path.startsWith(join(resolve(dirname(defaultRoot)), sep))
    throw new UsageError(
      {
        given: `a root that cannot be created: ${path}`,
        expected: 'a directory, or a path where one can be created',
        type: isUsual ? [setting('root', 'DIR/runs'), ', with a DIR that you can write'] : setting('root', defaultRoot),
      },
      { cause },
    )
  }
}

/** Replaces characters that are unsafe in a path or a shell. The name is never empty or hidden, and never very long. */
function safeName(name: string): string {
  const safe = name
    .replace(/[^A-Za-z0-9._-]+/g, '_')
    .replace(/^[.-]+/, '')
    .slice(0, 120)
  return safe === '' || safe === latest ? `run-${safe}` : safe
}

/** Appends a number if the name is taken, as two processes may choose the same name in the same second. */
export function createUniqueDirectory(root: string, name: string): string {
  for (let number = 1; ; number++) {
    const dir = join(root, number === 1 ? name : `${name}-${number}`)
    try {
      mkdirSync(dir)
      return dir
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'EEXIST')) throw new StoreError(dir, error)
    }
  }
}

/** Replaces the link by a rename, which is atomic, so that `latest` always exists. */
export function linkLatest(root: string, name: string): void {
  const fresh = join(root, `.${latest}-${process.pid}-${name}`)
  wrapStoreError(join(root, latest), () => {
    // A link cannot replace a directory. A run that exists only as `latest` keeps its files.
    if (originalOfLatest(root) !== undefined) rmSync(join(root, latest), { recursive: true, force: true })
    else if (isLatestCopied(root)) renameSync(join(root, latest), createUniqueDirectory(root, safeName(latest)))
    symlinkSync(name, fresh)
    renameSync(fresh, join(root, latest))
  })
}

export function writeJson(dir: string, file: string, value: unknown): void {
  writeAtomically(dir, file, `${JSON.stringify(value, maskSentences, 2)}\n`)
}

/** The outcome as it is stored. */
export function maskedOutcome(outcome: Outcome): Outcome {
  return JSON.parse(JSON.stringify(outcome, maskSentences))
}

function withMaskedError(event: HistoryEvent): HistoryEvent {
  return 'error' in event && typeof event.error === 'string' ? { ...event, error: masked(event.error) } : event
}

/** The fields of events, evidence, outcome and environment that hold sentences. */
const sentenceFields =
  /^(cause|message|why|circumstances|what|logEnd|notes|effect|skipped|how|where|systemVersion)$|error$/i

/** A replacer for `JSON.stringify`. Secrets are masked only in sentences, so names, keys and values stay as they are. */
function maskSentences(field: string, value: unknown): unknown {
  if (!sentenceFields.test(field)) return value
  return Array.isArray(value) ? value.map(maskString) : maskString(value)
}

function maskString(value: unknown): unknown {
  return typeof value === 'string' ? masked(value) : value
}

/** Writes a file by a rename, so that a reader sees the old content or the new, never a part. Returns its path. */
export function writeAtomically(dir: string, file: string, text: string | Uint8Array): string {
  const path = join(dir, file)
  const fresh = freshPath(dir, file)
  try {
    // Overwrites reserved space instead of freeing it first.
    writeFileSync(fresh, text, { flag: existsSync(fresh) ? 'r+' : 'w' })
    truncateSync(fresh, Buffer.byteLength(text))
    renameSync(fresh, path)
  } catch (cause) {
    rmSync(fresh, { force: true }) // Frees the space if the disk is full.
    throw new StoreError(path, cause)
  }
  return path
}

function freshPath(dir: string, file: string): string {
  return join(dir, `.${file}.new`)
}
