/** A queue, to which clients add unique items, and from which they take them. After the faults, they empty it. */
import {
  checkModel,
  damageOf,
  defineWorkload,
  drawOperation,
  drawOps,
  type Generator,
  type Json,
  type Op,
  rate,
  resultOf,
  seconds,
  steadyOps,
  uniqueValue,
  type WorkloadOptions,
  type WorkloadVerdict,
  weightOf,
} from '../definition/api.ts'
import { stored } from './results.ts'

const key = 'queue'
/** The trial before the run, and that after the faults, use this item. */
const trialItem = 0
/** A queue counts as empty if it has said so for this long. Until then, it may deliver an item again. */
const emptyUs = 2_000_000

export const queue = defineWorkload({
  name: 'queue',
  summary: 'enqueue and dequeue unique items; each must be delivered exactly once',
  operations: { enqueue: { takes: Number }, dequeue: { returns: stored } },
  options: {
    enqueues: weightOf('enqueues', 50),
    dequeues: weightOf('dequeues; keep it low, because a dequeue that times out may hide a loss', 15),
    ordered: { summary: 'the queue promises first in, first out', default: false },
    repeats: { summary: 'the queue may deliver an item again (at least once)', default: false },
  },
  generator: (options, random) =>
    steadyOps(options, random, (stream, op) => {
      const f = drawOperation(stream, { enqueue: 'enqueues', dequeue: 'dequeues' }, options)
      return {
        request: f === 'enqueue' ? { f, key, value: uniqueValue(op) } : { f, key },
        destination: stream.chance(0.5) ? { at: 'leader' } : { at: 'any', draw: stream.uint32() },
      }
    }),
  final(_options, random) {
    const dequeues = drawOps(random, (_stream, { client, count }) => ({
      request: { f: 'dequeue', key },
      destination: { at: 'any', draw: client + count },
    }))
    return untilEmpty(dequeues, rate(20, random.fork('rate'), dequeues))
  },
  guarantee: ({ ordered, repeats }) =>
    `each acknowledged item was dequeued ${repeats ? 'at least ' : ''}once${ordered ? ', in order' : ''}`,
  check: violationOf,
  modelName: 'unordered-queue',
  probe: { f: 'enqueue', key, value: trialItem },
  // The system may have only one queue, whatever the key, so these requests use no other item.
  trial: (unused) => [
    { request: { f: 'enqueue', key: unused, value: trialItem } },
    { request: { f: 'dequeue', key: unused }, expected: [trialItem] },
  ],
  scratch: (unused) => ({ changes: [{ f: 'enqueue', key: unused, value: trialItem }] }),
})

/** Takes items out as fast as it can until the queue is empty, then asks `slowly` whether it stays so. */
function untilEmpty(fast: Generator, slowly: Generator, sinceUs?: number, isOver = false): Generator {
  return {
    next(context) {
      if (isOver) return { type: 'done' }
      const next = (sinceUs === undefined ? fast : slowly).next(context)
      if (next.type === 'done' || sinceUs === undefined) return { ...next, next: this }
      return { ...next, next: untilEmpty(fast, next.next, sinceUs) }
    },
    update(event) {
      if (event.type !== 'ok') return this
      const emptyUs = emptySince({ result: resultOf(event.output), endUs: event.timeUs }, sinceUs)
      return untilEmpty(fast, slowly, emptyUs, isOver || staysEmpty(event.timeUs, emptyUs))
    },
  }
}

/** Since when the queue has said that it is empty; `undefined` after an item. */
function emptySince({ result, endUs }: Pick<Op, 'result' | 'endUs'>, sinceUs: number | undefined): number | undefined {
  return result === null ? (sinceUs ?? endUs) : undefined
}

function staysEmpty(timeUs: number, sinceUs = timeUs): boolean {
  return timeUs - sinceUs >= emptyUs
}

function violationOf(operations: readonly Op[], { ordered, repeats }: WorkloadOptions): WorkloadVerdict {
  const seen = new Set<Json>([trialItem])
  const counted = operations.filter(({ result: item = null }) => {
    const isIgnored = item === trialItem || (repeats === true && seen.has(item))
    if (item !== null) seen.add(item)
    return !isIgnored
  })
  const lost = lostItem(operations)
  if (typeof lost === 'object') return lost
  return checkModel({ name: ordered ? 'queue' : 'unordered-queue', kind: 'wrong item' }, counted) ?? lost
}

/** An item that is missing is lost only if the queue was emptied at the end, and no unanswered dequeue can have got it. */
function lostItem(operations: readonly Op[]): WorkloadVerdict {
  const dequeues = operations.filter(({ f, type }) => f === 'dequeue' && type !== 'fail')
  const answered = dequeues.filter(({ type }) => type === 'ok').sort((a, b) => a.endIndex - b.endIndex)
  const last = answered.at(-1)
  let sinceUs: number | undefined
  for (const dequeue of answered) sinceUs = emptySince(dequeue, sinceUs)
  if (last === undefined || !staysEmpty(last.endUs, sinceUs)) return 'undecided'
  const taken = new Set(answered.map(({ result }) => result))
  const added = operations.filter(({ f, type }) => f === 'enqueue' && type === 'ok')
  const missing = added.filter(({ value }) => !taken.has(value))
  const lost = missing.length - (dequeues.length - answered.length)
  const [first] = missing
  if (first === undefined || lost <= 0) return undefined
  const text = `${first.node} acknowledged item ${first.value} to c${first.client} at ${seconds(first.endUs)}. No dequeue returned it.`
  const damage = `${lost < missing.length ? 'at least ' : ''}${damageOf(lost, added.length, 'acknowledged items')}`
  // No single dequeue had to return the item, so its acknowledgement is the wrong response.
  return { kind: 'lost item', text, damage, operations: [first], focus: { wrong: first, value: first.value ?? null } }
}
