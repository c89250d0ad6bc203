/**
 * Lets a member lose its disk. Raft survives that only if the other members hold every committed entry, and no other fault
 * interferes until the node has caught up. A liveness check provides both.
 */
import { servingNodesOf, votersOf } from '../../cluster/interfaces/system.ts'
import { polling, type Waiting } from '../coroutine.ts'
import type { DueWipe } from '../due-liveness-checks.ts'
import { lagFields } from '../recovery/lag.ts'
import { serveWithout } from './absences.ts'
import type { ActiveLivenessCheck } from './active.ts'
import { appliedAt, equalizeLogs, stillBehind } from './catch-up.ts'

/** Returns whether the liveness check can go on. The wipe stays due if the cluster is not ready for it. */
export function* wipeMember(liveness: ActiveLivenessCheck, due: DueWipe): Waiting<boolean> {
  const { health, timeLimits, system } = liveness.context
  if (!(yield* equalizeLogs(liveness))) return false
  const leader = system.leader?.()
  const fault = health.catchesUp && votersOf(system).length >= 3 ? liveness.own(due.begin()) : undefined
  if (fault === undefined) return true
  const { node } = fault
  const others = servingNodesOf(system).filter((each) => each !== node)
  // Without `applied` of this node, nothing would show that it has caught up.
  if (!servingNodesOf(system).includes(node)) return yield* liveness.heal()
  const isIdle = due.isIdle && timeLimits.expectsIdleCatchUp && !liveness.context.service.needsClients
  // A write that the others acknowledge proves that a majority without the node holds all earlier entries.
  if (!isIdle && !(yield* serveWithout(liveness, node, leader))) return !liveness.isLast && (yield* liveness.heal())
  const targets = yield* appliedAt(system, others, Math.min)
  let isErased = false
  system.controls.wipe?.erase(node, () => {
    isErased = true
  })
  if (!(yield* polling(() => isErased, timeLimits.catchUpMs(0)))) return false
  liveness.wiped = node
  fault.end()
  const fromUs = liveness.nowUs
  const catchingUp = stillBehind(liveness, targets, timeLimits.catchUpMs(0), [node])
  const lag = lagFields(yield* isIdle ? catchingUp : liveness.withClients(catchingUp))
  if (lag.behind.length === 0) return yield* liveness.heal()
  if (isIdle) liveness.idle = { fromUs, toUs: liveness.nowUs, ...lag, wiped: node }
  return liveness.giveUp(`a node did not catch up after it had lost its data (${lag.behind.join('; ')})`, fromUs)
}
