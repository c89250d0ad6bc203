/** HTTP/1.1 with Content-Length and ASCII bodies. It takes much less processor time than `node:http`. */
import net from 'node:net'
import type { Respond, Routes } from './messages.ts'
import { hasBug, me, nameOf, ownAddress, ownName, peers, rpcMs } from './settings.ts'

type Route = keyof Routes
type Handlers = { readonly [R in Route]: (request: Routes[R]['request'], respond: Respond) => unknown }
type Reply<R extends Route> = Routes[R]['reply'] & { readonly status: number }

/** Carries one request at a time. */
interface Connection {
  readonly socket: net.Socket
  onReply?(reply: Reply<Route> | undefined): void
}

/** The status for a request that was meant for another member at the same address. */
const misdirected = 421
const lingerMs = 100
const raftRoutes = new Set<string>(['/pre-vote', '/vote', '/append', '/snapshot', '/timeout-now'] satisfies Route[])
const idle = new Map([...peers.keys()].map((peer) => [peer, new Set<Connection>()]))

const server = net.createServer({ noDelay: true })
const inbound = new Set<net.Socket>()
const outbound = new Set<net.Socket>()
/** The inbound connections whose request has no response yet. */
const waiting = new WeakSet<net.Socket>()

export let isClosed = false

export function serve(handlers: Handlers): void {
  const [host, port] = ownAddress.split(':')
  server.on('connection', (socket) => {
    track(socket, inbound)
    read(socket, (route, body) => {
      if (isClosed && !(hasBug('append-after-shutdown') && route === '/append')) return
      const request = JSON.parse(body)
      waiting.add(socket)
      if (isForOtherMember(route, request)) respondOn(socket, misdirected, { error: `this is ${me}` })
      else handlers[route as Route](request, (status, reply) => respondOn(socket, status, reply))
    })
  })
  server.listen(Number(port), host)
}

/** Ignores further requests, and ends all connections. A waiting request may still take effect, so it gets a 503. */
export function closeConnections(): void {
  isClosed = true
  server.close()
  for (const socket of outbound) socket.destroy()
  for (const socket of inbound) {
    respondOn(socket, 503, { error: 'shutting down' })
    socket.end()
  }
  // An unreachable peer never closes its side.
  setTimeout(() => {
    for (const socket of inbound) socket.destroy()
  }, lingerMs).unref()
}

/** Resolves to `undefined` if the connection breaks, the request times out, or another member has replaced `peer`. */
export function call<R extends Route>(
  peer: string,
  route: R,
  request: Routes[R]['request'],
  timeoutMs = rpcMs,
): Promise<Reply<R> | undefined> {
  if (isClosed) return Promise.resolve(undefined)
  const name = nameOf(peer)
  const [host, port] = peers.get(name)?.split(':') ?? []
  const pool = idle.get(name)
  if (pool === undefined) throw new Error(`${peer} is not a peer`)
  const [connection = pooled(net.connect(Number(port), host).setNoDelay(), pool)] = pool
  pool.delete(connection)
  write(connection.socket, `POST ${route} HTTP/1.1\r\nHost: ${host}`, {
    ...request,
    ...(peer !== name && { recipient: peer }),
  })
  const timer = setTimeout(() => connection.socket.destroy(), timeoutMs)
  return new Promise((resolve) => {
    connection.onReply = (reply: Reply<R> | undefined) => {
      clearTimeout(timer)
      resolve(reply?.status === misdirected ? undefined : reply)
    }
  })
}

/** A node must not vote or acknowledge in the name of its predecessor. Requests to founders name no recipient. */
function isForOtherMember(route: string, { recipient = ownName }: { readonly recipient?: string }): boolean {
  return raftRoutes.has(route) && recipient !== me
}

/** Makes a connection that returns to the pool after each reply. */
function pooled(socket: net.Socket, pool: Set<Connection>): Connection {
  const connection: Connection = { socket }
  track(socket, outbound)
  socket.on('close', () => {
    pool.delete(connection)
    connection.onReply?.(undefined)
  })
  read(socket, (status, body) => {
    pool.add(connection)
    connection.onReply?.({ ...JSON.parse(body), status: Number(status) })
  })
  return connection
}

function track(socket: net.Socket, open: Set<net.Socket>): void {
  open.add(socket)
  socket.on('close', () => open.delete(socket))
}

function respondOn(socket: net.Socket, status: number, body: object): void {
  if (waiting.delete(socket)) write(socket, `HTTP/1.1 ${status} -`, body)
}

function read(socket: net.Socket, onMessage: (routeOrStatus: string, body: string) => void): void {
  let text = ''
  socket.on('error', () => undefined) // The event `close` follows.
  socket.on('data', (part) => {
    text += part.toString('latin1')
    for (let blank = text.indexOf('\r\n\r\n'); blank >= 0; blank = text.indexOf('\r\n\r\n')) {
      const head = text.slice(0, blank + 4)
      const end = head.length + Number(/content-length: (\d+)/i.exec(head)?.[1] ?? 0)
      if (text.length < end) return
      const body = Buffer.from(text.slice(head.length, end), 'latin1').toString() || '{}'
      text = text.slice(end)
      onMessage(head.split(' ', 2)[1] ?? '', body)
    }
  })
}

function write(socket: net.Socket, head: string, body: object): void {
  if (socket.destroyed) return
  const text = JSON.stringify(body)
  socket.write(`${head}\r\nContent-Type: application/json\r\nContent-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`)
}
