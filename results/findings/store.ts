/** Reads and writes `findings.json`, which holds the findings of all campaigns next to their runs. No other module does. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import { lockDirectory } from '../store/disk.ts'
import { isFields } from '../store/fields.ts'
import { migratedFindings } from '../store/migrations/findings.ts'
import { writeAtomically } from '../store/store.ts'
import { causeOf, isWorse } from './causes.ts'
import type { Finding } from './finding.ts'
import { apply, type FindingEvent } from './life-cycle.ts'

const findingsFile = 'findings.json'
const marker = 'faultline-findings'
const version = 2
/** The file is written within milliseconds. */
const lockMs = 10_000

/** Returns no findings if there is no file. Throws a `UsageError` if it is damaged, or of a later version. */
export function readFindings(root: string): readonly Finding[] {
  const file = join(root, findingsFile)
  if (!existsSync(file)) return []
  try {
    const value: unknown = JSON.parse(readFileSync(file, 'utf8'))
    const { [marker]: written, findings } = isFields(value) ? value : {}
    if (typeof written === 'number' && written > version)
      throw new UsageError({
        given: `${file}, which has version ${written}`,
        expected: `versions up to ${version}. Install a newer faultline`,
      })
    // Only faultline writes this file, so the findings are not checked.
    if (typeof written === 'number' && Array.isArray(findings))
      return migratedFindings<Finding>(findings, { version: written, root, causeOf, isWorse })
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  throw new UsageError({
    given: `${file}, which is damaged`,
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
    const text = JSON.stringify({ [marker]: version, findings }, undefined, 2)
    writeAtomically(root, findingsFile, `${text}\n`)
    return findings
  } finally {
    unlock?.()
  }
}
