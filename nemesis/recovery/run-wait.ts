/** A wait of a run for its system, as the line of progress shows it. */
import type { NodeId } from '../../cluster/interfaces/system.ts'

export interface RunWait {
  /**
   * - `start`: the nodes start, and serve their first requests.
   * - `majority`: `nodes` serve a write, while the others are away.
   * - `service`: any node serves a write, after the faults have ended.
   * - `catch-up`: all nodes apply the same entries, and agree on their leader.
   * - `restart`: the nodes come back from their faults.
   * - `election`: a successor of the killed leader is elected.
   * - `reads`: the final reads succeed.
   * - `response`: `nodes`, which seem to hang, respond.
   */
  readonly what: 'start' | 'majority' | 'service' | 'catch-up' | 'restart' | 'election' | 'reads' | 'response'
  readonly nodes?: readonly NodeId[]
  /** On the clock of the run. */
  readonly sinceUs: number
  /** Absent for `start`, whose limits belong to the runtime. */
  readonly limitMs?: number
}
