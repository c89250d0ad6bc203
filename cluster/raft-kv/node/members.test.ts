import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import type { ApiAnswer } from '../../interfaces/program/program-api.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { Audit } from '../audit/audit.ts'
import { SimNode } from '../sim/node.ts'
import { raftKv } from './raft-kv.ts'

const nodes = ['n1', 'n2', 'n3']

/** Three founders, led by n1. `call` returns the response to a request, after a simulated second. */
function cluster() {
  const scheduler = new Scheduler()
  const audit = new Audit()
  const running = new Map<string, SimNode>()
  const start = (id: string, joins = {}) => {
    running.get(id)?.kill()
    const options = { snapshotEvery: 2, keepEntries: 0, preVote: false, checkQuorum: false }
    const node = new SimNode(
      raftKv,
      { id, nodes, addresses: { n3: 'http://n3' }, peerAddresses: { n1: 'host:1', n2: 'host:2' }, options, ...joins },
      {
        scheduler,
        random: seededRandom(1),
        crashPoints: undefined,
        onTrace: undefined,
        send: (from, to, message) => scheduler.after(1000, () => running.get(to)?.deliver(from.id, message)),
        trace: (from, events) => {
          for (const event of events) audit.observe({ timeUs: scheduler.monotonicUs(), node: from, event })
        },
        died: (_, { how }) => expect.fail(how),
        report() {},
        ready() {},
        log() {},
      },
    )
    running.set(id, node)
    node.start()
  }
  const wait = () => scheduler.runUntil(scheduler.monotonicUs() + 1_000_000)
  const call = (id: string, line: string, body?: unknown) => {
    const [method = '', path = ''] = line.split(' ')
    const answers: ApiAnswer[] = []
    running.get(id)?.handle({ method, path, body }, (answer) => answers.push(answer))
    wait()
    return answers.map((answer) => ({ status: answer.status, ...answer.body }))[0]
  }
  for (const id of nodes) start(id)
  wait()
  for (const id of nodes) call(id, 'POST /leader', { to: 'n1' })
  return { start, call, running, audit }
}

const voters = (...ids: string[]) => ids.map((id) => ({ id, isLearner: false }))

test('a wiped node joins as a new member, catches up from a snapshot, and can lead after a restart', () => {
  const { start, call, running, audit } = cluster()
  call('n1', 'PUT /kv/a', { value: 1 })
  expect(call('n1', 'DELETE /members/n3')).toMatchObject({ status: 200, members: voters('n1', 'n2'), removed: ['n3'] })
  start('n3', { joinsAs: 'n3.1' })
  for (let i = 0; i < 5; i++) call('n1', 'PUT /kv/b', { value: i })
  expect(call('n3', 'GET /status')).toMatchObject({ id: 'n3.1', term: 0, members: [] })
  expect(call('n1', 'POST /members', { id: 'n3.1', node: 'n3' })).toMatchObject({
    members: [...voters('n1', 'n2'), { id: 'n3.1', node: 'n3', isLearner: true }],
  })
  expect(call('n3', 'GET /status')).toMatchObject({ counters: { snapshotsInstalled: 1 } })
  running.get('n3')?.kill()
  running.get('n3')?.start()
  expect(call('n1', 'GET /members')).toMatchObject({ members: voters('n1', 'n2', 'n3.1') })
  expect(call('n1', 'POST /leader', { to: 'n3.1' })).toEqual({ status: 200, leader: 'n3.1' })
  expect(call('n2', 'GET /members')).toMatchObject({ status: 409, leader: 'n3', address: 'http://n3' })
  expect(call('n3', 'GET /kv/a')).toMatchObject({ value: 1 })
  expect(call('n3', 'DELETE /members/n3.1')).toMatchObject({ status: 200, removed: ['n3', 'n3.1'] })
  expect(call('n3', 'GET /kv/a')).toMatchObject({ status: 409 })
  expect(audit.result()).toEqual({})
})

test('a new member may have the address of a founder only after its removal', () => {
  const { call } = cluster()
  const add = () => call('n1', 'POST /members', { id: 'n4', peer: 'host:2' })
  expect(add()).toMatchObject({ status: 409, error: 'node_in_use' })
  call('n1', 'DELETE /members/n2')
  expect(add()).toMatchObject({ status: 200 })
})

test('a transfer to a dead node fails, and the leader then accepts writes again', () => {
  const { call, running } = cluster()
  running.get('n2')?.kill()
  expect(call('n1', 'POST /leader', { to: 'n2' })).toMatchObject({ status: 503, error: 'perhaps_done' })
  expect(call('n1', 'PUT /kv/a', { value: 1 })).toMatchObject({ status: 200 })
})

test('a leader without a quorum lists no members, and refuses a second change', () => {
  const { call, running } = cluster()
  for (const id of ['n2', 'n3']) running.get(id)?.kill()
  expect([call('n1', 'GET /members'), call('n1', 'DELETE /members/n3')]).toEqual([undefined, undefined])
  expect(call('n1', 'DELETE /members/n3')).toMatchObject({ status: 503, reason: 'change_in_progress' })
})

test.each([
  ['DELETE /members/n9', undefined, 404, 'n9 is not a member; the members are n1, n4'],
  ['DELETE /members/n2', undefined, 410, 'n2 was removed'],
  ['DELETE /members/n1', undefined, 409, 'n1 is the only voter'],
  ['POST /members', { id: 'n2' }, 410, 'needs a new id'],
  ['POST /members', { id: 'n1' }, 409, 'n1 is already a member'],
  ['POST /members', { id: 'n1.1', node: 'n1' }, 409, 'another member has the node or the address'],
  ['POST /members', { id: 'n5', peer: 'host:4' }, 409, 'another member has the node or the address'],
  ['POST /members', { id: 'n5', peer: 'host:1' }, 409, 'another member has the node or the address'],
  ['POST /members', { id: 'n5' }, 400, 'the address of n5 is not known'],
  ['POST /members', { id: 'n5', peer: 'http://host:5' }, 400, 'expected {"peer": "HOST:PORT"}'],
  ['POST /members', { id: 'n5', peer: 'host:0' }, 400, 'expected {"peer": "HOST:PORT"}'],
  ['POST /members', { id: 'n5', peer: 'host:5', isLearner: false }, 400, 'no such field: isLearner'],
  ['POST /members', { id: 5 }, 400, 'got 5'],
  ['POST /members', undefined, 400, 'got nothing'],
  ['DELETE /members', undefined, 405, 'use GET, POST'],
  ['DELETE /members/', undefined, 400, 'expected /members/ID'],
  ['GET /members/n1', undefined, 405, 'use DELETE'],
  ['POST /leader', { to: 'n4' }, 409, 'n4 is a learner'],
  ['POST /leader', { to: 'n2' }, 404, 'n2 is not a member'],
  ['POST /leader', {}, 400, 'expected {"to"'],
  ['GET /leader', undefined, 405, 'use POST'],
])('%s with %j is refused with status %i: %s', (line, body, status, message) => {
  const { call } = cluster()
  for (const id of ['n2', 'n3']) call('n1', `DELETE /members/${id}`)
  call('n1', 'POST /members', { id: 'n4', peer: 'host:4' })
  expect(call('n1', line, body)).toMatchObject({ status, message: expect.stringContaining(message) })
})
