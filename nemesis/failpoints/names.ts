/** The names of the strikes at failpoints. Each is also the name of its test. */
import { callText, type Failpoint, roleText } from '../../cluster/interfaces/failpoints.ts'
import type { Target } from '../../cluster/interfaces/fault-target.ts'

const verbs: Readonly<Record<string, string>> = { error: 'fails', sync: 'fails', full: 'is short', stall: 'stalls' }

/** ``sync of `wal` in `save` fails at a leader``, or ``kill after rename of `state.tmp` in `save` at a leader``. */
export function strikeName({ failpoint, isAfterCall, nth, pick }: Target & { readonly failpoint: Failpoint }): string {
  const [call, role] = [callText(failpoint, nth), roleText(failpoint)]
  if (Object.hasOwn(verbs, pick)) return `${call} ${verbs[pick]} ${role}`
  return `${pick === 'kill' ? 'kill' : 'power cut'} ${isAfterCall ? 'after' : 'before'} ${call} ${role}`
}
