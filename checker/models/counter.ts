/** A counter: `add` changes the sum and may return it, `read` returns it. */

import type { Model } from '../base/model.ts'
import {
  answerText,
  callText,
  keyOf,
  type ObjectModel,
  throwUnexpected,
  throwUnknownFunction,
} from '../base/object-model.ts'
import type { Operation } from '../base/operation.ts'
import { decideBounds } from '../engines/collections/counter-bounds.ts'

export type CounterInput =
  /** The amount may be negative. */
  { readonly f: 'add'; readonly key?: string; readonly value: number } | { readonly f: 'read'; readonly key?: string }

/** The returned sum; `null` if an `add` did not return it. */
export type CounterOutput = number | null

const functions = ['add', 'read']

const step: Model<number, CounterInput, CounterOutput>['step'] = (sum, input, output) => {
  switch (input.f) {
    case 'add': {
      const after = rounded(sum + input.value)
      return output === undefined || output === null || output === after ? [after] : []
    }
    case 'read':
      return output === undefined || output === sum ? [sum] : []
    default:
      return throwUnknownFunction(input satisfies never, functions)
  }
}

export const counter: ObjectModel<number, CounterInput, CounterOutput> = {
  summary: 'a counter that begins at 0: add (an amount; may return the sum), read',
  functions,
  init: () => 0,
  key: ({ key }) => key,
  step,
  readOnly: (input) => input.f === 'read',
  describeOperation: (input, output) =>
    input.f === 'add'
      ? `${callText(input)} ${input.value}${output === null ? '' : answerText(output)}`
      : `${callText(input)}${answerText(output)}`,
  describeState: String,
  explain: explainSum,
  procedures: [
    {
      name: 'bounds',
      decide: (model, operations) => (model.step === step ? decideBounds(model.init(), operations) : undefined),
    },
  ],
  codec: {
    input(op) {
      if (op.f === 'read') return { f: 'read', ...keyOf(op) }
      if (op.f !== 'add') return throwUnknownFunction(op.f, functions)
      const { value } = op
      if (typeof value !== 'number') return throwUnexpected('a number', op.f, value)
      if (rounded(value) !== value) return throwUnexpected(`an amount with at most ${decimals} decimals`, op.f, value)
      return { f: 'add', ...keyOf(op), value }
    },
    output(input, output) {
      if (typeof output === 'number') return rounded(output)
      // A counter that is absent has the sum 0.
      if (output === null) return input.f === 'add' ? null : 0
      return throwUnexpected('a number as its output', input.f, output)
    },
  },
}

const decimals = 6

/** Removes the error of floating-point sums, so that 0.1 + 0.2 is 0.3 in any order. A double has 15 exact digits. */
function rounded(sum: number): number {
  if (Number.isInteger(sum)) return sum
  return Number(Math.abs(sum) < 1e9 ? sum.toFixed(decimals) : sum.toPrecision(15)) + 0
}

const [longCore, maxExamined] = [5000, 200]

/** Explains an answer that no choice among the adds of that time can make. */
function explainSum(
  core: readonly Operation<CounterInput, CounterOutput>[],
  at: (time: number) => string,
): string | undefined {
  // Each response takes a pass over the core. A long core ends where the history became illegal.
  for (const answered of core.length > longCore ? core.slice(-maxExamined) : core) {
    const { input, output, process } = answered
    if (typeof output !== 'number') continue
    let [least, most] = [0, 0]
    for (const each of core) {
      if (each.input.f === 'read' || each.call > answered.return) continue
      const { value } = each.input
      const isCertain = each === answered || each.return < answered.call
      least = rounded(least + (isCertain ? value : Math.min(0, value)))
      most = rounded(most + (isCertain ? value : Math.max(0, value)))
    }
    if (output >= least && output <= most) continue
    const expected = least === most ? `${least}` : `at least ${least} and at most ${most}`
    const name = callText({ ...input, f: 'the counter' })
    return `c${process} got ${output} from ${name} ${at(answered.return)}, but it must have been ${expected}.`
  }
  return undefined
}
