/** Finds the code that decided each message and response of a simulation. */
import type { Stack } from '../../../../cluster/interfaces/stacks.ts'
import { shownOperation } from '../../../store/operations.ts'
import type { Code, Trail } from '../../../store/trail.ts'
import type { Records } from '../../records/records.ts'
import { decisionIn, handlerIn, isSentForHandler, type Request, type Sample } from './decision.ts'

export class Deciders {
  /** Requests and replies may share the last helper of a transport, but not the others. */
  readonly #sent: Record<'requests' | 'replies', Sample[]> = { requests: [], replies: [] }
  readonly #requestIds = new Set<number | undefined>()
  readonly #handled: Record<'ofPeers' | 'ofClients', Request[]> = { ofPeers: [], ofClients: [] }
  /** By the id of the reply, or by the node and the time of the response. */
  readonly #requests = new Map<number | string, Request>()

  constructor({ operations, stacks, tape }: Records) {
    const { exchangeOf, messages = [] } = (stacks && tape?.()) ?? {}
    const requests = new Map<number | undefined, Request>()
    // A transport that does not pair its messages replies to the last request on the link.
    const lastRequests = new Map<string, Request>()
    for (const { from, id, raft, requestId, stack, to, type } of messages) {
      const isReply = raft ? raft.kind.endsWith('-reply') : requestId !== undefined
      this.#sent[isReply ? 'replies' : 'requests'].push({ kind: type, stack })
      const kind = type.replace('heartbeat', 'append').replace(/-(request|reply)$/, '')
      const replied = requests.get(requestId) ?? lastRequests.get(`${to} ${from} ${kind}`)
      if (isReply && replied) this.#requests.set(id, replied)
      if (isReply) continue
      const request = { kind, work: stacks?.ofHandling(id) ?? [] }
      requests.set(id, request)
      this.#requestIds.add(id)
      lastRequests.set(`${from} ${to} ${kind}`, request)
      if (stacks?.ofHandling(id)) this.#handled.ofPeers.push(request)
    }
    for (const operation of exchangeOf ? operations : []) {
      const { callUs, f: kind, node, returnUs } = shownOperation(operation)
      const type = operation.completion?.type
      if (node === undefined || returnUs === undefined || (type !== 'ok' && type !== 'fail')) continue
      // Reads and writes may share the line that decides their result, so responses are only successes or refusals.
      this.#sent.replies.push({ kind: `response ${type}`, stack: stacks?.ofResponse(node, returnUs) })
      const { responded, work = [] } = exchangeOf?.({ node, callUs, returnUs }) ?? {}
      for (const timeUs of [returnUs, responded?.timeUs]) this.#requests.set(`${node} ${timeUs}`, { kind, work })
      if (responded && type === 'ok') this.#handled.ofClients.push({ kind, work })
    }
  }

  ofMessage(stack: Stack, id: number | undefined): Code {
    if (!this.#requestIds.has(id)) {
      const { ofPeers } = this.#handled
      const { kind = '', work = [] } = this.#requests.get(id ?? -1) ?? {}
      // Messages of one kind have one handler, so others show it if it has only computed this time.
      const usual = new Set(ofPeers.flatMap((each) => (each.kind === kind ? each.work : [])))
      return this.#ofReply(stack, { kind, work: [...usual, ...work] }, ofPeers)
    }
    const decision = decisionIn(stack, this.#sent.requests)
    return { stack, ...(decision !== undefined && { decision }) }
  }

  /** `timeUs` is when the node sent the response, or when the client received it. */
  ofResponse(stack: Stack, { node, timeUs }: { readonly node: string; readonly timeUs: number }): Code {
    return this.#ofReply(stack, this.#requests.get(`${node} ${timeUs}`), this.#handled.ofClients)
  }

  inTrail(trail: Trail): Trail {
    return trail.map((view) => ({
      ...view,
      rows: view.rows.map((row) => {
        if (row.stack && row.type === 'sent') return { ...row, ...this.ofMessage(row.stack, row.messageId) }
        return row.stack && row.type === 'response' ? { ...row, ...this.ofResponse(row.stack, row) } : row
      }),
    }))
  }

  #ofReply(stack: Stack, request: Request | undefined, handled: readonly Request[]): Code {
    const decision = decisionIn(stack, this.#sent.replies)
    const handler = request && handlerIn(request, { stack, decision }, handled)
    const isHandled = handler !== undefined && isSentForHandler({ stack, decision }, handler)
    return { stack, ...(decision !== undefined && { decision }), ...(isHandled && { handler }) }
  }
}
