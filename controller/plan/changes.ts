/** Which of the faults that change a cluster a system supports. */
import type { Fault } from '../../cluster/fault.ts'
import type { SystemKind, UnsupportedFaults } from '../../cluster/system-kind.ts'
import { changes } from '../../nemesis/registry.ts'

/** With fewer nodes, a removal would leave a single voter. */
export const fewestForMembership = 3

/** `known` are the faults of the run. An own fault that has replaced a built-in one is always supported. */
export function unsupportedChanges(
  kind: SystemKind,
  nodes: number,
  known: Readonly<Record<string, Fault>>,
): UnsupportedFaults {
  const reasons = {
    membership: !kind.hasMembers
      ? 'it cannot add and remove nodes; a definition says how in `members`'
      : nodes < fewestForMembership && `it needs at least ${fewestForMembership} nodes`,
    'move-leader': !kind.movesLeader
      ? 'the tester does not know how to transfer its leadership'
      : nodes < 2 && 'a single node has no successor',
  }
  return Object.fromEntries(
    Object.entries(reasons).flatMap(([name, reason]) => (reason && isBuiltIn(name, known) ? [[name, reason]] : [])),
  )
}

/** The faults that `--changes` adds. */
export function drawnChanges(
  kind: SystemKind,
  nodes: number,
  known: Readonly<Record<string, Fault>>,
): readonly string[] {
  const unsupported = unsupportedChanges(kind, nodes, known)
  return Object.keys(changes).filter((name) => isBuiltIn(name, known) && unsupported[name] === undefined)
}

function isBuiltIn(name: string, known: Readonly<Record<string, Fault>>): boolean {
  return Object.values(changes).some((fault) => fault === known[name])
}
