/** The list of findings. Each card says what broke, whether it is new, and what to run. */
import { findingTitle, nextSteps } from '../findings/advice.ts'
import type { Confirmation, Sighting } from '../findings/finding.ts'
import { revisionsText } from '../findings/revisions.ts'
import {
  confirmationText,
  detailsOf,
  exampleText,
  type FindingRow,
  isOpen,
  issueText,
  statusWord,
} from '../findings/rows.ts'
import { count, plural } from '../report/figures.ts'
import { type Html, html, type Part } from '../report/html.ts'
import { lookOf } from '../store/outcome.ts'
import { timeText } from '../summaries/of-campaign.ts'
import { commandBox, definitions, type Links, linked, type Place } from './frame.ts'
import { isNew, runName, type ShownFinding } from './shown.ts'

export const sightingsAtMost = 14

/** The card of a finding that needs no attention leaves out its example and its command. */
export function findingCard(finding: ShownFinding, { root, links }: Place, { isBrief = false } = {}): Html {
  const { row, sightings } = finding
  const [next] = nextSteps(row, root)
  return html`<article class="panel finding tone-${toneOf(row)}">
<header>${statusBadge(row)}<h3><a href="${links.finding(row.signature)}">${findingTitle(row)}</a></h3><span class="nights">${sightings.slice(-sightingsAtMost).map(mark)}</span></header>
${
  isBrief
    ? html`<p class="note">${row.signature}: ${frequencyText(row)}${issueText(row)}</p>`
    : html`<p class="story">${detailsOf(row).replaceAll('\n', ' ')}</p>
${definitions({
  seen: html`in ${frequencyText(row)}, ${sinceText(finding, links)}${issueText(row)}`,
  revision: revisionsText(row),
  reproducer: reproducerText(row, links),
  ...(next ? { next: commandBox(next.command) } : { name: row.signature }),
})}`
}
</article>`
}

export function toneOf(row: FindingRow): string {
  if (isOpen(row)) return lookOf(row.outcome).tone
  return row.status === 'gone' ? 'good' : 'quiet'
}

export function statusBadge(row: FindingRow): Html {
  if (row.hits > 0 && !isOpen(row)) return html`<span class="badge">known issue</span>`
  return html`<span class="badge${isNew(row) ? ' is-new' : ''}">${statusWord(row.status)}</span>`
}

/** `3 of 40 runs`. */
export function frequencyText({ hits, runs }: Sighting): string {
  return runs === 0 ? 'only its reproducer ran' : `${count(hits)} of ${plural(runs, 'run')}`
}

/** `first in night-1 (2026-01-31 22:00 UTC)`. */
export function sinceText({ row, sightings }: ShownFinding, links: Links): Html {
  const { startedAt } = sightings.find(({ campaign }) => campaign === row.since) ?? {}
  const href = row.since === row.campaign ? undefined : links.campaign(row.since)
  return html`first in ${linked(href, row.since)}${startedAt && ` (${timeText(startedAt)} UTC)`}`
}

export function reproducerText(row: FindingRow, links: Links): Part {
  const { confirmation, dir, isShrunk } = row
  if (dir === undefined) return 'none is stored'
  const href = links.report(runName(row))
  const size = exampleText(row)
  return [
    href === undefined ? 'no report' : linked(href, 'report'),
    size && ` · ${isShrunk ? 'shrunk to ' : ''}${size}`,
    confirmation && html` · simulated, ${confirmationLink(confirmation, links)}`,
  ]
}

function confirmationLink({ run = '', ...unnamed }: Confirmation, links: Links): Part {
  return linked(links.report(run), confirmationText(unnamed))
}

function mark(sighting: Sighting): Html {
  const { campaign, hits, status } = sighting
  const text = `${campaign}: ${hits > 0 ? frequencyText(sighting) : status}`
  const [look, sign] = hits > 0 ? ['bad', '✕'] : status === 'gone' ? ['good', '✓'] : ['none', '·']
  return html`<span class="${look}" role="img" title="${text}" aria-label="${text}">${sign}</span>`
}
