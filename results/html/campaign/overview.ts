/** The three panels below the head of a campaign's page: its faults, its gaps, and the earlier campaigns. */
import type { Coverage } from '../../analysis/coverage/coverage.ts'
import { faultTotalsOf } from '../../analysis/coverage/fault-kinds.ts'
import { count, plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { type Compared, comparedCampaigns } from '../../text/campaign/earlier.ts'
import type { Gap } from '../../text/campaign/gaps.ts'
import { type CampaignSummary, timeText } from '../../text/campaign/of-campaign.ts'
import { gapsAtMost, type Overview } from '../../text/campaign/overview.ts'
import { type Links, withCode } from './frame.ts'

export function overviewPanels(summary: CampaignSummary, overview: Overview, links: Links): Part {
  if (summary.coverage === undefined) return undefined
  return html`<div class="overview">${faultsPanel(summary.coverage, overview)}${gapsPanel(summary, overview)}${earlierPanel(summary, overview, links)}</div>`
}

function faultsPanel(coverage: Coverage, { faults, hasSurvived }: Overview): Html {
  const total = faultTotalsOf(coverage).tookEffect
  const most = faults[0]?.times ?? 1
  const bars = faults.map(
    ({ name, title, times }) =>
      html`<li title="--faults ${name}"><span>${title}</span><i class="${shareClass(times / most)}"></i><b>${count(times)}</b></li>`,
  )
  const heading = hasSurvived ? `Survived ${plural(total, 'fault')}` : `${plural(total, 'fault')} took effect`
  return html`<section class="panel" id="faults-met"><h2>${total === 0 ? 'No planned fault took effect' : heading}</h2><ul class="bars">${bars}</ul>${faultsLegend(coverage)}</section>`
}

function faultsLegend(coverage: Coverage): Part {
  const { begun, outsideChecks, tookEffect } = faultTotalsOf(coverage)
  const { checkFaults, examinations: livenessChecks = 0 } = coverage
  const sentences = [
    checkFaults && `Liveness checks injected ${count(tookEffect - outsideChecks)} of them.`,
    begun === undefined &&
      !checkFaults &&
      livenessChecks > 0 &&
      `Not counted: the faults of ${plural(livenessChecks, 'liveness check')}.`,
    begun !== undefined && begun > tookEffect && `Not counted: ${count(begun - tookEffect)} without a proven effect.`,
  ].filter(Boolean)
  return sentences.length === 0 ? undefined : html`<p class="legend">${sentences.join(' ')}</p>`
}

function gapsPanel({ passed }: CampaignSummary, { gaps }: Overview): Html {
  const more = gaps.slice(gapsAtMost)
  return html`<section class="panel" id="gaps"><h2>Not covered${passed ? ' by this pass' : ''}</h2>
${gaps.length === 0 ? html`<p class="note">No gap is known. A bug can still be too rare for this amount of testing.</p>` : gapList(gaps.slice(0, gapsAtMost), 1)}
${more.length === 0 ? undefined : html`<details><summary>and ${more.length} more</summary>${gapList(more, gapsAtMost + 1)}</details>`}</section>`
}

function gapList(gaps: readonly Gap[], start: number): Html {
  return html`<ol class="gaps" start="${start}">${gaps.map(({ text, fix }) => html`<li><b>${withCode(text)}</b> <span>${withCode(fix)}</span></li>`)}</ol>`
}

function earlierPanel(summary: CampaignSummary, { comparison }: Overview, links: Links): Html {
  const all = comparedCampaigns(summary)
  const [first] = all
  if (all.length < 2 || first === undefined)
    return html`<section class="panel" id="earlier"><h2>Earlier campaigns</h2><p class="note">None is recorded for this system and command.</p></section>`
  const most = Math.max(1, ...all.map(({ operations = 0 }) => operations))
  const weak = all.some(({ exitCode }) => exitCode > 1) ? html` <span class="warn">○ inconclusive</span>` : undefined
  const thin = all.some(({ isThin }) => isThin)
    ? html` <span class="warn">▾ under half the usual operations or faults</span>`
    : undefined
  return html`<section class="panel" id="earlier"><h2>Earlier campaigns</h2><p>${comparison}</p>
<div class="columns">${all.map((each) => column(each, most, each === all.at(-1) ? undefined : links.campaign(each.name)))}</div>
<p class="ends"><span>${timeText(first.startedAt).slice(0, 10)}</span><b>this one</b></p>
<p class="legend">Height: operations. <span class="good">✓ passed</span> <span class="bad">✕ failed</span>${weak}${thin}</p></section>`
}

function column(
  { name, exitCode, runs, operations, faults, isNarrowed, isThin, stillOpen }: Compared,
  most: number,
  href: string | undefined,
): Html {
  const [tone, sign, result] =
    exitCode === 0
      ? [stillOpen || isNarrowed ? 'warn' : 'good', '✓', 'passed']
      : exitCode === 1
        ? ['bad', '✕', 'failed']
        : ['warn', '○', 'inconclusive']
  const amounts = [
    stillOpen && `${plural(stillOpen, 'finding')} still open`,
    isNarrowed && 'a narrowed suite',
    plural(runs, 'run'),
    operations !== undefined && plural(operations, 'successful operation'),
    faults !== undefined && `${plural(faults, 'effective fault')} outside of liveness checks`,
    isThin && 'much less than usual',
  ]
  const text = `${name}: ${result}, ${amounts.filter(Boolean).join(', ')}`
  return html`<a class="tone-${tone}"${href && html` href="${href}"`} title="${text}" aria-label="${text}">${isThin ? html`<em>▾</em>` : undefined}<i class="${shareClass((operations ?? 0) / most)}"></i>${sign}</a>`
}

/** The policy of `serve` forbids inline styles, so `style.ts` has a class for each percent. */
function shareClass(share: number): string {
  return `share-${Math.round(100 * share)}`
}
