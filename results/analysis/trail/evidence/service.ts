/** Finds the node that produced the response to an operation, and the period in which the request was open there. */
import type { Json, Matched } from 'porcupine-ts/formats'
import { resultOf } from '../../../../cluster/interfaces/operation.ts'
import type { Stack } from '../../../../cluster/interfaces/stacks.ts'
import type { Instant, TapedMessage } from '../../../../cluster/interfaces/tape.ts'
import { writtenBy } from '../../records/values.ts'
import { mentions, wordOf } from './finder.ts'
import { after, before, isReceived, isReply, type Received, type RunData } from './messages.ts'

export interface Service {
  readonly f: string
  readonly key: string | undefined
  readonly node: string
  readonly from: Instant
  readonly to: Instant
  /** When the client had the response. */
  readonly returnUs: number
  readonly isOfClient: boolean
  readonly stack?: Stack | undefined
  /** Present if another node has passed the request on to this one. */
  readonly relay?: Relay
}

interface Relay {
  readonly request: Received
  readonly reply: TapedMessage
}

export function serviceOf(operation: Matched, data: RunData): Service | undefined {
  const { invocation, completion } = operation
  const { f, key, timeUs: callUs } = invocation
  const node = completion?.node ?? invocation.node
  if (node === undefined || completion === undefined) return undefined
  const exchange = data.messages.tape.exchangeOf({ node, callUs, returnUs: completion.timeUs })
  const { received: from = before(callUs), responded: to = after(completion.timeUs), stack } = exchange ?? {}
  const own: Service = {
    f,
    key,
    node,
    from,
    to,
    returnUs: completion.timeUs,
    stack,
    isOfClient: exchange === undefined,
  }
  const relay = relayOf(operation, own, data)
  if (relay === undefined) return own
  const { request, reply } = relay
  return {
    ...own,
    node: request.to,
    from: request.received,
    to: reply.sent,
    stack: reply.stack,
    isOfClient: false,
    relay,
  }
}

/**
 * A request was passed on if the node sent its key and value to a single peer, outside of Raft, and got the operation's
 * result from there. If several such exchanges fit, the request is not followed.
 */
function relayOf(operation: Matched, own: Service, { messages, operations }: RunData): Relay | undefined {
  const { key } = operation.invocation
  if (key === undefined) return undefined
  const has = ({ path = '', json = '' }: TapedMessage, value: Json): boolean => mentions(`${path} ${json}`, value)
  const valuesOf = (each: Matched): Json[] => writtenBy(each).flatMap(({ value }) => (wordOf(value) ? [value] : []))
  const values = valuesOf(operation)
  const foreign = operations
    .filter(
      ({ invocation, completion }) =>
        invocation.key === key &&
        invocation.timeUs <= own.to.timeUs &&
        (completion?.timeUs ?? Infinity) >= own.from.timeUs,
    )
    .flatMap(valuesOf)
  const requests = messages
    .sentBy(own.node, own)
    .filter((each) => !each.raft && !isReply(each) && has(each, key))
    .filter((each) =>
      values.length > 0 ? values.every((value) => has(each, value)) : !foreign.some((value) => has(each, value)),
    )
  if (new Set(requests.map(({ to }) => to)).size !== 1) return undefined
  const result = wordOf(resultOf(operation.completion?.output) ?? null)
  const inputs = messages.inputsOf(own.node, own).filter((each) => !each.raft && (result === '' || has(each, result)))
  const relays = requests
    .filter(isReceived)
    .flatMap((request) =>
      inputs
        .filter(
          ({ from, requestId, sent }) =>
            requestId === request.id ||
            (requestId === undefined && result !== '' && from === request.to && sent.timeUs >= request.received.timeUs),
        )
        .map((reply) => ({ request, reply })),
    )
  return relays.length === 1 ? relays[0] : undefined
}
