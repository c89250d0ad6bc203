/** The data that the page's program draws, as compressed JSON in the page. */

import { deflateRawSync } from 'node:zlib'
import type { Matched } from 'porcupine-ts/formats'
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { type Logs, readLogs } from '../../analysis/logs/logs.ts'
import { type RaftData, raftData } from '../../analysis/raft/sources.ts'
import { isolationsOf } from '../../analysis/timeline/isolations.ts'
import { endedAt, type Timeline, timelineOf } from '../../analysis/timeline/timeline.ts'
import { type VersionPeriod, versionPeriods } from '../../analysis/timeline/versions.ts'
import { type Code, type Excerpts, excerptsOf, stacksOf } from '../../headline/code.ts'
import { brokeAt, type FailureMoment } from '../../headline/moments.ts'
import { nodeOf } from '../../store/describe-event.ts'
import { brokenRules, cluesIn, type Failure, failureIn } from '../../store/failure.ts'
import type { ShownOperation } from '../../store/operations.ts'
import { outcomeOf, shownOperation } from '../../store/operations.ts'
import type { LoadedRun } from '../../store/run.ts'
import { anchorOf } from './links.ts'
import type { Diagram } from './messages/message-rows.ts'
import { diagramOf, failureMarks } from './messages/messages.ts'
import { type Band, bandsOf } from './panels/bands.ts'
import { memberStates, type NodeEvent, nodeEvents, type State, statesOf, withKnownTerms } from './panels/lane-states.ts'
import { type TrailRow, trailRows } from './trail-rows.ts'

/** Times are µs on the history's clock. */
export interface PageData extends Focus {
  readonly endUs: number
  readonly nodes: readonly string[]
  /** In order of call. Of a long run, only a part. */
  readonly ops: readonly Op[]
  readonly bands: readonly Band[]
  readonly throughput: Throughput
  readonly failuresUs: readonly number[]
  readonly states: readonly State[]
  /** The periods in which a node reached no majority. */
  readonly isolations: readonly Omit<State, 'state'>[]
  readonly members: readonly Omit<State, 'state'>[]
  readonly versions: readonly VersionPeriod[]
  readonly events: readonly NodeEvent[]
  readonly logs: Logs
  /** Absent if the run has no messages. */
  readonly diagram?: Diagram
  /** By the id of its section, what a further failure has in place of the first one's. */
  readonly further: Readonly<Record<string, Focus & Pick<Diagram, 'marks' | 'quoted'>>>
  readonly rules: readonly BrokenRule[]
  /** Absent if the messages do not show the state of Raft. */
  readonly raft?: RaftData
  readonly rows: readonly TrailRow[]
  /** The machine that made the run has put its code into its cache. */
  readonly hasKeptCode: boolean
  /** Only in a page that `serve` has made. */
  readonly code?: Excerpts
}

/** What the panels mark of one failure. */
interface Focus {
  /** When it first went wrong. */
  readonly broke: FailureMoment
  /** The ids of the anomaly's ops, in order of call. */
  readonly core: readonly number[]
}

export interface Additions {
  /** The failure with which the page opens. Default: the one that decides the run. */
  readonly id?: string | undefined
  /** A page with code must not be stored. */
  readonly code?: Code
}

export interface BrokenRule extends Pick<BrokenInvariant, 'name' | 'node' | 'timeUs' | 'index' | 'sentence'> {
  /** The messages that prove it. */
  readonly messageIds: readonly number[]
}

export interface Op extends ShownOperation {
  /** The index of its invocation in the history. */
  readonly id: number
  readonly outcome: 'ok' | 'fail' | 'info'
  /** When the client got a response or gave up. */
  readonly endUs: number
}

/** The successful ops per second in each step of time. It counts all ops, also those that the page leaves out. */
export interface Throughput {
  readonly stepUs: number
  /** `null` where no op was open, such as while the clients waited for the recovery. */
  readonly perSecond: readonly (number | null)[]
}

const stepsAtMost = 150
/** With fewer ops in a step on average, the throughput would mostly show chance. */
const leastOpsPerStep = 15
const eventsAtMost = 20_000
/** With more ops, a browser would need too much time and memory. Those of the anomaly come on top. */
export const opsAtMost = 200_000

/** The data before it is packed. Reads the nodes' logs from `run.dir`; everything else comes from `run`. */
export function pageData(run: LoadedRun, endUs: number, { id, code }: Additions = {}): PageData {
  const { outcome, operations } = run
  // The pauses of `--fail-fast` only preserve the state that the page is to show.
  const frozenAtUs = outcome?.frozenAtUs ?? Number.POSITIVE_INFINITY
  const events = withKnownTerms(run.events).filter(({ type, timeUs }) => type !== 'node-paused' || timeUs < frozenAtUs)
  const timeline = { ...timelineOf(events, run.evidence), nodes: nodesOf(run) }
  const broke = brokeAt(run, endUs, id)
  const others = furtherFailures(run, id)
  // A process has only one op open at a time, so process and call time identify it.
  const isIn = (failure: Failure | undefined, { invocation }: Matched): boolean =>
    failure?.anomaly?.core.some(
      ({ process, callUs }) => process === invocation.process && callUs === invocation.timeUs,
    ) === true
  const shown = sampled(
    operations,
    broke.timeUs,
    (each) => outcome?.failures.some((failure) => isIn(failure, each)) === true,
  )
  const coreOf = (failure: Failure | undefined): number[] =>
    shown.filter((each) => isIn(failure, each)).map(({ invocation }) => invocation.index)
  const ops = shown.map((operation): Op => {
    const { invocation, completion } = operation
    const more = { id: invocation.index, outcome: outcomeOf(operation), endUs: completion?.timeUs ?? endUs }
    return { ...shownOperation(operation), ...more }
  })
  const data = {
    endUs,
    nodes: timeline.nodes,
    ops,
    core: coreOf(failureIn(outcome, id)),
    bands: bandsOf(run, endUs),
    throughput: throughputOf(operations, endUs),
    failuresUs: outcome?.failures.flatMap(({ timesUs }) => timesUs) ?? [],
    states: statesOf(timeline, endUs),
    isolations: isolationStates(timeline, endUs),
    members: memberStates(timeline, endUs),
    versions: versionPeriods(events, endUs),
    events: nodeEvents(events).slice(0, eventsAtMost),
    logs: readLogs(run, broke.timeUs, broke.period?.toUs),
    broke,
    rows: [
      ...trailRows('outcome', cluesIn(outcome, id)),
      ...others.flatMap((each) => trailRows(anchorOf(each.id), each.origin?.clues)),
    ],
    hasKeptCode: run.environment.codeHash !== undefined,
    ...(code && { code: excerptsOf(stacksOf(run).flat(), code) }),
    rules: brokenRules(outcome).map(({ lines = [], ...rule }) => ({
      ...rule,
      messageIds: lines.flatMap(({ messageId }) => messageId ?? []),
    })),
  }
  const diagram = diagramOf({ ...run, events }, data, id)
  const further = others.map((failure) => {
    const focus = { broke: brokeAt(run, endUs, failure.id), core: coreOf(failure) }
    return [anchorOf(failure.id), { ...focus, ...failureMarks(run, focus.broke, failure.id) }]
  })
  const raft = raftData(run)
  return { ...data, further: Object.fromEntries(further), ...(diagram && { diagram }), ...(raft && { raft }) }
}

/** The failures that have their own section, below that of the failure `id`. */
export function furtherFailures({ outcome }: LoadedRun, id: string | undefined): Failure[] {
  return outcome?.failures.filter((failure) => failure !== failureIn(outcome, id)) ?? []
}

function isolationStates(timeline: Timeline, endUs: number): PageData['isolations'] {
  return timeline.nodes.flatMap((node) => {
    const parts = isolationsOf(timeline, node).flatMap((isolation) => isolation.parts)
    return endedAt(parts, endUs).map(({ fromUs, toUs, isIsolated, peers }) => {
      const text = isIsolated ? 'isolated' : `reaches no majority, cut off from ${peers.join(', ')}`
      return { node, fromUs, toUs, text }
    })
  })
}

function throughputOf(operations: readonly Matched[], endUs: number): Throughput {
  const steps = Math.max(2, Math.min(stepsAtMost, Math.floor(operations.length / leastOpsPerStep)))
  const stepUs = endUs / steps
  const stepOf = (timeUs: number) => Math.max(0, Math.min(steps - 1, Math.floor(timeUs / stepUs)))
  const oks = new Array<number | null>(steps).fill(null)
  for (const { invocation, completion } of operations) {
    const last = stepOf(completion?.timeUs ?? endUs)
    for (let step = stepOf(invocation.timeUs); step <= last; step++) oks[step] ??= 0
    if (completion?.type === 'ok') oks[last] = (oks[last] ?? 0) + 1
  }
  return { stepUs, perSecond: oks.map((each) => each && (each * 1e6) / stepUs) }
}

/** Of a long run, keeps all ops near a moment, those that are needed, and an even sample of the others. */
function sampled(
  operations: readonly Matched[],
  timeUs: number,
  isNeeded: (operation: Matched) => boolean,
): readonly Matched[] {
  const { length } = operations
  if (length <= opsAtMost) return operations
  const near = opsAtMost / 2
  const middle = operations.findLastIndex(({ invocation }) => invocation.timeUs <= timeUs)
  const first = Math.max(0, Math.min(middle - near / 2, length - near))
  const step = Math.ceil(length / near)
  return operations.filter((each, at) => (at >= first && at < first + near) || at % step === 0 || isNeeded(each))
}

/**
 * Compresses the data with raw deflate (RFC 1951), which adds no timestamp, so that the same run gives the same bytes.
 * Base64 contains no `<`, so the data cannot close its HTML element.
 */
export function packData(data: PageData): string {
  return deflateRawSync(JSON.stringify(data), { level: 4 }).toString('base64')
}

/** The planned nodes, followed by others that occur in the events. */
function nodesOf({ plan, events }: LoadedRun): string[] {
  const seen = new Set([...nodeNames(plan.system), ...events.flatMap((event) => nodeOf(event) ?? [])])
  return [...seen].filter((node) => node !== 'clients')
}
