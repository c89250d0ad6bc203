/**
 * RPCs over persistent TCP connections. A frame is JSON after its length in four bytes. Responses return in the order
 * of their requests, so the `id` of a frame only serves tools that read the traffic.
 */
import assert from 'node:assert'
import { connect, createServer, type Socket } from 'node:net'
import type { Method, RequestOf, ResponseOf } from './messages.ts'
import { hasBug, peers, raftAddress, rpcTimeoutMs } from './settings.ts'

export type Handlers = { readonly [M in Method]: (request: RequestOf<M>) => ResponseOf<M> | Promise<ResponseOf<M>> }

const maxIdleConnections = 3
const pools = new Map<string, Connection[]>()
let lastId = 0

/** Starts each handler as soon as its request arrives, even if earlier responses are still pending. */
export function serve(handlers: Handlers): void {
  createServer({ noDelay: true }, (socket) => {
    let previous = Promise.resolve()
    socket.on('error', () => socket.destroy())
    readFrames(socket, <M extends Method>(request: RequestOf<M> & { id: number; type: M }) => {
      const response = handlers[request.type](request)
      previous = previous.then(async () =>
        writeFrame(socket, { id: request.id, type: `${request.type}Response`, ...(await response) }),
      )
    })
  }).listen(raftAddress)
}

/** Sends one request on a pooled connection. Returns `undefined` after an error or a timeout. */
export async function call<M extends Method>(
  peer: string,
  method: M,
  request: RequestOf<M>,
): Promise<ResponseOf<M> | undefined> {
  const name = `${peer}/${method === 'Forward' ? 'clients' : 'raft'}`
  const pool = pools.get(name) ?? []
  pools.set(name, pool)
  let connection = pool.pop()
  while (connection?.isClosed) connection = pool.pop()
  connection ??= new Connection(peer)
  const response = await connection.send(method, request)
  if (pool.length < maxIdleConnections) pool.push(connection)
  else connection.close()
  return response
}

/** A connection to another node. It can have several requests in flight. */
export class Connection {
  readonly #socket: Socket
  readonly #waiting: ((response?: never) => void)[] = []

  constructor(peer: string) {
    const address = peers.get(peer)
    assert(address, `${peer} is not a peer`)
    this.#socket = connect({ ...address, noDelay: true })
    this.#socket.on('error', () => this.close())
    this.#socket.on('close', () => this.close())
    readFrames(this.#socket, (response) => this.#waiting.shift()?.(response))
  }

  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  /** A timeout closes the connection, because the late response would be taken for the next one. */
  send<M extends Method>(method: M, request: RequestOf<M>): Promise<ResponseOf<M> | undefined> {
    if (this.isClosed) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        if (method === 'Forward' && hasBug('timed-out-connection-reused')) this.#waiting.shift()?.()
        else this.close()
      }, rpcTimeoutMs)
      this.#waiting.push((response) => {
        clearTimeout(timer)
        resolve(response)
      })
      writeFrame(this.#socket, { id: ++lastId, type: method, ...request })
    })
  }

  close(): void {
    this.#socket.destroy()
    for (const settle of this.#waiting.splice(0)) settle()
  }
}

function writeFrame(socket: Socket, message: object): void {
  if (!socket.writable) return
  const frame = Buffer.from(`    ${JSON.stringify(message)}`)
  frame.writeUInt32BE(frame.length - 4)
  socket.write(frame)
}

/** The nodes trust each other, so `onFrame` may declare any type for its message. */
function readFrames(socket: Socket, onFrame: (message: never) => void): void {
  let unread: Buffer = Buffer.alloc(0)
  socket.on('data', (bytes: Buffer) => {
    unread = unread.length === 0 ? bytes : Buffer.concat([unread, bytes])
    while (unread.length >= 4 && unread.length >= 4 + unread.readUInt32BE()) {
      const end = 4 + unread.readUInt32BE()
      const text = unread.toString('utf8', 4, end)
      unread = unread.subarray(end)
      onFrame(JSON.parse(text) as never)
    }
  })
}
