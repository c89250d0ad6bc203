import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { NodeStatus } from '../../interfaces/system.ts'
import type { ReportedEvent } from '../../interfaces/system-event.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { definedNodes, type Roster } from '../nodes.ts'
import { followLog, NodeMonitor } from './node-monitor.ts'

test('after a connection has failed, the next question about a node opens another one', async () => {
  let connections = 0
  const definition = {
    nodes: 1,
    ports: {},
    start: () => ['true'],
    async connect() {
      if (++connections === 1) throw new Error('refused')
    },
    operations: { read: () => null, write: () => undefined },
    applied: () => 7,
  }
  const [node] = definedNodes({ definition, directory: '/', ports: { n1: {} }, shared: {}, options: {} })
  const monitor = new NodeMonitor(definition, [node!], realClock())
  monitor.follow(node!, () => undefined)
  const status = () => new Promise<NodeStatus | undefined>((done) => monitor.status(node!, 600_000, done))
  expect(await status()).toBeUndefined()
  expect(await status()).toMatchObject({ applied: 7 })
})

test('an event after a line of 50 MB is found at once', { timeout: 10_000 }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-log-'))
  const path = join(directory, 'n1.log')
  const events: ReportedEvent[] = []
  const logEvents = { 'leader-elected': /leads term (?<term>\d+)/ }
  const unfollow = followLog({ path, clock: realClock(), logEvents, trace: (event) => events.push(event) })
  writeFileSync(path, `${'x'.repeat(50_000_000)}\nn1 leads term 7\n`)
  unfollow()
  expect(events).toEqual([{ type: 'role', role: 'leader', term: 7, isLogged: true }])
  rmSync(directory, { recursive: true })
})

test('polls that fail are reported once, and so is the next response', { tags: ['slow'] }, async () => {
  let polls = 0
  const leads = () => (++polls < 3 ? Promise.reject(new Error('busy')) : false)
  const definition = { ports: {}, start: () => [], connect: () => undefined, operations: {}, leads }
  const nodes = definedNodes({ definition, directory: '/', ports: { n1: {} }, shared: {}, options: {} })
  const monitor = new NodeMonitor(definition, nodes, realClock())
  const events: ReportedEvent[] = []
  await new Promise<void>((done) => monitor.follow(nodes[0]!, (event) => events.push(event) === 2 && done()))
  monitor.close()
  expect(events).toEqual([false, true].map((areAnswered) => ({ type: 'polls', areAnswered })))
})

test('a removed node does not count as a second leader, and a wiped one need not respond', async () => {
  const definition = { ports: {}, start: () => [], connect: () => undefined, operations: {}, leads: () => true }
  const roster: Roster = { generations: new Map() }
  const ports = { n1: {}, n2: {}, n3: {} }
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options: {}, roster })
  const monitor = new NodeMonitor(definition, nodes, realClock())
  await Promise.all(nodes.slice(0, 2).map((node) => new Promise((onRole) => monitor.follow(node, onRole))))
  const agreesWith = (members: readonly string[]): boolean => {
    roster.members = members
    return monitor.hasOneLeader()
  }
  expect([['n1', 'n2'], ['n1', 'n3'], ['n1']].map(agreesWith)).toEqual([false, false, true])
  monitor.close()
})

test.each([
  ['a term', { leads: () => ({ term: 4 }) }, { term: 4 }],
  ['no term', { leads: () => true }, { term: 1, isAmbiguous: true }],
  ['a term and a shard', { leads: () => ({ term: 4 }), group: () => 'a' }, { term: 4, group: 'a' }],
  ['an unknown shard', { leads: () => ({ term: 4 }), group: () => undefined }, { term: 4, isAmbiguous: true }],
])('the report of a leader with %s says whether its term can be compared', async (_title, fields, expected) => {
  const definition = { ports: {}, start: () => [], connect: () => undefined, operations: {}, ...fields }
  const nodes = definedNodes({ definition, directory: '/', ports: { n1: {} }, shared: {}, options: {} })
  const monitor = new NodeMonitor(definition, nodes, realClock())
  const event = await new Promise((onRole) => monitor.follow(nodes[0]!, onRole))
  monitor.close()
  expect(event).toEqual({ type: 'role', role: 'leader', ...expected })
})
