/** Messages between nodes, as lines of JSON on one-way connections. A broken connection loses its messages. */
import net from 'node:net'
import type { Message } from './messages.ts'
import { connectTimeoutMs, idleLinkMs, peers, raftAddress, tickMs } from './settings.ts'

const links = new Map<string, net.Socket>()

export function transmit(message: Message): void {
  const socket = links.get(message.to) ?? connect(message.to)
  if (socket.writable) socket.write(`${JSON.stringify(message)}\n`)
}

/** Calls `onMessages` with the messages that each chunk of bytes completes. */
export function listenToPeers(onMessages: (messages: readonly Message[]) => void): void {
  const server = net.createServer((socket) => {
    let partialLine = ''
    socket.setEncoding('utf8')
    socket.setTimeout(idleLinkMs, () => socket.destroy())
    socket.on('error', () => {})
    socket.on('data', (text) => {
      const lines = (partialLine + text).split('\n')
      partialLine = lines.pop() ?? ''
      onMessages(lines.map((line) => JSON.parse(line)))
    })
  })
  server.listen(raftAddress)
}

/** A closed link stays in the table for one tick, which limits the rate of new connections. */
function connect(peer: string): net.Socket {
  const address = peers.get(peer)
  if (address === undefined) throw new Error(`${peer} is not a member`)
  const socket = net.connect({ ...address, noDelay: true })
  links.set(peer, socket)
  const timer = setTimeout(() => socket.destroy(), connectTimeoutMs)
  socket.on('connect', () => clearTimeout(timer))
  socket.on('error', () => {})
  socket.resume()
  socket.on('close', () => setTimeout(() => links.delete(peer), tickMs))
  return socket
}
