/**
 * Checks a history whose clock gives several events the same time.
 *
 * Operations that touch count as concurrent. But a client that waits for each response fixes their order. If its
 * write spans [1, 2] and its read [2, 3], the read came second. So each tick has three phases for such a client:
 *
 *     0  an operation that began earlier returns
 *     1  operations begin and return within the tick, in an unknown order
 *     2  an operation begins that returns later
 *
 * Times can express this for one client in each tick. Its events move to their phases, the calls of other clients stay in
 * phase 0, and their returns move to phase 2. Other clients then remain concurrent with everything in the tick, so only
 * certain orders are added, and an illegal verdict is sound. A note reports the ties that remain open.
 */
import type { Model } from '../../base/model.ts'
import { hasOwnRules } from '../../base/object-model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import type { CheckResult, PartitionResult } from '../../base/result.ts'
import { type CheckOptions, check, defaultConfigurations } from './check.ts'

/** The readers give a client several processes, and name the client in each operation. */
type Timed = Operation<unknown, unknown> & { readonly client?: unknown }
type Tie = readonly [first: Timed, second: Timed]

/** If several clients have a tie in one tick, each further check can favour another client. */
const maxRechecks = 3

/**
 * Like `check`, but an order must also keep the order of each client within a key. A partition that is illegal only for
 * this reason has copies of the tied operations, with times that differ by a small fraction of a tick.
 */
export function checkInClientOrder<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  history: readonly Op[],
  options: CheckOptions = {},
): CheckResult<Op> {
  const elapsedMs = stopwatch(options)
  let result = check(model, history, options)
  if (result.verdict !== 'valid') return result
  const recorded = result.partitions
  const pipelined = lazily(() => pipelinedClients(recorded.flatMap(({ operations }) => operations)))
  // Transactions and logs have their own rules for the order of a client.
  const reversedIn = ({ linearization }: PartitionResult<Op>) =>
    hasOwnRules(model) ? [] : reversedTies(linearization, pipelined)
  let reversed = recorded.map(reversedIn)
  for (let round = 0; round < maxRechecks && reversed.some((ties) => ties.length > 0); round++) {
    const refined = recorded.flatMap(({ operations }, place) => withPhases(operations, reversed[place], pipelined))
    const rechecked = check(model, refined, remainderOf(options, result.explored, elapsedMs()))
    result = merged(result, rechecked)
    if (result.verdict === 'illegal') return result
    reversed = result.partitions.map(reversedIn)
  }
  const open = reversed.find((ties) => ties.length > 0)?.[0]
  const notes =
    open === undefined
      ? aboutInstants(
          model,
          recorded.map(({ operations }) => operations),
        )
      : [coarseClockNote(open)]
  return notes.length === 0 ? result : { ...result, notes: [...(result.notes ?? []), ...notes] }
}

/** A note if the order of two operations that took no time is unknown. Each list has the operations of one partition. */
export function aboutInstants<S, I, O>(
  model: Model<S, I, O>,
  partitions: readonly (readonly Operation<I, O>[])[],
): readonly string[] {
  const tie = tieWithinTick(partitions, ({ input, output }) => model.readOnly?.(input, output) === true)
  return tie === undefined ? [] : [coarseClockNote(tie)]
}

/** Whether two operations touch in a tick, and their client waited for the first before it began the second. */
export function precedesInClient(first: Timed, second: Timed): boolean {
  return isCertainTie(first, second) && clientOf(first) === clientOf(second) && !first.isPipelined
}

/** The clients that began an operation before the response to another one, as a pool of connections does. */
function pipelinedClients(operations: readonly Timed[]): ReadonlySet<number> {
  const pipelined = new Set<number>()
  for (const [client, own] of Map.groupBy(operations, clientOf)) {
    let busyUntil = Number.NEGATIVE_INFINITY
    const endOf = (operation: Timed) => (isPending(operation) ? operation.call : operation.return)
    for (const operation of own.toSorted((a, b) => a.call - b.call || endOf(a) - endOf(b))) {
      if (operation.call < busyUntil || operation.isPipelined) pipelined.add(client)
      busyUntil = Math.max(busyUntil, endOf(operation))
    }
  }
  return pipelined
}

function clientOf({ client, process }: Timed): number {
  return typeof client === 'number' ? client : process
}

/** A client may have given up on a pending operation within the tick of its call, and begun others after it. */
function phaseOfCall(operation: Timed): number {
  return operation.return === operation.call || isPending(operation) ? 1 : 2
}

function phaseOfReturn(operation: Timed): number {
  return operation.return === operation.call ? 1 : 0
}

/** Whether two operations of a client that waits touch in a tick, and `first` certainly came first. */
function isCertainTie(first: Timed | undefined, second: Timed): boolean {
  return first?.return === second.call && phaseOfReturn(first) < phaseOfCall(second)
}

/** The pairs that this linearization places against the certain order of their client. */
function reversedTies(linearization: readonly Timed[], pipelined: () => ReadonlySet<number>): readonly Tie[] {
  if (!hasReturnAtEarlierCall(linearization)) return []
  const ties: Tie[] = []
  const calledLast = new Map<number, Timed>()
  for (const operation of linearization) {
    const client = clientOf(operation)
    const other = calledLast.get(client)
    if (other !== undefined && isCertainTie(operation, other)) {
      if (!operation.isPipelined && !pipelined().has(client)) ties.push([operation, other])
    } else if (
      other === undefined ||
      (operation.call - other.call || phaseOfCall(operation) - phaseOfCall(other)) > 0
    ) {
      calledLast.set(client, operation)
    }
  }
  return ties
}

/** A linearization keeps the order of the times, so a reversed tie returns exactly at the latest call before it. */
function hasReturnAtEarlierCall(linearization: readonly Timed[]): boolean {
  let latestCall = Number.NEGATIVE_INFINITY
  for (const { call, return: end } of linearization) {
    if (end === latestCall) return true
    if (call > latestCall) latestCall = call
  }
  return false
}

/** Moves the events of each tick to their phases, for the client whose order was reversed, or else any with a tie. */
function withPhases<Op extends Timed>(
  operations: readonly Op[],
  reversed: readonly Tie[] = [],
  pipelined: () => ReadonlySet<number>,
): readonly Op[] {
  if (reversed.length === 0) return []
  const favoured = new Map<number, number>()
  for (const [client, own] of Map.groupBy(operations, clientOf)) {
    if (pipelined().has(client)) continue
    const ordered = own.toSorted((a, b) => a.call - b.call || phaseOfCall(a) - phaseOfCall(b))
    for (const [place, operation] of ordered.entries()) {
      if (isCertainTie(ordered[place - 1], operation)) favoured.set(operation.call, client)
    }
  }
  for (const [first] of reversed) favoured.set(first.return, clientOf(first))
  const step = shortestTick(operations) / 64
  // Near 2 ** 53, numbers have no room for phases.
  for (const time of favoured.keys()) if (!(time < time + step && time + step < time + 2 * step)) favoured.delete(time)
  return operations.map((operation) => {
    const moved = (time: number, ownPhase: number, otherPhase: number) =>
      favoured.has(time) ? time + step * (favoured.get(time) === clientOf(operation) ? ownPhase : otherPhase) : time
    const call = moved(operation.call, phaseOfCall(operation), 0)
    const end = moved(operation.return, phaseOfReturn(operation), 2)
    return call === operation.call && end === operation.return ? operation : { ...operation, call, return: end }
  })
}

/** The shortest distance between two different times, or 1 if that is longer. */
function shortestTick(operations: readonly Timed[]): number {
  const times = Float64Array.from(operations.flatMap(({ call, return: end }) => [call, end])).sort()
  return times.reduce((shortest, time, place) => Math.min(shortest, time - (times[place - 1] ?? time) || 1), 1)
}

/** Replaces the verdicts and orders of the partitions that were checked again. An undecided one stays as it was. */
function merged<Op extends Timed>(result: CheckResult<Op>, rechecked: CheckResult<Op>): CheckResult<Op> {
  const explored = result.explored + rechecked.explored
  const illegal = rechecked.partitions.find(({ verdict }) => verdict === 'illegal')
  if (illegal !== undefined) {
    const hasIt = ({ operations }: PartitionResult<Op>) => operations.some(({ id }) => id === illegal.operations[0]?.id)
    const partitions = result.partitions.map((each) => (hasIt(each) ? illegal : each))
    return { ...result, verdict: 'illegal', partitions, explored }
  }
  const byFirstId = new Map(rechecked.partitions.map((each) => [each.operations[0]?.id, each]))
  const partitions = result.partitions.map((partition) => {
    const again = byFirstId.get(partition.operations[0]?.id)
    if (again?.verdict !== 'valid' || again.size !== partition.size) return partition
    const recorded = new Map(again.operations.map((copy, place) => [copy, partition.operations[place] ?? copy]))
    return { ...partition, linearization: again.linearization.map((copy) => recorded.get(copy) ?? copy) }
  })
  return { ...result, partitions, explored }
}

/** Two operations of one client or one partition that both begin and return in the same tick. One of them is a change. */
function tieWithinTick<Op extends Timed>(
  partitions: readonly (readonly Op[])[],
  isRead: (operation: Op) => boolean,
): Tie | undefined {
  const ofClients = new Map<string, Op>()
  for (const operations of partitions) {
    let ofPartition: Map<number, Op> | undefined
    for (const operation of operations.filter((each) => each.call === each.return)) {
      const clientAndTick = `${clientOf(operation)} ${operation.call}`
      const others = [ofClients.get(clientAndTick), ofPartition?.get(operation.call)]
      const other = others.find((each) => each !== undefined && !(isRead(each) && isRead(operation)))
      if (other !== undefined) return [other, operation]
      ofClients.set(clientAndTick, operation)
      ofPartition = (ofPartition ?? new Map()).set(operation.call, operation)
    }
  }
  return undefined
}

function coarseClockNote([first, second]: Tie): string {
  const client = clientOf(first) === clientOf(second) ? ` of client ${clientOf(first)}` : ''
  const example = `operations ${first.id} and ${second.id}${client} count as concurrent`
  return `the clock is too coarse: ${example}, so anomalies can be missed. Record the times with a finer clock, or with a counter`
}

/** The limits that are left for a further check. */
function remainderOf(options: CheckOptions, explored: number, elapsedMs: number): CheckOptions {
  const { maxConfigurations = defaultConfigurations, timeLimitMs } = options
  return {
    ...options,
    maxConfigurations: Math.max(0, maxConfigurations - explored),
    ...(timeLimitMs !== undefined && { timeLimitMs: Math.max(0, timeLimitMs - elapsedMs) }),
  }
}

/** Without a time limit, no clock is read. */
function stopwatch({ timeLimitMs, now = () => performance.now() }: CheckOptions): () => number {
  if (timeLimitMs === undefined) return () => 0
  const startMs = now()
  return () => now() - startMs
}

function lazily<T>(compute: () => T): () => T {
  let value: T | undefined
  return () => {
    value ??= compute()
    return value
  }
}
