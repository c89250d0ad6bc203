/**
 * Decides when a simulation that has already failed stops waiting for its store. A stall lasts minutes of simulated time,
 * which usually cost a second or two. If the nodes are busy meanwhile, the user would wait for minutes too.
 */
import { stallMs } from '../../../nemesis/liveness/bound.ts'
import type { Session } from '../session/session.ts'

/** The processor time that a campaign spends on such a wait before it has reported its first bug. */
export const stallCpuMs = 5000

/** Returns a function that says whether to stop the run now. It searches the history once for each `limitMs` of waiting. */
export function watchStall(session: Pick<Session, 'waitedUs' | 'hasFailed'>, limitMs: number): () => boolean {
  const cpuMs = (): number => process.cpuUsage().user / 1000
  let sinceMs: number | undefined
  return () => {
    const isStalled = session.waitedUs > 1000 * stallMs(0)
    sinceMs = isStalled ? (sinceMs ?? cpuMs()) : undefined
    if (sinceMs === undefined || cpuMs() - sinceMs < limitMs) return false
    sinceMs = undefined
    return session.hasFailed()
  }
}
