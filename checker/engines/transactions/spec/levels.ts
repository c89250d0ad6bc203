/** What each isolation level demands, and which levels imply which. The names are those of Elle. */
import { type IsolationLevel, isolationLevels } from '../../../base/object-model.ts'

/**
 * What a transaction may read, from weak to strong:
 * - `dirty`: also changes that are not committed.
 * - `committed`: at each read, any committed state.
 * - `snapshot`: one committed state, after which no other transaction changed the keys that it changes.
 * - `latest`: the state right before its own commit.
 */
const reads = ['dirty', 'committed', 'snapshot', 'latest'] as const

/** Which transactions it must follow: none, those of its process that ended before it began, or all that did. */
const follows = ['none', 'session', 'time'] as const

export interface Rules {
  readonly reads: (typeof reads)[number]
  readonly follows: (typeof follows)[number]
}

export const rules: Readonly<Record<IsolationLevel, Rules>> = {
  'read-uncommitted': { reads: 'dirty', follows: 'none' },
  'read-committed': { reads: 'committed', follows: 'none' },
  'snapshot-isolation': { reads: 'snapshot', follows: 'none' },
  'strong-session-snapshot-isolation': { reads: 'snapshot', follows: 'session' },
  // Adya's PL-2.99 differs from serializability only in reads by a predicate, which these transactions do not have.
  'repeatable-read': { reads: 'latest', follows: 'none' },
  serializable: { reads: 'latest', follows: 'none' },
  'strong-session-serializable': { reads: 'latest', follows: 'session' },
  'strong-serializable': { reads: 'latest', follows: 'time' },
  'strict-serializable': { reads: 'latest', follows: 'time' },
}

/** Whether every history that keeps the first level also keeps the second one. */
export function implies(first: IsolationLevel, second: IsolationLevel): boolean {
  const [a, b] = [rules[first], rules[second]]
  return reads.indexOf(a.reads) >= reads.indexOf(b.reads) && follows.indexOf(a.follows) >= follows.indexOf(b.follows)
}

/** One name for each set of rules. Each level comes before those that it implies. */
export const distinctLevels = isolationLevels
  .filter((level) => level !== 'repeatable-read' && level !== 'strong-serializable')
  .toReversed()

/** Throws a `RangeError` for an unknown name, which a program without types can give. */
export function checkLevel(level: IsolationLevel): void {
  if (isolationLevels.includes(level)) return
  throw new RangeError(
    `the isolation level ${JSON.stringify(level)} is unknown; expected one of ${isolationLevels.join(', ')}`,
  )
}
