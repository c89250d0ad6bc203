import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { protocolErrorText } from '../../../cluster/runtimes/maelstrom/protocol-errors.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from './judge.ts'
import type { SessionResult } from './session-result.ts'

/** An add with its amount, or a final read with its result. */
type Row = readonly [node: string, f: string, value: Json, type?: 'fail']

function maelstromPlan(workload: string, options: Partial<PlanOptions> = {}) {
  const systemOptions = { command: 'node', ...options.systemOptions }
  return planOf({ seed: '1', system: 'maelstrom', workload, faults: [], ...options, systemOptions })
}

function notesOf(workload: string, rows: readonly Row[], more: Partial<SessionResult> = {}): string {
  const history = rows.flatMap(([node, f, value, type = 'ok' as const], at): HistoryEvent[] => {
    const call = { process: 0, client: 0, node, key: 'k', f, ...(f === 'add' && { value }) }
    return [
      { ...call, type: 'invoke', index: 2 * at, timeUs: at * 1e6 },
      { ...call, type, index: 2 * at + 1, timeUs: at * 1e6 + 1, output: f === 'add' ? {} : { value } },
    ]
  })
  const traffic = { betweenNodes: 0, withServices: 0, ops: 1, perOp: 0 }
  const none = { events: [], evidence: [], nodes: [], unread: [], crashes: [], harness: [], recovery: undefined }
  const result = { ...none, history, traffic, isInterrupted: false, ...more }
  return judge(maelstromPlan(workload), workloadNamed(workload), result).notes.join('\n')
}

test.each<[workload: string, reads: Json[], isNoted: boolean]>([
  ['g-counter', [0, 7], true],
  ['g-counter', [7, 7], false],
  ['g-counter', [0, 3], false],
  ['g-set', [[], [7]], true],
  [
    'broadcast',
    [
      [7, 0],
      [0, 7, 7],
    ],
    false,
  ],
])('in %s, final reads of %j get a note that Maelstrom reads only once: %s', (workload, reads, isNoted) => {
  const notes = notesOf(workload, [['n1', 'add', 7], ...reads.map((value): Row => ['n2', 'read', value])])
  expect(/first final read on n2, at 1.000 s, was stale.*Maelstrom/.test(notes)).toBe(isNoted)
})

test('a kind of operation that never succeeded gets a note', () => {
  const notes = notesOf('g-counter', [
    ['n1', 'add', 7, 'fail'],
    ['n1', 'read', 0],
  ])
  expect(notes).toContain('no add succeeded. Maelstrom passes')
  expect(notes).not.toContain('no read succeeded')
})

test('messages to a node that does not exist get a note, also in an illegal run', () => {
  const error = { node: 'n2', kind: 'unknown destination', detail: 'n0' } as const
  const event = { timeUs: 0, type: 'protocol-error', ...error, what: protocolErrorText(error) } as const
  expect(notesOf('g-counter', [['n1', 'read', 5]], { events: [event] })).toMatch(
    /n2 sent messages to n0, which does not exist.*--set maelstromNames=true/,
  )
})

test('nodes are named from n0 only on request, and faults can then name n0', () => {
  expect(nodeNames(maelstromPlan('echo').system)).toEqual(['n1', 'n2', 'n3'])
  const plan = maelstromPlan('echo', { systemOptions: { maelstromNames: true }, faults: ['pause:n0'] })
  expect(nodeNames(plan.system)).toEqual(['n0', 'n1', 'n2'])
  expect(plan.faults[0]?.target.nodes).toEqual(['n0'])
})

test.each([
  ['g-set', 0.5],
  ['g-counter', 0.5],
  ['pn-counter', 0.5],
  ['broadcast', 0],
])('%s has the read share %d for programs for Maelstrom', (workload, readShare) => {
  expect(maelstromPlan(workload).workload.options).toMatchObject({ rate: 2, readShare })
  expect(maelstromPlan(workload, { workloadOptions: { readShare: 0.1 } }).workload.options.readShare).toBe(0.1)
})
