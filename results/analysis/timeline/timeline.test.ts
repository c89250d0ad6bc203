import { expect, test } from 'vitest'
import { type Link, peerLinks } from '../../../cluster/interfaces/controls.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence, PlannedFault } from '../../../nemesis/plan/plan.ts'
import { bandsOf } from '../../html/run/panels/bands.ts'
import { isolationsOf } from './isolations.ts'
import { phasesOf } from './phases.ts'
import { type Period, timelineOf } from './timeline.ts'

const nodes = ['n1', 'n2', 'n3']
const started = nodes.map((node): SystemEvent => ({ timeUs: -1, type: 'node-started', node }))
const links = peerLinks(nodes).filter(({ from }) => from === 'n1')

test('a reign ends when the node changes its role or dies, and two may overlap', () => {
  const role = (timeUs: number, node: string, name: 'leader' | 'follower', term: number): SystemEvent => ({
    timeUs,
    type: 'trace',
    node,
    event: { type: 'role', role: name, term },
  })
  const events = [
    role(10, 'n1', 'leader', 1),
    role(30, 'n2', 'leader', 2),
    role(40, 'n1', 'follower', 2),
    death(50, 'n2'),
    death(55, 'n3'),
    role(60, 'n3', 'leader', 3),
  ]
  expect(timelineOf(events).reigns).toMatchObject([
    { node: 'n1', term: 1, fromUs: 10, toUs: 40 },
    { node: 'n2', term: 2, fromUs: 30, toUs: 50 },
    { node: 'n3', term: 3, fromUs: 60, toUs: Infinity },
  ])
})

test('a death ends a pause, and the node is down until it is ready', () => {
  const timeline = timelineOf([
    { timeUs: 1, type: 'node-paused', node: 'n1' },
    death(2, 'n1'),
    { timeUs: 3, type: 'node-started', node: 'n1' },
    { timeUs: 4, type: 'node-ready', node: 'n1' },
  ])
  const phases = phasesOf(timeline, nodes, { fromUs: 0, toUs: 9 })
  expect(phases.map((phase) => phase.nodes.get('n1'))).toEqual(['running', 'paused', 'dead', 'starting', 'running'])
  expect(timeline.down.map(times)).toEqual(['2-4'])
})

test.each([
  ['entries', 'onward', '20-70'],
  ['entries', 'each', '40-70'],
  ['entries', 'first', '40-70'],
  ['any', 'onward', '10-70'],
  ['any', 'each', '10-70'],
  ['any', 'first', '40-70'],
] as const)(
  'a hold of %s with the extent %s, and then a partition, isolate a node for %s',
  (message, extent, period) => {
    const link: Link = { from: 'n1', to: 'n2' }
    const events: SystemEvent[] = [
      ...started,
      { timeUs: 20, type: 'message-held', id: 1, link, message },
      { timeUs: 40, type: 'messages-released', id: 1, link, count: 5 },
      ...partition(40, 70),
    ]
    const timeline = timelineOf(events, [fault('hold', 10, 40, { pick: message, draw: 0, extent })])
    expect(nodes.map((node) => isolationsOf(timeline, node).map(times))).toEqual([[period], [], []])
  },
)

test('the bar of a partition ends when its links have healed, unless another partition kept them cut', () => {
  const evidence = [fault('partition', 10, 30), fault('weather', 15, 60), fault('partition', 20, 50)]
  expect(bandsOf({ events: partition(10, 70), evidence }, 99).map(times)).toEqual(['10-30', '15-60', '20-70'])
})

function times({ fromUs, toUs }: Period): string {
  return `${fromUs}-${toUs}`
}

function death(timeUs: number, node: string): SystemEvent {
  return { timeUs, type: 'node-dead', node, wanted: true, how: 'SIGKILL' }
}

function partition(fromUs: number, toUs: number): SystemEvent[] {
  return [
    ...links.map((link): SystemEvent => ({ timeUs: fromUs, type: 'link-cut', link })),
    ...links.map((link): SystemEvent => ({ timeUs: toUs, type: 'link-healed', link, held: 1, destroyed: 0 })),
  ]
}

function fault(
  name: string,
  beganUs: number,
  endedUs: number,
  target: PlannedFault['target'] = { pick: 'one', draw: 0 },
): FaultEvidence {
  const planned = { id: name, fault: name, target, begin: { atMs: 0 }, forMs: 1 }
  return { planned, beganUs, endedUs, resolved: { nodes: ['n1'], links, text: 'n1' }, effect: 'it took effect' }
}
