/** Judges whether a connected majority served. Only a liveness check can fail the run or leave it undecided, and a stall alone is a warning. */
import { type Absence, hasFailed } from '../../../../nemesis/plan/liveness-check.ts'
import { refusalsText } from '../../../../nemesis/recovery/refusals.ts'
import { overlap } from '../../../../results/analysis/timeline/timeline.ts'
import { duration, moment } from '../../../../results/format/figures.ts'
import { anomalyFailure } from '../../../../results/store/failure.ts'
import { shownOperation } from '../../../../results/store/operations.ts'
import type { Failure, StallKind, Warning } from '../../../../results/store/outcome.ts'
import { type Promising, whyUnpromised } from './exemptions.ts'
import type { RunPeriods } from './periods.ts'
import { type Stall, stallsIn } from './stalls.ts'

export function judgeProgress(periods: RunPeriods, kind: Promising): (Failure | Warning)[] {
  if (kind.promises?.progress === false) return []
  const { absences } = periods
  const failed = absences.find(hasFailed)
  if (failed) return [noProgress(failed, periods)]
  // If a system that promises nothing never fails over, the warning about that says it all.
  const unserved = absences.filter(
    (each) =>
      each.servedBy === undefined &&
      (whyUnpromised(each, kind) === undefined || each.nodes.includes(each.leader ?? '')),
  )
  const stalls = stallsIn(periods).filter((stall) => !absences.some((each) => overlap(each, stall)))
  const first = unserved[0] ?? stalls[0]
  if (first === undefined) return []
  const exemption = unserved[0]?.excuse?.text ?? whyUnpromised(first, kind) ?? whyUndecided(first, absences)
  return [
    {
      kind: 'no-progress',
      sentence: stallText(first, periods),
      excuse: exemption,
      isPartial: first.isPartial === true,
    },
  ]
}

/** A majority has stalled for the whole bound, but may have consisted of learners. */
export function undecidedProgress(periods: RunPeriods): string[] {
  const absence = periods.absences.find(({ excuse }) => excuse?.remedy)
  if (absence?.excuse === undefined) return []
  return [`${stallText(absence, periods)} This may be a failure, but ${absence.excuse.text}. ${absence.excuse.remedy}`]
}

function whyUndecided({ absent }: Stall, absences: readonly Absence[]): string {
  const later = absences.find(
    (each) => each.servedBy !== undefined && absent.every((node) => each.absent.includes(node)),
  )
  if (later === undefined) return 'a correct system may need longer'
  return `in a liveness check, a majority served without ${later.absent.join(', ')} after ${duration(later.toUs - later.fromUs)}`
}

function noProgress(absence: Absence, periods: RunPeriods): Failure {
  const { fromUs, nodes, toUs } = absence
  const during = periods.changes.filter(({ invocation }) => fromUs < invocation.timeUs && invocation.timeUs < toUs)
  const failed = nodes.flatMap((node) => during.findLast(({ invocation }) => invocation.node === node) ?? [])
  const core = failed.map(shownOperation).sort((a, b) => a.callUs - b.callUs)
  const guarantee = `a connected majority ${absence.lacksOnlyReads ? 'serves reads' : 'acknowledges writes'}`
  const sentence = stallText(absence, periods)
  const anomaly = { key: '', class: 'no progress', sentence, core, guarantee, confirmed: false }
  return { ...anomalyFailure(anomaly, [toUs]), stall: kindOf(absence, periods) }
}

/** A leader inside the majority should serve under any partition, so that fact comes first. */
function kindOf({ isPartial, lacksOnlyReads, nodes, toUs }: Absence, { reigns }: RunPeriods): StallKind {
  if (lacksOnlyReads) return 'of-reads'
  const possible = reigns.filter((reign) => nodes.includes(reign.node) && reign.fromUs < toUs && toUs <= reign.toUs)
  if (possible.length > 0) return possible.some((reign) => toUs <= reign.observedUs) ? 'under-leader' : 'of-writes'
  if (isPartial) return 'in-partial-partition'
  return reigns.length > 0 ? 'without-leader' : 'of-writes'
}

function stallText(stall: Stall & Partial<Absence>, { reigns }: RunPeriods): string {
  const { faults, fromUs, isCalm, isPartial, lacksOnlyReads, nodes, refusals = [], toUs } = stall
  const during = faults.map(({ fault, text }) => `${fault} (${text})`).join(' and ')
  const last = reigns.filter((reign) => reign.fromUs < toUs && toUs <= reign.toUs)
  const leaders = last.flatMap((reign) => (reign.fromUs <= fromUs && toUs <= reign.observedUs ? reign.node : []))
  const elected = last.filter((reign) => reign.fromUs > fromUs)
  return [
    `No ${lacksOnlyReads ? 'read' : 'write'} succeeded from ${moment(fromUs)} to ${moment(toUs)}, although the majority ${nodes.join(', ')} was connected.`,
    ...(during === '' ? [] : [`This was during ${during}${isCalm ? ', on a cluster that had been healthy' : ''}.`]),
    ...(isPartial ? ['The partition was partial.'] : []),
    ...(leaders.length > 0 ? [`${leaders.join(' and ')} had not stepped down as leader.`] : []),
    ...elected.map((reign) => `${reign.node} became leader at ${moment(reign.fromUs)}.`),
    ...(refusals.length > 0 ? [`The last errors were ${refusalsText(refusals)}.`] : []),
  ].join(' ')
}
