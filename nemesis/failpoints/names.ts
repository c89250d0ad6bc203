/** The names of the strikes at failpoints. Each is also the name of its test. */
import { callText, type Failpoint, failpointCalls, roleText } from '../../cluster/interfaces/failpoints.ts'
import type { Target } from '../../cluster/interfaces/fault-target.ts'

/** The faults that can wait for a failpoint, and the calls that each can strike. */
export const struckCalls = {
  'disk:error': failpointCalls,
  'disk:sync': ['sync'],
  'disk:full': ['write'],
  'disk:stall': ['read', 'write', 'truncate', 'sync', 'rename'],
  'disk-step:kill': failpointCalls,
  'disk-step:power': failpointCalls,
} satisfies Record<string, readonly Failpoint['call'][]>

export type FailpointFaultName = keyof typeof struckCalls

const verbs: Readonly<Record<string, string>> = { error: 'fails', sync: 'fails', full: 'is short', stall: 'stalls' }

/** ``sync of `wal` in `save` fails at a leader``, or ``kill after rename of `state.tmp` in `save` at a leader``. */
export function strikeName({ failpoint, isAfterCall, nth, pick }: Target & { readonly failpoint: Failpoint }): string {
  const [call, role] = [callText(failpoint, nth), roleText(failpoint)]
  if (Object.hasOwn(verbs, pick)) return `${call} ${verbs[pick]} ${role}`
  return `${pick === 'kill' ? 'kill' : 'power cut'} ${isAfterCall ? 'after' : 'before'} ${call} ${role}`
}
