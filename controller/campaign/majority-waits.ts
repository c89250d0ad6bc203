/**
 * Decides how long the runs of a campaign on real processes wait for a majority. Only one of them waits in vain for the
 * whole bound. Later runs wait for a multiple of the failovers that were measured, and cannot fail for that.
 *
 * The same holds for a node that answers nothing. Later runs give it a few failovers, and can only show the same finding again.
 */

import { promisedProgress } from '../../cluster/interfaces/system-kind.ts'
import { failoverBoundMs, stallMs } from '../../nemesis/liveness/bound.ts'
import { measuredFailoverUs } from '../../nemesis/plan/liveness-check.ts'
import { soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { isFailure } from '../../results/store/outcome.ts'
import { withoutHasteFailures } from '../investigate/stalls.ts'
import { systemNamed } from '../planning/inputs/parts.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'

/** A wait that cannot fail the campaign gets at most this share of its time. */
const unpromisedShare = 0.25

export class MajorityWaits {
  readonly #forMs: number
  /** The run that may wait for long although the system promises no progress. */
  #longWaitRunId: string | undefined
  #slowestMs: number | undefined
  #hasWaitedInVain = false
  /** The failed recovery of the first run that has waited in vain for such a node. */
  #hang: Wanted | undefined

  constructor(forMs: number) {
    this.#forMs = forMs
  }

  /** Virtual time is cheap, and a simulated run must not depend on earlier ones. */
  limited(planned: PlannedRun): PlannedRun {
    if (planned.mode === 'sim') return planned
    const waits = { majorityMs: this.#waitMsFor(planned), isHangKnown: this.#hang !== undefined }
    return { ...planned, ending: { ...planned.ending, ...waits } }
  }

  /** The same run without the failures that a longer wait for a node might have prevented. */
  proven(finished: FinishedRun): FinishedRun {
    const isHasty = finished.outcome.recovery?.silent?.isHangKnown
    return isHasty && this.#hang ? withoutHasteFailures(finished, { stall: this.#hang }) : finished
  }

  /** Returns the time for which the run has waited in vain, which later runs will not need. */
  learn({ mainMs, outcome, plan, run }: FinishedRun): number {
    const absences = outcome.examinations?.flatMap((each) => each.absences) ?? []
    const measuredUs = measuredFailoverUs(absences)
    if (measuredUs !== undefined) this.#slowestMs = Math.max(this.#slowestMs ?? 0, measuredUs / 1000)
    const hang =
      run.mode === 'real' && outcome.recovery?.silent && run.failures.find((each) => each.outcome === 'stuck')
    if (hang) this.#hang ??= soughtOf(hang).finding
    const boundMs = failoverBoundMs(plan.recoveryMs)
    const hasUsedBound = isFailure(run.outcome) && run.seconds * 1000 - (mainMs ?? plan.durationMs) >= boundMs
    const missed = run.id === this.#longWaitRunId ? absences.find(({ servedBy }) => servedBy === undefined) : undefined
    this.#hasWaitedInVain ||= hasUsedBound || missed !== undefined
    return hasUsedBound ? boundMs : missed ? (missed.toUs - missed.fromUs) / 1000 : 0
  }

  #waitMsFor({ id, plan }: PlannedRun): number | undefined {
    const measuredMs = this.#slowestMs === undefined ? undefined : Math.ceil(stallMs(this.#slowestMs))
    if (this.#hasWaitedInVain) return measuredMs ?? 0
    if (plan.examination === undefined || promisedProgress(systemNamed(plan.system.name))) return undefined
    if ((this.#longWaitRunId ?? id) !== id) return measuredMs
    this.#longWaitRunId = id
    return Math.min(failoverBoundMs(plan.recoveryMs), Math.max(stallMs(0), Math.round(unpromisedShare * this.#forMs)))
  }
}
