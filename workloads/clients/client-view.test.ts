import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { Reply } from '../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../fixtures/scripted-system.ts'
import { ClientView } from './client-view.ts'

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']
const system = new ScriptedSystem({ nodes, scheduler: new Scheduler() })
const { leaders } = system
const make = (client = 0) => new ClientView(client, nodes, seededRandom(1))
const believed = (view: ClientView) => view.nodeFor({ at: 'leader' }, leaders)
const info: Reply = { type: 'info', error: 'time-out', contact: 'timed-out' }
const refused: Reply = { type: 'fail', error: 'connection refused', contact: 'not-sent' }
const notLeader = (leader: string): Reply => ({ type: 'fail', error: 'not_leader', contact: 'not-leader', leader })
const ok: Reply = { type: 'ok', output: { value: 1 } }

test('clients send their first ops to different nodes', () => {
  expect([0, 1, 4, 5].map((client) => believed(make(client)))).toEqual(['n1', 'n2', 'n5', 'n1'])
})

describe('the node that a client believes to be the leader after', () => {
  test.each([
    ['an ok', [['n1', ok]], 'n1'],
    ['an indeterminate end', [['n1', info]], 'n2'],
    ['a failure without a hint', [['n1', refused]], 'n2'],
    ['a failure with a hint', [['n1', notLeader('n4')]], 'n4'],
    ['a hint from a node it did not believe in', [['n5', notLeader('n4')]], 'n4'],
    ['a time-out at a node it did not believe in', [['n5', info]], 'n1'],
    ['a hint to an unknown node', [['n1', notLeader('n9')]], 'n2'],
    ['a node that names itself', [['n1', notLeader('n1')]], 'n2'],
    // Both nodes are on the same side of a partition, and the majority is on the other side.
    [
      'a hint back to the node that just did not answer',
      [
        ['n1', info],
        ['n2', notLeader('n1')],
      ],
      'n3',
    ],
    [
      'a hint back after an ok in between',
      [
        ['n1', info],
        ['n2', ok],
        ['n2', notLeader('n1')],
      ],
      'n1',
    ],
    [
      'a failure of every node',
      [
        ['n1', refused],
        ['n2', refused],
        ['n3', refused],
        ['n4', refused],
        ['n5', refused],
      ],
      'n1',
    ],
  ] as const)('%s', (_title, replies, expected) => {
    const view = make()
    for (const [node, reply] of replies) view.learn(node, reply)
    expect(believed(view)).toBe(expected)
  })
})

test('`previous` means the believed leader until there has been a second leader', () => {
  const view = make(2)
  expect(view.nodeFor({ at: 'previous' }, leaders)).toBe('n3')
  const fresh = new ScriptedSystem({ nodes, scheduler: new Scheduler() })
  fresh.elect('n4', 1)
  fresh.elect('n5', 2)
  expect(view.nodeFor({ at: 'previous' }, fresh.leaders)).toBe('n4')
  expect(view.nodeFor({ at: 'any', draw: 7 }, fresh.leaders)).toBe('n3')
})

test('the back-off grows up to 100 ms and starts anew after an ok', () => {
  const view = make()
  const waits = Array.from({ length: 12 }, () => view.learn('n1', refused))
  expect(waits[0]).toBeGreaterThanOrEqual(5_000)
  expect(waits[0]).toBeLessThanOrEqual(20_000)
  expect(waits.slice(6)).toEqual([100_000, 100_000, 100_000, 100_000, 100_000, 100_000])
  expect(view.learn('n1', ok)).toBe(0)
  expect(view.learn('n1', refused)).toBeLessThanOrEqual(20_000)
  const again = make()
  expect(Array.from({ length: 12 }, () => again.learn('n1', refused))).toEqual(waits)
})

test('a client that prefers the leader sends a refusing node every fifth of its requests, until it serves one', () => {
  const view = make()
  const fiveFor = (node: string) => Array.from({ length: 5 }, () => view.preferred(node)).join()
  expect(fiveFor('n3')).toBe('n3,n3,n3,n3,n3')
  view.learn('n3', refused)
  expect(fiveFor('n3')).toBe('n1,n1,n1,n1,n3')
  view.learn('n3', refused)
  expect(fiveFor('n3')).toBe('n1,n1,n1,n1,n3')
  view.learn('n3', ok)
  expect(fiveFor('n3')).toBe('n3,n3,n3,n3,n3')
})
