/** The picture of an anomaly: its operations, what a single copy would hold, and what happened to the nodes meanwhile. */
import { corePicture, type Row } from 'porcupine-ts/visualize'
import type { ShownOperation } from '../store/operations.ts'
import { actorOf } from '../store/operations.ts'
import type { Anomaly } from '../store/outcome.ts'
import type { LoadedRun } from '../store/run.ts'
import { leaderships } from '../store/statistics.ts'
import { bandsOf } from './data.ts'
import { duration, moment, momentsOf } from './figures.ts'
import { type Html, html } from './html.ts'
import { nearUs } from './why.ts'

/** Of more faults or leaders, the latest are drawn. */
const contextsAtMost = 3

/** Holds only for linearizability. Other guarantees may allow a read to miss an acknowledged write. */
const inRealTime =
  ', and the op took effect somewhere in it. Lines mark answers: what begins to the right must see their effect'

export function anomalyPart(run: LoadedRun, anomaly: Anomaly, endUs: number): Html {
  const core = anomaly.core.toSorted((a, b) => a.callUs - b.callUs)
  if (core.length === 0) return html``
  const at = momentsOf(core)
  const { proof, guarantee, confirmed, arrows = [] } = anomaly
  const rows = core.map((operation, place): Row => {
    const { text, node, callUs: start, returnUs: end = Number.POSITIVE_INFINITY } = operation
    const took = end === Number.POSITIVE_INFINITY ? 'never answered' : `took ${duration(end - start)}`
    const detail = `${node === undefined ? '' : `at ${node}, `}${at(start)}, ${took}`
    return {
      kind: 'core',
      name: actorOf(operation),
      number: place + 1,
      text,
      detail,
      bars: [{ start, end, title: text }],
    }
  })
  const whole = {
    label: `ops that ${guarantee === undefined ? 'contradict each other' : 'must not occur'}`,
    at,
    rows: [...rows, ...contextOf(run, core, endUs)],
    caption: `A bar lasts from request to answer${guarantee === undefined ? inRealTime : ''}. Time is not to scale.`,
  }
  const searched = confirmed ? ' An exhaustive search of all orders confirms it.' : ''
  return html`${corePicture(whole, arrows, proof)}
<p class="note">${guarantee === undefined ? '' : `This workload checks that ${guarantee}.`}</p>
${proof && html`<p class="note">So no order fits the times and answers of these ops.${searched}</p>`}`
}

/** What broke first inside the nodes, and the faults and leaders around a call, an answer, or that moment. */
function contextOf(
  { outcome, events, evidence }: LoadedRun,
  operations: readonly ShownOperation[],
  endUs: number,
): Row[] {
  const lastUs = Math.max(...operations.map(({ callUs, returnUs = callUs }) => returnUs))
  const invariant =
    outcome?.invariant !== undefined && outcome.invariant.timeUs <= lastUs ? outcome.invariant : undefined
  const moments = [
    ...operations.flatMap(({ callUs, returnUs = callUs }) => [callUs, returnUs]),
    invariant?.timeUs ?? lastUs,
  ]
  const isMeanwhile = ({ fromUs, toUs }: { readonly fromUs: number; readonly toUs: number }) =>
    moments.some((timeUs) => fromUs <= timeUs && timeUs <= toUs)
  const row = (name: string, text: string, fromUs: number, toUs: number): Row => {
    const detail = `${moment(Math.max(0, fromUs))} to ${moment(toUs)}`
    return { kind: 'context', name, text, detail, bars: [{ start: fromUs, end: toUs, title: text }] }
  }
  // A fault that had just ended still has effects, and one that begins soon after an answer may have undone it.
  const faults = bandsOf(evidence, endUs).filter(
    ({ fromUs, toUs }) => fromUs < lastUs && isMeanwhile({ fromUs: fromUs - nearUs, toUs: toUs + nearUs }),
  )
  const leaders = leaderships(events, endUs).filter(isMeanwhile)
  return [
    ...(invariant === undefined
      ? []
      : [
          {
            kind: 'event' as const,
            name: invariant.node,
            text: `broke ${invariant.name.replaceAll('-', ' ')}`,
            detail: moment(invariant.timeUs),
            bars: [{ start: invariant.timeUs, title: invariant.sentence }],
          },
        ]),
    ...leaders
      .slice(-contextsAtMost)
      .map(({ node, term, fromUs, toUs }) => row(node, `believed that it led, in term ${term}`, fromUs, toUs)),
    ...faults
      .slice(-contextsAtMost)
      .map(({ id, fault, target, fromUs, toUs }) => row(id, `${fault}: ${target}`, fromUs, toUs)),
  ]
}
