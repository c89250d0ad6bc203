import type { HistoryEvent } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { countCoveragePoints } from './count.ts'

const role = (
  timeUs: number,
  node: string,
  role: 'leader' | 'follower',
  term: number,
  group?: string,
): SystemEvent => ({
  timeUs,
  type: 'trace',
  node,
  event: { type: 'role', role, term, ...(group === undefined ? {} : { group }) },
})
const leads = (timeUs: number, node: string, term: number, group?: string) => role(timeUs, node, 'leader', term, group)
const step = (timeUs: number, node: string, what: 'started' | 'paused' | 'resumed'): SystemEvent => ({
  timeUs,
  node,
  type: `node-${what}`,
})
const dead = (timeUs: number, node: string, more = {}): SystemEvent => ({
  timeUs,
  type: 'node-dead',
  node,
  wanted: true,
  how: 'SIGKILL',
  ...more,
})
const cut = (timeUs: number, from: string, to: string): SystemEvent => ({
  timeUs,
  type: 'link-cut',
  link: { from, to },
})
const op = (timeUs: number, node: string, more: Partial<HistoryEvent> = {}): HistoryEvent[] => [
  { index: 0, process: 0, f: 'write', node, ...more, type: 'invoke', timeUs },
  { index: 1, process: 0, f: 'write', node, type: 'ok', ...more, timeUs: timeUs + 2 },
]

test.each([
  ['another node takes over twice', [leads(-1, 'n1', 1), leads(1, 'n2', 2), leads(2, 'n1', 3)], 2],
  ['the leader is elected again', [leads(-1, 'n1', 1), leads(1, 'n1', 2)], 0],
  ['the cluster is still starting', [leads(-2, 'n1', 1), leads(-1, 'n2', 2)], 0],
  [
    'an old leader comes back with its term',
    [leads(-1, 'n1', 1), dead(1, 'n1'), leads(2, 'n2', 2), leads(3, 'n1', 1)],
    1,
  ],
  ['a log names no terms', [leads(-1, 'n1', 0), leads(1, 'n2', 0)], 1],
  ['each group has its leader', [leads(1, 'n1', 1, 'a'), leads(2, 'n2', 2, 'b'), leads(3, 'n1', 3)], 0],
  ['one group changes its leader', [leads(1, 'n1', 9, 'a'), leads(2, 'n2', 1, 'b'), leads(3, 'n3', 2, 'b')], 1],
])('leader changes, if %s', (_title, events, times) => {
  expect(countCoveragePoints({ events, history: [] })['leader-change']).toBe(times)
})

test.each([
  ['it still acts as leader', [leads(10, 'n2', 2)], 0, 2],
  ['it steps down', [leads(10, 'n2', 2), role(30, 'n1', 'follower', 2)], 0, 1],
  ['it may have stepped down before the poll', [leads(10, 'n2', 2), role(30, 'n1', 'follower', 2)], 15, 0],
  ['it is dead', [dead(8, 'n1'), leads(10, 'n2', 2)], 0, 0],
  ['the other leader has another group', [leads(1, 'n1', 1, 'a'), leads(10, 'n2', 2, 'b')], 0, 0],
])('requests to a deposed leader, if %s', (_title, events, lateUs, times) => {
  const history = [...op(5, 'n1'), ...op(20, 'n1'), ...op(25, 'n2'), ...op(40, 'n1')]
  expect(countCoveragePoints({ events: [leads(0, 'n1', 1), ...events], history }, lateUs)['deposed-leader']).toBe(times)
})

const write = op(10, 'n2')
test.each([
  ['it was dead during a write', [dead(5, 'n1')], write, 1],
  ['it died after the write was sent', [dead(11, 'n1')], write, 0],
  ['the write timed out', [dead(5, 'n1')], op(10, 'n2', { type: 'info' }), 0],
  ['a transaction only read', [dead(5, 'n1')], op(10, 'n2', { f: 'txn', value: [['r', 'x', null]] }), 0],
  ['it was paused until it died', [step(5, 'n1', 'paused'), dead(20, 'n1')], write, 1],
  ['it could catch up', [step(5, 'n1', 'paused'), step(15, 'n1', 'resumed'), dead(20, 'n1')], write, 0],
  ['it was isolated until it died', [cut(5, 'n2', 'n1'), cut(5, 'n3', 'n1'), dead(20, 'n1')], write, 1],
  ['one peer could reach it', [cut(5, 'n2', 'n1'), dead(20, 'n1')], write, 0],
])('restarts of a lagging node, if %s', (_title, faults, history, times) => {
  const events = [...['n1', 'n2', 'n3'].map((node) => step(-1, node, 'started')), ...faults, step(30, 'n1', 'started')]
  expect(countCoveragePoints({ events, history })['lagging-restart']).toBe(times)
})

test('only power cuts with unsynced data and deaths at crash points count', () => {
  const deaths = [{}, { lostBytes: 0 }, { lostBytes: 9 }, { hadUnsyncedData: true }, { cause: 'crash-point' }]
  const events = deaths.map((more) => dead(1, 'n1', more))
  expect(countCoveragePoints({ events, history: [] })).toMatchObject({ 'unsynced-power-cut': 2, 'crash-point': 1 })
})
