/** Records the history of a run. Gives each event its time and process number, and passes it on at once. */
import assert from 'node:assert/strict'
import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import type { Clock } from '../../cluster/base/clock.ts'
import type { Reply, Response } from '../../cluster/interfaces/operation.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import { Responses } from './responses.ts'

export interface HistoryOptions {
  readonly clock: Clock
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly clients: number
  /** Simulated nodes reply with fresh JSON data, and their runs are short. So events are kept without being copied. */
  readonly isSimulated?: boolean | undefined
  /** Receives each event before the next one happens, for example to write it to disk. */
  readonly sink?: (event: HistoryEvent) => void
}

/** An op as it is sent to a node. */
export interface Invocation {
  readonly f: string
  readonly key: string
  readonly value?: Json
  readonly node: NodeId
}

type Completion = (reply: Reply, response?: Response) => HistoryEvent
type Caller = Readonly<Record<'client' | 'process', number>>

export interface Counts {
  readonly invoke: number
  readonly ok: number
  readonly fail: number
  readonly info: number
}

/**
 * One history covers all phases of a run, so that process numbers stay unique. An op that ended as `info` may still
 * take effect at any later time, so its process is never used again: the client continues as `process + clients`.
 */
export class History {
  readonly responses = new Responses()
  readonly #options: HistoryOptions
  readonly #events: HistoryEvent[] = []
  readonly #processes: number[]
  readonly #open: (Invocation | undefined)[]
  /** The event of each client's last invocation. */
  readonly #invoked: HistoryEvent[] = []
  readonly #counts = { invoke: 0, ok: 0, fail: 0, info: 0 }
  readonly #opsByKey = new Map<string, number>()
  #lastUs = 0
  /** The highest process number so far. */
  #lastProcess: number

  constructor(options: HistoryOptions) {
    this.#options = options
    this.#processes = Array.from({ length: options.clients }, (_, client) => client)
    this.#open = this.#processes.map(() => undefined)
    this.#lastProcess = options.clients - 1
  }

  /** All events so far. Later events are added to the same list. */
  get events(): readonly HistoryEvent[] {
    return this.#events
  }

  /** The number of ops on each key, in the order of their first ops. Later keys are added to the same map. */
  get opsByKey(): ReadonlyMap<string, number> {
    return this.#opsByKey
  }

  /** Frees the memory of the events. The list in `events` is empty afterwards. */
  clear(): void {
    this.#events.length = 0
    this.responses.contacts.clear()
  }

  counts(): Counts {
    return { ...this.#counts }
  }

  /** Returns the number of a further client. From now on, each new process gets the next unused number. */
  addClient(): number {
    return this.#processes.push(++this.#lastProcess) - 1
  }

  /** The current process number of a client. */
  process(client: number): number {
    const process = this.#processes[client]
    assert(process !== undefined, `there is no client ${client}`)
    return process
  }

  /** Must be called before the request is sent: a later time would make the op look shorter than it was. */
  invoke(client: number, invocation: Invocation): HistoryEvent {
    assert(this.#open[client] === undefined, `client ${client} has an op open`)
    const { f, key, value, node } = invocation
    // The value belongs to the workload, which may change it later.
    const open =
      this.#options.isSimulated && value !== undefined ? { f, key, value: compacted(value), node } : invocation
    this.#open[client] = open
    this.#opsByKey.set(key, (this.#opsByKey.get(key) ?? 0) + 1)
    const event = this.#record({ client, process: this.process(client) }, open)
    this.#invoked[client] = event
    return event
  }

  /** Ends the client's open op. Must be called after the reply was read. */
  complete(client: number, reply: Reply, response?: Response): HistoryEvent {
    const event = this.#release(client)(reply, response)
    if (reply.type === 'info') this.#replaceProcess(client)
    return event
  }

  /** Lets the client go on as a new process. Its op stays open in the old one, until the returned function ends it. */
  leaveOpen(client: number): Completion {
    const complete = this.#release(client)
    this.#replaceProcess(client)
    return complete
  }

  #release(client: number): Completion {
    const [invocation, invoked, process] = [this.#open[client], this.#invoked[client], this.process(client)]
    assert(invocation !== undefined, `client ${client} has no op open`)
    this.#open[client] = undefined
    let isOpen = true
    return (reply, response) => {
      assert(isOpen, 'an op was completed twice')
      isOpen = false
      const node = reply.type === 'ok' ? reply.node : undefined
      const event = this.#record({ client, process }, node === undefined ? invocation : { ...invocation, node }, reply)
      if (reply.type !== 'ok') this.responses.contacts.set(event.index, reply.contact)
      if (response && invoked) this.responses.add(invoked, event, response)
      return event
    }
  }

  #replaceProcess(client: number): void {
    const { clients } = this.#options
    const process = this.#processes.length > clients ? this.#lastProcess + 1 : this.process(client) + clients
    this.#processes[client] = process
    this.#lastProcess = Math.max(this.#lastProcess, process)
  }

  #record({ client, process }: Caller, { f, key, value, node }: Invocation, reply?: Reply): HistoryEvent {
    const { clock, startUs, sink, isSimulated } = this.#options
    this.#lastUs = Math.max(this.#lastUs, clock.monotonicUs() - startUs)
    const type = reply?.type ?? 'invoke'
    const built: { -readonly [Field in keyof HistoryEvent]: HistoryEvent[Field] } = {
      index: this.#events.length,
      timeUs: this.#lastUs,
      process,
      type,
      f,
      key,
    }
    // Assignments are several times faster than spreads.
    if (value !== undefined) built.value = value
    if (reply?.type === 'ok') built.output = reply.output
    else if (reply) built.error = reply.error
    built.client = client
    built.node = node
    const event = isSimulated ? built : compacted(built)
    this.#events.push(event)
    this.#counts[type]++
    sink?.(event)
    return event
  }
}

/**
 * Returns an equal copy that needs less memory, as a run keeps millions of events. Parsed objects have no spare room,
 * share their short strings, and keep no part of a client's buffers alive.
 */
function compacted<Data extends HistoryEvent | Json>(data: Data): Data {
  return JSON.parse(JSON.stringify(data) ?? 'null')
}
