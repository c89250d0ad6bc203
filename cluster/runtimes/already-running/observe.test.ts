import { expect, test } from 'vitest'
import type { CommandedFault } from '../../interfaces/system.ts'
import { type FaultObservations, type Outage, observe, type Signal, silentNodes } from './observe.ts'

const us = (seconds: number): number => Math.round(seconds * 1_000_000)

/** Succeeds every 0.1 s for 20 s, except within the gaps. */
function signal(kind: Signal['kind'], node: string, ...gaps: readonly (readonly [number, number])[]): Signal {
  const times = Array.from({ length: 200 }, (_, tenth) => tenth / 10 + 0.05)
  const sentUs = times.filter((time) => !gaps.some(([from, until]) => time > from && time < until)).map(us)
  return { kind, node, ...(kind === 'copy' && { from: 'b' }), sentUs, timesUs: sentUs.map((each) => each + 10_000) }
}

function outage(control: Outage['control'], node: string, from: number, until: number): Outage {
  const times = { beganUs: us(from - 0.01), brokenUs: us(from), repairUs: us(until), repairedUs: us(until + 0.01) }
  return { control, node, ...(control === 'links' && { from: 'b' }), ...times }
}

/** Observes a fault of the node `a` from 10 s to 13 s. */
function observed(control: Outage['control'], { outages = [], ...given }: Partial<FaultObservations>) {
  const links = [{ from: 'b', to: 'a' }]
  const fault: CommandedFault = { control, nodes: ['a'], links, fromUs: us(10), untilUs: us(13) }
  const all = [...outages, outage(control, 'a', 10, 13)].sort((a, b) => a.beganUs - b.beganUs)
  const { result, text } = observe(fault, { signals: [], elections: [], delays: [], ...given, outages: all }) ?? {}
  return `${result}: ${text}`
}

const steady = signal('write', 'c')
const stopped = signal('write', 'a', [10, 13])
const election = (time: number) => ({ node: 'c', timeUs: us(time) })

test.each<[string, Partial<FaultObservations>, string]>([
  ['writes stop at one node', { signals: [stopped, steady] }, 'no write at a succeeded for 3.0 s'],
  ['writes stop everywhere', { signals: [stopped, signal('write', 'c', [10, 13])] }, 'no write at a'],
  ['writes stop when a lease ends', { signals: [signal('write', 'a', [11.5, 13]), steady] }, 'no write at a'],
  ['a replica stops following', { signals: [signal('copy', 'a', [10, 13]), steady] }, 'a saw no change made at b'],
  ['a replica stops applying', { signals: [signal('apply', 'a', [10, 13])] }, 'a applied no change'],
  [
    'writes stop, and the tester caused an earlier gap',
    { signals: [signal('write', 'a', [2, 4], [10, 13])], delays: [{ fromUs: us(2), untilUs: us(4) }] },
    'no write at a',
  ],
  ['the leader changes', { signals: [steady], elections: [election(11)] }, 'c became the leader'],
  [
    'writes stay away after the pause of another node',
    { signals: [signal('write', 'a', [9, 13]), steady], outages: [outage('pause', 'c', 9, 11)] },
    'no write at a succeeded for 1.4 s',
  ],
])('a cut is confirmed if %s', (_title, given, text) => {
  expect(observed('links', given)).toMatch(new RegExp(`^confirmed: commands cut 1 of 1 links, and ${text}`))
})

test.each<[string, Partial<FaultObservations>]>([
  ['nothing changes', { signals: [signal('write', 'a'), steady] }],
  ['the node also stalls without faults', { signals: [signal('write', 'a', [2, 4], [10, 13]), steady] }],
  ['the tester itself stalls', { signals: [stopped], delays: [{ fromUs: us(10.1), untilUs: us(13) }] }],
  ['the node had stalled before', { signals: [signal('write', 'a', [8, 13]), steady] }],
  ['the node stalls for a moment', { signals: [signal('write', 'a', [12.5, 13]), steady] }],
  ['all nodes stall for a while', { signals: [signal('write', 'a', [11.5, 13]), signal('write', 'c', [11.5, 12.9])] }],
  ['only a node without a cut link stalls', { signals: [signal('write', 'a'), signal('write', 'c', [10, 13])] }],
  ['the node is dead meanwhile', { signals: [stopped, steady], outages: [outage('crash', 'a', 10, 13)] }],
  [
    'the node is still starting',
    { signals: [signal('write', 'a', [8, 14]), steady], outages: [outage('crash', 'a', 8, 9)] },
  ],
  [
    'the node has lost its role in an earlier fault',
    { signals: [signal('write', 'a', [5, 20]), steady], outages: [outage('crash', 'c', 5, 6)] },
  ],
  ['leaders also change without faults', { elections: [election(3), election(11)] }],
  ['a kill explains the new leader', { elections: [election(11)], outages: [outage('crash', 'b', 9, 10)] }],
])('a cut is unconfirmed if %s', (_title, given) => {
  expect(observed('links', given)).toMatch(/^unconfirmed: commands cut 1 of 1 links, but/)
})

test.each(['crash', 'pause'] as const)('one response refutes a %s, and silence confirms it', (control) => {
  const responses = (...gaps: [number, number][]) => ({ signals: [signal('response', 'a', ...gaps)] })
  expect(observed(control, responses([10, 12], [12.1, 13]))).toMatch(/^refuted: a responded 2.1 s after the command/)
  expect(observed(control, responses([10.1, 13]))).toBe('confirmed: a did not respond for 2.9 s')
  expect(observed(control, responses([0, 20]))).toMatch(/^unconfirmed/)
  expect(observed(control, { ...responses([9, 14]), outages: [outage('links', 'a', 9, 14)] })).toMatch(/^unconfirmed/)
})

test('a node whose port closed has crashed, even if a supervisor restarts it', () => {
  const fault = { control: 'crash', nodes: ['a'], links: [], fromUs: us(10), untilUs: us(13) }
  const outages = [{ ...outage('crash', 'a', 10, 13), hasClosedPort: true }]
  expect(observe(fault, { outages, signals: [signal('response', 'a', [10, 12])], elections: [], delays: [] })).toEqual({
    result: 'confirmed',
    text: 'a died, but was back 2.1 s later, before `restart`',
  })
})

test('a node is silent if it replied before the faults, but not after them', () => {
  const signals = [signal('contact', 'a', [10, 20]), signal('contact', 'b', [10, 15]), signal('contact', 'c', [0, 20])]
  expect(silentNodes([outage('pause', 'a', 10, 13)], signals)).toEqual(['a'])
  expect(silentNodes([], signals)).toEqual([])
})
