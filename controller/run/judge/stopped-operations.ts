/**
 * Finds the operations that have stopped working. A failed operation fits every history, so the checker cannot notice them.
 * Reads are left out, because the recovery and the final reads demand them.
 */

import type { Matched } from 'porcupine-ts/formats'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import { moment, plural } from '../../../results/format/figures.ts'
import type { Reason } from '../../../results/store/outcome.ts'
import { contactIn, type Responses } from '../../../workloads/clients/responses.ts'
import { reasonFor, shortTimeoutMs } from './reasons.ts'

export interface OperationsRun {
  readonly plan: Pick<Plan, 'opTimeoutMs' | 'recoveryMs'>
  /** In the order of their invocations. */
  readonly recorded: readonly Matched[]
  /** The operations that may change data. */
  readonly changes: readonly Matched[]
  readonly evidence: readonly Pick<FaultEvidence, 'beganUs' | 'endedUs'>[]
  readonly responses?: Responses | undefined
}

const fewestFailures = 5
/** The failures must be less likely than this, at the rate at which the operation has failed earlier. */
const chance = 1e-5
/** A node may serve reads while the cluster elects a leader. If only reads show that it works, failures must last this long. */
const electionUs = 5_000_000

export function stoppedReasons(run: OperationsRun): Reason[] {
  const byFunction = Map.groupBy(run.changes, ({ invocation }) => invocation.f)
  return [...byFunction].flatMap(([f, ops]) => {
    const successes = ops.filter(hasChanged)
    const lastUs = successes.at(-1)?.invocation.timeUs ?? -Infinity
    const isLater = ({ invocation }: Matched): boolean => invocation.timeUs > lastUs
    if (ops.filter((op) => isLater(op) && hasFailed(op)).length < fewestFailures) return []
    const isOnlyChange = byFunction.size === 1
    const unexplained = unexplainedFailures(f, run, { isOnlyChange })
    const failures = unexplained.filter(isLater)
    const earlier = unexplained.length - failures.length
    const [first, last] = [failures[0]?.invocation, failures.at(-1)?.completion]
    if (first === undefined || last === undefined || failures.length < fewestFailures) return []
    if ((earlier / (earlier + successes.length + 1)) ** failures.length > chance) return []
    if (isOnlyChange && last.timeUs - first.timeUs < electionUs) return []
    const when = successes.length === 0 ? 'never succeeded' : `last succeeded at ${moment(lastUs)}`
    const cause =
      `${f} ${when}. It failed ${plural(failures.length, 'time')} from ${moment(first.timeUs)} on, without any fault, ` +
      `at nodes that served other operations. The last error, at ${last.node}, was: ${last.error}`
    return reasonFor('vacuous', cause, `${f} stopped working`)
  })
}

/** The failures of `f` that no fault, short timeout, follower or contention explains. */
function unexplainedFailures(
  f: string,
  { changes, evidence, plan, recorded, responses }: OperationsRun,
  { isOnlyChange }: { readonly isOnlyChange: boolean },
): Matched[] {
  // A follower may serve reads and refuse changes, so another change is the better witness.
  const witnessed = betweenSuccesses(f, isOnlyChange ? recorded : changes)
  const contended = contendedIn(changes)
  const afterFaultUs = isOnlyChange ? plan.recoveryMs * 1000 : 0
  const isDuringFault = (op: Matched): boolean =>
    evidence.some(
      ({ beganUs = Infinity, endedUs = Infinity }) =>
        beganUs <= endUs(op) && op.invocation.timeUs <= endedUs + afterFaultUs,
    )
  const isTooHasty = ({ completion }: Matched): boolean =>
    completion !== undefined && contactIn(completion, responses) === 'timed-out' && plan.opTimeoutMs < shortTimeoutMs
  return changes.filter((op) => witnessed.has(op) && !contended.has(op) && !isTooHasty(op) && !isDuringFault(op))
}

/** The failures of `f` at a node whose previous and next operations of another kind succeeded. */
function betweenSuccesses(f: string, ops: readonly Matched[]): Set<Matched> {
  const found = new Set<Matched>()
  for (const atNode of Map.groupBy(ops, ({ completion, invocation }) => (completion ?? invocation).node).values()) {
    let isServing = false
    let failures: Matched[] = []
    for (const op of atNode) {
      if (op.invocation.f !== f) {
        isServing = op.completion?.type === 'ok'
        if (isServing) for (const failure of failures) found.add(failure)
        failures = []
      } else if (isServing && hasFailed(op)) failures.push(op)
    }
  }
  return found
}

/** The operations during which a change of their key succeeded. */
function contendedIn(changes: readonly Matched[]): Set<Matched> {
  const found = new Set<Matched>()
  for (const ofKey of Map.groupBy(changes, ({ invocation }) => invocation.key).values()) {
    let untilUs = -Infinity
    let open: Matched[] = []
    for (const op of ofKey) {
      const { timeUs } = op.invocation
      if (hasChanged(op)) {
        for (const earlier of open) if (endUs(earlier) >= timeUs) found.add(earlier)
        open = []
        untilUs = Math.max(untilUs, endUs(op))
      } else if (timeUs <= untilUs) found.add(op)
      else open.push(op)
    }
  }
  return found
}

function hasChanged({ completion }: Matched): boolean {
  return completion !== undefined && isAcknowledgedWrite(completion)
}

function hasFailed({ completion }: Matched): boolean {
  return completion?.type === 'fail' || completion?.type === 'info'
}

function endUs({ completion }: Matched): number {
  return completion?.timeUs ?? Infinity
}
