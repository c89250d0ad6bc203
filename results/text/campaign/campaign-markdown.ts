/** Renders the summary of a campaign as `summary.md`. */

import { basename, dirname, join } from 'node:path'
import { findingTitle, nextSteps } from '../../findings/advice.ts'
import { issuesFile } from '../../findings/issues-file.ts'
import { revisionsText } from '../../findings/revisions.ts'
import {
  backText,
  cluesOf,
  confirmationText,
  detailsOf,
  exampleText,
  type FindingRow,
  isOpen,
  kindsText,
  otherTexts,
  seenText,
  shownDir,
  statusText,
  symptomsText,
} from '../../findings/rows.ts'
import { asSentence, count, outcomeWord, plural } from '../../format/figures.ts'
import { visible } from '../../format/html.ts'
import { commandOn } from '../../format/shell.ts'
import { trailLines } from '../../headline/trail.ts'
import { outcomes } from '../../store/outcome.ts'
import { campaignIndex, files } from '../../store/run.ts'
import { defaultRoot } from '../../store/store.ts'
import { escapeAroundCode, escapeMarkdown, linkTarget, table } from '../formats/markdown.ts'
import { blindSpotLines } from './blind-spots.ts'
import { caveatsOf } from './caveats.ts'
import { missingText, scenarioHeads, scenarioRows, tableHeads, tableRows } from './coverage-table.ts'
import { type FunctionSummary, functionsHeading, neverRanTexts } from './functions.ts'
import { type HintRow, hintsHeading, hintText } from './hints.ts'
import { notableRunsMarkdown, setupErrorsMarkdown } from './notable-runs.ts'
import {
  type CampaignSummary,
  isStillOpen,
  noFailoverText,
  notSimulatedText,
  onlySimulatedText,
  originText,
  setupWarningLines,
  tallyOf,
} from './of-campaign.ts'
import { gapsAtMost, overviewOf } from './overview.ts'

/** `root` holds the directories of the runs, as commands take it. With `artifacts`, links lead to this page. */
export function campaignMarkdown(summary: CampaignSummary, root = defaultRoot, artifacts?: string): string {
  const { name, passed, findings = [], runs, planned, finished, onlyCounted = 0, canary } = summary
  const tested = tableRows(summary).map((row) => row.map(escapeAroundCode))
  const caveats = caveatsOf(summary)
  const titles = caveats.map(({ title }) => `${title}; `).join('')
  const missing = missingText(summary)
  const rows = [...Map.groupBy(runs, ({ group }) => group)].map(([group, members]) => [
    escapeMarkdown(group),
    String(members.length),
    `${(members.reduce((sum, { seconds }) => sum + seconds, 0) / members.length).toFixed(1)} s`,
    tallyText(tallyOf(members)),
  ])
  return `${[
    `# ${passed ? '✓' : '✕'} ${escapeMarkdown(name)}: ${titles}${count(finished)} of ${plural(planned, 'run')}, ${finished === 0 ? 'no run finished' : tallyText(tallyOf(runs, onlyCounted))}`,
    ...caveats.flatMap(({ text }) => ['', escapeMarkdown(text)]),
    ...(summary.startedAt === undefined
      ? []
      : ['', escapeMarkdown(originText(summary)), '', pageLink(name, artifacts)]),
    ...(planned === finished ? [] : ['', `${plural(planned - finished, 'planned run')} without a result.`]),
    ...(missing === undefined ? [] : ['', `✕ ${escapeMarkdown(missing)}`]),
    ...setupWarningLines(summary).flatMap((line) => ['', escapeAroundCode(line)]),
    ...(summary.lacksFailover ? ['', escapeAroundCode(noFailoverText)] : []),
    ...(canary === undefined ? [] : ['', `${canary.isCaught ? '✓' : '✕'} canary: ${escapeMarkdown(canary.text)}`]),
    ...(summary.mistake === undefined ? [] : ['', `✕ ${escapeMarkdown(summary.mistake)}`]),
    ...setupErrorsMarkdown(summary),
    ...(summary.notSimulated === undefined || summary.hasDroppedSimulation
      ? []
      : ['', escapeMarkdown(notSimulatedText(summary.notSimulated))]),
    ...(summary.onlySimulated === undefined ? [] : ['', escapeMarkdown(onlySimulatedText(summary.onlySimulated))]),
    ...overviewMarkdown(summary),
    ...(findings.length === 0
      ? []
      : [
          '',
          ...table(
            ['status', 'finding', 'seen in', 'reproducer'],
            findings.map((row) => findingCells(row, artifacts)),
          ),
          ...(kindsText(findings) === '' ? [] : ['', `${kindsText(findings)}.`]),
        ]),
    ...findings
      .filter(isOpen)
      .flatMap((row) => [
        '',
        `**${escapeMarkdown(findingTitle(row))}.** ${escapeMarkdown(detailsOf(row).replaceAll('\n', ' '))}`,
        ...trailMarkdown(row, root),
        ...(row.symptoms === undefined ? [] : ['', `Symptoms: ${escapeMarkdown(symptomsText(row))}.`]),
        ...otherTexts(row).flatMap((text) => ['', `Also ${escapeMarkdown(text)}.`]),
        ...(row.status === 'back' ? ['', asSentence(backText(row))] : []),
        ...(row.firstRevision ? ['', escapeMarkdown(asSentence(revisionsText(row)))] : []),
      ]),
    ...findings.filter((row) => isStillOpen(row, summary)).flatMap((row) => closingMarkdown(row, root)),
    ...nextCommands(findings, root, artifacts),
    ...(tested.length === 0 ? [] : ['', ...table(tableHeads, tested)]),
    ...scenariosMarkdown(summary),
    ...(summary.functions ? functionsMarkdown(summary.functions) : []),
    ...blindSpotLines(summary.blindSpots).flatMap((line) => ['', escapeAroundCode(line)]),
    ...(summary.hints
      ? [
          '',
          ...table(
            [hintsHeading, 'example'],
            summary.hints.map((row) => hintCells(row, artifacts)),
          ),
        ]
      : []),
    ...notableRunsMarkdown(summary),
    ...(rows.length === 0 ? [] : ['', ...table(['workload and faults', 'runs', 'mean time', 'outcomes'], rows)]),
    ...(onlyCounted === 0 ? [] : ['', `Not in this table: ${plural(onlyCounted, 'more passed run')}.`]),
  ].join('\n')}\n`
}

/** An indented block keeps the columns, and no quoted text can end it. */
function trailMarkdown(row: FindingRow, root: string): string[] {
  const dir = shownDir(row)
  const clues = dir === undefined ? undefined : cluesOf({ ...row, newestDir: join(root, basename(dir)) })
  const lines = trailLines(clues?.trail ?? []).map((line) => `    ${visible(line)}`)
  return lines.length === 0 ? [] : ['', ...lines]
}

function overviewMarkdown(summary: CampaignSummary): string[] {
  const { amounts, comparison, faultsText, gaps, hasSurvived, subject } = overviewOf(summary)
  if (summary.coverage === undefined) return []
  const items = gaps.slice(0, gapsAtMost).map(({ text, fix }) => `  - ${escapeAroundCode(`${text} ${fix}`)}`)
  return [
    '',
    `- **Tested:** ${escapeMarkdown(`${subject && `${subject}: `}${amounts.join(', and ')}`)}.`,
    `- **${hasSurvived ? 'Survived' : 'Injected'}:** ${escapeMarkdown(faultsText)}.`,
    ...(items.length === 0 ? [] : ['- **Not covered:**', ...items]),
    ...(comparison === '' ? [] : [`- **Earlier:** ${escapeMarkdown(comparison)}`]),
  ]
}

function scenariosMarkdown(summary: CampaignSummary): string[] {
  const rows = scenarioRows(summary).map((row) => row.map(escapeAroundCode))
  if (rows.length === 0) return []
  return ['', '<details><summary>Scenarios</summary>', '', ...table(scenarioHeads, rows), '', '</details>']
}

function functionsMarkdown(functions: FunctionSummary): string[] {
  const items = neverRanTexts(functions, 20).map((text) => `- ${escapeMarkdown(text)}`)
  return ['', `${functionsHeading(functions)}${items.length > 0 ? ':\n' : '.'}`, ...items]
}

function pageLink(name: string, artifacts?: string): string {
  if (artifacts === undefined) return `[Open the page of this campaign](${campaignIndex})`
  return `Download [the artifact](${artifacts}), and open \`campaigns/${name}/${campaignIndex}\`.`
}

/** What to type next for each finding that someone has to look at. All paths are relative to where the campaign was run. */
function nextCommands(findings: readonly FindingRow[], root: string, artifacts?: string): string[] {
  const commands = findings.filter(isOpen).flatMap((row) => {
    const { signature, repeat, dir } = row
    if (dir === undefined) return []
    const report = `# ${signature}: the report is ${join(root, basename(row.newestDir ?? dir), files.page)}`
    const steps = nextSteps(row, root).map(({ command }) => command)
    return ['', report, ...(repeat === undefined ? [] : [repeat]), ...steps, commandOn('issue', signature, root)]
  })
  if (commands.length === 0) return []
  const unpacked =
    artifacts === undefined
      ? ''
      : ` On another machine, first unpack [the artifact](${artifacts}) in \`${dirname(root)}\`.`
  return [
    '',
    `These commands repeat a finding, test its fix, and print it as the text of an issue.${unpacked}`,
    '',
    '```sh',
    ...commands.slice(1).map(visible),
    '```',
    '',
    `If issue 123 explains a finding, add the line \`FINDING: 123\` to \`${issuesFile}\`. Campaigns then no longer fail because of it.`,
  ]
}

function closingMarkdown(row: FindingRow, root: string): string[] {
  const lines = nextSteps(row, root).flatMap(({ command, purpose }) => [`# ${purpose}`, visible(command)])
  return ['', `**${escapeMarkdown(findingTitle(row))}** is still open.`, '', '```sh', ...lines, '```']
}

function hintCells(row: HintRow, artifacts?: string): string[] {
  const { dir, id, repeat = id } = row
  const example = dir && `[${escapeMarkdown(basename(dir))}](${artifacts ?? linkTarget(`${dir}/${files.page}`)})`
  return [escapeMarkdown(hintText(row)), example ?? escapeMarkdown(repeat)]
}

function findingCells(row: FindingRow, artifacts?: string): string[] {
  const { signature, outcome, dir } = row
  const report = `${dir}/${files.page}`
  // An artifact with the runs and the campaigns begins at the directory that contains both.
  const place = artifacts === undefined ? '' : `: ${escapeMarkdown(report.replace(/^(\.\.\/)+/, ''))} in the artifact`
  const example =
    dir === undefined ? '' : `[${exampleText(row) || 'report'}](${artifacts ?? linkTarget(report)})${place}`
  return [
    escapeMarkdown(statusText(row)),
    `${isOpen(row) ? `${outcomes[outcome].sign} ` : ''}**${escapeMarkdown(findingTitle(row))}** (${escapeMarkdown(signature)})`,
    escapeMarkdown(seenText(row)),
    [example, ...(row.confirmation ? [escapeMarkdown(confirmationText(row.confirmation))] : [])].join('; '),
  ]
}

/** `39 passed, 1 illegal`. */
export function tallyText(tally: CampaignSummary['outcomes']): string {
  return Object.entries(tally)
    .map(([outcome, times]) => `${times} ${outcomeWord(outcome)}`)
    .join(', ')
}
