/** What `faultline test` has learned about each earlier finding. Its passes do not count toward confirming a fix. */

import { isDeepStrictEqual } from 'node:util'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import { isSeen } from '../../../results/findings/findings.ts'
import { findingOf } from '../../../results/findings/grouping.ts'
import { exemptingIssue, unexplainedIn } from '../../../results/findings/known-issues.ts'
import { hasName, isSame } from '../../../results/findings/relation.ts'
import { plural } from '../../../results/format/figures.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { excludedText } from '../../../results/text/campaign/caveats.ts'
import { hidingFields } from '../../investigate/verify/changes.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import type { Results } from '../work/task.ts'
import type { FinishedRerun } from './rerun-runs.ts'
import { type RerunTarget, ruleOf } from './reruns.ts'

export interface Standing {
  readonly finding: string
  /**
   * `other failure`: its plan no longer shows it, but fails in another way. `same code`: it did not fail, but nothing has
   * changed since it did. `not reached`: no rerun of it has reached its aim.
   */
  readonly status: 'fails' | 'passes' | 'other failure' | 'same code' | 'not reached' | 'known issue' | 'set aside'
  /** Its reruns that passed. */
  readonly passes: number
  /** The finding with which its plan fails now, for the status `other failure`. */
  readonly failsWith?: string
  /** The rules of the audit that its plan broke before and breaks now, if they differ. */
  readonly rules?: { readonly before: string; readonly now: string }
  /** The edited fields and files of the definition that can hide it. */
  readonly hiddenBy?: readonly string[]
  /** The same facts for people. */
  readonly text: string
}

export function standingOf(target: RerunTarget, done: readonly FinishedRerun[], results: Results): Standing {
  const findings = results.findings()
  const { finding, reproducer } = target
  const own = done.filter(({ owners }) => owners.includes(target))
  const newIn = ({ finished: { run } }: FinishedRerun): RunFailure[] =>
    unexplainedIn(run, findings).filter(({ outcome }) => outcomes[outcome].exitCode === 1)
  // A run goes on after a known issue, so it has tested this finding too.
  const passed = own.filter(({ missed, outcome }) => outcome === 'valid' && missed === undefined)
  const [passes, failed] = [passed.length, own.find((each) => newIn(each).length > 0)]
  const facts = { finding: finding.signature, passes }
  const again = findingNamed(findings, finding.signature)
  // A failure that was only joined to the finding does not show that its cause is still there.
  if (again && isSeen(again) && !again.sightings.at(-1)?.hasOnlyJoined) {
    const issue = exemptingIssue(again)
    if (issue) return { ...facts, status: 'known issue', text: `is known issue ${issue.name}` }
    const how = howItFails(target, own)
    if (!hasSameCode(target)) return { ...facts, status: 'fails', ...how }
    // The user may have forgotten to build. Without an edit, another rule is no sign of a fix.
    const text = `${how.rules ? 'still fails' : how.text}, and the store is unchanged since it last failed`
    return { ...facts, status: 'fails', ...how, text }
  }
  // Its reruns had none of the excluded faults.
  const aside = results.setAside(finding)
  if (aside) return { ...facts, status: 'set aside', text: `is set aside: it ${excludedText(aside.faults)}` }
  const causeAmong = (failures: readonly RunFailure[]): string | undefined =>
    failures.find(({ explains, symptomSignatures = [] }) =>
      [...explains, ...symptomSignatures].some((each) => hasName(each, finding)),
    )?.signature
  const cause = causeAmong(own.flatMap(newIn))
  if (cause) return { ...facts, status: 'fails', text: `has occurred again, perhaps as a symptom of ${cause}` }
  const known = causeAmong(passed.flatMap(({ finished }) => finished.run.failures))
  if (known) return { ...facts, status: 'known issue', text: `occurs only as a symptom of ${known}, a known issue` }
  const [other] = failed?.kind === 'stored plan' ? newIn(failed) : []
  if (other !== undefined) {
    const named = findingOf(other, findings)
    const failsWith = named && isSame(other, named) ? named.signature : other.signature
    const text = `no longer occurs in its plan, but the fix is not confirmed. That plan now fails with ${failsWith}`
    return { ...facts, status: 'other failure', failsWith, text }
  }
  if (passes === 0) {
    const { missed } = own.find((each) => each.missed !== undefined) ?? {}
    return { ...facts, status: 'not reached', text: missed ? `was not reached: ${missed}` : 'was not reached' }
  }
  const runs = plural(passes, 'run')
  if (hasSameCode(target))
    return {
      ...facts,
      status: 'same code',
      text: `did not fail in ${runs}, but the store is unchanged since it failed`,
    }
  const hiddenBy = hidingFields(reproducer)
  const text = `passes now, in ${runs}`
  return hiddenBy.length === 0
    ? { ...facts, status: 'passes', text }
    : {
        ...facts,
        status: 'passes',
        hiddenBy,
        text: `${text}, but the edit of ${hiddenBy.join(', ')} can hide the bug, unless that edit made the test stricter`,
      }
}

/** Only its own plan shows that a finding still fails. The same symptom in another plan may come from another bug. */
function howItFails(
  { finding, reproducer: { rule: before } }: RerunTarget,
  own: readonly FinishedRerun[],
): Pick<Standing, 'rules' | 'text'> {
  const failed = own.find(({ finished }) => finished.run.failures.some((failure) => isSame(failure, finding)))
  if (failed?.kind !== 'stored plan') {
    if (!own.some(({ kind }) => kind === 'stored plan'))
      return { text: 'has the same symptom as a failure of another plan' }
    return {
      text: `did not occur in its old plan, but ${failed ? `a ${failed.kind}` : 'another plan'} fails with the same symptom`,
    }
  }
  const now = before && ruleOf(finding, { outcome: failed.finished.outcome, plan: failed.plan })
  if (before === undefined || now === undefined || now === before) return { text: 'still fails' }
  return { rules: { before, now }, text: `has changed: ${before} no longer occurs. The same plan now breaks ${now}` }
}

function hasSameCode({ failed, reproducer: { mode, plan } }: RerunTarget): boolean {
  const { bug, options } = plan.system
  if (failed.codeFingerprint === undefined || failed.system.bug !== bug) return false
  return (
    isDeepStrictEqual(failed.system.options, options) && failed.codeFingerprint === codeFingerprintOf(plan.system, mode)
  )
}
