/** Collects what the nodes respond during one operation, before the definition interprets it. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { masked, maskedDefinition } from '../../base/secrets.ts'
import type { DefinedNode } from '../../interfaces/defined-node.ts'
import type { Contact, Delivery, NodeId, Received, RequestIds } from '../../interfaces/operation.ts'
import { describeValue } from '../../interfaces/user-code.ts'

const current = new AsyncLocalStorage<RawResponses>()

/** An operation keeps its last responses. */
const maxResponses = 3
const maxLength = 400
/** A secret that begins in the kept part of a response ends within this many characters. */
const maskedLength = 8192

/** Called by a client for each response. `address` is that of its sender. Has no effect outside of an operation. */
export function noteResponse(text: string, address?: string, received?: Received): void {
  current.getStore()?.add(text, address, received)
}

/** Called by a client with what it knows about its last request. `undefined` leaves the question to its error. */
export function noteContact(contact: Contact | undefined): void {
  const operation = current.getStore()
  if (operation) operation.contact = contact
}

/** Called by a client for each request. `text` is called only if advice may quote the request. */
export function noteRequest(text: () => string): void {
  const operation = current.getStore()
  if (operation?.delivery.isQuoted)
    operation.sent = maskedDefinition(masked(text().slice(0, maskedLength))).slice(0, maxLength)
}

/** How the present operation is to be sent, and where its client notes the ids. Absent outside of an operation. */
export function presentOperation():
  | Pick<RawResponses, 'delivery' | 'ids' | 'isOnlyReading' | 'isTrial' | 'texts'>
  | undefined {
  return current.getStore()
}

export class RawResponses {
  readonly delivery: Delivery
  /** The operation belongs to the trial before a run, in which no other client sends requests. */
  readonly isTrial: boolean
  /** Set by a client that has sent a client id and a serial. */
  ids: RequestIds | undefined
  /** Set by a client while an operation that changes data has not begun its change. */
  isOnlyReading = false
  /** What became of the last request, if its client has noted that. */
  contact: Contact | undefined
  /** The last request, if advice may quote it. */
  sent: string | undefined
  /** The return value that stands in for a response. */
  returned: unknown
  readonly #asked: DefinedNode
  readonly #texts: string[] = []
  #responder: NodeId | undefined
  #last: Received | undefined

  constructor(asked: DefinedNode, delivery: Delivery = {}, { isTrial = false } = {}) {
    this.isTrial = isTrial
    this.delivery = delivery
    this.#asked = asked
  }

  /** Runs a function of a definition, whose clients then report to this object. */
  observe<Result>(request: () => Result): Result {
    return current.run(this, request)
  }

  /** Runs an operation of a definition. If its client notes no response, its return value stands in for one. */
  async during(operation: () => unknown): Promise<unknown> {
    const returned = await this.observe(operation)
    const isStream = Symbol.asyncIterator in Object(returned)
    if (this.#texts.length === 0 && returned !== undefined && !isStream) {
      this.add(`returned ${describeValue(returned)}`)
      this.returned = returned
    }
    return returned
  }

  add(text: string, address?: string, received?: Received): void {
    this.#last = received
    this.#responder = address === undefined ? undefined : otherNodeAt(address, this.#asked)
    const kept = text.length <= maxLength ? text : `${masked(text.slice(0, maskedLength)).slice(0, maxLength)}…`
    this.#texts.push(this.#responder === undefined ? kept : `from ${this.#responder}: ${kept}`)
    if (this.#texts.length > maxResponses) this.#texts.shift()
  }

  /** The sender of the last response, if it is not the node that was asked. */
  get responder(): NodeId | undefined {
    return this.#responder
  }

  get last(): Received | undefined {
    return this.#last
  }

  /** May contain secrets. They are masked only in the few responses that a report shows. */
  get texts(): readonly string[] {
    return this.#texts
  }
}

function otherNodeAt(address: string, asked: DefinedNode): NodeId | undefined {
  if (address === asked.address) return undefined
  const hostOf = (each: string): string => each.replace(/^\w+:\/\/|\/.*/g, '')
  const host = hostOf(address)
  const isAt = (node: DefinedNode): boolean =>
    [node.address, ...Object.values(node.listen), ...Object.values(node.shown)].some((each) => hostOf(each) === host)
  if (isAt(asked)) return undefined
  const [node, ...others] = asked.all.filter(isAt)
  return others.length === 0 ? node?.id : undefined
}
