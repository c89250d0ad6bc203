/** Waits for the nodes that faults have taken down. A majority can serve requests while one node never comes back. */

import type { Cancel } from '../../cluster/base/clock.ts'
import { setDeadline } from '../../cluster/base/clock.ts'
import { checkRecovery, type RecoveryOptions } from './recovery.ts'

const pollUs = 50_000

/** Checks the recovery, and then gives absent nodes the remainder of `boundMs` to come back. */
export function checkFullRecovery(options: RecoveryOptions): Cancel {
  const { boundMs, clock, done, system } = options
  if (system.absentNodes === undefined) return checkRecovery(options)
  let isLate = false
  const cancelBound = setDeadline(clock, boundMs * 1000, () => {
    isLate = true
  })
  const awaitNodes: typeof done = (recovery, failures) => {
    const nodes = system.absentNodes?.() ?? []
    if (nodes.length > 0 && !isLate) {
      options.onWait?.('restart')
      cancelStep = clock.after(pollUs, () => awaitNodes(recovery, failures))
      return
    }
    cancelBound()
    done(
      nodes.length === 0 ? recovery : { ...recovery, absent: { nodes, isByCommand: system.commands !== undefined } },
      failures,
    )
  }
  let cancelStep = checkRecovery({ ...options, done: awaitNodes })
  return () => {
    cancelBound()
    cancelStep()
  }
}
