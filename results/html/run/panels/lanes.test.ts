import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { lanesOf } from './lanes.ts'

const role = (node: string, atS: number, role: 'leader' | 'candidate'): SystemEvent => ({
  timeUs: atS * 1e6,
  type: 'trace',
  node,
  event: { type: 'role', role, term: 1 },
})
const death = (node: string, atS: number, more = {}): SystemEvent[] => [
  { timeUs: atS * 1e6, type: 'node-dead', node, wanted: true, how: 'SIGKILL', ...more },
  { timeUs: (atS + 0.1) * 1e6, type: 'node-started', node },
  { timeUs: (atS + 0.2) * 1e6, type: 'node-ready', node },
]

test('each node has a lane with its roles and all its deaths in the period', () => {
  const events = [
    ...['n2', 'n10', 'n1'].map((node): SystemEvent => ({ timeUs: -1, type: 'node-started', node })),
    role('n1', 0, 'leader'),
    ...[1, 3, 4, 5, 6, 7, 20].flatMap((atS) => death('n2', atS)),
    ...death('n1', 8, { cause: 'power-cut' }),
    role('n2', 8.5, 'candidate'),
    role('n2', 9, 'leader'),
  ].sort((a, b) => a.timeUs - b.timeUs)
  const lanes = lanesOf({ events, evidence: [] }, { fromUs: 2e6, toUs: 10e6 })
  expect(lanes.map(({ name, text }) => `${name} ${text}`)).toEqual([
    'n1 leader, power cut at 8.000 s',
    'n2 killed 5 times, candidate, leader',
    'n10 running, not leading',
  ])
  expect(lanes[1]?.bars.filter(({ state }) => state === 'dead').map(({ start }) => start / 1e6)).toEqual([
    3, 4, 5, 6, 7,
  ])
})

test.for<[object, number, string]>([
  [{ wanted: false }, 18, 'crashed at 17.000 s'],
  [{ wanted: false }, 23, 'crashed at 17.000 s, power cut at 22.000 s'],
  [{ wanted: false, cause: 'runaway' }, 18, 'stopped at 17.000 s'],
  [{ cause: 'disk' }, 18, 'died of a disk fault at 17.000 s'],
])('a death with %j and a later power cut each have their own time, in a picture until %d s', ([how, toS, text]) => {
  const start: SystemEvent = { timeUs: 0, type: 'node-started', node: 'n1' }
  const events = [start, ...death('n1', 17, how).slice(0, 1), ...death('n1', 22, { cause: 'power-cut' })]
  expect(lanesOf({ events, evidence: [] }, { fromUs: 16e6, toUs: toS * 1e6 })[0]?.text).toBe(text)
})
