/** Stored findings for tests. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CampaignRun, Finding } from './finding.ts'

/** A run of a campaign whose only failure has its signature. Its group begins with its workload. */
export function withFailures(run: Omit<CampaignRun, 'failures' | 'workload'> & Partial<CampaignRun>): CampaignRun {
  const { group, outcome, signature } = run
  const failures = signature === undefined ? [] : [{ signature, outcome, symptoms: [], explains: [] }]
  return { ...run, workload: run.workload ?? group.replace(/ .*/, ''), failures: run.failures ?? failures }
}

/** Replaces the file, as if earlier campaigns had left these findings. */
export function storeFindings(root: string, findings: readonly Finding[]): void {
  const sorted = findings.toSorted((a, b) => (a.signature < b.signature ? -1 : 1))
  writeFileSync(join(root, 'findings.json'), JSON.stringify({ 'faultline-findings': 2, findings: sorted }))
}
