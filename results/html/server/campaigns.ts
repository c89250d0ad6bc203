/** The pages of the campaigns: their list, and one page for each. */

import { basename, join } from 'node:path'
import { statusWord } from '../../findings/rows.ts'
import { readFindingsIfWhole } from '../../findings/store.ts'
import { count, plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { isLocked } from '../../store/disk.ts'
import { tallyText } from '../../text/campaign/campaign-markdown.ts'
import { commandName, narrowedText, newestIn } from '../../text/campaign/earlier.ts'
import { lcovFile } from '../../text/campaign/functions.ts'
import { type CampaignSummary, readCampaign, timeText } from '../../text/campaign/of-campaign.ts'
import { summaryFiles } from '../../text/run/of-run.ts'
import { type CampaignState, campaignHeadline, campaignPage, resultOf } from '../campaign/campaign-page.ts'
import { findingFile } from '../campaign/files.ts'
import { badge, linked, tableOf } from '../campaign/frame.ts'
import { shownFindings } from '../campaign/shown.ts'
import { servedFindingPage } from './findings.ts'
import { framed, type Served, servedLinks } from './frame.ts'

interface Campaign {
  /** Name of the campaign's directory. */
  readonly name: string
  readonly isRunning: boolean
  /** Absent if the campaign has just started, or its summary is damaged. */
  readonly summary: CampaignSummary | undefined
}

/** The newest comes first. The oldest summaries have no time, but a campaign's default name is its time. */
export function campaignsPage(campaigns: string): string {
  const all = newestIn(campaigns)
    .map((dir) => basename(dir))
    .sort()
    .reverse()
    .map((name) => campaignIn(campaigns, name))
    .sort((a, b) => (b.summary?.startedAt ?? '').localeCompare(a.summary?.startedAt ?? ''))
  const title = plural(all.length, 'campaign')
  const body = html`<section class="panel campaign-list"><h1>${title}</h1>
${
  all.length === 0
    ? html`<p>There are no campaigns yet. <code>npx faultline campaign</code> runs one.</p>`
    : tableOf(
        ['campaign', 'command', 'system', 'result', 'findings', 'runs', 'hours tested', 'outcomes', 'started'],
        all.map((each) => rendered(each, cellsOf)),
      )
}
</section>`
  return framed(
    title,
    body,
    all.some(({ isRunning }) => isRunning),
  )
}

/** The top of the first page: the nightly campaigns of the last night, one for each system, and any later campaign's result. */
export function latestCampaigns(campaigns: string): Part {
  const nights: Campaign[] = []
  let newest: Campaign | undefined
  for (const dir of newestIn(campaigns)) {
    const campaign = campaignIn(campaigns, basename(dir))
    const { summary } = campaign
    newest ??= campaign
    // A summary can have many megabytes, so older ones are not read.
    if (nights[0] && endedMs(campaign) < endedMs(nights[0]) - dayMs) break
    const isNight = summary && commandName(summary)?.startsWith('nightly')
    if (isNight && !nights.some((other) => other.summary?.system === summary.system)) nights.push(campaign)
  }
  const shown = new Set([...nights, ...(newest ? [newest] : [])])
  return [...shown].map((each) => rendered(each, (campaign) => latestPanel(campaign, nights.includes(each))))
}

const dayMs = 24 * 3_600_000

function endedMs({ summary }: Campaign): number {
  return Date.parse(summary?.endedAt ?? '')
}

function latestPanel(campaign: Campaign, isNight: boolean): Html {
  const { name, summary } = campaign
  const link = html`${isNight ? 'Last nightly' : 'Newest'} campaign: ${campaignLink(name)}`
  if (summary === undefined)
    return html`<section class="panel latest"><p>${link}, ${resultText(campaign)}</p></section>`
  const state = stateOf(campaign)
  const { tone, text } = resultOf(summary, state)
  const facts = [
    !isNight && commandName(summary),
    summary.startedAt && `${timeText(summary.startedAt)} UTC`,
    `${plural(summary.finished, 'run')}${summary.finished > 0 ? `: ${tallyText(summary.outcomes)}` : ''}`,
  ]
  return html`<section class="panel latest tone-${tone}">
<h2><span class="badge">${text}</span> ${campaignLink(name, campaignHeadline(summary, state))}</h2>
<p class="note">${link} · ${facts.filter(Boolean).join(' · ')}</p></section>`
}

function campaignLink(name: string, text = name): Html {
  return html`<a href="/campaigns/${encodeURIComponent(name)}/">${text}</a>`
}

/** The pages of a campaign's site are made anew, so they exist for each summary, and link to all stored runs. */
export function servedCampaignPage(served: Served, name: string): string {
  const { root, campaigns } = served
  return rendered(campaignIn(campaigns, name), (campaign) => {
    const { summary, isRunning } = campaign
    if (summary === undefined)
      return framed(
        name,
        html`<section class="panel"><h1>Campaign ${name}: ${resultText(campaign)}</h1></section>`,
        isRunning,
      )
    const findings = shownFindings(summary, readFindingsIfWhole(root))
    const links = { ...servedLinks(served), finding: findingFile }
    const { title, body } = campaignPage({ summary, findings, state: stateOf(campaign) }, { root, links })
    const files = [...Object.values(summaryFiles), ...(summary.functions ? [lcovFile] : [])].map((file) =>
      linked(`/campaigns/${encodeURIComponent(name)}/${file}`, file),
    )
    return framed(title, html`${body}<p class="chips spaced">${files}</p>`, isRunning)
  })
}

/** A finding as this campaign saw it. Returns `undefined` if its site has no such file. */
export function campaignFindingPage(
  served: Served,
  { name, file }: { name: string; file: string },
): string | undefined {
  return rendered(campaignIn(served.campaigns, name), ({ summary }) => {
    const findings = summary ? shownFindings(summary, readFindingsIfWhole(served.root)) : []
    const finding = findings.find(({ row }) => findingFile(row.signature) === file)
    return finding && servedFindingPage(served, finding, linked('..', `campaign ${name}`))
  })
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
  const link = campaignLink(name)
  if (summary === undefined) return [link, undefined, undefined, resultText(campaign)]
  const { planned, finished, seconds, outcomes, findings = [], startedAt } = summary
  const statuses = [...Map.groupBy(findings, ({ status }) => statusWord(status))]
  return [
    link,
    commandName(summary),
    summary.system,
    resultText(campaign),
    statuses.map(([status, same]) => `${count(same.length)} ${status}`).join(', '),
    finished === planned ? count(finished) : `${count(finished)} of ${count(planned)}`,
    seconds === undefined ? undefined : (seconds / 3600).toFixed(2),
    tallyText(outcomes),
    timeText(startedAt),
  ]
}

function stateOf({ isRunning, summary }: Campaign): CampaignState {
  if (isRunning) return 'running'
  return summary?.incomplete === 'interrupted' || summary?.incomplete === 'unfinished' ? summary.incomplete : 'ended'
}

function resultText(campaign: Campaign): Html {
  const { isRunning, summary } = campaign
  if (summary === undefined) return isRunning ? badge('running') : html`no readable summary`
  const { tone, text } = resultOf(summary, stateOf(campaign))
  const stillOpen = summary.stillOpen && `${plural(summary.stillOpen.length, 'finding')} still open`
  return html`<b class="${tone}">${[text, narrowedText(summary), stillOpen].filter(Boolean).join(', ')}</b>`
}
