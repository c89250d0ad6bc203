/** The picture of a failure, in order of time: the faults, the leaders, and the operations or events that show it. */
import { corePicture } from 'porcupine-ts/visualize'
import { failureOf } from '../../store/messages.ts'
import { actorOf, type ShownOperation } from '../../store/operations.ts'
import { type Anomaly, isDeathOutcome, type Outcome } from '../../store/outcome.ts'
import { isAboutLiveness } from '../../store/problems.ts'
import type { LoadedRun } from '../../store/run.ts'
import { duration, moment, momentsOf } from '../wording/figures.ts'
import { type Html, html } from '../wording/html.ts'
import { responseLines } from '../wording/responses.ts'
import { bandsOf } from './bands.ts'
import { type Step, withContext } from './context.ts'

/** Holds only for linearizability. Other guarantees may allow a read to miss an acknowledged write. */
const inRealTime =
  ' Vertical lines mark responses. An operation that begins to the right of a line must see its effect.'

/** `undefined` if the outcome has no moment to show. */
export function failurePicture(run: LoadedRun, endUs: number): Html | undefined {
  const { outcome } = run
  if (outcome === undefined) return undefined
  if (outcome.anomaly !== undefined && outcome.anomaly.core.length > 0)
    return anomalyPicture(run, outcome.anomaly, endUs)
  const steps = eventSteps(run, outcome, endUs)
  if (steps.length === 0) return undefined
  // A system that is stuck shows it long after the last fault.
  const lastFaults = outcome.outcome === 'stuck' ? bandsOf(run, endUs).slice(-3) : []
  const focus = [...steps, ...lastFaults].map(({ toUs }) => toUs)
  const whole = withContext(run, { steps, focus, at: moment }, endUs)
  return whole.rows.length > 1 ? corePicture({ label: 'timeline of the failure', at: moment, ...whole }, []) : undefined
}

function anomalyPicture(run: LoadedRun, anomaly: Anomaly, endUs: number): Html {
  const { proof, guarantee, confirmed, arrows = [] } = anomaly
  const core = anomaly.core.toSorted((a, b) => a.callUs - b.callUs)
  const at = formatOf(core)
  const operations = core.map((operation) => operationStep(operation, at))
  const lastUs = Math.max(...operations.map(({ toUs }) => toUs))
  const broken = invariantStep(run.outcome, at).filter(({ fromUs }) => fromUs <= lastUs)
  const { timeUs: explainedUs, period } = run.outcome?.explained ?? {}
  const moments = explainedUs === undefined ? operations.flatMap(({ fromUs, toUs }) => [fromUs, toUs]) : [explainedUs]
  const focus = [...moments, ...broken.map(({ fromUs }) => fromUs)]
  const steps = [...operations, ...lossSteps(run.outcome, core, at), ...broken]
  const whole = {
    label: 'timeline of the anomaly',
    at,
    ...withContext(run, { steps, focus, period, at }, endUs),
    caption: `The bar of an operation spans from request to response.${guarantee === undefined ? inRealTime : ''}`,
  }
  const [heading, ...responses] = responseLines(core)
  const searched = confirmed ? ' An exhaustive search confirms it.' : ''
  return html`${corePicture(whole, arrows, proof)}
<p class="note">${guarantee === undefined ? '' : `This ${isAboutLiveness(anomaly.class) ? 'run' : 'workload'} checks that ${guarantee}.`}</p>
${proof && html`<p class="note">No order fits the times and responses of these operations.${searched}</p>`}
${heading && html`<details><summary>Raw responses</summary><pre class="output">${responses.map((line) => html`${line.trim()}\n`)}</pre></details>`}`
}

/** The operations between which a value was lost, unless the core has them. */
function lossSteps(outcome: Outcome | undefined, core: readonly ShownOperation[], at: (us: number) => string): Step[] {
  const facts = outcome?.problems?.find(({ anomaly }) => anomaly !== undefined)?.origin?.facts
  const loss = facts?.find((fact) => fact.type === 'loss')
  if (loss === undefined) return []
  return [
    { ...loss.had, text: 'showed the value for the last time' },
    { ...loss.lacked, text: 'lacked the value for the first time' },
  ]
    .filter(({ callUs, timeUs }) => !core.some((each) => each.callUs === callUs && each.returnUs === timeUs))
    .map(({ node, timeUs, text }) => eventStep(timeUs, { name: node, text }, at))
}

/** Microseconds are needed only to tell the times of different operations apart. Each row says how long its own took. */
function formatOf(core: readonly ShownOperation[]): (us: number) => string {
  const times = core.flatMap(({ callUs, returnUs = callUs }) => [...new Set([moment(callUs), moment(returnUs)])])
  return new Set(times).size === times.length ? moment : momentsOf(core)
}

function operationStep(operation: ShownOperation, at: (us: number) => string): Step {
  const { text, node, callUs: start, returnUs } = operation
  const took = returnUs === undefined ? 'no response' : `took ${duration(returnUs - start)}`
  const detail = `${node === undefined ? '' : `on ${node}, `}${took}`
  const bars = [{ start, end: returnUs ?? Number.POSITIVE_INFINITY, title: text }]
  const row = { kind: 'core', when: at(start), name: actorOf(operation), text, detail, bars } as const
  return { row, node, fromUs: start, toUs: returnUs ?? start }
}

/** The events that show a failure without an anomaly. */
function eventSteps({ events, history }: LoadedRun, outcome: Outcome, endUs: number): Step[] {
  const broken = invariantStep(outcome, moment)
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

function invariantStep(outcome: Outcome | undefined, at: (us: number) => string): Step[] {
  if (outcome?.invariant === undefined) return []
  const { node, name, timeUs } = outcome.invariant
  return [eventStep(timeUs, { name: node, text: `broke the invariant “${name.replaceAll('-', ' ')}”` }, at)]
}

function eventStep(timeUs: number, { name, text }: { name: string; text: string }, at = moment): Step {
  const bars = [{ start: timeUs, title: text }]
  return { fromUs: timeUs, toUs: timeUs, row: { kind: 'event', when: at(timeUs), name, text, bars } }
}
