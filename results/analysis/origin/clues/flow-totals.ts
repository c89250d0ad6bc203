/** Adds up the counted requests of a flow over a period. */

import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import type { Answer, Flow, Range, Second } from '../../../../cluster/messages/record/flows.ts'
import type { Loop } from '../../../store/clues.ts'
import type { Period } from '../../timeline/timeline.ts'

export type RecordedFlow = Flow<() => NodeMessage>
export type RecordedSecond = Second<() => NodeMessage>

/** The seconds whose requests are all in the period. Later ones may show the end of a stall. */
export function secondsIn({ seconds }: RecordedFlow, { fromUs, toUs }: Period): RecordedSecond[] {
  return seconds.filter(({ firstUs, lastUs }) => fromUs <= firstUs && lastUs <= toUs)
}

export function requestsIn(seconds: readonly RecordedSecond[]): number {
  return sumOf(seconds, ({ requests }) => requests)
}

export function rangeIn(seconds: readonly RecordedSecond[], name: keyof RecordedSecond['ranges']): Range | undefined {
  const values = seconds.flatMap(({ ranges }) => ranges[name] ?? [])
  return values.length === 0
    ? undefined
    : [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))]
}

const answers: readonly Answer[] = ['no', 'error', 'yes', 'other']

/** What became of most requests. A snapshot in chunks may be refused only at its last one, so refusals count sooner. */
export function usualAnswer(seconds: readonly RecordedSecond[]): Loop['answer'] {
  const requests = requestsIn(seconds)
  if (2 * sumOf(seconds, ({ arrived }) => arrived) < requests) return 'lost'
  const countOf = (answer: Answer): number => sumOf(seconds, (second) => second.answers[answer])
  if (4 * sumOf(answers, countOf) < requests) return 'none'
  return answers.find((answer) => 4 * countOf(answer) >= sumOf(answers, countOf)) ?? 'other'
}

/** A request and its reply. */
export function messagesOf(exchange: RecordedSecond['last'] | undefined): NodeMessage[] {
  return exchange === undefined ? [] : [exchange.request(), ...(exchange.reply ? [exchange.reply()] : [])]
}

function sumOf<Item>(items: readonly Item[], valueIn: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + valueIn(item), 0)
}
