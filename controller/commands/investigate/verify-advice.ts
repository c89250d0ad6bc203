/** The command to run after an answer of `verify`. It is `faultline test`, unless that would not repeat the failure, or time was short. */
import type { Options } from '../../../cluster/base/settings.ts'
import type { NextStep } from '../../../results/findings/advice.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { issueOf, withListedIssue } from '../../../results/findings/known-issues.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { commandOn, quoted } from '../../../results/format/shell.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { timeLeftMs } from '../../investigate/verify/cost.ts'
import { campaignOptions } from '../../investigate/verify/options.ts'
import type { Reproducer } from '../../investigate/verify/reproducer.ts'
import { setAside } from '../../investigate/verify/set-aside.ts'
import { setFlags } from '../../investigate/verify/text.ts'
import { usualVerifyMs, type Verification } from '../../investigate/verify/verify.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'

interface Verified {
  readonly reproducer: Reproducer
  /** The argument with which `verify` takes it again. */
  readonly name: string
  readonly root: string
  /** The findings of the other failures in its tries. */
  readonly others: readonly Finding[]
}

export function stepAfter(verification: Verification, { reproducer, name, root, others }: Verified): NextStep {
  const { changes, failure, hasMoved } = verification
  const { finding, isFromFile } = reproducer
  const findings = isFromFile ? [] : readFindings(root)
  const stored = findingNamed(findings, finding.signature)
  const test = commandFor('test', reproducer, { changes, root })
  const verify = (given: string): string => `${commandOn('verify', given, root)} ${setFlags(changes)}`.trimEnd()
  if (verification.answer !== 'undecided') {
    const isLeft = (each: Finding): boolean =>
      each !== stored && isOpen(each, root) && failureNamed(each).system === failureNamed(finding).system
    const purpose = findings.some(isLeft) ? 'Go on with the open findings' : 'Look for further bugs'
    if (failure === undefined) return { purpose, command: test }
    // With `--set`, the finding does not keep the plan that has refuted the fix.
    const moved = hasMoved && !isFromFile && Object.keys(changes).length > 0 ? failure.run.dir : undefined
    const isRerun = stored !== undefined && isOpen(stored, root) && moved === undefined
    return isRerun
      ? fixStep(stored, test, root)
      : { purpose: 'After your next edit, run', command: verify(moved ?? name) }
  }
  const [other] = others
  const forget = (purpose: string): NextStep =>
    stored
      ? { purpose, command: `${commandOn('issue', stored.signature, root)} --delete` }
      : { purpose: 'Then run', command: verify(name) }
  switch (verification.doubt) {
    case 'hiding edit':
      return forget('If the old definition was wrong, and the store was right, forget the finding')
    case 'same code':
      return forget('If the cause was outside the code of the store, forget the finding')
    default:
      return other
        ? fixStep(other, test, root)
        : { purpose: 'Then run', command: verify(name) + timeFlag(reproducer, verification) }
  }
}

export function fixStep({ signature }: Finding, command: string, root: string): NextStep {
  return { purpose: `Fix ${signature} (report: ${commandOn('report', signature, root)}), and then run`, command }
}

/** Gives the next command the time for the missing tries, if the default is too short for them. */
function timeFlag(reproducer: Reproducer, verification: Verification): string {
  const { codeFingerprint, spentMs } = verification
  const leftMs = timeLeftMs(reproducer, verification) ?? 2 * spentMs
  // Without a fingerprint, the next command starts over.
  const ms = leftMs + (codeFingerprint ? 0 : spentMs)
  return ms > usualVerifyMs ? ` --for ${Math.ceil(ms / 60_000)}m` : ''
}

/** With the options of the reproducer and of the fix, but without those that a campaign draws. */
export function commandFor(
  command: 'test' | 'nightly --system',
  { mode, plan }: Reproducer,
  { changes, root }: { readonly changes: Options; readonly root: string },
): string {
  const { bug, name, options } = withChanges(plan, changes).system
  const usual = campaignOptions(plan, mode, { system: name, bug: plan.system.bug })
  const isOwn = (option: string): boolean => option in changes || (option in usual && options[option] !== usual[option])
  return [
    `npx faultline ${command} ${quoted(name)}`,
    bug && `--bug ${quoted(bug)}`,
    setFlags(Object.fromEntries(Object.entries(options).filter(([option]) => isOwn(option)))),
    root !== defaultRoot && `--root ${quoted(root)}`,
  ]
    .filter(Boolean)
    .join(' ')
}

export function isOpen(finding: Finding, root: string): boolean {
  return needsFix(finding, root) && setAside(finding, root) === undefined
}

export function needsFix(finding: Finding, root: string): boolean {
  const issue =
    issueOf(finding) ?? issueOf(withListedIssue(finding, { issues: readIssues(), known: readFindings(root) }))
  return statusOf(finding) !== 'gone' && issue === undefined && outcomes[finding.outcome].exitCode === 1
}
