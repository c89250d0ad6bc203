/** Counts how the operations of a run have ended. `verify` compares these counts before and after an edit. */
import type { HistoryEvent } from 'porcupine-ts/formats'

/** For each kind of operation, the number of times that it ended with each error. A success has the empty error. */
export type ResponseCounts = Readonly<Record<string, Readonly<Record<string, number>>>>

const longestError = 80

export function responseCountsOf(history: readonly HistoryEvent[]): ResponseCounts {
  const counts = new Map<string, Map<string, number>>()
  const patterns = new Map<string, string>()
  for (const { error = 'no error message', f, type } of history) {
    if (type === 'invoke') continue
    const pattern = type === 'ok' ? '' : (patterns.get(error) ?? patternOf(error))
    if (type !== 'ok') patterns.set(error, pattern)
    const ofOperation = counts.get(f) ?? new Map<string, number>()
    counts.set(f, ofOperation.set(pattern, (ofOperation.get(pattern) ?? 0) + 1))
  }
  return Object.fromEntries([...counts].map(([f, each]) => [f, Object.fromEntries(each)]))
}

/** Nodes, ports and terms differ between runs. The status of HTTP stays. */
function patternOf(error: string): string {
  return error
    .replace(/ \(it does not match .*/s, '')
    .replace(/(?<!^status \d{0,2})\d+/g, 'N')
    .slice(0, longestError)
}
