/** The latest messages of a run with their whole bodies, for its tape. Unlike the recorder's sample, they have no holes. */

import { type Ends, type Instant, instantAt, since, type Tape, type TapedMessage } from '../../interfaces/tape.ts'
import type { Gap } from '../../interfaces/wire.ts'
import type { BlindSpots } from './blind-spots.ts'
import { wholeJson } from './bodies.ts'
import type { Summary } from './summaries.ts'

/** The facts of a message that the recorder has too. */
interface Heading extends Omit<TapedMessage, 'sent' | 'received' | 'json' | keyof Summary> {
  readonly summary: Summary
}

interface Frame<Entry> {
  readonly entry: Entry
  readonly sent: Instant
  readonly openedUs: number
  received: Instant | undefined
  isHalfClosed: boolean
  readonly json: string | undefined
  readonly logEntries: readonly unknown[] | undefined
}

interface TapeOptions<Entry> {
  /** Becomes time 0. */
  readonly startUs: number
  readonly gaps: readonly Gap[]
  /** Absent in a simulation. */
  readonly blindSpots: BlindSpots | undefined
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

  received(id: number, timeUs: number, isHalfClosed = false): void {
    const frame = this.#frames.get(id)
    if (frame === undefined || frame.received) return
    frame.received = instantAt(timeUs)
    frame.isHalfClosed = isHalfClosed
  }

  tape({ startUs, gaps, blindSpots, keep }: TapeOptions<Entry>): MessageTape {
    const frames = [...this.#frames.values()]
    const uncertain = new Set(blindSpots && uncertainIn(frames, blindSpots))
    const isComplete = (fromUs: number, toUs: number, { from, to }: Ends = {}): boolean => {
      if (fromUs < this.#incompleteUntilUs || gaps.some(({ timeUs }) => timeUs <= toUs)) return false
      const isAsked = ({ entry, sent }: Frame<Entry>): boolean =>
        (to ?? entry.to) === entry.to && fromUs <= sent.timeUs && sent.timeUs <= toUs
      const lacksSends = to === undefined && blindSpots?.hidesSends({ fromUs, toUs }, from)
      const lacksReceipts = from === undefined && [...uncertain].some(isAsked)
      return !lacksSends && !lacksReceipts
    }
    return {
      messages: frames.map((frame) =>
        messageOf(uncertain.has(frame) ? { ...frame, received: undefined } : frame, startUs),
      ),
      isComplete: (fromUs, toUs, only) => isComplete(startUs + fromUs, startUs + toUs, only),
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

function uncertainIn<Entry extends Heading>(frames: readonly Frame<Entry>[], blindSpots: BlindSpots): Frame<Entry>[] {
  const isUncertain = blindSpots.uncertaintyTest(
    frames.map(({ entry, sent }) => ({ from: entry.from, timeUs: sent.timeUs })),
  )
  const answers = new Map(frames.map(({ entry, sent }) => [entry.requestId, sent.timeUs]))
  return frames.filter(
    ({ entry: { id, from, to }, openedUs, received, isHalfClosed }) =>
      received &&
      isUncertain({ from, to, timeUs: received.timeUs, openedUs, isHalfClosed, answeredUs: answers.get(id) }),
  )
}

/** The parsed entries of an append take about twice as much memory as its JSON. */
function bytesOf({ json = '', logEntries = [] }: Frame<unknown>): number {
  return bytesPerMessage + json.length * (logEntries.length > 0 ? 3 : 1)
}

function messageOf({ entry, sent, received, json }: Frame<Heading>, startUs: number): TapedMessage {
  const { id, from, to, summary, isHeartbeat, isDelayed, requestId, path, status, stack } = entry
  return {
    id,
    from,
    to,
    sent: since(startUs, sent),
    isDelayed,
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
