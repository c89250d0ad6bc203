/** A plan for each bug, which shows that it does harm. */
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { Step } from '../../nemesis/plan/scenario.ts'

const wait = (atLeastMs: number): Step => ({ step: 'wait', failovers: 0, atLeastMs })
const writes = (count: number, ...outside: string[]): Step => ({ step: 'writes', count, outside, failovers: 5 })
const end = (fault: string): Step => ({ step: 'end', fault })
const kill = (on: string): Step => ({ step: 'begin', as: on, fault: 'kill', target: { pick: 'these', draw: 0 }, on })
const disk = (on: string, target: Omit<Target, 'draw'>): Step => {
  return { step: 'begin', as: 'disk', fault: 'disk', target: { ...target, draw: 0 }, on }
}
const powerCut = (on: string): Step[] => [
  { step: 'begin', as: on, fault: 'power', target: { pick: 'these', draw: 0 }, on },
  wait(100),
  end(on),
  { step: 'ready', on, failovers: 1 },
]

/** `old` is the leader, and `a` and `b` are its followers. */
const scripts: Readonly<Record<string, readonly Step[]>> = {
  // `a` votes for `b`, forgets that term, and then elects another leader of it.
  'vote-error-ignored': [
    { step: 'silence' },
    wait(300),
    { step: 'begin', as: 'quiet', fault: 'hold', target: { pick: 'candidacy', draw: 0, extent: 'each' }, on: 'a' },
    disk('a', { pick: 'error' }),
    kill('old'),
    { step: 'election', outside: ['old', 'a'], failovers: 3 },
    { step: 'begin', as: 'cut', fault: 'partition', target: { pick: 'these', draw: 0 }, on: 'b' },
    kill('a'),
    ...['disk', 'quiet', 'a', 'old'].map(end),
    wait(3000),
  ],
  'failed-sync-says-refused': [
    { step: 'silence' },
    wait(100),
    kill('b'),
    disk('old', { pick: 'sync' }),
    { step: 'write', on: 'old', count: 1 },
    wait(50),
    kill('old'),
    end('disk'),
    end('old'),
    wait(2000),
  ],
  // The first sync of another file than the log is that of the directory, for the next segment.
  'failed-rollover-wedges': [disk('a', { pick: 'sync', sparesLog: true }), writes(20), end('disk'), writes(40)],
  'apply-error-skipped': [
    disk('a', { pick: 'full' }),
    writes(10),
    end('disk'),
    wait(1500),
    kill('b'),
    writes(3, 'b'),
    kill('old'),
    end('b'),
    writes(10, 'old'),
  ],
  'stalled-leader-stays': [disk('old', { pick: 'stall' }), wait(20_000), end('disk')],
  // Only `old` and `a` have the writes. `a` drops most of them, and then forms a majority with `b`.
  'bad-checksum-ends-log': [
    kill('b'),
    { step: 'fill', count: 120, outside: ['b'] },
    wait(3000), // The correct design has no majority afterwards, and a run that hardly serves is vacuous.
    { step: 'silence' },
    wait(300),
    kill('old'),
    disk('a', { pick: 'flip' }),
    end('b'),
    { step: 'election', outside: ['old'], failovers: 5 },
    { step: 'resume' },
    writes(5, 'old'),
  ],
  'log-dropped-before-sync': [writes(120), ...powerCut('a')],
  'torn-preallocated-fatal': [disk('a', { pick: 'full' }), writes(20), kill('a'), end('disk'), end('a'), wait(500)],
}

/** `definition` is the path that `plant` has returned. */
export function planOf(name: string, definition: string): Plan {
  // Snapshots have no checksums, so a flipped bit must not hit one.
  const snapshotEvery = name === 'bad-checksum-ends-log' ? 10_000 : 100
  const steps: Step[] = [
    writes(3),
    { step: 'choose', as: 'old', role: 'leader', count: 1, outside: [], draw: 0 },
    { step: 'choose', as: 'a', role: 'follower', count: 1, outside: ['old'], draw: 0 },
    { step: 'choose', as: 'b', role: 'follower', count: 1, outside: ['old', 'a'], draw: 0 },
    ...(scripts[name] ?? []),
  ]
  return {
    plan: 2,
    seed: '1',
    system: { name: definition, nodes: 3, options: { bug: 'none', snapshotEvery, trailingLogs: 50 } },
    workload: { name: 'append', options: { rate: 20 } },
    clients: 3,
    durationMs: 3000,
    end: { overtimeMs: 10_000 },
    opTimeoutMs: 500,
    recoveryMs: 3000,
    faults: [],
    // A leader may stay while its disk hangs, unless the store promises to remain available.
    ...(name === 'stalled-leader-stays' && { availability: 0.8 }),
    scenarios: { failoverMs: 1000, playsOnce: true, endsMain: true, list: [{ id: 's1', name: 'by-hand', steps }] },
  } as Plan
}
