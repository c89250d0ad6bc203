/** The cause, the name and the lanes of a stale read state only a role that was observed. */
import { expect, test } from 'vitest'
import { peerLinks } from '../../../cluster/interfaces/controls.ts'
import type { ReportedEvent, SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { causeOfFailure } from '../../findings/origins.ts'
import { explain } from '../../headline/why.ts'
import { lanesOf } from '../../html/run/panels/lanes.ts'
import { shownOperation } from '../../store/operations.ts'
import { originOf } from './origin.ts'

const nodes = ['n1', 'n2', 'n3']
const started = nodes.map((node): SystemEvent => ({ timeUs: 0, type: 'node-started', node }))
const report = (second: number, event: ReportedEvent, node = 'n1'): SystemEvent => ({
  timeUs: second * 1e6,
  type: 'trace',
  node,
  event,
})
const elected = { type: 'role', role: 'leader', term: 1 } as const
const polled = report(1, elected)
const logged = (second: number) => report(second, { ...elected, isLogged: true })
const follows = (second: number) => report(second, { ...elected, role: 'follower' })
const polls = (second: number, areAnswered: boolean) => report(second, { type: 'polls', areAnswered })
const successor = report(5, { ...elected, term: 2 }, 'n2')
const isolated = peerLinks(nodes)
  .filter(({ from, to }) => from === 'n1' || to === 'n1')
  .map((link): SystemEvent => ({ timeUs: 3e6, type: 'link-cut', link }))
const paused: SystemEvent[] = [
  { timeUs: 3e6, type: 'node-paused', node: 'n1' },
  polls(3.3, false),
  { timeUs: 7e6, type: 'node-resumed', node: 'n1' },
]
const restarted: SystemEvent[] = [
  { timeUs: 4e6, type: 'node-dead', node: 'n1', wanted: true, how: 'SIGKILL', cause: 'kill' },
  { timeUs: 6e6, type: 'node-started', node: 'n1' },
  { timeUs: 6e6, type: 'node-ready', node: 'n1' },
]
const [open, follower, deposed] = ['stale-read', 'stale-read-from-follower', 'stale-read-from-deposed-leader']

test.each<[string, string, SystemEvent[]]>([
  ['logs only its election', open, [logged(1)]],
  ['logs only its election, and is isolated', open, [logged(1), ...isolated]],
  ['logs the same term again later', deposed, [logged(1), logged(11)]],
  ['would log its step-down', deposed, [report(1, { ...elected, isLogged: true, logsStepDown: true })]],
  ['logs its step-down later', deposed, [logged(1), report(11, { ...elected, role: 'follower', isLogged: true })]],
  ['claims to lead in each poll', deposed, [polled]],
  ['has stopped responding to polls', open, [polled, polls(3, false)]],
  ['misses polls, and then follows', open, [polled, polls(3, false), follows(12), polls(12, true)]],
  ['misses polls, and then still leads', deposed, [polled, polls(3, false), polls(12, true)]],
  ['has never responded to a poll', open, [polls(1, false)]],
  ['still leads after a pause', deposed, [polled, ...paused, polls(7.1, true)]],
  ['follows after a pause', follower, [polled, ...paused, follows(7.1), polls(7.1, true)]],
  ['responds to no poll after a pause', open, [polled, ...paused]],
  ['has stepped down in its partition', follower, [polled, ...isolated, follows(6)]],
  ['has restarted in its partition', follower, [logged(1), ...isolated, ...restarted]],
])('if n1 %s, its read after the election of n2 is a %s', (_title, name, own) => {
  const events = [...started, ...own, successor].sort((a, b) => a.timeUs - b.timeUs)
  const problem = problemOf(events, 'n2', 'n1')
  expect(causeOfFailure(problem).name).toBe(name)
  expect(/still acted as leader/.test(explain(problem).why ?? '')).toBe(name === deposed)
  const [lane] = lanesOf({ events, evidence: [] }, { fromUs: 9e6, toUs: 10e6 })
  expect(lane?.bars.some(({ state }) => state === 'leader')).toBe(name === deposed)
  if (name === open) expect(lane?.text).not.toContain('not leading')
})

test('the role is open if the next poll shows a step-down, or if no node reports roles', () => {
  for (const events of [[polled, successor, follows(10.1)], isolated])
    expect(causeOfFailure(problemOf([...started, ...events], 'n2', 'n1')).name).toBe(open)
})

test('a leader that is still isolated since its last poll is a deposed leader', () => {
  const events = [...started, polled, ...isolated, successor, follows(10.1)]
  expect(causeOfFailure(problemOf(events, 'n2', 'n1')).name).toBe(deposed)
})

test('the name has the role of the node that gave the old value', () => {
  expect(causeOfFailure(problemOf([...started, polled, ...isolated, successor], 'n1', 'n3')).name).toBe(follower)
})

/** The first node returns a value at 9 s, and the second one lacks it at 10 s. */
function problemOf(events: readonly SystemEvent[], ...readers: [string, string]) {
  const operations = readers.map((node, at) => {
    const read = { process: at, f: 'read', key: 'k', node, value: null, timeUs: (9 + at) * 1e6 }
    return {
      invocation: { ...read, index: 2 * at, type: 'invoke', timeUs: read.timeUs - 1000 },
      completion: { ...read, index: 2 * at + 1, type: 'ok', value: at === 0 ? 1 : null },
    } as const
  })
  const name = 'non-monotonic read'
  const anomaly = { class: name, key: 'k', sentence: '', confirmed: true, core: operations.map(shownOperation) }
  const symptom = { type: 'anomaly', timesUs: [], anomaly } as const
  const origin = originOf(symptom, { operations, events, faults: [] })
  return { ...symptom, outcome: 'illegal', name, id: '', count: 1, origin } as const
}
