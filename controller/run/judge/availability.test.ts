import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { checkedOptions } from '../../library/options.ts'
import { repeatCommand } from '../../planning/inputs/repeat.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { availabilityOf } from './availability.ts'

const plan = planOf({ seed: '1', faults: [], durationMs: 20_000, availability: 'total' })

/** A write that takes 0.1 s. It fails if it has an error. */
function request(node: string, seconds: number, error?: string): Matched {
  const call = { process: 0, client: 0, index: 0, f: 'write', key: 'k', value: 1, node }
  const end = error === undefined ? ({ type: 'ok', output: {} } as const) : ({ type: 'info', error } as const)
  return {
    invocation: { ...call, type: 'invoke', timeUs: seconds * 1e6 },
    completion: { ...call, ...end, timeUs: seconds * 1e6 + 100_000 },
  }
}

/** A fault at n1 from 5 s to 10 s. */
function fault(name: string, more: Partial<FaultEvidence> = {}): FaultEvidence {
  return {
    planned: { id: 'f1', fault: name, target: { pick: 'one', draw: 0 }, begin: { atMs: 5000 }, forMs: 5000 },
    resolved: { nodes: ['n1'], links: [], text: 'n1' },
    beganUs: 5e6,
    endedUs: 10e6,
    ...more,
  }
}

interface Faults {
  readonly events?: readonly SystemEvent[]
  readonly evidence?: readonly FaultEvidence[]
}

function judged(requests: readonly Matched[], { events = [], evidence = [] }: Faults = {}, availability = 1) {
  return availabilityOf({ ...plan, availability }, { events, evidence, isInterrupted: false }, requests)
}

const dead = { type: 'node-dead', node: 'n1', timeUs: 5e6, wanted: true, how: 'SIGKILL' } as const
const ready = { type: 'node-ready', node: 'n1', timeUs: 10e6 } as const
const link = { from: 'n1', to: 'n2' }
const partition: Faults = {
  events: [
    { type: 'link-cut', link, timeUs: 5e6 },
    { type: 'link-healed', link, timeUs: 10e6, held: 1, destroyed: 1 },
  ],
  evidence: [fault('partition')],
}

test('the report names the first failed requests, their nodes and the fault', () => {
  const requests = [request('n2', 1, 'busy'), request('n2', 6), request('n1', 7, 'time-out'), request('n1', 12, 'busy')]
  expect(judged(requests, partition).anomaly).toMatchObject({
    class: 'unavailable',
    sentence:
      'all of the requests to running nodes had to succeed. The write on n2 at 1.000 s failed (busy) before any fault. The write on n1 at 7.000 s failed (time-out) during f1 partition (n1). The write on n1 at 12.000 s failed (busy) after f1 partition (n1).',
    core: [{ node: 'n2' }, { node: 'n1' }, { node: 'n1' }],
  })
})

test.each<[string, Faults]>([
  ['killed', { events: [dead, ready] }],
  [
    'shutting down',
    { events: [{ ...dead, timeUs: 9e6, stop: 'exited' }, ready], evidence: [fault('restart', { isOwn: true })] },
  ],
  [
    'killed by a slow command',
    { events: [{ ...dead, timeUs: 9e6 }, ready], evidence: [fault('kill', { beganUs: 9e6 })] },
  ],
  [
    'killed, which is reported late',
    { events: [{ ...dead, timeUs: 9e6 }, ready], evidence: [fault('kill', { endedUs: 8e6 })] },
  ],
  [
    'paused',
    {
      events: [
        { type: 'node-paused', node: 'n1', timeUs: 5e6 },
        { type: 'node-resumed', node: 'n1', timeUs: 10e6 },
      ],
    },
  ],
  [
    'removed',
    {
      events: [
        { type: 'member', node: 'n1', timeUs: 5e6, state: 'leaving', why: '' },
        { type: 'member', node: 'n1', timeUs: 10e6, state: 'member', why: '' },
      ],
    },
  ],
  [
    'cut off from the clients',
    { evidence: [fault('partition', { resolved: { nodes: [], links: [{ from: 'clients', to: 'n1' }], text: '' } })] },
  ],
])('a node that is %s is exempt meanwhile and for one request afterwards, and other nodes are not', (_name, faults) => {
  const failures = [2, 4.8, 7, 13, 14].map((seconds) => request('n1', seconds, 'refused'))
  const { anomaly } = judged([...failures, request('n2', 7.5, 'refused')], faults)
  expect(anomaly?.core.map(({ node, callUs }) => `${node} ${callUs / 1e6}`)).toEqual(['n1 2', 'n1 14', 'n2 7.5'])
})

test('a node is not exempt for the partition during which it is killed', () => {
  const evidence = [fault('partition', { resolved: { nodes: ['n1'], links: [link], text: '' } })]
  const events = [{ ...dead, timeUs: 9e6 }, ready]
  expect(judged([request('n1', 7, 'time-out')], { events, evidence }).anomaly).toBeDefined()
})

test('a node that died by itself is not exempt', () => {
  expect(judged([request('n1', 7, 'refused')], { events: [{ ...dead, wanted: false }] }).anomaly).toBeDefined()
})

test('final reads and requests that the system cannot express do not count', () => {
  const requests = [request('n1', 1), request('n1', 2, 'unsupported: no such request'), request('n1', 21, 'busy')]
  expect(judged(requests)).toEqual({ notes: ['availability: 0 of 1 request failed (0 %), and all had to succeed'] })
})

test.each([
  [0, false],
  [0.7, false],
  [0.71, true],
])('7 of 10 successes with the required share %d are a finding: %s', (required, isFinding) => {
  const requests = Array.from({ length: 10 }, (_, at) => request('n1', at, at < 3 ? 'busy' : undefined))
  expect(judged(requests, {}, required).anomaly !== undefined).toBe(isFinding)
})

test('a run proves nothing if an isolated node got no request, or if all requests are exempt', () => {
  expect(judged([request('n1', 1), request('n2', 7)], partition).untested).toContain('not tested on n1,')
  expect(judged([request('n1', 7), request('n2', 7)], partition).untested).toBeUndefined()
  expect(judged([request('n1', 7)], { events: [dead] }).untested).toContain('no request went to a running node')
})

test('plans and repeat commands keep the share, and varied plans keep the usual timeout', () => {
  expect(plan.availability).toBe(1)
  expect(repeatCommand({ seed: '1', availability: 0.9 })).toContain('--availability 0.9')
  for (const seed of ['1', '2', '3', '4', '5'])
    expect(planOf({ seed: `v6-${seed}`, availability: 0.9 })).toMatchObject({ availability: 0.9, opTimeoutMs: 1000 })
})

test('a share outside of 0 to 1 is refused', () => {
  expect(planProblem({ ...plan, availability: 95 })).toContain('a share from 0 to 1')
  expect(() => checkedOptions({ availability: 95 })).toThrow("'total', or a number from 0 to 1")
})

test('clients keep asking an isolated node, and a run whose history is valid fails', async () => {
  const options = { seed: '1', isSimulated: true, faults: ['partition:isolate-one'], durationMs: 5000, clients: 2 }
  const { history, outcome } = await runSimulated(planOf({ ...options, nodes: 3, availability: 0.9 }))
  expect(outcomeJson(outcome)).toMatchObject({
    outcome: 'illegal',
    verdict: 'valid',
    anomaly: { class: 'unavailable' },
  })
  const sent = history.filter(({ type, timeUs }) => type === 'invoke' && timeUs < 5e6)
  const counts = [...Map.groupBy(sent, ({ node }) => node).values()].map(({ length }) => length / sent.length)
  expect(counts.filter((share) => share > 0.2)).toHaveLength(3)
})

test.each(['kill', 'pause', 'partition', 'weather'])('a single node is totally available under %s', async (fault) => {
  const options = { seed: '1', isSimulated: true, system: 'single-copy', faults: [fault], durationMs: 10_000 }
  expect((await runSimulated(planOf({ ...options, availability: 'total' }))).outcome.outcome).toBe('valid')
})
