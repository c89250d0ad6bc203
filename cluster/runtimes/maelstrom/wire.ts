/** Reports the lines that the router carries between nodes as messages, and pairs replies with their requests. */
import type { Clock } from '../../base/clock.ts'
import type { WireListener, WireMessage } from '../../interfaces/wire.ts'
import { parsedJson } from '../../messages/decode/reading/values.ts'

/** The number of requests that wait for a reply. Beyond it, the older half is forgotten. */
const maxRequests = 10_000

/** Marks an id that two waiting requests have, for example after a restart. A reply to it proves nothing. */
const reused = 'reused'

export class RoutedWire {
  readonly #listener: WireListener
  readonly #clock: Clock
  #count = 0
  /** By sender, receiver and `msg_id`. */
  #requests = new Map<string, WireMessage | typeof reused>()

  constructor(listener: WireListener, clock: Clock) {
    this.#listener = listener
    this.#clock = clock
  }

  /**
   * Returns the functions that report its fate. All lines of a process are read before its node is started again, so
   * the time of reading tells which process has printed a line.
   */
  sent(
    { from, to }: Pick<WireMessage, 'from' | 'to'>,
    line: string,
  ): { delivered(): void; read(): void; dropped(): void } {
    const { body } = parsedJson(line) as { body: { msg_id?: unknown; in_reply_to?: unknown } } // The router has checked it.
    const sentUs = this.#clock.monotonicUs()
    const request = this.#requestOf(`${to} ${from}`, body.in_reply_to)
    const message = { id: this.#count++, from, to, sentUs, openedUs: sentUs, body, ...(request && { request }) }
    if (Number.isSafeInteger(body.msg_id)) this.#remember(`${from} ${to} ${body.msg_id}`, message)
    this.#listener.sent(message)
    return {
      delivered: () => this.#listener.delivered(message, this.#clock.monotonicUs()),
      read: () => this.#listener.read?.(message.id, this.#clock.monotonicUs()),
      dropped: () => this.#listener.lost?.(message, 'dropped'),
    }
  }

  #requestOf(link: string, id: unknown): WireMessage | undefined {
    const request = this.#requests.get(`${link} ${id}`)
    if (request === reused) return undefined
    this.#requests.delete(`${link} ${id}`)
    return request
  }

  #remember(key: string, message: WireMessage): void {
    this.#requests.set(key, this.#requests.has(key) ? reused : message)
    if (this.#requests.size > maxRequests) this.#requests = new Map([...this.#requests].slice(maxRequests / 2))
  }
}
