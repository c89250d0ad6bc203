/** Histories that have only completions. */
import type { HistoryEvent } from '../../base/history/history.ts'

export const noInvocations =
  'this history has only completions, so it does not show which operations were concurrent; record an invoke for each ' +
  'operation, or its start and end'

/** Whether a history has completions, but no invocations, as the examples of Elle. */
export function lacksInvocations(events: {
  some(test: (event: Pick<HistoryEvent, 'type'>) => boolean): boolean
}): boolean {
  return !events.some(({ type }) => type === 'invoke') && events.some(({ type }) => type === 'ok')
}

/**
 * Adds an invocation with the same index to each completion. The operation begins as early as it can: after the previous
 * one of its process. So the history has the order of each session, and no order in real time that may be false.
 */
export function withInvocations(completions: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const lastEnd = new Map<number, number>()
  const inOrder = completions.toSorted((a, b) => a.timeUs - b.timeUs)
  const events = inOrder.flatMap((completion, place): readonly HistoryEvent[] => {
    const [begin, end] = [(lastEnd.get(completion.process) ?? -1) + 1, 2 * place + 1]
    lastEnd.set(completion.process, end)
    return pairOf(completion, begin, end)
  })
  return events.sort((a, b) => a.timeUs - b.timeUs)
}

/** Like `withInvocations`, for a model that ignores all order. Indexes serve as times, so explanations name events. */
export function asInstants(completions: readonly HistoryEvent[]): readonly HistoryEvent[] {
  return completions.flatMap((completion) => pairOf(completion, completion.index, completion.index))
}

function pairOf(completion: HistoryEvent, begin: number, end: number): readonly HistoryEvent[] {
  const { output: _, error: __, ...request } = completion
  return [
    { ...request, type: 'invoke', timeUs: begin },
    { ...completion, timeUs: end },
  ]
}
