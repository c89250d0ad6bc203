/** Lets the faults of users, and the probe, open clients of a definition. */

import type { LeaderClaim, NodeAccess } from '../../interfaces/system.ts'
import { describeValue } from '../../interfaces/user-code.ts'
import { readable } from '../../machine/processes/program-output.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { writtenOf } from './advice.ts'
import { closeClient } from './client-connection.ts'
import { textOf } from './client-errors.ts'
import { RawResponses } from './raw-responses.ts'

export function nodeAccess(definition: SystemDefinition, nodes: readonly DefinedNode[]): NodeAccess {
  const open: NodeAccess['open'] = (node) => {
    const client = Promise.resolve(node).then((each) => definition.connect(each))
    return { client, close: () => closeClient(definition, client) }
  }
  const claimOf = async (node: DefinedNode): Promise<LeaderClaim> => {
    const { client, close } = open(node)
    const responses = new RawResponses(node)
    try {
      const answer = await responses.observe(async () => definition.leads?.(await client, node))
      const text = [`leads returned ${describeValue(answer)}`, ...responses.texts.slice(-1)].join(' for ')
      const group = await definition.group?.(await client, node)
      const lacksTerm = answer === true && Object(writtenOf(definition).fields.leads).term !== undefined
      return {
        node: node.id,
        leads: answer !== undefined && answer !== false,
        lacksTerm,
        group,
        text: readable(text.trim()),
      }
    } catch (error) {
      return { node: node.id, leads: false, text: textOf(error) }
    } finally {
      close()
    }
  }
  return { nodes, open, ...(definition.leads && { claimOf }) }
}
