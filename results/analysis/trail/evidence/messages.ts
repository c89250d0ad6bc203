/** Questions about the messages of a tape. */
import type { FileCall, Instant, Tape, TapedMessage, TracedWrite } from '../../../../cluster/interfaces/tape.ts'
import { entryCount } from '../../../../cluster/messages/raft/facts.ts'
import type { Records } from '../../records/records.ts'

/** All that a view may read. */
export interface RunData extends Records {
  readonly messages: Messages
}

export type Received = TapedMessage & { readonly received: Instant }

export class Messages {
  readonly tape: Tape
  readonly #byId: ReadonlyMap<number, TapedMessage>
  readonly #replies: ReadonlyMap<number | undefined, TapedMessage>
  readonly #inputs: ReadonlyMap<string, readonly Received[]>

  constructor(tape: Tape) {
    const { messages } = tape
    this.tape = tape
    this.#byId = new Map(messages.map((each) => [each.id, each]))
    this.#replies = new Map(messages.toReversed().map((each) => [each.requestId, each]))
    const received = messages.filter(isReceived).sort((a, b) => compare(a.received, b.received))
    this.#inputs = Map.groupBy(received, ({ to }) => to)
  }

  withId(id: number | undefined): TapedMessage | undefined {
    return id === undefined ? undefined : this.#byId.get(id)
  }

  requestOf({ requestId }: TapedMessage): TapedMessage | undefined {
    return this.withId(requestId)
  }

  replyTo({ id }: TapedMessage): TapedMessage | undefined {
    return this.#replies.get(id)
  }

  sent(window: Window): TapedMessage[] {
    return this.tape.messages.filter(({ sent }) => isWithin(sent, window))
  }

  sentBy(node: string, window: Window): TapedMessage[] {
    return this.sent(window).filter(({ from }) => from === node)
  }

  /** In the order in which the node received them. */
  inputsOf(node: string, window: Window): Received[] {
    return (this.#inputs.get(node) ?? []).filter(({ received }) => isWithin(received, window))
  }

  /** Whether a message has no time of receipt, but is not known to be lost. */
  mayHaveArrived({ received, sent, to }: TapedMessage): boolean {
    return received === undefined && !this.tape.isComplete(sent.timeUs, sent.timeUs, { to })
  }

  /** The first message of each leader in each term. */
  firstsOfLeaders(to: Instant): TapedMessage[] {
    const ofLeaders = this.sent({ to }).filter((each) => isKind(each, 'append', 'heartbeat'))
    return lastOfEach(ofLeaders.reverse(), ({ from, term }) => `${from} ${term}`).reverse()
  }

  /** The last index that an accepting reply covers, by its own words or else by its request. */
  reachOf(reply: TapedMessage): number | undefined {
    const request = this.requestOf(reply)?.raft
    return reply.raft?.index ?? (request?.index === undefined ? undefined : request.index + entryCount(request))
  }
}

/** The writes to the files of all nodes, as far as a simulation or `strace` has seen them. */
export function writesOn({ disk = [], traced = [] }: Tape): (TracedWrite | Extract<FileCall, { type: 'write' }>)[] {
  return [...disk, ...traced].filter((step) => step.type === 'write')
}

/** Includes both ends. */
export interface Window {
  readonly from?: Instant | undefined
  readonly to: Instant
}

export function isWithin(instant: Instant | undefined, { from, to }: Window): boolean {
  return instant !== undefined && (from === undefined || compare(from, instant) <= 0) && compare(instant, to) <= 0
}

export function compare(a: Instant, b: Instant): number {
  return a.timeUs - b.timeUs || a.order - b.order
}

/** The instants before and after all others with this time. */
export function before(timeUs: number): Instant {
  return { timeUs, order: -1 }
}

export function after(timeUs: number): Instant {
  return { timeUs, order: Number.MAX_SAFE_INTEGER }
}

export function isReceived(message: TapedMessage): message is Received {
  return message.received !== undefined
}

export function isKind(
  { raft }: TapedMessage,
  ...kinds: readonly NonNullable<TapedMessage['raft']>['kind'][]
): boolean {
  return raft !== undefined && kinds.includes(raft.kind)
}

export function isReply({ raft, requestId, status }: TapedMessage): boolean {
  return raft ? raft.kind.endsWith('-reply') : (requestId ?? status) !== undefined
}

/** An empty response, with which a transport only confirms that a message has arrived. */
export function isReceipt({ json, raft, status }: TapedMessage): boolean {
  return raft?.isYes === undefined && status !== undefined && status < 300 && (json === undefined || json === '""')
}

export function isGrant(message: TapedMessage): boolean {
  return isKind(message, 'vote-reply') && message.raft?.isYes === true
}

/** Messages of one sort have the same link, type and answer. */
export function sortOf({ from, to, type, raft, status }: TapedMessage): string {
  return [from, to, raft?.kind ?? type, raft?.isYes, status].join()
}

/** The term of the entry that an append carries at this index, if it is known. */
export function termAt({ raft }: TapedMessage, index: number): number | undefined {
  if (raft?.index === undefined || index <= raft.index) return undefined
  let last = raft.index
  for (const [term, count] of raft.entries ?? []) {
    last += count
    if (index <= last) return term || undefined
  }
  return undefined
}

/** The last item with each key, in their given order. */
export function lastOfEach<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): Item[] {
  const lasts = new Set(new Map(items.map((item) => [keyOf(item), item])).values())
  return items.filter((item) => lasts.delete(item))
}
