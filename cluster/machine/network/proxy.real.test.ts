import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { isInstalled } from '../../definitions/check-definition.ts'
import type { Link, LinkWeather } from '../../interfaces/controls.ts'
import { commandOf } from '../../runtimes/local/fixtures/processes.ts'
import { nodeVariable, processTree } from '../processes/process-tree.ts'
import type { ProxyCommand, ProxyLine } from './links.ts'
import { listenOn } from './messages.ts'
import { Proxies } from './proxy.ts'

const link: Link = { from: 'clients', to: 'n2' }
const back: Link = { from: 'n2', to: 'clients' }
const calm: LinkWeather = { lossPercent: 0, duplicatePercent: 0, reorderPercent: 0, delayMs: [0, 0] }

let lines: ProxyLine[]
let proxies: Proxies
let proxyPort: number
/** The node behind the proxy, its port, and the connections that have reached it. */
let node: Server
let nodePort: number
let reached: Socket[]
/** All sockets of this process. Those of the proxy show what it has received. */
let sockets: Socket[]
const socketChannels = ['net.server.socket', 'net.client.socket']
const addSocket = (message: unknown): void => void sockets.push((message as { socket: Socket }).socket)

beforeEach(async () => {
  sockets = []
  for (const channel of socketChannels) subscribe(channel, addSocket)
  lines = []
  reached = []
  proxies = new Proxies({ write: (line) => lines.push(line), unreadBytes: () => 0 })
  node = createServer({ allowHalfOpen: true }, (socket) => void reached.push(socket.on('error', () => {})))
  nodePort = await new Promise((resolve) => listenOn(node, { host: '127.0.0.1', port: 0 }, (_, port) => resolve(port)))
  await open()
})
afterEach(() => {
  for (const channel of socketChannels) unsubscribe(channel, addSocket)
  proxies.close()
  node.close()
  for (const socket of reached) socket.destroy()
})

async function open(): Promise<void> {
  const port = { node: 'n2', name: 'http', target: nodePort, from: 'clients' }
  proxies.run({ do: 'open', hasFrames: false, nodes: ['n2'], ports: [port] })
  while (lines.length === 0) await sleep(1)
  const [opened] = lines.splice(0)
  proxyPort = (opened?.type === 'open' && opened.ports.n2?.http) || 0
}

/** Returns the lines that answer the command. */
function run(command: ProxyCommand): ProxyLine[] {
  proxies.run(command)
  return lines.splice(0)
}

function dial(): Socket {
  return connect({ port: proxyPort, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {})
}

/** Reads a socket up to its end. */
async function textOf(socket: Socket): Promise<string> {
  let text = ''
  socket.on('data', (chunk) => {
    text += chunk
  })
  await once(socket, 'end')
  return text
}

async function connectionAtNode(): Promise<Socket> {
  while (reached.length === 0) await sleep(1)
  return reached[0]!
}

/** The socket of the proxy at the other end of a connection. */
async function peerOf(socket: Socket): Promise<Socket> {
  const isPeer = ({ localPort, remotePort }: Socket) =>
    !socket.connecting && localPort === socket.remotePort && remotePort === socket.localPort
  await expect.poll(() => sockets.some(isPeer)).toBe(true)
  return sockets.find(isPeer)!
}

/** Resolves when the proxy has read the text. */
async function send(client: Socket, text: string): Promise<void> {
  const peer = await peerOf(client)
  const read = once(peer, 'data')
  client.write(text)
  await read
}

/** Resolves when the proxy has noticed the reset. */
async function reset(socket: Socket): Promise<void> {
  const peer = await peerOf(socket)
  socket.resetAndDestroy()
  await new Promise((resolve) => peer.on('close', resolve))
}

test('bytes and the end of a connection pass in both directions independently', async () => {
  const client = dial()
  client.end('question')
  const upstream = await connectionAtNode()
  expect(await textOf(upstream)).toBe('question')
  upstream.end('answer')
  expect(await textOf(client)).toBe('answer')
})

test('a slow reader slows its sender down, and no byte is lost', { tags: ['slow'] }, async () => {
  const client = dial()
  const upstream = await connectionAtNode()
  upstream.pause()
  const total = 64 * 1024 * 1024
  client.end(Buffer.alloc(total, 'x'))
  await sleep(100)
  expect(client.writableLength).toBeGreaterThan(0) // The proxy has not read all bytes.
  let bytes = 0
  upstream.on('data', (chunk) => {
    bytes += chunk.length
  })
  upstream.resume()
  await once(upstream, 'end')
  expect(bytes).toBe(total)
})

test('a cut link holds the bytes and the end of a connection; a heal passes both on', async () => {
  const client = dial()
  client.write('before ')
  const upstream = await connectionAtNode()
  const text = textOf(upstream)
  await once(upstream, 'data')
  expect(run({ do: 'cut', links: [link] })).toEqual([{ type: 'link-cut', link }])
  await send(client, 'after')
  client.end()
  await sleep(50)
  expect(upstream.bytesRead).toBe('before '.length)
  expect(run({ do: 'heal', links: [link] })).toEqual([{ type: 'link-healed', link, held: 1, destroyed: 0 }])
  expect(await text).toBe('before after')
})

test('a cut link holds limited bytes and blocks the sender; a heal delivers all of them in order', async () => {
  const client = dial()
  const upstream = await connectionAtNode()
  run({ do: 'cut', links: [link] })
  const sent = randomBytes(24_000_000)
  client.end(sent)
  for (let before = -1; client.writableLength !== before; await sleep(200)) before = client.writableLength
  expect(client.writableLength).toBeGreaterThan(0)
  const chunks: Buffer[] = []
  upstream.on('data', (chunk: Buffer) => chunks.push(chunk))
  expect(run({ do: 'heal', links: [link] })).toMatchObject([{ destroyed: 0 }])
  await once(upstream, 'end')
  expect(Buffer.concat(chunks).equals(sent)).toBe(true)
})

test('bytes sent before a connection broke during the cut still arrive after the heal', async () => {
  const client = dial()
  const upstream = await connectionAtNode()
  const text = textOf(upstream)
  run({ do: 'cut', links: [link] })
  await send(client, 'last words')
  await reset(client)
  run({ do: 'heal', links: [link] })
  expect(await text).toBe('last words')
})

test('a lossy heal resets the connection, and its held bytes never arrive', async () => {
  const client = dial()
  const upstream = await connectionAtNode()
  const closed = new Promise((resolve) => upstream.on('error', () => undefined).on('close', resolve))
  upstream.resume()
  run({ do: 'cut', links: [link] })
  await send(client, 'lost')
  await sleep(30)
  expect(run({ do: 'heal', links: [link], isLossy: true })).toMatchObject([{ held: 1, destroyed: 1 }])
  expect(await errorOf(client)).toBe('ECONNRESET')
  await closed
  expect(upstream.bytesRead).toBe(0)
})

test('a connection made during the cut does not reach the node, and the heal resets it', async () => {
  run({ do: 'cut', links: [link] })
  const client = dial()
  await send(client, 'x')
  await sleep(30)
  expect(reached).toEqual([])
  expect(run({ do: 'heal', links: [link] })).toEqual([{ type: 'link-healed', link, held: 1, destroyed: 1 }])
  expect(await errorOf(client)).toBe('ECONNRESET')
})

test('weather delays bytes and keeps their order; a cut during it holds them, and the heal delivers all', async () => {
  run({ do: 'weather', links: [link], weather: { ...calm, delayMs: [50, 150] } })
  const client = dial()
  const sent = Array.from({ length: 20 }, (_, at) => `${at} `)
  const text = connectionAtNode().then(textOf)
  for (const word of sent) {
    await send(client, word)
    await sleep(5)
  }
  run({ do: 'cut', links: [link] })
  client.end()
  await sleep(50)
  run({ do: 'heal', links: [link] })
  expect(await text).toBe(sent.join(''))
  expect(run({ do: 'weather', links: [link] })).toEqual([
    {
      type: 'link-weather',
      link,
      dropped: 0,
      duplicated: 0,
      resets: 0,
      delayed: expect.toSatisfy((bytes) => bytes > 0),
    },
  ])
})

test('a connection whose packets are always lost is reset', async () => {
  const client = dial()
  await connectionAtNode()
  run({ do: 'weather', links: [link], weather: { ...calm, lossPercent: 100 } })
  client.write('x')
  expect(await errorOf(client)).toBe('ECONNRESET')
  expect(run({ do: 'weather', links: [link] })).toMatchObject([{ resets: 1 }])
})

test('cutting a cut link and healing a healthy one changes nothing', () => {
  expect(run({ do: 'heal', links: [link] })).toEqual([])
  run({ do: 'cut', links: [link] })
  expect(run({ do: 'cut', links: [link] })).toEqual([])
})

test('a connection to a node that is dead is reset', async () => {
  await new Promise((resolve) => node.close(resolve))
  expect(await errorOf(dial())).toBe('ECONNRESET')
})

test('the death of a node closes its connections', async () => {
  const closed = errorOf(dial())
  await reset(await connectionAtNode())
  expect(await closed).toBe('ECONNRESET')
})

test('across a cut, the death of a node closes its connections only after the heal', async () => {
  const client = dial()
  const closed = errorOf(client)
  const upstream = await connectionAtNode()
  run({ do: 'cut', links: [back] })
  await reset(upstream)
  await sleep(50)
  expect([client.destroyed, client.readableEnded]).toEqual([false, false])
  run({ do: 'heal', links: [back] })
  expect(await closed).toBe('ECONNRESET')
})

function errorOf(socket: Socket): Promise<string | undefined> {
  return new Promise((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code))
    socket.on('close', () => resolve(undefined))
  })
}

test('after the death of the controller, the proxies also kill the daemons of a node', async ({ skip }) => {
  skip(!isInstalled('setsid'), 'setsid is not installed')
  const directory = `/nodes/${process.pid}`
  const env = { ...process.env, [nodeVariable]: directory }
  await once(spawn('sh', ['-c', 'setsid sleep 1000 &'], { env, stdio: 'ignore' }), 'exit')
  await expect.poll(() => processTree([], directory).map(commandOf)).toEqual([expect.stringMatching(/^sleep 1000/)])
  proxies.run({ do: 'processes', node: 'n2', pids: [], directory })
  proxies.killNodes()
  // A killed process exits only when it is next scheduled.
  await expect.poll(() => processTree([], directory)).toEqual([])
})
