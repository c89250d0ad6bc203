import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { thirdPartySystem } from '../../../cluster/runtimes/third-party/system.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { illegalRun } from '../../store/examples.fixture.ts'
import { tableRows } from '../../text/campaign/coverage-table.ts'
import type { CoveragePointName } from './count.ts'
import { diskCoverage } from './coverage.ts'
import { coveragePointsOf, type RunCoveragePoints } from './of-run.ts'
import { coveragePointRows, noCoveragePoints, withRun } from './rows.ts'
import { emptyTally, withTally } from './tally.ts'

const { definition: etcd } = systems.etcd
const { plan } = illegalRun()
const { leads: _leads, logEvents: _logEvents, ...bare } = etcd
const supported = (kind: SystemKind, unsupported = {}): SystemKind => ({
  ...kind,
  runtimes: { real: { ...kind.runtimes.real!, reasons: () => unsupported } },
})
const full = supported(systems.etcd)

/** A run in which nothing happened. Its faults are only in the evidence. */
function quiet(
  kind: SystemKind,
  { name = './store.yaml', nodes = 3, options = {}, faults = [] as string[], events = [] as SystemEvent[] } = {},
): RunCoveragePoints {
  const evidence = faults.map((fault) => ({ planned: { ...plan.faults[0]!, fault }, beganUs: 1 }))
  const system = { name, nodes, options }
  return coveragePointsOf({
    mode: 'real',
    kind,
    plan: { ...plan, system, faults: [] },
    evidence,
    events,
    history: [],
  })
}

function rowOf(name: CoveragePointName, ...runs: RunCoveragePoints[]): string {
  const row = coveragePointRows(runs.reduce(withRun, noCoveragePoints)).find((each) => each.name === name)
  const { advice = '', hits, runs: all, times } = row!
  return times === undefined ? `cannot be observed | ${advice}` : `${times || 'never'} | ${hits} of ${all} | ${advice}`
}

const elections = supported(thirdPartySystem({ ...bare, logEvents: { 'leader-elected': /leads/ } }))
const elected: SystemEvent = { type: 'trace', node: 'n1', timeUs: 0, event: { type: 'role', role: 'leader', term: 1 } }

test.each<[CoveragePointName, RunCoveragePoints, RegExp]>([
  [
    'leader-change',
    quiet(thirdPartySystem(bare)),
    /^cannot be observed \| If the store elects a leader, add `leads` to the definition\.$/,
  ],
  ['leader-change', quiet(thirdPartySystem(bare), { nodes: 1 }), /^cannot be observed.*`leads`.*`--nodes 3`/],
  ['leader-change', quiet(systems.maelstrom), /^cannot be observed.*cannot report their leader/],
  ['leader-change', quiet(full, { nodes: 1 }), /^never.*`--nodes 3`/],
  ['leader-change', quiet(elections), /^never.*`campaign --faults kill:leader`/],
  ['leader-change', quiet(supported(full, { crash: 'no' })), /--faults partition:isolate-leader/],
  ['leader-change', quiet(systems['single-copy'], { name: 'single-copy', nodes: 1 }), /only one node/],
  ['leader-change', quiet(full, { faults: ['kill'] }), /^never.*no leader at all. Try the `leads`/],
  ['leader-change', quiet(full, { faults: ['kill'], events: [elected] }), /^never.*a longer `--fault-length`/],
  ['deposed-leader', quiet(elections), /^cannot be observed.*`leads`/],
  ['lagging-restart', quiet(full, { faults: ['kill'] }), /^never.*No write was acknowledged/],
  ['snapshot-taken', quiet(thirdPartySystem(bare)), /^cannot be observed.*`logEvents.snapshot-taken`/],
  ['snapshot-taken', quiet(systems.nats, { name: 'nats' }), /^cannot be observed.*The built-in definition has no/],
  ['snapshot-taken', quiet(full, { name: 'etcd' }), /^never.*--set snapshot-count=10/],
  ['snapshot-installed', quiet(full, { name: 'etcd', options: { 'snapshot-count': 10 } }), /\| Use more runs/],
  ['unsynced-power-cut', quiet(full, { name: 'etcd' }), /^never.*`campaign --faults power`\.$/],
  ['unsynced-power-cut', quiet(full, { faults: ['power'] }), /^never.*found no unsynced data/],
  ['crash-point', quiet(supported(full, { crashPoint: 'no strace' })), /^never.*not supported here: no strace/],
])('the advice for %s fits the system (%#)', (name, run, expected) => {
  expect(rowOf(name, run)).toMatch(expected)
})

test('power cuts that had to spare files get no advice about the rate', () => {
  const spared = { timeUs: 1, type: 'node-dead', node: 'n1', wanted: true, how: 'power', spared: 'log' } as const
  const evidence = [{ planned: { ...plan.faults[0]!, fault: 'power' }, beganUs: 1 }]
  const run = coveragePointsOf({ mode: 'real', kind: full, plan, evidence, events: [spared], history: [] })
  expect(rowOf('unsynced-power-cut', run)).toMatch(/spared files(?!.*rate)/)
})

test('a coverage point whose fault never took effect has the advice of that fault', () => {
  const totals = withRun(noCoveragePoints, quiet(full))
  const rows = coveragePointRows(totals, [
    { kind: 'fault', name: 'crash-point', times: 0, advice: 'No run got to it.' },
  ])
  expect(rows.find(({ name }) => name === 'crash-point')?.advice).toBe('No run got to it.')
})

test('a campaign gets the advice of the run that came closest, and no advice once a run has reached the coverage point', () => {
  const runs = [quiet(full, { nodes: 1 }), quiet(full, { faults: ['kill'] }), quiet(full)]
  for (const order of [runs, runs.toReversed()])
    expect(rowOf('lagging-restart', ...order)).toMatch(/^never \| 0 of 3 \| No write was acknowledged/)
  expect(rowOf('lagging-restart', ...runs, { ...quiet(full), 'lagging-restart': 4 })).toBe('4 | 1 of 4 | ')
})

test('the checklist of a Raft store says what is missing, and how to get snapshots', () => {
  const reached = { 'stale-candidate': 2, 'log-truncated': 1, 'late-reply': 0, 'snapshot-installed': 0 }
  const run = coveragePointsOf({
    mode: 'real',
    kind: supported(thirdPartySystem(bare)),
    plan: { ...plan, system: { name: './store.yaml', nodes: 3, options: { compactAfter: 5000 } } },
    outcome: { audited: { messages: 9, understood: 9, mapping: {}, uncheckedRules: [], reached } },
    evidence: [],
    events: [],
    history: [],
  })
  const tally = withTally(
    { ...emptyTally, diskSteps: { seen: ['sync', 'write'], hit: ['write'] } },
    { ...emptyTally, diskSteps: { seen: ['rename', 'sync'], hit: ['sync'] } },
  )
  const coverage = { operations: 0, rows: [], ...diskCoverage(tally) }
  const rows = tableRows({ situations: coveragePointRows(withRun(noCoveragePoints, run)), coverage })
  expect(rows.slice(1, 6).map(([, text]) => text)).toEqual([
    '✕ snapshots installed from another node 0',
    '✓ elections with a stale log 2',
    '✓ logs truncated 1',
    '✕ replies of an earlier term 0',
    '✕ disk steps hit 2 of 3, but not `rename`',
  ])
  expect(rowOf('snapshot-installed', run)).toMatch(/No snapshot was sent.*vary: \{ options: \{ compactAfter: /)
  expect(rowOf('log-truncated', quiet(full))).toMatch(/^cannot be observed/)
})

test.each([
  [undefined, {}, undefined],
  [undefined, { repeatedWrites: 0 }, { obstacle: 'system', advice: expect.stringContaining('exactlyOnce: true') }],
  [false, { repeatedWrites: 0 }, undefined],
  [true, {}, { obstacle: 'system', advice: expect.stringContaining('No write was sent with both') }],
  [true, { repeatedWrites: 7 }, 7],
])(
  'with exactlyOnce %s and %o, the summary counts repeated writes or says what they need',
  (exactlyOnce, outcome, row) => {
    const kind = { ...full, promises: { exactlyOnce } }
    const run = coveragePointsOf({ mode: 'real', kind, plan, outcome, evidence: [], events: [], history: [] })
    expect(run['repeated-write']).toEqual(row)
  },
)
