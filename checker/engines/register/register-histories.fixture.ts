/** Random histories of one register for the tests of this folder, and a brute-force check for their verdicts. */

import type { KvInput, KvState, KvValue } from '../../base/history/kv-operations.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import { casRegister, type KvModel, type KvOutput, withInitial } from '../../models/index.ts'
import { chances } from '../../tests/chances.fixture.ts'

export type KvOperation = Operation<KvInput, KvOutput>

/** All shares are in percent. */
export interface Shape {
  readonly operations: number
  /** Calls are integers below this. A short span gives many equal timestamps. */
  readonly span: number
  /** Each operation takes less time than this. */
  readonly longest: number
  readonly pending: number
  readonly writes: number
  readonly deletes: number
  readonly swaps: number
  /** The share of compare-and-sets that expect a random earlier value instead of the current one. */
  readonly misses: number
  /** The share of failed compare-and-sets whose answers lack the actual value. */
  readonly blind: number
  /** The share of written values that are repeated: the initial value or one written before. */
  readonly repeated: number
  /** The share of compare-and-sets whose new value is the expected one. */
  readonly same: number
  /** The share of histories in which one output is replaced by a wrong one. */
  readonly damaged: number
}

export const plain: Shape = {
  operations: 7,
  span: 14,
  longest: 6,
  pending: 20,
  writes: 30,
  deletes: 0,
  swaps: 30,
  misses: 20,
  blind: 0,
  repeated: 0,
  same: 3,
  damaged: 50,
}

/**
 * A simulated register applies each operation at a random moment within its interval. Then one output may be changed.
 */
export function randomHistory(shape: Shape, seed: number): { model: KvModel; operations: KvOperation[] } {
  const below = chances(Math.imul(seed, 0x9e3779b1) + shape.operations)
  const percent = (chance: number) => below(100) < chance
  const model = withInitial(casRegister, percent(30) ? 'first' : null)
  const written: KvValue[] = [model.init().value]
  const drafts = Array.from({ length: 1 + below(shape.operations) }, (_, id) => {
    const call = below(shape.span)
    const end = call + below(shape.longest)
    const isOpen = percent(shape.pending)
    return { id, call, end, isOpen, moment: call + (below(100) / 100) * (isOpen ? shape.span : end - call) }
  }).sort((a, b) => a.moment - b.moment || a.id - b.id)
  let state: KvState = model.init()
  const draw = (): KvValue => {
    if (percent(shape.repeated)) return written[below(written.length)] ?? null
    const value = percent(20) ? `v${written.length}` : 100 + written.length
    written.push(value)
    return value
  }
  const operations = drafts.map(({ id, call, end, isOpen }): KvOperation => {
    const kind = below(100)
    let input: KvInput = { f: 'read' }
    if (kind < shape.writes) input = { f: 'write', value: draw() }
    else if (kind < shape.writes + shape.deletes) input = { f: 'delete' }
    else if (kind < shape.writes + shape.deletes + shape.swaps) {
      const from = percent(shape.misses) ? (written[below(written.length)] ?? null) : state.value
      input = { f: 'cas', value: [from, percent(shape.same) ? from : draw()] }
    }
    const before = state
    if (!isOpen || percent(60)) state = model.step(state, input, undefined)[0] ?? state
    let output: KvOutput = {}
    if (input.f === 'read') output = percent(97) ? { value: before.value } : {}
    if (input.f === 'cas') {
      const swapped = before.value === input.value[0]
      output = swapped || percent(shape.blind) ? { swapped } : { swapped, found: before.value }
    }
    const returned = isOpen ? Number.POSITIVE_INFINITY : end
    return { id, process: id, input, output: isOpen ? undefined : output, call, return: returned }
  })
  if (percent(shape.damaged)) damage(operations, written, below)
  return { model, operations: operations.sort((a, b) => ((a.id * 7) % 5) - ((b.id * 7) % 5)) }
}

function damage(operations: KvOperation[], written: readonly KvValue[], below: (bound: number) => number): void {
  const at = below(operations.length)
  const victim = operations[at]
  if (victim?.output === undefined) return
  const value = below(12) === 0 ? 'unwritten' : (written[below(written.length)] ?? null)
  let output = victim.output
  if (victim.input.f === 'read') output = { value }
  if (victim.input.f === 'cas')
    output = below(2) === 0 ? { swapped: output.swapped !== true } : { ...output, found: value }
  operations[at] = { ...victim, output }
}

/** Tries every order of every subset that contains all operations that returned. */
export function bruteForce(model: KvModel, operations: readonly KvOperation[]): 'valid' | 'illegal' {
  const extend = (state: KvState, rest: readonly KvOperation[]): boolean => {
    if (rest.every(isPending)) return true
    const earliest = Math.min(...rest.map((each) => each.return))
    return rest.some((next) => {
      if (next.call > earliest) return false
      const left = rest.filter((other) => other !== next)
      return model.step(state, next.input, next.output).some((after) => extend(after, left))
    })
  }
  return extend(model.init(), operations) ? 'valid' : 'illegal'
}
