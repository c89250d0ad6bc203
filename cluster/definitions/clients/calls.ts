/** Requests with their responses. The trial and the tests of responses collect them, and derive their advice from them. */
import {
  type Delivery,
  type Json,
  type NodeId,
  type Received,
  type Reply,
  type Request,
  type Response,
  resultOf,
} from '../../interfaces/operation.ts'
import type { Connection } from '../../interfaces/system.ts'
import type { Written } from '../../interfaces/system-kind.ts'
import { looksRefused } from './yaml-advice.ts'

/** A request, its reply, and what the node has responded. */
export interface Sent {
  readonly request: Request
  readonly reply: Reply
  readonly response: Response | undefined
  /** The definition that has sent it, which advice must fit. */
  readonly written?: Written | undefined
}

export interface Call extends Sent {
  readonly node: NodeId
}

export function callOn(
  connection: Connection,
  asked: Pick<Call, 'node' | 'request' | 'written'>,
  timeoutMs: number,
  delivery?: Delivery,
): Promise<Call> {
  return new Promise((resolve) =>
    connection.call(asked.request, timeoutMs, (reply, response) => resolve({ ...asked, reply, response }), {
      ...delivery,
      isQuoted: true,
    }),
  )
}

export function resultIn({ reply }: Sent): Json | undefined {
  return reply.type === 'ok' ? resultOf(reply.output) : undefined
}

export function isRefusal({ response }: Sent): boolean {
  return looksRefused(response?.last)
}

/** Leaves out the calls whose client has noted no response. */
export function responsesOf(calls: readonly Sent[]): Received[] {
  return calls.flatMap(({ response }) => response?.last ?? [])
}

export function namesOf(calls: readonly Call[]): string {
  return [...new Set(calls.map(({ node }) => node))].sort().join(', ')
}
