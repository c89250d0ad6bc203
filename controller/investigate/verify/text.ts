/** Words the steps and the answer of `verify`, for the terminal and the library. */

import { failoverBoundMs } from '../../../nemesis/liveness/bound.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import { count, plural } from '../../../results/format/figures.ts'
import {
  indented,
  labelledRows,
  prose,
  type Row,
  type TextLine,
  textOfLines,
  whole,
} from '../../../results/format/lines.ts'
import { quoted } from '../../../results/format/shell.ts'
import { explanationOf, type Headline, headlineOf, linesBelowTitle } from '../../../results/headline/headline.ts'
import { trailLayout } from '../../../results/headline/trail.ts'
import { rateOf } from '../ledger/counts.ts'
import { isFailed, type Try } from '../ledger/try.ts'
import { isStall } from '../stalls.ts'
import { changedFields, hidingFields } from './changes.ts'
import type { Doubt, Step } from './next.ts'
import type { Assignments } from './options.ts'
import { isTryOf } from './planned-tries.ts'
import type { Reproducer } from './reproducer.ts'
import type { Made, Progress } from './verifier.ts'
import type { Verification } from './verify.ts'

export function stepText(step: Step, progress: Progress): string {
  const { isUnchanged, nearbyLeft, needed, otherPlansLeft, passes } = progress
  const unchanged = isUnchanged ? ' The code and the options are the same as in the failure.' : ''
  const texts: Record<Step, string> = {
    'stored plan': `Repeating the stored plan.${unchanged}`,
    'current rate': 'It still fails. Measuring how often, for your next fix.',
    'old rate': 'Measuring how often the unfixed code fails.',
    'new seeds': `Repeating the reproducer, which needs ${plural(needed - passes, 'more pass', 'more passes')}.`,
    'other plans': `The reproducer passes. Repeating the plans of ${plural(otherPlansLeft, 'other failed run')}.`,
    'nearby plans': `Trying ${plural(nearbyLeft, 'nearby plan')}, with other faults, lengths and targets.`,
  }
  return texts[step]
}

/** `passed   12.3 s  3 of 5 passes`. */
export function tryText({ finished, reason, result, step }: Made, progress: Progress): string {
  const detail = result === 'passed' ? (step === 'old rate' ? '' : progressText(progress)) : reason
  const seconds = finished.run.seconds.toFixed(1).padStart(5)
  return `${result.padEnd(7)} ${seconds} s  ${detail ?? headlineOf(finished.outcome).title}`.trimEnd()
}

export function progressText(progress: Progress): string {
  const { currentRate, hasFailed, nearbyLeft, needed, otherPlansLeft, passes, rate } = progress
  if (hasFailed && currentRate?.tries) return `the current code failed in ${rateText(currentRate)}`
  if (hasFailed || (passes === 0 && rate.tries > 0)) return `the unfixed code failed in ${rateText(rate)}`
  const others = otherPlansLeft + nearbyLeft
  const left = passes >= needed && others > 0 ? `, ${plural(others, 'other plan')} left` : ''
  return `${count(Math.min(passes, needed))} of ${plural(needed, 'pass', 'passes')}${left}`
}

/** `--set a=1 --set b=2`. */
export function setFlags(options: Assignments): string {
  return Object.entries(options)
    .map(([name, value]) => `--set ${quoted(`${name}=${value}`)}`)
    .join(' ')
}

export function verificationText(reproducer: Reproducer, verification: Verification): string {
  return textOfLines(verificationLines(reproducer, verification))
}

/** The first line begins with the answer. The next ones say what to do, or what a `fixed` rests on. */
export function verificationLines(reproducer: Reproducer, verification: Verification): TextLine[] {
  const { answer, changes, codeFingerprint, failure, hasMoved, made, needed, others, passes, rate } = verification
  const { finding, isFromFile } = reproducer
  const fields = changedFields(reproducer)
  const uncounted = made.filter((each) => each.result === 'neither' && ![...others.values()].includes(each))
  const drawn = made.filter(({ isExact, result }) => !isExact && result !== 'neither')
  const earlier = passes - drawn.filter(({ result }) => result === 'passed').length
  const inRow = `${count(passes)} in a row${earlier > 0 ? `, ${count(earlier)} of them from earlier commands` : ''}`
  const left = verification.otherPlansLeft + verification.nearbyLeft
  const rows: readonly Row[] = [
    failure
      ? ['now', !hasMoved && drawn.length > 0 && `fails in ${rateText(rateOf(drawn, isFailed))}`]
      : ['before', rate.tries > 0 ? `failed in ${rateText(rate)}` : 'failed at an unknown rate'],
    ['passes', !failure && others.size === 0 && `${inRow}; ${count(needed)} are needed`],
    ['left', answer === 'undecided' && passes >= needed && left > 0 && plural(left, 'other plan')],
    ...[...Map.groupBy(uncounted, ({ reason }) => reason)].map(
      ([reason, { length }]): Row => ['not counted', `${reason} (${count(length)})`],
    ),
    ['code', codeFingerprint === undefined && !isFromFile && 'unknown, so only the passes of this command count'],
    ['options', setFlags(changes), { isWhole: true }],
    ['changed', fields.length > 0 && `the definition, in ${fields.join(', ')}`],
    ['reproducer', hasMoved && 'passes, but another plan fails'],
    ['run', failure?.run.dir, { isWhole: true }],
    ...[...others].flatMap(([signature, { finished, reason }]): Row[] => {
      const found = finished.run.failures.find((each) => each.signature === signature)
      const { title, example, cause } = headlineOf(finished.outcome, found?.headline?.failureId)
      return [['other', `${signature}: ${found ? `${title}. ${example} ${cause}`.trim() : (reason ?? '')}`]]
    }),
  ]
  return [
    whole(`${answer}: ${finding.signature}`),
    ...adviceFor(reproducer, verification).map((text) => prose(`  ${text}`)),
    prose(''),
    ...labelledRows(rows, 15),
    ...(failure ? failureLines(headlineOf(failure.outcome, failureIdOf(finding, failure))) : []),
  ]
}

function failureLines(headline: Headline): TextLine[] {
  const lines = [prose(headline.title), ...linesBelowTitle(headline), ...trailLayout(headline.trail).map(indented)]
  return [prose(''), ...lines.map(indented)]
}

function adviceFor(reproducer: Reproducer, verification: Verification): string[] {
  if (verification.answer === 'undecided') return doubtText(verification.doubt, reproducer, verification)
  const { answer, failure, isUnchanged, rate } = verification
  if (answer === 'fixed') {
    const unmeasured = 'The unfixed code is not known to fail that often, so a rarer bug may remain.'
    return [excludedText(verification.count), ...(rate.hits === 0 ? [unmeasured] : [])]
  }
  const { expectedCrashes } = failure?.outcome ?? {}
  return [
    'Fix the failure below.',
    ...(expectedCrashes ? [`expectedCrashes tolerates ${expectedCrashes.join(', ')}, which is no fix.`] : []),
    ...(isUnchanged ? ['The code and the options are the same as in an earlier failure.'] : []),
  ]
}

function doubtText(doubt: Doubt, reproducer: Reproducer, verification: Verification): string[] {
  const { made } = verification
  switch (doubt) {
    case 'other failure':
      return [
        'Fix the other failure below, or list it as a known issue with `npx faultline issue NAME --known ISSUE`.',
        'It may be the same bug in another form, or hide it. As a known issue, it leaves the passes so far valid.',
      ]
    case 'hiding edit':
      return [
        'Undo the edit of the definition until the fix is confirmed.',
        `The edit of ${hidingFields(reproducer).join(', ')} can hide this failure.`,
      ]
    case 'not counted': {
      // The files of these tries are removed, so only this text says what went wrong.
      const outcome = made.at(-1)?.finished.outcome
      const last = outcome && outcome.outcome !== 'valid' ? [`The last one: ${explanationOf(outcome)}`] : []
      const lead = outcome?.outcome === 'harness' ? 'Check your last edit, because the store no longer runs. ' : ''
      return [`${lead}The tries could not have shown the failure.`, ...last]
    }
    case 'same code':
      return [
        'The code and the options are the same as in the failure, so these tries have only missed the bug.',
        'If you have made a fix, check that the nodes run it.',
      ]
    case 'time':
      return timeText(reproducer, verification)
  }
}

function timeText({ finding, isFromFile, mode, plan }: Reproducer, verification: Verification): string[] {
  const { codeFingerprint, hasUnfinished, isInterrupted, made, oldRate, rate } = verification
  const addsUp = codeFingerprint !== undefined && !isFromFile && !hasUnfinished
  const seconds = (ms: number): string => `${count(Math.ceil(ms / 1000))} s`
  const stall = isStall(finding) ? ` A stall can take ${seconds(failoverBoundMs(plan.recoveryMs))} to show.` : ''
  const lines = [
    `${isInterrupted ? 'The command was interrupted.' : 'The time ran out.'} ${addsUp ? 'Run it again to continue the count.' : 'Allow more time with --for.'}`,
    made.length === 0 &&
      mode === 'real' &&
      `No try ended in time. A pass takes ${seconds(plan.durationMs)}, plus the start and the recovery of the nodes.`,
    hasUnfinished && `The last try may have been about to fail, so the count of passes begins again.${stall}`,
    rate.hits < 2 &&
      oldRate === undefined &&
      !isFromFile &&
      'A known failure rate needs fewer passes. To measure it, run this command once with the code that has the bug.',
  ]
  return lines.flatMap((line) => line || [])
}

/** What a `fixed` rests on: the tries that passed, their faults, and the rate that they exclude. */
function excludedText(tries: readonly Try[]): string {
  const passed = tries.filter(({ purpose, result }) => purpose === 'test' && result === 'passed')
  const own = passed.filter(({ isExact }) => !isExact).length
  const nearby = passed.filter((each) => isTryOf(each, 'nearby plan')).length
  const effects = passed.flatMap(({ effects = [] }) => effects)
  const faults = [...Map.groupBy(effects, (fault) => fault)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([fault, { length }]) => `${fault} in ${count(length)}`)
  const ofOwn = `above ${excludedRate(own)} in ${plural(own, 'try', 'tries')} of the reproducer`
  const ofNearby = nearby > 0 ? `, and above ${excludedRate(nearby)} in ${plural(nearby, 'nearby plan')}` : ''
  return `Excludes a failure rate ${ofOwn}${ofNearby}. ${faults.length > 0 ? `Faults: ${faults.join(', ')}.` : 'No fault took effect.'}`
}

/** With a higher rate, so many passes in a row have a chance below 5 %. */
function excludedRate(passes: number): string {
  return `${Math.ceil(100 * (1 - 0.05 ** (1 / passes)))} %`
}

function rateText({ hits, tries }: Progress['rate']): string {
  return `${count(hits)} of ${plural(tries, 'try', 'tries')}`
}
