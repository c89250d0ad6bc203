/**
 * Messages between nodes over TCP, as one JSON value per line. Each directed link has a connection, which the sender
 * opens. The receiver sends nothing back; the sender only notices when the connection ends.
 */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import type { Network, NetworkListener, PeerMessage } from '../../interfaces/program/env.ts'
import type { NodeId, Unreachable } from '../../interfaces/system.ts'
import { lineSplitter } from '../processes/program-output.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

export interface NetworkOptions {
  readonly id: NodeId
  /** The address at which this node listens; port 0 lets the system choose. */
  readonly listen: Address
  readonly peers: Readonly<Record<NodeId, Address>>
  log(line: string): void
}

/** Reads `HOST:PORT`. */
export function parseAddress(text: string): Address | undefined {
  const [, host, port] = /^([^:@/\s]+):(\d{1,5})$/.exec(text) ?? []
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) }
}

/** A network that can be opened and closed. */
export interface RealNetwork extends Network {
  /** Binds the port and passes it to `done`. Messages that arrive before `listen` is called are not lost. */
  open(done: (error: Error | undefined, port: number) => void): void
  close(): void
}

/** Longer messages are never delivered. A chunk of a snapshot must fit, which contains at least one whole value. */
export const maxMessageLength = 64 * 1024 * 1024

/** A peer that does not read loses its connection when this many bytes wait for it. */
const maxUnsentBytes = 8 * 1024 * 1024

export function realNetwork({ id, listen, log, peers }: NetworkOptions): RealNetwork {
  const incoming = new Set<Socket>()
  const outgoing = new Map<NodeId, Socket>()
  /** The addresses that were given to `send`. They take precedence over `peers`. */
  const learned = new Map<NodeId, string>()
  let listener: NetworkListener | undefined

  // Messages wait in the kernel until the node calls `listen`.
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    incoming.add(socket)
    socket.on('error', () => socket.destroy()) // The sender notices it and connects again.
    socket.on('close', () => incoming.delete(socket))
    if (listener) receive(socket, listener)
  })

  function receive(socket: Socket, target: NetworkListener): void {
    const onLine = (line: string): void => {
      if (socket.destroyed) return
      const message = parse(line)
      if (message?.to === id && isFromPeer(message)) return target.message(message.from, message)
      log(`a connection was closed, because it carried data that is not a peer message: ${line.slice(0, 200)}`)
      socket.resetAndDestroy()
    }
    socket.on('data', lineSplitter(onLine, maxMessageLength))
    socket.on('end', () => socket.destroy())
    socket.resume()
  }

  function isFromPeer({ from, replyTo }: PeerMessage): boolean {
    if (replyTo !== undefined) return typeof replyTo === 'string' && parseAddress(replyTo) !== undefined
    return Object.hasOwn(peers, from) || learned.has(from)
  }

  /** Does not repeat messages that a broken connection has lost. Raft sends entries and votes again if necessary. */
  function dial(to: NodeId): Socket {
    const socket = connect({ ...(parseAddress(learned.get(to) ?? '') ?? peers[to] ?? { port: 0 }), noDelay: true })
    let cause: Unreachable = 'reset'
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') cause = 'refused'
    })
    // The peer never sends data. The socket is read only to notice the end of the connection.
    socket.on('end', () => socket.destroy())
    socket.resume()
    socket.on('close', () => {
      outgoing.delete(to)
      listener?.unreachable(to, cause)
    })
    outgoing.set(to, socket)
    return socket
  }

  return {
    send(to, message, address) {
      if (address !== undefined && address !== learned.get(to)) {
        learned.set(to, address)
        outgoing.get(to)?.destroy() // The connection leads to the node's former address.
      }
      const socket = outgoing.get(to) ?? dial(to)
      if (socket.writableLength > maxUnsentBytes) socket.destroy()
      else socket.write(`${JSON.stringify(message)}\n`)
    },

    listen(newListener) {
      listener = newListener
      for (const socket of incoming) receive(socket, newListener)
    },

    open: (done) => listenOn(server, listen, done),

    close() {
      listener = undefined
      server.close()
      for (const socket of [...incoming, ...outgoing.values()]) socket.destroy()
    },
  }
}

/** Returns `undefined` for anything but a message. */
function parse(line: string): PeerMessage | undefined {
  try {
    const message: PeerMessage = JSON.parse(line)
    const names = [message.from, message.to, message.type]
    return names.every((name) => typeof name === 'string') && Number.isSafeInteger(message.term) ? message : undefined
  } catch {
    return undefined
  }
}

/** Starts a server and passes the bound port to `done`. */
export function listenOn(
  server: Server,
  address: Partial<Address>,
  done: (error: Error | undefined, port: number) => void,
): void {
  const onError = (error: Error) => done(error, 0)
  server.once('error', onError)
  server.listen(address.port, address.host, () => {
    server.off('error', onError)
    done(undefined, (server.address() as AddressInfo).port) // True for every server that listens on TCP.
  })
}
