/** Runs one case through the command line, as a user would, and compares the result with what it must be. */

import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { outcomeJson } from '../results/headline/outcome-file.ts'
import { readSmallFiles } from '../results/store/load.ts'
import { type OutcomeName, outcomes } from '../results/store/outcome.ts'
import { latest } from '../results/store/run.ts'
import type { Case } from './cases.ts'

export interface CaseResult {
  /** `skipped`: this machine lacks a program, or does not allow a fault. */
  readonly outcome: OutcomeName | 'skipped'
  readonly cause: string
  /** What the tester got wrong. Absent if the outcome is right. */
  readonly mistake?: string
  /** Contains the run. */
  readonly root: string
}

const project = join(import.meta.dirname, '..')
const checkExitCodes = { valid: 0, illegal: 1, unknown: 2, unchecked: 2 }

/** Stores the run in a new folder of `directory`. */
export async function runCase(
  { isCorrect, knownCrash, options, rule }: Case,
  seed: number,
  directory: string,
  isSimulated = false,
): Promise<CaseResult> {
  const root = mkdtempSync(join(directory, 'case-'))
  const faultline = (...words: readonly string[]) =>
    execa(process.execPath, ['controller/launch.js', ...words, '--root', root], { cwd: project, reject: false })
  const seeded = options.startsWith('--plan ') ? [] : ['--seed', String(seed)]
  const command = isSimulated ? ['simulate', ...(seeded.length > 0 ? ['--plain'] : [])] : ['run', '--quiet']
  const { exitCode, stderr } = await faultline(...command, ...options.split(' '), ...seeded)
  if (exitCode === 254 && /is not installed|does not support|need Linux namespaces|a simulation of /.test(stderr)) {
    return { outcome: 'skipped', cause: stderr.split('\n', 1)[0] ?? '', root }
  }
  const stored = exitCode !== undefined && exitCode <= 3 ? readSmallFiles(join(root, latest)).outcome : undefined
  if (stored === undefined) return { outcome: 'harness', cause: stderr, mistake: `exit ${exitCode}`, root }
  const { cause, invariant, outcome, verdict } = outcomeJson(stored)
  const checked = await faultline('check', latest, '--brief')
  const isFinding = outcomes[outcome].exitCode === 1
  const isKnown = knownCrash !== undefined && stored.failures.every(({ name }) => name.includes(knownCrash))
  const [mistake] = [
    ...(outcome === 'harness' ? ['the tester failed'] : []),
    ...(isCorrect && isFinding && !isKnown ? ['a false alarm'] : []),
    ...(!isCorrect && outcome === 'valid' ? ['a false pass'] : []),
    ...(rule !== undefined && isFinding && invariant?.name !== rule ? [`the rule ${rule} was not named`] : []),
    ...(checked.exitCode === checkExitCodes[verdict] ? [] : [`check disagrees: ${checked.stdout}${checked.stderr}`]),
  ]
  return { outcome, cause, root, ...(mistake === undefined ? {} : { mistake }) }
}
