/** How far a run has come, and what it waits for. Plain data, so that it can be sent from another process. */
import type { RunWait } from '../../nemesis/recovery/run-wait.ts'

export interface RunProgress {
  /** The time on the clock of the run, to which `wait` refers. In a simulation, it is the simulated time so far. */
  readonly nowUs: number
  /** Absent while the clients work. */
  readonly wait?: RunWait | undefined
}

/** A healthy system ends most waits sooner. */
const noticeableUs = 3_000_000

const awaited: Readonly<Record<RunWait['what'], (nodes: string) => string>> = {
  start: () => 'the nodes to start',
  majority: (nodes) => `${nodes} to accept a write without the others`,
  service: () => 'a write to succeed after the faults',
  'catch-up': () => 'all nodes to catch up',
  restart: () => 'the nodes to come back',
  election: () => 'a new leader',
  reads: () => 'the final reads',
  response: (nodes) => `${nodes} to respond`,
}

/** `waiting for a new leader: 7 s of 15 s`. Returns `undefined` unless a wait takes long. */
export function waitText({ nowUs, wait }: RunProgress): string | undefined {
  if (wait === undefined || nowUs - wait.sinceUs < noticeableUs) return undefined
  const { limitMs, nodes = [], sinceUs, what } = wait
  const limit = limitMs === undefined ? '' : ` of ${Math.ceil(limitMs / 1000)} s`
  // A limit does not count the time in which the tester ran late, and the last requests may outlast it.
  const waitedMs = Math.min((nowUs - sinceUs) / 1000, limitMs ?? Infinity)
  return `waiting for ${awaited[what](nodes.join(', '))}: ${Math.floor(waitedMs / 1000)} s${limit}`
}
