/** How long the tester waits for a majority. No finite wait proves that a system would never serve, so the bound is generous. */

const shortestBoundMs = 120_000
/** If only one of three candidates can win, all these elections fail with a chance of 1 in 190,000. */
const electionsInBound = 30

const shortestStallMs = 5000
const failoversInStall = 8

/**
 * A system that promises progress fails if a majority serves no write for this long. A measured failover can only raise
 * the bound, because it says nothing about the timeouts of other nodes.
 */
export function failoverBoundMs(recoveryMs: number, failoverMs = 0): number {
  return Math.ceil(Math.max(shortestBoundMs, 4 * recoveryMs, electionsInBound * failoverMs) / 1000) * 1000
}

/** A majority that serves no write for this long is suspicious. A wait that cannot fail the run ends here. */
export function stallMs(failoverMs: number): number {
  return Math.max(shortestStallMs, failoversInStall * failoverMs)
}
