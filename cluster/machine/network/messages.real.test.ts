import { connect, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import type { PeerMessage } from '../../interfaces/program/env.ts'
import { listenOn, type RealNetwork, realNetwork } from './messages.ts'

const HOST = '127.0.0.1'
const message = (term: number): PeerMessage => ({ type: 'hello', from: 'n2', to: 'n1', term })
const lineOf = (value: unknown): string => `${JSON.stringify(value)}\n`
const opened: { close(): void }[] = []

afterEach(() => {
  for (const each of opened.splice(0)) each.close()
})

function listening(server: Server): Promise<number> {
  return new Promise((resolve) => listenOn(server, { host: HOST, port: 0 }, (_, port) => resolve(port)))
}

/** Creates the network of n1, whose peer n2 is at `peerPort`, and records the events and log lines. */
async function networkOf(peerPort: number) {
  const heard: unknown[] = []
  const lines: string[] = []
  const listen = { host: HOST, port: 0 }
  const peers = { n2: { host: HOST, port: peerPort } }
  const network: RealNetwork = realNetwork({ id: 'n1', listen, peers, log: (line) => lines.push(line) })
  opened.push(network)
  const port = await new Promise<number>((resolve) => network.open((_, bound) => resolve(bound)))
  const hear = () =>
    network.listen({ message: (_, got) => heard.push(got), unreachable: (to, cause) => heard.push([to, cause]) })
  return { network, port, heard, lines, hear }
}

test.each([
  ['a request of a browser', 'GET / HTTP/1.1\n'],
  ['a value that is no message', 'null\n'],
  ['a message of an unknown node', lineOf({ ...message(1), from: 'n9' })],
  ['a message to another node', lineOf({ ...message(1), to: 'n3' })],
  ['a message without a term', lineOf({ ...message(1), term: undefined })],
])('%s closes its connection, is logged, and does not affect other connections', async (_, text) => {
  const { port, heard, lines, hear } = await networkOf(1)
  hear()
  const garbage = connect(port, HOST)
  garbage.on('error', () => {})
  garbage.write(text + lineOf(message(1)))
  await new Promise((resolve) => garbage.on('close', resolve))
  expect(lines).toEqual([expect.stringContaining(text.trim())])
  const good = connect(port, HOST)
  good.write(lineOf(message(7)))
  await expect.poll(() => heard).toEqual([message(7)])
  good.destroy()
})

test('messages that arrive before the node listens are delivered later', async () => {
  const { port, heard, hear } = await networkOf(1)
  const peer = connect(port, HOST)
  peer.write(lineOf(message(1)) + lineOf(message(2)))
  await sleep(50)
  expect(heard).toEqual([])
  hear()
  await expect.poll(() => heard).toEqual([message(1), message(2)])
  peer.destroy()
})

test('a message of 20 MiB is sent and received', { tags: ['slow'] }, async () => {
  const data = 'x'.repeat(20 * 1024 * 1024)
  let bytes = 0
  const peer = createServer((socket) => socket.on('data', (chunk) => (bytes += chunk.length)))
  opened.push(peer)
  const { network, port, heard, hear } = await networkOf(await listening(peer))
  hear()
  const big = { type: 'snapshot', from: 'n1', to: 'n2', term: 1, data }
  network.send('n2', big)
  await expect.poll(() => bytes).toBe(lineOf(big).length)
  const client = connect(port, HOST)
  client.write(lineOf({ ...message(1), data }))
  await expect.poll(() => heard.length).toBe(1)
  client.destroy()
})

test('messages lost by a refused connection are reported once, as refused', async () => {
  const gone = createServer()
  const port = await listening(gone)
  gone.close()
  const { network, heard, hear } = await networkOf(port)
  hear()
  for (let term = 0; term < 10; term++) network.send('n2', { ...message(term), from: 'n1', to: 'n2' })
  await expect.poll(() => heard.length).toBe(1)
  await sleep(60)
  expect(heard).toEqual([['n2', 'refused']])
})

test('a broken connection is reported as reset, and the next message opens a new one', async () => {
  const sockets: Socket[] = []
  const peer = createServer((socket) => sockets.push(socket.resume()))
  opened.push(peer)
  const { network, heard, hear } = await networkOf(await listening(peer))
  hear()
  network.send('n2', { ...message(1), from: 'n1', to: 'n2' })
  await expect.poll(() => sockets).toHaveLength(1)
  sockets[0]?.resetAndDestroy()
  await expect.poll(() => heard).toEqual([['n2', 'reset']])
  network.send('n2', { ...message(2), from: 'n1', to: 'n2' })
  await expect.poll(() => sockets).toHaveLength(2)
})

test('a peer that does not read loses its connection when too many bytes wait for it', async () => {
  const peer = createServer({ pauseOnConnect: true }, () => {})
  opened.push(peer)
  const { network, heard, hear } = await networkOf(await listening(peer))
  hear()
  const big = { type: 'snapshot', from: 'n1', to: 'n2', term: 1, data: 'x'.repeat(1024 * 1024) }
  network.send('n2', big)
  await sleep(50)
  for (let i = 0; i < 30; i++) network.send('n2', big)
  await expect.poll(() => heard).toEqual([['n2', 'reset']])
})
