/**
 * Keeps the messages of a run that a reader is most likely to need, within fixed limits. When it is full, it drops those
 * that are farthest from any moment of interest. Heartbeats count as much farther, and votes and refusals as much nearer.
 */

import { masked } from '../../base/secrets.ts'
import type { Stack, Stacks } from '../../interfaces/stacks.ts'
import type { NodeMessage } from '../../interfaces/system.ts'
import { instantAt } from '../../interfaces/tape.ts'
import { datedUs, type Gap, type Rejection, type WireListener, type WireMessage } from '../../interfaces/wire.ts'
import { MessageMap } from '../message-map.ts'
import { raftText } from '../raft/describe.ts'
import type { RaftReader } from '../raft/reader.ts'
import { BlindSpots } from './blind-spots.ts'
import { bodyMasker, cut, shortJson, wholeJson } from './bodies.ts'
import { type Exchange, type Flow, Flows } from './flows.ts'
import { type MomentKind, Moments } from './moments.ts'
import { type MessageTape, Reel } from './reel.ts'
import { Summaries, type Summary, textOfOther } from './summaries.ts'

/** A message counts as its body and `bytesPerMessage`. */
export interface RecorderLimits {
  readonly memoryBytes: number
  readonly storedBytes: number
}

export interface Taping {
  /** A simulation reports when a process reads a message. On real processes, its delivery must do. */
  readonly isSimulated: boolean
  readonly memoryBytes?: number
}

/** What the cause of a failure can ask about the messages of a run. The messages that it gets are stored with the run. */
export interface RecordedTraffic {
  /** Whether all traffic was captured and decoded, so that the lack of a message means something. */
  isComplete(): boolean
  /** All flows. Their examples are made only on demand. */
  flows(): Flow<() => NodeMessage>[]
  /** The latest rejections that may be due to the size of a request, in order. */
  rejections(): RecordedRejection[]
  /** The messages that the recorder still has, in order. */
  find(isWanted: (message: Heading) => boolean): NodeMessage[]
}

export interface RecordedRejection extends Rejection {
  /** Both are absent if the request is not known. */
  readonly kind?: string | undefined
  readonly request?: () => NodeMessage
}

type Heading = Pick<WireMessage, 'id' | 'from' | 'to'> &
  Pick<Summary, 'raft' | 'term'> & { readonly receivedUs: number | undefined }

const usualLimits: RecorderLimits = { memoryBytes: 16 * 2 ** 20, storedBytes: 3 * 2 ** 20 }
const usualTapeBytes = 128 * 2 ** 20
const bytesPerMessage = 260
const distanceFactors = { heartbeat: 30, usual: 1, rare: 1 / 100 }
const quotedAtMost = 500
const duplicatesAtMost = 3
const gapsAtMost = 1_000
const rejectionsAtMost = 4_000
/** "Content Too Large" and RESOURCE_EXHAUSTED. */
const statusForSize = { http: 413, grpc: 8 }
/** Hardly any server has a lower limit. */
const largeBytes = 8_192

/** An entry has no reference to the `WireMessage`, whose body may be large. */
interface Entry extends Pick<WireMessage, 'id' | 'from' | 'to' | 'sentUs'> {
  readonly isDelayed: boolean
  readonly summary: Summary
  readonly path: string | undefined
  readonly status: number | undefined
  readonly requestId: number | undefined
  readonly json: string | undefined
  readonly isAbridged: boolean
  readonly stack: Stack | undefined
  isHeartbeat: boolean
  receivedUs: number | undefined
  duplicatesUs: number[] | undefined
  lost: string | undefined
  isKept: boolean
  /** Weighted, and up to date only while messages are chosen. */
  distance: number
}

export class MessageRecorder implements WireListener {
  /** Set if the runtime takes stacks. */
  stacks: Stacks | undefined
  readonly read: WireListener['read']
  /** Present if real processes are taped. */
  readonly blindSpots: BlindSpots | undefined
  readonly #reader: RaftReader
  readonly #reel: Reel<Entry> | undefined
  readonly #gaps: Gap[] = []
  readonly #rejections: { readonly rejection: Rejection; readonly entry: Entry | undefined }[] = []
  readonly #flows = new Flows<Entry>()
  readonly #summaries: Summaries
  readonly #limits: RecorderLimits
  readonly #moments = new Moments()
  /** A dropped entry comes back if its message is delivered late, or is quoted. */
  readonly #entryOf = new MessageMap<Entry>()
  readonly #quoted = new Set<Entry>()
  #entries: Entry[] = []
  #bytes = 0
  #hasLibrary = false
  #last: Entry | undefined
  #term = Number.NEGATIVE_INFINITY

  constructor(reader: RaftReader, limits: RecorderLimits = usualLimits, taping?: Taping) {
    this.#reader = reader
    this.#reel = taping && new Reel(taping.memoryBytes ?? usualTapeBytes)
    this.blindSpots = taping?.isSimulated === false ? new BlindSpots() : undefined
    this.read = taping?.isSimulated ? (id, timeUs) => this.#reel?.received(id, timeUs) : undefined
    this.#summaries = new Summaries(reader)
    this.#limits = limits
  }

  sent(message: WireMessage): void {
    const { id, from, to, path, status, request } = message
    const sentUs = datedUs(message)
    const summary = this.#summaries.of(message)
    const whole = wholeJson(message.body)
    const { json, isAbridged } = shortJson(message.body, whole)
    const call = this.stacks?.ofMessage(id)
    const entry: Entry = {
      id,
      from,
      to,
      sentUs,
      isDelayed: message.delayedSinceUs !== undefined,
      summary,
      path: path && cut(path, 200),
      status,
      requestId: request?.id,
      json,
      isAbridged,
      stack: call?.stack,
      isHeartbeat: summary.rank === 'heartbeat',
      receivedUs: undefined,
      duplicatesUs: undefined,
      lost: undefined,
      isKept: false,
      distance: 0,
    }
    this.#entryOf.set(message, entry)
    this.#reel?.add(
      {
        entry,
        // The date of a delayed connection is too early for all but its first message.
        sent: call ? { timeUs: message.sentUs, order: call.order } : instantAt(message.sentUs),
        openedUs: message.openedUs,
        received: undefined,
        isHalfClosed: false,
        json: whole,
        logEntries: summary.raft?.entries && this.#reader.read(message).fields.entries,
      },
      { isWhole: entry.path === path && (whole !== undefined || !isAbridged) },
    )
    this.#flows.sent(message, summary, entry)
    this.#last = entry
    this.#hasLibrary ||= message.library !== undefined
    // A refused heartbeat matters as much as its refusal.
    const refused = summary.rank === 'rare' && request && this.#entryOf.get(request)
    if (refused) refused.isHeartbeat = false
    // The first append of a term shows a new leader, also if the nodes do not report it.
    if (summary.type === 'append-request' && summary.term !== undefined && summary.term > this.#term) {
      this.#term = summary.term
      this.keepAround('event', sentUs)
    }
    this.#add(entry)
  }

  delivered(message: WireMessage, timeUs: number, isHalfClosed?: boolean): void {
    const entry = this.#entryOf.get(message)
    if (entry === undefined) return
    if (entry.receivedUs === undefined) {
      entry.receivedUs = timeUs
      this.#flows.delivered(message)
      if (this.read === undefined) this.#reel?.received(entry.id, timeUs, isHalfClosed)
    } else entry.duplicatesUs = [...(entry.duplicatesUs ?? []), timeUs].slice(0, duplicatesAtMost)
    this.#summaries.delivered(message, entry.summary)
    this.#add(entry)
  }

  lost(message: WireMessage, why: string): void {
    const entry = this.#entryOf.get(message)
    if (entry) entry.lost = why
  }

  rejected(rejection: Rejection): void {
    const { bytes, requestId, status } = rejection
    const isForSize = status !== undefined && status.code === statusForSize[status.protocol]
    if (!isForSize && bytes < largeBytes) return
    const entry = requestId === undefined ? undefined : this.#entries.findLast(({ id }) => id === requestId)
    // A request that a node passes on for a client gets an error in any stall.
    if (!isForSize && status && entry && !entry.summary.raft) return
    if (this.#rejections.push({ rejection, entry }) > rejectionsAtMost) this.#rejections.shift()
  }

  filtered(link: Pick<Gap, 'from' | 'to'>, timeUs: number, isFiltered: boolean): void {
    this.blindSpots?.filtered(link, timeUs, isFiltered)
  }

  gap(gap: Gap): void {
    if (this.#gaps.length < gapsAtMost) this.#gaps.push(gap)
  }

  /** Beside a known library of Raft, other protocols hide none of its messages. */
  get gaps(): readonly Gap[] {
    return this.#gaps.filter(({ isOtherProtocol }) => !(isOtherProtocol && this.#hasLibrary))
  }

  /** The moment may be in the past or in the future. */
  keepAround(kind: MomentKind, timeUs: number): void {
    this.#moments.add(kind, timeUs)
  }

  /** Keeps the messages that prove a violation, their requests, and their surroundings. */
  keep(quoted: readonly WireMessage[]): void {
    const withRequests = quoted.flatMap((message) => (message.request ? [message.request, message] : message))
    for (const entry of withRequests.flatMap((message) => this.#entryOf.get(message) ?? [])) {
      if (this.#quoted.size >= quotedAtMost) return
      this.#quoted.add(entry)
      this.keepAround('violation', entry.sentUs)
      this.#add(entry)
    }
  }

  /** The messages to store, in order, with times since `startUs`. The last of the run is among them, so its id counts all. */
  messages(startUs: number): NodeMessage[] {
    const maskedBody = bodyMasker()
    return this.#nearest(this.#limits.storedBytes)
      .sort((a, b) => a.id - b.id)
      .map((entry) => messageOf(entry, startUs, maskedBody))
  }

  /** `startUs` becomes time 0. `undefined` without `Taping`. */
  tape(startUs: number): MessageTape | undefined {
    const { gaps, blindSpots } = this
    return this.#reel?.tape({ startUs, gaps, blindSpots, keep: (entry) => this.#quote(entry) })
  }

  /** `startUs` becomes time 0. */
  traffic(startUs: number): RecordedTraffic {
    const quote = (entry: Entry): NodeMessage => {
      this.#quote(entry)
      return messageOf(entry, startUs, bodyMasker())
    }
    const onDemand = ({ request, reply, answer }: Exchange<Entry>): Exchange<() => NodeMessage> => ({
      request: () => quote(request),
      ...(reply && { reply: () => quote(reply), answer }),
    })
    const flows = (): Flow<() => NodeMessage>[] =>
      this.#flows.all.map((flow) => ({
        ...flow,
        name: masked(flow.name),
        seconds: flow.seconds.map((second) => ({
          ...second,
          firstUs: second.firstUs - startUs,
          lastUs: second.lastUs - startUs,
          example: onDemand(second.example),
          last: onDemand(second.last),
        })),
      }))
    return {
      isComplete: () => this.gaps.length === 0,
      flows,
      rejections: () =>
        this.#rejections.map(({ rejection, entry }) => ({
          ...rejection,
          timeUs: rejection.timeUs - startUs,
          path: rejection.path && masked(cut(rejection.path, 200)),
          ...(entry && { kind: entry.summary.raft?.kind, request: () => quote(entry) }),
        })),
      find: (isWanted) =>
        this.#entries
          .filter(({ id, from, to, summary, receivedUs }) =>
            isWanted({ id, from, to, ...summary, receivedUs: receivedUs && receivedUs - startUs }),
          )
          .sort((a, b) => a.id - b.id)
          .map(quote),
    }
  }

  #quote(entry: Entry): void {
    this.#quoted.add(entry)
    this.#add(entry)
  }

  #add(entry: Entry): void {
    if (entry.isKept) return
    entry.isKept = true
    this.#entries.push(entry)
    this.#bytes += bytesOf(entry)
    if (this.#bytes <= this.#limits.memoryBytes) return
    const kept = this.#nearest(this.#limits.memoryBytes * 0.6)
    for (const dropped of this.#entries.slice(kept.length)) {
      dropped.isKept = false
      this.#bytes -= bytesOf(dropped)
    }
    this.#entries = kept
  }

  /** Sorts the entries by distance, and returns as many as fit. */
  #nearest(bytes: number): Entry[] {
    const nowUs = this.#last?.sentUs ?? 0
    const near = (timeUs: number): number => this.#moments.distanceOf(Math.min(timeUs, nowUs), nowUs)
    for (const entry of this.#entries) {
      const { sentUs, receivedUs = sentUs, summary, isHeartbeat } = entry
      const factor = distanceFactors[summary.rank === 'heartbeat' && !isHeartbeat ? 'rare' : summary.rank]
      const isNeeded = entry === this.#last || this.#quoted.has(entry)
      entry.distance = isNeeded ? 0 : Math.min(near(sentUs), near(receivedUs)) * factor
    }
    this.#entries.sort((a, b) => a.distance - b.distance)
    let free = bytes
    const end = this.#entries.findIndex((entry) => {
      free -= bytesOf(entry)
      return free < 0
    })
    return this.#entries.slice(0, end < 0 ? undefined : end)
  }
}

function bytesOf({ json, path }: Entry): number {
  return bytesPerMessage + (json?.length ?? 0) + (path?.length ?? 0)
}

function messageOf(entry: Entry, startUs: number, maskedBody: (body: unknown) => unknown): NodeMessage {
  const { id, from, to, receivedUs, duplicatesUs, lost, path, status, requestId, json, summary } = entry
  const body = json === undefined ? undefined : maskedBody(JSON.parse(json))
  const type = masked(summary.type)
  return {
    id,
    sentUs: entry.sentUs - startUs,
    ...(receivedUs === undefined ? lost !== undefined && { lost } : { receivedUs: receivedUs - startUs }),
    ...(duplicatesUs && { duplicatesUs: duplicatesUs.map((us) => us - startUs) }),
    from,
    to,
    type,
    text: summary.raft ? raftText(summary.raft) : textOfOther(type, status, body),
    ...(summary.raft && { raft: summary.raft }),
    ...(summary.term !== undefined && { term: summary.term }),
    ...(entry.isHeartbeat && { isHeartbeat: true }),
    ...(requestId !== undefined && { requestId }),
    ...(path !== undefined && { path: masked(path) }),
    ...(status !== undefined && { status }),
    ...(body !== undefined && { body }),
    ...(entry.isAbridged && { isAbridged: true }),
    ...(entry.stack && { stack: entry.stack }),
  }
}
