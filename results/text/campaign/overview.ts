/**
 * The overview of a campaign, for its page, the terminal and `summary.md`. It says what was tested, which faults took effect,
 * what the result does not cover, and how it compares with earlier campaigns.
 */

import type { Coverage, Pace } from '../../analysis/coverage/coverage.ts'
import { type FaultKind, faultKindsOf, faultTotalsOf } from '../../analysis/coverage/fault-kinds.ts'
import { isPlanned } from '../../findings/finding.ts'
import { count, duration, plural } from '../../format/figures.ts'
import { revisionText } from '../../store/run.ts'
import { comparisonText } from './earlier.ts'
import { type Gap, gapsOf } from './gaps.ts'
import type { CampaignSummary } from './of-campaign.ts'

export interface Overview {
  /** `kv.yaml at 1f0c2ab9d4, for 45 min`. Empty if none of these is known. */
  readonly subject: string
  /** `900 simulated runs with 1,200,000 operations (950,000 ok)`, and the same for real processes. */
  readonly amounts: readonly string[]
  /** A campaign has survived its faults only if it has passed without a failed run. */
  readonly hasSurvived: boolean
  readonly faults: readonly FaultKind[]
  /** `30 faults, of which 29 took effect: network partitions 21, process kills 8`. Empty if they were not counted. */
  readonly faultsText: string
  /** All of them. The first screen shows `gapsAtMost`. */
  readonly gaps: readonly Gap[]
  readonly comparison: string
}

export const gapsAtMost = 3

export function overviewOf(summary: CampaignSummary, { isOver = true } = {}): Overview {
  const { coverage, findings = [], passed } = summary
  const faults = coverage ? faultKindsOf(coverage) : []
  return {
    subject: subjectOf(summary),
    amounts: amountTexts(summary),
    hasSurvived: isOver && passed && findings.every(({ hits }) => hits === 0),
    faults,
    faultsText: coverage ? faultsTextOf(coverage) : '',
    gaps: gapsOf(summary),
    comparison: comparisonText(summary, { isOver }),
  }
}

function faultsTextOf(coverage: Coverage): string {
  const { tookEffect, begun = tookEffect } = faultTotalsOf(coverage)
  if (begun === 0) return 'no planned fault'
  if (tookEffect === 0) return `${plural(begun, 'fault')}, without a proven effect`
  const kinds = faultKindsOf(coverage).map(({ title, times }) => `${title} ${count(times)}`)
  return `${plural(begun, 'fault')}${begun === tookEffect ? '' : `, of which ${count(tookEffect)} took effect`}: ${kinds.join(', ')}`
}

function subjectOf(summary: CampaignSummary): string {
  const { revision, systemVersions, startedAt = '', endedAt = '' } = summary
  // A campaign may be resumed days later.
  const isResumed = String(summary.command).includes(' --resume')
  const ms = isResumed ? 1000 * (summary.coverage?.real?.seconds ?? -1) : Date.parse(endedAt) - Date.parse(startedAt)
  const names = [
    summary.system,
    systemVersions && `(${systemVersions.join(', ')})`,
    revision && `at ${revisionText(revision)}`,
  ]
  return [names.filter(Boolean).join(' '), ms >= 0 && `for ${lengthText(ms)}`].filter(Boolean).join(', ')
}

function lengthText(ms: number): string {
  if (ms >= 90 * 60_000) return `${(ms / 3_600_000).toFixed(1)} h`
  return ms >= 100_000 ? `${Math.round(ms / 60_000)} min` : duration(Math.max(1, Math.round(ms / 1000)) * 1e6)
}

/** The runs of all parts add up to `finished`. Without a count for each mode, there is one part. */
function amountTexts({ coverage, finished, mode, runs }: CampaignSummary): string[] {
  const { sim, real, operations } = coverage ?? {}
  if ((sim ?? real)?.runs === undefined) {
    const kind = mode === undefined ? '' : mode === 'sim' ? 'simulated ' : 'real '
    return [partText(kind, { runs: finished, ...(operations !== undefined && { operations }) })]
  }
  const tries = runs.filter((run) => !isPlanned(run)).length
  const uncounted = finished - (sim?.runs ?? 0) - (real?.runs ?? 0) - tries
  return [
    ...(sim ? [partText('simulated ', sim)] : []),
    ...(real ? [partText('real ', real)] : []),
    ...(tries > 0 ? [`${plural(tries, 'run')} of reproducers`] : []),
    ...(uncounted > 0 ? [plural(uncounted, 'other run')] : []),
  ]
}

function partText(
  kind: string,
  { amounts, operations, runs = 0 }: Pick<Pace, 'amounts' | 'operations' | 'runs'>,
): string {
  const start = plural(runs, `${kind}run`)
  if (operations === undefined) return start
  if (amounts === undefined) return `${start} with ${plural(operations, 'successful operation')}`
  return `${start} with ${plural(amounts.operations, 'operation')} (${count(operations)} ok)`
}
