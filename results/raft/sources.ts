/** Decides how far a run's messages can be read as the state of Raft. */
import type { MessageRule } from '../../cluster/system/audit-settings.ts'
import type { BrokenInvariant } from '../../cluster/system/system.ts'
import type { Outcome } from '../store/outcome.ts'
import type { LoadedRun } from '../store/run.ts'
import type { RaftSources } from './states.ts'

export interface RaftData extends RaftSources {
  /** The snapshots that nodes have reported, in order of time. A reply to a snapshot does not prove that it was installed. */
  readonly snapshots: readonly { readonly node: string; readonly timeUs: number; readonly index: number }[]
}

/** For each part of the messages, a rule that the audit switches off if it may have misread that part. */
const dependentRules: readonly (readonly [RaftSources['unclear'][number], MessageRule])[] = [
  ['votes', 'two-votes'],
  ['entries', 'leader-contradicts-itself'],
  ['last-entries', 'invented-entry'],
  ['acknowledgements', 'acknowledged-too-much'],
  ['commits', 'committed-entry-replaced'],
]

/**
 * `undefined` unless the messages are known to be those of one Raft group. For a user's system, only the audit can
 * confirm that.
 */
export function raftData(
  { events, messages = [], outcome }: Pick<LoadedRun, 'events' | 'messages' | 'outcome'>,
  isBuiltIn: boolean,
): RaftData | undefined {
  const unchecked = outcome?.audited?.uncheckedRules ?? (isBuiltIn ? [] : undefined)
  if (unchecked === undefined || unchecked.includes('term-went-back') || !messages.some(({ raft }) => raft))
    return undefined
  const mismatch = brokenRules(outcome).find(({ name }) => name === 'log-matching')
  return {
    unclear: dependentRules.flatMap(([part, rule]) => (unchecked.includes(rule) ? part : [])),
    ...(mismatch && { falseAcksFromUs: mismatch.timeUs }),
    deaths: events.flatMap((event) => (event.type === 'node-dead' ? { node: event.node, timeUs: event.timeUs } : [])),
    snapshots: events.flatMap((each) => {
      if (each.type !== 'trace') return []
      const { event, node, timeUs } = each
      const isSnapshot = event.type === 'snapshot-taken' || event.type === 'snapshot-installed'
      return isSnapshot && event.index > 0 ? { node, timeUs, index: event.index } : []
    }),
  }
}

/** The first violation of each rule. */
export function brokenRules(outcome: Outcome | undefined): readonly BrokenInvariant[] {
  return outcome?.invariants ?? (outcome?.invariant ? [outcome.invariant] : [])
}
