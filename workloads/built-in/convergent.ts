/**
 * Sets and counters that are eventually consistent: clients add to them at any node, and some time after the last fault,
 * every node shows everything that was added. The verdict depends only on the last read that each node answered.
 */
import {
  damageOf,
  defineWorkload,
  drawOps,
  type Generator,
  type Json,
  type Op,
  type OperationSpec,
  type OpId,
  opsOf,
  type Random,
  rate,
  seconds,
  steadyOps,
  uniqueValue,
  type Violation,
  type Workload,
} from '../definition/api.ts'
import { count, elements } from './results.ts'

/** The trial before a run adds it. It changes no sum, and sets ignore it. */
const trialItem = 0
/** The value of a read during the main phase. It may lack any element, so the verdict ignores it. */
const early = 'early'

export function convergentSet(operations: readonly Op[]): Violation | undefined {
  const adds = addsOf(operations)
  // The histories of other tools have neither keys nor a trial.
  const hadTrial = operations.some(({ key }) => key !== '')
  const added = new Set([...(hadTrial ? [trialItem] : []), ...adds.map(({ value }) => value)])
  const reads = lastReads(operations).map((read) => ({ read, found: new Set(elementsOf(read)) }))
  const shown = new Set(reads.flatMap(({ found }) => [...found]))
  // An add without an answer may have had no effect. But if a node shows its element, it took effect.
  const known = adds.filter((add) => isOk(add) || shown.has(add.value))
  for (const { read, found } of reads) {
    const phantom = [...found].find((element) => !added.has(element))
    if (phantom !== undefined) {
      const text = `${read.node} showed ${JSON.stringify(phantom)} at ${seconds(read.endUs)}. No client had added it.`
      const phantoms = [...shown].filter((element) => !added.has(element))
      return {
        kind: 'phantom',
        text,
        damage: damageOf(phantoms.length, shown.size, 'elements'),
        operations: [read],
        focus: { wrong: read, flaw: 'unexpected', value: phantom },
      }
    }
    const first = known.find(({ value }) => !found.has(value))
    if (first === undefined) continue
    const missing = known.filter(({ value }) => reads.some((each) => !each.found.has(value)))
    return lostElement(first, read, damageOf(missing.length, known.length, 'elements'))
  }
  return undefined
}

function lostElement(add: Op, read: Op, damage: string): Violation {
  const { client, endUs, node, startUs, value } = add
  const why = isOk(add)
    ? `${node} acknowledged the add of ${value} at ${seconds(endUs)}`
    : `c${client} added ${value} on ${node} at ${seconds(startUs)}, and another node showed it`
  const text = `${why}. The final read on ${read.node} at ${seconds(read.endUs)} does not contain it.`
  return {
    kind: 'lost element',
    text,
    damage,
    operations: [add, read],
    focus: { wrong: read, flaw: 'missing', value: value ?? null, source: add },
  }
}

/**
 * For each acknowledged element, the time from its acknowledgement to the start of the last read that lacked it, at any
 * node. Maelstrom calls this the stable latency. Only reads during the main phase make it meaningful.
 */
function stableLatencies(operations: readonly Op[]): number[] {
  const reads = operations.filter((op) => op.f === 'read' && isOk(op))
  if (!reads.some(({ value }) => value === early)) return []
  const adds = addsOf(operations).filter(isOk)
  const lackedUs = new Map<Op, number>()
  for (const read of reads) {
    const found = new Set(elementsOf(read))
    for (const add of adds) if (!found.has(add.value)) lackedUs.set(add, read.startUs)
  }
  return adds.map((add) => Math.max(0, (lackedUs.get(add) ?? 0) - add.endUs))
}

export function convergentCounter(operations: readonly Op[]): Violation | undefined {
  const adds = addsOf(operations)
  const open = adds.filter((add) => !isOk(add))
  const sum = adds.filter(isOk).reduce((total, { value }) => total + Number(value), 0)
  /** All sums that are right, as each unanswered add may have taken effect or not. */
  const possible = new Set<Json>([sum])
  for (const { value } of open) for (const each of [...possible]) possible.add(Number(each) + Number(value))
  const reads = lastReads(operations)
  const showed = ({ endUs, node, result }: Op): string =>
    `${node} showed ${JSON.stringify(result)} at ${seconds(endUs)}`
  const wrong = reads.find(({ result }) => !possible.has(result ?? 0))
  if (wrong !== undefined) {
    const others = open.length === 0 ? '' : ' The indeterminate adds cannot explain the difference.'
    const text = `${showed(wrong)}. The acknowledged adds sum to ${sum}.${others}`
    return { kind: 'wrong sum', text, operations: [wrong], focus: { wrong } }
  }
  const [first] = reads
  const other = reads.find(({ result }) => result !== first?.result)
  if (first === undefined || other === undefined) return undefined
  const text = `${showed(first)}, but ${showed(other)}.`
  // Both sums are possible, so only a majority of the nodes tells which one is wrong.
  const isCommon = (read: Op): boolean => reads.filter(({ result }) => result === read.result).length > reads.length / 2
  const odd = isCommon(first) ? other : isCommon(other) ? first : undefined
  return { kind: 'no convergence', text, operations: [first, other], focus: odd && { wrong: odd } }
}

/** The first final read of a node, if it differs from the last one. The nodes of a valid run had not converged yet. */
export function staleFinalRead(operations: readonly Op[]): Op | undefined {
  const contentOf = (read: Op): string => JSON.stringify([...new Set(elementsOf(read))].sort())
  const byNode = [...Map.groupBy(finalReads(operations), ({ node }) => node).values()]
  return byNode.find(([first, ...later]) => first && contentOf(first) !== contentOf(later.at(-1) ?? first))?.[0]
}

/** The adds that took effect or may have. */
function addsOf(operations: readonly Op[]): Op[] {
  return operations.filter(({ f, type }) => f === 'add' && type !== 'fail')
}

/** The successful reads after the faults. */
function finalReads(operations: readonly Op[]): Op[] {
  return operations.filter((op) => op.f === 'read' && op.value !== early && isOk(op))
}

/** The last of these at each node. */
function lastReads(operations: readonly Op[]): Op[] {
  return [...new Map(finalReads(operations).map((read) => [read.node, read])).values()]
}

function isOk({ type }: Op): boolean {
  return type === 'ok'
}

function elementsOf({ result }: Op): (Json | undefined)[] {
  return [result ?? []].flat()
}

const set = {
  key: 'set',
  returns: elements,
  draw: uniqueValue,
  modelName: 'convergent-set',
  guarantee: 'after the faults, every node shows each acknowledged element, and none that was never added',
  check: convergentSet,
}

export const broadcast = convergent({
  ...set,
  name: 'broadcast',
  summary: 'broadcast unique messages, which must reach every node',
  durations: (operations) => ({ 'stable latency': stableLatencies(operations) }),
})
export const gSet = convergent({
  ...set,
  name: 'g-set',
  summary: 'add unique elements to a set, which every node must show',
})

const counter = {
  key: 'counter',
  returns: count,
  modelName: 'convergent-counter',
  guarantee: 'after the faults, every node shows the same sum, which contains each acknowledged amount',
  check: convergentCounter,
}

export const pnCounter = convergent({
  ...counter,
  name: 'pn-counter',
  summary: 'add amounts to a counter; every node must show their sum',
  // With a mean of 0, lost amounts would cancel out, and indeterminate adds could explain the remaining difference.
  draw: (_op, random) => random.between(-3, 7),
})
export const gCounter = convergent({
  ...counter,
  name: 'g-counter',
  summary: 'like pn-counter, but no amount is negative',
  draw: (_op, random) => random.between(0, 4),
})

/** How often each client reads after the faults. */
const readsPerSecond = 5

interface Convergent
  extends Required<Pick<OperationSpec, 'returns'>>,
    Pick<Workload, 'name' | 'summary' | 'modelName' | 'durations'> {
  readonly key: string
  readonly guarantee: string
  /** Draws what an op adds. */
  draw(op: OpId, random: Random): number
  check(operations: readonly Op[]): Violation | undefined
}

function convergent({ draw, key, returns, ...fields }: Convergent): Workload {
  const operations: Workload['operations'] = { read: { returns, readOnly: true }, add: { takes: Number } }
  return defineWorkload({
    ...fields,
    operations,
    options: {
      readShare: {
        summary: 'share of operations that are reads; Maelstrom uses 0.5',
        default: 0,
        max: 0.9,
        whole: false,
      },
    },
    generator: (options, random) =>
      steadyOps(options, random, (stream, op) => {
        const add = { f: 'add', key, value: draw(op, stream) }
        const destination = { at: 'any', draw: stream.uint32() } as const
        const isRead = stream.chance(Number(options.readShare ?? 0))
        return { request: isRead ? { f: 'read', key, value: early } : add, destination }
      }),
    final(_options, random, history, nodes) {
      const isConverged = (ops: readonly Op[]): boolean =>
        lastReads(ops).length === nodes && fields.check(ops) === undefined
      const reads = drawOps(random, (_stream, op) => ({
        request: { f: 'read', key },
        destination: { at: 'any', draw: op.client + op.count },
      }))
      return readUntil(isConverged, rate(readsPerSecond, random.fork('rate'), reads), opsOf(history))
    },
    readsEveryNode: true,
    probe: { f: 'read', key },
    trial: (unused) => [
      { request: { f: 'add', key: unused, value: trialItem } },
      { request: { f: 'read', key: unused }, expected: [trialItem] },
    ],
    scratch: (unused, value) => ({ changes: [{ f: 'add', key: unused, value }], read: { f: 'read', key: unused } }),
  })
}

/** Ends as soon as the history fulfils the condition. It includes the reads of this phase. */
function readUntil(
  isOver: (operations: readonly Op[]) => boolean,
  reads: Generator,
  history: readonly Op[],
): Generator {
  const after = (inner: Generator, operations: readonly Op[], isDone: boolean): Generator => ({
    next(context) {
      const next = inner.next(context)
      if (isDone || next.type === 'done') return { type: 'done' }
      return { ...next, next: after(next.next, operations, isDone) }
    },
    update(event) {
      if (event.type !== 'ok') return this
      const all = [...operations, ...opsOf([{ ...event, type: 'invoke' }, event])]
      return after(inner.update(event), all, isOver(all))
    },
  })
  return after(reads, history, false)
}
