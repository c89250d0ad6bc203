/** Keeps a bounded sample of the traffic, on which advice is tested before it is given. */
import { unreadParts } from '../../../messages/raft/kinds.ts'
import type { RaftMessage } from '../../../messages/raft/reader.ts'

export interface Sample {
  readonly message: RaftMessage
  /** The previous message of its kind on its link. */
  readonly previous: RaftMessage | undefined
  /** Its request, or else the latest append in the other direction. */
  readonly request: RaftMessage | undefined
  /** The number of messages that it stands for. */
  weight: number
  /** The next append on its link. */
  nextAppend?: RaftMessage
}

/** Messages with the same kind, label, answer and number of fields. */
interface Form {
  count: number
  stride: number
  samples: Sample[]
}

const maxForms = 48
const maxSamples = 32
/** Samples hold whole bodies, so few are kept of snapshots and of long appends. */
const maxLargeSamples = 4

export class Samples {
  readonly #forms = new Map<string, Form>()
  /** By link and kind. */
  readonly #latest = new Map<string, RaftMessage>()
  /** By link: the latest samples that no append has followed yet. */
  readonly #waiting = new Map<string, Sample[]>()

  sent(message: RaftMessage): void {
    const { fields, isYes, kind, label, wire } = message
    const link = `${wire.from} ${wire.to}`
    const previous = this.#latest.get(`${link} ${kind}`)
    this.#latest.set(`${link} ${kind}`, message)
    if (kind === 'append' && this.#waiting.has(link)) {
      for (const sample of this.#waiting.get(link) ?? []) sample.nextAppend = message
      this.#waiting.delete(link)
    }
    const flags = fields.unread.reduce((bits, { value }) => (2 * bits + Number(value === true)) % 1021, 1)
    const mayHoldState = kind !== 'append' && unreadParts(fields).length > 0 && fields.unread.length > 16
    const isLarge = (fields.entries?.length ?? 0) > 8 || kind === 'snapshot' || mayHoldState
    // Only their fields tell the kinds of unknown messages apart.
    const lastField = kind === 'other' && fields.term !== undefined && !isLarge && fields.unread.at(-1)?.path
    const key = `${kind} ${lastField} ${(message.request?.label ?? label).name} ${isYes} ${flags} ${!fields.entries?.length} ${isLarge}`
    const form = this.#forms.get(key) ?? { count: 0, stride: 1, samples: [] }
    // Forwarded requests of clients may have a path for each key, and must leave room for the messages of Raft.
    const limit = kind === 'other' && !message.isOpaque ? maxForms / 2 : maxForms
    if (form.count === 0 && this.#forms.size >= limit) return
    if (form.count === 0) this.#forms.set(key, form)
    if (form.count++ % form.stride !== 0) return
    const request = message.request ?? this.#latest.get(`${wire.to} ${wire.from} append`)
    const sample = { message, previous, request, weight: form.stride }
    this.#waiting.set(link, [...(this.#waiting.get(link) ?? []).slice(-3), sample])
    if (form.samples.push(sample) <= (isLarge ? maxLargeSamples : maxSamples)) return
    form.samples = form.samples.filter((_, at) => at % 2 === 0)
    form.stride *= 2
    for (const kept of form.samples) kept.weight = form.stride
  }

  /** In the order in which they were sent. */
  all(): Sample[] {
    return [...this.#forms.values()]
      .flatMap(({ samples }) => samples)
      .sort((a, b) => a.message.wire.id - b.message.wire.id)
  }
}
