/** The page of a campaign: its result, the findings that need attention, the other findings, and what it has tested. */
import { isOpen, statusWord } from '../findings/rows.ts'
import { asSentence } from '../report/headline/headline.ts'
import { count, plural } from '../report/wording/figures.ts'
import { type Html, html, type Part } from '../report/wording/html.ts'
import { missingText, tableHeads, tableRows } from '../situations/table.ts'
import { outcomes } from '../store/outcome.ts'
import { revisionText } from '../store/run.ts'
import { blindSpotLines } from '../summaries/blind-spots.ts'
import { functionsHeading, lcovFile, neverRanTexts } from '../summaries/functions.ts'
import { hintText } from '../summaries/hints.ts'
import {
  type CampaignSummary,
  noFailoverText,
  notSimulatedText,
  onlySimulatedText,
  setupWarningLines,
  timeText,
} from '../summaries/of-campaign.ts'
import { briefCard, findingCard } from './finding-cards.ts'
import { runsTable } from './finding-page.ts'
import { commandsNote, definitions, type Links, linked, type Page, type Place, tableOf } from './frame.ts'
import { runName, runsWithoutResult, type ShownFinding } from './shown.ts'

/** `unfinished`: the campaign was running when a static page was written, and may have been killed since. */
export type CampaignState = 'running' | 'unfinished' | 'interrupted' | 'ended'

interface ShownCampaign {
  readonly summary: CampaignSummary
  readonly findings: readonly ShownFinding[]
  readonly state: CampaignState
}

export function campaignPage(campaign: ShownCampaign, place: Place): Page {
  const { summary, findings, state } = campaign
  const { name, startedAt, revision, finished, planned } = summary
  const open = findings.filter(({ row }) => isOpen(row))
  const others = findings.filter(({ row }) => !isOpen(row))
  const { tone, text } = resultOf(summary, state)
  const headline = headlineOf(campaign, open)
  const about = [
    `campaign ${name}`,
    startedAt && `${timeText(startedAt)} UTC`,
    revision && `revision ${revisionText(revision)}`,
  ]
  const body = html`<section class="panel verdict tone-${tone}">
<p><span class="badge">${text}</span> <span class="class">${about.filter(Boolean).join(' · ')}</span></p>
<h1>${headline}</h1>
<p class="figures"><b>${finished === planned ? '' : `${count(finished)} of `}${plural(planned, 'run')}</b>${Object.entries(summary.outcomes).map(([outcome, times]) => html`<span><b>${count(times)}</b> ${outcome}</span>`)}</p>
${notices(campaign).map((notice) => html`<p class="notice">${notice.split('\n').map((line) => html`${line}\n`)}</p>`)}
</section>
${open.map((finding) => findingCard(finding, place))}
${others.length === 0 ? undefined : html`<h2 class="group">Findings that do not fail this campaign</h2>`}
${others.map((finding) => briefCard(finding, place.links))}
${hintsPanel(summary, place.links)}
${inconclusivePanel(summary, place.links)}
${coveragePanel(summary, open.length === 0)}
${functionsPanel(summary, open.length === 0)}
${originPanel(summary)}
${open.length === 0 ? undefined : commandsNote(place.root)}`
  return { title: `${name}: ${headline}`, body }
}

/** Only a campaign that has ended can have passed. */
function resultOf({ passed, exitCode }: CampaignSummary, state: CampaignState): { tone: string; text: string } {
  if (state === 'running') return { tone: 'quiet', text: '▶ running' }
  if (exitCode === 1) return { tone: 'bad', text: '✕ failed' }
  if (state !== 'ended') return { tone: 'warn', text: `○ ${state}` }
  return passed ? { tone: 'good', text: '✓ passed' } : { tone: 'warn', text: '○ not passed' }
}

function headlineOf({ summary, findings, state }: ShownCampaign, open: readonly ShownFinding[]): string {
  if (open.length > 0) {
    const statuses = [...Map.groupBy(open, ({ row }) => statusWord(row.status))]
    const parts = statuses.map(([status, { length }]) =>
      statuses.length > 1 ? `${count(length)} ${status}` : length > 1 ? `all ${status}` : status,
    )
    return `${plural(open.length, 'finding needs', 'findings need')} attention: ${parts.join(', ')}`
  }
  if (summary.finished === 0) return 'No run has finished'
  // The oldest summaries have no findings.
  if (summary.exitCode === 1) return 'Some runs have failed'
  const text = findings.length === 0 ? 'No findings' : 'No finding needs attention'
  if (state !== 'ended') return `${text} so far`
  return summary.passed ? text : `${text}, but the campaign proves too little`
}

/** The reasons not to take the result at face value. */
function notices({ summary, state }: ShownCampaign): string[] {
  const { canary, endedAt, exitCode, mistake, notSimulated, onlySimulated } = summary
  return [
    state === 'unfinished' &&
      `The campaign is still running, or was killed. This page is from ${timeText(endedAt)} UTC.`,
    state === 'interrupted' && 'The campaign was interrupted.',
    mistake,
    ...setupWarningLines(summary),
    summary.lacksFailover && noFailoverText,
    canary?.isCaught === false && `Canary: ${canary.text}.`,
    state === 'ended' && asSentence(missingText(summary) ?? ''),
    exitCode > outcomes.harness.exitCode && !mistake && 'An error ended the campaign. Its output has the details.',
    notSimulated && notSimulatedText(notSimulated),
    onlySimulated && onlySimulatedText(onlySimulated),
  ].flatMap((notice) => notice || [])
}

function hintsPanel({ hints = [] }: CampaignSummary, links: Links): Part {
  if (hints.length === 0) return undefined
  const items = hints.map((row) => html`<li>${hintText(row)} (${linked(links.report(runName(row)), row.id)})</li>`)
  return folded(`${plural(hints.length, 'hint')} in valid runs`, html`<ul>${items}</ul>`, false)
}

function inconclusivePanel(summary: CampaignSummary, links: Links): Part {
  const runs = runsWithoutResult(summary)
  if (runs.length === 0) return undefined
  const explainsResult = !summary.passed && !summary.findings?.some(isOpen)
  return folded(`${plural(runs.length, 'run')} without a result`, runsTable(runs, links), explainsResult)
}

function coveragePanel(summary: CampaignSummary, isUnfolded: boolean): Part {
  const withCode = (text: string): Part =>
    text.split('`').map((part, at) => (at % 2 === 1 ? html`<code>${part}</code>` : part))
  const rows = tableRows(summary).map((row) => row.map(withCode))
  const blindSpots = blindSpotLines(summary.blindSpots).map((line) => html`<p class="notice">${withCode(line)}</p>`)
  if (rows.length + blindSpots.length === 0) return undefined
  return folded(
    'What was tested',
    html`${blindSpots}<div class="tested">${tableOf(tableHeads, rows)}</div>`,
    isUnfolded,
  )
}

function functionsPanel({ functions }: CampaignSummary, isUnfolded: boolean): Part {
  if (functions === undefined) return undefined
  const items = neverRanTexts(functions).map((text) => html`<li><code>${text}</code></li>`)
  const note = `The campaign says nothing about code that never ran. Files that no node has loaded are not counted. ${lcovFile} has all functions.`
  const content = html`<p class="note">${note}</p><ul class="functions">${items}</ul>`
  return folded(functionsHeading(functions), content, isUnfolded && items.length > 0)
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
