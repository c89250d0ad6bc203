import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Network, type NetworkOptions, type Socket } from './network.ts'

const link = { from: 'n1', to: 'n2' }

function twoMachines(world: NetworkOptions['world'] = {}) {
  const clock = new Scheduler()
  const network = new Network({ clock, random: seededRandom(1), world, emit: () => undefined })
  network.addMachine('n1', '127.1.0.1', [80, 8001])
  network.addMachine('n2', '127.1.0.2', [80, 8002])
  const accepted: Socket[] = []
  const reads: string[] = []
  network.listen('n2', 80, (socket) => {
    accepted.push(socket)
    socket.onReadable = () => {
      while (socket.isReadable) reads.push(String(socket.read()))
    }
  })
  const wait = () => clock.runUntil(clock.monotonicUs() + 1e6)
  const connect = (from = 'n1') => network.connect({ from, to: 'n2' }, { address: '127.1.0.2', port: 80 }, () => 0)
  return { clock, network, accepted, reads, wait, connect }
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
