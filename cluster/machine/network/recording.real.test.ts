import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { LinkWeather } from '../../interfaces/controls.ts'
import { bytes, etcdRequest, gob, hashicorpRequest, proto } from '../../messages/decode/go/encode.fixture.ts'
import { append } from '../../messages/delivery/fixtures/requests.ts'
import { WireLog } from './fixtures/wire-log.ts'
import type { ProxiedNodes, ProxyLine } from './links.ts'
import { listenOn } from './messages.ts'
import { Proxies } from './proxy.ts'
import { maxUnreadBytes, TrafficReader } from './traffic.ts'

const link = { from: 'n1', to: 'n2' }
const calm: LinkWeather = { lossPercent: 0, duplicatePercent: 0, reorderPercent: 0, delayMs: [0, 0] }
const until = (isTrue: () => unknown) => vi.waitUntil(isTrue, { interval: 2, timeout: 20_000 })

/** Proxies in this process, before a node n2 that responds to each chunk. `from`: whether its port tells the sender. */
async function proxied(options: Partial<ProxiedNodes>, from: object = { from: 'n1' }) {
  const received: string[] = []
  const node = createServer((socket) => {
    const at = received.push('') - 1
    socket.on('error', () => {})
    socket.on('data', (chunk) => {
      received[at] += String(chunk)
      if (!options.hasFrames) socket.write('ok')
    })
  })
  const target = await new Promise<number>((resolve) =>
    listenOn(node, { host: '127.0.0.1', port: 0 }, (_, port) => resolve(port)),
  )
  const wire = new WireLog()
  const reader = new TrafficReader(wire)
  const lines: ProxyLine[] = []
  const pipe = { unreadBytes: 0 }
  const proxies = new Proxies({
    write: (line) => (line.type === 'traffic' ? reader.read(line) : lines.push(line)),
    unreadBytes: () => pipe.unreadBytes,
  })
  onTestFinished(() => {
    proxies.close()
    node.close()
  })
  const ports = [{ node: 'n2', name: 'peer', target, ...from }]
  proxies.run({ do: 'open', hasFrames: false, nodes: ['n1', 'n2'], ports, records: 'all', ...options })
  await until(() => lines.length)
  const [opened] = lines.splice(0)
  const port = (opened?.type === 'open' && opened.ports.n2?.peer) || 0
  const dial = (): Socket => connect(port, '127.0.0.1').on('error', () => {})
  const sync = async (starts?: string): Promise<void> => {
    proxies.run({ do: 'sync', ...(starts && { starts }) })
    await until(() => lines.splice(0).some(({ type }) => type === 'synced'))
  }
  const setWeather = (weather?: Partial<LinkWeather>): void =>
    proxies.run({ do: 'weather', links: [link], weather: weather && { ...calm, ...weather } })
  return { dial, lines, pipe, proxies, received, setWeather, sync, wire }
}

async function ask(socket: Socket, text: string | Buffer): Promise<void> {
  socket.write(text)
  await once(socket, 'data')
}

test('bytes that a cut holds are recorded as sent, and as delivered only after the heal', async () => {
  const { dial, proxies, sync, wire } = await proxied({})
  const socket = dial()
  await ask(socket, 'a')
  proxies.run({ do: 'cut', links: [link] })
  socket.write('b')
  await until(() => wire.connections[0]?.sent.n1 === 'ab')
  expect(wire.connections[0]?.delivered).toEqual({ n1: 1, n2: 2 })
  proxies.run({ do: 'heal', links: [link] })
  await once(socket, 'data')
  await sync()
  expect([wire.connections[0]?.delivered, wire.problems]).toEqual([{ n1: 2, n2: 4 }, []])
})

const decode = join(import.meta.dirname, 'fixtures/decode-votes.ts')
const vote = { Term: 1, LastLogIndex: 0, LastLogTerm: 0 }
const pipelined = (type: number) =>
  bytes(etcdRequest('POST /raft', 'Content-Length: 4\r\n\r\n'), proto({ 1: type, 4: 1 }))
const call = (method: string) => gob({ ServiceMethod: `Raft.${method}`, Seq: 0 }, vote)

test.each([
  ['etcd', pipelined(17), pipelined(5), {}],
  ['hashicorp/raft', hashicorpRequest(4, vote), hashicorpRequest(1, vote), {}],
  ['net/rpc', call('PreVote'), call('RequestVote'), {}],
  ["a definition's `decode`", bytes('p'), bytes('v'), { decode }],
])('a hold lets a pre-vote of %s pass, and keeps a vote until its release', async (_name, preVote, vote, formats) => {
  const { dial, lines, proxies, received } = await proxied({ holds: { mapping: {}, formats } })
  proxies.run({ do: 'hold', id: 1, links: [link], hold: { message: 'vote', extent: 'each' } })
  await ask(dial(), preVote)
  dial().write(vote)
  await until(() => lines.some(({ type }) => type === 'message-held'))
  expect(received.join('')).toBe(String(preVote))
  proxies.run({ do: 'release', id: 1 })
  await until(() => received[1] === String(vote))
})

test('if the controller does not read, the bytes still pass, and both directions have a gap', async () => {
  const { dial, pipe, sync, wire } = await proxied({})
  const socket = dial()
  await ask(socket, 'a')
  pipe.unreadBytes = maxUnreadBytes + 1
  await ask(socket, 'b')
  pipe.unreadBytes = 0
  await ask(socket, 'c')
  await sync()
  expect(wire.connections).toMatchObject([{ sent: { n1: 'a', n2: 'ok' }, isClosed: true }])
  expect(wire.gaps).toMatchObject([link, { from: 'n2', to: 'n1' }])
})

test('a connection belongs to the process that has it, and one that was closed before the lookup is a gap', async () => {
  const { dial, proxies, received, sync, wire } = await proxied({}, {})
  proxies.run({ do: 'processes', node: 'n1', pids: [process.pid], directory: '/absent' })
  await Promise.all(Array.from({ length: 50 }, () => ask(dial(), 'a')))
  await sync()
  expect([wire.connections.filter(({ from }) => from === 'n1').length, wire.gaps]).toEqual([50, []])
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const socket = dial()
  await new Promise((resolve) => socket.write('last words', resolve))
  await once(socket.destroy(), 'close')
  while (vi.getTimerCount() === 0) await new Promise(setImmediate)
  vi.runOnlyPendingTimers().useRealTimers()
  await until(() => received.includes('last words'))
  await sync()
  expect(wire.gaps).toMatchObject([link])
})

test('a recording that nobody has asked for leaves out unknown formats', async () => {
  const { dial, sync, wire } = await proxied({ records: 'known' })
  for (const text of ['*1\r\n$4\r\nPING\r\n', append(1)]) await ask(dial(), text)
  await sync()
  expect([wire.connections.map(({ sent }) => sent.n1), wire.gaps]).toEqual([['', append(1)], []])
})

test('a lost frame is recorded as not delivered, and a duplicated one twice', async () => {
  const { dial, received, setWeather, sync, wire } = await proxied({ hasFrames: true })
  const socket = dial()
  setWeather({ lossPercent: 100 })
  socket.write('lost\n')
  await until(() => wire.connections.length === 2)
  setWeather({ duplicatePercent: 100 })
  socket.write('twice\n')
  await until(() => received[0] === 'twice\ntwice\n')
  await sync()
  const recorded = wire.connections.map(({ sent, delivered }) => `${sent.n1} ${delivered.n1}`)
  expect([recorded, wire.problems]).toEqual([['twice\n 6', 'lost\n 0', 'twice\n 6'], []])
})

test('a copy of a request arrives on a new connection, and its response reaches nobody', async () => {
  const { dial, lines, received, setWeather, sync, wire } = await proxied({ requests: {} })
  const socket = dial()
  setWeather({ duplicatePercent: 100 })
  await ask(socket, append(1))
  setWeather()
  expect(lines).toMatchObject([{ requests: { held: 0, duplicated: 1 } }])
  await until(() => wire.connections[1]?.isClosed)
  await sync()
  expect([received, socket.bytesRead]).toEqual([[append(1), append(1)], 2])
  expect(wire.connections[1]).toMatchObject({ sent: { n1: append(1), n2: 'ok' }, delivered: { n2: 0 } })
})

test('a request that is held back still arrives after its sender has given up', async () => {
  const { dial, received, setWeather } = await proxied({ requests: {} })
  setWeather({ reorderPercent: 100 })
  const socket = dial()
  socket.write(append(1), () => socket.destroy())
  await until(() => received[0])
  expect(received).toEqual([append(1)])
})

test('a held request arrives after its repetition on a new connection', async () => {
  const { dial, lines, proxies, received } = await proxied({ holds: { mapping: {} } })
  proxies.run({ do: 'hold', id: 1, links: [link], hold: { message: 'entries', extent: 'first' } })
  const socket = dial()
  socket.write(append(1))
  expect(await once(socket, 'error')).toMatchObject([{ code: 'ECONNRESET' }])
  await ask(dial(), append(2))
  expect(received).toEqual(['', append(2)])
  proxies.run({ do: 'release', id: 1 })
  await until(() => received[0] === append(1))
  expect(lines.map(({ type }) => type)).toEqual(['message-held', 'messages-released'])
})
