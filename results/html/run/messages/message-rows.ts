/** The rows of the message diagram, in the order of time: one for each arrival of a message, and for each event. */

import { count, duration, plural } from '../../../format/figures.ts'
import type { StoredMessage } from '../../../store/messages.ts'
import type { State } from '../panels/lane-states.ts'

export interface Diagram {
  readonly nodes: readonly string[]
  /** By id, which is not the order of sending if a message was held. Those without an id are numbered in their order. */
  readonly messages: readonly Message[]
  /** How many messages the run had. Absent if that is not known. */
  readonly total?: number
  /** The ids of the messages that prove a violation, in the order of the proof, and of those that the cause quotes. */
  readonly quoted: readonly number[]
  /** The last one is the failure at which the diagram opens. */
  readonly marks: readonly [...Mark[], Mark]
  /** A node that is down or paused has that state first. */
  readonly states: readonly LaneState[]
}

/** `cut-off`: the node can exchange messages with fewer nodes than a majority needs. */
export type LaneState = Omit<State, 'state'> & { readonly state: State['state'] | 'cut-off' }

export interface Message extends StoredMessage {
  readonly id: number
  /** Present if it was held: the latest time of sending among the messages with lower ids. */
  readonly passedUs?: number
}

/** Something other than a message. `op` is an operation of the anomaly. */
export interface Mark {
  readonly kind: 'event' | 'fault' | 'heal' | 'op' | 'failure'
  readonly timeUs: number
  readonly text: string
  readonly node?: string
}

/** A late message has a row for its `departure` too. The row of a `lost` one is at the time of sending. */
export interface MessageRow {
  readonly kind: 'arrival' | 'departure' | 'duplicate' | 'lost'
  readonly timeUs: number
  readonly message: Message
}

/** Stands for a time without rows, or for rows that are left out. */
export interface Pause {
  readonly kind: 'pause'
  readonly timeUs: number
  readonly text: string
}

export type Row = Mark | MessageRow | Pause

export interface Filter {
  readonly showsHeartbeats: boolean
  /** Words that a message must contain, in its line or its body. */
  readonly words?: string
}

/** An arrow of a message that took longer would cross too many rows. */
const lateUs = 250_000
const pauseUs = 200_000
/** With fewer other messages than this, heartbeats are shown at first. */
const fewMessages = 16

export function openingOf({ marks }: Diagram): Mark {
  return marks.at(-1) ?? marks[0]
}

export function firstFilter({ messages }: Diagram): Filter {
  return { showsHeartbeats: messages.filter(({ isHeartbeat }) => !isHeartbeat).length < fewMessages }
}

/** `shown` is a message that no filter hides. Neither do they hide the quoted ones. */
export function rowsOf(diagram: Diagram, { showsHeartbeats, words = '' }: Filter, shown?: Message): Row[] {
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean)
  const isShown = (message: Message): boolean => {
    if (message === shown || diagram.quoted.includes(message.id)) return true
    if (message.isHeartbeat && !showsHeartbeats) return false
    const text = wanted.length === 0 ? '' : searchedText(message)
    return wanted.every((word) => text.includes(word))
  }
  // A simulated node reacts to a message in the same microsecond. The sort is stable, so its events follow the arrival.
  const rows = [...diagram.messages.filter(isShown).flatMap(rowsOfMessage), ...diagram.marks]
  rows.sort((a, b) => a.timeUs - b.timeUs)
  return withPauses(diagram, rows)
}

/** Puts a pause between each two rows that are apart. It counts the messages of its time that have no row. */
function withPauses(diagram: Diagram, rows: readonly Row[]): Row[] {
  const shown = new Set(rows.map(messageOf))
  const others = diagram.messages.filter((message) => !shown.has(message)).sort((a, b) => a.sentUs - b.sentUs)
  return rows.flatMap((row, at): Row[] => {
    const previous = rows[at - 1]
    if (previous === undefined || row.timeUs - previous.timeUs < pauseUs) return [row]
    const missing = missingBetween(diagram, previous.timeUs, row.timeUs)
    const hidden = others.slice(
      firstIndex(others, ({ sentUs }) => sentUs >= previous.timeUs),
      firstIndex(others, ({ sentUs }) => sentUs > row.timeUs),
    )
    const parts = [
      duration(row.timeUs - previous.timeUs),
      hidden.length > 0 &&
        `${plural(hidden.length, hidden.every((each) => each.isHeartbeat) ? 'heartbeat' : 'message')} hidden`,
      missing > 0 && `up to ${count(missing)} not stored`,
    ]
    return [{ kind: 'pause', timeUs: (previous.timeUs + row.timeUs) / 2, text: parts.filter(Boolean).join(' · ') }, row]
  })
}

function searchedText({ from, to, text, term, path, body, receivedUs }: Message): string {
  const fate = receivedUs === undefined ? 'lost' : ''
  return `${from}>${to} ${text} t${term ?? ''} ${fate} ${path ?? ''} ${JSON.stringify(body) ?? ''}`.toLowerCase()
}

function rowsOfMessage(message: Message): MessageRow[] {
  const { sentUs, receivedUs, duplicatesUs = [] } = message
  if (receivedUs === undefined) return [{ kind: 'lost', timeUs: sentUs, message }]
  return [
    ...(isLate(message, receivedUs) ? [{ kind: 'departure', timeUs: sentUs, message } as const] : []),
    { kind: 'arrival', timeUs: receivedUs, message },
    ...duplicatesUs.map((timeUs) => ({ kind: 'duplicate', timeUs, message }) as const),
  ]
}

export function isLate({ sentUs }: Message, arrivalUs: number): boolean {
  return arrivalUs - sentUs >= lateUs
}

/** The most messages of a period that were not stored, as the ids around it tell. */
export function missingBetween({ messages }: Diagram, fromUs: number, toUs: number): number {
  const first = firstIndex(messages, ({ sentUs, passedUs = sentUs }) => passedUs >= fromUs)
  const end = firstIndex(messages, ({ sentUs, passedUs = sentUs }) => passedUs > toUs)
  const [before, after] = [messages[first - 1]?.id ?? -1, messages[end]?.id ?? (messages.at(-1)?.id ?? -1) + 1]
  return after - before - 1 - (end - first)
}

export function messageWithId({ messages }: Diagram, id: number | undefined): Message | undefined {
  const found = id === undefined ? undefined : messages[firstIndex(messages, (message) => message.id >= id)]
  return found?.id === id ? found : undefined
}

/** The place of the first item that passes a test, or the length. All later items must pass it too. */
export function firstIndex<Item>(items: readonly Item[], passes: (item: Item) => boolean): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (passes(items[middle] as Item)) high = middle
    else low = middle + 1
  }
  return low
}

export function messageOf(row: Row | undefined): Message | undefined {
  return row !== undefined && 'message' in row ? row.message : undefined
}

/** The row that stands for a message: its arrival, or its loss. */
export function isMainRow(row: Row): row is MessageRow {
  return row.kind === 'arrival' || row.kind === 'lost'
}
