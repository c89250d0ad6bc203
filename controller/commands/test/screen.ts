/** The lines of `faultline test` about its suite and its earlier findings. The page has all that they leave out. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { styleText } from 'node:util'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import {
  applicable,
  type FailpointCounts,
  failpointCounts,
  inState,
  modeTexts,
  type TestRow,
  testNames,
  testTitle,
  withoutStrikes,
} from '../../../results/analysis/coverage/suite-rows.ts'
import { type FindingRow, issueText, seenText, shownDir } from '../../../results/findings/rows.ts'
import { storedRun } from '../../../results/findings/shown-run.ts'
import { count, plural, shortened } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { whole } from '../../../results/format/lines.ts'
import { siteFiles } from '../../../results/html/campaign/files.ts'
import { anchorOf } from '../../../results/html/run/links.ts'
import { failureIn } from '../../../results/store/failure.ts'
import { files } from '../../../results/store/run.ts'
import { hintText } from '../../../results/text/campaign/hints.ts'
import { noFailoverText } from '../../../results/text/campaign/of-campaign.ts'
import type { Closing } from '../../campaign/campaign.ts'
import type { Standing } from '../../campaign/reruns/standings.ts'
import type { Covered } from '../../campaign/test-result.ts'
import { wrapped } from '../../terminal/display.ts'
import { historyOf, labelled, labelledLine, type View } from '../run/screen/closing.ts'

/** What the runs of the command have shown. */
export interface Tested {
  readonly closing: Closing
  /** The latest finding comes first. */
  readonly earlier: readonly Standing[]
  /** The number of tests that its runs have shown not to apply. */
  readonly droppedTests: number
}

interface Pass {
  readonly covered: Covered
  readonly narrowedBy: readonly string[]
}

/** With its first line, the verdict, the page and the next command, a pass then has 15 lines. */
const mostDetails = 8

/** Describes one failure, by the run that this command has made. */
export const failureView: View = { detailed: 1, factsOf }

export function startLine(tests: number, mode: Mode, firstSeed: string): string {
  return `Running ${plural(tests, 'test')} ${modeTexts[mode]}, with --first-seed ${firstSeed}.`
}

export function passLines({ closing, droppedTests, earlier }: Tested, { covered, narrowedBy }: Pass): string[] {
  const { dir, summary } = closing
  const { findings = [], hints = [], lacksFailover, runs } = summary
  const tests = withoutStrikes(summary.tests ?? [])
  const failpoints = failpointCounts(summary.tests ?? [])
  const searched = runs.filter((run) => run.repeat !== undefined).length
  const search = searched === 0 ? '' : ` ${plural(searched, 'random run')} found nothing either.`
  const longest = tests.find(({ operations }) => operations !== undefined)?.operations
  const inOne = longest === undefined ? '' : `, with ${count(longest)} in one run`
  const work = ` ${plural(covered.operations, 'operation')} succeeded${inOne}.`
  const dropped = droppedTests === 0 ? '' : ` ${plural(droppedTests, 'other test')} turned out not to apply.`
  const narrowed = narrowedBy.length === 0 ? '' : ` The suite was narrowed by ${narrowedBy.join(', ')}.`
  const reached = `${count(inState(tests, 'passed').length)} of ${plural(applicable(tests).length, 'test')}`
  const known = findings.filter((row) => row.hits > 0 && !earlier.some(({ finding }) => finding === row.signature))
  const { uncheckedRules = [] } = covered
  const groups = [
    [
      ...earlier.map(({ finding, text }) => `${finding} ${text}`),
      ...known.map((row) => `${row.signature}${issueText(row)} ${seenText(row)}`),
    ].map((text) => labelled('finding', text)),
    uncheckedRules.length === 0
      ? []
      : [labelled('not audited', `${plural(uncheckedRules.length, 'rule')} of Raft: ${uncheckedRules.join(', ')}`)],
    byReason(inState(tests, 'not reached')).map((text) => labelled('not reached', text)),
    failpoints.missed.map(({ name, why }) => labelled('not struck', `${name}: ${why}`)),
    byReason(inState(tests, 'does not apply').filter(({ isReplaced }) => !isReplaced)).map((text) =>
      labelled('left out', text),
    ),
    [...(lacksFailover ? [noFailoverText] : []), ...covered.gaps.map(({ text }) => text)].map((text) =>
      labelled('not covered', text),
    ),
    hints.map((hint) => labelled('hint', hintText(hint))),
  ]
  const shown = inTurns(groups, mostDetails)
  const omitted = groups.flat().length - shown.length
  return [
    styleText(
      'green',
      oneLine(
        `Passed: ${reached} reached their aims in ${plural(summary.finished - searched, 'run')}.${struckText(failpoints)}${work}${dropped}${search}${narrowed}`,
        2,
      ),
    ),
    ...shown.map((line) => oneLine(line, 1)),
    `${labelled('page', join(dir, siteFiles.index))}${omitted > 0 ? ` (${plural(omitted, 'more line')})` : ''}`,
  ]
}

function struckText({ met, strikes, struck }: FailpointCounts): string {
  return met === 0 ? '' : ` ${count(struck)} of ${plural(met, 'failpoint')} got ${plural(strikes, 'strike')}.`
}

/** The tests that keep a suite from passing, and the line of the definition that excludes them. */
export function unreachedLines(tests: readonly TestRow[]): string[] {
  const unreached = inState(withoutStrikes(tests), 'not reached')
  const names = unreached.flatMap((test) =>
    test.kind === 'scenario' ? testTitle(test) : ['finding', 'nodes'].includes(test.kind) ? [] : nameIn(test.name),
  )
  return [
    ...byReason(unreached).map((text) => wrapped(labelledLine('not reached', text))),
    ...(names.length === 0
      ? []
      : [
          'If these tests cannot apply to the store, add this line to its definition, or merge the line with an existing `vary`:',
          visible(
            `  vary: { exclude: { ${[...new Set(names)].map((name) => `${JSON.stringify(name).replace(/^"([\w-]+)"$/, '$1')}: not reached`).join(', ')} } }`,
          ),
        ]),
  ]
}

export function standingLine({ finding, status, text }: Standing): string {
  const colour = status === 'fails' ? 'red' : status === 'passes' ? 'green' : 'yellow'
  return styleText(colour, wrapped(labelledLine('finding', visible(`${finding} ${text}`))))
}

function factsOf(row: FindingRow): ReturnType<View['factsOf']> {
  const dir = shownDir(row)
  return { ...historyOf(row), report: dir && whole(reportOf(row, dir)) }
}

/** A report opens with the first failure of its run. Another failure needs an anchor, which only a URL can have. */
function reportOf({ failureId }: FindingRow, dir: string): string {
  const page = join(dir, files.page)
  const isFirst = failureId === undefined || failureId === failureIn(storedRun(dir)?.outcome)?.id
  return isFirst ? page : `${pathToFileURL(page)}#${anchorOf(failureId)}`
}

/** One text for each reason. The user's scenarios come first, and then the most frequent reasons. */
function byReason(tests: readonly TestRow[]): string[] {
  const isOwn = (group: readonly TestRow[]): number => Number(group.some(({ aim }) => aim !== undefined))
  return [...Map.groupBy(tests, ({ why }) => why)]
    .sort(([, a], [, b]) => isOwn(b) - isOwn(a) || b.length - a.length)
    .map(([why, group]) => (why === undefined ? testNames(group) : `${testNames(group)}: ${why}`))
}

/** Each group gets one line before any gets another. They stay in their order. */
function inTurns(groups: readonly (readonly string[])[], most: number): string[] {
  const placed = groups.flatMap((lines) => lines.map((line, turn) => ({ line, turn })))
  const kept = placed.toSorted((a, b) => a.turn - b.turn).slice(0, most)
  return placed.filter((each) => kept.includes(each)).map(({ line }) => line)
}

/** A pipe gets the whole text. */
function oneLine(text: string, rows: number): string {
  return shortened(visible(text.replaceAll('\n', ' ')), rows * (process.stdout.columns || Number.POSITIVE_INFINITY))
}
