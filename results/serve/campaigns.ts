/** The pages of the campaigns: their list, and one page for each. */

import { existsSync, lstatSync, readdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { confirmationText, exampleText, seenText, statusText, symptomsText, titleOf } from '../findings/rows.ts'
import { count, plural } from '../report/figures.ts'
import { type Html, html, type Part } from '../report/html.ts'
import { missingText, type Tested, tableHeads, tableRows } from '../situations/table.ts'
import { isLocked } from '../store/disk.ts'
import { blindSpotLines } from '../summaries/blind-spots.ts'
import { hintText } from '../summaries/hints.ts'
import { type CampaignSummary, notSimulatedText, originText, readCampaign, timeText } from '../summaries/of-campaign.ts'
import { summaryFiles } from '../summaries/of-run.ts'
import { badge, framed, runLink, tableOf } from './frame.ts'

interface Campaign {
  /** Name of the campaign's directory. */
  readonly name: string
  readonly isRunning: boolean
  /** Absent if the campaign has just started, or its summary is damaged. */
  readonly summary: CampaignSummary | undefined
}

const runsAtMost = 100

/** By default, campaigns are named after their start time, so the newest comes first. */
export function campaignsPage(campaigns: string): string {
  const entries = existsSync(campaigns) ? readdirSync(campaigns, { withFileTypes: true }) : []
  const names = entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : []))
  const all = names
    .sort()
    .reverse()
    .map((name) => campaignIn(campaigns, name))
  const title = plural(all.length, 'campaign')
  const body = html`<section class="panel"><h1>${title}</h1>
${
  all.length === 0
    ? html`<p>There are no campaigns yet. <code>npx faultline campaign</code> runs one.</p>`
    : tableOf(
        ['campaign', 'result', 'findings', 'runs', 'hours tested', 'outcomes', 'started'],
        all.map((each) => rendered(each, cellsOf)),
      )
}
</section>`
  return framed(title, body, all[0]?.isRunning)
}

export function campaignPage(campaigns: string, name: string, root: string): string {
  const campaign = campaignIn(campaigns, name)
  const body = rendered(campaign, (each) => panels(each, campaigns, root))
  return framed(`campaign ${name}`, body, campaign.isRunning)
}

/** A summary with damaged fields is shown like one that cannot be read. */
function rendered<T>(campaign: Campaign, render: (campaign: Campaign) => T): T {
  try {
    return render(campaign)
  } catch {
    return render({ ...campaign, summary: undefined })
  }
}

function campaignIn(campaigns: string, name: string): Campaign {
  const dir = join(campaigns, name)
  const summary = readCampaign(dir)
  return { name, isRunning: isLocked(dir), summary: summary && hasResult(summary) ? summary : undefined }
}

function hasResult({ passed, planned, finished }: CampaignSummary): boolean {
  return typeof passed === 'boolean' && typeof planned === 'number' && typeof finished === 'number'
}

function cellsOf(campaign: Campaign): Part[] {
  const { name, summary } = campaign
  const link = html`<a href="/campaigns/${encodeURIComponent(name)}/">${name}</a>`
  if (summary === undefined) return [link, resultOf(campaign)]
  const { planned, finished, seconds, outcomes, findings = [], startedAt } = summary
  const statuses = [...Map.groupBy(findings, ({ status }) => status)]
  return [
    link,
    resultOf(campaign),
    statuses.map(([status, same]) => `${count(same.length)} ${status}`).join(', '),
    finished === planned ? count(finished) : `${count(finished)} of ${count(planned)}`,
    seconds === undefined ? undefined : (seconds / 3600).toFixed(2),
    Object.entries(outcomes)
      .map(([outcome, times]) => `${count(times)} ${outcome}`)
      .join(', '),
    timeText(startedAt),
  ]
}

function resultOf({ isRunning, summary }: Campaign): Html {
  if (isRunning) return badge('running')
  if (summary === undefined) return html`no readable summary`
  return summary.passed ? html`<b class="good">✓ passed</b>` : html`<b class="bad">✕ failed</b>`
}

/** What a campaign found, and its runs that prove little. The valid ones are in the list of runs. */
function panels(campaign: Campaign, campaigns: string, root: string): Html {
  const { name, summary } = campaign
  const { canary, mistake, notSimulated, findings = [], runs = [], planned = 0, finished = 0 } = summary ?? {}
  /** Links to a run if it is one of those that are served. */
  const linkTo = (dir: string | undefined, text: string): Part => {
    const path = resolve(campaigns, name, dir ?? '')
    return dirname(path) === resolve(root) && lstatSync(path, { throwIfNoEntry: false })?.isDirectory()
      ? runLink(basename(path), '', text)
      : text
  }
  const others = runs.filter(({ outcome, signature }) => outcome !== 'valid' && signature === undefined)
  return html`<section class="panel">
<h1>Campaign ${cellsOf(campaign)[0]}: ${resultOf(campaign)}</h1>
<p>${plural(finished, 'run')} of ${count(planned)} finished. ${canary && `${canary.isCaught ? '✓' : '✕'} Canary: ${canary.text}`}</p>
${mistake && html`<pre>${mistake}</pre>`}
${notSimulated && html`<p>${notSimulatedText(notSimulated)}</p>`}
${blindSpotLines(summary?.blindSpots).map((line) => html`<p>${line}</p>`)}
${summary?.hints?.map((row) => html`<p>Hint ${hintText(row)} (${linkTo(row.dir, row.id)})</p>`)}
${summary && html`<p class="hint">${originText(summary)}</p><p class="chips">${Object.values(summaryFiles).map((file) => html`<a href="/campaigns/${encodeURIComponent(name)}/${file}">${file}</a>`)}</p>`}
${
  findings.length === 0
    ? html`<p>No findings.</p>`
    : tableOf(
        ['status', 'outcome', 'finding', 'seen in', 'reproducer'],
        findings.map((row) => [
          statusText(row),
          row.hits > 0 ? badge(row.outcome) : undefined,
          row.signature,
          seenText(row),
          html`<b>${titleOf(row)}</b><br>${row.symptoms && html`symptoms: ${symptomsText(row)}<br>`}${linkTo(row.dir, exampleText(row) || 'report')} <code>${row.repeat}</code>${row.confirmation && html`<br>${confirmationText(row.confirmation)}`}`,
        ]),
      )
}
</section>
${testedPanel(summary ?? {})}
${
  others.length === 0
    ? undefined
    : html`<section class="panel"><h2>${plural(others.length, 'run')} without a result</h2>${tableOf(
        ['run', 'outcome', 'reason'],
        others
          .slice(0, runsAtMost)
          .map((run) => [
            linkTo(run.dir, run.id),
            badge(run.outcome),
            html`<span title="${run.cause}">${titleOf(run)}</span><br><code>${run.repeat}</code>`,
          ]),
      )}</section>`
}`
}

function testedPanel(tested: Tested): Html | undefined {
  const withCode = (text: string): Html =>
    html`${text.split('`').map((part, at) => (at % 2 === 1 ? html`<code>${part}</code>` : part))}`
  const rows = tableRows(tested).map((row) => row.map(withCode))
  if (rows.length === 0) return undefined
  const missing = missingText(tested)
  const warning = missing === undefined ? undefined : html`<p>✕ ${missing}</p>`
  return html`<section class="panel"><h2>Coverage</h2>${warning}${tableOf(tableHeads, rows)}</section>`
}
