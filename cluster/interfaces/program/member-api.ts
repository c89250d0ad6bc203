/** The requests that change the members and the leader of our own store. Real and simulated systems share them. */

import type { LeadershipControl } from '../controls.ts'
import type { EventWithoutTime } from '../events.ts'
import type { ChangeReply, Member, MemberRequests, Via } from '../members.ts'
import type { Unreachable } from '../system.ts'
import { type NodeId, replyToUnreachable } from '../system.ts'
import { type ApiAnswer, type ApiRequest, failureOf } from './program-api.ts'

export type SendRequest = (via: Via, request: ApiRequest, done: (answer: ApiAnswer | Unreachable) => void) => void

export class MemberApi implements MemberRequests, LeadershipControl {
  readonly #send: SendRequest
  readonly #emit: (event: EventWithoutTime) => void
  /** How often each node was wiped. It is a part of the member id, so that no id is used twice. */
  readonly #generations = new Map<NodeId, number>()
  readonly #joined = new Map<NodeId, string>()

  constructor(send: SendRequest, emit: (event: EventWithoutTime) => void) {
    this.#send = send
    this.#emit = emit
  }

  list(via: Via, done: (members: readonly Member[] | undefined) => void): void {
    this.#send(via, { method: 'GET', path: '/members', body: undefined }, (answer) => {
      // Only the programs of this project answer.
      done(typeof answer !== 'string' && answer.status === 200 ? (answer.body.members as Member[]) : undefined)
    })
  }

  add(via: Via, node: NodeId, done: (reply: ChangeReply) => void): void {
    const id = `${node}.${this.#generations.get(node) ?? 0}`
    this.#change(via, { method: 'POST', path: '/members', body: { id, node } }, done)
  }

  remove(via: Via, { id }: Member, done: (reply: ChangeReply) => void): void {
    this.#change(via, { method: 'DELETE', path: `/members/${encodeURIComponent(id)}`, body: undefined }, done)
  }

  transfer(via: Via, to: NodeId, done: (reply: ChangeReply) => void): void {
    const request = { method: 'POST', path: '/leader', body: { to: this.#joined.get(to) ?? to } }
    this.#change(via, request, (reply) => {
      if (reply.type === 'ok') this.#emit({ type: 'leadership-transferred', node: via.node, to })
      done(reply)
    })
  }

  wiped(node: NodeId): void {
    this.#generations.set(node, (this.#generations.get(node) ?? 0) + 1)
  }

  joins(node: NodeId, members: readonly Member[]): void {
    for (const member of members) if (member.node === node) this.#joined.set(node, member.id)
  }

  /** The part of a node's setup that says which member it is. Empty for a founder. */
  identityOf(node: NodeId): { readonly joinsAs?: string } {
    const joinsAs = this.#joined.get(node)
    return joinsAs === undefined ? {} : { joinsAs }
  }

  #change(via: Via, request: ApiRequest, done: (reply: ChangeReply) => void): void {
    this.#send(via, request, (answer) => {
      if (typeof answer === 'string') done(replyToUnreachable(answer))
      else done(answer.status === 200 ? { type: 'ok' } : failureOf(answer))
    })
  }
}
