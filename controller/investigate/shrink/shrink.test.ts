import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { payloadKinds } from '../../../cluster/interfaces/payloads.ts'
import { faultsOf, type Plan, payloadsOf, withPayloads } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { illegalRun } from '../../../results/store/examples.fixture.ts'
import type { OutcomeName } from '../../../results/store/outcome.ts'
import { experimentSentences } from '../../../results/text/run/experiments.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { type FinishedRun, simulate } from '../../run/parallel/finished-run.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import { isBeyondChance } from '../ledger/chance.ts'
import { asIfReal, trialsWith } from '../trials.fixture.ts'
import { keepingOthers, type Trials } from '../try-plans.ts'
import { Attempts, fitted, untried } from './attempts.ts'
import { experimentsOn } from './experiments.ts'
import { beginMs } from './loop.ts'
import { type Progress, shrink } from './shrink.ts'

const stuck = soughtOf({ signature: 'raft-kv/stuck', outcome: 'stuck', symptoms: [], explains: [] })
const plan = storedPlan('timed-faults')
const forMs = Number.POSITIVE_INFINITY
const has = (tried: Plan, kind: string): boolean => faultsOf(tried).some(({ fault }) => fault === kind)

/** Trials of a system that gets stuck exactly if the plan meets the condition. */
function stuckIf(isStuck: (plan: Plan) => boolean): Trials {
  return trialsWith((tried) => (isStuck(tried) ? 'stuck' : 'valid'))
}

/** Changes each finished run of the trials. */
function changing(trials: Trials, change: (finished: FinishedRun) => FinishedRun): Trials {
  const doRuns: Trials['doRuns'] = async (options) =>
    trials.doRuns?.({ ...options, onFinished: (finished) => options.onFinished(change(finished)) })
  return { ...trials, doRuns }
}

test.each<[string, (plan: Plan) => boolean, object]>([
  [
    'all but the 100 operations for a valid pass, if the system always fails',
    () => true,
    { faults: [], clients: 10, durationMs: 500, system: { nodes: 3 }, workload: { options: { keys: 1, rate: 20 } } },
  ],
  [
    'all faults but the one that matters, which becomes short and early',
    (tried) => has(tried, 'kill'),
    { faults: [{ fault: 'kill', forMs: 100 }], clients: 2, system: { nodes: 3 } },
  ],
  [
    'all faults but two that only fail together',
    (tried) => has(tried, 'kill') && has(tried, 'partition'),
    { faults: [{ forMs: 100 }, { forMs: 100 }] },
  ],
  [
    'nothing that the failure needs',
    ({ clients, durationMs }) => clients >= 3 && durationMs >= 7_500,
    { clients: 3, durationMs: 7_500 },
  ],
])('leaves out %s', async (_what, isStuck, smallest) => {
  expect(plan.faults.length).toBeGreaterThan(5)
  const { hit, rate } = await shrink({ plan }, stuck, { forMs, trials: stuckIf(isStuck) })
  expect(hit?.plan).toMatchObject(smallest)
  expect(rate).toEqual({ hits: 10, tries: 10 })
})

test('a failure that ends its run gets the lightest load, and a main phase that is long enough for a valid pass', async () => {
  const trials = changing(
    stuckIf(() => true),
    (finished) => ({ ...finished, mainMs: 100 }),
  )
  const { hit } = await shrink({ plan }, stuck, { forMs, trials })
  expect(hit?.plan).toMatchObject({ clients: 1, durationMs: 20_000, workload: { options: { keys: 1, rate: 5 } } })
})

test('a plan with the cause of a stale read is not replaced by one with only its symptom', async () => {
  const readFrom = (role: string) =>
    ({ signature: `raft-kv/illegal/stale-read-from-${role}`, outcome: 'illegal', symptoms: [], explains: [] }) as const
  const trials = changing(
    trialsWith(() => 'illegal'),
    (finished) => {
      const failures = [readFrom(has(finished.plan, 'partition') ? 'deposed-leader' : 'follower')]
      return { ...finished, run: { ...finished.run, failures } }
    },
  )
  const { hit } = await shrink({ plan }, soughtOf(readFrom('deposed-leader')), { forMs, trials })
  expect(hit?.plan.faults).toMatchObject([{ fault: 'partition' }])
})

test.each([
  [12, 12],
  [69, 8],
])('after a run of 18 faults, an observed role in a try of %i faults gives a reproducer of %i', async (begun, kept) => {
  const read = (role: string) =>
    ({ signature: `raft-kv/illegal/stale-read${role}`, outcome: 'illegal', symptoms: [], explains: [] }) as const
  const usual = illegalRun().outcome!
  const sized = (size: number) => ({
    ...usual,
    faults: { ...usual.faults, begun: size },
    counts: { ...usual.counts, ok: size },
  })
  const trials = changing(
    trialsWith(() => 'illegal'),
    (finished) => {
      const isObserved = finished.plan.seed === 'try-2'
      const failures = [read(isObserved ? '-from-follower' : '')]
      return { ...finished, outcome: sized(isObserved ? begun : 8), run: { ...finished.run, failures } }
    },
  )
  const attempts = new Attempts(soughtOf(read('-from-follower')), trials, {
    forMs,
    original: sized(18),
    onTry: () => undefined,
  })
  const counting = { loop: { plan }, tally: untried }
  await attempts.addUntil(counting, ({ tries }) => tries === 3)
  expect(counting.tally.best?.outcome.faults.begun).toBe(kept)
})

test('a plan that fails with one of fifty seeds does not replace one that always fails', async () => {
  const isStuck = ({ faults, seed }: Plan): boolean => faults.length > 2 || seed.endsWith('50') || seed.endsWith('00')
  const { hit } = await shrink({ plan }, stuck, { forMs, trials: stuckIf(isStuck) })
  expect(hit?.plan.faults).toHaveLength(3)
})

test('a simulated plan that fails only with its own seed shrinks with that seed', async () => {
  const trials = stuckIf((tried) => tried.seed === plan.seed && tried.clients > 1 && has(tried, 'kill'))
  const { hit, rate } = await shrink({ plan }, stuck, { forMs, trials })
  expect(hit?.plan).toMatchObject({ seed: plan.seed, faults: [{ fault: 'kill' }], clients: 2 })
  expect(rate?.hits).toBe(0)
})

test('the rate comes from tries that did not choose the plan', async () => {
  let phase: Progress['phase'] = 'locate'
  let runs = 0
  const trials = stuckIf(() => phase !== 'rate' || ++runs % 50 === 0)
  const onProgress = (progress: Progress): void => {
    phase = progress.phase
  }
  expect((await shrink({ plan }, stuck, { forMs, trials, onProgress })).rate).toEqual({ hits: 3, tries: 150 })
})

test('the tries of a simulated reproducer hit each node, and those of an older one keep theirs', {
  tags: ['slow'],
}, async () => {
  const kill = { id: 'f1', fault: 'kill', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 100 }
  const older: Plan = { ...plan, system: { ...plan.system, nodes: 3 }, durationMs: 500, faults: [kill] }
  const { hit } = await shrink({ plan: older }, stuck, { forMs, trials: stuckIf((tried) => has(tried, 'kill')) })
  const victims = async (reproducer: Plan) => {
    const seeds = Array.from({ length: 20 }, (_none, at) => `seed ${at}`)
    const runs = await Promise.all(seeds.map((seed) => runSimulated(withSeed(reproducer, seed))))
    return new Set(runs.flatMap(({ evidence }) => evidence[0]?.resolved?.nodes)).size
  }
  expect([await victims(hit!.plan), await victims(older)]).toEqual([3, 1])
})

test('the first phase is reported before its first try, which may take long', async () => {
  const seen: Progress[] = []
  await shrink({ plan }, stuck, { forMs, trials: stuckIf(() => true), onProgress: (now) => seen.push(now) })
  expect(seen[0]).toMatchObject({ phase: 'locate', tries: 0 })
})

test('without time left, or after a Ctrl-C, nothing is tried', async () => {
  const trials = stuckIf(() => expect.fail('there is no time'))
  expect(await shrink({ plan }, stuck, { forMs: 0, trials })).toEqual({ experiments: [], measured: [] })
  const interrupted = { ...trials, signal: AbortSignal.abort() }
  expect(await shrink({ plan }, stuck, { forMs, trials: interrupted })).toEqual({ experiments: [], measured: [] })
})

/** Real tries of a run with evidence. A pass takes its main phase and 5 s, and a failure `failureMs`. */
async function inTime(seconds: number, isStuck: (plan: Plan) => boolean, failureMs = 12_000) {
  const evidence = plan.faults.map((planned) => {
    const beganUs = 1000 * beginMs(planned)
    return { planned, beganUs, endedUs: beganUs + 1000 * planned.forMs }
  })
  let nowMs = 0
  const trials = changing(stuckIf(isStuck), ({ run, ...finished }) => {
    const ms = run.outcome === 'stuck' ? failureMs : finished.plan.durationMs + 5_000
    nowMs += ms
    return { ...finished, run: { ...run, seconds: ms / 1000 } }
  })
  const search = { forMs: seconds * 1000, trials: { ...trials, mode: 'real', nowMs: () => nowMs } } as const
  return shrink({ plan, evidence }, stuck, search)
}

test.each([
  [23, 12_000, 1],
  [40, 12_000, 3],
  [60, 12_000, 4],
  [100, 12_000, 5],
  [300, 12_000, 5],
  [300, 50_000, 5],
])('%i s on real processes leave a rate, if a failure takes %i ms', async (seconds, failureMs, tries) => {
  const { hit, rate } = await inTime(seconds, () => true, failureMs)
  expect([hit?.run.outcome, rate]).toEqual(['stuck', { hits: tries, tries }])
})

const lateKinds = ({ faults }: Plan): string[] =>
  faults.filter((each) => beginMs(each) > 50_000).map(({ fault }) => fault)

test.each<[string, (tried: Plan) => boolean]>([
  ['an old store', () => true],
  ['the first fault', ({ faults }) => faults.some(({ id }) => id === plan.faults[0]?.id)],
])(
  'real tries reproduce a failure that needs %s, and then more late faults than its run had',
  async (_what, isPrepared) => {
    const isStuck = (tried: Plan) => isPrepared(tried) && lateKinds(tried).length > lateKinds(plan).length
    const { hit, rate } = await inTime(600, isStuck, 70_000)
    expect(rate?.hits).toBeGreaterThanOrEqual(2)
    expect(planProblem(hit!.plan)).toBeUndefined()
  },
)

test('a short search counts the later tries of the only loop that failed, but not the hit that chose it', async () => {
  const seeds: string[] = []
  const isStuck = ({ durationMs, seed }: Plan) => durationMs === 15_000 && seeds.push(seed) > 0
  const { rate, measured } = await inTime(480, isStuck, 60_000)
  expect(measured.map(({ seed }) => seed)).toEqual(seeds.slice(1, 6))
  expect(rate).toEqual({ hits: 5, tries: 5 })
})

test.each([
  ['at the same time ends soon after that', [5_000, 5_000, 5_500], 11_000],
  ['at scattered times lasts for three times their mean', [1_000, 2_000, 12_000], 18_000],
])('a loop whose tries all fail %s', (_when, hitsMs, durationMs) => {
  const tally = { ...untried, tries: 3, hits: 3, earlyHits: 3, hitsMs, mainMs: 15_000 }
  expect(fitted({ loop: { plan, roundMs: 1_000 }, tally }, 'real').plan.durationMs).toBe(durationMs)
})

test('if the time ends with the first hit, the plan that it has chosen has no rate', async () => {
  const { hit, rate, measured } = await inTime(62, ({ seed }) => seed === 'try-3')
  expect([hit?.plan.seed, rate, measured]).toEqual(['try-3', undefined, []])
})

test.each<[string, (plan: Plan) => OutcomeName, object[]]>([
  ['no fault', () => 'stuck', [{ type: 'no-faults', hits: 10, tries: 10 }]],
  [
    'a kill',
    (tried) => (has(tried, 'kill') ? 'stuck' : 'valid'),
    [
      { type: 'instead', fault: 'kill', replacement: 'pause', hits: 0, tries: 6, isNeeded: true },
      { type: 'no-faults', hits: 0, tries: 6, isNeeded: true },
    ],
  ],
  [
    'a kill and a partition',
    (tried) => (has(tried, 'kill') && has(tried, 'partition') ? 'stuck' : 'valid'),
    [
      { type: 'instead', fault: 'kill', replacement: 'pause', hits: 0, tries: 6, isNeeded: true },
      { type: 'without', fault: 'partition', hits: 0, tries: 6, isNeeded: true },
    ],
  ],
  ['a partition, if the tries without one are vacuous', (tried) => (has(tried, 'partition') ? 'stuck' : 'vacuous'), []],
])('the experiments of a failure that needs %s', async (_what, outcomeOf, expected) => {
  expect((await shrink({ plan }, stuck, { forMs, trials: trialsWith(outcomeOf) })).experiments).toEqual(expected)
})

test.each<[string, (plan: Plan) => boolean, string[]]>([
  ['none', () => true, ['fails with numbers instead of payloads: 10 of 10 tries']],
  [
    'one kind',
    (tried) => payloadsOf(tried)?.kinds.includes('newlines') === true,
    [
      'needs strings as values; passed 6 of 6 tries with numbers',
      'needs values with line breaks; passed 6 of 6 tries without them',
    ],
  ],
])('says which payloads a failure needs: %s', async (_what, isStuck, sentences) => {
  const probed = { ...withPayloads(plan, 'all'), acceptedPayloads: { kinds: payloadKinds, bytes: 1000, refused: {} } }
  const { experiments } = await shrink({ plan: probed }, stuck, { forMs, trials: stuckIf(isStuck) })
  expect(experimentSentences(experiments).slice(1)).toEqual(sentences)
})

test('a slow simulation leaves the time to name the kind of payload', async () => {
  let nowMs = 0
  const needsNewlines = stuckIf((tried) => has(tried, 'kill') && payloadsOf(tried)?.kinds.includes('newlines') === true)
  const slow = changing(needsNewlines, (finished) => {
    nowMs += 2_500
    return { ...finished, run: { ...finished.run, seconds: finished.plan.durationMs / 1000 } }
  })
  const probed = { ...withPayloads(plan, 'all'), acceptedPayloads: { kinds: payloadKinds, bytes: 1000, refused: {} } }
  const trials = { ...slow, nowMs: () => nowMs }
  const { experiments } = await shrink({ plan: probed }, stuck, { forMs: 100_000, trials })
  expect(experiments).toContainEqual(expect.objectContaining({ kind: 'newlines', isNeeded: true }))
})

test.each([
  [1, 5, 5, false],
  [2, 5, 5, true],
  [3, 4, 5, false],
  [4, 4, 5, true],
  [12, 1, 20, false],
])('whether %i passes differ from %i hits in %i tries', (passes, hits, tries, isBeyond) => {
  expect(isBeyondChance(passes, { hits, tries })).toBe(isBeyond)
})

test.each([
  [3_000, 1],
  [5_000, plan.clients],
])('if fewer clients delay a failure from 2,000 ms to %i ms, the reproducer has %i', async (lateMs, clients) => {
  const trials = changing(
    stuckIf(() => true),
    (finished) => ({ ...finished, mainMs: finished.plan.clients < plan.clients ? lateMs : 2_000 }),
  )
  expect((await shrink({ plan }, stuck, { forMs, trials })).hit?.plan.clients).toBe(clients)
})

test('tries stop ending early if another failure keeps ending them', async () => {
  const hidden = trialsWith(({ end }) => (end?.atViolation ? 'node-crash' : 'stuck'))
  const trials = changing(hidden, (finished) =>
    finished.plan.end?.atViolation ? { ...finished, mainMs: 1 } : finished,
  )
  const { hit, rate } = await shrink({ plan }, stuck, { forMs, trials })
  expect([hit?.plan.end?.atViolation, rate]).toEqual([undefined, { hits: 10, tries: 10 }])
})

test('only the reproducer and the runs of other findings keep their files', async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-shrink-'))
  const outcomes = trialsWith((tried) =>
    tried.seed === 'try-1' ? 'node-crash' : has(tried, 'kill') ? 'stuck' : 'valid',
  )
  const trials = changing(outcomes, (finished) => {
    const dir = join(root, finished.plan.seed)
    mkdirSync(dir)
    return { ...finished, run: { ...finished.run, dir } }
  })
  try {
    const { hit } = await shrink({ plan }, stuck, { forMs, trials: { ...trials, mode: 'real', isKept: () => true } })
    expect(existsSync(hit?.run.dir ?? '')).toBe(true)
    expect(readdirSync(root).sort()).toEqual(['try-1', hit?.plan.seed].sort())
  } finally {
    rmSync(root, { recursive: true })
  }
})

test.each([
  ['leader-local-read', 300],
  ['vote-length-only', 100],
  // A power cut came long after its write was lost.
  ['commit-minority', 100],
])(
  'a blind failure of %s shrinks to one scenario within the time of real runs',
  { tags: ['long'] },
  async (bug, seconds) => {
    const failed = await simulate({ id: bug, mode: 'sim', group: '', plan: storedPlan(`blind/${bug}`) })
    const trials = asIfReal()
    const { hit, rate } = await shrink(failed, soughtOf(failed.run.failures[0]!), { forMs: seconds * 1000, trials })
    expect(trials.nowMs()).toBeLessThanOrEqual(seconds * 1000)
    expect(failed.outcome.faults.begun).toBeGreaterThan(20)
    expect(hit?.plan.scenarios?.list).toHaveLength(1)
    expect(hit?.outcome.faults.begun).toBeLessThanOrEqual(6)
    expect(rate?.hits).toBeGreaterThanOrEqual(0.8 * (rate?.tries ?? Number.NaN))
  },
)

test('a search on real processes keeps as many tries running as it has jobs', async () => {
  const { doRuns: atOnce, ...trials } = trialsWith((tried) => (has(tried, 'kill') ? 'stuck' : 'valid'))
  let running = 0
  const most: Record<string, number> = {}
  let phase = ''
  const doRuns: Trials['doRuns'] = async (options) => {
    most[phase] = Math.max(most[phase] ?? 0, ++running)
    await new Promise(setImmediate)
    await atOnce(options)
    running--
  }
  const onProgress = (progress: Progress) => {
    phase = progress.phase
  }
  const search = { forMs: 1e9, onProgress, trials: { ...trials, mode: 'real', jobs: 3, doRuns } } as const
  const { hit, rate, experiments } = await shrink({ plan }, stuck, search)
  expect(hit?.plan.faults.map(({ fault }) => fault)).toEqual(['kill'])
  expect(rate).toEqual({ hits: 5, tries: 5 })
  expect(experiments).toMatchObject([
    { fault: 'kill', isNeeded: true },
    { type: 'no-faults', isNeeded: true },
  ])
  expect(most).toMatchObject({ reduce: 3, rate: 3, experiments: 2 })
})

test('tries end at a broken rule only if its symptom came much later', { tags: ['slow'] }, async () => {
  const system = { system: 'raft-kv-blind', systemOptions: { bug: 'rpc-failure-counts-as-vote' } }
  const whole = planOf({ ...system, hasScenarios: true, seed: 'v6-1001', isSimulated: true })
  const failed = await simulate({ id: '1', mode: 'sim', group: '', plan: whole })
  const sought = soughtOf(failed.run.failures[0]!)
  expect(sought.failure).toMatchObject({ outcome: 'illegal', layer: 'rule' })
  const endsAtRule = async (lateUs: number): Promise<unknown[]> => {
    const timesUs = [outcomeJson(failed.outcome).invariant!.timeUs + lateUs]
    const failures = failed.outcome.failures.map((each) => (each.type === 'rule' ? each : { ...each, timesUs }))
    const ends = new Set<unknown>()
    const trials = stuckIf(({ end }) => !ends.add(end?.atBrokenRule && end.atBrokenRule === 'heal'))
    await shrink({ ...failed, outcome: { ...failed.outcome, failures } }, sought, {
      forMs,
      trials: { ...trials, mode: 'real' },
    })
    return [...ends]
  }
  expect([await endsAtRule(16e6), await endsAtRule(1e5)]).toEqual([[true], [undefined]])
})

test('a simulated try reports another failure, whose cause then never counts as a symptom', async () => {
  const read = {
    signature: 'raft-kv/illegal/stale-read',
    outcome: 'illegal',
    layer: 'read',
    symptoms: [],
    explains: [],
  } as const
  const write = { ...read, signature: 'raft-kv/illegal/missing-write', layer: 'write' } as const
  let count = 0
  const trials = changing(
    stuckIf(() => true),
    (finished) => {
      const failures = [++count % 4 === 1 ? { ...read, isBeforeFaults: count === 1 } : write]
      return { ...finished, run: { ...finished.run, failures } }
    },
  )
  const reported: string[] = []
  const isKept = keepingOthers([], ({ plan }) => reported.push(plan.seed))
  const { rate, signatures } = await shrink({ plan }, soughtOf(write), { forMs, trials: { ...trials, isKept } })
  expect(reported).toEqual(['try-1'])
  expect([rate, signatures]).toEqual([
    { hits: 9, tries: 12 },
    { counted: [write.signature], others: [read.signature] },
  ])
})

test.each([
  ['the same failure keeps its try', 'missing-write', 'write', ['experiment-1.json']],
  ['only a symptom claims nothing', 'stale-read', 'read', []],
] as const)('an experiment that shows %s', async (_what, cause, layer, files) => {
  const lost = {
    signature: 'raft-kv/illegal/missing-write',
    outcome: 'illegal',
    layer: 'write',
    symptoms: [],
    explains: [],
  } as const
  const failures = [{ ...lost, signature: `raft-kv/illegal/${cause}`, layer }]
  const trials = changing(
    stuckIf(({ seed }) => seed === 'try-3'),
    (finished) => (finished.run.outcome === 'valid' ? finished : { ...finished, run: { ...finished.run, failures } }),
  )
  const loop = { plan: { ...plan, faults: plan.faults.filter(({ fault }) => fault === 'kill') } }
  const attempts = new Attempts(soughtOf(lost), trials, { forMs, onTry() {} })
  const { experiments, kept } = await experimentsOn(loop, { hits: 5, tries: 5 }, attempts)
  expect(experiments.filter(({ type }) => type === 'instead').map(({ keptIn }) => keptIn)).toEqual(files)
  for (const file of files) expect(kept?.get(file)?.plan.seed).toBe('try-3')
})

test('a slow simulation removes the faults and measures its rate, but leaves the last details', async () => {
  let nowMs = 0
  const trials = changing(
    stuckIf((tried) => has(tried, 'kill')),
    (finished) => {
      nowMs += 1_000
      return { ...finished, run: { ...finished.run, seconds: 60 } }
    },
  )
  const { hit, rate } = await shrink({ plan }, stuck, { forMs: 150_000, trials: { ...trials, nowMs: () => nowMs } })
  expect([hit?.plan.faults.length, rate]).toEqual([1, { hits: 10, tries: 10 }])
  expect(hit?.plan.workload.options.rate).toBe(plan.workload.options.rate)
})
