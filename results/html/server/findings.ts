/** The findings of all campaigns as they stand now: the list that the web interface opens on, and the page of each. */
import { join } from 'node:path'
import { readRow } from '../../catalog/run-list.ts'
import { findingTitle } from '../../findings/advice.ts'
import type { Finding } from '../../findings/finding.ts'
import { byImportance } from '../../findings/findings.ts'
import { findingGiven } from '../../findings/resolve.ts'
import { rowOf } from '../../findings/rows.ts'
import { readFindings, readFindingsIfWhole } from '../../findings/store.ts'
import { plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { reasonOf } from '../../store/disk.ts'
import { readCampaign } from '../../text/campaign/of-campaign.ts'
import { briefCard } from '../campaign/finding-cards.ts'
import { findingPage } from '../campaign/finding-page.ts'
import { standalone } from '../campaign/frame.ts'
import { hasDirectory, lastSeen, newFirst, readExcerpt, runsOf, type ShownFinding } from '../campaign/shown.ts'
import { campaignLink, type ReportLink } from '../run/links.ts'
import { navigation, type Served, servedLinks } from './frame.ts'

/** `undefined` if no campaign found anything. A damaged file of findings must not hide the runs below. */
export function findingsPanel(served: Served): Html | undefined {
  try {
    return findingCards(served)
  } catch (error) {
    return html`<p class="notice">The findings cannot be shown.\n${reasonOf(error)}</p>`
  }
}

/** Findings that are gone, or that a known issue explains, are folded. */
function findingCards(served: Served): Html | undefined {
  const { root } = served
  const timeOf = (finding: ShownFinding): string => lastSeen(finding)?.startedAt ?? ''
  const findings = readFindings(root)
    .toSorted(byImportance)
    .map((finding) => shownNow(finding, root))
    .sort((a, b) => timeOf(b).localeCompare(timeOf(a)) || newFirst(a.row, b.row))
  if (findings.length === 0) return undefined
  const isUnsolved = ({ row: { issue, unexplained = [], status } }: ShownFinding): boolean =>
    status !== 'gone' && (issue === undefined || unexplained.length > 0)
  const [open, others] = [findings.filter(isUnsolved), findings.filter((finding) => !isUnsolved(finding))]
  const cards = (own: readonly ShownFinding[]): Part => own.map((finding) => briefCard(finding, servedLinks(served)))
  return html`<h1 class="spaced">${open.length === 0 ? 'No open findings' : plural(open.length, 'open finding')}</h1>
${cards(open)}
${others.length === 0 ? undefined : html`<details><summary>${plural(others.length, 'finding')} fixed, or explained by a known issue</summary>${cards(others)}</details>`}`
}

/** Takes the same names as the commands do. Returns `undefined` if there is no such finding. */
export function currentFindingPage(served: Served, name: string): string | undefined {
  const finding = findingGiven(served.root, name)?.finding
  if (finding === undefined) return undefined
  const shown = shownNow(finding, served.root)
  const campaign = lastSeen(shown)?.campaign ?? ''
  const summary = hasDirectory(served.campaigns, campaign) ? readCampaign(join(served.campaigns, campaign)) : undefined
  return servedFindingPage(served, { ...shown, runs: summary ? runsOf(finding.signature, summary) : [] })
}

export function servedFindingPage(served: Served, finding: ShownFinding, back?: Part): string {
  const { root } = served
  const page = findingPage(finding, readExcerpt(finding, root, served.codeOf), { root, links: servedLinks(served) })
  const runs = html`<a href="/?q=${encodeURIComponent(finding.row.signature)}">stored runs of this finding</a>`
  return standalone(page, [navigation, back, runs])
}

/** The links from a served report to its campaign and its findings. */
export function reportLinks(served: Served, run: string, campaign = ''): ReportLink[] {
  const { root } = served
  const all = readFindingsIfWhole(root)
  const { findings: names = [] } = readRow(root, run, all)
  const href = servedLinks(served).campaign(campaign)
  return [
    ...(href ? [campaignLink(href, campaign)] : []),
    ...all
      .filter(({ signature, example }) => example.run === run || names.includes(signature))
      .map((finding) => ({
        href: servedLinks(served).finding(finding.signature),
        text: `Finding: ${findingTitle(rowOf(finding, root))}`,
      })),
  ]
}

function shownNow(finding: Finding, root: string): ShownFinding {
  return { row: rowOf(finding, root), sightings: finding.sightings, runs: [] }
}
