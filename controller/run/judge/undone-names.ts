/** Says when a failure may depend on a power cut that has undone the creation, renaming or removal of a file. */

import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { ruleNamed } from '../../../cluster/messages/audit/rules/rules.ts'
import type { OriginKind } from '../../../results/store/origin.ts'
import type { Failure } from '../../../results/store/outcome.ts'

/** These causes explain an anomaly without any loss of data. */
const otherCauses: readonly OriginKind[] = ['outdated-node', 'follower', 'isolation-level', 'other-key', 'no-fault']

export function undoneNameNotes(failures: readonly Failure[], events: readonly SystemEvent[]): string[] {
  const cuts = events.filter((event) => event.type === 'node-dead')
  const relevant = cuts.filter((cut) => failures.some((failure) => mayFollowFrom(failure, cut)))
  const changes = [...new Set(relevant.flatMap(({ undoneNames = [] }) => undoneNames))]
  if (changes.length === 0) return []
  const list = changes.slice(0, 4).join(', ') + (changes.length > 4 ? ` and ${changes.length - 4} more` : '')
  return [
    `this failure may need a file system that keeps only what POSIX promises. Power cuts undid changes whose directory was not synced (${list}). With disk-step:power, they stay`,
  ]
}

function mayFollowFrom(failure: Failure, cut: { readonly node: string; readonly timeUs: number }): boolean {
  const { invariant, origin, timesUs, type } = failure
  const lossAt = ruleNamed(invariant?.rule)?.brokenByLossAt
  // A failure that occurred before the cut does not need it.
  if (cut.timeUs > (timesUs[0] ?? Infinity) || lossAt === 'no-node') return false
  if (type === 'anomaly') return origin === undefined || !otherCauses.includes(origin.kind)
  // A crash or a lapse of memory points to the node's own files.
  return type === 'crash' || lossAt === 'same-node' ? (origin?.actor ?? cut.node) === cut.node : true
}
