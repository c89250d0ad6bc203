import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { WireLog } from '../../../machine/network/fixtures/wire-log.ts'
import { decodingTap } from '../../../messages/decode/tap.ts'
import { append } from '../../../messages/delivery/fixtures/requests.ts'
import { MessageHolds } from '../../../messages/delivery/message-holds.ts'
import { RaftReader } from '../../../messages/raft/reader.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Network, type NetworkOptions } from './network.ts'
import type { Socket } from './socket.ts'

const link = { from: 'n1', to: 'n2' }

function twoMachines(world: NetworkOptions['world'] = {}, more: Partial<NetworkOptions> = {}) {
  const clock = new Scheduler()
  const wire = new WireLog()
  const traffic = { tap: wire.tap, reader: new RaftReader(), ...more }
  const network = new Network({ clock, random: seededRandom(1), world, emit: () => undefined, ...traffic })
  network.addMachine('n1', '127.1.0.1', [80, 8001])
  network.addMachine('n2', '127.1.0.2', [80, 8002])
  const accepted: Socket[] = []
  const reads: string[] = []
  const stopListening = network.listen('n2', { address: '::', port: 80 }, (socket) => {
    accepted.push(socket)
    socket.onReadable = () => {
      while (socket.isReadable) reads.push(String(socket.read()))
    }
  })
  const wait = () => clock.runUntil(clock.monotonicUs() + 1e6)
  const connect = (from = 'n1') => network.connect({ from, to: 'n2' }, { address: '127.1.0.2', port: 80 }, () => 0)
  return { clock, network, accepted, reads, wait, connect, stopListening, wire }
}

const writes = Array.from({ length: 200 }, (_none, at) => `message ${at};`)

test.each([
  [{}, 'n1', 0],
  [{ splitsSegments: true }, 'n1', 1],
  [{ mergesSegments: true }, 'n1', -1],
  [{ splitsSegments: true, mergesSegments: true }, 'clients', 0],
])('in the world %j, the writes of %s arrive in order', (world, from, moreReads) => {
  const { connect, reads, wait } = twoMachines(world)
  const socket = connect(from)
  for (const text of writes) socket.send(Buffer.from(text))
  wait()
  expect(reads.join('')).toBe(writes.join(''))
  expect(Math.sign(reads.length - writes.length)).toBe(moreReads)
})

test.each(['n1', 'clients'])('only a node has each write cut within a character: %s', (from) => {
  const { accepted, connect, wait } = twoMachines({ splitsSegments: true, splitsCharacters: true })
  const socket = connect(from)
  wait()
  const [receiver] = accepted as [Socket]
  receiver.onReadable = undefined
  for (const text of writes.map((each) => `${each}é${each}`)) {
    socket.send(Buffer.from(text))
    wait()
    const parts: Buffer[] = []
    while (receiver.isReadable) parts.push(receiver.read() as Buffer)
    expect(String(Buffer.concat(parts))).toBe(text)
    expect(parts.join('') === text).toBe(from === 'clients')
  }
})

test('with delays, a later connection can overtake an earlier one', () => {
  const { connect, reads, wait, clock } = twoMachines({ connectionDelayUs: 20_000 })
  for (const [at, text] of writes.entries()) clock.after(at * 2000, () => connect().send(Buffer.from(text)))
  wait()
  expect(reads).not.toEqual(writes)
  expect(reads.toSorted()).toEqual(writes.toSorted())
})

test('a cut link holds segments and the end until it is healed', () => {
  const { connect, network, reads, wait } = twoMachines()
  const socket = connect()
  network.cut([link])
  for (const text of writes) socket.send(Buffer.from(text))
  socket.close()
  wait()
  expect(reads).toEqual([])
  network.heal([link])
  wait()
  expect(reads).toEqual([...writes, 'end'])
})

test('a lossy heal resets both ends of the connections with blocked segments, and no others', () => {
  const { connect, network, reads, wait } = twoMachines()
  const [blocked, idle] = [connect(), connect()]
  wait()
  network.cut([link])
  blocked.send(Buffer.from('lost'))
  network.heal([link], true)
  idle.send(Buffer.from('later'))
  wait()
  expect([reads.toSorted(), blocked.read(), idle.read()]).toEqual([['later', 'reset'], 'reset', undefined])
})

const requests = Array.from({ length: 20 }, (_none, at) => append(at + 1))
const calm = { lossPercent: 0, duplicatePercent: 0, reorderPercent: 0, delayMs: [0, 0] } as const

test.each([1, 20])('with %i connections, a held request is overtaken only by those of other connections', (count) => {
  const { connect, network, reads, wait } = twoMachines()
  const sockets = Array.from({ length: count }, () => connect())
  wait()
  network.setWeather([link], { ...calm, reorderPercent: 50 })
  for (const [at, request] of requests.entries()) {
    sockets[at % count]?.send(Buffer.from(request))
    if (at % 10 === 9) wait()
  }
  wait()
  expect([reads.toSorted(), reads.join() === requests.join()]).toEqual([requests.toSorted(), count === 1])
})

test.each([false, true])('a copy has its own connection, and is lost if the receiver restarts: %s', (restarts) => {
  const { connect, network, reads, stopListening, wait, wire } = twoMachines()
  const socket = connect()
  wait()
  network.setWeather([link], { ...calm, duplicatePercent: 100 })
  socket.send(Buffer.from(append(1)))
  if (restarts) {
    stopListening?.()
    network.listen('n2', { address: '::', port: 80 }, () => reads.push('the new process has a connection'))
  }
  for (let seconds = 0; seconds < 4; seconds++) wait()
  expect(reads).toEqual(restarts ? [append(1)] : [append(1), append(1), 'end'])
  const opened = wire.connections.map(({ openedUs }) => openedUs)
  expect([opened.length, new Set(opened).size, wire.problems]).toEqual([restarts ? 1 : 2, 1, []])
})

test('a closed socket resets a peer that still writes', () => {
  const { accepted, connect, wait } = twoMachines()
  const socket = connect()
  wait()
  accepted[0]?.close()
  socket.send(Buffer.from('a'))
  wait()
  expect([socket.read(), socket.read()]).toEqual(['end', 'reset'])
})

test.each([
  ['127.1.0.2', 80, 'n2'],
  ['127.0.0.1', 80, 'n1'],
  ['127.0.0.1', 8002, 'n2'],
  ['::1', 8002, 'n2'],
  ['127.0.0.1', 5432, 'n1'],
  ['192.0.2.1', 80, undefined],
])('from n1, %s:%s leads to %s', (address, port, machine) => {
  expect(twoMachines().network.route('n1', { address, port })).toBe(machine)
})

test.each([
  ['first', 'reset', [append(3)], [append(1), 'reset']],
  ['onward', undefined, [], [append(1), append(2), append(3)]],
] as const)('a hold of the extent %s keeps the order of each connection', (extent, atSender, during, after) => {
  const holds = new MessageHolds({}, () => undefined)
  const { connect, reads, wait } = twoMachines({}, { holds, tap: decodingTap(holds.listener()) })
  const [first, second] = [connect(), connect()]
  holds.begin(1, [link], { message: 'entries', extent })
  wait()
  for (const [at, socket] of [first, first, second].entries()) socket.send(Buffer.from(append(at + 1)))
  wait()
  expect([first.read(), reads.splice(0)]).toEqual([atSender, during])
  holds.end(1)
  wait()
  expect(reads.filter((text) => text !== append(3))).toEqual(after.slice(0, 2))
  expect(reads).toHaveLength(after.length)
})
