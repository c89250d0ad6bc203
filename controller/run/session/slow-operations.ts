/** Gives a system with slow operations more time to recover. The plan keeps its value, so the plan of each seed stays the same. */
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { defaults } from '../../planning/inputs/options.ts'

/** The default time for a recovery suits operations with a timeout up to this one. */
const longTimeoutMs = 5000

/** The probe of the recovery may use up a timeout at each node, and then needs a write and a read. */
export function recoveryMsOf(plan: Plan, kind: Pick<SystemKind, 'defaults' | 'isBlackBox' | 'sessions'>): number {
  const { opTimeoutMs, recoveryMs, system } = plan
  const own = kind.defaults ?? {}
  const isChosen =
    recoveryMs !== (own.recoveryMs ?? defaults.recoveryMs) ||
    (own.recoveryMs !== undefined && opTimeoutMs <= (own.opTimeoutMs ?? 0))
  // The built-in store is fast. The long timeouts of its sessions only leave room for retries.
  if (isChosen || opTimeoutMs <= longTimeoutMs || !kind.isBlackBox || kind.sessions) return recoveryMs
  return recoveryMs + (system.nodes + 2) * opTimeoutMs
}
