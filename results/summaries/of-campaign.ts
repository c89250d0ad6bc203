/** Writes the summaries of a campaign: `summary.json`, `junit.xml` and `summary.md`. */

import { lstatSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative, sep } from 'node:path'
import { findingTitle, nextSteps } from '../findings/advice.ts'
import { type CampaignRun, idOf } from '../findings/finding.ts'
import { issuesFile } from '../findings/issues-file.ts'
import { translatedCampaignRun, translatedFindingRow } from '../findings/older-releases.ts'
import { revisionsText } from '../findings/revisions.ts'
import {
  confirmationText,
  detailsOf,
  exampleText,
  type FindingRow,
  isOpen,
  kindsText,
  otherTexts,
  seenText,
  statusText,
  symptomsText,
  titleOf,
} from '../findings/rows.ts'
import { asSentence } from '../report/headline/headline.ts'
import { count, plural } from '../report/wording/figures.ts'
import { visible } from '../report/wording/html.ts'
import { commandOn } from '../report/wording/shell.ts'
import type { Coverage } from '../situations/coverage.ts'
import type { SituationRow } from '../situations/rows.ts'
import { missingText, tableHeads, tableRows } from '../situations/table.ts'
import { isFailure, type OutcomeName, outcomes } from '../store/outcome.ts'
import { campaignIndex, files, type Revision, revisionText } from '../store/run.ts'
import { defaultRoot } from '../store/store.ts'
import { type BlindSpotRow, blindSpotLines, blindSpotMarkdown } from './blind-spots.ts'
import { type FunctionSummary, functionsHeading, neverRanTexts } from './functions.ts'
import { type HintRow, hintsHeading, hintText } from './hints.ts'
import { type Case, junitXml, resultOf } from './junit.ts'
import { escapeAroundCode, escapeMarkdown, linkTarget, table } from './markdown.ts'
import { notableRunsMarkdown } from './notable-runs.ts'
import { summaryFiles, writeSummaries } from './of-run.ts'

/** Some runs with a known bug. If it is not caught, valid runs prove nothing. */
export interface Canary {
  readonly isCaught: boolean
  readonly text: string
}

/** When and how a campaign was run. Absent in summaries of older versions. */
export interface CampaignOrigin {
  /** ISO 8601. */
  readonly startedAt?: string
  /** Of the newest result. */
  readonly endedAt?: string
  /** The version of faultline, with its commit. */
  readonly version?: string
  readonly command?: string
  /** The revision of the tested store at the start. It is also `dirty` if the store changed during the campaign. */
  readonly revision?: Revision
}

export interface CampaignSummary extends CampaignOrigin {
  readonly 'faultline-campaign-summary': 1
  readonly name: string
  /** Real processes or simulation. Absent if there were both, and in summaries of older versions. */
  readonly mode?: 'real' | 'sim'
  /** True if at least one run finished and the exit code is 0. A simulated campaign may have a few `vacuous` runs. */
  readonly passed: boolean
  readonly exitCode: number
  readonly planned: number
  readonly finished: number
  /** The duration of all runs together, simulated or real. Absent in summaries of older versions. */
  readonly seconds?: number
  readonly outcomes: Readonly<Partial<Record<OutcomeName, number>>>
  /** The versions of a third-party system that the runs have tested. Machines of one campaign may have different ones. */
  readonly systemVersions?: readonly string[]
  readonly canary?: Canary
  /** Why a nightly campaign did not simulate its system, or stopped doing so. A clause. */
  readonly notSimulated?: string
  /** Why a nightly campaign ran no real processes. A clause. */
  readonly onlySimulated?: string
  /** Says that too many runs were vacuous, or that one part finished none. A clause. */
  readonly tooFewResults?: string
  /** Some runs took the leader away, and in none did other nodes take over. Absent otherwise. */
  readonly lacksFailover?: true
  /** Describes the response that the definition misreads, if that has ended the campaign. */
  readonly mistake?: string
  /** The most important first. Absent in summaries of older versions. */
  readonly findings?: readonly FindingRow[]
  /** What the runs have reached. Empty if no run has finished, and absent in summaries of older versions. */
  readonly situations?: readonly SituationRow[]
  /** The workloads, faults and scenarios. Absent if no run has finished, and in summaries of older versions. */
  readonly coverage?: Coverage
  /** Present if the user's programs were simulated. */
  readonly functions?: FunctionSummary
  /** What the audit of messages did not check. Absent if there is nothing to say. */
  readonly blindSpots?: readonly BlindSpotRow[]
  /** What the valid runs showed without failing. Absent if there is nothing to say. */
  readonly hints?: readonly HintRow[]
  readonly runs: readonly CampaignRun[]
  /** Number of further `valid` runs that are not listed in `runs`. */
  readonly onlyCounted?: number
  /** Number of further simulated runs, of any outcome, that `--limit` left no room for. `outcomes` counts them. */
  readonly unlisted?: number
  /** Ids of planned runs that never started, at most 1,000. */
  readonly notRun?: readonly string[]
}

/** What a summary does not compute itself. */
export type CampaignFacts = Omit<CampaignSummary, 'faultline-campaign-summary' | 'passed' | 'finished' | 'outcomes'>

/** Returns `undefined` if the campaign has just started, or its summary is damaged. */
export function readCampaign(dir: string): CampaignSummary | undefined {
  const file = join(dir, summaryFiles.json)
  if (lstatSync(file, { throwIfNoEntry: false })?.isFile() !== true) return undefined
  try {
    const summary: CampaignSummary = JSON.parse(readFileSync(file, 'utf8'))
    if (summary['faultline-campaign-summary'] !== 1) return undefined
    const { findings, runs, startedAt = '', endedAt = '' } = summary
    if (typeof startedAt !== 'string' || typeof endedAt !== 'string') return undefined
    return {
      ...summary,
      runs: runs.map(translatedCampaignRun),
      ...(findings && { findings: findings.map(translatedFindingRow) }),
    }
  } catch {
    return undefined
  }
}

/** `2026-01-31 14:25`, in UTC. */
export function timeText(time = ''): string {
  return time.slice(0, 16).replace('T', ' ')
}

/** `2026-01-31 14:25 to 2026-01-31 22:25 (UTC), by faultline 0.1.0, commit …: npx faultline nightly`. */
export function originText(origin: CampaignOrigin): string {
  const { startedAt, endedAt, version = 'an older version', command = '', revision } = origin
  if (startedAt === undefined) return ''
  const store = revision ? `, with the store at ${revisionText(revision)}` : ''
  return `${timeText(startedAt)} to ${timeText(endedAt)} (UTC)${store}, by faultline ${version}: ${command}`
}

export const noFailoverText =
  'No failover was ever seen: without its leader, the system acknowledged no write. If it should fail over, add `promises: { progress: clean-partitions }`.'

export function notSimulatedText(why: string): string {
  return `The campaign went on with real processes only. The system cannot be simulated: ${why}`
}

export function onlySimulatedText(why: string): string {
  return `No real runs, and no confirmation of findings: ${why}`
}

/** Writes the three files into `dir`, with the paths of runs relative to it. Throws a `StoreError` if that fails. */
export function writeCampaignSummaries(
  dir: string,
  facts: CampaignFacts,
  maxListed = Number.POSITIVE_INFINITY,
): CampaignSummary {
  const { findings = [] } = facts
  const summary = campaignSummary({
    ...facts,
    findings: findings.map((row) => relativeTo(dir, row)),
    ...(facts.hints && { hints: facts.hints.map((row) => relativeTo(dir, row)) }),
    runs: facts.runs.map((run) => relativeTo(dir, run)),
  })
  writeSummaries(dir, {
    json: withFewerRuns(summary, maxListed),
    junit: campaignJunit(summary),
    markdown: campaignMarkdown(summary, rootOf(findings), artifactsPage()),
  })
  return summary
}

/** Real and stored runs all stay. Of the others, failed ones come first. */
function withFewerRuns(summary: CampaignSummary, maxListed: number): CampaignSummary {
  const simulated = summary.runs.filter(({ mode, dir }) => mode === 'sim' && dir === undefined)
  const omitted = new Set(simulated.sort((a, b) => Number(!a.signature) - Number(!b.signature)).slice(maxListed))
  if (omitted.size === 0) return summary
  return { ...summary, runs: summary.runs.filter((run) => !omitted.has(run)), unlisted: omitted.size }
}

/** On GitHub, the page where the artifacts of this build are. Its summaries cannot link to files. */
function artifactsPage(): string | undefined {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository, GITHUB_RUN_ID: run } = process.env
  return run === undefined ? undefined : `${server}/${repository}/actions/runs/${run}#artifacts`
}

export function campaignSummary(facts: CampaignFacts): CampaignSummary {
  const { exitCode, runs, onlyCounted = 0 } = facts
  const finished = runs.length + onlyCounted
  const systemVersions = [...new Set(runs.flatMap(({ systemVersion }) => systemVersion ?? []))]
  // A run that failed for the lack of a failover is a finding.
  const isMissed = runs.some(({ hasFailedOver, outcome }) => hasFailedOver === false && !isFailure(outcome))
  const isPromised = runs.some(({ failures = [] }) => failures.some(({ symptoms }) => symptoms.includes('no progress')))
  const lacksFailover = isMissed && !isPromised && !runs.some(({ hasFailedOver }) => hasFailedOver)
  return {
    'faultline-campaign-summary': 1,
    ...facts,
    passed: exitCode === 0 && finished > 0,
    finished,
    outcomes: tallyOf(runs, onlyCounted),
    ...(systemVersions.length === 0 ? {} : { systemVersions }),
    ...(lacksFailover && { lacksFailover }),
  }
}

/**
 * One test case for each finding, which is skipped if a known issue explains it, and one for the other runs of each group. In a campaign that passed, vacuous runs do
 * not count, as they did not make the campaign fail.
 */
export function campaignJunit(summary: CampaignSummary): string {
  const { name, passed, findings = [], runs, planned, finished } = summary
  const found = findings.map((row) => ({
    name: row.signature,
    group: 'faultline.findings',
    outcome: isOpen(row) ? row.outcome : row.status === 'gone' ? ('valid' as const) : ('not-run' as const),
    title: row.hits > 0 ? findingTitle(row) : `seen in ${seenText(row)}`,
    details: [
      ...detailsOf(row).split('\n'),
      `${statusText(row)}: ${seenText(row)}`,
      ...(row.symptoms === undefined ? [] : [`symptoms: ${symptomsText(row)}`]),
      ...otherTexts(row).map((text) => `also: ${text}`),
      ...(row.confirmation === undefined ? [] : [confirmationText(row.confirmation)]),
      ...(row.repeat === undefined ? [] : [`repeat: ${row.repeat}`]),
      ...(row.dir === undefined ? [] : [`run: ${row.dir}`]),
    ],
  }))
  const others = [...groupsOf(runs.filter(({ signature }) => signature === undefined))].map(([group, members]) => {
    const bad = passed ? [] : members.filter(({ outcome }) => outcome !== 'valid')
    const [first] = bad
    return {
      name: group,
      group: 'faultline.runs',
      outcome: first?.outcome ?? 'valid',
      title: first === undefined ? '' : titleOf(first),
      details:
        first === undefined
          ? []
          : [
              detailsOf(first),
              `seen in ${bad.length} of ${plural(members.length, 'run')}, first in ${idOf(first)}`,
              ...(first.repeat === undefined ? [] : [`repeat: ${first.repeat}`]),
            ],
      seconds: members.reduce((sum, { seconds }) => sum + seconds, 0),
    }
  })
  const missing = {
    name: plural(planned - finished, 'planned run'),
    group: 'faultline.not-run',
    outcome: 'not-run' as const,
    title: 'the campaign ended before these runs started',
  }
  const hasFailure = [...found, ...others].some(({ outcome }) => ['failure', 'error'].includes(resultOf(outcome)))
  return junitXml(name, [
    { name: 'findings', cases: found },
    { name: 'runs without a finding', cases: planned === finished ? others : [...others, missing] },
    ...(passed || hasFailure ? [] : [{ name: 'campaign', cases: [failureOf(summary)] }]),
  ])
}

/** The test case of a campaign that has not passed although no run failed. Without it, the build would be green. */
function failureOf(summary: CampaignSummary): Case {
  const { name, canary, exitCode, finished } = summary
  const base = { name, group: 'faultline.campaign' }
  if (exitCode === outcomes.vacuous.exitCode)
    return {
      ...base,
      outcome: 'none',
      title: missingText(summary) ?? `the campaign is incomplete after ${plural(finished, 'run')}`,
    }
  const title = canary?.isCaught === false ? `canary: ${canary.text}` : 'an error ended the campaign; see its output'
  return { ...base, outcome: 'harness', title }
}

/** `root` holds the directories of the runs, as commands take it. With `artifacts`, links lead to this page. */
export function campaignMarkdown(summary: CampaignSummary, root = defaultRoot, artifacts?: string): string {
  const { name, passed, findings = [], runs, planned, finished, onlyCounted = 0, canary } = summary
  const tested = tableRows(summary).map((row) => row.map(escapeAroundCode))
  const missing = missingText(summary)
  const rows = [...groupsOf(runs)].map(([group, members]) => [
    escapeMarkdown(group),
    String(members.length),
    `${(members.reduce((sum, { seconds }) => sum + seconds, 0) / members.length).toFixed(1)} s`,
    tallyText(tallyOf(members)),
  ])
  return `${[
    `# ${passed ? '✓' : '✕'} ${escapeMarkdown(name)}: ${count(finished)} of ${plural(planned, 'run')}, ${finished === 0 ? 'no run finished' : tallyText(tallyOf(runs, onlyCounted))}`,
    ...(summary.startedAt === undefined
      ? []
      : ['', escapeMarkdown(originText(summary)), '', pageLink(name, artifacts)]),
    ...(planned === finished ? [] : ['', `${plural(planned - finished, 'planned run')} without a result.`]),
    ...(missing === undefined ? [] : ['', `✕ ${escapeMarkdown(missing)}`]),
    ...(summary.lacksFailover ? ['', escapeAroundCode(noFailoverText)] : []),
    ...(canary === undefined ? [] : ['', `${canary.isCaught ? '✓' : '✕'} canary: ${escapeMarkdown(canary.text)}`]),
    ...(summary.mistake === undefined ? [] : ['', `✕ ${escapeMarkdown(summary.mistake)}`]),
    ...(summary.notSimulated === undefined ? [] : ['', escapeMarkdown(notSimulatedText(summary.notSimulated))]),
    ...(summary.onlySimulated === undefined ? [] : ['', escapeMarkdown(onlySimulatedText(summary.onlySimulated))]),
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
        ...(row.symptoms === undefined ? [] : ['', `Symptoms: ${escapeMarkdown(symptomsText(row))}.`]),
        ...otherTexts(row).flatMap((text) => ['', `Also ${escapeMarkdown(text)}.`]),
        ...(row.firstRevision ? ['', escapeMarkdown(asSentence(revisionsText(row)))] : []),
      ]),
    ...nextCommands(findings, root, artifacts),
    ...(tested.length === 0 ? [] : ['', ...table(tableHeads, tested)]),
    ...(summary.functions ? functionsMarkdown(summary.functions) : []),
    ...blindSpotLines(summary.blindSpots).flatMap((line) => ['', blindSpotMarkdown(line)]),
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
    ...(onlyCounted === 0 ? [] : ['', `Not in this table: ${plural(onlyCounted, 'more valid run')}.`]),
  ].join('\n')}\n`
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
    const report = `# ${signature}: the report is ${join(root, basename(dir), files.page)}`
    const steps = nextSteps(row, root).map(({ command }) => command)
    return ['', report, ...(repeat === undefined ? [] : [repeat]), ...steps, issueCommand(signature, root)]
  })
  if (commands.length === 0) return []
  const unpacked =
    artifacts === undefined
      ? ''
      : ` On another machine, first unpack [the artifact](${artifacts}) in \`${dirname(root)}\`.`
  return [
    '',
    `These commands repeat a finding, verify its fix, and print it as the text of an issue.${unpacked}`,
    '',
    '```sh',
    ...commands.slice(1).map(visible),
    '```',
    '',
    `If issue 123 explains a finding, add the line \`FINDING: 123\` to \`${issuesFile}\`. Campaigns then no longer fail because of it.`,
  ]
}

/** Prints a finding of this directory of runs as the text of an issue. */
export function issueCommand(signature: string, root: string): string {
  return commandOn('issue', signature, root)
}

function rootOf(findings: readonly FindingRow[]): string | undefined {
  const dir = findings.find((row) => row.dir !== undefined)?.dir
  return dir === undefined ? undefined : dirname(dir)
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

function tallyText(tally: CampaignSummary['outcomes']): string {
  return Object.entries(tally)
    .map(([outcome, times]) => `${times} ${outcome}`)
    .join(', ')
}

/** Number of runs for each outcome, always in the order of the table of outcomes. */
function tallyOf(runs: readonly CampaignRun[], moreValid = 0): Partial<Record<OutcomeName, number>> {
  const counts = Object.keys(outcomes).map((name): [string, number] => {
    const listed = runs.filter(({ outcome }) => outcome === name).length
    return [name, name === 'valid' ? listed + moreValid : listed]
  })
  return Object.fromEntries(counts.filter(([, times]) => times !== 0))
}

function groupsOf(runs: readonly CampaignRun[]): Map<string, CampaignRun[]> {
  return Map.groupBy(runs, ({ group }) => group)
}

/** Makes the path relative to `dir`, with slashes on every operating system, as links use it. */
function relativeTo<Row extends { readonly dir?: string }>(dir: string, row: Row): Row {
  return row.dir === undefined ? row : { ...row, dir: relative(dir, row.dir).split(sep).join('/') }
}
