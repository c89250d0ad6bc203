/** The picture of a failure, in order of time: the faults, the leaders, and the operations or events that show it. */
import { mapFocus } from 'porcupine-ts'
import { corePicture } from 'porcupine-ts/visualize'
import { hasFailed } from '../../../../nemesis/plan/liveness-check.ts'
import { duration, moment } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import { failureOf } from '../../../store/messages.ts'
import { actorOf, type ShownOperation } from '../../../store/operations.ts'
import type { Fact } from '../../../store/origin.ts'
import { type Anomaly, isDeathOutcome, type Outcome } from '../../../store/outcome.ts'
import { isAboutLiveness } from '../../../store/problems.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { responseLines } from '../../../text/run/responses.ts'
import { type Band, bandsOf } from './bands.ts'
import { type Step, withContext } from './context.ts'

/** Holds only for linearizability. Other guarantees may allow a read to miss an acknowledged write. */
const inRealTime =
  ' Vertical lines mark responses. An operation that begins to the right of a line must see its effect.'

/** `undefined` if the outcome has no moment to show. `below` comes between the picture and its proof. */
export function failurePicture(run: LoadedRun, endUs: number, below?: Html): Html | undefined {
  const { outcome } = run
  if (outcome === undefined) return undefined
  if (outcome.anomaly !== undefined && outcome.anomaly.core.length > 0)
    return anomalyPicture(run, outcome.anomaly, endUs, below)
  const steps = eventSteps(run, outcome, endUs)
  if (steps.length === 0) return undefined
  // A system that is stuck shows it long after the last fault.
  const lastFaults = outcome.outcome === 'stuck' ? lastFaultsOf(run, endUs) : []
  const focus = [...steps, ...lastFaults].map(({ toUs }) => toUs)
  const whole = withContext(run, { steps, focus }, endUs)
  return whole.rows.some(({ kind }) => kind !== 'event')
    ? corePicture({ label: 'timeline of the failure', at: moment, ...whole, below }, [])
    : undefined
}

/** Those up to the first one that left the cluster without service. Later faults met a cluster that was stuck already. */
function lastFaultsOf(run: LoadedRun, endUs: number): Band[] {
  const bands = bandsOf(run, endUs)
  const servedUs = run.history.findLast(({ type }) => type === 'ok')?.timeUs ?? endUs
  const [next] = bands.filter(({ fromUs }) => fromUs > servedUs)
  return bands.filter(({ fromUs }) => fromUs <= (next?.fromUs ?? endUs)).slice(-3)
}

function anomalyPicture(run: LoadedRun, anomaly: Anomaly, endUs: number, below: Html | undefined): Html {
  const { proof, guarantee, confirmed, arrows = [] } = anomaly
  const core = anomaly.core.toSorted((a, b) => a.callUs - b.callUs)
  const operations = core.map(operationStep)
  const lastUs = Math.max(...operations.map(({ toUs }) => toUs))
  const broken = invariantStep(run.outcome).filter(({ fromUs }) => fromUs <= lastUs)
  const { timeUs: explainedUs, period } = run.outcome?.explained ?? {}
  const moments = explainedUs === undefined ? operations.flatMap(({ fromUs, toUs }) => [fromUs, toUs]) : [explainedUs]
  const focus = [...moments, ...broken.map(({ fromUs }) => fromUs)]
  const facts = run.outcome?.problems?.find((each) => each.anomaly !== undefined)?.origin?.facts ?? []
  const stall = stallSteps(run, anomaly, facts)
  const steps = [...operations, ...lossSteps(facts, core), ...stall, ...broken]
  const context = withContext(
    run,
    { steps, focus: stall.length > 0 ? stall.map(({ toUs }) => toUs) : focus, period },
    endUs,
  )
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
function eventSteps({ events, history }: LoadedRun, outcome: Outcome, endUs: number): Step[] {
  const broken = invariantStep(outcome)
  if (outcome.outcome === 'invariant') return broken
  if (isDeathOutcome(outcome.outcome)) {
    const { timeUs } = failureOf(outcome, events, endUs)
    const death = events.find((event) => event.type === 'node-dead' && event.timeUs === timeUs)
    if (death?.type !== 'node-dead') return broken
    return [
      ...broken,
      eventStep(timeUs, { name: death.node, text: death.cause === 'runaway' ? death.how : `crashed (${death.how})` }),
    ]
  }
  if (outcome.outcome !== 'stuck') return []
  const served = history.findLast(({ type }) => type === 'ok')
  const isServing = served === undefined || outcome.recovery?.servedMs !== undefined
  return [
    ...broken,
    ...(isServing ? [] : [eventStep(served.timeUs, { name: '', text: 'last successful operation' })]),
    eventStep(endUs, { name: '', text: 'the run ended without recovery' }),
  ]
}

function invariantStep(outcome: Outcome | undefined): Step[] {
  if (outcome?.invariant === undefined) return []
  const { node, name, timeUs } = outcome.invariant
  return [eventStep(timeUs, { name: node, text: `broke the invariant “${name.replaceAll('-', ' ')}”` })]
}

function eventStep(timeUs: number, { name, text }: { name: string; text: string }): Step {
  const bars = [{ start: timeUs, title: text }]
  return { fromUs: timeUs, toUs: timeUs, row: { kind: 'event', when: moment(timeUs), name, text, bars } }
}
