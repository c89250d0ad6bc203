/**
 * Checks the rules that the events of any system can break, also without traces. A violation is proof; a suspicion is
 * only a note. The rules are pure functions of the events. The audits of messages and of traces add their results.
 */

import type { AuditResult, BrokenInvariant } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { Protocol } from '../../../../cluster/interfaces/system-kind.ts'
import type { MessageAuditResult } from '../../../../cluster/messages/audit/audit.ts'
import { moment } from '../../../../results/format/figures.ts'
import { electionSuspicions, reportsTerms } from './elections.ts'
import { memberSuspicions } from './member-lists.ts'
import { auditNotes } from './message-notes.ts'

export interface RuleResult {
  /** The first violation of each rule, in order of time. */
  readonly broken: readonly BrokenInvariant[]
  readonly notes: readonly string[]
  /** Absent if the messages were not audited. */
  readonly messages?: MessageAuditResult
}

const noTermsNote =
  'no leader was reported with its term, so the elections were not checked. `protocol: raft` needs the term from `leads` or `logEvents`'

export function checkRules(
  events: readonly SystemEvent[],
  protocol: Protocol | undefined,
  messages?: MessageAuditResult,
  hasMainPhase = true,
): RuleResult {
  const isRaft = protocol === 'raft'
  const suspicions = [...(isRaft ? electionSuspicions(events) : []), ...memberSuspicions(events)].map((suspicion) => ({
    ...suspicion,
    exemption: suspicion.exemption ?? damageBefore(suspicion.timeUs, events),
  }))
  const proven = suspicions.flatMap(({ exemption, ...broken }) => (exemption === undefined ? broken : []))
  const exempt = suspicions.filter(({ name }) => !proven.some((broken) => broken.name === name))
  const hasStarted = hasMainPhase && events.some(({ timeUs }) => timeUs >= 0)
  return {
    broken: firstOfEachRule(byTime(proven)),
    notes: [
      ...firstOfEachRule(byTime(exempt)).map(
        ({ exemption, sentence, timeUs }) =>
          `at ${moment(timeUs)}, ${sentence}. This alone proves no violation, because ${exemption}`,
      ),
      ...(isRaft && hasStarted && !messages?.understood && !reportsTerms(events) ? [noTermsNote] : []),
      ...(messages && hasMainPhase ? auditNotes(messages) : []),
    ],
    ...(messages && { messages }),
  }
}

/** Only reports of leaders and of member lists can break a rule. */
export function mayBreakRule(event: SystemEvent): boolean {
  if (event.type === 'trace') return event.event.type === 'role' && event.event.role === 'leader'
  return event.type === 'member-list'
}

/** Adds the broken rules to an audit of traces. If several have found a rule, the one that knows the moment best counts. */
export function withRules(traced: AuditResult, { broken, messages }: RuleResult): AuditResult {
  const fromEvents = broken.map((each): BrokenInvariant => ({ ...each, isFromEvents: true }))
  const audits = [...(traced.invariant ? [traced.invariant] : []), ...(messages?.broken ?? [])]
  const unexplained = fromEvents.filter(({ name }) => name !== traced.invariant?.name)
  const invariants = byTime(firstOfEachRule([...audits, ...unexplained]))
  const hints = messages?.readings.filter(({ name }) => !traced.readings?.some((other) => other.name === name)) ?? []
  const audited = hints.length === 0 ? traced : { ...traced, readings: [...(traced.readings ?? []), ...hints] }
  const [invariant] = invariants
  return { ...audited, ...(invariant && { invariant }), ...(invariants.length > 1 && { invariants }) }
}

/** All rules rest on stable storage. A node with a damaged file may have lost its term, its vote or committed entries. */
function damageBefore(timeUs: number, events: readonly SystemEvent[]): string | undefined {
  for (const event of events) {
    if (event.type === 'disk-broken' && ['flip', 'truncate'].includes(event.how) && event.timeUs <= timeUs)
      return `a fault had damaged a file of ${event.node}`
  }
  return undefined
}

function firstOfEachRule<Broken extends BrokenInvariant>(all: readonly Broken[]): Broken[] {
  return all.filter((broken) => all.find(({ name, rule }) => name === broken.name && rule === broken.rule) === broken)
}

function byTime<Broken extends BrokenInvariant>(all: readonly Broken[]): Broken[] {
  return all.toSorted((a, b) => a.timeUs - b.timeUs)
}
