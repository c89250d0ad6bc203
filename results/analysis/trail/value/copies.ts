/** Fills the table of a value. A cell is `never` only if the tape would have shown the event, and otherwise `unknown`. */
import type { Ends, Instant, TapedMessage } from '../../../../cluster/interfaces/tape.ts'
import { entryCount } from '../../../../cluster/messages/raft/facts.ts'
import type { Cell, Copy, Position } from '../../../store/trail.ts'
import { stepsOf } from '../evidence/files.ts'
import type { Finder } from '../evidence/finder.ts'
import { compare, isKind, isReply, isWithin, lastOfEach, type RunData, termAt } from '../evidence/messages.ts'
import { type OnDisk, onDisk } from './on-disk.ts'
import { tracedCells } from './traced.ts'

export interface Sought {
  readonly finder: Finder
  /** The node that got the value from the client. */
  readonly origin: string
  /** From the call of its write to the wrong response. */
  readonly window: { readonly from: Instant; readonly to: Instant }
}

/** Where the value has been. */
export interface Travel extends Sought {
  /** The requests that had it. */
  readonly carriers: ReadonlySet<TapedMessage>
  /** Its entries, each with the first append that had it. The table is about the first. */
  readonly entries: readonly (Position & { readonly first: TapedMessage })[]
  /** The appends with an entry of another term at the index of that one. */
  readonly rivals: ReadonlySet<TapedMessage>
  /** By node. Empty without a recorded disk. */
  readonly disks: ReadonlyMap<string, OnDisk>
}

export function travelOf(sought: Sought, data: RunData): Travel {
  const { finder, window } = sought
  const { messages, nodes, reigns } = data
  const sent = messages.sent(window)
  const carriers = sent.filter((each) => !isReply(each) && finder.countIn(`${each.path ?? ''} ${each.json}`) > 0)
  // The indexes of several shards cannot be compared.
  const appends = reigns.some(({ shard }) => shard !== undefined) ? [] : carriers
  const found = appends.flatMap((first) =>
    messages.tape.entriesOf(first).flatMap((json, at) => {
      const index = (first.raft?.index ?? 0) + 1 + at
      const term = termAt(first, index)
      return term !== undefined && finder.countIn(json) > 0 ? { index, term, first } : []
    }),
  )
  const entries = lastOfEach(found.reverse(), ({ index, term }) => `${index}/${term}`).reverse()
  const [entry] = entries
  const rivals = sent.filter((each) => entry && (termAt(each, entry.index) ?? entry.term) !== entry.term)
  // A store without files misses no step while its nodes live.
  const needsDisk =
    messages.tape.disk?.some(({ type }) => type === 'write') ||
    data.dead.some(({ timeUs }) => timeUs <= window.to.timeUs)
  const disks = (messages.tape.disk && needsDisk ? nodes : []).map(
    (node) => [node, onDisk(stepsOf(data, node, window.to), window.from, finder)] as const,
  )
  return { ...sought, carriers: new Set(carriers), entries, rivals: new Set(rivals), disks: new Map(disks) }
}

export function copiesOf(travel: Travel, data: RunData): Copy[] {
  const { from, to } = travel.window
  const stored = data.messages.tape.traced
    ? tracedCells(travel, data)
    : new Map(data.nodes.map((node) => [node, diskCells(node, travel, data)]))
  const copies = data.nodes.toSorted().map((node) => {
    const seen = receivedBy(node, travel, data)
    // A node that has stored the value got it somehow, for example in an earlier attempt of the client.
    const received = seen === 'never' && typeof stored.get(node)?.written === 'object' ? 'unknown' : seen
    const sinceUs = received === 'client' ? from.timeUs : typeof received === 'object' ? received.timeUs : Infinity
    const death = data.dead.find((each) => each.node === node && sinceUs <= each.timeUs && each.timeUs <= to.timeUs)
    const copy: Copy = { node, received, ...stored.get(node), ...logCells(node, travel, data) }
    const isAtRisk = death !== undefined && !(typeof copy.synced === 'object' && copy.synced.timeUs <= death.timeUs)
    return { copy, isAtRisk, died: cellOf(death, received !== 'unknown') }
  })
  return copies.map(({ copy, died }) => (copies.some(({ isAtRisk }) => isAtRisk) ? { ...copy, died } : copy))
}

function receivedBy(node: string, travel: Travel, data: RunData): Copy['received'] {
  const { carriers, entries, finder, origin, window } = travel
  const leader = entries[0]?.first.from
  if (node === origin && (leader ?? node) === node) return 'client'
  const inputs = data.messages.inputsOf(node, window)
  const own = inputs.filter((each) => carriers.has(each))
  // A follower may also see the value in a request or a result that it only passes on.
  const first = (node === leader ? undefined : own.find(({ raft }) => raft)) ?? (node === origin ? undefined : own[0])
  const isEarlier = (each: TapedMessage): boolean => each.to === node && each.id < (first?.id ?? 0)
  if ([...carriers].some((each) => isEarlier(each) && data.messages.mayHaveArrived(each))) return 'unknown'
  if (first) return { timeUs: first.received.timeUs, messageId: first.id }
  if (node === origin) return 'client'
  const isReadable = entries.length > 0 || (finder.isDistinct && finder.readsMessages)
  const mayHide = (each: TapedMessage): boolean => {
    if (each.raft) return isKind(each, 'snapshot') || (!isReadable && entryCount(each.raft) > 0)
    return !isReadable || each.json === undefined || finder.countIn(each.json) > 0
  }
  const hasSentIt = [...carriers].some(({ from }) => from === node)
  return cellOf(undefined, isComplete(travel, data, { to: node }) && !inputs.some(mayHide) && !hasSentIt)
}

function diskCells(node: string, { disks, finder, window }: Travel, data: RunData): Partial<Copy> {
  const own = disks.get(node)
  if (own === undefined) return {}
  const {
    writes: [first],
    synced,
    files,
  } = own
  const calls = stepsOf(data, node, window.to).filter(({ at }) => isWithin(at, window))
  const isReadable =
    (finder.isDistinct && finder.readsFiles) || [...disks.values()].some(({ writes }) => writes.length > 0)
  const hasWritten = calls.some(({ type }) => type === 'write')
  const hasSnapshot = data.messages.inputsOf(node, window).some((each) => isKind(each, 'snapshot'))
  const isSure = !hasWritten || (isReadable && (first !== undefined || !hasSnapshot))
  // A snapshot may be compressed, or may put a short value into other surroundings.
  const mayHaveMoved =
    first !== undefined &&
    calls.some(
      (call) => call.type === 'write' && call.path !== first.path && (!finder.isDistinct || isBinary(call.bytes)),
    )
  return {
    written: cellOf(first?.at, isSure),
    synced: cellOf(synced, (isSure && !mayHaveMoved) || !calls.some(({ type }) => type === 'sync')),
    files: files.length > 0 || (isSure && !mayHaveMoved) ? files : 'unknown',
  }
}

function isBinary(bytes: Uint8Array): boolean {
  return bytes.filter((byte) => byte > 127).length > bytes.length / 4
}

function logCells(node: string, travel: Travel, data: RunData): Partial<Copy> {
  const {
    carriers,
    entries: [entry],
    rivals,
    window,
  } = travel
  if (entry === undefined) return {}
  const { messages } = data
  const since = { from: entry.first.sent, to: window.to }
  const [sent, inputs] = [messages.sentBy(node, since), messages.inputsOf(node, since)]
  // An index stands for this entry only in the terms whose leaders are known to have had it. Two logs that share a later
  // entry of the same term share this one, unless that term had two leaders.
  const hadOneLeader = messages.firstsOfLeaders(window.to).filter(({ term }) => term === entry.term).length < 2
  const hasEntry = (each: TapedMessage): boolean =>
    carriers.has(each) || (hadOneLeader && each.raft?.logTerm === entry.term && (each.raft.index ?? 0) >= entry.index)
  const reignOf = (each: TapedMessage): string => `${isReply(each) ? each.to : each.from} ${each.term}`
  const reigns = new Set(
    messages
      .sent(since)
      .filter((each) => isKind(each, 'append') && hasEntry(each))
      .map(reignOf),
  )
  const rivalReigns = new Set([...rivals].map(reignOf))
  const isUnderstood =
    isComplete(travel, data, { from: node }) &&
    isComplete(travel, data, { to: node }) &&
    messages.tape.messages.some((each) => isKind(each, 'append-reply'))
  const cell = (possible: readonly TapedMessage[], isCertain: (each: TapedMessage) => boolean): Cell => {
    const first = possible.find((each) => reigns.has(reignOf(each)) && isCertain(each))
    if (first) return { timeUs: atNode(first).timeUs, messageId: first.id }
    return cellOf(
      undefined,
      isUnderstood && possible.every((each) => rivalReigns.has(reignOf(each)) || (each.term ?? Infinity) < entry.term),
    )
  }
  const atNode = (each: TapedMessage): Instant => (each.from === node ? each.sent : (each.received ?? each.sent))
  const accepting = sent.filter(
    (each) =>
      isKind(each, 'append-reply', 'snapshot-reply') &&
      each.raft?.isYes !== false &&
      (messages.reachOf(each) ?? Infinity) >= entry.index,
  )
  const committing = [...sent, ...inputs]
    .filter((each) => isKind(each, 'append', 'heartbeat') && (each.raft?.commit ?? -1) >= entry.index)
    .sort((a, b) => compare(atNode(a), atNode(b)))
  // A snapshot has only committed entries, and a later leader may have committed without a message yet.
  const unannounced = [
    ...inputs.filter((each) => isKind(each, 'snapshot') && (each.raft?.index ?? Infinity) >= entry.index),
    ...sent.filter((each) => node !== entry.first.from && isKind(each, 'append') && reigns.has(reignOf(each))),
  ]
  const announced = new Set(committing)
  return {
    confirmed: cell(
      accepting,
      (each) => isKind(each, 'append-reply') && each.raft?.isYes === true && messages.reachOf(each) !== undefined,
    ),
    ...(entry.first.raft?.commit !== undefined && {
      sawCommit: cell([...committing, ...unannounced], (each) => announced.has(each)),
    }),
  }
}

function isComplete({ window }: Travel, { messages }: RunData, only: Ends): boolean {
  return messages.tape.messages.length > 0 && messages.tape.isComplete(window.from.timeUs, window.to.timeUs, only)
}

function cellOf(event: { readonly timeUs: number } | undefined, isSure: boolean): Cell {
  return event ? { timeUs: event.timeUs } : isSure ? 'never' : 'unknown'
}
