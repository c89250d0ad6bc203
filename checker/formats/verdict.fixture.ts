/** Reads a history and checks it with the model that it implies. */

import type { ReadOptions } from '../base/history/history.ts'
import type { Verdict } from '../base/result.ts'
import { type CheckHistoryOptions, checkHistory } from '../cli/check-history.ts'
import { readHistory } from './guess.ts'

export function verdictOf(text: string, options: ReadOptions & CheckHistoryOptions = {}): Verdict {
  return checkHistory(readHistory(text, undefined, options), { ...options, isBrief: true }).verdict
}
