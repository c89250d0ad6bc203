/** The command to run after an answer of `verify`. These commands lead from one bug to the next, and then to a campaign. */
import { join } from 'node:path'
import type { Options } from '../../../cluster/base/settings.ts'
import type { NextStep } from '../../../results/findings/advice.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { isSeen } from '../../../results/findings/findings.ts'
import { issueOf } from '../../../results/findings/known-issues.ts'
import { failsOften } from '../../../results/findings/reproducers.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { commandOn, quoted } from '../../../results/format/shell.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { hidingFields } from '../../investigate/verify/changes.ts'
import { refutingTry } from '../../investigate/verify/next.ts'
import { campaignOptions } from '../../investigate/verify/options.ts'
import type { Reproducer } from '../../investigate/verify/reproducer.ts'
import { setAside } from '../../investigate/verify/set-aside.ts'
import { blockingForm, isUntested, setFlags } from '../../investigate/verify/text.ts'
import type { Verification } from '../../investigate/verify/verify.ts'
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
  const fix = ({ example, signature: stored }: Finding): NextStep => {
    // A finding is named after its worst outcome. Commands also accept the name in the table.
    const signature =
      others.map((each) => each.failure.signature).find((each) => causeOf(each) === causeOf(stored)) ?? stored
    const it = `${signature}${example.run === undefined ? '' : ` (report: ${commandOn('report', signature, root)})`}`
    // Real runs keep no old code, so the rate cannot be measured after the fix.
    return example.mode === 'real' && !failsOften(example)
      ? { purpose: `Before you fix ${it}, measure how often it fails`, command: commandOn('shrink', signature, root) }
      : { purpose: `Fix ${it}, and then run`, command: withOptions(commandOn('verify', signature, root)) }
  }
  const [other] = remaining
  if (answer === 'still failing') {
    const isSymptom = now.every(({ failures }) => failures.every((each) => each.signature !== named || each.isSymptom))
    return other && isSymptom ? fix(other) : { purpose: 'After your next edit, run', command: again }
  }
  if (answer === 'undecided') {
    const isTracked = readFindings(root).some(({ signature }) => signature === named)
    if (hidingFields(reproducer).length > 0 && isTracked)
      return {
        purpose: 'If the old definition was wrong, and the store was right, forget the finding',
        command: `${commandOn('issue', named, root)} --delete`,
      }
    return other && (newer.length > 0 || isUntested(verification) || blockingForm(verification))
      ? fix(other)
      : { purpose: 'Then run', command: again }
  }
  const isOpen = (finding: Finding): boolean =>
    isSeen(finding) &&
    finding.signature !== named &&
    issueOf(finding) === undefined &&
    failureNamed(finding).system === labelOf(plan) &&
    setAside(finding, root) === undefined
  const open = other ?? (isFromFile ? undefined : readFindings(root).find(isOpen))
  if (open)
    return open === other
      ? fix(open)
      : {
          purpose: 'Test the next open finding, or fix it first',
          command: withOptions(commandOn('verify', open.signature, root)),
        }
  return { purpose: 'Look for further bugs', command: campaignCommand(reproducer, changes, root) }
}

/** With the options of the reproducer and of the fix, but without those that a campaign draws. */
function campaignCommand({ mode, plan }: Reproducer, changes: Options, root: string): string {
  const { bug, name, options } = withChanges(plan, changes).system
  const usual = campaignOptions(plan, mode, { system: name, bug: plan.system.bug })
  const isOwn = (option: string): boolean => option in changes || (option in usual && options[option] !== usual[option])
  return [
    `npx faultline ${mode === 'sim' ? 'simulate' : 'campaign'} --system ${quoted(name)}`,
    bug && `--bug ${quoted(bug)}`,
    setFlags(Object.fromEntries(Object.entries(options).filter(([option]) => isOwn(option)))),
    root !== defaultRoot && `--root ${quoted(root)}`,
  ]
    .filter(Boolean)
    .join(' ')
}
