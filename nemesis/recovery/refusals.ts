/** Words the errors of nodes that did not serve. */

import { entryFor } from '../../cluster/definitions/clients/client-errors.ts'
import type { Refusal } from '../../cluster/interfaces/operation.ts'
import type { UnclearError } from '../plan/plan.ts'

/** `"time-out" at n1, n3 and "not the leader" at n2`. */
export function refusalsText(refusals: readonly Refusal[]): string {
  const sorted = refusals.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const groups = [...Map.groupBy(sorted, ({ error }) => error)]
  return groups.map(([error, same]) => `"${error}" at ${same.map(({ node }) => node).join(', ')}`).join(' and ')
}

/** One note for each kind of error, with the lines that settle it. They are valid in YAML and in TypeScript. */
export function unclearNotes(unclear: readonly UnclearError[]): string[] {
  return [...Map.groupBy(unclear, ({ error }) => entryFor(error))].map(([entry, same]) => {
    const nodes = same.map(({ node }) => node).join(', ')
    const when = same.some(({ isNew }) => isNew) ? 'The healthy cluster never gave' : 'The healthy cluster also gave'
    const line = (field: string): string => `\`clientErrors: { ${field}: [${JSON.stringify(entry)}] }\``
    return (
      `the recovery of ${nodes} is unconfirmed, because the client does not say whether "${same[0]?.error}" is a response. ` +
      `${when} this error. If a node sends it, add ${line('responded')} to the definition. Otherwise add ${line('noResponse')}`
    )
  })
}
