/** Reads a history and checks it with the model that it implies. */
import { type CheckHistoryOptions, checkHistory } from '../cli/check-history.ts'
import type { Verdict } from '../result.ts'
import type { ReadOptions } from './events/history.ts'
import { readHistory } from './guess.ts'

export function verdictOf(text: string, options: ReadOptions & CheckHistoryOptions = {}): Verdict {
  return checkHistory(readHistory(text, undefined, options), { ...options, isBrief: true }).verdict
}
