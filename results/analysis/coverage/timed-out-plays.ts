/** Explains the plays that missed their aim because a caller had closed its connection before the held response arrived. */
import type { HeldMessage } from '../../../cluster/interfaces/hold.ts'
import type { ClosedCall, SeenTimeouts } from '../../../cluster/messages/raft/call-timeouts.ts'
import { parseFaultId } from '../../../nemesis/plan/fault-id.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { duration } from '../../format/figures.ts'
import type { TimedOutCall } from '../../store/outcome.ts'
import type { ShownPlays } from './scenario-aims.ts'

interface LateResponse {
  /** The first hold of this message in the scenario has the response. */
  readonly message: HeldMessage
  /** The election timer of the caller must expire meanwhile. */
  readonly outlastsTimer: boolean
}

/** The scenarios that aim at a late response. A late request arrives whether or not its caller still waits. */
const lateResponses: ReadonlyMap<string | undefined, LateResponse> = new Map([
  ['late-vote', { message: 'voted', outlastsTimer: true }],
  ['second-term', { message: 'stored', outlastsTimer: true }],
  ['late-ack', { message: 'ack', outlastsTimer: false }],
])

/** Election timeouts are drawn between one time and its double, so another seed may halve the length of a play. */
const mostLuck = 2

/** By the id of the play. `undefined` if there is none. */
export function timedOutPlays(
  evidence: readonly FaultEvidence[],
  shown: ShownPlays,
  timeouts: SeenTimeouts,
): Record<string, TimedOutCall> | undefined {
  const entries = [...Map.groupBy(evidence, ({ planned }) => parseFaultId(planned.id).play)].flatMap(([id, faults]) => {
    const call = shown[id] === false ? timedOutCallOf(faults, timeouts) : undefined
    return call ? [[id, call] as const] : []
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** A clause. */
export function timedOutText({ neededMs, timeoutMs }: TimedOutCall): string {
  return `it needs a response that is ${duration(1000 * neededMs)} late, but the caller closed its connection after ${duration(1000 * timeoutMs)}`
}

function timedOutCallOf(faults: readonly FaultEvidence[], timeouts: SeenTimeouts): TimedOutCall | undefined {
  const late = lateResponses.get(faults[0]?.planned.composite)
  const hold = late && faults.find(({ planned }) => planned.fault === 'hold' && planned.target.pick === late.message)
  const call = hold && timeouts.closedCalls.findLast((each) => isHeldBy(hold, each))
  if (late === undefined || hold?.endedUs === undefined || call === undefined) return undefined
  // A paused leader closes its connections late, so its earlier appends in the play show the timeout better.
  const playUs = faults[0]?.beganUs ?? Infinity
  const isEarlier = ({ caller, closedUs, pending, sentUs }: ClosedCall): boolean =>
    pending === 'append' && caller === call.caller && playUs <= sentUs && closedUs < call.closedUs
  const calls = [call, ...(call.pending === 'ack' ? timeouts.closedCalls.filter(isEarlier) : [])]
  const timeoutUs = Math.min(...calls.map(({ closedUs, sentUs }) => closedUs - sentUs))
  const neededUs = hold.endedUs - call.sentUs
  const endsBeforeTimer = late.outlastsTimer && timeoutUs <= (timeouts.electionUs ?? 0)
  // A step that waited in vain has made the play longer than it needs to be.
  const isFarOff = faults[0]?.vainSteps === undefined && neededUs >= mostLuck * timeoutUs
  return {
    timeoutMs: Math.round(timeoutUs / 1000),
    neededMs: Math.round(neededUs / 1000),
    isHopeless: endsBeforeTimer || isFarOff,
  }
}

function isHeldBy({ beganUs = 0, endedUs = 0, planned, resolved }: FaultEvidence, call: ClosedCall): boolean {
  const isOnLink = resolved?.links.some(({ from, to }) => from === call.callee && to === call.caller) === true
  const isOfKind = call.pending === (planned.target.pick === 'voted' ? 'vote' : 'ack')
  return isOnLink && isOfKind && beganUs <= call.closedUs && call.closedUs <= endedUs
}
