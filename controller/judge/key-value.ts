/** Checks the history of a key-value store, and chooses the anomaly that says the most. */

import {
  adviseUnknown,
  type CheckOptions,
  check,
  diagnose,
  kvCheckInput,
  type PartitionResult,
  type UnknownAdvice,
} from 'porcupine-ts'
import { HistoryError, type HistoryEvent, type Matched, type RecordedOperation } from 'porcupine-ts/formats'
import { proofOf } from 'porcupine-ts/visualize'
import { resultOf } from '../../cluster/system/operation.ts'
import { exampleOf } from '../../results/report/headline.ts'
import type { ShownOperation } from '../../results/store/operations.ts'
import { describeValue, operationsOf, shownOperation } from '../../results/store/operations.ts'
import type { Anomaly, Outcome } from '../../results/store/outcome.ts'
import { countsOf, lostAppends } from '../../results/store/statistics.ts'
import { batchesOf, eventsOf } from '../../workloads/checking/batches.ts'

/** If the checker has not decided a batch of keys within these limits, its verdict is `unknown`. */
const checkLimits = { maxConfigurations: 20_000_000, timeLimitMs: 60_000 }
/** How many undecided keys the outcome describes. */
const maxUndecided = 3

/** The checker's part of an outcome. */
export type Verdict = Pick<Outcome, 'verdict' | 'anomaly' | 'undecided' | 'checker' | 'counts'> & {
  /** The reason if the history could not be checked. */
  readonly problem?: string
  /** Why the check of a workload has not decided. */
  readonly reason?: string
  /** The history has nothing to check, for that reason. */
  readonly isVacuous?: boolean
  /** Sentences about further anomalies. */
  readonly notes?: readonly string[]
}

type RunInput = ReturnType<typeof kvCheckInput>

/** Checks a history against the model with this name. `recorded` are the operations of the same events. */
export function decideKeyValue(
  model: string,
  events: readonly HistoryEvent[],
  limits: CheckOptions = checkLimits,
  recorded: readonly Matched[] = operationsOf(events),
): Verdict {
  const startMs = performance.now()
  const counts = countsOf(recorded)
  const checker = { configurations: 0, ms: 0, partitions: 0 }
  const undecided: UnknownAdvice[] = []
  try {
    const batches = batchesOf(recorded, ({ invocation }) => invocation.key)
    for (const batch of batches) {
      // A single batch gets the raw events, so that the checker can report events that cannot be paired.
      const input = kvCheckInput(model, null, batches.length === 1 ? events : eventsOf(batch))
      const { partitions, explored } = check(input.model, input.operations, limits)
      checker.configurations += explored
      checker.partitions += partitions.length
      checker.ms = performance.now() - startMs
      const illegal = partitions.find(({ verdict }) => verdict === 'illegal')
      if (illegal !== undefined) {
        const run = { model, events, recorded }
        const anomaly = differing(run) ?? tellingAnomaly(lostAppend(run) ?? { input, illegal }, input, events)
        return { counts, verdict: 'illegal', checker, anomaly }
      }
      const unknown = partitions.filter(({ verdict }) => verdict === 'unknown')
      undecided.push(...unknown.slice(0, maxUndecided - undecided.length).map(adviseUnknown))
    }
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error
    return { counts, checker, verdict: 'unchecked', problem: `the history contradicts itself: ${error.message}` }
  }
  return undecided.length === 0
    ? { counts, verdict: 'valid', checker }
    : { counts, verdict: 'unknown', checker, undecided }
}

interface RecordedRun {
  readonly model: string
  readonly events: readonly HistoryEvent[]
  readonly recorded: readonly Matched[]
}

/** An illegal key, and a part of the history that has all of its operations. */
interface IllegalKey {
  readonly input: RunInput
  readonly illegal: PartitionResult<RecordedOperation>
}

/** A difference between replicas counts only if the last reads show it for this long. Until then, they may catch up. */
const lastingUs = 5_000_000

/**
 * The checker meets short keys first. Their anomaly may have no name; or it may look like a stale read although a change
 * was lost, if the answers have no versions. So a few more keys of `input` are searched for one that says more.
 */
function tellingAnomaly(first: IllegalKey, input: RunInput, events: readonly HistoryEvent[]): Anomaly {
  const hasVersions = input.operations.some(({ output }) => output?.version !== undefined)
  const isVague = ({ class: kind }: Anomaly) => kind === 'no order' || (kind === 'stale read' && !hasVersions)
  let [{ operations }, next, best] = [input, first.illegal, anomalyOf(first, events)]
  for (let keys = 1; keys < 5 && isVague(best); keys++) {
    const { key } = next
    operations = operations.filter((each) => each.input.key !== key)
    const { partitions } = check(input.model, operations, { maxConfigurations: 1_000_000 })
    const found = partitions.find(({ verdict }) => verdict === 'illegal')
    if (found === undefined) return best
    next = found
    const anomaly = anomalyOf({ input, illegal: next }, events)
    if (
      best.class === 'no order' ||
      ['lost acknowledged write', 'lost update', 'split-brain CAS'].includes(anomaly.class ?? '')
    )
      best = anomaly
  }
  return best
}

/** A key whose value differs between nodes for good. This matters more than the anomaly that the checker meets first. */
function differing(run: RecordedRun): Anomaly | undefined {
  const { events, recorded } = run
  const lastChange = events.findLastIndex(({ f }) => f !== 'read')
  const reads = recorded.filter(
    ({ invocation, completion }) => invocation.index > lastChange && completion?.type === 'ok',
  )
  for (const [key = '', ofKey] of Map.groupBy(reads, ({ invocation }) => invocation.key)) {
    const nodes = [...Map.groupBy(ofKey, ({ invocation }) => invocation.node).values()].map(lastAnswer)
    const lastedUs = Math.min(...nodes.map(({ toUs }) => toUs)) - Math.max(...nodes.map(({ fromUs }) => fromUs))
    if (new Set(nodes.map(({ answer }) => answer)).size < 2 || lastedUs < lastingUs) continue
    const illegal = illegalAfter(run, key, lastChange)
    if (illegal === undefined) continue
    const anomaly = anomalyOf(illegal, events)
    const answers = nodes.map(({ text }) => text).sort()
    const sentence =
      `the replicas of ${key} differed for the last ${Math.floor(lastedUs / 1e6)} s, without any write: ` +
      `${answers.join(', ')}. ${exampleOf(anomaly)}`
    return { ...anomaly, class: 'replicas that differ', sentence }
  }
  return undefined
}

/** The last answer of a node, and since when and until when it gave no other one. */
function lastAnswer(reads: readonly Matched[]) {
  const answers = reads.map((read) => JSON.stringify(resultOf(read.completion?.output)))
  const answer = answers.at(-1)
  const first = reads[answers.findLastIndex((each) => each !== answer) + 1]
  const last = reads.at(-1)
  return {
    answer,
    text: `${last?.invocation.node} returned ${describeValue(resultOf(last?.completion?.output))}`,
    fromUs: first?.invocation.timeUs ?? 0,
    toUs: last?.invocation.timeUs ?? 0,
  }
}

/**
 * A key whose final reads lack acknowledged appends, as a lost write matters more than the anomaly that the checker
 * happens to meet first.
 */
function lostAppend(run: RecordedRun): IllegalKey | undefined {
  const { example } = lostAppends(run.recorded)
  return example && illegalAfter(run, example.key, example.lastAppend)
}

/**
 * Checks a key without the reads before its last change, so that the final ones are named. Reads change nothing, so a
 * history that is illegal without some of them is also illegal with them.
 */
function illegalAfter({ model, recorded }: RecordedRun, key: string, lastChange: number): IllegalKey | undefined {
  const input = kvCheckInput(model, null, eventsOf(recorded.filter(({ invocation }) => invocation.key === key)))
  const those = input.operations.filter(({ id, input: { f } }) => f !== 'read' || id > lastChange)
  const illegal = check(input.model, those, checkLimits).partitions.find(({ verdict }) => verdict === 'illegal')
  return illegal && { input, illegal }
}

function anomalyOf({ input, illegal }: IllegalKey, events: readonly HistoryEvent[]): Anomaly {
  const { kind, text, shown, mentioned, core, confirmed, weaker } = diagnose(input, illegal)
  const show = (operation: RecordedOperation): ShownOperation => shownAs(operation, events)
  const proof = confirmed ? proofOf(input.model, core, shown) : undefined
  // `illegal` may lack the early reads of its key, and one of those may have shown a write before it was lost.
  const operations = input.operations.filter((each) => each.input.key === illegal.key)
  const ofWhole = operations.length > illegal.operations.length && input.explain(mentioned, { ...illegal, operations })
  return {
    key: illegal.key ?? '',
    sentence: ofWhole && ofWhole.kind === kind ? ofWhole.text : text,
    ...(kind === undefined ? {} : { class: kind }),
    core: shown.map(show),
    mentioned: mentioned.map((operation) => shown.indexOf(operation)),
    ...(proof === undefined ? {} : { proof }),
    confirmed,
    ...(weaker === undefined ? {} : { weaker }),
  }
}

/** Returns the operation as recorded in the history. In a core, part of its answer may have been removed. */
function shownAs({ id, completedAt }: RecordedOperation, events: readonly HistoryEvent[]): ShownOperation {
  const invocation = events[id]
  if (!invocation) throw new Error(`the history has no event ${id}`)
  return shownOperation({ invocation, completion: completedAt === undefined ? undefined : events[completedAt] })
}
