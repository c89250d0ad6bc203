/** Finds out which optional functions of a Raft library the host of `init --host` has left untested. */
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import type { HostFunction } from '../interfaces/system.ts'

export const hostFile = 'raft-host.mts'

/** The response to the step `raftHost`: whether the user has connected each function. */
type Connected = Readonly<Record<HostFunction, boolean>>

/** Empty for a system that does not run in the host. */
export function untestedInHost(definition: SystemDefinition, nodes: readonly DefinedNode[]): HostFunction[] {
  const connected: Connected | undefined = nodes[0]?.steps?.raftHost
  if (connected === undefined) return []
  const isTested = { read: connected.read, members: connected.members && definition.members !== undefined }
  return (['read', 'members'] as const).filter((name) => !isTested[name])
}
