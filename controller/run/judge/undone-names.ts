/** Says when a failure may depend on a power cut that has undone the creation, renaming or removal of a file. */
import type { MessageRule } from '../../../cluster/interfaces/audit-settings.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { OriginKind } from '../../../results/store/origin.ts'
import type { Problem } from '../../../results/store/outcome.ts'

/** These causes explain an anomaly without any loss of data. */
const otherCauses: readonly OriginKind[] = ['outdated-node', 'follower', 'isolation-level', 'other-key', 'no-fault']

/** A node breaks these rules by forgetting what it had stored. */
const forgetting: readonly string[] = [
  'two-votes',
  'term-went-back',
  'vote-for-stale-log',
  'acknowledged-entry-forgotten',
  'acknowledged-snapshot-refused',
] satisfies MessageRule[]

/** No loss of data makes a correct node break these rules. */
const withoutDisk: readonly string[] = [
  'accepted-older-term',
  'leader-without-majority',
  'commit-without-majority',
  'commit-of-old-term',
  'acknowledged-too-much',
  'accepted-without-previous-entry',
  'leader-contradicts-itself',
  'invented-entry',
] satisfies MessageRule[]

export function undoneNameNotes(problems: readonly Problem[], events: readonly SystemEvent[]): string[] {
  const cuts = events.filter((event) => event.type === 'node-dead')
  const relevant = cuts.filter((cut) => problems.some((problem) => mayFollowFrom(problem, cut)))
  const changes = [...new Set(relevant.flatMap(({ undoneNames = [] }) => undoneNames))]
  if (changes.length === 0) return []
  const list = changes.slice(0, 4).join(', ') + (changes.length > 4 ? ` and ${changes.length - 4} more` : '')
  return [
    `this failure may need a file system that keeps only what POSIX promises. Power cuts undid changes whose directory was not synced (${list}). With disk-step:power, they stay`,
  ]
}

function mayFollowFrom(problem: Problem, cut: { readonly node: string; readonly timeUs: number }): boolean {
  const { origin, rule = '', timesUs, type } = problem
  // A problem that occurred before the cut does not need it.
  if (cut.timeUs > (timesUs[0] ?? Infinity) || withoutDisk.includes(rule)) return false
  if (type === 'anomaly') return origin === undefined || !otherCauses.includes(origin.kind)
  // A crash or a lapse of memory points to the node's own files.
  const nodes = origin?.stories?.map(({ node }) => node) ?? [cut.node]
  return type === 'crash' || forgetting.includes(rule) ? nodes.includes(cut.node) : true
}
