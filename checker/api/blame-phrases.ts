/** The phrases for an operation of any model, in the sentences that move the blame for an anomaly. */

import type { HistoryEvent } from '../base/history/history.ts'
import type { Operation } from '../base/operation.ts'
import { timeFormatOf } from '../explain/key-facts.ts'
import { operationText } from '../explain/stuck.ts'
import type { CheckInput } from './check-input.ts'

type Op = Operation<unknown, unknown>
type Input = CheckInput<unknown, unknown, unknown, Op>

export interface Phrases {
  /** `at 1.086 s`. */
  at(time: number): string
  /** `c3's write 5 on k1`. */
  request(operation: Op): string
  /** `c0 read k1=5 on n1 at 1.113 s`. */
  did(operation: Op): string
}

export function phrasesOf(input: Input): Phrases {
  const timeText = timeFormatOf(input.operations)
  const at = (time: number) => `at ${timeText(time)}`
  const clientOf = ({ id, process }: Op) => `c${eventsOf(input, id).invocation?.client ?? process}`
  return {
    at,
    request(operation) {
      const { f, key, value = null } = eventsOf(input, operation.id).invocation ?? {}
      if (f === undefined) return `${clientOf(operation)}'s ${operationText(input.model, operation)}`
      const argument = value === null ? '' : ` ${JSON.stringify(value)}`
      return `${clientOf(operation)}'s ${f}${argument}${key ? ` on ${key}` : ''}`
    },
    did: (operation) =>
      input.wording?.did(operation, at) ??
      `${clientOf(operation)} got "${operationText(input.model, operation)}" ${at(operation.return)}`,
  }
}

/** The events of the operation with this id, if the input was read from events. */
export function eventsOf(
  { events = [] }: Input,
  id: number,
): { readonly invocation?: HistoryEvent | undefined; readonly completion?: HistoryEvent | undefined } {
  const place = events.findIndex(({ index, type }) => index === id && type === 'invoke')
  const invocation = events[place]
  return { invocation, completion: events.find(({ process }, at) => at > place && process === invocation?.process) }
}
