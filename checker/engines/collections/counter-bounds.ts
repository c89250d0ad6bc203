/**
 * Finds a sum of a counter that is too low or too high for any order. The search would try all subsets of the pending
 * adds before it gives up.
 *
 * In every linearization, the adds that returned before the call of an operation precede it, and those called after its
 * return follow it. So the operation sees the sum of the former, and of some of the adds that are concurrent with it.
 */

import { placeOf } from '../../base/data/place-of.ts'
import type { Operation } from '../../base/operation.ts'
import type { Decision } from '../../base/procedure.ts'

type CounterOperation = Operation<{ readonly f: string; readonly value?: number }, number | null>

/** Returns `undefined` if all sums are within their bounds. That does not show that the history is legal. */
export function decideBounds(initial: number, operations: readonly CounterOperation[]): Decision | undefined {
  const amounts = [initial, ...operations.map(amountOf)]
  // With rounding, the sum would depend on the order.
  const isExact = amounts.every(Number.isInteger) && Number.isSafeInteger(amounts.reduce((a, b) => a + Math.abs(b), 0))
  if (!isExact) return undefined
  const [called, returned] = [totalsBy('call', operations), totalsBy('return', operations)]
  const wrong = operations
    .filter((operation) => {
      const { output, call, return: end } = operation
      if (typeof output !== 'number' || end === Number.POSITIVE_INFINITY) return false
      const certain = returned((time) => time < call)
      const possible = called((time) => time <= end)
      // An add is among the possible ones itself, but its sum certainly includes it.
      const own = amountOf(operation)
      const least = initial + certain.gains + possible.losses + Math.max(own, 0)
      const most = initial + certain.losses + possible.gains + Math.min(own, 0)
      return output < least || output > most
    })
    .sort((a, b) => a.return - b.return)[0]
  if (wrong === undefined) return undefined
  const core = operations.flatMap((each, index) =>
    each === wrong || (each.input.f === 'add' && each.call <= wrong.return) ? index : [],
  )
  return { verdict: 'illegal', order: [], core, explored: 0 }
}

function amountOf({ input }: CounterOperation): number {
  return input.f === 'add' ? (input.value ?? Number.NaN) : 0
}

/** The sums of the positive and of the negative amounts. */
interface Totals {
  readonly gains: number
  readonly losses: number
}

/** Returns a function that adds up the operations whose call or return is early enough. */
function totalsBy(event: 'call' | 'return', operations: readonly CounterOperation[]) {
  let [gains, losses] = [0, 0]
  const totals = operations
    .toSorted((a, b) => a[event] - b[event])
    .map((each) => {
      gains += Math.max(amountOf(each), 0)
      losses += Math.min(amountOf(each), 0)
      return { time: each[event], gains, losses }
    })
  return (isEarly: (time: number) => boolean): Totals =>
    totals[placeOf(totals, ({ time }) => isEarly(time)) - 1] ?? { gains: 0, losses: 0 }
}
