import { expect, test } from 'vitest'
import { Scheduler } from '../runtimes/sim/scheduler.ts'
import { LeaderTracker, SystemEvents } from './events.ts'

test.each([
  ['no leader yet', [], undefined, undefined],
  ['one leader', [['n1', 1]], 'n1', undefined],
  [
    'two leaders',
    [
      ['n1', 1],
      ['n2', 2],
    ],
    'n2',
    'n1',
  ],
  [
    'the second is elected again',
    [
      ['n1', 1],
      ['n2', 2],
      ['n2', 3],
    ],
    'n2',
    'n1',
  ],
  [
    'the first is elected again',
    [
      ['n1', 1],
      ['n2', 2],
      ['n1', 3],
    ],
    'n1',
    'n2',
  ],
  [
    'a late event of an old term',
    [
      ['n1', 1],
      ['n3', 5],
      ['n2', 4],
    ],
    'n3',
    'n1',
  ],
  [
    'two leaders in one term',
    [
      ['n1', 1],
      ['n2', 1],
    ],
    'n2',
    'n1',
  ],
] as const)('newest and previous leader: %s', (_title, elections, newest, previous) => {
  const leaders = new LeaderTracker()
  for (const [node, term] of elections)
    leaders.observe({ timeUs: 0, type: 'trace', node, event: { type: 'role', role: 'leader', term } })
  expect([leaders.newest, leaders.previous]).toEqual([newest, previous])
})

test.each([
  ['the newest leader', ['n1 leads 1', 'n2 leads 2'], ['n2'], []],
  ['the only leader has stepped down', ['n1 leads 1', 'n1 follows 2'], [undefined], ['n1']],
  ['the newest has stepped down', ['n1 leads 1', 'n2 leads 2', 'n2 follows 2', 'n3 follows 2'], ['n1'], ['n2']],
  ['a leader that is elected again', ['n1 leads 1', 'n1 follows 2', 'n1 leads 3'], ['n1'], []],
  ['the newest has died', ['n1 leads 1', 'n2 leads 2', 'n2 dies'], [undefined], []],
  ['two groups', ['n1 leads 7 a', 'n2 leads 1 b', 'n3 leads 2 b'], ['n1', 'n3'], []],
])('the leader that a fault hits: %s', (_title, steps, leaders, steppedDown) => {
  const events = new SystemEvents(new Scheduler())
  for (const [node = '', what, term, group] of steps.map((step) => step.split(' '))) {
    const role = {
      role: what === 'leads' ? 'leader' : 'follower',
      term: Number(term),
      ...(group && { group }),
    } as const
    if (what === 'dies') events.emit({ type: 'node-dead', node, wanted: true, how: 'SIGKILL' })
    else events.emit({ type: 'trace', node, event: { type: 'role', ...role } })
  }
  expect([...new Set([0, 1, 2].map((draw) => events.actingLeader(draw)))]).toEqual(leaders)
  expect(events.steppedDown()).toEqual(steppedDown)
})
