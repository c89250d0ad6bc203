/** Do not read this file if you tune the suite. It has plans for the bugs whose harm needs several steps. */
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { Step } from '../../nemesis/plan/scenario.ts'

const wait = (atLeastMs: number): Step => ({ step: 'wait', failovers: 0, atLeastMs })
const fill = (count: number, ...outside: string[]): Step => ({ step: 'fill', count, outside })
const election = (...outside: string[]): Step => ({ step: 'election', outside, failovers: 5 })
const end = (fault: string): Step => ({ step: 'end', fault })
const ready = (on: string): Step => ({ step: 'ready', on, failovers: 1 })
/** A fault has the name of its kind and its node, such as `kill a`. */
const begin = (fault: string, on: string, target: Omit<Target, 'draw'> = { pick: 'these' }): Step => {
  return { step: 'begin', as: `${fault} ${on}`, fault, target: { ...target, draw: 0 }, on }
}
const restart = (on: string): Step[] => [begin('kill', on), wait(100), end(`kill ${on}`), ready(on)]
const neverCampaigns = (on: string): Step => begin('hold', on, { pick: 'candidacy', extent: 'each' })
const silence: readonly Step[] = [{ step: 'silence' }, wait(300)]
const aLeads: readonly Step[] = [
  neverCampaigns('b'),
  begin('kill', 'old'),
  election('old', 'b'),
  { step: 'resume' },
  wait(1500),
]
const staleTail: readonly Step[] = [
  ...silence,
  begin('partition', 'old'),
  { step: 'write', on: 'old', count: 3 },
  election('old'),
  wait(1000),
]

/** `old` is the leader, and `a` and `b` are its followers. */
export const scripts: Readonly<Record<string, readonly Step[]>> = {
  'failed-install-acknowledged': [
    ...silence,
    begin('partition', 'a', { pick: 'these', isLossy: true }),
    fill(100, 'a'),
    begin('disk', 'a', { pick: 'error', call: 'rename' }),
    end('partition a'),
    wait(3000),
    end('disk a'),
  ],
  // The first two syncs store the new term.
  'failed-truncation-skipped': [
    ...staleTail,
    begin('disk', 'old', { pick: 'sync', nth: 3 }),
    end('partition old'),
    wait(2000),
    end('disk old'),
    ...restart('old'),
  ],
  // `a` dies when it stores the next term, and then campaigns from term 0.
  'term-file-rewritten-in-place': [
    ...silence,
    neverCampaigns('a'),
    begin('disk', 'a', { pick: 'full' }),
    begin('kill', 'old'),
    wait(1500),
    begin('kill', 'b'),
    end('disk a'),
    end('hold a'),
    neverCampaigns('old'),
    end('kill old'),
    wait(3000),
  ],
  // The snapshot overtakes the held appends.
  'late-append-follows-snapshot': [
    ...silence,
    {
      step: 'begin',
      as: 'late',
      fault: 'hold',
      target: { pick: 'entries', draw: 0, extent: 'each' },
      on: 'old',
      from: 'a',
    },
    fill(160, 'a'),
    wait(3000),
    end('late'),
    wait(2000),
    ...aLeads,
  ],
  // `a` votes for `b`, gets none of its entries, and then elects another leader of that term.
  'term-from-last-entry': [
    ...silence,
    neverCampaigns('a'),
    begin('hold', 'b', { pick: 'entries', extent: 'each' }),
    begin('kill', 'old'),
    election('old', 'a'),
    wait(200),
    begin('partition', 'b'),
    ...restart('a'),
    end('hold a'),
    end('kill old'),
    wait(3000),
  ],
  // The snapshot is the first rename, and the log is the second.
  'replay-overlaps-snapshot': [
    ...silence,
    begin('disk', 'a', { pick: 'error', call: 'rename', nth: 2 }),
    fill(110, 'a'),
    wait(500),
    end('disk a'),
    wait(2000),
    ...aLeads,
  ],
  'compaction-misses-appends': [begin('disk', 'a', { pick: 'slow' }), wait(8000), end('disk a'), ...restart('a')],
}

/** `definition` is the path that `plant` has returned. */
export function planOf(name: string, definition: string, bug: string): Plan {
  const steps: Step[] = [
    { step: 'writes', count: 3, outside: [], failovers: 5 },
    { step: 'choose', as: 'old', role: 'leader', count: 1, outside: [], draw: 0 },
    { step: 'choose', as: 'a', role: 'follower', count: 1, outside: ['old'], draw: 0 },
    { step: 'choose', as: 'b', role: 'follower', count: 1, outside: ['old', 'a'], draw: 0 },
    ...(scripts[name] ?? []),
  ]
  const scenario = { id: 's1', name: 'by-hand', steps, examination: [{ task: 'catch-up' }] }
  return {
    plan: 2,
    seed: '1',
    system: {
      name: definition,
      nodes: 3,
      options: { bug, snapshotEvery: name === 'compaction-misses-appends' ? 10 : 100 },
    },
    workload: { name: 'append', options: { rate: 20 } },
    clients: 3,
    durationMs: 3000,
    end: { overtimeMs: 10_000 },
    opTimeoutMs: 500,
    recoveryMs: 3000,
    faults: [],
    scenarios: { failoverMs: 1000, playsOnce: true, endsMain: true, list: [scenario] },
  } as Plan
}
