/**
 * The one answer to "can these two failures be one bug?". Its users add only their evidence:
 *
 * - `failures.ts`, within a run: the times at which the failures began.
 * - `grouping.ts`, within a campaign: the runs in which they occurred.
 * - `relationTo` in `wanted.ts`, for `shrink` and `verify`: the other stored findings.
 */
import { type OutcomeName, outcomes } from '../store/outcome.ts'

/** What went wrong, apart from seed, version and workload. `signatures.ts` prints and parses its name. */
export interface Failure {
  readonly system: string
  readonly outcome: OutcomeName
  /** `election-safety`, `missing-write`. Empty if the outcome says all. */
  readonly cause: string
  /** Absent if the setup or the checker failed, or only the name was stored. */
  readonly layer?: Layer | undefined
}

/** `write`: a write went missing. `read`: a read was wrong, which may have any deeper cause. `anomaly`: any other anomaly. */
export type Layer = 'rule' | 'write' | 'anomaly' | 'read' | 'crash' | 'recovery'

/** The layers whose failures can result from a failure of each layer, the deepest first. A crash is never a symptom. */
const effects: Readonly<Record<Layer, readonly Layer[]>> = {
  crash: ['recovery'],
  rule: ['write', 'anomaly', 'read', 'recovery'],
  write: ['read', 'recovery'],
  anomaly: ['read', 'recovery'],
  read: [],
  recovery: [],
}

/** `deeper`: the first failure can lead to the second. `peer`: they are two causes of one layer. */
export type Relation = 'same' | 'deeper' | 'shallower' | 'peer' | 'unrelated'

export function relate(a: Failure, b: Failure): Relation {
  if (a.system !== b.system) return 'unrelated'
  if (a.cause === b.cause && worstOutcomeOf(a) === worstOutcomeOf(b)) return 'same'
  if (a.layer === undefined || b.layer === undefined) return 'unrelated'
  if (a.layer === b.layer) return 'peer'
  if (effects[a.layer].includes(b.layer)) return 'deeper'
  return effects[b.layer].includes(a.layer) ? 'shallower' : 'unrelated'
}

/**
 * The worst outcome that the cause of a failure can have. A broken invariant stays hidden from clients in some runs, and
 * gives wrong responses in others. A failure of the tester never becomes one of the system.
 */
export function worstOutcomeOf({ cause, outcome }: Failure): OutcomeName {
  return cause !== '' && outcomes[outcome].exitCode === 1 ? 'illegal' : outcome
}

/** Whether a failure says little about its bug. Chance decides whether clients see a lost write as such, or as a stale read. */
export function isVague({ layer }: Failure): boolean {
  return layer === 'write' || layer === 'read'
}

export function deepestFirst(a: Failure, b: Failure): number {
  const placeOf = ({ layer = 'recovery' }: Failure): number => Object.keys(effects).indexOf(layer)
  return placeOf(a) - placeOf(b)
}
