/** The moments at which a failure happened. Each function takes the failure with `id`, or else the one that decides the run. */
import { crashesIn, type Death } from '../../cluster/interfaces/crashes.ts'
import { failureIn, lastResponseUs, ruleBehind } from '../store/failure.ts'
import type { Explanation } from '../store/outcome.ts'
import type { LoadedRun } from '../store/run.ts'
import { explain } from './why.ts'

export type FailureMoment = NonNullable<Explanation['explained']>

type Run = Pick<LoadedRun, 'events' | 'outcome'>

/** When it showed: the last response of an anomaly, the death of a node, the report of a data race, or else the end of the run. */
export function shownAt(run: Run, endUs: number, id?: string): FailureMoment {
  const { anomaly, timesUs: [firstUs] = [], type } = failureIn(run.outcome, id) ?? {}
  const [lastUs, death] = [lastResponseUs(anomaly?.core), deathOf(run, id)]
  if (lastUs !== undefined) return { timeUs: lastUs, what: 'the last response of the anomaly arrived' }
  if (death)
    return { timeUs: death.timeUs, what: `${death.node} ${death.cause === 'runaway' ? 'was stopped' : 'crashed'}` }
  if (type === 'race' && firstUs !== undefined) return { timeUs: firstUs, what: 'the data race was reported' }
  return { timeUs: endUs, what: 'the run ended' }
}

/** The first death of a crash. If only its words were stored, the events have it. */
export function deathOf({ events, outcome }: Run, id?: string): Death | undefined {
  const { death, timesUs: [firstUs] = [], type } = failureIn(outcome, id) ?? {}
  if (death || type !== 'crash') return death
  const deaths = [...crashesIn(events), ...crashesIn(events, { mayExitIfRemoved: false })]
  return deaths.find(({ timeUs }) => timeUs === (firstUs ?? timeUs))
}

/**
 * The moment around which a report shows messages, logs and nodes: when it first went wrong, as far as that is known.
 * Clients may notice it much later.
 */
export function brokeAt(run: Run, endUs: number, id?: string): FailureMoment {
  const [invariant, explained] = [ruleBehind(run.outcome, id), explainedAt(run.outcome, id)]
  const inside = invariant && { timeUs: invariant.timeUs, what: `${invariant.node} broke an invariant` }
  const known = [inside ?? [], explained ?? [], shownAt(run, endUs, id)].flat()
  const earliest = known.reduce((first, each) => (each.timeUs < first.timeUs ? each : first))
  return { ...earliest, ...(explained?.period && { period: explained.period }) }
}

/** The response or event that its cause is about. */
export function explainedAt(outcome: Run['outcome'], id?: string): FailureMoment | undefined {
  return explain(failureIn(outcome, id) ?? outcome ?? {}).explained
}

/** The moments whose messages a reader of the report will look for. A further failure gets only the one at which it opens. */
export function failureTimes(run: Run, endUs: number): number[] {
  const { outcome } = run
  const { period, timeUs } = explainedAt(outcome) ?? {}
  const calls = (failureIn(outcome)?.anomaly?.core ?? []).slice(0, 12).map(({ callUs }) => callUs)
  const first = [
    ruleBehind(outcome)?.timeUs,
    timeUs,
    period?.fromUs,
    period?.toUs,
    shownAt(run, endUs).timeUs,
    ...calls,
  ]
  const further = (outcome?.failures ?? []).map(({ id }) => brokeAt(run, endUs, id).timeUs)
  return [...first.filter((each) => each !== undefined), ...further.filter((each) => !first.includes(each))]
}
