/** Whether a failure needs payloads, and which kinds. `results/headline/payloads.ts` writes the sentences. */
import type { AcceptedPayloads, PayloadKind, PayloadLimit } from '../../cluster/interfaces/payloads.ts'

export interface PayloadNeed {
  /** The file in which payloads can be limited. */
  readonly definition: string
  readonly written: Omit<AcceptedPayloads, 'refused'>
  /** The value that the worst anomaly is about. */
  readonly value?: { readonly number: number; readonly kinds: readonly PayloadKind[] }
  /** Present if the same plan has passed with numbers. It has failed again with each of these kinds alone. */
  readonly failsWith?: readonly PayloadKind[]
}

/** The limit that rules out these kinds and the confirmed fatal samples, in addition to the definition's limit. */
export function limitWithout(kinds: readonly PayloadKind[], written: PayloadNeed['written']): PayloadLimit {
  const { bytes, limit = {} } = written
  const fatalKinds = confirmedKinds(written)
  const all = [...kinds, ...fatalKinds]
  if (limit === 'none' || all.includes('letters')) return 'none'
  // Only the probe knows a size that works.
  const hasSize = fatalKinds.includes('large')
  const added = all.filter((kind) => kind !== 'letters').filter((kind) => kind !== 'large' || !hasSize)
  const without = [...new Set([...(limit.without ?? []), ...added])]
  return { ...limit, ...(without.length > 0 && { without }), ...(hasSize && { maxBytes: bytes }) }
}

/** The kinds of the samples that break a new cluster by themselves. */
export function confirmedKinds({ fatal = [] }: Pick<AcceptedPayloads, 'fatal'>): PayloadKind[] {
  return fatal.flatMap(({ isUnconfirmed, kind }) => (isUnconfirmed ? [] : kind))
}
