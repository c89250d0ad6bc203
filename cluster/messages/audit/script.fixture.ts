/** Feeds messages and events to an audit, one after the other. Positions are written `index/term`. */

import type { AuditSettings } from '../../interfaces/audit-settings.ts'
import type { MemberState } from '../../interfaces/members.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { MessageAudit } from './audit.ts'

type Event = SystemEvent extends infer Each ? (Each extends unknown ? Omit<Each, 'timeUs'> : never) : never

interface Append {
  readonly term: number
  readonly prev: string
  /** The terms of the entries. */
  readonly entries?: readonly number[]
  readonly commit?: number
}

export class Script {
  readonly audit: MessageAudit
  nowUs = 0
  /** Makes the entries of `append`. */
  entryOf = (term: number, _index: number): unknown => ({ term })
  #id = 0
  readonly #isPaired: boolean

  /** `isPaired`: the transport tells which request a reply responds to. Otherwise the reply names an index. */
  constructor(isPaired = true, settings?: AuditSettings) {
    this.audit = new MessageAudit(settings)
    this.#isPaired = isPaired
  }

  event(event: Event): void {
    this.audit.observe({ ...event, timeUs: ++this.nowUs })
  }

  restart(node: string): void {
    this.event({ type: 'node-dead', node, wanted: true, how: 'killed' })
    this.event({ type: 'node-started', node })
  }

  /** Emits the events of these states of a node. It is killed before a wipe, and started once it is listed. */
  member(node: string, ...states: readonly MemberState[]): void {
    for (const [at, state] of states.entries()) {
      if (state === 'wiped') this.event({ type: 'node-dead', node, wanted: true, how: 'killed' })
      this.event({ type: 'member', node, state, why: '' })
      if (states[at - 1] === 'joining') this.event({ type: 'node-started', node })
    }
  }

  /** The member restarts without its data. */
  wipe(node: string): void {
    this.event({ type: 'node-dead', node, wanted: true, how: 'killed' })
    this.event({ type: 'node-wiped', node })
    this.event({ type: 'node-started', node })
  }

  send(from: string, to: string, body: unknown, more: Partial<WireMessage> = {}): WireMessage {
    const message = { id: this.#id++, from, to, sentUs: ++this.nowUs, openedUs: this.nowUs, body, ...more }
    this.audit.sent(message)
    return message
  }

  deliver(message: WireMessage): WireMessage {
    this.audit.delivered(message, ++this.nowUs)
    return message
  }

  /** Sends and delivers a vote request. */
  ask(from: string, to: string, term: number, last: string, more = {}): WireMessage {
    const [lastLogIndex, lastLogTerm] = last.split('/').map(Number)
    return this.deliver(this.send(from, to, { term, lastLogIndex, lastLogTerm, ...more }))
  }

  /** Sends and delivers an append. */
  append(from: string, to: string, { term, prev, entries = [], commit = 0 }: Append): WireMessage {
    const [prevLogIndex = 0, prevLogTerm] = prev.split('/').map(Number)
    const sent = entries.map((each, at) => this.entryOf(each, prevLogIndex + 1 + at))
    const body = { term, prevLogIndex, prevLogTerm, entries: sent, commit }
    return this.deliver(this.send(from, to, body))
  }

  /** Sends a reply, but does not deliver it. */
  reply(request: WireMessage, isYes = true, more = {}): WireMessage {
    const { entries, pre, prevLogIndex = 0, term } = request.body as Record<string, never> & { entries?: unknown[] }
    const index = isYes ? { match: prevLogIndex + (entries?.length ?? 0) } : { refused: prevLogIndex }
    const own = entries
      ? { success: isYes, ...(!this.#isPaired && { type: 'append', ...index }) }
      : { granted: isYes, pre }
    return this.send(
      request.to,
      request.from,
      { term, ...own, ...more },
      this.#isPaired ? { request, status: 200 } : {},
    )
  }

  answer(request: WireMessage, isYes = true, more = {}): WireMessage {
    return this.deliver(this.reply(request, isYes, more))
  }

  /** n1 leads term 1. It has committed 12 entries, which all nodes have. */
  begin(followers: readonly string[] = ['n2', 'n3']): this {
    for (const voter of followers) this.answer(this.ask('n1', voter, 1, '0/0'))
    for (let index = 0; index <= 12; index++) {
      const append = { term: 1, prev: `${index}/${Math.min(index, 1)}`, entries: index < 12 ? [1] : [], commit: index }
      for (const follower of followers) this.answer(this.append('n1', follower, append))
    }
    return this
  }
}
