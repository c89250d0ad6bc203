/** What the web interface opens on: the findings of all campaigns that someone has to look at. */
import { join } from 'node:path'
import type { Finding, Sighting } from '../findings/finding.ts'
import { byImportance } from '../findings/findings.ts'
import {
  confirmationText,
  exampleText,
  type FindingRow,
  rowOf,
  seenText,
  statusText,
  symptomsText,
  titleOf,
} from '../findings/rows.ts'
import { readFindings } from '../findings/store.ts'
import { count, plural } from '../report/figures.ts'
import { type Html, html } from '../report/html.ts'
import { files } from '../store/run.ts'
import { issueCommand, readCampaign, timeText } from '../summaries/of-campaign.ts'
import { badge, runLink, tableOf } from './frame.ts'

const nightsAtMost = 14

/** Findings that are gone, or that a known issue explains, are folded. `undefined` if no campaign found anything. */
export function findingsPanel(root: string, campaigns: string): Html | undefined {
  const findings = readFindings(root).map((finding) => ({ finding, row: rowOf(finding, root) }))
  if (findings.length === 0) return undefined
  const isOpen = ({ issue, unexplained = [], status }: FindingRow): boolean =>
    status !== 'gone' && (issue === undefined || unexplained.length > 0)
  const dateOf = datesOf(campaigns)
  const lastSeen = ({ finding }: (typeof findings)[number]): string => dateOf(seen(finding).at(-1))
  const sorted = findings.toSorted(
    (a, b) => lastSeen(b).localeCompare(lastSeen(a)) || byImportance(a.finding, b.finding),
  )
  const [open, others] = [sorted.filter(({ row }) => isOpen(row)), sorted.filter(({ row }) => !isOpen(row))]
  const table = (some: typeof findings): Html =>
    tableOf(
      ['finding', 'last campaigns', 'seen', 'reproducer'],
      some.map(({ finding, row }) => cellsOf(finding, row, root, dateOf)),
    )
  return html`<section class="panel"><h1>${open.length === 0 ? 'No open findings' : plural(open.length, 'open finding')}</h1>
${open.length === 0 ? undefined : table(open)}
${others.length === 0 ? undefined : html`<details><summary>${plural(others.length, 'finding')} gone, or explained by a known issue</summary>${table(others)}</details>`}
</section>`
}

function cellsOf(finding: Finding, row: FindingRow, root: string, dateOf: ReturnType<typeof datesOf>) {
  const { signature, sightings, example } = finding
  const [first, last] = [seen(finding)[0], seen(finding).at(-1)]
  const nights = sightings.slice(-nightsAtMost).map((night) => {
    const text = `${night.campaign}: ${night.hits > 0 ? seenText({ ...row, ...night }) : night.status}`
    const [look, sign] = night.hits > 0 ? ['bad', '✕'] : night.status === 'gone' ? ['good', '✓'] : ['none', '·']
    const href = night.isFromCommand
      ? `/runs/${encodeURIComponent(example.run ?? '')}/${files.page}`
      : `/campaigns/${encodeURIComponent(night.campaign)}/`
    return html`<a class="${look}" href="${href}" title="${text}" aria-label="${text}">${sign}</a>`
  })
  const { run } = example
  return [
    html`<b>${signature}</b>${row.status === 'gone' ? undefined : html`<br>${badge(row.outcome)}`}`,
    html`<span class="nights">${nights}</span><br>${statusText({ ...row, since: row.campaign })}`,
    html`<time>first ${dateOf(first)}<br>last ${dateOf(last)}${last && html`<br>in ${count(last.hits)} of ${plural(last.runs, 'run')}`}</time>`,
    html`<b>${titleOf(row)}</b><br>${last?.symptoms && html`symptoms: ${symptomsText(last)}<br>`}${run && html`${runLink(run, files.page, 'report')}, `}${exampleText(row)}<br>${row.confirmation && html`${confirmationText(row.confirmation)}<br>`}<code>${issueCommand(signature, root)}</code>`,
  ]
}

function seen({ sightings }: Finding): Sighting[] {
  return sightings.filter(({ hits }) => hits > 0)
}

/**
 * Returns a function for the day and time of a campaign, or its name if it was run by an older version or has been
 * removed. Each summary is read once, as that of a night is large.
 */
function datesOf(campaigns: string): (sighting: Sighting | undefined) => string {
  const dates = new Map<string, string>()
  return (sighting) => {
    if (sighting === undefined) return ''
    const { campaign } = sighting
    const date = dates.get(campaign) ?? (timeText(readCampaign(join(campaigns, campaign))?.startedAt) || campaign)
    dates.set(campaign, date)
    return date
  }
}
