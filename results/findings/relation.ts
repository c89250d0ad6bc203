/**
 * The one answer to "can these two failures be one bug?". Its users add only their evidence:
 *
 * - `failures.ts`, within a run: the times at which the failures began.
 * - `grouping.ts`, within a campaign: the runs in which they occurred.
 * - `relationTo` in `wanted.ts`, for `shrink` and `verify`: the other stored findings.
 *
 * Two failures that are the `same` never open two findings, but either may be the symptom of a deeper one.
 */
import { type OutcomeName, outcomes } from '../store/outcome.ts'
import { generalStall } from './stalls.ts'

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

/** `b` may be the name of a finding, which can be more general than that of a failure. */
export function relate(a: Failure, b: Failure): Relation {
  if (a.system !== b.system) return 'unrelated'
  if (isSame(a, b)) return 'same'
  if (a.layer === undefined || b.layer === undefined) return 'unrelated'
  if (a.layer === b.layer) return 'peer'
  if (effects[a.layer].includes(b.layer)) return 'deeper'
  return effects[b.layer].includes(a.layer) ? 'shallower' : 'unrelated'
}

/** One mistake, such as a local read, gives stale reads at followers and at old and new leaders. Chance picks the example. */
function isSame(a: Failure, b: Failure): boolean {
  const names = [a, { ...a, ...generalStall(a.cause) }, ...withAssumedRoles(a)]
  const hasName = names.some((each) => each.cause === b.cause && worstOutcomeOf(each) === worstOutcomeOf(b))
  return hasName || (isStaleRead(a) && isStaleRead(b))
}

const staleReads = [
  'stale-read',
  'stale-read-from-follower',
  'stale-read-from-deposed-leader',
  'stale-read-from-new-leader',
]

export function isStaleRead(failure: Failure): boolean {
  return staleReads.includes(failure.cause) && worstOutcomeOf(failure) === 'illegal'
}

const assumedRoles = new Map([
  ['stale-read', ['stale-read-from-deposed-leader', 'stale-read-from-follower']],
  ['no-progress-of-writes', ['no-progress-under-leader']],
  ['no-service', ['leader-does-not-serve']],
])

/** For a cause that leaves a role open, its names with that role. Empty for all others. */
export function namesWithRole(cause: string): readonly string[] {
  return assumedRoles.get(cause) ?? []
}

/** The names that a failure with an unobserved role may have in the findings and known issues of releases up to 0.6.0. */
export function withAssumedRoles(failure: Failure): Failure[] {
  return namesWithRole(failure.cause).map((cause) => ({ ...failure, cause }))
}

/** Whether a run may report `a` in place of `b`. It names one kind of stall, and one example of its lost writes or wrong reads. */
export function mayReplace(a: Failure, b: Failure): boolean {
  return (isVague(a) && a.layer === b.layer) || relate(a, { ...b, ...generalStall(b.cause) }) === 'same'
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
