/**
 * The overview of a campaign, for its page, the terminal and `summary.md`. It says what was tested, which faults took effect,
 * what the result does not cover, and how it compares with earlier campaigns.
 */

import type { Pace } from '../coverage/coverage.ts'
import { type FaultKind, faultCountOf, faultKindsOf } from '../coverage/fault-kinds.ts'
import { count, duration, plural } from '../report/wording/figures.ts'
import { revisionText } from '../store/run.ts'
import { comparisonText } from './earlier.ts'
import { type Gap, gapsOf } from './gaps.ts'
import { type CampaignSummary, systemOf } from './of-campaign.ts'

export interface Overview {
  /** `kv.yaml at 1f0c2ab9d4, for 45 min`. Empty if an older release has stored none of these. */
  readonly subject: string
  /** `900 simulated runs with 1,200,000 operations`, and the same for real processes. */
  readonly amounts: readonly string[]
  /** A campaign has survived its faults only if it has passed without a failed run. */
  readonly hasSurvived: boolean
  readonly faults: readonly FaultKind[]
  /** `50 faults: 21 network partitions, 8 process kills`. Empty if they were not counted. */
  readonly faultsText: string
  /** All of them. The first screen shows `gapsAtMost`. */
  readonly gaps: readonly Gap[]
  readonly comparison: string
}

export const gapsAtMost = 3

export function overviewOf(summary: CampaignSummary, { isOver = true } = {}): Overview {
  const { coverage, findings = [], passed } = summary
  const faults = coverage ? faultKindsOf(coverage) : []
  const kinds = faults.map(({ title, times }) => `${title} ${count(times)}`).join(', ')
  return {
    subject: subjectOf(summary),
    amounts: amountsOf(summary),
    hasSurvived: isOver && passed && findings.every(({ hits }) => hits === 0),
    faults,
    faultsText:
      coverage === undefined ? '' : kinds ? `${plural(faultCountOf(coverage), 'fault')}: ${kinds}` : 'no planned fault',
    gaps: gapsOf(summary),
    comparison: comparisonText(summary, { isOver }),
  }
}

function subjectOf(summary: CampaignSummary): string {
  const { revision, systemVersions, startedAt = '', endedAt = '' } = summary
  // A campaign may be resumed days later.
  const isResumed = String(summary.command).includes(' --resume')
  const ms = isResumed ? 1000 * (summary.coverage?.real?.seconds ?? -1) : Date.parse(endedAt) - Date.parse(startedAt)
  const names = [
    systemOf(summary),
    systemVersions && `(${systemVersions.join(', ')})`,
    revision && `at ${revisionText(revision)}`,
  ]
  return [names.filter(Boolean).join(' '), ms >= 0 && `for ${lengthText(ms)}`].filter(Boolean).join(', ')
}

function lengthText(ms: number): string {
  if (ms >= 90 * 60_000) return `${(ms / 3_600_000).toFixed(1)} h`
  return ms >= 100_000 ? `${Math.round(ms / 60_000)} min` : duration(Math.max(1, Math.round(ms / 1000)) * 1e6)
}

/** Older releases counted the runs and operations of both modes together. */
function amountsOf({ coverage, finished, mode }: CampaignSummary): string[] {
  const { sim, real, operations } = coverage ?? {}
  const amount = (kind: string, { runs = 0, operations: own }: Pick<Pace, 'runs' | 'operations'>): string =>
    `${plural(runs, `${kind}run`)}${own === undefined ? '' : ` with ${plural(own, 'operation')}`}`
  if ((sim ?? real)?.runs !== undefined)
    return [...(sim ? [amount('simulated ', sim)] : []), ...(real ? [amount('real ', real)] : [])]
  const kind = mode === undefined ? '' : mode === 'sim' ? 'simulated ' : 'real '
  return [amount(kind, { runs: finished, ...(operations !== undefined && { operations }) })]
}
