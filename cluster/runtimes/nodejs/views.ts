/** The addresses and directories of simulated nodes. They are equal in every run, because programs put them into messages. */
import type { DefinedNode, SystemDefinition } from '../../definitions/definition.ts'
import { assignPorts, definedNodes, hasNumbers, type Roster } from '../../definitions/nodes.ts'
import type { NodeId } from '../../interfaces/system.ts'

export const simulatedDirectory = '/faultline'

export function simulatedNodes(
  definition: Pick<SystemDefinition, 'hostname' | 'hosts' | 'ports'>,
  given: { readonly nodes: readonly NodeId[]; readonly options: DefinedNode['options']; readonly roster?: Roster },
): DefinedNode[] {
  const unused = (count: number): number[] => Array.from({ length: count }, (_none, at) => 20_000 + 100 * (count - at))
  const ports = assignPorts(definition, given.nodes, unused)
  const areHosts = definition.hosts !== false || hasNumbers(definition)
  return definedNodes(
    { ...given, definition, directory: simulatedDirectory, ports, shared: {} },
    areHosts ? '127.1.0.' : undefined,
  )
}
