/** Derives the result of `faultline test` from its campaign, and prints the end of its screen. */

import { join } from 'node:path'
import { stripVTControlCharacters, styleText } from 'node:util'
import { hasTooFewResults, inState } from '../../../results/analysis/coverage/suite-rows.ts'
import { findingTitle, type NextStep } from '../../../results/findings/advice.ts'
import type { FindingName } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { cluesOf, detailsOf, type FindingRow, headlineOfRow, shownDir } from '../../../results/findings/rows.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { commandOn } from '../../../results/format/shell.ts'
import { aimOf } from '../../../results/headline/exposing-test.ts'
import { placesOf } from '../../../results/headline/places.ts'
import { trailLines } from '../../../results/headline/trail.ts'
import { siteFiles } from '../../../results/html/campaign/files.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { narrowingFlagsIn } from '../../../results/text/campaign/earlier.ts'
import { blindSpotGaps, gapsBesideScreen, uncheckedRulesOf } from '../../../results/text/campaign/gaps.ts'
import { overviewOf } from '../../../results/text/campaign/overview.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import type { Standing } from '../../campaign/reruns/standings.ts'
import type { Covered, TestFailure, TestResult } from '../../campaign/test-result.ts'
import { typedCommand } from '../../run/environment.ts'
import { wrapped } from '../../terminal/display.ts'
import { isInterrupted } from '../../terminal/interrupt.ts'
import { closingText, openFindingsIn, stepLines, type View } from '../run/screen/closing.ts'
import { failureView, passLines, standingLine, type Tested, unreachedLines } from './screen.ts'
import type { Setup } from './setup.ts'

interface Asked {
  readonly system: string
  readonly root: string
  readonly firstSeed: string
  readonly set: Readonly<Record<string, unknown>>
  readonly bug?: string
  /** The arguments of the command, apart from its definition and those that only choose its output. */
  readonly typed: readonly string[]
  /** `--watch` runs the command again, so the user need not. */
  readonly isWatched: boolean
}

interface Verdict extends Pick<TestResult, 'next' | 'outcome' | 'reason'> {
  /** Absent if the screen has the reason already. */
  readonly conclusion?: string
}

const exitCodes = { passed: 0, failed: 1, undecided: 2, harness: 3 } satisfies Record<TestResult['outcome'], number>
const nothingTested = { otherFindings: [], earlier: [], tests: [] }
/** The start of the suite, the announcement of a failure, its run, and an empty line. */
const linesAbove = 4
const interrupted = 'The test was interrupted.'

export function brokenResult(asked: Asked, setup: Setup): TestResult {
  const { doubted } = setup
  const next = doubted ? stepsAfterDoubt(asked, doubted) : again(asked, 'Fix that, and run')
  const what = doubted ? 'Either the definition or the store is wrong' : 'The store could not be tested'
  const text = [`${what}, so this is no finding.`, ...stepLines(next)].join('\n')
  console.log(`\n${text}`)
  return { ...factsOf(asked, setup, { outcome: 'harness', reason: failedChecks(setup), next }), ...nothingTested, text }
}

/** The result of a command that was interrupted before its first run. */
export function interruptedResult(asked: Asked): TestResult {
  const verdict = interruptedVerdict(asked)
  const text = [interrupted, ...stepLines(verdict.next)].join('\n')
  console.log(`\n${text}`)
  return { ...factsOf(asked, {}, verdict), ...nothingTested, text }
}

export async function resultOf(asked: Asked, setup: Setup, result: Tested): Promise<TestResult> {
  const { earlier, closing } = result
  // The lines of the earlier findings say more than these caveats.
  const { stillOpen: _open, setAside: _aside, ...summary } = closing.summary
  const [first, ...others] = openFindingsIn(summary).filter(({ outcome }) => outcomes[outcome].exitCode === 1)
  const verdict = verdictOf(asked, setup, { ...result, first })
  const covered = verdict.outcome === 'passed' ? coveredIn(result, setup) : undefined
  const { tests = [] } = summary
  const narrowedBy = narrowingFlagsIn(asked.typed)
  const linesAround = linesAbove + earlier.length + 2 * verdict.next.length
  const linesOf = (options: Pick<View, 'showsCode'>): string[] => [
    ...earlier.map(standingLine),
    closingText({ ...closing, summary }, { ...failureView, linesAround, ...options }),
    ...(hasTooFewResults(tests) && !first ? unreachedLines(tests) : []),
    ...(verdict.conclusion ? [styleText('yellow', wrapped(verdict.conclusion))] : []),
  ]
  const screen = (options: Pick<View, 'showsCode'>): string =>
    ['', ...(covered ? passLines(result, { covered, narrowedBy }) : linesOf(options)), ...stepLines(verdict.next)].join(
      '\n',
    )
  console.log(screen({}))
  return {
    ...factsOf(asked, setup, verdict),
    ...(first && { failure: failureOf(first) }),
    otherFindings: others.map(({ signature }) => signature),
    earlier,
    tests,
    firstSeed: asked.firstSeed,
    ...(narrowedBy.length > 0 && { narrowedBy }),
    ...(covered && { covered }),
    page: join(closing.dir, siteFiles.index),
    text: stripVTControlCharacters(screen({ showsCode: false })).trim(),
  }
}

function factsOf(
  { system }: Asked,
  { checks, mode, notSimulated }: Partial<Setup>,
  { conclusion, next, outcome, reason = conclusion }: Verdict,
) {
  const exitCode = exitCodes[outcome]
  const reasons = { ...(mode && { mode }), ...(notSimulated && { notSimulated }), ...(checks && { checks }) }
  return { 'faultline-test': 1, outcome, exitCode, ...(reason && { reason }), system, ...reasons, next } as const
}

function verdictOf(
  asked: Asked,
  setup: Setup,
  { earlier, closing, first }: Tested & { first: FindingRow | undefined },
): Verdict {
  const { exitCode, incomplete, mistake, runs, tests = [], tooFewResults, unrepeatedFailure } = closing.summary
  if (first) return { outcome: 'failed', next: stepsAfterFailure(asked, setup, first) }
  const broken = runs.find(({ outcome }) => outcome === 'harness')
  if (exitCode === outcomes.harness.exitCode || (mistake ?? broken) !== undefined) {
    const reason = mistake ?? unrepeatedFailure ?? broken?.cause
    return { outcome: 'harness', ...(reason && { reason }), next: again(asked, 'Fix that, and run') }
  }
  if (incomplete === 'interrupted') return interruptedVerdict(asked)
  if (isInterrupted()) return { ...interruptedVerdict(asked), conclusion: interrupted }
  if (exitCode !== 0 || inState(tests, 'not run').length > 0) {
    const reason = tooFewResults ?? 'The runs could not decide whether the store is correct.'
    return {
      outcome: 'undecided',
      reason,
      conclusion: `Undecided: ${reason}`,
      next: again(asked, 'Change the definition, and run'),
    }
  }
  if (setup.exitCode) {
    const [conclusion, reason] = ['No run failed, but the check above did.', failedChecks(setup)]
    return {
      outcome: setup.exitCode === exitCodes.failed ? 'failed' : 'harness',
      conclusion,
      reason,
      next: again(asked, 'Fix that, and run'),
    }
  }
  const open = earlier.find(({ status }) => !['passes', 'known issue', 'set aside'].includes(status))
  if (open === undefined) return { outcome: 'passed', next: stepsAfterPass(asked, earlier) }
  const forget = `${commandOn('issue', open.finding, asked.root)} --delete`
  return {
    outcome: 'undecided',
    conclusion: `No run failed, but ${open.finding} ${open.text}.`,
    next: [
      ...again(asked, 'Edit the store, and run'),
      { purpose: 'If the finding no longer applies, forget it', command: forget },
    ],
  }
}

function interruptedVerdict(asked: Asked): Verdict {
  return { outcome: 'undecided', reason: interrupted, next: again(asked, 'To finish the test, run') }
}

function failedChecks({ checks = [] }: Setup): string {
  return checks.flatMap(({ mark, text }) => (mark === 'failed' ? text : [])).join('\n')
}

/** On real processes, the rate cannot be measured after the edit. The search for a reproducer may have used up its time. */
function stepsAfterFailure(asked: Asked, { mode }: Setup, { keepsCode, rate, signature }: FindingRow): NextStep[] {
  const culprit =
    failureNamed({ signature }).cause === 'value-of-a-failed-write' ? 'the store or its surelyFailed' : 'the store'
  const edit = again(asked, `Edit ${culprit}, and run`)
  if (mode !== 'real' || keepsCode || rate?.tries || asked.isWatched) return edit
  const purpose = 'Before you edit, measure how often it fails. Your fix then needs fewer passes'
  return [{ purpose, command: commandWith(asked, ['verify', signature]) }, ...edit]
}

/** One command: the confirmation of the fixes, or else a longer search. */
function stepsAfterPass(asked: Asked, earlier: readonly Standing[]): NextStep[] {
  const { bug, root, system } = asked
  const command = (...words: readonly string[]): string => commandWith(asked, words)
  const fixes = earlier.flatMap(({ finding, status }) => (status === 'passes' ? finding : []))
  // Without a name, `verify` also takes the findings of other systems.
  const hasOthers = readFindings(root).some(
    (finding) => statusOf(finding) !== 'gone' && !fixes.some((signature) => haveSameSystem(finding, { signature })),
  )
  const [fix] = fixes
  if (fix === undefined)
    return [
      {
        purpose: 'Rarer bugs may remain. Search for longer, such as each night',
        command: command('nightly', '--system', system, ...(bug ? ['--bug', bug] : [])),
      },
    ]
  return [
    hasOthers
      ? { purpose: 'These runs may have missed a bug. Confirm the fix', command: command('verify', fix) }
      : { purpose: 'These runs may have missed a bug. Confirm the fixes', command: command('verify') },
  ]
}

/** A single run trusts the definition. */
function stepsAfterDoubt(asked: Asked, { nodes, workload }: NonNullable<Setup['doubted']>): NextStep[] {
  const flags = Object.entries({ system: asked.system, nodes, workload, faults: 'none' }).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, String(value)],
  )
  return [
    ...again(asked, 'Fix the one that is wrong, and run'),
    { purpose: 'If the definition is right, get a report of the bug', command: commandWith(asked, ['run', ...flags]) },
  ]
}

function commandWith({ root, set }: Asked, words: readonly string[]): string {
  return typedCommand([
    ...words,
    ...Object.entries(set).flatMap(([name, value]) => ['--set', `${name}=${value}`]),
    ...(root === defaultRoot ? [] : ['--root', root]),
  ])
}

function haveSameSystem(a: FindingName, b: FindingName): boolean {
  return failureNamed(a).system === failureNamed(b).system
}

function again({ isWatched, system, typed }: Asked, purpose: string): NextStep[] {
  return isWatched ? [] : [{ purpose, command: typedCommand(['test', system, ...typed]) }]
}

function failureOf(row: FindingRow): TestFailure {
  const { advice, clues, faults, test, trail } = headlineOfRow(row)
  const dir = shownDir(row)
  return {
    finding: row.signature,
    ...(row.failureId && { id: row.failureId }),
    status: row.status,
    outcome: row.outcome,
    title: findingTitle(row),
    ...(test && { test: { kind: test.kind, name: test.name, aim: aimOf(test) } }),
    faults,
    details: detailsOf(row),
    clues: clues.map(({ text }) => text),
    advice,
    trail: trailLines(trail),
    sources: placesOf(cluesOf(row)).flatMap(({ role, stack, text }) => (stack ? { role, text, stack } : [])),
    ...(dir && { dir }),
  }
}

function coveredIn({ closing: { summary } }: Tested, { payloads }: Setup): Covered {
  const reruns = summary.runs.filter(({ isRerun }) => isRerun).length
  const { faults } = overviewOf(summary)
  const uncheckedRules = uncheckedRulesOf(summary)
  const gap = summary.acceptedPayloads === undefined ? payloadGap(payloads) : undefined
  return {
    reruns,
    runs: summary.finished - reruns,
    operations: summary.coverage?.operations ?? 0,
    faults: Object.fromEntries(faults.map(({ times, title }) => [title, times])),
    hints: (summary.hints ?? []).map(({ dir, name, text }) => ({ name, text, ...(dir && { dir }) })),
    ...(uncheckedRules && { uncheckedRules }),
    gaps: [...blindSpotGaps(summary.blindSpots), ...(gap ? [gap] : []), ...gapsBesideScreen(summary)],
  }
}
