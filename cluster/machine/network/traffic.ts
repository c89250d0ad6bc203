/**
 * Carries the traffic that the proxies see to the controller, in batches.
 *
 * The order of `WireListener` holds because one thread records all links, and the batches travel through one pipe. Bytes
 * are recorded as delivered before they are written, so a reaction to them is read later. Both processes read the
 * machine's monotonic clock.
 */

import type { Link } from '../../interfaces/controls.ts'
import type { NodeId } from '../../interfaces/system.ts'
import type { TappedConnection, Wire } from '../../interfaces/wire.ts'
import { realClock } from '../processes/clock.ts'

export interface TrafficBatch {
  readonly type: 'traffic'
  readonly records: readonly TrafficRecord[]
  /** The bytes of all `sent` records, in Base64. */
  readonly bytes: string
}

/** The port of a node's socket, and that of the proxies at its other end. */
export type SocketPorts = readonly [node: number, proxies: number]

/** The two sockets of a connection through the proxies, by node. */
export type Sockets = Readonly<Record<NodeId, SocketPorts>>

type TrafficRecord =
  | readonly [
      type: 'open',
      timeUs: number,
      connection: number,
      from: NodeId,
      to: NodeId,
      port: number,
      sockets: Sockets,
    ]
  | readonly [type: 'sent' | 'delivered', timeUs: number, connection: number, sender: NodeId, count: number]
  | readonly [type: 'ended', timeUs: number, connection: number, sender: NodeId]
  | readonly [type: 'close', timeUs: number, connection: number]
  | readonly [type: 'gap', timeUs: number, from: NodeId, to: NodeId, detail: string]

/** A `TappedConnection` that reads the clock itself. Calls after `close` are ignored. */
export interface RecordedConnection {
  sent(sender: NodeId, bytes: Buffer): void
  delivered(sender: NodeId, count: number): void
  ended(sender: NodeId): void
  close(): void
}

/** Where batches are written. */
export interface TrafficOutput {
  write(batch: TrafficBatch): void
  /** The bytes that the controller has not read yet. */
  unreadBytes(): number
}

const batchMs = 200
/** Keeps a batch far below the longest line that the controller reads. */
const batchBytes = 256 * 1024
const batchRecords = 10_000
/** Beyond this, connections lose their recording. The proxies must never wait for a busy controller. */
export const maxUnreadBytes = 32 * 1024 * 1024

/** The kernel dates a dropped packet no more exactly than this. */
const tickUs = 10_000

const clock = realClock()

/** The side of the proxies. */
export class TrafficWriter {
  readonly #output: TrafficOutput
  #records: TrafficRecord[] = []
  #chunks: Buffer[] = []
  #bytes = 0
  #connections = 0
  #timer: NodeJS.Timeout | undefined
  readonly #gaps = new Set<string>()

  constructor(output: TrafficOutput) {
    this.#output = output
  }

  open(from: NodeId, to: NodeId, port = 0, sockets: Sockets = {}): RecordedConnection {
    const id = this.#connections++
    let isOpen = this.#hasRoom(from, to)
    if (isOpen) this.#add(['open', clock.monotonicUs(), id, from, to, port, sockets])
    const close = (): void => {
      if (isOpen) this.#add(['close', clock.monotonicUs(), id])
      isOpen = false
    }
    return {
      sent: (sender, bytes) => {
        for (let at = 0; at < bytes.length && isOpen; at += batchBytes) {
          if (!this.#hasRoom(from, to)) return close()
          const chunk = bytes.length <= batchBytes ? bytes : bytes.subarray(at, at + batchBytes)
          this.#chunks.push(chunk)
          this.#bytes += chunk.length
          this.#add(['sent', clock.monotonicUs(), id, sender, chunk.length])
        }
      },
      delivered: (sender, count) => void (isOpen && this.#add(['delivered', clock.monotonicUs(), id, sender, count])),
      ended: (sender) => void (isOpen && this.#add(['ended', clock.monotonicUs(), id, sender])),
      close,
    }
  }

  /** From now on, bytes may pass this link unseen. */
  gap({ from, to }: Link, detail: string): void {
    if (this.#gaps.has(`${from} ${to}`)) return
    this.#gaps.add(`${from} ${to}`)
    this.#add(['gap', clock.monotonicUs(), from, to, detail])
  }

  flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#records.length === 0) return
    const bytes = Buffer.concat(this.#chunks).toString('base64')
    this.#output.write({ type: 'traffic', records: this.#records, bytes })
    this.#records = []
    this.#chunks = []
    this.#bytes = 0
  }

  /** Reports a gap in both directions if it returns false. */
  #hasRoom(from: NodeId, to: NodeId): boolean {
    if (this.#output.unreadBytes() <= maxUnreadBytes) return true
    const detail = 'they came faster than faultline could read them'
    this.gap({ from, to }, detail)
    this.gap({ from: to, to: from }, detail)
    return false
  }

  #add(record: TrafficRecord): void {
    if (this.#records.push(record) >= batchRecords || this.#bytes >= batchBytes) this.flush()
    else this.#timer ??= setTimeout(() => this.flush(), batchMs)
  }
}

interface OpenConnection {
  readonly tapped: TappedConnection
  readonly sockets: Sockets
  /** By sender. */
  readonly delaysUs: Map<NodeId, number>
}

/** The side of the controller. */
export class TrafficReader {
  readonly #wire: Wire
  readonly #connections = new Map<number, OpenConnection>()
  #earliestUs = 0

  constructor(wire: Wire) {
    this.#wire = wire
  }

  /**
   * Must be called right after a start was reported. A new process can connect before that report if the controller is
   * slow, so the records that are read from now on are dated after it.
   */
  nodeStarted(): void {
    this.#earliestUs = clock.monotonicUs() + 1
  }

  /** A cut has dropped the data of this socket since that time, so the proxies see it only after the heal. */
  delayed(sender: NodeId, ports: SocketPorts, sinceUs: number): void {
    for (const { delaysUs, sockets } of this.#connections.values())
      if (String(sockets[sender]) === String(ports)) delaysUs.set(sender, sinceUs)
  }

  read(batch: TrafficBatch): void {
    const bytes = Buffer.from(batch.bytes, 'base64')
    let at = 0
    for (const record of batch.records) {
      const timeUs = Math.max(record[1], this.#earliestUs)
      if (record[0] === 'gap') {
        this.#wire.listener.gap({ from: record[2], to: record[3], timeUs, why: 'not-captured', detail: record[4] })
        continue
      }
      const { tapped: connection, delaysUs } = this.#connections.get(record[2]) ?? {}
      switch (record[0]) {
        case 'open': {
          const tapped = this.#wire.tap.open(record[3], record[4], timeUs, record[5])
          this.#connections.set(record[2], { tapped, sockets: record[6], delaysUs: new Map() })
          break
        }
        case 'sent': {
          // The bytes from before the cut may be read only now.
          const sinceUs = delaysUs?.get(record[3]) ?? Infinity
          if (sinceUs + tickUs < timeUs && delaysUs?.delete(record[3])) connection?.delayed?.(record[3], sinceUs)
          connection?.sent(record[3], bytes.subarray(at, at + record[4]), timeUs)
          at += record[4]
          break
        }
        case 'delivered':
          connection?.delivered(record[3], record[4], timeUs)
          break
        case 'ended':
          connection?.ended?.(record[3], timeUs)
          break
        case 'close':
          connection?.close(timeUs)
          this.#connections.delete(record[2])
          break
        default:
          record satisfies never
      }
    }
  }
}
