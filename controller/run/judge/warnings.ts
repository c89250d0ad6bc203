/**
 * Finds what a valid run of a black box has hardly tested. Such a run stays `valid`: its history is, and a system with a
 * fixed primary never fails over. The warnings become part of its headline.
 */

import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { invokedCount } from '../../../results/store/counts.ts'
import type { Outcome, Warning } from '../../../results/store/outcome.ts'
import { type Promising, whyUnpromised } from './liveness/exemptions.ts'
import { electionsIn, type Failover } from './liveness/failover.ts'

export interface ValidRun {
  readonly counts: Pick<Outcome['counts'], 'ok' | 'fail' | 'info'>
  readonly events: readonly SystemEvent[]
  readonly failover: Failover
  /** The warnings of `livenessOf`. */
  readonly liveness?: readonly Warning[]
  readonly kind?: Promising | undefined
}

/** A run gets a warning if it is below both this number of successful operations and this share of all. */
const fewOks = 500
const fewOksShare = 1 / 3

export function warningsOf(run: ValidRun): Warning[] {
  const { ok } = run.counts
  const total = invokedCount(run.counts)
  const few: Warning[] = ok < fewOks && ok < total * fewOksShare ? [{ kind: 'few-successes', ok, total }] : []
  const { liveness = [] } = run
  // A partial partition can prevent a failover forever, even in a system that fails over otherwise.
  const hasStalled = liveness.some((each) => each.kind === 'no-progress' && each.isPartial)
  return [...few, ...(hasStalled || !expectsFailover(run.kind) ? [] : failoverWarnings(run)), ...liveness]
}

/** With `promises: { progress: false }`, a system does not claim to serve without its leader. */
export function expectsFailover(kind: Promising | undefined): boolean {
  return kind?.promises?.progress !== false
}

/** Warns if the system was never seen to fail over, or if its faults were too short for that. */
function failoverWarnings({ events, failover, kind = {} }: ValidRun): Warning[] {
  const { isSeen, measuredUs, missed, outages } = failover
  const longestFaultUs = Math.max(0, ...outages.map(({ fromUs, untilUs }) => untilUs - fromUs))
  const warning = { kind: 'no-failover', longestFaultUs } as const
  if (measuredUs !== undefined)
    return outages.length > 0 && measuredUs > longestFaultUs ? [{ ...warning, measuredUs }] : []
  if (isSeen) return []
  if (missed) {
    const waited = { absent: missed.absent, forUs: missed.toUs - missed.fromUs }
    return [{ ...warning, waited, ...(whyUnpromised(missed, kind) === undefined && { isPromised: true }) }]
  }
  const elected = electionsIn(events).find(({ node, timeUs }) =>
    outages.some(({ absent, fromUs, untilUs }) => fromUs <= timeUs && timeUs <= untilUs && !absent.includes(node)),
  )
  return outages.length === 0 ? [] : [{ ...warning, ...(elected && { elected: elected.node }) }]
}
