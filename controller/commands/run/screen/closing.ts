/** The last lines that a campaign prints. Apart from one trail, they fit on one screen, and the page has everything that they leave out. */

import { join } from 'node:path'
import { styleText } from 'node:util'
import { findingTitle, type NextStep, nextSteps } from '../../../../results/findings/advice.ts'
import { idOf } from '../../../../results/findings/finding.ts'
import { relatedIssueText } from '../../../../results/findings/issues-file.ts'
import { revisionsText } from '../../../../results/findings/revisions.ts'
import {
  backText,
  cluesOf,
  confirmationText,
  detailsOf,
  exampleText,
  type FindingRow,
  headlineOfRow,
  isOpen,
  issueText,
  kindsText,
  otherTexts,
  seenText,
  shownDir,
  statusWord,
  symptomsText,
} from '../../../../results/findings/rows.ts'
import { count, plural, shortened } from '../../../../results/format/figures.ts'
import { visible } from '../../../../results/format/html.ts'
import { hanging, indented, prose, type TextLine, whole } from '../../../../results/format/lines.ts'
import { testLines } from '../../../../results/headline/exposing-test.ts'
import { trailLayout } from '../../../../results/headline/trail.ts'
import { siteFiles } from '../../../../results/html/campaign/files.ts'
import { briefBlindSpotLines } from '../../../../results/text/campaign/blind-spots.ts'
import { tallyText } from '../../../../results/text/campaign/campaign-markdown.ts'
import { caveatsOf } from '../../../../results/text/campaign/caveats.ts'
import { missingText } from '../../../../results/text/campaign/coverage-table.ts'
import { hintText, isAboutSetup } from '../../../../results/text/campaign/hints.ts'
import { hasSetupError, setupErrorRuns, unstoredText } from '../../../../results/text/campaign/notable-runs.ts'
import { type CampaignSummary, isStillOpen, noFailoverText } from '../../../../results/text/campaign/of-campaign.ts'
import { gapsAtMost, overviewOf } from '../../../../results/text/campaign/overview.ts'
import { summaryFiles } from '../../../../results/text/run/of-run.ts'
import type { Closing } from '../../../campaign/campaign.ts'
import { printedCode } from '../../../run/simulate/kept-code/excerpts.ts'
import { wrapped } from '../../../terminal/display.ts'

/** The parts of the screen that a command chooses. */
export interface View {
  /** The labelled lines below the description of a finding. */
  readonly factsOf: (row: FindingRow) => Readonly<Record<string, string | TextLine | undefined>>
  /** The number of findings that are described in full. Default: as many as fit. */
  readonly detailed?: number
  /** Says how to continue a campaign that has runs left. */
  readonly continuation?: string | undefined
  /** A paragraph below the counts. */
  readonly note?: string | undefined
  /** The commands at the end. Default: none. */
  readonly next?: readonly NextStep[]
  /** Whether the trail is followed by an excerpt of the user's code. Default: only in a terminal. */
  readonly showsCode?: boolean
  /** The number of lines that the caller adds to this screen. Default: 0. */
  readonly linesAround?: number
}

type Screen = Closing & View

interface Line {
  readonly text: string
  readonly colour?: 'red' | 'yellow' | 'dim'
}

const maxLines = 25
/** With the faults, the trail and the code of the first finding. */
const maxLinesOfFailure = 40
/** With the line that begins a campaign, a pass has twelve. */
const maxLinesOfPass = 11
const maxBlindSpots = 3
const maxClosed = 3
const maxOthers = 3
/** The width to which lists are shortened in a wide terminal. */
const maxColumns = 160
/** The longest description of a failure in a terminal. */
const detailsLength = 640
/** Enough for the reason why rules of the audit were off, and for the remedy. */
const blindSpotLength = 320

/**
 * Lines that the terminal wraps count as several. Commands, paths and the names of findings are never shortened. A pipe
 * or a file has infinitely many columns, and gets every line whole.
 */
export function closingText(
  closing: Closing,
  view = campaignView(closing),
  columns = process.stdout.columns || Number.POSITIVE_INFINITY,
): string {
  const { findings = [] } = closing.summary
  const layout = new Layout(columns, findings)
  const screen = { ...closing, ...view }
  const lines = findings.some(isOpen) ? linesWithFindings(screen, layout) : linesWithoutFindings(screen, layout)
  return lines.map(({ text, colour }) => styleText(colour ?? [], visible(text))).join('\n')
}

/** The view of `simulate`, `campaign` and `nightly`, which leads to the reproducers. */
export function campaignView({ dir, root, summary }: Closing): View {
  const [first] = openFindingsIn(summary)
  const stillOpen = summary.findings?.find((row) => isStillOpen(row, summary))
  const unstored = unstoredText(summary)
  return {
    factsOf: (row) => ({
      symptoms: otherTexts(row).length > 0 ? undefined : symptomsText(row),
      ...historyOf(row),
      newest: row.newestDir && whole(row.newestDir),
      reproducer: row.dir && whole(`${row.dir}: ${exampleText(row)}`),
      repeat: row.repeat && whole(row.repeat),
    }),
    note: unstored && `${unstored}; to get one, run its command from ${join(dir, summaryFiles.markdown)}`,
    next: first ? nextSteps(first, root).slice(0, 1) : stillOpen ? nextSteps(stillOpen, root) : [],
  }
}

/** The facts about a finding that come from other campaigns and from its issues. */
export function historyOf(row: FindingRow): Readonly<Record<string, string | undefined>> {
  return {
    issue: row.listedIssue ? undefined : relatedIssueText(row),
    back: backText(row),
    revision: revisionsText(row),
    simulated: row.confirmation && confirmationText(row.confirmation),
  }
}

/** The first gap matters more than a finding that needs no attention, and that matters more than the other gaps. */
function linesWithoutFindings(closing: Screen, layout: Layout): Line[] {
  const { summary, dir } = closing
  const { findings = [] } = summary
  // The overview has the rules that were off for whole runs.
  const endedRules = summary.blindSpots?.filter(({ why }) => why === undefined).slice(0, 1)
  const linesWith = (gaps: number, listed: number): Line[] => [
    ...resultLines(closing, layout),
    ...overviewLines(closing, layout, gaps),
    ...unauditedLines(closing, layout, endedRules),
    ...hintLines(summary, layout, false),
    ...findings.slice(0, listed).map((row) => layout.heading(row)),
    ...omittedLines(findings.slice(listed), summary),
    { text: labelled('page', join(dir, siteFiles.index)) },
    ...stepLines(closing.next).map((text) => ({ text })),
  ]
  const fits = (lines: readonly Line[]): boolean =>
    layout.heightOf(lines) <= (summary.passed && !summary.stillOpen ? maxLinesOfPass : maxLines)
  const first = Number(fits(linesWith(1, 0)))
  const listed = mostThatFit(Math.min(findings.length, maxClosed), (each) => fits(linesWith(first, each)))
  return linesWith(
    mostThatFit(gapsAtMost, (each) => fits(linesWith(each, listed))),
    listed,
  )
}

/** The first one is described in full. */
export function openFindingsIn({ findings = [] }: CampaignSummary): FindingRow[] {
  return findings.filter(isOpen).sort((a, b) => Number(a.status === 'known') - Number(b.status === 'known'))
}

function linesWithFindings(closing: Screen, layout: Layout): Line[] {
  const { summary } = closing
  const { findings = [] } = summary
  const open = openFindingsIn(summary)
  const [first] = open
  const closed = findings.filter((row) => !isOpen(row))
  const head = [
    ...resultLines(closing, layout),
    ...unauditedLines(closing, layout),
    ...hintLines(summary, layout, true),
  ]
  const foot = [
    { text: '' },
    { text: labelled('page', join(closing.dir, siteFiles.index)) },
    ...stepLines(closing.next).map((text) => ({ text })),
  ]
  const room = maxLines - layout.heightOf([...head, ...foot])
  const shown = [...open, ...closed.slice(0, maxClosed)]
  const bodyWith = (listed: number, detailed: number, evidence: readonly TextLine[] = []): Line[] => [
    { text: '' },
    ...(kindsText(findings) === '' ? [] : [{ text: layout.oneLine(kindsText(findings)) }]),
    ...shown
      .slice(0, listed)
      .flatMap((row, at) => [
        layout.heading(row),
        ...(at < detailed ? detailLines(row, layout, { ...closing, evidence: at === 0 ? evidence : [] }) : []),
      ]),
    ...omittedLines([...open, ...closed].slice(listed), summary),
  ]
  // Naming each finding matters more than describing one.
  const listed = mostThatFit(shown.length, (each) => layout.heightOf(bodyWith(each, 0)) <= room)
  const detailed =
    closing.detailed ?? mostThatFit(open.length, (each) => layout.heightOf(bodyWith(listed, each)) <= room)
  const used = [...head, ...bodyWith(listed, detailed), ...foot].length + (closing.linesAround ?? 0)
  const evidence = first ? evidenceLines(first, closing, maxLinesOfFailure - used) : []
  return [...head, ...bodyWith(listed, detailed, evidence), ...foot]
}

/**
 * The trail, the code, and the end of a crashed node's log, as far as they have room. The trail is never cut.
 */
function evidenceLines(row: FindingRow, { showsCode }: View, room: number): TextLine[] {
  const { faults, output, trail: views } = headlineOfRow(row)
  const trail = trailLayout(views)
  const clues = cluesOf(row)
  const left = Math.max(0, room - faults.length - trail.length)
  const code = printedCode(shownDir(row), clues, showsCode, left)
  const logRoom = left - code.length
  // A stack says more than the log that repeats it.
  const log = row.outcome === 'harness' || clues?.sources[0] || logRoom < 4 ? [] : output
  const head = Math.ceil(logRoom / 2)
  const shownLog = log.length <= logRoom ? log : [...log.slice(0, head), '…', ...log.slice(head + 1 - logRoom)]
  return [...trail, ...code.map(whole), ...shownLog.map(prose)]
}

function mostThatFit(total: number, fits: (count: number) => boolean): number {
  let most = Math.min(total, maxLines)
  while (most > 0 && !fits(most)) most--
  return most
}

class Layout {
  readonly isTerminal: boolean
  readonly #columns: number
  readonly #statusWidth: number

  constructor(columns: number, findings: readonly FindingRow[]) {
    this.isTerminal = Number.isFinite(columns)
    this.#columns = columns
    this.#statusWidth = Math.max('not seen'.length, ...findings.map(({ status }) => statusWord(status).length))
  }

  heightOf(lines: readonly Line[]): number {
    return lines.reduce((sum, { text }) => sum + Math.max(1, Math.ceil(visible(text).length / this.#columns)), 0)
  }

  oneLine(text: string, minLength = 0): string {
    return this.cut(text, Math.max(minLength, Math.min(this.#columns, maxColumns)))
  }

  /** Joins the lines, and shortens the result for a terminal. */
  cut(text: string, length: number): string {
    const line = visible(text.replaceAll('\n', ' '))
    return this.isTerminal ? shortened(line, length) : line
  }

  paragraph(text: TextLine | string): Line[] {
    return wrapped(text, this.#columns)
      .split('\n')
      .map((line) => ({ text: line }))
  }

  heading(row: FindingRow): Line {
    const name = `${statusWord(row.status).padEnd(this.#statusWidth)}  ${row.signature}`
    const text = this.oneLine(`${name}${issueText(row)}  ${seenText(row)}`, `${name} …`.length)
    return { text, colour: isOpen(row) ? 'red' : 'dim' }
  }
}

/** The counts of the outcomes, and each reason for the exit code that is no finding. */
function resultLines(closing: Screen, layout: Layout): Line[] {
  const { summary, dir, continuation, note, problems, diskWarning } = closing
  const { finished, outcomes, canary, notSimulated, onlySimulated, mistake, setupWarnings } = summary
  const runs = `${plural(finished, 'run')}: ${tallyText(outcomes) || (mistake ? 'none counted' : 'none finished')}`
  const missing = missingText(summary)
  const warnings = [
    mistake && 'Either the definition misreads a response or the store is wrong, as described above.',
    missing && `The campaign has not passed: ${missing}`,
    setupWarnings && `${plural(setupWarnings.length, 'warning')} about the setup, listed in ${summaryFiles.markdown}`,
    summary.lacksFailover && noFailoverText,
    canary?.isCaught === false && `canary: ${canary.text}`,
    notSimulated && !summary.hasDroppedSimulation && `The system cannot be simulated: ${notSimulated}`,
    onlySimulated && `No real runs: ${onlySimulated}`,
    diskWarning,
    problems.length > 0 && `${plural(problems.length, 'problem')} of the tester, as listed above`,
  ]
  return [
    // The terminal shows an error itself.
    ...caveatsOf(summary).flatMap(({ kind, text }): Line | [] =>
      kind === 'error' || (kind === 'dropped' && hasOnlySetupErrors(summary))
        ? []
        : { text: layout.oneLine(text, maxColumns), colour: 'yellow' },
    ),
    ...(continuation === undefined ? [] : [{ text: continuation }]),
    { text: `${runs}; summaries in ${dir}` },
    ...warnings.flatMap((text): Line | [] => (text ? { text: layout.oneLine(text), colour: 'yellow' } : [])),
    ...(summary.findings ?? []).flatMap((row): Line | [] =>
      row.listedIssue && row.relatedIssue ? { text: relatedIssueText(row), colour: 'yellow' } : [],
    ),
    ...setupErrorLines(summary),
    ...vacuousLines(summary, layout),
    ...(note ? layout.paragraph(note) : []),
  ]
}

function hasOnlySetupErrors({ finished, runs }: CampaignSummary): boolean {
  return finished > 0 && runs.filter(hasSetupError).length === finished
}

/** The error itself was printed with its run. */
function setupErrorLines(summary: CampaignSummary): Line[] {
  return setupErrorRuns(summary).flatMap(({ repeat, title }) => [
    { text: labelled('setup', `${title}, as described above. This is no finding.`), colour: 'yellow' },
    ...(repeat === undefined ? [] : [{ text: labelled('repeat', repeat) }]),
  ])
}

/** One example of the runs that have kept the campaign from passing. An open finding needs the room more. */
function vacuousLines({ findings = [], runs, tooFewResults }: CampaignSummary, layout: Layout): Line[] {
  const first = runs.find(({ outcome }) => outcome === 'vacuous')
  if (tooFewResults === undefined || first === undefined || findings.some(isOpen)) return []
  const { cause, repeat } = first
  return [
    { text: layout.oneLine(labelled('vacuous', `${idOf(first)}: ${cause}`), blindSpotLength) },
    ...(repeat === undefined ? [] : [{ text: labelled('repeat', repeat) }]),
  ]
}

/** The rules of the audit that were off might have named the cause of a finding. */
function unauditedLines({ summary }: Closing, layout: Layout, blindSpots = summary.blindSpots): Line[] {
  return briefBlindSpotLines(blindSpots)
    .slice(0, layout.isTerminal ? 1 : maxBlindSpots)
    .map((text, at) => ({
      text: layout.oneLine(labelled(at === 0 ? 'not audited' : '', text), blindSpotLength),
      colour: 'yellow',
    }))
}

/** The overview with so many gaps. */
function overviewLines({ summary }: Closing, layout: Layout, most: number): Line[] {
  const isOver = summary.incomplete === undefined
  const { amounts, comparison, faultsText, gaps, hasSurvived, subject } = overviewOf(summary, { isOver })
  if (summary.coverage === undefined || hasOnlySetupErrors(summary)) return []
  const row = (label: string, text: string, minLength = 0): Line[] =>
    text === '' ? [] : [{ text: layout.oneLine(labelled(label, text), minLength) }]
  const [shown, others] = [gaps.slice(0, most), gaps.slice(most, gapsAtMost)]
  const uncovered = [
    ...shown.flatMap(({ text, fix }, at) => [
      ...row(at === 0 ? 'not covered' : '', text),
      ...row('', `  ${fix}`, blindSpotLength),
    ]),
    // Without room for their remedies, the other gaps share a line.
    ...row(most === 0 ? 'not covered' : '', others.map(({ text }) => text).join(' ')),
  ]
  return [
    ...row('tested', `${subject && `${subject}: `}${amounts.join(', and ')}`, maxColumns),
    ...row(hasSurvived ? 'survived' : 'injected', faultsText),
    ...uncovered.map((line): Line => ({ ...line, colour: 'yellow' })),
    ...row('earlier', comparison),
  ]
}

/** The first hint, and the number of the others. Beside open findings, only a warning about the setup is worth its room. */
function hintLines({ hints = [] }: CampaignSummary, layout: Layout, hasOpen: boolean): Line[] {
  const [first] = hasOpen ? hints.filter(isAboutSetup) : hints
  if (first === undefined) return []
  const label = hints.length > 1 ? `${hints.length} hints` : 'hint'
  return [
    {
      text: layout.oneLine(labelled(label, hintText(first)), isAboutSetup(first) ? blindSpotLength : 0),
      colour: 'yellow',
    },
  ]
}

function firstOf(label: string, texts: readonly string[], most: number): TextLine[] {
  const more = texts.length > most ? [`and ${texts.length - most} more on the page`] : []
  return [...texts.slice(0, most), ...more].map((text, at) => labelledLine(at === 0 ? label : '', text))
}

function detailLines(
  row: FindingRow,
  layout: Layout,
  { evidence, factsOf }: View & { evidence: readonly TextLine[] },
): Line[] {
  const others = otherTexts(row)
  const { advice, cause, clues, example, faults, test } = headlineOfRow(row)
  return [
    ...[findingTitle(row), ...testLines(test), ...(evidence.length > 0 ? faults : [])].map(prose),
    // The output of a program is the whole error of a setup.
    ...(row.outcome === 'harness'
      ? [prose(layout.cut(detailsOf(row), detailsLength))]
      : [prose(layout.cut(`${example} ${cause}`.trim(), detailsLength)), ...clues]),
    ...(evidence.length > 0 ? advice.map(prose) : []),
    ...evidence.map(indented),
    ...firstOf('also', others, layout.isTerminal ? maxOthers : others.length),
    ...Object.entries(factsOf(row)).flatMap(([label, text]) => (text ? labelledLine(label, text) : [])),
  ].flatMap((line) => layout.paragraph(indented(line)))
}

function omittedLines(rows: readonly FindingRow[], summary: CampaignSummary): Line[] {
  const open = count(rows.filter((row) => isOpen(row) || isStillOpen(row, summary)).length)
  return rows.length === 0 ? [] : [{ text: `and ${plural(rows.length, 'more finding')} on the page (${open} open)` }]
}

export function stepLines(steps: readonly NextStep[] = []): string[] {
  return steps.flatMap(({ command, purpose }) => [`${purpose}:`, `  ${visible(command)}`])
}

export function labelled(label: string, text: string): string {
  return labelledLine(label, text).text
}

/** The same for a line that may be wrapped. A string is prose. */
export function labelledLine(label: string, content: TextLine | string): TextLine {
  const line = typeof content === 'string' ? prose(content) : content
  return { ...line, ...hanging(`${label.padEnd('reproducer '.length)} `, line.text) }
}
