/** Stores the findings of all campaigns next to their runs, so that the next campaign knows which ones are new. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import { lockDirectory } from '../store/disk.ts'
import { isFields } from '../store/fields.ts'
import { writeAtomically } from '../store/store.ts'
import { causeOf, findingNamed, isWorse } from './causes.ts'
import type { Finding, Sighting } from './finding.ts'
import { isProvisional, knownIssue } from './findings.ts'
import { joinedCauses } from './grouping.ts'
import { oneForEachCause } from './older-duplicates.ts'
import { translatedFinding } from './older-releases.ts'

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

/**
 * Adds what a campaign has found to the stored findings. Another campaign may have changed them since this one has read
 * them, or do so now. Throws a `StoreError` if the file cannot be written.
 */
export function storeFindings(root: string, changed: readonly Finding[]): void {
  changeFindings(root, (findings) => {
    for (const finding of changed) {
      const cause = causeOf(finding.signature)
      findings.set(cause, merged(root, findings.get(cause), finding))
    }
  })
}

/** Removes the findings that only this campaign had seen, and that it has since joined to one of `kept`. Returns them. */
export function removeJoined(root: string, campaign: string, kept: readonly Finding[]): Finding[] {
  const isJoined = (finding: Finding): boolean =>
    isProvisional(finding, campaign) &&
    findingNamed(kept, finding.signature) === undefined &&
    kept.some((each) => joinedCauses(each).includes(causeOf(finding.signature)))
  if (!readFindings(root).some(isJoined)) return []
  const removed: Finding[] = []
  changeFindings(root, (findings) => {
    removed.push(...[...findings.values()].filter(isJoined))
    for (const { signature } of removed) findings.delete(causeOf(signature))
  })
  return removed
}

/** Remembers the issue that explains a finding. Without a name, the next campaign that sees it fails again. */
export function storeIssue(root: string, signature: string, name: string | undefined): void {
  changeFindings(root, (findings) => {
    const finding = findings.get(causeOf(signature))
    if (finding === undefined) return
    const { issue: _before, ...open } = finding
    const issue = name === undefined ? {} : { issue: knownIssue(name, finding.sightings) }
    findings.set(causeOf(signature), { ...open, ...issue })
  })
}

function changeFindings(root: string, change: (findings: Map<string, Finding>) => void): void {
  const unlock = lockDirectory(root, lockMs)
  try {
    const findings = new Map(readFindings(root).map((finding) => [causeOf(finding.signature), finding]))
    change(findings)
    const sorted = [...findings.values()].sort((a, b) => (a.signature < b.signature ? -1 : 1))
    const text = JSON.stringify({ 'faultline-findings': version, findings: sorted }, undefined, 2)
    writeAtomically(root, findingsFile, `${text}\n`)
  } finally {
    unlock?.()
  }
}

/**
 * Keeps the sightings of other campaigns. Also keeps the example if this campaign has not seen the finding, or knows only
 * an example that another campaign has removed meanwhile, as it found a smaller one. An example with a worse outcome stays
 * until the finding is gone.
 */
function merged(root: string, stored: Finding | undefined, changed: Finding): Finding {
  if (stored === undefined) return changed
  const own = new Map(changed.sightings.map((sighting) => [sighting.campaign, sighting]))
  const before = stored.sightings.map((sighting) => own.get(sighting.campaign) ?? sighting)
  const isNew = ({ campaign }: Sighting): boolean => before.every((sighting) => sighting.campaign !== campaign)
  const { run } = changed.example
  const { issue: _issue, ...others } = changed
  const last = changed.sightings.at(-1)
  const isBack = last?.status === 'back' && isNew(last)
  const isOld = changed.sightings.at(-1)?.hits === 0 || run === undefined || !existsSync(join(root, run))
  const { signature, outcome, example } = isOld || (isWorse(stored, changed) && !isBack) ? stored : changed
  return {
    ...(stored.confirmation && !isBack && { confirmation: stored.confirmation }),
    ...others,
    ...{ signature, outcome, example },
    // Someone may have named the issue while the campaign was running.
    ...(stored.issue === undefined || isBack ? {} : { issue: stored.issue }),
    sightings: [...before, ...changed.sightings.filter(isNew)],
  }
}

/** Checks the version only, as no one else writes this file. */
function isStored(value: unknown): value is { readonly findings: readonly Finding[] } {
  return isFields(value) && value['faultline-findings'] === version && Array.isArray(value.findings)
}
