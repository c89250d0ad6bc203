import { join } from 'node:path'
import { expect, test } from 'vitest'
import { simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { doRuns, RunError, type RunsOptions } from './do-runs.ts'
import { type FinishedRun, simulate } from './finished-run.ts'
import type { PlannedRun } from './planned-run.ts'

const short = simulatedRuns({ durationMs: 2_000, recoveryMs: 5_000, seed: 'v6-1' }, 50)
const { signal } = new AbortController()
const options = { mode: 'sim', jobs: 2, root: '', signal, isTimeOver: () => false } as const

/** Returns these runs one after another. */
function each(runs: readonly PlannedRun[]): RunsOptions['next'] {
  const left = [...runs]
  return () => left.shift()
}

function inOrder(runs: readonly FinishedRun[]): unknown[] {
  const stable = runs.map(({ outcome, ...rest }) => ({
    ...rest,
    outcome: { ...outcome, checker: undefined }, // It contains real times.
  }))
  return stable.sort((a, b) => (a.run.id < b.run.id ? -1 : 1))
}

test('two threads give the same results as one', { tags: ['slow'] }, async () => {
  const plan = planOf({ seed: '1', durationMs: 4_000, bug: 'leader-local-read' })
  const again = (id: string): PlannedRun => ({
    id,
    mode: 'sim',
    group: '',
    repeat: '',
    plan: { ...plan, world: { seed: id } },
  })
  const runs = [...[0, 1, 2].map((index) => short.at(index)), again('4'), again('5')]
  const seen: FinishedRun[] = []
  await doRuns({ ...options, next: each(runs), onFinished: (finished) => seen.push(finished) })
  expect(inOrder(seen)).toEqual(inOrder(await Promise.all(runs.map((each) => simulate(each)))))
  expect(new Set(seen.map(({ run }) => run.seconds)).size).toBe(5)
})

test('runs that have begun are finished after a stop', { tags: ['slow'] }, async () => {
  const given: string[] = []
  const seen: string[] = []
  await doRuns({
    ...options,
    next() {
      if (seen.length >= 3) return undefined
      const run = short.at(given.length)
      given.push(run.id)
      return run
    },
    onFinished: ({ run }) => seen.push(run.id),
  })
  expect(seen.length).toBeLessThanOrEqual(4)
  expect(seen.toSorted()).toEqual(given.toSorted())
})

test('if a simulation crashes, the error contains its seed, its cause and the command that repeats it', {
  tags: ['slow'],
}, async () => {
  const run = short.at(0)
  const broken = { ...run, plan: { ...run.plan, workload: { name: 'no-such-workload', options: {} } } }
  const seen: FinishedRun[] = []
  const runs = doRuns({ ...options, next: each([broken]), onFinished: (finished) => seen.push(finished) })
  const error: unknown = await runs.catch((cause: unknown) => cause)
  expect(error).toBeInstanceOf(RunError)
  expect(error).toMatchObject({
    message: `the simulation of seed v6-1 failed; to repeat it, run ${run.repeat}`,
    cause: { message: expect.stringContaining('no-such-workload') },
  })
  expect(seen).toEqual([])
})

test.for([
  { durationsMs: [1_000, 3_600_000], ended: ['1'] },
  { durationsMs: [60_000, 1_000], ended: ['1', '2'] },
])(
  'once the answer is known, only earlier simulations of a program finish: $durationsMs',
  { tags: ['slow'] },
  async ({ durationsMs, ended }) => {
    const system = join(import.meta.dirname, '../../tests/journeys/fixtures/nights/my-store.yaml')
    const plan = planOf({
      system,
      seed: 'v6-plain-1',
      isSimulated: true,
      faults: [],
      clients: 1,
      workloadOptions: { rate: 20 },
    })
    const runs = durationsMs.map(
      (durationMs, at): PlannedRun => ({ id: String(at + 1), mode: 'sim', group: '', plan: { ...plan, durationMs } }),
    )
    const shortId = String(durationsMs.indexOf(1_000) + 1)
    const seen: string[] = []
    await doRuns({
      ...options,
      next: each(runs),
      isAnswered: () => seen.includes(shortId),
      onFinished: ({ run }) => seen.push(run.id),
    })
    expect(seen.toSorted()).toEqual(ended)
  },
)
