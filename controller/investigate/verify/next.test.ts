/** Feeds `next` with coin flips, in place of runs. */
import { expect, test } from 'vitest'
import { type Random, seededRandom } from '../../../cluster/base/random.ts'
import type { Try } from '../ledger/try.ts'
import { type Answer, type Candidate, type Evidence, next, type VerifyExperiment } from './next.ts'

const named = 'kv/illegal/missing-write'
const [related, other, crash] = ['kv/illegal/stale-read', 'kv/illegal/double-apply', 'kv/node-crash/assertion']

/** The chance of each failure in a try of one plan. */
type Chances = Readonly<Record<string, number>>

interface World {
  readonly mode: 'real' | 'sim'
  readonly old?: Evidence['old']
  readonly isFromFile?: boolean
  readonly maySearch?: boolean
  readonly hasBranch?: boolean
  /** The tries with which a search has measured the given plan. */
  readonly measured: number
  readonly before: Chances
  /** Default: as before. An edit that fixes nothing still gives each seed another run. */
  readonly after?: Chances
  /** The time of each call, in tries. */
  readonly calls: readonly number[]
}

/** Returns the answer of each call up to the first `fixed`, and the reasons of all experiments. */
function played(world: World, random: Random): { answers: Answer[]; reasons: Set<string> } {
  const { mode, before, after = before } = world
  // A search and a branch give plans that fail more often, or by bad luck less often.
  const factors = new Map([['given', 1]])
  let seeds = 0
  const drawn = (code: Try['code'], reproducer: string, more: Partial<Try>): Try => {
    const chances = Object.entries(code === 'old' ? before : after)
    const found = chances.flatMap(([name, chance]) =>
      random.chance(chance * (factors.get(reproducer) ?? 1)) ? name : [],
    )
    const hasFailed = world.isFromFile ? found.length > 0 : found.includes(named)
    return {
      type: 'try',
      code,
      reproducer,
      seed: `seed ${++seeds}`,
      call: 'stored',
      purpose: code === 'old' ? 'measure' : 'test',
      result: hasFailed ? 'failed' : 'passed',
      failures: found.map((signature) => ({ signature })),
      ...(!hasFailed && found.includes(related) && { isRelated: true }),
      codeFingerprint: 'edited',
      ...more,
    }
  }
  const storedRun = { result: 'failed', failures: [{ signature: named }], isExact: true } as const
  const tries = [
    drawn('old', 'given', storedRun),
    ...Array.from({ length: world.measured }, () => drawn('old', 'given', {})),
  ]
  const candidates: [Candidate, ...Candidate[]] = [
    { id: 'given', passMs: 1_000, ...(mode === 'sim' && { storedSeed: 'stored', mayDelay: true }) },
  ]
  const offer = (id: string, hits: number, more: Partial<Candidate> = {}): void => {
    factors.set(id, random.pick([0.5, 1, 2, 4]))
    candidates.push({ id, passMs: 1_000, ...more })
    for (let [count, found] = [0, 0]; count < (mode === 'sim' ? 40 : 5) && found < hits; count++) {
      const tried = drawn('old', id, {})
      tries.unshift(tried)
      found += Number(tried.failures.length > 0)
    }
  }
  if (world.hasBranch) offer('branch', 6, { isBranch: true })
  const [answers, reasons] = [[] as Answer[], new Set<string>()]
  for (const [at, time] of world.calls.entries()) {
    const call = `call ${at}`
    const searches: Extract<VerifyExperiment, { reason: 'search' }>[] = []
    const evidence = {
      ...world,
      named,
      runsPerFailure: 1,
      call,
      codeFingerprint: 'edited',
      candidates,
      events: tries,
      ...(world.maySearch && { searches }),
    }
    let step = next(evidence, time * 1_000)
    for (let left = time - 1; typeof step !== 'string'; step = next(evidence, left-- * 1_000)) {
      reasons.add(`${step.reason} of the ${step.code} code`)
      if (step.reason === 'search') {
        searches.push(step)
        offer(`search ${candidates.length}`, 6)
      } else {
        const { code, isExact, reproducer, seed } = step
        const repeated = step.reason === 'stored run' && code === 'old' && storedRun
        tries.push(drawn(code, reproducer, { call, ...(isExact && { isExact }), ...(seed && { seed }), ...repeated }))
      }
    }
    answers.push(step)
    if (step === 'fixed') break
  }
  return { answers, reasons }
}

function drawnWorld(random: Random, mode: World['mode']): World {
  const rate = random.pick([0.05, 0.15, 0.3, 0.6, 0.9])
  const isFromFile = random.chance(0.1)
  return {
    mode,
    isFromFile,
    old: isFromFile
      ? undefined
      : random.pick([undefined, mode === 'sim' ? 'kept code' : undefined, 'options'] as const),
    maySearch: !isFromFile && random.chance(0.7),
    hasBranch: !isFromFile && mode === 'sim' && random.chance(0.3),
    measured: random.pick(isFromFile ? [5, 20] : [0, 1, 5, 20]),
    before: { [named]: rate, [related]: random.pick([0, rate / 2, rate]), [other]: random.pick([0, 0, 0.1, 0.9]) },
    calls: isFromFile ? [100] : Array.from({ length: 6 }, () => random.pick([2, 6, 20, 60])),
  }
}

function shareFixed(cases: number, worldOf: (random: Random) => World): { share: number; reasons: string[] } {
  const random = seededRandom('coins')
  const all = Array.from({ length: cases }, () => played(worldOf(random), random))
  const reasons = [...new Set(all.flatMap((each) => [...each.reasons]))].sort()
  return { share: all.filter(({ answers }) => answers.includes('fixed')).length / cases, reasons }
}

const allReasons = [
  'failed seed of the current code',
  'other failure of the old code',
  'rate of the current code',
  'rate of the old code',
  'search of the current code',
  'search of the old code',
  'stored run of the current code',
  'stored run of the old code',
  'test of the current code',
]

test.for([
  ['real', allReasons.filter((reason) => !/^(failed seed|stored run)/.test(reason))],
  ['sim', allReasons],
] as const)(
  'on all paths, six calls call at most 1 of 20 unfixed bugs fixed: %s',
  { tags: ['slow'], timeout: 300_000 },
  ([mode, reasons]) => {
    const result = shareFixed(2_000, (random) => drawnWorld(random, mode))
    expect(result.reasons).toEqual(reasons)
    expect(result.share).toBeLessThanOrEqual(0.05)
  },
)

/** Real tries have no margin, and short calls give the most counts. */
test.for<[string, Partial<World>]>([
  ['a stored rate', { measured: 5 }],
  ['a rate of the old options', { old: 'options' }],
  ['a search', { maySearch: true, old: 'options', measured: 1 }],
  ['another form of the bug', { measured: 5, before: { [named]: 0.4, [related]: 0.4 } }],
  ['a bug that now crashes instead', { measured: 5, after: { [crash]: 0.5 } }],
])('the bound also holds for each path alone: %s', { tags: ['slow'], timeout: 300_000 }, ([_title, world]) => {
  const calls = Array<number>(12).fill(12)
  const { share } = shareFixed(1_000, () => ({ mode: 'real', measured: 0, before: { [named]: 0.5 }, calls, ...world }))
  expect(share).toBeLessThanOrEqual(0.05)
})

test('a true fix is confirmed beside an old failure, also a rare one and another form of the bug', () => {
  const remaining = { [related]: 0.5, [other]: 0.3 }
  const world = { mode: 'sim', old: 'kept code', maySearch: true, measured: 0, calls: [150] } as const
  const { share } = shareFixed(50, () => ({ ...world, before: { [named]: 0.7, ...remaining }, after: remaining }))
  expect(share).toBeGreaterThanOrEqual(0.9)
})

test('a failure that the old code never has prevents the answer, and is not taken for the named one', () => {
  const world = { mode: 'sim', old: 'kept code', measured: 20, calls: [200, 200] } as const
  const { answers, reasons } = played({ ...world, before: { [named]: 1 }, after: { [crash]: 1 } }, seededRandom(1))
  expect(answers).toEqual(['undecided', 'undecided'])
  expect(reasons).toContain('other failure of the old code')
})

test('a failure that has moved to another plan is not measured with the plan that now passes', () => {
  const tried = (code: Try['code'], reproducer: string, result: Try['result']): Try => {
    const failures = result === 'failed' ? [{ signature: named }] : []
    return { type: 'try', code, reproducer, result, failures, seed: '', call: 'now', purpose: 'test' }
  }
  const after = (passes: number, failedWith: string) => {
    const tries = [
      ...Array<Try>(6).fill(tried('old', 'best', 'failed')),
      ...Array<Try>(passes).fill(tried('current', 'best', 'passed')),
      { ...tried('current', failedWith, 'failed'), isExact: true },
    ]
    const candidates = [
      { id: 'best', passMs: 1 },
      { id: 'other', passMs: 1 },
    ] as const
    return next({ named, mode: 'sim', runsPerFailure: 1, call: 'now', candidates, events: tries }, 1_000)
  }
  expect(after(5, 'other')).toBe('still failing')
  expect([after(1, 'other'), after(5, 'best')]).toMatchObject([{ reason: 'rate' }, { reason: 'rate' }])
})

test('a store that no longer starts gets three tries, and its old code is not searched', () => {
  const failures = [{ signature: 'kv/harness' }]
  const broken: Try = {
    type: 'try',
    code: 'current',
    reproducer: 'given',
    result: 'neither',
    failures,
    seed: '',
    call: 'now',
    purpose: 'test',
  }
  const question = { named, mode: 'sim', runsPerFailure: 1, call: 'now', old: 'kept code', searches: [] } as const
  const after = (tries: number) =>
    next({ ...question, candidates: [{ id: 'given', passMs: 1_000 }], events: Array<Try>(tries).fill(broken) }, 100_000)
  expect([0, 1, 3].map(after)).toMatchObject([{ reason: 'search' }, { reason: 'test' }, 'undecided'])
})

test('a partial fix that one call has seen is not called fixed by the later ones', { tags: ['slow'] }, () => {
  const random = seededRandom('partial')
  const world = {
    mode: 'sim',
    old: 'kept code',
    measured: 20,
    before: { [named]: 1 },
    after: { [named]: 0.15 },
  } as const
  const all = Array.from({ length: 100 }, () => played({ ...world, calls: [100, 100, 100] }, random).answers)
  const seen = all.filter(([first]) => first === 'still failing')
  expect(seen.length).toBeGreaterThan(50)
  expect(seen.filter((answers) => answers.includes('fixed')).length / seen.length).toBeLessThanOrEqual(0.05)
})

/** The bound of 5 % covers only an unchanged rate. Three real tries often cannot tell a partial fix from none. */
test.for([
  ['real', 0.9, 0.9, 0.05],
  ['real', 0.5, 0.5, 0.05],
  ['real', 0.9, 0.15, 0.3],
  ['real', 0.9, 0.4, 0.08],
  ['sim', 0.9, 0.15, 0.05],
  ['sim', 0.9, 0.4, 0.05],
] as const)(
  'after a failure in three %s tries, a rate that went from %f to %f passes in at most %f of the cases',
  { tags: ['slow'] },
  ([mode, before, after, most]) => {
    const random = seededRandom('few tries')
    // The first simulated try is the stored run.
    const calls = [mode === 'sim' ? 4 : 3, 100]
    const world = { mode, measured: 7, before: { [named]: before }, after: { [named]: after }, calls }
    const seen = Array.from({ length: 500 }, () => played(world, random).answers).filter(
      ([first]) => first === 'still failing',
    )
    const share = seen.filter((answers) => answers.includes('fixed')).length / seen.length
    expect(share).toBeLessThanOrEqual(most)
  },
)
