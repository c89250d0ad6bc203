/**
 * Decides which messages between nodes are held, for the proxies and both simulations. A hold does only what a network
 * can do to TCP, so a misread message cannot blame a correct store:
 *
 * 1. Later bytes of a connection wait behind a held message, as they do behind a lost packet.
 * 2. A message is overtaken only on another connection. To bring that about, a sender that has opened the connection
 *    gets a reset, as from a proxy or a firewall. The bytes that it had sent still arrive when the hold ends.
 * 3. A message never reaches a later process of its receiver.
 */

import type { RaftMapping } from '../../interfaces/audit-settings.ts'
import type { HoldControl, Link } from '../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import type { HeldMessage, Hold } from '../../interfaces/hold.ts'
import type { WireListener, WireMessage } from '../../interfaces/wire.ts'
import { type RaftMessage, RaftReader } from '../raft/reader.ts'

/** What a connection must do with the bytes that were just sent. */
export interface Held {
  /** Whether the sender gets a reset, if it has opened the connection. */
  readonly resets: boolean
  onRelease(run: () => void): void
}

/** After the release, the receiver has this time to respond before it learns that the sender's end was reset. */
export const lingerMs = 200

export class MessageHolds implements HoldControl {
  readonly #reader: RaftReader
  readonly #emit: (event: EventWithoutTime) => void
  readonly #active = new Map<number, ActiveHold>()
  /** The messages since the last `take`. */
  readonly #sent: RaftMessage[] = []

  constructor(mapping: RaftMapping, emit: (event: EventWithoutTime) => void) {
    this.#reader = new RaftReader(mapping)
    this.#emit = emit
  }

  get isActive(): boolean {
    return this.#active.size > 0
  }

  begin(id: number, links: readonly Link[], hold: Hold): void {
    this.#active.set(id, new ActiveHold(links, hold))
  }

  end(id: number): void {
    const hold = this.#active.get(id)
    this.#active.delete(id)
    if (hold?.link === undefined) return
    this.#emit({ type: 'messages-released', id, link: hold.link, count: hold.count })
    hold.release()
  }

  /** Returns a listener that shows each message to `next` and to the holds. */
  listener(next?: WireListener): WireListener {
    return {
      sent: (message) => {
        next?.sent(message)
        this.sent(message)
      },
      delivered: (message, timeUs) => next?.delivered(message, timeUs),
      read: next?.read,
      abandoned: (message, timeUs) => next?.abandoned?.(message, timeUs),
      gap: (gap) => next?.gap(gap),
    }
  }

  sent(message: WireMessage): void {
    if (this.isActive) this.#sent.push(this.#reader.read(message))
  }

  /** Must be called for all bytes on a link, after `sent` for the messages that they complete. The oldest hold wins. */
  take(link: Link): Held | undefined {
    if (!this.isActive) return undefined
    const messages = this.#sent.splice(0).filter(({ wire }) => nameOf(wire) === nameOf(link))
    for (const [id, active] of this.#active) {
      if (!active.catches(link, messages)) continue
      active.link ??= link
      if (active.count++ === 0) this.#emit({ type: 'message-held', id, link, message: active.hold.message })
      return active
    }
    return undefined
  }
}

class ActiveHold implements Held {
  readonly hold: Hold
  readonly resets: boolean
  /** The link of the first held message, and the number of held writes. */
  link: Link | undefined
  count = 0
  readonly #links: Set<string>
  readonly #waiting: (() => void)[] = []
  /** By link: the last snapshot, and the last append with entries. They stand in for the request of an unpaired reply. */
  readonly #snapshots = new Map<string, RaftMessage>()
  readonly #appends = new Map<string, RaftMessage>()
  /** The snapshots whose acknowledgement was seen. */
  readonly #installed = new Set<RaftMessage | undefined>()
  /** By term: the first commit index that was seen. */
  readonly #commits = new Map<number | undefined, number>()
  /** The term of the first request for a vote on the links of the hold. */
  #voteTerm: number | undefined

  constructor(links: readonly Link[], hold: Hold) {
    this.hold = hold
    this.resets = hold.extent !== 'onward'
    this.#links = new Set(links.map(nameOf))
  }

  onRelease(run: () => void): void {
    this.#waiting.push(run)
  }

  release(): void {
    for (const run of this.#waiting) run()
  }

  catches(link: Link, messages: readonly RaftMessage[]): boolean {
    const { extent, message: wanted } = this.hold
    const name = nameOf(link)
    if (extent === 'onward' && (this.count > 0 || wanted === 'any'))
      return this.#links.has(name) || this.#links.has(reverseOf(link))
    for (const message of messages) this.#remember(name, message)
    if (!this.#links.has(name) || !messages.some((message) => this.#is(wanted, message))) return false
    if (extent === 'first') this.#links.delete(name)
    return true
  }

  #remember(link: string, message: RaftMessage): void {
    const { commit, term } = message.fields
    if (message.kind === 'snapshot') this.#snapshots.set(link, message)
    if (message.kind === 'vote' && this.#links.has(link)) this.#voteTerm ??= term
    if (hasEntries(message)) this.#appends.set(link, message)
    if (carriesCommit(message) && commit !== undefined && !this.#commits.has(term)) this.#commits.set(term, commit)
  }

  #is(wanted: HeldMessage, message: RaftMessage): boolean {
    const { fields, isYes = true, kind, request, wire } = message
    switch (wanted) {
      case 'any':
        return true
      case 'candidacy':
        return kind === 'vote' || kind === 'pre-vote'
      case 'pre-vote':
      case 'vote':
        return kind === wanted
      case 'next-term':
        return kind === 'vote' && (fields.term ?? -Infinity) > (this.#voteTerm ?? -Infinity)
      case 'voted':
        return kind === 'vote-reply' && isYes
      case 'entries':
        return hasEntries(message)
      case 'commit':
        return carriesCommit(message) && (fields.commit ?? 0) > (this.#commits.get(fields.term) ?? 0)
      case 'ack':
        return (kind === 'append-reply' || kind === 'heartbeat-reply') && isYes
      case 'stored':
        return kind === 'append-reply' && isYes && hasEntries(request ?? this.#appends.get(reverseOf(wire)))
      case 'snapshot':
        return endsSnapshot(message)
      case 'installed':
        return isYes && this.#acknowledgesSnapshot(message)
      default:
        return wanted satisfies never
    }
  }

  /** Some stores acknowledge a snapshot with an ordinary reply to an append. Only the first one that covers it counts. */
  #acknowledgesSnapshot({ fields, kind, request, wire }: RaftMessage): boolean {
    const snapshot = this.#snapshots.get(reverseOf(wire))
    const { snapshotIndex = Infinity } = snapshot?.fields ?? {}
    const isCovered = kind === 'append-reply' && (fields.match ?? request?.fields.prevIndex ?? -1) >= snapshotIndex
    if (kind === 'snapshot-reply') {
      if (!endsSnapshot(request ?? snapshot)) return false
    } else if (!isCovered || this.#installed.has(snapshot)) return false
    this.#installed.add(snapshot)
    return true
  }
}

function carriesCommit({ kind }: RaftMessage): boolean {
  return kind === 'append' || kind === 'heartbeat'
}

function hasEntries(message: RaftMessage | undefined): boolean {
  return message?.kind === 'append' && message.entryTerms.length > 0
}

/** The usual names of the flag `done` in figure 13 of the Raft paper. A snapshot without it has one chunk. */
const lastChunkFlag = /(done|last|last_?chunk|final|finished|complete|eof)$/i

function endsSnapshot(message: RaftMessage | undefined): boolean {
  if (message?.kind !== 'snapshot') return false
  return !message.fields.unread.some(({ path, value }) => value === false && lastChunkFlag.test(path))
}

function nameOf({ from, to }: Link): string {
  return `${from} ${to}`
}

function reverseOf({ from, to }: Link): string {
  return `${to} ${from}`
}

/** Keeps the order of one direction of a simulated connection while some of its messages are held. */
export class HeldQueue {
  readonly #waiting: { readonly pass: () => void; isHeld: boolean }[] = []

  /** Calls `pass` once this message and all earlier ones are released. */
  add(pass: () => void, held?: Held): void {
    const entry = { pass, isHeld: held !== undefined }
    this.#waiting.push(entry)
    held?.onRelease(() => {
      entry.isHeld = false
      this.#drain()
    })
    this.#drain()
  }

  #drain(): void {
    while (this.#waiting[0]?.isHeld === false) this.#waiting.shift()?.pass()
  }
}
