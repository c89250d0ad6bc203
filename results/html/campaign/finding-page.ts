/** The page of a finding: what broke and why, what to run, since when and how often it occurs, and its runs. */

import { findingTitle, type NextStep, nextSteps } from '../../findings/advice.ts'
import type { CampaignRun } from '../../findings/finding.ts'
import { issuesFile, linesExempting } from '../../findings/issues-file.ts'
import { bisectCommands, changesCommand } from '../../findings/revisions.ts'
import {
  detailsOf,
  type FindingRow,
  isOpen,
  issueText,
  keptHeadline,
  otherTexts,
  statusWord,
  symptomsText,
  titleOf,
} from '../../findings/rows.ts'
import { plural, shortened } from '../../format/figures.ts'
import { type Html, html } from '../../format/html.ts'
import { commandOn } from '../../format/shell.ts'
import type { Headline } from '../../headline/headline.ts'
import { outcomes } from '../../store/outcome.ts'
import { revisionText } from '../../store/run.ts'
import { timeText } from '../../text/campaign/of-campaign.ts'
import { experimentsHeading } from '../../text/run/experiments.ts'
import { leadOf, quotesOf } from '../run/lead.ts'
import { commandBox } from '../run/page-script.ts'
import { frequencyText, reportOfFinding, sightingsAtMost, standingFacts, statusBadge, toneOf } from './finding-cards.ts'
import { badge, commandsNote, definitions, type Links, linked, type Page, type Place, tableOf } from './frame.ts'
import { type Excerpt, lastSeen, runName, type ShownFinding, shownName } from './shown.ts'

const runsAtMost = 20

export function findingPage(finding: ShownFinding, excerpt: Excerpt | undefined, place: Place): Page {
  const { root, links } = place
  const { row } = finding
  const title = findingTitle(row)
  const body = html`<section class="panel verdict tone-${toneOf(row)}">
<p>${statusBadge(row)} <span class="class">${row.signature}${issueText(row)}</span></p>
<h1>${title}</h1>
${story(excerpt ?? keptHeadline(row), links.report(shownName(row)))}
${facts(finding, place)}
${nextSteps(row, root).map(step)}
</section>
${excerpt?.code}
${excerpt && runPanel(row, excerpt, reportOfFinding(row, place))}
${historyPanel(finding, links)}
${runsPanel(finding, links)}
<section class="panel"><h2>Other steps</h2>${otherSteps(row, root).map(step)}</section>
${commandsNote(root)}`
  return { title, body }
}

function story(headline: Headline, report: string | undefined): Html {
  return html`${leadOf(headline)}${quotesOf(headline, report)}`
}

function facts(finding: ShownFinding, place: Place): Html {
  const { row } = finding
  const last = lastSeen(finding) ?? row
  const others = otherTexts({ ...row, ...last })
  return definitions({
    ...standingFacts(finding, place),
    symptoms: symptomsText(last),
    'other failures': others.length === 0 ? undefined : others.map((text) => html`<div>${text}</div>`),
    'in common': row.common,
    workloads: last.workloads.join(', '),
    'planted bugs': Object.keys(last.bugs).join(', '),
  })
}

function step({ command, purpose }: NextStep): Html {
  return html`<p class="step">${purpose}:</p>${commandBox(command)}`
}

function otherSteps(row: FindingRow, root: string): NextStep[] {
  const next = nextSteps(row, root).map(({ command }) => command)
  const issue = row.issue ?? (row.outdatedIssue ? `${row.outdatedIssue} reopened` : '123')
  return [
    {
      command:
        row.dir &&
        isOpen(row) &&
        outcomes[row.outcome].exitCode === 1 &&
        !row.isShrunk &&
        commandOn('shrink', row.signature, root),
      purpose: 'Reduce the reproducer to a few faults',
    },
    { command: changesCommand(row), purpose: 'List the commits since the last pass' },
    {
      command: row.dir && outcomes[row.outcome].exitCode === 1 && bisectCommands(row, root),
      purpose: 'Find the commit of the bug. If your store needs a build, add its command in quotes to the third line',
    },
    { command: row.dir && commandOn('replay', row.signature, root), purpose: 'Repeat the failure' },
    { command: commandOn('issue', row.signature, root), purpose: 'Print a bug report' },
    {
      command: isOpen(row) && linesExempting(row, issue),
      purpose: `If an issue tracks the bug, let campaigns pass by listing the issue in ${issuesFile}`,
    },
  ].flatMap(({ command, purpose }) => (command && !next.includes(command) ? { command, purpose } : []))
}

function runPanel(row: FindingRow, { title, picture, experiments }: Excerpt, report: string | undefined): Html {
  return html`<section class="panel"><h2>${row.newestDir ? 'The described run' : 'The reproducer'}</h2>
<p class="note">${title}.${report && html` <a href="${report}">Open its report</a> for the state of the nodes and the whole history.`}</p>
${picture}
${experiments.length === 0 ? undefined : html`<h3>${experimentsHeading}</h3><ul>${experiments.map((line) => html`<li>${line}</li>`)}</ul>`}
</section>`
}

function historyPanel({ sightings }: ShownFinding, links: Links): Html {
  const rows = sightings
    .slice(-sightingsAtMost)
    .reverse()
    .map((each) => [
      linked(links.campaign(each.campaign), each.campaign),
      timeText(each.startedAt),
      each.revision && revisionText(each.revision),
      statusWord(each.status),
      each.runs === 0 ? undefined : frequencyText(each),
    ])
  const more = sightings.length - rows.length
  return html`<section class="panel"><h2>History</h2>${tableOf(['campaign', 'started', 'revision', 'status', 'failed'], rows)}
${more === 0 ? undefined : html`<p class="note">Not listed: ${plural(more, 'earlier campaign')}.</p>`}</section>`
}

function runsPanel({ runs, sightings }: ShownFinding, links: Links): Html | undefined {
  const last = lastSeen({ sightings })
  if (last === undefined || runs.length === 0) return undefined
  return html`<section class="panel"><h2>${plural(last.hits, 'run')} in ${last.campaign}</h2>${runsTable(runs, links)}</section>`
}

/** Runs with a report come first. Each row unfolds to the run's headline and the command that repeats it. */
export function runsTable(runs: readonly CampaignRun[], links: Links): Html {
  const rows = runs
    .map((run) => ({ run, report: links.report(runName(run)) }))
    .sort((a, b) => Number(a.report === undefined) - Number(b.report === undefined))
    .slice(0, runsAtMost)
    .map(({ run, report }) => [
      linked(report, run.id),
      run.mode && { sim: 'simulated', real: 'real' }[run.mode],
      badge(run.outcome),
      html`<details><summary>${titleOf(run)}</summary><p>${shortened(detailsOf(run).replaceAll('\n', ' '), 1000)}</p>${run.repeat && commandBox(run.repeat)}</details>`,
    ])
  return html`<div class="runs">${tableOf(['run', 'mode', 'outcome', ''], rows)}</div>
${runs.length === rows.length ? undefined : html`<p class="note">These are the first ${runsAtMost}. The campaign's <code>summary.json</code> lists more.</p>`}`
}
