/** Lets the faults of users, and `check-system`, open clients of a definition. */

import type { NodeAccess } from '../../interfaces/system.ts'
import { readable } from '../../machine/processes/program-output.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { closeClient } from './client-connection.ts'
import { textOf } from './client-errors.ts'
import { RawResponses } from './raw-responses.ts'

export function nodeAccess(definition: SystemDefinition, nodes: readonly DefinedNode[]): NodeAccess {
  const open: NodeAccess['open'] = (node) => {
    const client = Promise.resolve(node).then((each) => definition.connect(each))
    return { client, close: () => closeClient(definition, client) }
  }
  const leadsResponse = async (node: DefinedNode): Promise<string> => {
    const { client, close } = open(node)
    const responses = new RawResponses(node)
    const asked = responses.during(async () => definition.leads?.(await client, node))
    return asked.then(() => readable(responses.texts.at(-1) ?? 'nothing'), textOf).finally(close)
  }
  return { nodes, open, ...(definition.leads && { leadsResponse }) }
}
