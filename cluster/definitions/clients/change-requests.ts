/** Sends the requests of the fields `members`, `moveLeader` and `steps` of a definition, each over a new client and with a time limit. */

import { inspect } from 'node:util'
import type { Clock } from '../../base/clock.ts'
import { DefinitionError } from '../../base/definition-error.ts'
import { isObject } from '../../base/schema.ts'
import type { ChangeReply, Member, MemberRequests, Via } from '../../interfaces/members.ts'
import type { Reply } from '../../interfaces/operation.ts'
import type { NodeAccess } from '../../interfaces/system.ts'
import { describeThrown } from '../../interfaces/user-code.ts'
import { readable } from '../../machine/processes/program-output.ts'
import type { DefinedNode, Members, SystemDefinition } from '../definition.ts'
import { hostNamesOf } from '../host-names.ts'
import { nodeNamed } from '../nodes.ts'
import { closeClient, isSurelyFailed } from './client-connection.ts'
import { contactOf, textOf } from './client-errors.ts'
import { RawResponses } from './raw-responses.ts'

export interface RequestOptions {
  readonly definition: SystemDefinition
  readonly nodes: readonly DefinedNode[]
  readonly clock: Clock
  /** Ends the requests that still wait. */
  readonly signal: AbortSignal
  readonly guard?: NodeAccess['guard']
  /** The definition itself is wrong, for example because `list` names an unknown node. */
  onMistake(what: string): void
}

type Response<Value> = { readonly type: 'ok'; readonly value: Value } | Exclude<Reply, { type: 'ok' }>

export function memberRequests(options: RequestOptions & { readonly members: Members<unknown> }): MemberRequests {
  const { members, nodes } = options
  const change = (response: Response<unknown>): ChangeReply =>
    response.type === 'ok' ? { type: 'ok' } : { type: response.type, error: response.error }
  const about =
    (name: 'remove' | 'promote'): MemberRequests['remove'] =>
    (via, { id, node }, done) =>
      void sendChange(options, `members.${name}`, via, (client) => members[name]?.(client, id, nodeNamed(node, nodes)))
        .then(change)
        .then(done)
  const add: MemberRequests['add'] = (via, node, done) =>
    void sendChange(options, 'members.add', via, (client) => members.add?.(client, nodeNamed(node, nodes)))
      .then(change)
      .then(done)
  return {
    list(via, done) {
      const list = async (client: unknown, node: DefinedNode) => membersIn(await members.list(client, node), nodes)
      void sendChange(options, 'members.list', via, list).then((response) =>
        response.type === 'ok' ? done(response.value) : done(undefined, response.error),
      )
    },
    ...(members.add && { add }),
    remove: about('remove'),
    ...(members.promote && { promote: about('promote') }),
  }
}

/** Checks what `list` has returned, and finds the node of each member. Throws a `DefinitionError`. */
export function membersIn(listed: unknown, nodes: readonly DefinedNode[]): Member[] {
  // An empty list would prove the removal of all nodes. It is usually a wrong path into the response.
  if (!Array.isArray(listed) || listed.length === 0) {
    throw new DefinitionError(`members.list returned ${shown(listed)}; expected a list of at least one member`)
  }
  return listed.map((entry: unknown) => {
    const { id, isLearner, node: name } = isObject(entry) ? entry : {}
    const wrong = (expected: string) =>
      new DefinitionError(`members.list returned the member ${shown(entry)}; expected ${expected}`)
    if (typeof name !== 'string') throw wrong("{ id, node }, where node is a name such as 'n1', or an address")
    const node = nodeAt(name, nodes)
    if (node === undefined) {
      throw wrong(`node to be one of ${nodes.map((each) => each.id).join(', ')}, or an address of one of them`)
    }
    if (typeof id === 'number' && !Number.isSafeInteger(id))
      throw wrong('id as a string, because such a large number loses digits')
    if (typeof id !== 'number' && (typeof id !== 'string' || id === '')) throw wrong('id to be a string or a number')
    return { id: String(id), node: node.id, ...(isLearner === true && { isLearner }) }
  })
}

/** A host alone names a node only if no other node shares it. */
function nodeAt(name: string, nodes: readonly DefinedNode[]): DefinedNode | undefined {
  const address = name.replace(/^\w+:\/\/|\/$/g, '')
  const localPort = Number(/^(?:localhost|127\.0\.0\.1|\[::1\]):(\d+)$/.exec(address)?.[1])
  const found = nodes.filter((node) => {
    const { host, id, listen, shown, shownPort } = node
    const ports = Object.values(shownPort)
    const named = hostNamesOf(node, nodes).flatMap((each) => [each, ...ports.map((port) => `${each}:${port}`)])
    return (
      [id, host, ...named, ...Object.values(listen), ...Object.values(shown)].includes(address) ||
      ports.includes(localPort)
    )
  })
  return found.length === 1 ? found[0] : undefined
}

function shown(value: unknown): string {
  return readable(inspect(value, { breakLength: Infinity, depth: 2, maxArrayLength: 9, maxStringLength: 200 }))
}

/** `field` is the path to the function in the definition. */
export function sendChange<Value>(
  { clock, definition, guard = (run) => run(), nodes, onMistake, signal }: RequestOptions,
  field: string,
  via: Via,
  request: (client: unknown, node: DefinedNode) => Value | Promise<Value>,
): Promise<Response<Value>> {
  const node = nodeNamed(via.node, nodes)
  const client = Promise.resolve(node).then((each) => definition.connect(each))
  const responses = new RawResponses(node)
  let [isSent, isOver] = [false, false]
  return new Promise((resolve) => {
    const end = (response: Response<Value>): void => {
      if (isOver) return
      isOver = true
      cancelTimeout()
      signal.removeEventListener('abort', giveUp)
      closeClient(definition, client)
      resolve(response)
    }
    const giveUp = (): void => end({ type: isSent ? 'info' : 'fail', error: 'time-out', contact: 'timed-out' })
    const cancelTimeout = clock.after(via.timeoutMs * 1000, giveUp)
    signal.addEventListener('abort', giveUp)
    const perform = async (): Promise<void> => {
      const connected = await client
      // A request that timed out while it was connecting counts as `fail`, so it must never be sent.
      if (isOver) return
      isSent = true
      end({ type: 'ok', value: await guard(async () => responses.observe(() => request(connected, node))) })
    }
    perform().catch((error: unknown) => {
      if (error instanceof DefinitionError) onMistake(error.message)
      // No response of a node can cause this error.
      if (error instanceof ReferenceError) onMistake(`${field} threw ${describeThrown(error)}`)
      const type = !isSent || isSurelyFailed(error, definition.retries) ? 'fail' : 'info'
      const contact = contactOf(error, { node, seen: responses.contact, stated: definition.clientErrors })
      end({ type, error: textOf(error), contact })
    })
  })
}
