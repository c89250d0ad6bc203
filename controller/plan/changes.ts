/** Which of the faults that change a cluster a system supports. */
import type { Fault } from '../../cluster/fault.ts'
import type { SystemKind, UnsupportedFaults } from '../../cluster/system-kind.ts'
import { changes } from '../../nemesis/registry.ts'

/** With fewer nodes, a removal would leave a single voter. */
export const fewestForMembership = 3

export interface ChangeSetting {
  readonly kind: SystemKind
  readonly nodes: number
  /** The faults of the run. An own fault that has replaced a built-in one is always supported. */
  readonly known: Readonly<Record<string, Fault>>
}

/** Adds the changes that the system does not support. The getters of `others` start programs, so they are not run here. */
export function withUnsupportedChanges(
  others: UnsupportedFaults | undefined,
  setting: ChangeSetting,
): UnsupportedFaults {
  return Object.defineProperties(unsupportedChanges(setting), Object.getOwnPropertyDescriptors(others ?? {}))
}

/** The faults that `--changes` adds. */
export function drawnChanges(setting: ChangeSetting): readonly string[] {
  const unsupported = unsupportedChanges(setting)
  return Object.keys(changes).filter((name) => isBuiltIn(name, setting.known) && unsupported[name] === undefined)
}

function unsupportedChanges({ kind, known, nodes }: ChangeSetting): UnsupportedFaults {
  const reasons = {
    membership: !kind.hasMembers
      ? 'it cannot add and remove nodes without `members` in its definition'
      : nodes < fewestForMembership && `it needs at least ${fewestForMembership} nodes`,
    'move-leader': !kind.movesLeader
      ? 'faultline does not know how to transfer its leadership'
      : nodes < 2 && 'a single node has no successor',
  }
  return Object.fromEntries(
    Object.entries(reasons).flatMap(([name, reason]) => (reason && isBuiltIn(name, known) ? [[name, reason]] : [])),
  )
}

function isBuiltIn(name: string, known: ChangeSetting['known']): boolean {
  return Object.values(changes).some((fault) => fault === known[name])
}
