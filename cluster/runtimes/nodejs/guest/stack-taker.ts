/**
 * Takes the stacks of the programs at their writes to sockets and files, and at their deaths, and feeds the tape. It only
 * looks, so the run stays the same. Only the repetition of a failed run has it, because each stack takes some 30 µs.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type Net from 'node:net'
import type { Clock } from '../../../base/clock.ts'
import type { Act, Callback, Input, LastWork, Stack, Stacks, StruckCall } from '../../../interfaces/stacks.ts'
import { type Instant, instantAt, type NodeTape } from '../../../interfaces/tape.ts'
import { readable } from '../../../machine/processes/program-output.ts'
import type { Socket } from '../machine/socket.ts'
import { ClientExchanges, type Turn } from './client-exchanges.ts'
import { DiskStacks } from './disk-stacks.ts'
import { DiskTape } from './disk-tape.ts'
import { binding, builtin } from './internals.ts'
import { Process } from './process.ts'
import { UserFrames } from './user-frames.ts'

/** Where and when a program has asked for a write. */
interface Call {
  readonly stack: Stack | undefined
  readonly callback: Callback
}

/** A write to a socket that its receiver has not read completely. */
interface Write extends Call {
  readonly sent: Instant
  /** Present if a client has sent it. */
  readonly turn: Turn | undefined
  unreadBytes: number
  readonly messageIds: number[]
}

/** What a program has read last. */
type Handling = Input & Pick<Process, 'causes'>

/** The handle below a socket of `node:net`, or a socket of a Go program. */
export interface Handle {
  readonly bytesWritten: number
  /** The handler of Go's `net/http` whose response is being written. */
  readonly responder?: Stack | undefined
}

interface Sending {
  readonly handle: Handle
  readonly socket: Socket
  readonly bytes: number
}

export class StackTaker implements Stacks {
  /** Absent in a run that takes no stacks. */
  static active: StackTaker | undefined

  readonly disk: DiskTape
  readonly calls: DiskStacks
  readonly #clock: Clock
  readonly #exchanges = new ClientExchanges()
  readonly #frames = new UserFrames()
  /** By the receiving end. */
  readonly #writes = new WeakMap<Socket, Write[]>()
  #sending: Write | undefined
  /** The calls that began HTTP requests, by the request and by the socket of `undici` that carries it. */
  readonly #requests = new WeakMap<object, Call | undefined>()
  /** By socket: the writes before it was connected, each with the number of bytes before it. */
  readonly #early = new WeakMap<object, (Call & { readonly from: number; readonly to: number })[]>()
  /** By node and time. */
  readonly #responses = new Map<string, Stack | undefined>()
  readonly #deaths = new Map<string, LastWork>()
  readonly #lastInputs = new WeakMap<Process, Handling>()
  readonly #callbacks = new Map<string, Callback>()
  readonly #cleanups: (() => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
    this.calls = new DiskStacks(this.#frames)
    this.disk = new DiskTape(clock, () => this.calls.current ?? this.#frames.current())
    StackTaker.active = this
    // Clients of HTTP write their requests in later callbacks, which have no frame of the program.
    for (const channel of ['http.client.request.created', 'undici:request:create'])
      this.#listen(channel, ({ request }) => this.#requests.set(request, this.#call()))
    this.#listen('undici:client:sendHeaders', ({ request, socket }) =>
      this.#requests.set(socket, this.#requests.get(request)),
    )
    this.#watchEarlyWrites()
  }

  close(): void {
    StackTaker.active = undefined
    this.calls.close()
    for (const cleanup of this.#cleanups.splice(0)) cleanup()
  }

  tape(): NodeTape {
    return { disk: this.disk.steps(), exchangeOf: (operation) => this.#exchanges.of(operation) }
  }

  ofMessage(id: number): ReturnType<Stacks['ofMessage']> {
    this.#sending?.messageIds.push(id)
    return this.#sending && { stack: this.#sending.stack, order: this.#sending.sent.order }
  }

  ofResponse(node: string, timeUs: number): Stack | undefined {
    return this.#responses.get(`${node} ${timeUs}`)
  }

  ofDeath(node: string, timeUs: number): LastWork | undefined {
    return this.#deaths.get(`${node} ${timeUs}`)
  }

  ofHit(hit: Parameters<Stacks['ofHit']>[0]): StruckCall | undefined {
    return this.calls.ofHit(hit)
  }

  callbackOf(act: Act): Callback | undefined {
    return this.#callbacks.get(keyOf(act))
  }

  /** Must be called within the write. Returns `send` in a form that may run later. */
  sending(self: Process, sending: Sending, send: () => void): () => void {
    const { socket, bytes } = sending
    const isClient = self.options.program === undefined
    const own = this.#call()
    const current = { ...own, stack: own.stack ?? sending.handle.responder }
    const call = current.stack || isClient ? current : (this.#earlierCall(sending) ?? current)
    const { order } = instantAt(this.#clock.monotonicUs())
    return () => {
      const timeUs = this.#clock.monotonicUs()
      const turn = isClient ? this.#exchanges.clientSends(socket, timeUs) : undefined
      const write = { ...call, sent: { timeUs, order }, turn, unreadBytes: bytes, messageIds: [] }
      if (!isClient)
        this.#noteCallback({ type: 'message', node: self.machine.id, to: socket.link.to, timeUs }, call.callback)
      this.#writes.getOrInsert(socket.peer, [])
      this.#writes.get(socket.peer)?.push(write)
      this.#sending = write
      send()
      this.#sending = undefined
    }
  }

  reading(self: Process, socket: Socket, bytes: Buffer): void {
    const writes = completedBy(bytes.length, this.#writes.get(socket))
    const timeUs = this.#clock.monotonicUs()
    if (self.options.program) {
      socket.peer.tapped?.read?.(socket.link.to, bytes.length, timeUs)
      for (const { turn } of writes) if (turn) turn.received ??= instantAt(timeUs)
      const request = socket.link.to === 'clients' ? requestLineIn(bytes) : undefined
      const messageIds = writes.flatMap((write) => write.messageIds)
      return void this.#lastInputs.set(self, { messageIds, request, causes: self.causes })
    }
    this.#exchanges.clientReads(socket, timeUs, writes.at(-1))
    for (const { callback } of writes) this.#noteCallback({ type: 'response', node: socket.link.to, timeUs }, callback)
    // Two different responses at one instant cannot be told apart.
    const key = `${socket.link.to} ${this.#clock.monotonicUs()}`
    const stacks = writes.map(({ stack }) => stack)
    if (this.#responses.has(key)) stacks.push(this.#responses.get(key))
    this.#responses.set(key, sameIn(stacks))
  }

  /** Must be called when a fault kills a node at a crash point. */
  dying(node: string): void {
    this.#deaths.getOrInsert(`${node} ${this.#clock.monotonicUs()}`, { call: this.calls.current })
  }

  /** The stack of the code which runs now. */
  stack(): Stack | undefined {
    return this.#frames.current()
  }

  /** Must be called within the callback in which a program exits by itself. */
  exiting(self: Process, error: unknown): void {
    const timeUs = this.#clock.monotonicUs()
    this.#noteCallback({ type: 'crash', node: self.machine.id, timeUs }, { timeUs, number: self.callbacks })
    const last = this.#lastInputs.get(self)
    // Immediates and file operations share the causes of the callback that began them. A timer does not.
    const input = last?.causes === self.causes ? { messageIds: last.messageIds, request: last.request } : undefined
    const crash = error instanceof Error ? this.#frames.of(error) : this.#frames.current()
    const key = `${self.machine.id} ${timeUs}`
    if (!this.#deaths.has(key)) this.#deaths.set(key, { crash, input })
  }

  /** Of equal actions at one instant, the first counts, so that a debugger stops before all of them. */
  #noteCallback(act: Act, callback: Callback): void {
    const key = keyOf(act)
    if (!this.#callbacks.has(key)) this.#callbacks.set(key, callback)
  }

  #call(): Call {
    const callback = { timeUs: this.#clock.monotonicUs(), number: Process.current?.callbacks ?? 0 }
    return { stack: Process.current?.options.program && this.#frames.current(), callback }
  }

  /** The call that asked for a write which Node.js performs later. */
  #earlierCall({ handle, bytes }: Sending): Call | undefined {
    const owner: Net.Socket & { _httpMessage?: object } = Reflect.get(handle, ownerSymbol())
    const early = (this.#early.get(owner) ?? []).filter(
      ({ from, to }) => from < handle.bytesWritten + bytes && to > handle.bytesWritten,
    )
    const request = this.#requests.get(owner?._httpMessage ?? owner)
    const first = request ?? early[0]
    return first && { callback: first.callback, stack: request?.stack ?? sameIn(early.map(({ stack }) => stack)) }
  }

  #listen(channel: string, onMessage: (message: { request: object; socket: object }) => void): void {
    const listener = (message: unknown): void => {
      if (Process.current?.options.program) onMessage(message as Parameters<typeof onMessage>[0])
    }
    subscribe(channel, listener)
    this.#cleanups.push(() => unsubscribe(channel, listener))
  }

  /** A socket keeps what it is given before it is connected. */
  #watchEarlyWrites(): void {
    const { prototype } = builtin<typeof Net>('node:net').Socket
    const { write } = prototype
    const taker = this
    const value = function (this: Net.Socket, ...given: Parameters<typeof write>): boolean {
      if (!this.connecting || !Process.current?.options.program) return write.apply(this, given)
      const from = this.bytesWritten
      const result = write.apply(this, given)
      const own = { from, to: this.bytesWritten, ...taker.#call() }
      taker.#early.set(this, [...(taker.#early.get(this) ?? []), own].slice(0, earlyWritesAtMost))
      return result
    }
    Object.defineProperty(prototype, 'write', { value, writable: true, configurable: true })
    this.#cleanups.push(() => prototype.write === value && Reflect.deleteProperty(prototype, 'write'))
  }
}

const earlyWritesAtMost = 100

function keyOf(act: Act): string {
  return `${act.type} ${act.node} ${act.timeUs} ${act.type === 'message' ? act.to : ''}`
}

function ownerSymbol(): symbol {
  return binding<{ owner_symbol: symbol }>('symbols').owner_symbol
}

/** Removes the writes whose last byte is among the next bytes, and returns them. */
function completedBy(bytes: number, writes: Write[] = []): Write[] {
  const completed: Write[] = []
  for (let left = bytes, [next] = writes; left > 0 && next; [next] = writes) {
    const taken = Math.min(left, next.unreadBytes)
    left -= taken
    next.unreadBytes -= taken
    if (next.unreadBytes === 0) completed.push(...writes.splice(0, 1))
  }
  return completed
}

function sameIn(stacks: readonly (Stack | undefined)[]): Stack | undefined {
  return stacks.every((stack) => stack === stacks[0]) ? stacks[0] : undefined
}

/** The query, the headers and the body may hold secrets. */
function requestLineIn(bytes: Buffer): string | undefined {
  const [, line] = /^([A-Z]+ \/[^\s?]*)\S* HTTP\//.exec(bytes.toString('latin1', 0, 1000)) ?? []
  return line && readable(line, 100)
}
