/** Collects the messages that the budget has charged, and says which node kept sending what. */

import type { Link } from '../../../interfaces/controls.ts'
import { readable } from '../../../machine/processes/program-output.ts'
import type { Process } from '../guest/process.ts'
import { figure } from './figure.ts'

/** A write to a socket, or an attempt to connect, which has no bytes. */
export interface Message {
  readonly sender: Process
  readonly link: Link
  readonly isOpener: boolean
  readonly bytes?: Buffer
  /** The path of the sender's last request over HTTP/2, whose bytes do not show it. */
  readonly path?: string | undefined
}

/** `forwarded`: the nodes keep passing a request on. `chained`: another message has triggered it. `frequent`: neither. */
export type Reason = 'forwarded' | 'chained' | 'frequent'

/** The messages with one description on one link. */
interface Kind {
  readonly link: Link
  /** The object of "kept sending". */
  readonly text: string
  /** A request of HTTP says more than its body, and a request says more than a response or a connection. */
  readonly rank: number
  /** A restarted node is a new process. */
  sender: Process
  count: number
}

/** A storm of messages that all differ must not fill the memory with their descriptions. */
const maxKinds = 200

export class Storm {
  readonly #kinds = new Map<string, Kind>()
  readonly #counts = { forwarded: 0, chained: 0, frequent: 0 }
  readonly #sinceUs: number
  #untilUs = 0

  constructor(sinceUs: number) {
    this.#sinceUs = sinceUs
  }

  /** Why most of its messages were charged. */
  get reason(): Reason {
    const { forwarded, chained, frequent } = this.#counts
    return forwarded > chained + frequent ? 'forwarded' : chained > frequent ? 'chained' : 'frequent'
  }

  add(message: Message, reason: Reason, nowUs: number): void {
    const { link, sender } = message
    this.#counts[reason]++
    this.#untilUs = nowUs
    const { text, rank } = described(message)
    const key = `${link.from} ${link.to} ${text.replace(/\d+/g, '').slice(0, 40)}`
    if (!this.#kinds.has(key) && this.#kinds.size < maxKinds)
      this.#kinds.set(key, { link, text, rank, sender, count: 0 })
    const kind = this.#kinds.get(key)
    if (kind === undefined) return
    kind.sender = sender
    kind.count++
  }

  /** `n1 kept sending … to n2`. */
  text(): string {
    const [top] = this.#ranked()
    return top === undefined ? '' : `${top.link.from} ${sending(top)}`
  }

  /** Stops the sender of the most frequent request. `more` is a further sentence. */
  report(limit: string, more?: string): void {
    const [top, ...others] = this.#ranked()
    if (top === undefined) return
    const isLoop = this.reason === 'forwarded'
    const next = others.find(
      ({ link, rank }) => rank === top.rank && link.from === top.link.to && link.from !== top.link.from,
    )
    const all = Object.values(this.#counts).reduce((sum, count) => sum + count)
    const seconds = ((this.#untilUs - this.#sinceUs) / 1e6).toFixed(3)
    const sentences = [
      `${sending(top)}.`,
      isLoop && next ? `${next.link.from} ${sending(next)}.` : [],
      `The nodes sent ${figure(all)} messages beyond their usual traffic within ${seconds} s.`,
      this.reason === 'frequent' ? [] : 'Each one triggered the next, without a timer or a client in between.',
      more ?? [],
    ]
    top.sender.options.onRunaway?.({
      kind: isLoop ? 'message loop' : 'message flood',
      what: sentences.flat().join(' '),
      limit,
    })
  }

  /** The frequent kinds whose sender is alive, the most telling first. */
  #ranked(): Kind[] {
    const frequent = [...this.#kinds.values()].filter(({ sender }) => !sender.isDead).sort((a, b) => b.count - a.count)
    const most = frequent[0]?.count ?? 0
    return frequent.filter(({ count }) => count * 10 >= most).sort((a, b) => b.rank - a.rank)
  }
}

function sending({ link, text }: Kind): string {
  return `kept sending ${text} to ${link.to === link.from ? 'itself' : link.to}`
}

function described({ bytes, isOpener, path }: Message): Pick<Kind, 'text' | 'rank'> {
  if (bytes === undefined) return { text: 'requests for new connections', rank: 0 }
  const start = bytes.toString('latin1', 0, 100)
  const isHttp2 = start.startsWith('\0') || start.startsWith('PRI * HTTP/2')
  const requestLine = isHttp2 ? path : /^[A-Z]+ \/[^\s?]*/.exec(start)?.[0]
  const request = isOpener ? requestLine : undefined
  const shown = readable(request ?? start.replace(/[^ -~]+/g, ' ').trim(), 100)
  // The messages of one kind may differ in their numbers and their ends.
  const quoted = `${request === undefined ? 'messages like ' : ''}\`${shown}\``
  return {
    text: shown === '' ? 'a binary message' : quoted,
    rank: Number(isOpener) + Number(request !== undefined),
  }
}
