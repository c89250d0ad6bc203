import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { bugs } from '../../../cluster/systems/raft-kv.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { causeOfFailure } from '../../../results/findings/origins.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { explain } from '../../../results/headline/why.ts'
import type { Failure } from '../../../results/store/failure.ts'
import { migratedPlan } from '../../../results/store/migrations/plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { falseSentences, isOnlyAtLeaders } from './true-causes.fixture.ts'

/**
 * Where a known bug fails blind. A number stands for the stored plan `causes/BUG-NUMBER`, and `plan` for its plan in
 * `regressions/`. The other bugs run that plan on the nodes that it was made for.
 */
const blindFailures: Readonly<Record<string, readonly (number | 'plan')[]>> = {
  'ack-before-commit': [1, 2, 'plan'],
  'ack-before-fsync': ['plan'],
  'ack-last-index': [28],
  'append-no-prev-check': [0, 3, 4],
  'commit-beyond-verified': [18],
  'commit-minority': [1, 2, 'plan'],
  'double-vote': [1, 5],
  'duplicate-vote-counted': ['plan'],
  'follower-local-read': [1, 2, 'plan'],
  'leader-local-read': [2, 3, 'plan'],
  'no-noop-on-election': [0],
  'overlapping-changes': [8, 9, 'plan'],
  'restart-applies-uncommitted': [13, 18],
  'rpc-failure-counts-as-vote': [1, 2, 'plan'],
  'slow-backtrack-no-snapshot': [1, 11, 'plan'],
  'snapshot-forgets-members': [12, 'plan'],
  'snapshot-index-behind-state': ['plan'],
  'stepdown-term-not-durable': ['plan'],
  'unconditional-truncate': [0, 'plan'],
  'vote-length-only': [4, 8],
  'vote-no-log-check': [2, 3],
  'vote-not-persisted': [1, 5],
}
const cases = Object.keys(bugs).flatMap((bug) =>
  (blindFailures[bug] ?? ['audited' as const]).map((source) => ({ bug, source })),
)

test.each(cases)(
  'every sentence about the causes of $bug ($source) is true',
  { tags: ['long'] },
  async ({ bug, source }) => {
    const run = await runSimulated(planFor(bug, source))
    const { failures = [] } = run.outcome
    expect(failures).not.toEqual([])
    // Known issues and stored findings depend on these names.
    expect(failuresOf('raft-kv', run.outcome).map(({ signature }) => signature)).toMatchSnapshot()
    expect(failures.map(({ origin }) => origin?.kind).join(' ')).toMatchSnapshot()
    for (const problem of failures) {
      const { why = '', circumstances = [] } = explain(problem)
      expect(falseSentences([why, ...circumstances].join(' '), problem, run)).toEqual([])
      expect(
        why.replace(outcomeJson(run.outcome).invariant?.sentence ?? '\0', 'it').split(/(?<=\.) (?=[A-Zn])/).length,
      ).toBeLessThanOrEqual(3)
    }
  },
)

/** Bugs that campaigns find in most runs, and by different paths. */
const frequentBugs = [
  ...['ack-before-commit', 'append-no-prev-check', 'commit-minority', 'double-vote', 'follower-local-read'],
  ...['leader-local-read', 'rpc-failure-counts-as-vote', 'vote-no-log-check'],
]

test.each(frequentBugs)(
  'every sentence about the causes of %s is true, with the seeds of campaigns',
  { tags: ['long'] },
  async (bug) => {
    let explained = 0
    for (let number = 1; number <= 60 && explained < 15; number++) {
      const seed = `v6-${number}`
      const options = { system: 'raft-kv-blind', systemOptions: { bug }, isSimulated: true, seed, durationMs: 12_000 }
      const run = await runSimulated(planOf(options))
      for (const problem of run.outcome.failures ?? []) {
        const { why = '', circumstances = [] } = explain({ ...problem, ...withoutClues(problem) })
        expect.soft(falseSentences([why, ...circumstances].join(' '), problem, run), seed).toEqual([])
        if (causeOfFailure(problem).name === 'stale-read-from-follower')
          expect(isOnlyAtLeaders(problem, run), seed).toBe(false)
        explained++
      }
    }
    expect(explained).toBeGreaterThan(2)
  },
)

/** The sentences about messages have their own tests. */
function withoutClues({ origin }: Failure): Pick<Failure, 'origin'> {
  const { clues: _clues, ...facts } = origin!
  return { origin: facts }
}

test('the check refuses a cause with another node or time, or with a guess', { tags: ['slow'] }, async () => {
  const run = await runSimulated(planFor('unconditional-truncate', 0))
  const { why = '', problems: [problem] = [] } = outcomeJson(run.outcome)
  expect(why).toMatch(
    /^The value was last read via n1 at \S+ s, and first missing via n3 at \S+ s\. In between, n1 died \(SIGKILL\)\.$/,
  )
  expect(falseSentences(why, problem!, run)).toEqual([])
  for (const [fact, lie] of [
    ['n1 died', 'n2 died'],
    ['last read via n1', 'last read via n2'],
    ['missing via n3 at 2', 'missing via n3 at 3'],
    [/$/, ' In that time, n1 died (SIGKILL).'],
    [/$/, ' No fault had begun yet.'],
    [/$/, ' n3 was not the leader of the pack.'],
  ] as const)
    expect(falseSentences(why.replace(fact, lie), problem!, run), lie).not.toEqual([])
})

function planFor(bug: string, source: number | 'plan' | 'audited'): Plan {
  const system = 'raft-kv-blind'
  if (typeof source === 'number') return storedPlan(`causes/${bug}-${source}`)
  // The main plan of this bug shows only lost time.
  const name = bug === 'heartbeat-stale-prev-term' ? `${bug}-lost-writes` : bug
  const file = new URL(`../../../regressions/bug-${name}.json`, import.meta.url)
  const plan: Plan = migratedPlan(JSON.parse(readFileSync(file, 'utf8')).plan)
  return source === 'plan' ? { ...plan, system: { ...plan.system, name: system } } : plan
}
