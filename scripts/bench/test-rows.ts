/** A part of `bench:test`: runs `test` with its defaults, on a store or on mutants, for any checkout. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { definition } from '../../calibration/false-fixes/project.ts'
import { type Mutant, writeMutant } from '../../calibration/mutants/mutants.ts'
import type { TestResult } from '../../controller/campaign/test-result.ts'
import type { CoverageRow } from '../../results/analysis/coverage/coverage.ts'
import { applicable, inState } from '../../results/analysis/coverage/suite-rows.ts'
import { faultline, type User } from './verify-user.ts'

type Checkout = Pick<User, 'projects' | 'release'>

export const rowsHeader = [
  '| case | result | CPU s | s | tests that reached their aims | scenarios played to their end |',
  '|---|---|---|---|---|---|',
].join('\n')

export function mutantRow(mutant: Mutant, checkout: Checkout): Promise<string> {
  const project = join(checkout.projects, mutant.name)
  writeMutant(mutant, project)
  return testRow(mutant.name, [join(project, definition), '--jobs', '1'], checkout)
}

/** The command gets a new folder of results, so it checks the definition and has no reruns. */
export async function testRow(name: string, words: readonly string[], checkout: Checkout): Promise<string> {
  const cwd = mkdtempSync(join(checkout.projects, `${name}-`))
  const { cpuS, stdout, wallS } = await faultline(['test', ...words, '--json'], cwd, checkout)
  const { failure, outcome, page, tests = [] }: Partial<TestResult> = JSON.parse(stdout)
  const reached = `${inState(tests, 'passed').length} of ${applicable(tests).length}`
  const plays = page === undefined ? 0 : playsIn(join(cwd, dirname(page)))
  return `| ${[name, failure?.finding ?? outcome, Math.round(cpuS), Math.round(wallS), reached, plays].join(' | ')} |`
}

function playsIn(campaign: string): number {
  const rows: CoverageRow[] = JSON.parse(readFileSync(join(campaign, 'summary.json'), 'utf8')).coverage?.rows ?? []
  return rows.reduce((sum, { kind, times }) => sum + (kind === 'scenario' ? times : 0), 0)
}
