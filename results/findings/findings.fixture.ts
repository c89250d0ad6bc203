/** Stored findings for tests. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Finding } from './finding.ts'
import { storedFinding } from './older-releases.ts'

/** Replaces the file, as if earlier campaigns had left these findings. */
export function storeFindings(root: string, findings: readonly Finding[]): void {
  const sorted = findings.toSorted((a, b) => (a.signature < b.signature ? -1 : 1)).map(storedFinding)
  writeFileSync(join(root, 'findings.json'), JSON.stringify({ 'faultline-findings': 1, findings: sorted }))
}
