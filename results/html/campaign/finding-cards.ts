/** The list of findings. Each card says what broke, whether it is new, and what to run. */
import { join } from 'node:path'
import { findingTitle, nextSteps } from '../../findings/advice.ts'
import { failureIdOf } from '../../findings/failures.ts'
import type { Confirmation, Sighting } from '../../findings/finding.ts'
import { revisionsText } from '../../findings/revisions.ts'
import {
  backText,
  confirmationText,
  exampleText,
  type FindingRow,
  headlineOfRow,
  isOpen,
  issueText,
  keptHeadline,
  retestText,
  statusWord,
} from '../../findings/rows.ts'
import { storedRun } from '../../findings/shown-run.ts'
import { failureNamed } from '../../findings/signatures.ts'
import { count, plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { testLines } from '../../headline/exposing-test.ts'
import { lookOf } from '../../store/outcome.ts'
import { timeText } from '../../text/campaign/of-campaign.ts'
import { anchorOf } from '../run/links.ts'
import { commandBox } from '../run/page-script.ts'
import { definitions, type Links, linked, type Place } from './frame.ts'
import { hasDirectory, isNew, lastSeen, runName, type ShownFinding, shownName } from './shown.ts'

export const sightingsAtMost = 14

export function findingCard(finding: ShownFinding, place: Place): Html {
  const { root, links } = place
  const { row } = finding
  const steps = nextSteps(row, root).slice(0, row.status === 'not seen' ? undefined : 1)
  const stored = hasDirectory(root, shownName(row)) ? { ...row, newestDir: join(root, shownName(row)) } : undefined
  const { cause, clues, example, output, test } = stored ? headlineOfRow(stored) : keptHeadline(row)
  const lines = [...testLines(test), ...clues.map(({ text }) => text)]
  // The error of a setup goes on in its further lines, so that cut is marked.
  const story = [example, cause, row.outcome === 'harness' && output.length > 0 && '…'].filter(Boolean).join(' ')
  const facts = definitions({
    name: html`<code>${row.signature}</code>${issueText(row)}`,
    ...standingFacts(finding, place),
    next: steps.length === 0 ? undefined : steps.map(({ command, purpose }) => [`${purpose}:`, commandBox(command)]),
  })
  return card(
    finding,
    links,
    html`<p class="story">${story}</p>${lines.map((text) => html`<p class="output clues">${text}</p>`)}${facts}`,
  )
}

/** The facts that the card and the page of a finding share. */
export function standingFacts(finding: ShownFinding, place: Place): Record<string, Part> {
  const [{ row }, { links }] = [finding, place]
  const described = row.newestDir && reportOfFinding(row, place)
  return {
    seen: seenSince(finding, links),
    back: backText(row),
    revision: revisionsText(row),
    // Later failures may not have been stored, so it is not always the newest.
    'described run': described && linked(described, shownName(row)),
    reproducer: reproducerText(row, place),
    retest: retestText(row),
  }
}

/** A card in two lines. The page of the finding has the rest. */
export function briefCard(finding: ShownFinding, links: Links): Html {
  const { row } = finding
  return card(
    finding,
    links,
    html`<p class="note">${row.signature}: seen ${seenSince(finding, links)}${issueText(row)}</p>`,
  )
}

function card({ row, sightings }: ShownFinding, links: Links, content: Html): Html {
  const marks = sightings.slice(-sightingsAtMost).map(mark)
  return html`<article class="panel finding tone-${toneOf(row)}">
<header>${statusBadge(row)}<h2><a href="${links.finding(row.signature)}">${findingTitle(row)}</a> <small>in ${failureNamed(row).system}</small></h2>
${marks.length < 2 ? undefined : html`<span class="nights"><small>history</small>${marks}</span>`}</header>
${content}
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
  return `${count(hits)} of ${plural(runs, 'run')}`
}

/** `in 3 of 40 runs of campaign night-2, first in campaign night-1 (2026-01-31 22:00 UTC)`. */
function seenSince(finding: ShownFinding, links: Links): Html {
  const { row, sightings } = finding
  const last = lastSeen(finding) ?? row
  const { startedAt } = sightings.find(({ campaign }) => campaign === row.since) ?? {}
  const link = (name: string): Part => {
    const isFromCommand = sightings.find(({ campaign }) => campaign === name)?.isFromCommand
    return isFromCommand ? name : linked(links.campaign(name), `campaign ${name}`)
  }
  const first = last.campaign === row.since ? 'for the first time' : ['first in ', link(row.since)]
  return html`in ${frequencyText(last)} of ${link(last.campaign)}, ${first}${startedAt && ` (${timeText(startedAt)} UTC)`}`
}

/** The report of a run, which opens with this finding even if the run has a worse one. */
export function reportOfFinding(row: FindingRow, { links, root }: Place, name = shownName(row)): string | undefined {
  const report = links.report(name)
  const run = hasDirectory(root, name) ? storedRun(join(root, name)) : undefined
  const id = (name === shownName(row) ? row.failureId : undefined) ?? (run && failureIdOf(row, run))
  return report && id ? `${report}#${anchorOf(id)}` : report
}

function reproducerText(row: FindingRow, place: Place): Part {
  const { confirmation, dir, isShrunk } = row
  if (dir === undefined) return 'none is stored'
  const href = reportOfFinding(row, place, runName(row))
  const size = exampleText(row)
  return [
    href === undefined ? 'no report' : linked(href, 'report'),
    size && ` · ${isShrunk ? 'shrunk to ' : ''}${size}`,
    confirmation && html` · found in simulation, ${confirmationLink(confirmation, row, place)}`,
  ]
}

function confirmationLink({ run = '', ...unnamed }: Confirmation, row: FindingRow, place: Place): Part {
  return linked(reportOfFinding(row, place, run), confirmationText(unnamed))
}

function mark(sighting: Sighting): Html {
  const { campaign, hits, status } = sighting
  const text = `${campaign}: ${hits > 0 ? frequencyText(sighting) : statusWord(status)}`
  const look = hits > 0 ? 'bad' : status === 'gone' ? 'good' : 'none'
  return html`<span class="${look}" role="img" title="${text}" aria-label="${text}"></span>`
}
