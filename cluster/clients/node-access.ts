/** Lets the faults of users open clients of a definition. */
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import type { NodeAccess } from '../system/system.ts'
import { closeClient } from './client-connection.ts'

export function nodeAccess(definition: SystemDefinition, nodes: readonly DefinedNode[]): NodeAccess {
  return {
    nodes,
    open(node) {
      const client = Promise.resolve(node).then((each) => definition.connect(each))
      return { client, close: () => closeClient(definition, client) }
    },
  }
}
