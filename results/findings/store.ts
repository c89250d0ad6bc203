/** Reads and writes `findings.json`, which holds the findings of all campaigns next to their runs. No other module does. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import { lockDirectory } from '../store/disk.ts'
import { isFields } from '../store/fields.ts'
import { writeAtomically } from '../store/store.ts'
import type { Finding } from './finding.ts'
import { apply, type FindingEvent } from './life-cycle.ts'
import { oneForEachCause } from './older-duplicates.ts'
import { type StoredFinding, storedFinding, translatedFinding } from './older-releases.ts'

const findingsFile = 'findings.json'
const version = 1
/** The file is written within milliseconds. */
const lockMs = 10_000

/** Returns no findings if there is no file. Throws a `UsageError` if it is damaged. */
export function readFindings(root: string): readonly Finding[] {
  const file = join(root, findingsFile)
  if (!existsSync(file)) return []
  try {
    const value: unknown = JSON.parse(readFileSync(file, 'utf8'))
    if (isStored(value)) return oneForEachCause(value.findings.map(translatedFinding))
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  throw new UsageError({
    given: `${file}, which is damaged or was written by another version of faultline`,
    expected: 'the findings of earlier campaigns, or no such file',
    type: `mv ${file} ${file}.old`,
  })
}

/** For lists and pages of runs and campaigns, which open even if the file of the findings is damaged. */
export function readFindingsIfWhole(root: string): readonly Finding[] {
  try {
    return readFindings(root)
  } catch {
    return []
  }
}

/**
 * Applies events to the stored findings, and returns the result. The file is read under the lock, so the events of other
 * processes are kept. Throws a `StoreError` if it cannot be written.
 */
export function record(root: string, ...events: readonly FindingEvent[]): readonly Finding[] {
  if (events.length === 0) return readFindings(root)
  const unlock = lockDirectory(root, lockMs)
  try {
    const findings = events.reduce(apply, readFindings(root)).toSorted((a, b) => (a.signature < b.signature ? -1 : 1))
    const text = JSON.stringify({ 'faultline-findings': version, findings: findings.map(storedFinding) }, undefined, 2)
    writeAtomically(root, findingsFile, `${text}\n`)
    return findings
  } finally {
    unlock?.()
  }
}

/** Checks the version only, as no one else writes this file. */
function isStored(value: unknown): value is { readonly findings: readonly StoredFinding[] } {
  return isFields(value) && value['faultline-findings'] === version && Array.isArray(value.findings)
}
