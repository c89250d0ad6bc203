/**
 * Pairs the requests of clients with the responses of nodes, without knowing their protocol. On each connection, a turn is
 * what the client sends before it reads again. An operation has an exchange only if it had a whole turn to itself.
 */
import type { Stack } from '../../../interfaces/stacks.ts'
import type { ClientExchange, Instant, Tape } from '../../../interfaces/tape.ts'
import type { Socket } from '../machine/socket.ts'

export interface Turn {
  /** When the client last read in the turn before. */
  readonly idleSinceUs: number
  readonly sentUs: number
  /** The client has sent at several times, so the turn may have several requests. */
  isShared: boolean
  /** When the node read its first bytes. */
  received?: Instant
  lastReadUs?: number
}

interface Response {
  readonly sent: Instant
  readonly stack: Stack | undefined
}

const responsesAtMost = 200_000

export class ClientExchanges {
  /** By the client's end of the connection. */
  readonly #turns = new WeakMap<Socket, Turn>()
  /** By node, and the time at which a client read them. */
  readonly #responses = new Map<string, Map<Turn, Response>>()

  clientSends(socket: Socket, timeUs: number): Turn {
    const last = this.#turns.get(socket)
    if (last && last.lastReadUs === undefined) {
      last.isShared ||= last.sentUs !== timeUs
      return last
    }
    const turn = { idleSinceUs: last?.lastReadUs ?? 0, sentUs: timeUs, isShared: false }
    this.#turns.set(socket, turn)
    return turn
  }

  /** `response` is the last write of the node that the client has now read completely. */
  clientReads(socket: Socket, timeUs: number, response: Response | undefined): void {
    const turn = this.#turns.get(socket)
    if (turn === undefined) return
    turn.lastReadUs = timeUs
    const key = `${socket.link.to} ${timeUs}`
    const known = this.#responses.get(key)
    if (response && (known || this.#responses.size < responsesAtMost))
      this.#responses.set(key, (known ?? new Map()).set(turn, response))
  }

  of({ node, callUs, returnUs }: Parameters<Tape['exchangeOf']>[0]): ClientExchange | undefined {
    const [only, other] = this.#responses.get(`${node} ${returnUs}`) ?? []
    if (only === undefined || other !== undefined) return undefined
    const [{ idleSinceUs, sentUs, isShared, received }, { sent, stack }] = only
    const isOwn = !isShared && idleSinceUs <= callUs && callUs <= sentUs
    return isOwn && received && received.order < sent.order ? { received, responded: sent, stack } : undefined
  }
}
