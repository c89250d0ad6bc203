/** Resolves the argument of the commands that take a run. A finding stands for its reproducer. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import { commandOn } from '../format/shell.ts'
import { isRunName, resolveRun } from '../store/load.ts'
import type { Problem } from '../store/problems.ts'
import { files, type LoadedRun } from '../store/run.ts'
import { causeOf, findingNamed } from './causes.ts'
import { failuresOf, focusedOn } from './failures.ts'
import type { Finding, FindingName } from './finding.ts'
import { findingCalled } from './findings.ts'
import { hasNameOf, isOwn } from './grouping.ts'
import { failureNamed, labelOf, originalSignatureOf, word } from './signatures.ts'
import { readFindings } from './store.ts'

/** The help for such an argument. */
export const runOrFinding = 'name or directory of a run, or a finding such as raft-kv/illegal/stale-read'

export interface Resolved {
  readonly dir: string
  /** Absent if a run was given. */
  readonly finding?: Finding
}

/** Throws a `UsageError` for an unknown name, or a finding whose reproducer is not stored. */
export function resolveRunOrFinding(root: string, given: string): Resolved {
  const finding = findingGiven(root, given)
  if (finding === undefined) {
    const names = mayBeFinding(root, given) ? readFindings(root).map(({ signature }) => signature) : []
    if (names.length === 0) return { dir: resolveRun(root, given) }
    throw new UsageError({
      given: `the finding or run ${JSON.stringify(given)}`,
      expected: `one of ${names.join(', ')}, or the name or directory of a run`,
      type: `${names[0]}`,
    })
  }
  const { plan, repeat, run } = finding.example
  if (run !== undefined && isRun(join(root, run))) return { dir: resolve(root, run), finding }
  throw new UsageError({
    given: `the finding ${finding.signature}, whose reproducer is not in ${resolve(root)}`,
    expected: 'a finding with a stored run',
    // The finding has a copy of the plan, but its command may name the file in the missing run.
    type: plan === undefined ? (repeat ?? 'npx faultline campaign') : commandOn('verify', finding.signature, root),
  })
}

/** The run with the failure of this finding as its headline. A run can have several failures. */
export function headedBy(finding: FindingName, run: LoadedRun): LoadedRun {
  const { outcome, plan } = run
  const hasName = outcome && failuresOf(labelOf(plan), outcome).some((each) => hasNameOf(each, finding))
  const isWanted = hasName ? hasNameOf : isOwn
  const focused = outcome && focusedOn(labelOf(plan), outcome, (failure) => isWanted(failure, finding))
  if (focused === undefined || focused === outcome) return run
  // A report expects the problem of its headline first.
  const rankOf = ({ cause }: Problem): number => Number(cause !== focused.cause)
  return { ...run, outcome: { ...focused, problems: focused.problems.toSorted((a, b) => rankOf(a) - rankOf(b)) } }
}

/** The run once for each failure that is not its headline. A link with the anchor opens the report with that failure. */
export function otherFailuresOf(run: LoadedRun): { readonly anchor: string; readonly run: LoadedRun }[] {
  const failures = run.outcome ? failuresOf(labelOf(run.plan), run.outcome) : []
  return failures.slice(1).map(({ signature }) => ({ anchor: anchorOf(signature), run: headedBy({ signature }, run) }))
}

export function anchorOf(signature: string): string {
  const { cause, outcome } = failureNamed({ signature: originalSignatureOf(signature) })
  return `failure-${word(cause || outcome)}`
}

/** Whether a word names a run or a finding. Commands that also take files ask this first. */
export function isRunOrFinding(root: string, given: string): boolean {
  return isRunName(root, given) || findingGiven(root, given) !== undefined
}

export function findingGiven(root: string, given: string): Finding | undefined {
  return mayBeFinding(root, given) ? findingCalled(readFindings(root), given) : undefined
}

/** The stored run of a failure that is no finding, because a campaign has listed it under another one. */
export function otherRunGiven(root: string, given: string): string | undefined {
  const findings = mayBeFinding(root, given) ? readFindings(root) : []
  const named = findingNamed(findings, given)
  const runs = findings.flatMap(({ otherRuns = {} }) => Object.entries(otherRuns))
  const dirs = runs.flatMap(([kind, run]) => (causeOf(kind) === causeOf(given) ? resolve(root, run) : []))
  return named ? undefined : dirs.find(isRun)
}

/** The name of a finding has a slash. A run opens even if the file of the findings is damaged. */
function mayBeFinding(root: string, given: string): boolean {
  return given.includes('/') && !isRun(given) && !isRun(join(root, given))
}

function isRun(dir: string): boolean {
  return existsSync(join(dir, files.plan))
}
