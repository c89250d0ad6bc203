import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Example, Finding, Sighting } from '../../../results/findings/finding.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { doRunsHere } from '../../run/parallel/do-runs.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { simulatedExample } from '../shrink/example.ts'
import { soughtIn } from '../shrink/sought.ts'
import type { Trials } from '../try-plans.ts'
import { seedsOf } from './edited-store.fixture.ts'
import { fakeSystem } from './fake-system.fixture.ts'
import { reproducerGiven, reproducerOfFinding } from './reproducer.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const workloadOptions = { rate: 100, keys: 1, anyReads: 0.6 }
const plan = planOf({
  seed: 'v6-plain-1',
  bug: 'follower-local-read',
  faults: [],
  durationMs: 1_500,
  nodes: 3,
  clients: 4,
  workloadOptions,
  isSimulated: true,
})

/** Only some plans run with the bug. Each try takes a second. */
function trialsWithBugIn(hasBug: (plan: Plan) => boolean): Trials {
  let nowMs = 0
  const doRuns: Trials['doRuns'] = (options) =>
    doRunsHere({
      ...options,
      next() {
        const run = options.next()
        if (run) nowMs += 1_000
        return run === undefined || hasBug(run.plan) ? run : { ...run, plan: withChanges(run.plan, { bug: '' }) }
      },
    })
  return { mode: 'sim', root, signal: new AbortController().signal, nowMs: () => nowMs, doRuns }
}

test.each([
  ['finds one while the bug exists', ({ seed }: Plan) => /^(focused|try)-/.test(seed), 'still failing', 1],
  ['finds none after the fix', () => false, 'undecided', 0],
])(
  'before it asks for hundreds of passes, verify searches for a reproducer, and %s',
  { tags: ['slow'] },
  async (_title, hasBug, answer, found) => {
    const { dir } = await storeSimulated(plan, await runSimulated(plan), { root })
    const examples: Example[] = []
    const verification = await verify(reproducerGiven(root, basename(dir)), {
      trials: trialsWithBugIn(hasBug),
      forMs: 40_000,
      nextSeed: seedsOf('unlucky'),
      search: { onExample: (_failed, example) => examples.push(example) },
    })
    expect(verification).toMatchObject({ answer, searches: [{ code: 'current' }] })
    expect([examples.length, verification.needed < 100]).toEqual([found, found > 0])
  },
)

test('an interrupted search stores its best try, with the rate so far', { tags: ['slow'] }, async () => {
  const interrupt = new AbortController()
  const { signal } = interrupt
  const sought = soughtIn(plan, (await runSimulated(plan)).outcome, root)!
  const example = await simulatedExample({ plan, repeat: undefined }, sought, {
    trials: { ...trialsWithBugIn(() => true), signal },
    signal,
    forMs: 100_000,
    onProgress: ({ phase }) => phase === 'reduce' && interrupt.abort(),
  })
  const stored = reproducerGiven(root, example!.run!)
  expect([stored.plan.seed, stored.rate]).toEqual([expect.stringMatching(/^try-/), { hits: 4, tries: 4 }])
})

test('a run without a rate is verified with a newer reproducer of its finding, but not with an older one', {
  tags: ['slow'],
}, async () => {
  const { dir } = await storeSimulated(plan, await runSimulated(plan), { root })
  const given = reproducerGiven(root, basename(dir))
  const answerWith = async (run: string): Promise<unknown[]> => {
    const example: Example = {
      mode: 'sim',
      cause: '',
      run,
      plan: { ...plan, clients: 2 },
      rate: { hits: 20, tries: 20 },
    }
    storeFindings(root, [{ ...given.finding, outcome: 'illegal', example }])
    const trials = { ...fakeSystem(() => ({})), root, signal: new AbortController().signal }
    const { answer, used } = await verify(given, { trials, forMs: 300_000, search: { onExample() {} } })
    return [answer, used.plan.clients]
  }
  expect(await answerWith('20000101-000000')).toEqual(['undecided', 4])
  expect(await answerWith('29990101-000000')).toEqual(['fixed', 2])
})

test('a finding is older than the fix only if it was open while the bug still showed', () => {
  const findingOf = (name: string, nights: Record<string, Sighting['status']>): Finding => ({
    signature: `raft-kv/illegal/${name}`,
    outcome: 'illegal',
    example: { mode: 'sim', cause: '', plan },
    sightings: Object.entries(nights).map(([campaign, status]) => {
      return {
        campaign,
        status,
        hits: Number(status === 'new' || status === 'back'),
        runs: 1,
        groups: {},
        workloads: [],
        bugs: {},
      }
    }),
  })
  storeFindings(root, [
    findingOf('beside', { monday: 'new' }),
    findingOf('later', { tuesday: 'new' }),
    findingOf('returned', { monday: 'new', tuesday: 'gone', wednesday: 'back' }),
  ])
  const { older } = reproducerOfFinding(root, findingOf('own', { monday: 'new', tuesday: 'not seen' }))!
  expect(older).toEqual(['raft-kv/illegal/beside'])
})
