/** The page of a campaign. Its result and the findings that fail it come first. The coverage and the details follow. */

import { scenarioSummary } from '../../../nemesis/scenarios/scenarios.ts'
import {
  hasTooFewResults,
  inState,
  modeTexts,
  stateCountsText,
  stateWord,
  type TestRow,
  testStates,
  testTitle,
} from '../../analysis/coverage/suite-rows.ts'
import { findingTitle } from '../../findings/advice.ts'
import type { CampaignRun } from '../../findings/finding.ts'
import { isOpen, statusWord } from '../../findings/rows.ts'
import { asSentence, count, outcomeWord, plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { outcomes } from '../../store/outcome.ts'
import { blindSpotLines } from '../../text/campaign/blind-spots.ts'
import { type Caveat, caveatsOf } from '../../text/campaign/caveats.ts'
import { missingText, scenarioHeads, scenarioRows, tableHeads, tableRows } from '../../text/campaign/coverage-table.ts'
import { commandName, narrowedText } from '../../text/campaign/earlier.ts'
import { functionsHeading, lcovFile, neverRanTexts } from '../../text/campaign/functions.ts'
import { hintText } from '../../text/campaign/hints.ts'
import { setupErrorRuns } from '../../text/campaign/notable-runs.ts'
import {
  type CampaignSummary,
  isStillOpen,
  noFailoverText,
  notSimulatedText,
  onlySimulatedText,
  setupWarningLines,
  timeText,
} from '../../text/campaign/of-campaign.ts'
import { type Overview, overviewOf } from '../../text/campaign/overview.ts'
import { briefCard, findingCard, reportOfFinding } from './finding-cards.ts'
import { runsTable } from './finding-page.ts'
import { commandsNote, definitions, type Links, linked, type Page, type Place, tableOf, withCode } from './frame.ts'
import { overviewPanels } from './overview.ts'
import { newFirst, runName, runsWithoutResult, type ShownFinding } from './shown.ts'

/** `unfinished`: the campaign was running when a static page was written, and may have been killed since. */
export type CampaignState = 'running' | 'unfinished' | 'interrupted' | 'ended'

interface ShownCampaign {
  readonly summary: CampaignSummary
  readonly findings: readonly ShownFinding[]
  readonly state: CampaignState
}

export function campaignPage(campaign: ShownCampaign, place: Place): Page {
  const { summary, findings, state } = campaign
  const { links } = place
  const open = findings.filter(({ row }) => isOpen(row))
  const unseen = findings.filter(({ row }) => isStillOpen(row, summary))
  const others = findings.filter(({ row }) => !isOpen(row) && !isStillOpen(row, summary))
  const overview = overviewOf(summary, { isOver: state === 'ended' })
  const headline = campaignHeadline(summary, state)
  const body = html`${head(campaign, { overview, headline, links })}
${open.map((finding) => findingCard(finding, place))}
${overviewPanels(summary, overview, links)}
${unseen.map((finding) => findingCard(finding, place))}
${suitePanels(summary, place)}
${others.length === 0 ? undefined : html`<h2 class="group">Findings that do not fail this campaign</h2>`}
${others.map((finding) => briefCard(finding, links))}
<h2 class="group">Details</h2>
${inconclusivePanel(summary, links)}
${summary.hasDroppedSimulation ? undefined : summary.notSimulated && folded('Not simulated', noticeOf(notSimulatedText(summary.notSimulated)), false)}
${hintsPanel(summary, links)}
${passedPanel(summary, links)}
${coveragePanel(summary)}
${scenariosPanel(summary)}
${functionsPanel(summary)}
${originPanel(summary)}
${open.length + unseen.length === 0 ? undefined : commandsNote(place.root)}`
  return { title: `${summary.name}: ${headline}`, body }
}

/** The top of the page: whether the campaign passed, and what it tested. */
function head(
  campaign: ShownCampaign,
  { overview, headline, links }: { overview: Overview; headline: string; links: Links },
): Html {
  const { summary, state } = campaign
  const { name, startedAt, finished, planned, outcomes: counts, hints = [] } = summary
  const { tone, text } = resultOf(summary, state)
  const figures = [
    ...Object.entries(counts).map(
      ([outcome, times]) =>
        html`<span><b>${count(times)}</b> ${outcomeWord(outcome)} run${times === 1 ? '' : 's'}</span>`,
    ),
    finished < planned ? html`<span><b>${count(planned - finished)}</b> planned, but not run</span>` : undefined,
    hints.length > 0 ? html`<a href="#hints">${plural(hints.length, 'hint')}</a>` : undefined,
    passedRunLinks(summary, links),
  ]
  return html`<section class="panel verdict tone-${tone}">
<p><span class="badge">${text}</span> <span class="class">${commandName(summary) ?? 'campaign'} ${name}${startedAt && html` · <time>${timeText(startedAt)} UTC</time>`}</span></p>
<h1>${headline}</h1>
<p id="tested"><b>Tested</b> ${overview.subject && `${overview.subject}: `}${overview.amounts.join(', and ')}.</p>
<p class="figures">${figures}</p>
${notices(campaign).map(noticeOf)}
</section>`
}

function passedRunLinks({ passedRuns = [] }: CampaignSummary, links: Links): Part {
  return passedRuns.map((run) => {
    const href = links.report(runName(run))
    return href && html`<a href="${href}">Open a passed ${run.mode === 'sim' ? 'simulated' : 'real'} run</a>`
  })
}

/** Only a campaign that has ended can have passed. */
export function resultOf(summary: CampaignSummary, state: CampaignState): { tone: string; text: string } {
  const { passed, exitCode, stillOpen } = summary
  if (state === 'running') return { tone: 'quiet', text: '▶ running' }
  if (exitCode === 1) return { tone: 'bad', text: '✕ failed' }
  if (state !== 'ended') return { tone: 'warn', text: `○ ${state}` }
  if (!passed) return { tone: 'warn', text: '○ not passed' }
  const narrowed = narrowedText(summary)
  return { tone: stillOpen || narrowed ? 'warn' : 'good', text: narrowed ? '✓ passed in part' : '✓ passed' }
}

/** The caveats, and then what the campaign has found. */
export function campaignHeadline(summary: CampaignSummary, state: CampaignState): string {
  const caveats = shownCaveats(summary).map(({ title }) => `${title.charAt(0).toUpperCase()}${title.slice(1)}.`)
  return [...caveats, foundText(summary, state)].join(' ')
}

function foundText(summary: CampaignSummary, state: CampaignState): string {
  const { findings = [], system } = summary
  const open = findings.filter(isOpen).sort(newFirst)
  const inSystem = system === undefined ? '' : ` in ${system}`
  if (open.length > 0) {
    const statuses = [...Map.groupBy(open, ({ status }) => statusWord(status))]
    const parts =
      statuses.length > 1 ? `: ${statuses.map(([status, { length }]) => `${count(length)} ${status}`).join(', ')}` : ''
    return `${plural(open.length, 'finding')}${inSystem} need${open.length === 1 ? 's' : ''} attention${parts}`
  }
  if (summary.finished === 0) return 'No run has finished'
  // The oldest summaries have no findings.
  if (summary.exitCode === 1) return 'Some runs have failed'
  const [broken] = setupErrorRuns(summary)
  if (broken?.title) return broken.title
  const clear = findings.length === 0 ? `No findings${inSystem}` : `No finding${inSystem} needs attention`
  const text = (summary.stillOpen ?? summary.setAside) ? `No new finding${inSystem}` : clear
  if (state !== 'ended') return `${text} so far`
  return summary.passed ? text : `${text}, but the campaign has tested too little`
}

/** The page has its own words for a campaign that runs or has crashed. */
function shownCaveats(summary: CampaignSummary): Caveat[] {
  return caveatsOf(summary).filter(({ kind }) => kind !== 'unfinished' && kind !== 'error')
}

function noticeOf(text: string): Html {
  return html`<p class="notice">${text.split('\n').map((line) => html`${withCode(line)}\n`)}</p>`
}

/** The reasons not to take the result at face value. */
function notices({ summary, state }: ShownCampaign): string[] {
  const { canary, endedAt, exitCode, mistake, onlySimulated } = summary
  return [
    state === 'unfinished' &&
      `The campaign is still running, or was killed. This page is from ${timeText(endedAt)} UTC.`,
    ...shownCaveats(summary).map(({ text }) => text),
    mistake,
    ...setupErrorRuns(summary).map(({ cause }) => cause),
    ...setupWarningLines(summary),
    summary.lacksFailover && noFailoverText,
    canary?.isCaught === false && `Canary: ${canary.text}.`,
    state === 'ended' && asSentence(missingText(summary) ?? ''),
    exitCode > outcomes.harness.exitCode && !mistake && 'An error ended the campaign. Its output has the details.',
    onlySimulated && onlySimulatedText(onlySimulated),
  ].flatMap((notice) => notice || [])
}

/** One table for each mode, with the tests that need attention first. */
function suitePanels(summary: CampaignSummary, place: Place): Part {
  return [...Map.groupBy(summary.tests ?? [], ({ mode }) => mode)].map(([mode, own]) => {
    const rows = testStates
      .flatMap((state) => inState(own, state))
      .map((test) => [
        html`<code>${testTitle(test)}</code>`,
        stateWord(test.state),
        failureOfTest(test, summary, place) ?? withCode(test.why ?? ''),
        test.kind === 'scenario' ? (test.aim ?? scenarioSummary(test.name)) : '',
      ])
    const table = html`<p class="note">${sharedRunsText}</p><div class="tested">${tableOf(['test', 'state', 'why', 'aim'], rows)}</div>`
    return folded(`The suite ${modeTexts[mode]}: ${stateCountsText(own)}`, table, hasTooFewResults(own))
  })
}

const sharedRunsText =
  'Several tests share a run. A test passes only by its own turn, so a fault of another test or of a random run does not count for it.'

/** The finding of a failed test, and its run. */
function failureOfTest(test: TestRow, { findings = [], runs }: CampaignSummary, place: Place): Part {
  const { links } = place
  const run = runs.find(({ id }) => id === test.run)
  if (run === undefined) return undefined
  const own = findings.find(({ signature }) => signature === run.signature)
  const report = own ? reportOfFinding(own, place, runName(run)) : links.report(runName(run))
  return [own && [linked(links.finding(own.signature), findingTitle(own)), ' in '], linked(report, run.id)]
}

function hintsPanel({ hints = [] }: CampaignSummary, links: Links): Part {
  if (hints.length === 0) return undefined
  const items = hints.map((row) => html`<li>${hintText(row)} (${linked(links.report(runName(row)), row.id)})</li>`)
  return folded(`${plural(hints.length, 'hint')} in passed runs`, html`<ul id="hints">${items}</ul>`, false)
}

function inconclusivePanel(summary: CampaignSummary, links: Links): Part {
  const runs = runsWithoutResult(summary)
  if (runs.length === 0) return undefined
  const explainsResult = !summary.passed && !summary.findings?.some(isOpen)
  return folded(`${plural(runs.length, 'run')} without a result`, runsTable(runs, links), explainsResult)
}

/** Each run has the command that repeats it, and a link if its report is stored. */
function passedPanel({ runs, passedRuns = [], outcomes: { valid = 0 } }: CampaignSummary, links: Links): Part {
  const stored = (run: CampaignRun): CampaignRun => ({ ...run, ...passedRuns.find(({ id }) => id === run.id) })
  const passed = runs.filter(({ outcome }) => outcome === 'valid').map(stored)
  return passed.length === 0 ? undefined : folded(plural(valid, 'passed run'), runsTable(passed, links), false)
}

function coveragePanel(summary: CampaignSummary): Part {
  const rows = tableRows(summary).map((row) => row.map(withCode))
  const blindSpots = blindSpotLines(summary.blindSpots).map((line) => html`<p class="notice">${withCode(line)}</p>`)
  if (rows.length + blindSpots.length === 0) return undefined
  return folded('What was tested', html`${blindSpots}<div class="tested">${tableOf(tableHeads, rows)}</div>`, false)
}

function scenariosPanel(summary: CampaignSummary): Part {
  const rows = scenarioRows(summary).map(([name, ...texts]) => [html`<code>${name}</code>`, ...texts.map(withCode)])
  return rows.length === 0
    ? undefined
    : folded('Scenarios', html`<div class="tested">${tableOf(scenarioHeads, rows)}</div>`, false)
}

function functionsPanel({ functions }: CampaignSummary): Part {
  if (functions === undefined) return undefined
  const items = neverRanTexts(functions).map((text) => html`<li><code>${text}</code></li>`)
  const note = `The campaign says nothing about code that never ran. Files that no node has loaded are not counted. ${lcovFile} has all functions.`
  return folded(
    functionsHeading(functions),
    html`<p class="note">${note}</p><ul class="functions">${items}</ul>`,
    false,
  )
}

function originPanel({
  command,
  startedAt,
  endedAt,
  canary,
  systemVersions,
  version,
  exitCode,
}: CampaignSummary): Html {
  const facts = definitions({
    command: command && html`<code>${command}</code>`,
    time: startedAt && `${timeText(startedAt)} to ${timeText(endedAt)} UTC`,
    'exit code': String(exitCode),
    canary: canary?.text,
    system: systemVersions?.join(', '),
    faultline: version,
  })
  return folded('How it was run', facts, false)
}

function folded(heading: string, content: Html, isUnfolded: boolean): Html {
  return html`<details class="panel"${isUnfolded ? html` open` : undefined}><summary>${heading}</summary>${content}</details>`
}
