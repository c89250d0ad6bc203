/** Decides how far a run's messages can be read as the state of Raft. */

import type { MessageRule } from '../../../cluster/interfaces/audit-settings.ts'
import { isWipe, type SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { brokenRules } from '../../store/failure.ts'
import type { LoadedRun } from '../../store/run.ts'
import type { Incident, RaftSources } from './states.ts'

export interface RaftData extends RaftSources {
  /** The snapshots that nodes have reported, in order of time. Index 0 is unknown. A reply proves no installation. */
  readonly snapshots: readonly (Incident & { readonly index: number })[]
}

/** For each part of the messages, a rule that the audit switches off if it may have misread that part. */
const dependentRules: readonly (readonly [RaftSources['unclear'][number], MessageRule])[] = [
  ['votes', 'two-votes'],
  ['entries', 'leader-contradicts-itself'],
  ['last-entries', 'invented-entry'],
  ['acknowledgements', 'acknowledged-too-much'],
  ['commits', 'committed-entry-replaced'],
]

/** `undefined` unless an audit, of traces or of messages, has seen the nodes as one Raft group. */
export function raftData(run: Pick<LoadedRun, 'events' | 'messages' | 'outcome' | 'plan'>): RaftData | undefined {
  const { events, messages = [], outcome, plan } = run
  const hasTraces = Object.entries(systems).some(([name, kind]) => name === plan.system.name && !kind.isBlackBox)
  const unchecked = outcome?.audited?.uncheckedRules ?? (hasTraces ? [] : undefined)
  if (unchecked === undefined || unchecked.includes('term-went-back') || !messages.some(({ raft }) => raft))
    return undefined
  const mismatch = brokenRules(outcome).find(({ name }) => name === 'log-matching')
  const badElection = brokenRules(outcome).find(({ name }) => name === 'election-safety')
  const unreliableFromUs = [mismatch, hasTraces ? undefined : events.find(endsAudit)].flatMap(
    (each) => each?.timeUs ?? [],
  )
  return {
    unclear: dependentRules.flatMap(([part, rule]) => (unchecked.includes(rule) ? part : [])),
    ...(unreliableFromUs.length > 0 && { falseAcksFromUs: Math.min(...unreliableFromUs) }),
    ...(badElection && { sharedFromTerm: badElection.term }),
    wipes: events.filter(isWipe),
    deaths: events.flatMap((event) => (event.type === 'node-dead' ? { node: event.node, timeUs: event.timeUs } : [])),
    snapshots: events.flatMap((each) => {
      if (each.type !== 'trace') return []
      const { event, node, timeUs } = each
      const isSnapshot = event.type === 'snapshot-taken' || event.type === 'snapshot-installed'
      return isSnapshot ? { node, timeUs, index: event.index } : []
    }),
  }
}

/** Once a fault has damaged a file, the audit of messages no longer notices a false acknowledgement. */
function endsAudit(event: SystemEvent): boolean {
  return event.type === 'disk-broken' && (event.how === 'flip' || event.how === 'truncate')
}
