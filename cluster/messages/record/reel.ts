/** The latest messages of a run with their whole bodies, for its tape. Unlike the recorder's sample, they have no holes. */
import { type Instant, instantAt, since, type Tape, type TapedMessage } from '../../interfaces/tape.ts'
import type { Gap } from '../../interfaces/wire.ts'
import { wholeJson } from './bodies.ts'
import type { Summary } from './summaries.ts'

/** The facts of a message that the recorder has too. */
interface Heading extends Omit<TapedMessage, 'sent' | 'received' | 'json' | keyof Summary> {
  readonly summary: Summary
}

interface Frame<Entry> {
  readonly entry: Entry
  readonly sent: Instant
  received: Instant | undefined
  readonly json: string | undefined
  readonly logEntries: readonly unknown[] | undefined
}

interface Playing<Entry> {
  /** Becomes time 0. */
  readonly startUs: number
  readonly gaps: readonly Gap[]
  keep(entry: Entry): void
}

export type MessageTape = Omit<Tape, 'exchangeOf' | 'disk'>

const bytesPerMessage = 600

export class Reel<Entry extends Heading> {
  readonly #bytesAtMost: number
  /** By id, oldest first. */
  readonly #frames = new Map<number, Frame<Entry>>()
  #bytes = 0
  #incompleteUntilUs = Number.NEGATIVE_INFINITY

  constructor(bytesAtMost: number) {
    this.#bytesAtMost = bytesAtMost
  }

  add(frame: Frame<Entry>, { isWhole }: { isWhole: boolean }): void {
    this.#frames.set(frame.entry.id, frame)
    this.#bytes += bytesOf(frame)
    if (!isWhole) this.#miss(frame)
    if (this.#bytes <= this.#bytesAtMost) return
    for (const [id, oldest] of this.#frames) {
      if (this.#bytes <= this.#bytesAtMost * 0.9) break
      this.#frames.delete(id)
      this.#bytes -= bytesOf(oldest)
      this.#miss(oldest)
    }
  }

  received(id: number, timeUs: number): void {
    const frame = this.#frames.get(id)
    if (frame) frame.received ??= instantAt(timeUs)
  }

  tape({ startUs, gaps, keep }: Playing<Entry>): MessageTape {
    return {
      messages: [...this.#frames.values()].map((frame) => messageOf(frame, startUs)),
      isComplete: (fromUs, toUs) =>
        this.#incompleteUntilUs <= startUs + fromUs && gaps.every(({ timeUs }) => timeUs > startUs + toUs),
      entriesOf: ({ id }) => this.#frames.get(id)?.logEntries?.map((each) => wholeJson(each) ?? '') ?? [],
      keep: ({ id }) => {
        const frame = this.#frames.get(id)
        if (frame) keep(frame.entry)
      },
    }
  }

  #miss({ sent, received = sent }: Frame<Entry>): void {
    this.#incompleteUntilUs = Math.max(this.#incompleteUntilUs, received.timeUs + 1)
  }
}

/** The parsed entries of an append take about twice as much memory as its JSON. */
function bytesOf({ json = '', logEntries = [] }: Frame<unknown>): number {
  return bytesPerMessage + json.length * (logEntries.length > 0 ? 3 : 1)
}

function messageOf({ entry, sent, received, json }: Frame<Heading>, startUs: number): TapedMessage {
  const { id, from, to, summary, isHeartbeat, requestId, path, status, stack } = entry
  return {
    id,
    from,
    to,
    sent: since(startUs, sent),
    received: received && since(startUs, received),
    type: summary.type,
    term: summary.term,
    raft: summary.raft,
    isHeartbeat,
    requestId,
    path,
    status,
    stack,
    json,
  }
}
