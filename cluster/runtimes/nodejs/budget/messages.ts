/**
 * Finds storms of messages by counting writes to sockets, so the result is the same on each machine. The number alone says
 * little, as a busy store sends more than a loop does. A message is therefore charged only in two cases:
 *
 * 1. Its origin has led to many messages already. No timer and no client has asked for it.
 * 2. Its link has carried more in this period than heartbeats every millisecond would. The backlog of a fault does not count.
 *
 * Correct stores do both for a while, for example when a follower catches up one entry at a time. The credit for charged
 * messages therefore grows with the clients' writes, and refills with time and with their operations.
 */
import type { Clock } from '../../../base/clock.ts'
import { readable } from '../../../processes/program-output.ts'
import type { Cause } from '../guest/meter.ts'
import { callerText } from '../guest/own-code.ts'
import type { Process } from '../guest/process.ts'
import type { Socket } from '../machine/network.ts'
import { figure } from './figure.ts'

const freePerOrigin = 100
const periodUs = 100_000
const freePerPeriod = 300
const freePerOperation = 8
const baseCredit = 4000
const creditPerWrite = 16
const refillPerSecond = 300
const refillPerOperationAndPeer = 4
/** In simple stores, each heartbeat of a backlog repeats the same catch-up. */
const backlogCharge = 1 / 8
/** A request that was passed on this often travels in a circle. */
const forwardsOfLoop = 20
/** A storm of messages that all differ must not fill the memory with their descriptions. */
const maxKinds = 200

/** The clients' operations and the messages on each link, within one period. */
interface Period {
  operations: number
  readonly messagesByLink: Map<string, number>
}

/** The charged messages with one description on one link. */
interface Kind {
  readonly sender: Process
  readonly to: string
  readonly text: string
  /** A request of HTTP says more than its body or its response, and a request says more than any response. */
  readonly rank: number
  readonly caller: string
  count: number
}

/** The charged messages since the credit was last full. */
interface Storm {
  readonly sinceUs: number
  readonly kinds: Map<string, Kind>
  all: number
  forwarded: number
}

export class MessageBudget {
  readonly #clock: Clock
  readonly #peers: number
  readonly #scale: number
  /** For each socket, the writes of its peer that it has not read completely. */
  readonly #unread = new WeakMap<Socket, { readonly cause: Cause; bytes: number }[]>()
  /** The bytes of HTTP/2 do not show it. */
  readonly #lastPath = new WeakMap<Process, string>()
  #period: Period = { operations: 0, messagesByLink: new Map() }
  #periodEndUs = 0
  #credit: number
  #spent = 0
  #refilledUs = 0
  #storm: Storm | undefined

  constructor(clock: Clock, { nodes, scale }: { readonly nodes: number; readonly scale: number }) {
    this.#clock = clock
    this.#peers = Math.max(1, nodes - 1)
    this.#scale = scale
    this.#credit = baseCredit * scale
  }

  onOperation(isWrite: boolean): void {
    this.#currentPeriod().operations++
    if (isWrite) this.#credit += creditPerWrite * this.#scale
    this.#refill(refillPerOperationAndPeer * this.#peers)
  }

  onHttp2Request(self: Process, path: string): void {
    this.#lastPath.set(self, path)
  }

  /** The cause of what this process does next. If its callback has read several messages, they take turns. */
  causeOf({ causes }: Process): Cause {
    const cause = causes.shift() ?? {
      origin: { messages: 0, failures: 0, lastUs: this.#clock.monotonicUs(), isBacklog: false },
      forwards: 0,
      isRequest: false,
    }
    causes.push(cause)
    return cause
  }

  onRead(self: Process, socket: Socket, bytes: number): void {
    const unread = this.#unread.get(socket) ?? []
    for (let left = bytes, [next] = unread; next !== undefined && left > 0; [next] = unread) {
      self.causes.push(next.cause)
      const taken = Math.min(left, next.bytes)
      left -= taken
      next.bytes -= taken
      if (next.bytes === 0) unread.shift()
    }
  }

  onWrite(self: Process, socket: Socket, bytes: Buffer): void {
    const { from, to } = socket.link
    if (to === 'clients' || bytes.length === 0) return
    const { origin, forwards, isRequest } = this.causeOf(self)
    const cause = { origin, forwards: forwards + Number(isRequest && socket.isOpener), isRequest: socket.isOpener }
    const unread = this.#unread.get(socket.peer) ?? []
    this.#unread.set(socket.peer, unread)
    unread.push({ cause, bytes: bytes.length })
    const nowUs = this.#clock.monotonicUs()
    origin.isBacklog ||= nowUs - origin.lastUs >= periodUs
    origin.lastUs = nowUs
    const { messagesByLink, operations } = this.#currentPeriod()
    const link = `${from} ${to}`
    // An origin that meets failures waits for the end of a fault, and `retries.ts` slows it down.
    const isOnTime = origin.failures === 0 && !origin.isBacklog
    const onLink = isOnTime ? (messagesByLink.get(link) ?? 0) + 1 : 0
    if (isOnTime) messagesByLink.set(link, onLink)
    const isFree =
      ++origin.messages <= freePerOrigin * this.#scale &&
      onLink <= (freePerPeriod + freePerOperation * operations) * this.#scale
    if (!isFree) this.#charge(self, { socket, bytes, cause })
  }

  #charge(self: Process, { socket, bytes, cause }: { socket: Socket; bytes: Buffer; cause: Cause }): void {
    const nowUs = this.#clock.monotonicUs()
    this.#refill(((nowUs - this.#refilledUs) / 1e6) * refillPerSecond)
    this.#refilledUs = nowUs
    this.#storm ??= { sinceUs: nowUs, kinds: new Map(), all: 0, forwarded: 0 }
    const storm = this.#storm
    storm.all++
    if (cause.forwards >= forwardsOfLoop) storm.forwarded++
    this.#count(storm, self, socket, bytes)
    this.#spent += cause.origin.isBacklog ? backlogCharge : 1
    if (this.#spent <= this.#credit) return
    this.#refill(Number.POSITIVE_INFINITY)
    report(storm, self, nowUs)
  }

  #count({ kinds }: Storm, sender: Process, socket: Socket, bytes: Buffer): void {
    const { from, to } = socket.link
    const start = bytes.toString('latin1', 0, 100)
    const isBinary = start.startsWith('\0') || start.startsWith('PRI * HTTP/2')
    const request = socket.isOpener
      ? (/^[A-Z]+ \/[^\s?]*/.exec(start)?.[0] ?? (isBinary ? this.#lastPath.get(sender) : undefined))
      : undefined
    const text = request ?? start.replace(/[^ -~]+/g, ' ').trim()
    const key = `${from} ${to} ${text.replace(/\d+/g, '').slice(0, 40)}`
    const rank = Number(socket.isOpener) + Number(request !== undefined)
    const kind = kinds.get(key)
    if (kind) kind.count++
    else if (kinds.size < maxKinds) kinds.set(key, { sender, to, text, rank, caller: callerText('from'), count: 1 })
  }

  #refill(messages: number): void {
    this.#spent = Math.max(0, this.#spent - messages * this.#scale)
    // A slow storm empties this account between two of its messages. It costs no more than heartbeats.
    if (this.#spent === 0) this.#storm = undefined
  }

  #currentPeriod(): Period {
    const nowUs = this.#clock.monotonicUs()
    if (nowUs >= this.#periodEndUs) {
      this.#period = { operations: 0, messagesByLink: new Map() }
      this.#periodEndUs = nowUs + periodUs
    }
    return this.#period
  }
}

/** Blames the sender of the most frequent request. */
function report({ all, forwarded, kinds, sinceUs }: Storm, last: Process, nowUs: number): void {
  const frequent = [...kinds.values()].sort((a, b) => b.count - a.count)
  const most = frequent[0]?.count ?? 0
  const [top, ...others] = frequent.filter(({ count }) => count * 10 >= most).sort((a, b) => b.rank - a.rank)
  if (top === undefined) return
  const sender = top.sender.isDead ? last : top.sender
  const { id } = top.sender.machine
  const isLoop = forwarded * 2 > all
  const receiver = top.to === id ? 'itself' : top.to
  const next = others.find((kind) => kind.rank === top.rank && kind.sender.machine.id === top.to && top.to !== id)
  const message = top.text === '' ? 'a binary message' : `\`${readable(top.text, 100)}\``
  const sentences = [
    `kept sending ${message} to ${receiver}${top.caller}.`,
    isLoop && next ? `${top.to} sent \`${readable(next.text, 100)}\` on to ${next.to}.` : [],
    `The nodes wrote ${figure(all)} messages beyond their usual traffic within ${((nowUs - sinceUs) / 1e6).toFixed(3)} s.`,
    isLoop ? 'Each one triggered the next, without a timer or a client in between.' : [],
  ]
  sender.options.onRunaway?.({ kind: isLoop ? 'message loop' : 'message flood', what: sentences.flat().join(' ') })
}
