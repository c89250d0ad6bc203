/** Sends a script as a store whose terms or indexes do not begin at 1. The script itself keeps the usual numbers. */
import type { WireMessage } from '../../interfaces/wire.ts'
import { Script } from './script.fixture.ts'

interface Numbers {
  readonly firstTerm: number
  readonly firstIndex: number
  /** The last term of an empty log. Default: the one before the first. */
  readonly emptyTerm?: number
}

export class RenumberedScript extends Script {
  readonly #numbers: Numbers
  readonly #sent = new Map<WireMessage | undefined, WireMessage>()

  constructor(isPaired: boolean, numbers: Numbers) {
    super(isPaired)
    this.#numbers = numbers
  }

  override send(from: string, to: string, body: unknown, more: Partial<WireMessage> = {}): WireMessage {
    const request = this.#sent.get(more.request)
    const renumbered = JSON.parse(JSON.stringify(body), (name, value) => this.#renumbered(name, value))
    const sent = super.send(from, to, renumbered, { ...more, ...(request && { request }) })
    const usual = { ...sent, body }
    this.#sent.set(usual, sent)
    return usual
  }

  override deliver(message: WireMessage): WireMessage {
    super.deliver(this.#sent.get(message) ?? message)
    return message
  }

  #renumbered(name: string, value: unknown): unknown {
    const { firstIndex, firstTerm, emptyTerm = firstTerm - 1 } = this.#numbers
    if (typeof value !== 'number') return value
    if (/term$/i.test(name)) return value === 0 ? emptyTerm : value - 1 + firstTerm
    return /index$|^(commit|match|refused)$/i.test(name) ? value - 1 + firstIndex : value
  }
}
