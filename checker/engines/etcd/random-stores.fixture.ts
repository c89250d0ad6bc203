/** Small random histories of etcd, some of them damaged, and a brute-force check that tries all orders. */

import type { Json } from '../../base/data/json.ts'
import { type Chance, chances } from '../../tests/chances.fixture.ts'
import type { EtcdOperation } from './contradictions.ts'
import { answerOf, requestOf } from './requests.ts'
import { type Recorded, SimulatedStore, simulated } from './simulated-store.fixture.ts'

/** `before` is the number of puts before the history begins. `isLegal` means that the history was not damaged. */
export function randomStore(
  seed: number,
  before: number,
): { readonly recorded: Recorded[]; readonly isLegal: boolean } {
  const draw = chances(seed)
  const values = draw(2) === 0 ? {} : { values: 3 }
  const sizes = { requests: 3 + draw(7), clients: 2 + draw(3), keys: 1 + draw(3) }
  const all = [...simulated(draw, { ...sizes, lost: draw(3) / 10, before, ...values })]
  const recorded = before === 0 ? all : all.slice(1)
  const changes = draw(3)
  for (let i = 0; i < changes; i++) {
    const place = draw(recorded.length)
    recorded.splice(place, 1, ...recorded.slice(place, place + 1).map((each) => changed(each, draw)))
  }
  return { recorded, isLegal: changes === 0 }
}

function changed(recorded: Recorded, draw: Chance): Recorded {
  const { Output, Call, Return } = recorded
  const kind = draw(4)
  if (kind === 0) {
    const by = draw(20) - 10
    return { ...recorded, Call: Call + by, Return: Return + by }
  }
  const { Revision, Range } = Output
  if (kind === 1 || !isRange(Range)) {
    if (typeof Revision !== 'number' || Revision < 2) return recorded
    return { ...recorded, Output: { ...Output, Revision: Revision + (draw(2) === 0 ? 1 : -1) } }
  }
  const [first, ...rest] = Range.KVs
  if (first === undefined) return recorded
  if (kind === 2) return { ...recorded, Output: { ...Output, Range: { KVs: rest, Count: Range.Count - 1 } } }
  const KVs = [{ ...first, ModRevision: Math.max(1, first.ModRevision - 1 + draw(3)) }, ...rest]
  return { ...recorded, Output: { ...Output, Range: { ...Range, KVs } } }
}

interface RangeOutput {
  readonly KVs: readonly { readonly [name: string]: Json; readonly ModRevision: number }[]
  readonly Count: number
}

function isRange(range: Json | undefined): range is RangeOutput & { readonly [name: string]: Json } {
  return typeof range === 'object' && range !== null && 'KVs' in range
}

/** Converts requests to operations, as the reader of reports does. */
export function operationsIn(recorded: readonly Recorded[]): readonly EtcdOperation[] {
  return recorded.flatMap(({ ClientId: process, Input, Call: call, Output, Return }, id): EtcdOperation[] => {
    const input = requestOf(Input)
    const output = answerOf(input, Output)
    if (output !== undefined) return [{ id, process, input, output, call, return: Return }]
    if (input.type === 'range' || input.type === 'leaseGrant') return []
    return [{ id, process, input, output, call, return: Number.POSITIVE_INFINITY }]
  })
}

/** Whether some order of these requests gives exactly these answers. Uses the simulated store, not the model. */
export function isLegalByBruteForce(recorded: readonly Recorded[], order: readonly Recorded[] = []): boolean {
  if (!fits(order)) return false
  const left = recorded.filter((each) => !order.includes(each))
  if (left.every(isLost)) return true
  const end = Math.min(...left.map((each) => (isLost(each) ? Number.POSITIVE_INFINITY : each.Return)))
  return left.some((each) => each.Call <= end && isLegalByBruteForce(recorded, [...order, each]))
}

function fits(order: readonly Recorded[]): boolean {
  const store = new SimulatedStore()
  const answers = order.map(({ Input }) => store.answer(Input))
  const last = order.at(-1)
  return last === undefined || isLost(last) || JSON.stringify(answers.at(-1)) === JSON.stringify(last.Output)
}

function isLost({ Output }: Recorded): boolean {
  return 'Error' in Output
}
