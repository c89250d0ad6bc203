/**
 * Generates random histories of a register from a shape and a seed. Each operation takes effect at a random moment
 * between its call and its return, and some never return. So the histories are legal, until reads are corrupted.
 */

import type { KvInput, KvOutput, KvValue } from '../../checker/base/history/kv-operations.ts'
import type { Operation } from '../../checker/base/operation.ts'
import { type Chance, chances } from '../../checker/tests/chances.fixture.ts'

export type KvOperation = Operation<KvInput, KvOutput>

export interface Shape {
  readonly operations: number
  readonly clients: number
  /** The average pause between two operations of a client, as a multiple of the average operation. 0: no pauses. */
  readonly idle: number
  /** Percent of the operations that never return. Half of them take effect, perhaps long after their call. */
  readonly indeterminate: number
  /** The number of different values, or `unique` if each write has a different one. */
  readonly values: number | 'unique'
  /**
   * The values that compare-and-sets expect. `seen`: the last one that the client saw, or the current one. Many
   * succeed, and each success restricts the order of many other operations. `any`: a random one. Few succeed, as in
   * Jepsen's stock test.
   */
  readonly aims: 'seen' | 'any'
  /** Percent of the operations that are deletes. */
  readonly deletes: number
  /** The number of reads that return a random value of the history. It can then be legal or illegal. */
  readonly corrupted: number
}

/** Percent of the operations that are not deletes. All others are compare-and-sets. */
const readShare = 40
const writeShare = 30
const shortestUs = 10
const longestUs = 210
/** A pending operation takes effect within this time, if at all. */
const lingerUs = 2000

/** Draws a shape: few or many clients, busy or idle, with unique or repeated values. */
export function randomShape(operations: number, seed: number): Shape {
  const draw = chances(seed)
  const values = draw(4) === 0 ? 'unique' : 2 + draw(49)
  return {
    operations,
    clients: 5 + draw(96),
    idle: [0, 1, 4, 10][draw(4)] ?? 0,
    indeterminate: draw(21),
    values,
    aims: values === 'unique' || draw(2) === 0 ? 'seen' : 'any',
    deletes: draw(16),
    corrupted: seed % 2 === 0 ? 0 : 1 + draw(3),
  }
}

/** Returns the operations in the order of their calls. */
export function randomHistory(shape: Shape, seed: number): readonly KvOperation[] {
  const draw = chances(seed)
  const drafts = schedule(shape, draw)
  let current: KvValue = null
  /** The last value that each client saw. */
  const seen: KvValue[] = new Array(shape.clients).fill(null)
  for (const draft of drafts.toSorted((a, b) => a.effect - b.effect)) {
    const client = draft.process % shape.clients
    draft.input = inputOf(shape, draw, { id: draft.id, seen: seen[client] ?? null, current })
    const { after, output } = apply(draft.input, current)
    const isPending = draft.return === Number.POSITIVE_INFINITY
    if (!isPending) draft.output = output
    if (!isPending || draw(2) === 0) current = after
    seen[client] = after
  }
  const reads = drafts.filter(({ input, output }) => input.f === 'read' && output !== undefined)
  for (let i = 0; i < shape.corrupted; i++) {
    const [read, other] = [reads[draw(reads.length)], reads[draw(reads.length)]]
    if (read !== undefined) read.output = { value: other?.output?.value ?? null }
  }
  return drafts.map(({ effect: _, ...operation }) => operation)
}

interface Draft {
  readonly id: number
  readonly process: number
  readonly call: number
  readonly return: number
  /** When it takes effect. */
  readonly effect: number
  input: KvInput
  output: KvOutput | undefined
}

function schedule({ operations, clients, idle, indeterminate }: Shape, draw: Chance): Draft[] {
  const free = Array.from({ length: clients }, (_, process) => ({ process, at: draw(longestUs) }))
  return Array.from({ length: operations }, (_, id) => {
    const client = free.reduce((first, each) => (each.at < first.at ? each : first))
    const { process, at: call } = client
    const length = shortestUs + draw(longestUs - shortestUs)
    const isPending = draw(100) < indeterminate
    client.at += length + 1 + (idle === 0 ? 0 : draw(idle * (shortestUs + longestUs)))
    if (isPending) client.process += clients
    const effect = call + draw(isPending ? lingerUs : length)
    const end = isPending ? Number.POSITIVE_INFINITY : call + length
    return { id, process, call, return: end, effect, input: { f: 'read' }, output: undefined }
  })
}

interface Known {
  readonly id: number
  readonly seen: KvValue
  readonly current: KvValue
}

function inputOf({ deletes, values, aims }: Shape, draw: Chance, { id, seen, current }: Known): KvInput {
  const value = () => (values === 'unique' ? id : draw(values))
  if (draw(100) < deletes) return { f: 'delete' }
  const kind = draw(100)
  if (kind < readShare) return { f: 'read' }
  if (kind < readShare + writeShare) return { f: 'write', value: value() }
  const expected = aims === 'any' ? value() : draw(2) === 0 ? seen : current
  return { f: 'cas', value: [expected, value()] }
}

function apply(input: KvInput, before: KvValue): { readonly after: KvValue; readonly output: KvOutput } {
  if (input.f === 'read') return { after: before, output: { value: before } }
  if (input.f === 'write') return { after: input.value, output: {} }
  if (input.f !== 'cas') return { after: null, output: {} }
  const swapped = before === input.value[0]
  return { after: swapped ? input.value[1] : before, output: { swapped } }
}
