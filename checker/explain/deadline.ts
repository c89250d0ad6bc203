/** The time limit of an explanation, which all its checks share. Without a limit, it never reads the clock. */
import type { CheckOptions } from '../engines/check/check.ts'

export interface Deadline {
  isOver(): boolean
  /** The options for one check, with the time that is left. */
  limit(options: CheckOptions): CheckOptions
}

export const noDeadline: Deadline = { isOver: () => false, limit: (options) => options }

export function deadlineOf({ timeLimitMs, now = () => performance.now() }: CheckOptions): Deadline {
  if (timeLimitMs === undefined) return noDeadline
  const endMs = now() + timeLimitMs
  return {
    isOver: () => now() >= endMs,
    limit: (options) => ({ ...options, now, timeLimitMs: Math.max(0, endMs - now()) }),
  }
}
