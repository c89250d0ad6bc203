/**
 * Counts the requests between the nodes and their answers, for each link, kind of request and second. The recorder drops
 * messages, so only these counts can show what the nodes repeated during a stall, and what they never sent.
 */
import { isObject } from '../../base/schema.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { MessageMap } from '../message-map.ts'
import { entryCount } from '../raft/facts.ts'
import type { Summary } from './summaries.ts'

/** `other`: a reply that says neither yes nor no. */
export type Answer = 'yes' | 'no' | 'error' | 'other'

export interface Flow<Message> {
  readonly from: string
  readonly to: string
  /** The kind of a request of Raft, or else the type of the message. An append without entries is a `heartbeat`. */
  readonly name: string
  readonly isRaft: boolean
  /** Its first and latest seconds that had a request, in order. */
  readonly seconds: Second<Message>[]
}

/** The requests of one flow in one second. */
export interface Second<Message> {
  readonly firstUs: number
  lastUs: number
  requests: number
  arrived: number
  readonly answers: Record<Answer, number>
  /** Of the requests. `index` is the one of `RaftFacts`, and `end` that of the last entry of an append. */
  readonly ranges: Partial<Record<'index' | 'end' | 'commit' | 'term' | 'accepted', Range>>
  /** The last request that was refused, or else the last that got a reply, or else the first. */
  example: Exchange<Message>
  last: Exchange<Message>
}

export interface Exchange<Message> {
  readonly request: Message
  reply?: Message
  answer?: Answer | undefined
}

export type Range = readonly [least: number, most: number]

interface Sent<Message> {
  readonly exchange: Exchange<Message>
  readonly second: Second<Message>
  readonly summary: Summary
}

const flowsAtMost = 2000
/** A stall that fails a run is near its end, and the first seconds show the healthy traffic. */
const secondsKept = { first: 40, all: 400 }

export class Flows<Message> {
  readonly #flows = new Map<string, Flow<Message>>()
  readonly #sent = new MessageMap<Sent<Message>>()
  /** By link and the kind of the expected reply: the last request that arrived. */
  readonly #awaiting = new Map<string, Sent<Message>>()

  get all(): readonly Flow<Message>[] {
    return [...this.#flows.values()]
  }

  /** `kept` stands for the message in the examples. */
  sent(message: WireMessage, summary: Summary, kept: Message): void {
    const { from, to, request } = message
    const kind = summary.raft?.kind
    if (request === undefined && !kind?.endsWith('-reply')) return this.#requested(message, summary, kept)
    // A reply that the transport does not pair is counted for the last request that it may answer.
    const asked = request ? this.#sent.get(request) : this.#awaiting.get(`${to} ${from} ${kind}`)
    if (asked === undefined) return
    const { second } = asked
    const answer = answerOf(message, summary)
    second.answers[answer]++
    if (answer === 'yes') widen(second, 'accepted', (request ? undefined : summary.raft?.index) ?? endOf(asked.summary))
    const isRefused = ({ answer }: Exchange<Message>): boolean => answer === 'no' || answer === 'error'
    Object.assign(asked.exchange, { reply: kept, answer })
    if (isRefused(asked.exchange) || !isRefused(second.example)) second.example = asked.exchange
  }

  delivered(message: WireMessage): void {
    const sent = this.#sent.get(message)
    if (sent === undefined) return
    sent.second.arrived++
    const kind = sent.summary.raft?.kind
    if (kind === undefined) return
    const link = `${message.from} ${message.to}`
    this.#awaiting.set(`${link} ${kind}-reply`, sent)
    // Some stores reply to a snapshot as to an append.
    if (kind === 'snapshot') this.#awaiting.set(`${link} append-reply`, sent)
  }

  #requested(message: WireMessage, summary: Summary, kept: Message): void {
    const flow = this.#flowOf(message, summary)
    if (flow === undefined) return
    const { sentUs } = message
    const exchange = { request: kept }
    let second = flow.seconds.at(-1)
    if (second === undefined || Math.floor(second.firstUs / 1e6) !== Math.floor(sentUs / 1e6)) {
      const answers = { yes: 0, no: 0, error: 0, other: 0 }
      second = {
        firstUs: sentUs,
        lastUs: sentUs,
        requests: 0,
        arrived: 0,
        answers,
        ranges: {},
        example: exchange,
        last: exchange,
      }
      if (flow.seconds.push(second) > secondsKept.all) flow.seconds.splice(secondsKept.first, 1)
    }
    second.requests++
    second.lastUs = sentUs
    second.last = exchange
    widen(second, 'index', summary.raft?.index)
    widen(second, 'end', endOf(summary))
    widen(second, 'commit', summary.raft?.commit)
    widen(second, 'term', summary.term)
    this.#sent.set(message, { exchange, second, summary })
  }

  #flowOf({ from, to }: WireMessage, { raft, type }: Summary): Flow<Message> | undefined {
    const isEmpty = raft?.kind === 'append' && entryCount(raft) === 0
    // A path may contain a key or the id of a request.
    const name = isEmpty ? 'heartbeat' : (raft?.kind ?? type.replace(/\/[^/]*\d[^/]*/g, '/…'))
    const key = `${from} ${to} ${name} ${raft === undefined}`
    if (!this.#flows.has(key) && this.#flows.size < flowsAtMost)
      this.#flows.set(key, { from, to, name, isRaft: raft !== undefined, seconds: [] })
    return this.#flows.get(key)
  }
}

function answerOf({ body, status = 200 }: WireMessage, { raft }: Summary): Answer {
  if (status >= 500) return 'error'
  const flag = raft?.isYes ?? (isObject(body) ? (body.success ?? body.ok ?? body.accepted) : undefined)
  if (typeof flag === 'boolean') return flag ? 'yes' : 'no'
  return status >= 400 || (isObject(body) && body.error) ? 'error' : 'other'
}

/** A separate heartbeat has no position. */
function endOf({ raft }: Summary): number | undefined {
  const isOfLog = raft?.kind === 'append' || raft?.kind === 'snapshot'
  return isOfLog && raft.index !== undefined ? raft.index + entryCount(raft) : undefined
}

function widen({ ranges }: Second<unknown>, name: keyof typeof ranges, value: number | undefined): void {
  if (value === undefined) return
  const [least, most] = ranges[name] ?? [Infinity, -Infinity]
  if (value < least || value > most) ranges[name] = [Math.min(least, value), Math.max(most, value)]
}
