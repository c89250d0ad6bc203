/** Collects what the runs of a campaign have tested, for the table in its summary. */
import { messageRules } from '../../cluster/interfaces/audit-settings.ts'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import { allScenarios } from '../../nemesis/scenarios/scenarios.ts'
import {
  type Coverage,
  type CoverageItem,
  coverageRows,
  diskCoverage,
  paceOf,
} from '../../results/analysis/coverage/coverage.ts'
import {
  type CoveragePointRow,
  coveragePointRows,
  noCoveragePoints,
  withRun,
} from '../../results/analysis/coverage/rows.ts'
import { emptyTally, livenessCheckCount, type Tally, withTally } from '../../results/analysis/coverage/tally.ts'
import { totalTime } from '../../results/analysis/coverage/time-spent.ts'
import { type CampaignRun, isPlanned } from '../../results/findings/finding.ts'
import type { PlannedRuns } from '../run/parallel/planned-run.ts'

export class CampaignCoverage {
  readonly #items = new Map<Mode, readonly CoverageItem[]>()
  /** Simulated runs are only summed up. Real ones are kept by their ids, as a run may be repeated. */
  #simulated = { coveragePoints: noCoveragePoints, tally: emptyTally, us: 0 }
  readonly #real = new Map<string, CampaignRun>()
  /** The time in which at least one cluster ran. */
  #realSeconds = 0
  /** The periods that it includes, in order. They do not overlap. */
  readonly #periods: { readonly fromMs: number; readonly toMs: number }[] = []

  /** Adds the runs of an earlier process, and their time if its summary has it. */
  resume(runs: readonly CampaignRun[], before: Coverage | undefined): void {
    for (const run of runs) this.#real.set(run.id, run)
    this.#realSeconds += before?.real?.seconds ?? runs.reduce((sum, run) => sum + (tallyIn(run) ? run.seconds : 0), 0)
  }

  /** Adds a run that has just ended. */
  add(run: CampaignRun, nowMs = performance.now()): void {
    const tally = tallyIn(run)
    const seconds = tally === undefined ? 0 : run.seconds
    if (run.mode === 'sim') {
      const sum = this.#simulated
      const coveragePoints = withRun(sum.coveragePoints, run.situations)
      this.#simulated = { coveragePoints, tally: withTally(sum.tally, tally), us: sum.us + Math.round(seconds * 1e6) }
      return
    }
    this.#real.set(run.id, run)
    if (tally === undefined) return
    this.#addPeriod(nowMs - 1000 * seconds, nowMs)
  }

  /** A run may have begun before others that have already ended. */
  #addPeriod(beganMs: number, toMs: number): void {
    const overlapping = this.#periods.splice(this.#periods.findLastIndex((each) => each.toMs < beganMs) + 1)
    const fromMs = Math.min(beganMs, overlapping[0]?.fromMs ?? beganMs)
    const countedMs = overlapping.reduce((sum, each) => sum + each.toMs - each.fromMs, 0)
    this.#periods.push({ fromMs, toMs })
    this.#realSeconds += (toMs - fromMs - countedMs) / 1000
  }

  /** Learns what a part of the campaign can draw. Its options are valid once it has a run. */
  addPlanned(planned: PlannedRuns): void {
    if (!this.#items.has(planned.mode)) this.#items.set(planned.mode, planned.drawableItems?.() ?? [])
  }

  /** Both are empty or absent if no run was counted. */
  tested(): { readonly situations: CoveragePointRow[]; readonly coverage?: Coverage } {
    const real = [...this.#real.values()].reduce((sum, run) => withTally(sum, tallyIn(run)), emptyTally)
    const sim = this.#simulated.tally
    const tally = withTally(real, sim)
    const rows = coverageRows([...this.#items.values()].flat(), tally, allScenarios)
    const totals = [...this.#real.values()].reduce(
      (sum, run) => withRun(sum, run.situations),
      this.#simulated.coveragePoints,
    )
    if (tally.runs === 0) return { situations: coveragePointRows(totals) }
    const spent = totalTime([...this.#real.values()].flatMap((run) => (tallyIn(run) && run.spent) || []))
    const coverage = {
      operations: tally.operations,
      ...livenessCheckCount(tally.examinations),
      ...(tally.checkFaults && { checkFaults: tally.checkFaults }),
      ...(real.runs > 0 && {
        real: { ...paceOf(real, Math.round(this.#realSeconds * 1000) / 1000), ...(spent && { spent }) },
      }),
      ...(sim.runs > 0 && { sim: paceOf(sim, this.#simulated.us / 1e6) }),
      rows,
      ...(tally.singleNodeRuns === tally.runs && { isSingleNode: true as const }),
      ...(tally.checkedRules && { checkedRules: tally.checkedRules, ruleCount: messageRules.length }),
      ...diskCoverage(tally),
    }
    return { situations: coveragePointRows(totals, rows), coverage }
  }
}

function tallyIn(run: CampaignRun): Tally | undefined {
  return isPlanned(run) ? run.tally : undefined
}
