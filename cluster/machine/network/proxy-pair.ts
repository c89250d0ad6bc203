/** One connection through the proxies: the socket of its opener, and that to the node. */

import { connect, type Socket, type TcpNetConnectOpts } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeId } from '../../interfaces/system.ts'
import type { Tap, TappedConnection } from '../../interfaces/wire.ts'
import { Framing } from '../../messages/decode/framing.ts'
import type { DecoderMemory } from '../../messages/decode/reading/memory.ts'
import type { Held, MessageHolds } from '../../messages/delivery/message-holds.ts'
import { copyTimeoutMs, RequestWeather } from '../../messages/delivery/request-weather.ts'
import type { RaftReader } from '../../messages/raft/reader.ts'
import { type Carried, carry, type ProxyLink, random } from './proxy-link.ts'
import type { RecordedConnection, SocketPorts, Sockets, TrafficWriter } from './traffic.ts'

export interface PairOptions {
  /** The socket is paused. */
  readonly downstream: Socket
  readonly forward: ProxyLink
  readonly backward: ProxyLink
  /** The addresses of the node, which are tried in order. */
  readonly targets: readonly TcpNetConnectOpts[]
  /** Exists if the connection is recorded. */
  readonly traffic?: TrafficWriter | undefined
  /** Exists if the weather acts on its requests. */
  readonly reader?: RaftReader | undefined
  /** Limits what the weather keeps of the requests of all connections. */
  readonly memory: DecoderMemory
  /** Exists if its messages may be held. The holds listen to the tap. */
  readonly holding?: { readonly holds: MessageHolds; readonly tap: Tap } | undefined
  /** Whether the recording ends if the first bytes have no known format. */
  readonly skipsUnknownFormats: boolean
  /** Called when the connection and the copies of its requests are closed. */
  onClose(): void
}

export class Pair implements Carried {
  /** The links that were cut when the connection was made. */
  readonly cutAtStart: readonly ProxyLink[]
  recorded: RecordedConnection | undefined
  isStale = false
  readonly #options: PairOptions
  readonly #requests: RequestWeather | undefined
  readonly #tapped: TappedConnection | undefined
  #upstream: Socket | undefined
  /** The address at which the node has accepted the connection. */
  #target: TcpNetConnectOpts | undefined
  #checksFormat: boolean
  /** The connection itself and the copies of its requests, as far as they are open or waiting. */
  #users = 1
  #isClosed = false

  constructor(options: PairOptions) {
    const { forward, backward, reader, targets } = options
    this.#checksFormat = options.skipsUnknownFormats
    this.#requests = reader && new RequestWeather(forward, reader, random, options.memory)
    this.#options = options
    this.#tapped = options.holding?.tap.open(forward.link.from, forward.link.to, 0)
    this.cutAtStart = [forward, backward].filter((link) => link.isCut)
    // A connection made during the cut is kept until the heal counts it, even if the client has closed it.
    if (forward.isCut) this.#begin(undefined)
    else this.#connect(targets)
  }

  uses(link: ProxyLink): boolean {
    return link === this.#options.forward || link === this.#options.backward
  }

  /** A connection that is not recorded yet is reset, because it would seem to belong to the node's next process. */
  nodeStarts(node: NodeId): void {
    const { from, to } = this.#options.forward.link
    if (node !== from && node !== to) return
    this.isStale = true
    if (this.#upstream?.connecting) this.destroy()
  }

  recordAside(sockets?: Sockets): RecordedConnection | undefined {
    const { forward, targets, traffic } = this.#options
    return traffic?.open(forward.link.from, forward.link.to, targets[0]?.port, sockets)
  }

  take(link: ProxyLink, chunk: Buffer): number {
    const isFromOpener = link === this.#options.forward
    if (this.#checksFormat) new Framing({ isFromOpener, onFailure: () => this.recorded?.close() }).push(chunk)
    this.#checksFormat = false
    this.recorded?.sent(link.link.from, chunk)
    if (!isFromOpener || this.#requests === undefined) return 0
    const { copies, holdMs } = this.#requests.take(chunk)
    for (const { bytes, afterMs } of copies) void this.#sendCopy(bytes, afterMs)
    return holdMs
  }

  hold(link: ProxyLink, chunk: Buffer): Held | undefined {
    const { forward, holding } = this.#options
    if (this.#upstream === undefined) return undefined
    this.#tapped?.sent(link.link.from, chunk, 0)
    this.#tapped?.delivered(link.link.from, chunk.length, 0)
    const held = holding?.holds.take(link.link)
    return held && { resets: held.resets && link === forward, onRelease: (run) => held.onRelease(run) }
  }

  destroy(): void {
    this.#options.downstream.resetAndDestroy()
    if (this.#upstream?.connecting) this.#upstream.destroy()
    else this.#upstream?.resetAndDestroy()
    this.#close()
  }

  #connect([target, ...others]: readonly TcpNetConnectOpts[]): void {
    if (target === undefined) return void this.#options.backward.healed.then(() => this.destroy())
    const onRefusal = (): void => this.#connect(others)
    const upstream = connect({ ...target, allowHalfOpen: true, noDelay: true }, () => {
      this.#target = target
      this.#begin(upstream.off('error', onRefusal).on('error', ignore))
    })
    this.#upstream = upstream.once('error', onRefusal)
  }

  /** The recording begins only now, when it is clear which process of the node has the connection. */
  #begin(upstream: Socket | undefined): void {
    const { downstream, forward, backward } = this.#options
    if (downstream.destroyed) return this.destroy()
    const portsOf = (socket?: Socket): SocketPorts => [socket?.remotePort ?? 0, socket?.localPort ?? 0]
    this.recorded = this.recordAside({ [forward.link.from]: portsOf(downstream), [forward.link.to]: portsOf(upstream) })
    carry(forward, downstream, upstream, this)
    downstream.resume()
    if (upstream === undefined) return
    carry(backward, upstream, downstream, this)
    for (const socket of [downstream, upstream])
      socket.on('close', () => downstream.destroyed && upstream.destroyed && this.#close())
  }

  /** A copy is lost if its link is cut, or if one of its nodes was started again. */
  async #sendCopy(bytes: Buffer, afterMs: number): Promise<void> {
    const { forward } = this.#options
    const { from, to } = forward.link
    this.#users++
    await sleep(afterMs)
    if (this.#target === undefined || this.isStale || forward.isCut) return this.#release()
    const socket = connect({ ...this.#target, noDelay: true }, () => {
      if (this.isStale) return void socket.destroy()
      const recorded = this.recordAside()
      recorded?.sent(from, bytes)
      recorded?.delivered(from, bytes.length)
      socket.write(bytes)
      socket.on('data', (response: Buffer) => {
        recorded?.sent(to, response)
        socket.end()
      })
      socket.on('close', () => recorded?.close())
    })
    socket.setTimeout(copyTimeoutMs, () => socket.destroy())
    socket.on('error', ignore).on('close', () => this.#release())
  }

  #close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.recorded?.close()
    this.#tapped?.close(0)
    this.#requests?.close()
    this.#release()
  }

  #release(): void {
    if (--this.#users === 0) this.#options.onClose()
  }
}

/** The 'close' event that follows the error is handled instead. */
function ignore(): void {}
