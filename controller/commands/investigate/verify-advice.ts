/** The command to run after an answer of `verify`. It is `faultline test`, unless that would not repeat the failure, or a proof is unfinished. */
import { join } from 'node:path'
import type { Options } from '../../../cluster/base/settings.ts'
import type { NextStep } from '../../../results/findings/advice.ts'
import { causeOf, findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { issueOf } from '../../../results/findings/known-issues.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { commandOn, quoted } from '../../../results/format/shell.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { hidingFields } from '../../investigate/verify/changes.ts'
import { isUnedited } from '../../investigate/verify/code-text.ts'
import { refutingTry } from '../../investigate/verify/next.ts'
import { campaignOptions } from '../../investigate/verify/options.ts'
import type { Reproducer } from '../../investigate/verify/reproducer.ts'
import { setAside } from '../../investigate/verify/set-aside.ts'
import { blockingForm, isUntested, lacksRate, missingMs, setFlags } from '../../investigate/verify/text.ts'
import { usualVerifyMs, type Verification } from '../../investigate/verify/verify.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'

interface Call {
  readonly reproducer: Reproducer
  /** The argument of the command. */
  readonly given: string
  readonly root: string
  /** The findings of the other failures in its tries. */
  readonly remaining: readonly Finding[]
}

export function stepAfter(verification: Verification, { reproducer, given, root, remaining }: Call): NextStep {
  const { answer, changes, failure, named, newer, now, others } = verification
  const { isFromFile, plan, planFile } = reproducer
  const withOptions = (command: string): string => `${command} ${setFlags(changes)}`.trimEnd()
  // `latest` has moved on by now.
  const own = given === 'latest' && planFile ? join(planFile, '..') : given
  const name = (!isFromFile && refutingTry(now) && failure?.run.dir) || own
  const again = withOptions(commandOn('verify', name, root))
  const test = commandFor('test', reproducer, { changes, root })
  const findings = readFindings(root)
  const isOpen = (finding: Finding): boolean =>
    statusOf(finding) !== 'gone' && issueOf(finding) === undefined && setAside(finding, root) === undefined
  const stored = isFromFile ? undefined : findingNamed(findings, named)
  // With `--set`, the finding does not keep the plan that has refuted the fix.
  const isRerun = stored !== undefined && isOpen(stored) && !(refutingTry(now) && Object.keys(changes).length > 0)
  const fix = ({ example, signature: own }: Finding): NextStep => {
    // A finding is named after its worst outcome. Commands also accept the name in the table.
    const signature = others.map((each) => each.failure.signature).find((each) => causeOf(each) === causeOf(own)) ?? own
    const report = example.run === undefined ? '' : ` (report: ${commandOn('report', signature, root)})`
    return { purpose: `Fix ${signature}${report}, and then run`, command: test }
  }
  const [other] = remaining
  if (answer === 'still failing') {
    const isSymptom = now.every(({ failures }) => failures.every((each) => each.signature !== named || each.isSymptom))
    return other && isSymptom ? fix(other) : { purpose: 'After your next edit, run', command: isRerun ? test : again }
  }
  if (answer === 'undecided') {
    if (hidingFields(reproducer).length > 0 && findings.some(({ signature }) => signature === named))
      return {
        purpose: 'If the old definition was wrong, and the store was right, forget the finding',
        command: `${commandOn('issue', named, root)} --delete`,
      }
    if (other && (newer.length > 0 || isUntested(verification) || blockingForm(verification))) return fix(other)
    if (!lacksRate(verification) || verification.isInterrupted || now.length === 0 || isUntested(verification))
      return { purpose: 'Then run', command: `${again}${timeFlag(verification)}` }
    return isUnedited(verification)
      ? { purpose: 'Measure how often it fails', command: commandOn('shrink', name, root) }
      : { purpose: 'To go on without a proof, run', command: test }
  }
  if (other) return fix(other)
  const isLeft = (finding: Finding): boolean =>
    isSeen(finding) && isOpen(finding) && finding !== stored && failureNamed(finding).system === labelOf(plan)
  const purpose = !isFromFile && findings.some(isLeft) ? 'Go on with the open findings' : 'Look for further bugs'
  return { purpose, command: test }
}

/** Gives the next call the time for the missing passes, if the default is too short for them. */
function timeFlag(verification: Verification): string {
  const ms = verification.lacksTime ? missingMs(verification) : 0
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
