/** Words the errors of nodes that did not serve. */
import type { Refusal } from '../../cluster/interfaces/operation.ts'

/** `"time-out" at n1, n3 and "not the leader" at n2`. */
export function refusalsText(refusals: readonly Refusal[]): string {
  const sorted = refusals.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const groups = [...Map.groupBy(sorted, ({ error }) => error)]
  return groups.map(([error, same]) => `"${error}" at ${same.map(({ node }) => node).join(', ')}`).join(' and ')
}
