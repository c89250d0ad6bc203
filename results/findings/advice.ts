/** The title of a finding, and the commands to run next. The terminal, the summaries and the pages share them. */

import { rules } from '../../cluster/messages/audit/rules/rules.ts'
import { shortenedAtWord } from '../format/figures.ts'
import { commandOn, quoted } from '../format/shell.ts'
import { nameOf } from '../headline/headline.ts'
import { outcomeTitles, ruleTitle } from '../headline/words.ts'
import { isMembershipRule, word } from '../store/failure.ts'
import { isDeathOutcome, outcomes } from '../store/outcome.ts'
import { defaultRoot } from '../store/run.ts'
import type { Example, Finding, FindingStatus, Sighting } from './finding.ts'
import type { TestedSystem } from './rows.ts'
import { failureNamed, originalSignatureOf } from './signatures.ts'
import { stallTitles } from './stalls.ts'

type Named = Pick<Finding, 'signature' | 'outcome'>

/** The causes that `origins.ts` names. */
const causeTitles = new Map([
  ['stale-read-from-deposed-leader', 'Stale read from a deposed leader'],
  ['stale-read-from-new-leader', 'Stale read from a new leader'],
  ['stale-read-from-follower', 'Stale read from a follower'],
  ['missing-write', 'Missing write'],
  ['missing-write-after-power-cut', 'Missing write after a power cut'],
  ...stallTitles,
])

const invariants = new Set(['state-machine-safety', ...Object.values(rules).map(({ invariant }) => invariant)])

/**
 * Names the cause, without the keys, nodes and counts of one run. The reproducer's `problemName` supplies the
 * capitals and the punctuation that the signature has lost.
 */
export function findingTitle({
  signature,
  outcome,
  title,
  problemName,
}: Named & Pick<Example, 'title' | 'problemName'>): string {
  const { cause } = failureNamed({ signature: originalSignatureOf(signature) })
  if (outcomes[outcome].exitCode !== 1) return title ?? outcomeTitles[outcome]
  if (cause === '') return outcomeTitles[outcome]
  if (outcome === 'invariant' || invariants.has(cause) || isMembershipRule(cause)) return ruleTitle(cause)
  const words = cause.replaceAll('-', ' ')
  if (isDeathOutcome(outcome) || outcome === 'data-race')
    return `${outcomeTitles[outcome]}: ${shortenedAtWord(problemName ?? words, 80)}`
  return causeTitles.get(cause) ?? nameOf(problemName && word(problemName) === cause ? problemName : words)
}

export interface NextStep {
  readonly command: string
  /** An imperative without a full stop. */
  readonly purpose: string
}

interface Advised extends Named, Pick<Example, 'repeat'>, Pick<Sighting, 'hasSameCode' | 'lacksRate'> {
  readonly status: FindingStatus
  /** The directory of the reproducer. */
  readonly dir?: string
  readonly system?: TestedSystem
}

/** The command line of `faultline test` for a system. */
export function testCommand({ bug, name, setOptions }: TestedSystem, root = defaultRoot): string {
  const words = [
    name,
    ...(bug === undefined ? [] : ['--bug', bug]),
    ...Object.entries(setOptions).flatMap(([option, value]) => ['--set', `${option}=${value}`]),
    ...(root === defaultRoot ? [] : ['--root', root]),
  ]
  return `npx faultline test ${words.map(quoted).join(' ')}`
}

/** The next step for a finding that fails. */
export function editStep(system: TestedSystem, root: string): NextStep {
  return { command: testCommand(system, root), purpose: 'Edit the store, and run' }
}

export const verifyPurpose = 'After your edit, confirm the fix'

/** The commands that lead to a confirmed fix, in order. There are none if the finding has no run to repeat. */
export function nextSteps(finding: Advised, root: string): NextStep[] {
  const { signature, outcome, status, dir, repeat, hasSameCode, lacksRate, system } = finding
  const on = (command: string): string => commandOn(command, signature, root)
  const loop = system ? [editStep(system, root), { command: on('verify'), purpose: verifyPurpose }] : undefined
  if (status === 'not seen' && outcomes[outcome].exitCode === 1)
    return loop && hasSameCode ? [...loop, ...(lacksRate ? [forgetStep(on)] : [])] : closingSteps(finding, on)
  if (dir === undefined) return repeat === undefined ? [] : [{ command: repeat, purpose: 'Repeat the failed run' }]
  if (status === 'gone') return [{ command: `${on('save')} regression.yaml`, purpose: 'Save a regression test' }]
  if (outcomes[outcome].exitCode !== 1) return [{ command: on('replay'), purpose: 'Repeat the failed run' }]
  return loop ?? [{ command: on('verify'), purpose: verifyPurpose }]
}

/** The steps for a finding that the last campaign did not see. */
function closingSteps({ dir, hasSameCode, lacksRate, repeat }: Advised, on: (command: string) => string): NextStep[] {
  if (dir === undefined)
    return [...(repeat ? [{ command: repeat, purpose: 'Repeat the failed run' }] : []), forgetStep(on)]
  const verify = { command: on('verify'), purpose: hasSameCode ? verifyPurpose : 'Find out whether the bug is fixed' }
  return hasSameCode || lacksRate ? [verify, forgetStep(on)] : [verify]
}

function forgetStep(on: (command: string) => string): NextStep {
  return {
    command: `${on('issue')} --delete`,
    purpose: 'If the bug does not occur again, close the finding without a confirmed fix',
  }
}
