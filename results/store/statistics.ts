/** Statistics of a run: latency, throughput, unavailability and recovery, as pure functions of its ops. */
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { historyTimeUs, isOfLivenessCheck, type LivenessResult } from '../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Plan, Recovery } from '../../nemesis/plan/plan.ts'
import { outcomeOf } from './operations.ts'

export interface Latency {
  readonly f: string
  readonly outcome: 'ok' | 'fail' | 'info'
  readonly count: number
  readonly p50Us: number
  readonly p90Us: number
  readonly p99Us: number
  readonly maxUs: number
}

export interface Gap {
  readonly fromUs: number
  readonly toUs: number
}

/** The first successful op after the end of a fault; `nextOkUs` is absent if no op succeeded after it. */
export interface FaultRecovery {
  readonly id: string
  readonly fault: string
  readonly endedUs: number
  readonly nextOkUs?: number
}

/** The `q`-quantile of a sorted, non-empty list, by nearest rank. */
export function quantile(sorted: readonly number[], q: number): number {
  const rank = Math.max(1, Math.ceil(q * sorted.length))
  const value = sorted[rank - 1]
  if (value === undefined) throw new RangeError(`no ${q}-quantile among ${sorted.length} values`)
  return value
}

/** Latency for each kind of op and outcome. Ops that never ended are not counted. */
export function latencies(operations: readonly Matched[]): Latency[] {
  const ended = operations.filter(({ completion }) => completion !== undefined)
  return (['ok', 'fail', 'info'] as const).flatMap((outcome) => {
    const own = ended.filter((operation) => outcomeOf(operation) === outcome)
    // By code units, so that the order does not depend on the machine's locale.
    const groups = [...Map.groupBy(own, ({ invocation }) => invocation.f)].sort(([a], [b]) => (a < b ? -1 : 1))
    return groups.map(([f, same]) => {
      const values = same.map(({ invocation, completion = invocation }) => completion.timeUs - invocation.timeUs)
      values.sort((a, b) => a - b)
      const at = (q: number): number => quantile(values, q)
      return { f, outcome, count: values.length, p50Us: at(0.5), p90Us: at(0.9), p99Us: at(0.99), maxUs: at(1) }
    })
  })
}

/** The longest time in which the clients or a liveness check waited, and no request succeeded. */
export function longestOutage(
  operations: readonly Matched[],
  plan: Pick<Plan, 'durationMs'>,
  {
    examinations: livenessResults = [],
    playedMs = plan.durationMs,
    recovery,
  }: {
    readonly examinations?: readonly LivenessResult[]
    readonly playedMs?: number
    readonly recovery?: Recovery
  } = {},
): Gap | undefined {
  const durationMs = historyTimeUs(playedMs * 1000, livenessResults) / 1000
  const absences = livenessResults.flatMap((each) => each.absences)
  const servedUs = absences.flatMap(({ servedBy, toUs }) => (servedBy === undefined ? [] : toUs))
  const gap = longestUnavailability(operations, probeSuccessOf(operations, { durationMs }, recovery), ...servedUs)
  return gap && absences.map(({ fromUs, toUs }) => ({ fromUs, toUs })).reduce(longer, gap)
}

/** If no client asks anything for so long, as before the last reads, the history does not show an outage. */
const silenceUs = 500_000

/**
 * The longest time in which clients waited and no op succeeded; `undefined` without ops. A silence of the clients ends an
 * outage unless ops fail again after it. `probedUs` are successes that the history lacks.
 */
export function longestUnavailability(
  operations: readonly Matched[],
  ...probedUs: (number | undefined)[]
): Gap | undefined {
  const [first] = operations
  if (first === undefined) return undefined
  let fromUs = first.invocation.timeUs
  let longest: Gap = { fromUs, toUs: fromUs }
  const times = okTimes(operations, probedUs)
  let next = 0
  /** The latest end of the ops before `next`; infinite if one of them never ended. */
  let askedUs = Number.NEGATIVE_INFINITY
  for (let at = 0; at <= times.length; at++) {
    const toUs = times[at] ?? endOf(operations)
    let beganUs = askedUs > fromUs ? fromUs : undefined
    /** The last silence, unless an op has failed since. */
    let silence: Gap | undefined
    for (let op = operations[next]; op !== undefined && op.invocation.timeUs < toUs; op = operations[++next]) {
      const [callUs, endUs] = [op.invocation.timeUs, op.completion?.timeUs ?? Number.POSITIVE_INFINITY]
      if (endUs <= fromUs) continue
      if (beganUs !== undefined && callUs > askedUs + silenceUs) silence = { fromUs: askedUs, toUs: callUs }
      if (!isAnswered(op) && (endUs <= toUs || at === times.length)) silence = undefined
      beganUs ??= Math.max(fromUs, callUs)
      askedUs = Math.max(askedUs, endUs)
    }
    longest = longer(longest, { fromUs: beganUs ?? toUs, toUs: silence?.fromUs ?? toUs })
    longest = longer(longest, { fromUs: silence?.toUs ?? toUs, toUs })
    fromUs = Math.max(fromUs, toUs)
  }
  return longest
}

/**
 * When the recovery check was served. Its requests are not in the history. It begins when the last op of the main phase
 * has ended, and the clients are silent until it is over.
 */
export function probeSuccessOf(
  operations: readonly Matched[],
  { durationMs }: Pick<Plan, 'durationMs'>,
  recovery: Pick<Recovery, 'servedMs'> | undefined,
): number | undefined {
  if (recovery?.servedMs === undefined) return undefined
  let askedUs = 0
  for (const { invocation, completion = invocation } of operations) {
    const servedUs = askedUs + recovery.servedMs * 1000
    if (invocation.timeUs > Math.max(durationMs * 1000, servedUs + silenceUs)) return servedUs
    askedUs = Math.max(askedUs, completion.timeUs)
  }
  return undefined
}

function longer(a: Gap, b: Gap): Gap {
  return b.toUs - b.fromUs > a.toUs - a.fromUs ? b : a
}

/**
 * The first successful op after each fault that ended, in the order in which the faults ended. A fault is left out if an
 * liveness check silenced the clients before that op.
 */
export function recoveries(
  operations: readonly Matched[],
  evidence: readonly FaultEvidence[],
  livenessResults: readonly Gap[] = [],
): FaultRecovery[] {
  const times = okTimes(operations)
  return evidence
    .flatMap(({ planned, endedUs }) => {
      if (endedUs === undefined || isOfLivenessCheck({ planned })) return []
      const nextOkUs = firstFrom(times, endedUs)
      if (livenessResults.some(({ fromUs, toUs }) => endedUs <= toUs && fromUs < (nextOkUs ?? Infinity))) return []
      const recovery = { id: planned.id, fault: planned.fault, endedUs }
      return [nextOkUs === undefined ? recovery : { ...recovery, nextOkUs }]
    })
    .sort((a, b) => a.endedUs - b.endedUs)
}

/** The time at which the last op ended or was invoked; 0 without ops. */
export function endOf(operations: readonly Matched[]): number {
  return operations.reduce((end, { invocation, completion }) => Math.max(end, (completion ?? invocation).timeUs), 0)
}

function isAnswered(operation: Matched): operation is Matched & { readonly completion: HistoryEvent } {
  return operation.completion?.type === 'ok'
}

/** The times at which ops succeeded, in order. */
function okTimes(operations: readonly Matched[], probedUs: readonly (number | undefined)[] = []): Float64Array {
  const times = new Float64Array(operations.length + probedUs.length)
  let count = 0
  for (const us of probedUs) if (us !== undefined) times[count++] = us
  for (const operation of operations) if (isAnswered(operation)) times[count++] = operation.completion.timeUs
  return times.subarray(0, count).sort()
}

/** The first of the sorted times that is not before `fromUs`, by binary search. */
function firstFrom(times: Float64Array, fromUs: number): number | undefined {
  let [low, high] = [0, times.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((times[middle] ?? fromUs) < fromUs) low = middle + 1
    else high = middle
  }
  return times[low]
}
