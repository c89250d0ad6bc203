/** A queue, to which clients add unique items, and from which they take them. After the faults, they empty it. */
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { drawOps, type Generator, rate, steadyOps, type WorkloadOptions } from './generator.ts'
import { drawOperation, keyOptions, uniqueValue, weightOf } from './kv.ts'
import { type Guarantee, resultOf, type Violation, violationOf, type Workload } from './workload.ts'

const key = 'queue'
/** The trial before the run, and that after the faults, use this item. */
const trialItem = 0
/** A queue counts as empty if it has said so for this long. Until then, it may deliver an item again. */
const emptyUs = 2_000_000

export const queue: Workload = {
  summary: 'put unique items into a queue and take them out; each must come out once',
  model: 'unordered-queue',
  guarantee,
  options: {
    rate: keyOptions.rate,
    enqueues: weightOf('enqueues', 50),
    dequeues: weightOf('dequeues, few because one without an answer may hide a loss', 15),
    ordered: { summary: 'the queue promises first in, first out', default: false },
    repeats: { summary: 'the queue may deliver an item again (at least once)', default: false },
  },
  weights: { enqueue: null, dequeue: null },
  probe: { f: 'enqueue', key, value: trialItem },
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
}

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
      const emptyUs = emptySince(event, sinceUs)
      return untilEmpty(fast, slowly, emptyUs, isOver || staysEmpty(event, emptyUs))
    },
  }
}

/** Since when the queue has said that it is empty; `undefined` after an item. */
function emptySince(answer: HistoryEvent, sinceUs: number | undefined): number | undefined {
  return resultOf({ completion: answer }) === null ? (sinceUs ?? answer.timeUs) : undefined
}

function staysEmpty({ timeUs }: HistoryEvent, sinceUs = timeUs): boolean {
  return timeUs - sinceUs >= emptyUs
}

function guarantee({ ordered: isOrdered, repeats: mayRepeat }: WorkloadOptions): Guarantee {
  return {
    text: `each acknowledged item came out ${mayRepeat ? 'at least ' : ''}once${isOrdered ? ', in order' : ''}`,
    violation(operations) {
      const seen = new Set<unknown>([trialItem])
      const counted = operations.filter((operation) => {
        const item = resultOf(operation) ?? undefined
        const isIgnored = item === trialItem || (mayRepeat && seen.has(item))
        if (item !== undefined) seen.add(item)
        return !isIgnored
      })
      const lost = lostItem(operations)
      if (typeof lost === 'object') return lost
      return violationOf(isOrdered ? 'queue' : 'unordered-queue', counted, { kind: 'wrong item' }) ?? lost
    },
  }
}

/** An item that is missing is lost only if the queue was emptied at the end, and no unanswered dequeue can have got it. */
function lostItem(operations: readonly Matched[]): Violation | 'undecided' | undefined {
  const dequeues = operations.filter(
    ({ invocation, completion }) => invocation.f === 'dequeue' && completion?.type !== 'fail',
  )
  const answers = dequeues.flatMap(({ completion }) => (completion?.type === 'ok' ? [completion] : []))
  const last = answers.toSorted((a, b) => a.index - b.index).at(-1)
  let sinceUs: number | undefined
  for (const answer of answers.toSorted((a, b) => a.index - b.index)) sinceUs = emptySince(answer, sinceUs)
  if (last === undefined || !staysEmpty(last, sinceUs)) return 'undecided'
  const taken = new Set(answers.map((completion) => resultOf({ completion })))
  const added = operations.filter(
    ({ invocation, completion }) => invocation.f === 'enqueue' && completion?.type === 'ok',
  )
  const missing = added.filter(({ invocation }) => !taken.has(invocation.value))
  const lost = missing.length - (dequeues.length - answers.length)
  const [first] = missing
  if (first?.completion === undefined || lost <= 0) return undefined
  const { client, node, value } = first.invocation
  const text =
    `${node} acknowledged item ${value} to c${client} at ${(first.completion.timeUs / 1e6).toFixed(3)} s, but it never ` +
    `came out: a lost item. In all, at least ${lost} of ${added.length} acknowledged items were lost.`
  return { kind: 'lost item', text, operations: [first] }
}
