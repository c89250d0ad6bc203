import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { OutcomeName } from '../../results/store/outcome.ts'
import { planOf } from '../planning/planner/planner.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'
import { trialsWith } from './trials.fixture.ts'
import { keepingOthers, type Trials, tryPlans } from './try-plans.ts'

const names: readonly OutcomeName[] = ['valid', 'stuck', 'vacuous', 'node-crash', 'harness', 'node-crash', 'stuck']
const plans = names.map((_name, at) => ({ ...planOf({ seed: '1', isSimulated: true }), seed: String(at) }))

test('of real runs, only the first hit and the first run that fails in an unknown way keep their files', async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-tries-'))
  const trials = trialsWith(({ seed }) => names[Number(seed)] ?? 'valid')
  const doRuns: Trials['doRuns'] = (options) =>
    trials.doRuns({
      ...options,
      onFinished(finished) {
        const dir = join(root, finished.plan.seed)
        mkdirSync(dir)
        options.onFinished({ ...finished, run: { ...finished.run, dir } })
      },
    })
  const others: object[] = []
  const isKept = keepingOthers([{ signature: 'raft-kv/stuck', sightings: [] }], ({ run }) => others.push(run))
  const isHit = ({ run }: { readonly run: { readonly outcome: OutcomeName } }) => run.outcome === 'stuck'
  try {
    const { hits, tries } = await tryPlans(plans, { ...trials, isKept, doRuns }, { isHit, keepsHit: isHit })
    expect([hits.map(({ plan }) => plan.seed), tries]).toEqual([['1', '6'], names.length])
    expect(others).toMatchObject([{ signature: 'raft-kv/node-crash', id: 'while shrinking 3' }])
    expect(plans.map(({ seed }) => seed).filter((seed) => existsSync(join(root, seed)))).toEqual(['1', '3'])
  } finally {
    rmSync(root, { recursive: true })
  }
})

test('no further plan is run after the time, a Ctrl-C, or enough hits', async () => {
  const trials = trialsWith(() => 'stuck')
  const isHit = () => true
  const triesOf = async (...args: [Trials, object]) => (await tryPlans(plans, args[0], { isHit, ...args[1] })).tries
  expect(await triesOf(trials, { isOver: ({ tries }: { tries: number }) => tries === 2 })).toBe(2)
  expect(await triesOf(trials, { forMs: 0 })).toBe(0)
  expect(await triesOf({ ...trials, signal: AbortSignal.abort() }, {})).toBe(0)
})

test.each([
  ['is no try', true, 0],
  ['counts if it had ended by then', false, 1],
])('a failed run at the time limit %s', async (_what, isInterrupted, count) => {
  const trials = trialsWith(() => 'stuck')
  const doRuns: Trials['doRuns'] = (options) => {
    const planned = [options.next()]
    const next = (): PlannedRun | undefined => planned.pop()
    const onFinished = ({ outcome, ...finished }: FinishedRun): unknown =>
      options.onFinished({ ...finished, outcome: { ...outcome, ...(isInterrupted && { isInterrupted }) } })
    return once(options.signal, 'abort').then(() => trials.doRuns({ ...options, next, onFinished }))
  }
  let reported = 0
  const isKept = (): boolean => ++reported > 0
  // The clock stands still, so the run begins, and only the timer ends it.
  const real = { ...trials, mode: 'real', nowMs: () => 0, doRuns, isKept } as const
  const options = { forMs: 2_001, overheadMs: 0, isHit: () => true }
  const { hits, interrupted, tries } = await tryPlans([{ ...plans[0]!, durationMs: 1 }], real, options)
  expect([hits.length, tries, reported, interrupted.length]).toEqual([count, count, count, 1 - count])
})

test('no real run begins that could not pass before the time is up', async () => {
  let nowMs = 0
  const passing = trialsWith(({ durationMs }) => {
    nowMs += durationMs
    return 'valid'
  })
  const seen: boolean[] = []
  const { tries } = await tryPlans(
    plans.map((plan) => ({ ...plan, durationMs: 10_000 })),
    { ...passing, mode: 'real', nowMs: () => nowMs },
    { isHit: () => false, forMs: 39_000, onTry: (_finished, isHit) => seen.push(isHit) },
  )
  expect([tries, seen]).toEqual([3, [false, false, false]])
})

test.each([
  ['disk:slow', 1],
  ['disk:error', 0],
])('a try that is stuck after %s adds %i findings', async (fault, count) => {
  const others: object[] = []
  const isKept = keepingOthers([], ({ run }) => others.push(run))
  const plan = planOf({ seed: 'v6-plain-1', isSimulated: true, faults: [fault] })
  await tryPlans([plan], { ...trialsWith(() => 'stuck'), isKept }, { isHit: () => false })
  expect(others).toHaveLength(count)
})
