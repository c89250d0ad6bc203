/** The picture of a failure, in order of time: the faults, the leaders, and the operations or events that show it. */
import { mapFocus } from 'porcupine-ts'
import { corePicture } from 'porcupine-ts/visualize'
import { hasFailed } from '../../../../nemesis/plan/liveness-check.ts'
import { traitsOf } from '../../../../nemesis/registry.ts'
import { duration, moment } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import { deathOf, explainedAt } from '../../../headline/moments.ts'
import { type AnomalyFailure, type Failure, failureIn, isAboutLiveness, ruleBehind } from '../../../store/failure.ts'
import { actorOf, type ShownOperation } from '../../../store/operations.ts'
import type { Fact } from '../../../store/origin.ts'
import type { Anomaly } from '../../../store/outcome.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { responseLines } from '../../../text/run/responses.ts'
import { type Band, bandsOf } from './bands.ts'
import { type Step, withContext } from './context.ts'

/** Holds only for linearizability. Other guarantees may allow a read to miss an acknowledged write. */
const inRealTime =
  ' Vertical lines mark responses. An operation that begins to the right of a line must see its effect.'

/** `undefined` if the failure has no moment to show. `below` comes between the picture and its proof. */
export function failurePicture(run: LoadedRun, endUs: number, id?: string, below?: Html): Html | undefined {
  const failure = failureIn(run.outcome, id)
  if (failure === undefined) return undefined
  if (failure.anomaly?.core.length) return anomalyPicture(run, failure, endUs, below)
  const steps = eventSteps(run, failure, endUs)
  if (steps.length === 0) return undefined
  // A system that is stuck shows it long after the last fault.
  const lastFaults = failure.type === 'recovery' ? lastFaultsOf(run, endUs) : []
  const focus = [...steps, ...lastFaults].map(({ toUs }) => toUs)
  const whole = withContext(run, { steps, focus, struck: struckBy(run, failure.origin) }, endUs)
  return whole.rows.some(({ kind }) => kind !== 'event')
    ? corePicture({ label: 'timeline of the failure', at: moment, ...whole, below }, [])
    : undefined
}

/** The faults up to the first one that left the cluster without service. Later faults met a cluster that was stuck already. */
function lastFaultsOf(run: LoadedRun, endUs: number): Band[] {
  const bands = bandsOf(run, endUs)
  const servedUs = run.history.findLast(({ type }) => type === 'ok')?.timeUs ?? endUs
  const [next] = bands.filter(({ fromUs }) => fromUs > servedUs)
  return bands.filter(({ fromUs }) => fromUs <= (next?.fromUs ?? endUs)).slice(-3)
}

/** The ids of the faults behind the struck calls that the clues name, and behind the first damage in the trail. */
function struckBy({ evidence }: LoadedRun, origin: Failure['origin']): string[] {
  const { strikes = [], trail = [] } = origin?.clues ?? {}
  const hits = trail.flatMap(({ rows }) => rows).filter((row) => row.type === 'disk-hit' && row.effect !== 'power-cut')
  const latestFirst = evidence
    .filter(({ effect, isOwn, planned }) => effect !== undefined && traitsOf(planned.fault, isOwn).followsDiskWork)
    .toSorted((a, b) => (b.beganUs ?? 0) - (a.beganUs ?? 0))
  return [...strikes, ...hits.slice(0, 1)].flatMap(
    ({ node, timeUs }) =>
      latestFirst.find(({ beganUs = Infinity, resolved }) => beganUs <= timeUs && resolved?.nodes.includes(node))
        ?.planned.id ?? [],
  )
}

function anomalyPicture(
  run: LoadedRun,
  { anomaly, id, origin }: AnomalyFailure,
  endUs: number,
  below: Html | undefined,
): Html {
  const { proof, guarantee, confirmed, arrows = [] } = anomaly
  const core = anomaly.core.toSorted((a, b) => a.callUs - b.callUs)
  const operations = core.map(operationStep)
  const broken = invariantStep(run, id)
  const { timeUs: explainedUs, period } = explainedAt(run.outcome, id) ?? {}
  const moments = explainedUs === undefined ? operations.flatMap(({ fromUs, toUs }) => [fromUs, toUs]) : [explainedUs]
  const facts = origin?.facts ?? []
  const stall = stallSteps(run, anomaly, facts)
  const focus = stall.length > 0 ? stall.map(({ toUs }) => toUs) : [...moments, ...broken.map(({ fromUs }) => fromUs)]
  const steps = [...operations, ...lossSteps(facts, core), ...stall, ...broken]
  const context = withContext(run, { steps, focus, period, struck: struckBy(run, origin) }, endUs)
  const ofBars = `The bar of an operation spans from request to response.${guarantee === undefined ? inRealTime : ''}`
  const whole = {
    label: 'timeline of the anomaly',
    at: moment,
    ...context,
    caption: `${ofBars} ${context.caption}`.trim(),
  }
  const [heading, ...responses] = responseLines(core)
  const searched = confirmed ? ' An exhaustive search confirms it.' : ''
  const rows = anomaly.core.map((each) => core.indexOf(each))
  const wrong = mapFocus(anomaly.focus, (place) => rows[place])
  return html`${corePicture({ ...whole, below }, arrows, proof, wrong)}
<p class="note">${guarantee === undefined ? '' : `This ${isAboutLiveness(anomaly.class) ? 'run' : 'workload'} checks that ${guarantee}.`}</p>
${proof && html`<p class="note">No order fits the times and responses of these operations.${searched}</p>`}
${heading && html`<details><summary>Raw responses</summary><pre class="output">${responses.map((line) => html`${line.trim()}\n`)}</pre></details>`}`
}

/** The operations between which a value was lost, unless the core has them. */
function lossSteps(facts: readonly Fact[], core: readonly ShownOperation[]): Step[] {
  const loss = facts.find((fact) => fact.type === 'loss')
  if (loss === undefined || loss.isLater) return []
  return [
    { ...loss.had, text: 'showed the value for the last time' },
    { ...loss.lacked, text: 'lacked the value for the first time' },
  ]
    .filter(({ callUs, timeUs }) => !core.some((each) => each.callUs === callUs && each.returnUs === timeUs))
    .map(({ node, timeUs, text }) => eventStep(timeUs, { name: node, text }))
}

/** The beginning of a stall. Its operations are only the last ones that failed, and the faults of that time explain nothing. */
function stallSteps({ outcome }: LoadedRun, anomaly: Anomaly, facts: readonly Fact[]): Step[] {
  const wait = outcome?.examinations?.flatMap(({ absences }) => absences).find(hasFailed)
  if (anomaly.class !== 'no progress' || wait === undefined) return []
  const sinceUs = facts.find((fact) => fact.type === 'stalled-since')?.lastOkUs
  return [
    ...(sinceUs === undefined ? [] : [eventStep(sinceUs, { name: '', text: 'last acknowledged write' })]),
    eventStep(wait.fromUs, { name: '', text: `the wait for the majority ${wait.nodes.join(', ')} began` }),
  ]
}

function operationStep(operation: ShownOperation): Step {
  const { text, node, callUs: start, returnUs } = operation
  const took = returnUs === undefined ? 'may take effect at any later time' : `took ${duration(returnUs - start)}`
  const detail = `${node === undefined ? '' : `on ${node}, `}${took}`
  const bars = [{ start, end: returnUs ?? Number.POSITIVE_INFINITY, title: text }]
  const row = { kind: 'core', when: moment(start), name: actorOf(operation), text, detail, bars } as const
  return { row, node, fromUs: start, toUs: returnUs ?? start }
}

/** The events that show a failure without an anomaly. */
function eventSteps(run: LoadedRun, { id, type }: Failure, endUs: number): Step[] {
  const { history, outcome } = run
  const [broken, death] = [invariantStep(run, id), deathOf(run, id)]
  if (death) {
    const text = death.cause === 'runaway' ? death.how : `crashed (${death.how})`
    return [...broken, eventStep(death.timeUs, { name: death.node, text })]
  }
  if (type !== 'recovery') return type === 'rule' ? broken : []
  const served = history.findLast(({ type }) => type === 'ok')
  const isServing = served === undefined || outcome?.recovery?.servedMs !== undefined
  return [
    ...broken,
    ...(isServing ? [] : [eventStep(served.timeUs, { name: '', text: 'last successful operation' })]),
    eventStep(endUs, { name: '', text: 'the run ended without recovery' }),
  ]
}

function invariantStep({ outcome }: LoadedRun, id: string): Step[] {
  const invariant = ruleBehind(outcome, id)
  if (invariant === undefined) return []
  const { node, name, timeUs } = invariant
  return [eventStep(timeUs, { name: node, text: `broke the invariant “${name.replaceAll('-', ' ')}”` })]
}

function eventStep(timeUs: number, { name, text }: { name: string; text: string }): Step {
  const bars = [{ start: timeUs, title: text }]
  return { fromUs: timeUs, toUs: timeUs, row: { kind: 'event', when: moment(timeUs), name, text, bars } }
}
