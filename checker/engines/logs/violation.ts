/** The ways in which a log can break its rules, each with the facts that prove it. */
import type { Entry, Read } from './entries.ts'
import type { LogOperation, Pair } from './operations.ts'

/** If a history has several kinds, the earliest in this list explains it, because it often causes the later ones. */
export const logAnomalyKinds = [
  'phantom entry',
  'aborted read',
  'lost write',
  'divergence',
  'duplicate entry',
  'reordered entries',
  'skipped entry',
  'reordered writes',
  'order against real time',
  'unseen tail',
  'unrequested key',
] as const
export type LogAnomalyKind = (typeof logAnomalyKinds)[number]

export type Violation =
  /** `write` is the first write of the value, which began too late. */
  | { readonly kind: 'phantom entry'; readonly entry: Entry; readonly write: LogOperation | undefined }
  | { readonly kind: 'aborted read'; readonly entry: Entry; readonly write: LogOperation }
  | { readonly kind: 'lost write' | 'skipped entry'; readonly entry: Entry; readonly read: Read }
  | { readonly kind: 'divergence' | 'duplicate entry'; readonly entry: Entry; readonly other: Entry }
  /** Without `previous`, the read did not ask for the pair. */
  | {
      readonly kind: 'reordered entries' | 'duplicate entry' | 'unrequested key'
      readonly read: Read
      readonly pair: Pair
      readonly previous: Pair | undefined
    }
  | { readonly kind: 'reordered writes' | 'order against real time'; readonly entry: Entry; readonly other: Entry }
  | { readonly kind: 'unseen tail'; readonly entry: Entry; readonly read: Read; readonly since: Read }

/** The violations of one kind in one log. */
export interface Damage {
  /** The number of entries that they affect. */
  readonly count: number
  readonly example: Violation
}

/** The damage to these entries, if there are any. The first one is the example. */
export function damageTo<T>(affected: readonly T[], exampleOf: (first: T) => Violation): readonly Damage[] {
  const [first] = affected
  return first === undefined ? [] : [{ count: affected.length, example: exampleOf(first) }]
}
