import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { inState, testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import { emptyTally } from '../../../results/analysis/coverage/tally.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { CampaignRun } from '../../../results/findings/finding.ts'
import { storedHeadlineOf } from '../../../results/headline/headline.ts'
import { changedOutcome, validRun } from '../../../results/store/examples.fixture.ts'
import type { ExposingTest } from '../../../results/store/outcome.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { definitionWith } from '../../planning/suite/suite.fixture.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'
import { Campaign } from '../campaign.ts'
import { runParts } from '../loop.fixture.ts'
import { policies } from '../policy.ts'
import { openingSuite, simulatedRuns } from './planned-runs.ts'
import { doRunsWith, passedRun } from './suite-runs.fixture.ts'
import { SuiteRuns } from './suite-runs.ts'

beforeAll(() => assumeMachine({}))

const common = { isSimulated: true, nodes: 3, workload: 'register' }
const suiteWith = (options: Partial<PlanOptions>) => new SuiteRuns({ ...common, seed: '1', ...options })

function roundOf(suite: SuiteRuns): PlannedRun[] {
  const runs: PlannedRun[] = []
  for (let run = suite.next(); run; run = suite.next()) runs.push(run)
  return runs
}

/** Returns the rounds. The runs of each end in the order that `ordered` gives them. */
function runAll(
  suite: SuiteRuns,
  resultOf: (planned: PlannedRun) => CampaignRun,
  ordered = (runs: readonly PlannedRun[]) => runs,
): PlannedRun[][] {
  const rounds: PlannedRun[][] = []
  for (let round = roundOf(suite); round.length > 0; round = roundOf(suite)) {
    rounds.push(round)
    for (const run of ordered(round).map((each) => resultOf(each))) suite.learn({ run }, run.outcome)
  }
  return rounds
}

const rowOf = (suite: SuiteRuns, name: string) => suite.rows().find((row) => row.name === name)
const statesOf = (suite: SuiteRuns, ...names: string[]) => names.map((name) => rowOf(suite, name)?.state)

test('a test that reaches its aim has passed after one run', () => {
  const suite = suiteWith({ faults: ['kill'] })
  const titles = ['reboot', 'single', 'kill', 'register', 'long-run', 'stable-leader']
  expect(statesOf(suite, ...titles, 'pause')).toEqual([...titles.map(() => 'not run'), 'does not apply'])
  expect(runAll(suite, passedRun)).toHaveLength(1)
  expect(inState(suite.rows(), 'passed').map(({ name }) => name)).toEqual(titles)
})

test.each([
  [2, { state: 'passed' }],
  [3, { state: 'not reached', why: 'no election in attempt 3' }],
])('a test that misses its aim %i times runs alone with new seeds, and ends as %j', (misses, row) => {
  const suite = suiteWith({ scenarios: ['tie', 'handover'] })
  let attempts = 0
  const whyMissed = (name: string) =>
    name === 'tie' && ++attempts <= misses ? `no election in attempt ${attempts}` : undefined
  const runs = runAll(suite, (run) => passedRun(run, whyMissed)).flat()
  expect(runs.map(({ plan }) => plan.scenarios?.list.map(({ name }) => name))).toEqual([
    ['handover', 'tie'],
    ['tie'],
    ['tie'],
  ])
  expect(new Set(runs.map(({ plan }) => plan.seed)).size).toBe(3)
  expect([rowOf(suite, 'tie'), rowOf(suite, 'handover')]).toMatchObject([row, { state: 'passed' }])
})

test.each<[Partial<CampaignRun>, string]>([
  [{ outcome: 'vacuous', cause: 'too few operations' }, 'its run was vacuous: too few operations'],
  [{ outcome: 'unknown', cause: 'the checker gave up' }, 'its run was unknown: the checker gave up'],
  [{ tally: emptyTally }, 'the run ended before this test'],
])('a run with %j passes no test', (fields, why) => {
  const suite = suiteWith({ scenarios: ['tie'] })
  expect(runAll(suite, (run) => ({ ...passedRun(run), ...fields }))).toHaveLength(3)
  expect(rowOf(suite, 'tie')).toMatchObject({ state: 'not reached', why })
})

test('the reason for a missed aim leaves out the headline of the run', () => {
  const suite = suiteWith({ scenarios: ['tie'] })
  const outcome = changedOutcome(validRun().outcome, { outcome: 'vacuous', cause: 'too few operations' })
  for (let planned = suite.next(); planned; planned = suite.next())
    suite.learn({ run: { ...passedRun(planned), ...storedHeadlineOf(outcome) }, outcome }, 'vacuous')
  expect(rowOf(suite, 'tie')?.why).toBe('its run was vacuous: too few operations')
})

function failedIn(run: PlannedRun, test: ExposingTest | undefined): CampaignRun {
  const failure = { signature: 'raft-kv/illegal', outcome: 'illegal', symptoms: [], explains: [] } as const
  return { ...passedRun(run), outcome: 'illegal', failures: [{ ...failure, ...(test && { test }) }] }
}

test('a failed run fails only the test that has exposed the failure, and the others get another run', () => {
  const suite = suiteWith({ scenarios: ['tie', 'handover'] })
  const first = suite.next()!
  suite.learn({ run: failedIn(first, { kind: 'scenario', name: 'handover' }) }, 'illegal')
  expect(statesOf(suite, 'handover', 'tie')).toEqual(['failed', 'not run'])
  expect(rowOf(suite, 'tie')?.why).toMatch(/^another test of its run failed/)
  expect(runAll(suite, passedRun)).toMatchObject([[{ tests: [testTitle({ kind: 'scenario', name: 'tie' })] }]])
  expect([rowOf(suite, 'handover')?.run, rowOf(suite, 'tie')?.state]).toEqual([first.id, 'passed'])
})

test('a failure before the first scenario fails the workload, also in a suite of named scenarios', () => {
  const suite = suiteWith({ scenarios: ['tie', 'handover'] })
  suite.learn({ run: failedIn(suite.next()!, { kind: 'workload', name: 'register' }) }, 'illegal')
  expect(statesOf(suite, 'handover', 'tie', 'register')).toEqual(['not run', 'not run', 'failed'])
})

test('a test that fails alone takes the place of the one that has exposed its failure', () => {
  const suite = suiteWith({ scenarios: ['tie', 'handover'] })
  const first = suite.next()!
  suite.learn({ run: failedIn(first, { kind: 'scenario', name: 'handover', earlierTests: 1 }) }, 'illegal')
  suite.blame(first.id, { signature: 'raft-kv/illegal', test: { kind: 'scenario', name: 'tie' } })
  expect(statesOf(suite, 'handover', 'tie')).toEqual(['not run', 'failed'])
})

test('the test of a further failure of the run does not take the place of the first', () => {
  const suite = suiteWith({ scenarios: ['tie', 'handover'] })
  const first = suite.next()!
  suite.learn({ run: failedIn(first, { kind: 'scenario', name: 'handover' }) }, 'illegal')
  suite.blame(first.id, { signature: 'raft-kv/crashed', test: { kind: 'scenario', name: 'tie' } })
  expect(statesOf(suite, 'handover', 'tie')).toEqual(['failed', 'not run'])
})

test.each<[ExposingTest, string]>([
  [{ kind: 'workload', name: 'register' }, 'workload register'],
  [{ kind: 'fault', name: 'kill:leader' }, 'fault kill'],
])('if each run fails in %j, only that test fails, and no other one counts as not reached', (failed, title) => {
  const suite = suiteWith({ faults: ['kill'] })
  runAll(suite, (run) => failedIn(run, failed))
  const others = suite.rows().filter(({ state }) => state !== 'not run' && state !== 'does not apply')
  expect(others.map((row) => [testTitle(row), row.state])).toEqual([[title, 'failed']])
})

test('the runs and the states do not depend on the order in which runs end', { tags: ['slow'] }, () => {
  const resultOf = (run: PlannedRun): CampaignRun => {
    const place = Number(run.id.split(' ').at(-1))
    const passed = passedRun(run, (name) => ((name.length + place) % 3 === 0 || name === 'tie' ? run.id : undefined))
    return { ...passed, ...(place === 2 && { outcome: 'illegal' }), ...(place > 1 && { situations: {} }) }
  }
  const [one, other] = [suiteWith({}), suiteWith({})]
  expect(runAll(other, resultOf, (runs) => runs.toReversed())).toEqual(runAll(one, resultOf))
  expect(other.rows()).toEqual(one.rows())
  expect(new Set(one.rows().map(({ state }) => state))).toEqual(
    new Set(['passed', 'failed', 'not reached', 'does not apply']),
  )
})

test.each([
  [0, { state: 'does not apply', why: 'no message between the nodes could be read as Raft' }],
  [9, { state: 'passed' }],
])('if the audit has read %i messages, a test that holds one ends as %j', (understood, row) => {
  const suite = suiteWith({ scenarios: ['tie', 'late-append'] })
  runAll(suite, (planned) => {
    const run = passedRun(planned)
    return { ...run, tally: { ...run.tally!, understood } }
  })
  expect(rowOf(suite, 'late-append')).toMatchObject(row)
})

test('the tests of snapshots do not apply to a store that has sent none', { tags: ['slow'] }, () => {
  const suite = suiteWith({ system: definitionWith('protocol: raft') })
  runAll(suite, (run) => ({ ...passedRun(run), situations: {} }))
  expect(statesOf(suite, 'late-snapshot', 'late-append')).toEqual(['does not apply', 'passed'])
})

const declared = 'protocol: raft\nlogEvents: { snapshot-taken: took, snapshot-installed: installed }'
const isSending = (title: string): boolean => ['after-snapshot', 'late-snapshot', 'after-overload'].includes(title)

/** A valid run of a store without snapshots, in which `failed-compaction` has written in vain. */
function withoutSnapshots(planned: PlannedRun): CampaignRun {
  const run = passedRun(planned)
  const vain = { 'failed-compaction': { tries: 1, effects: 0, lacksSnapshot: true } } as const
  return { ...run, situations: {}, tally: { ...run.tally!, scenarios: { ...run.tally!.scenarios, ...vain } } }
}

test('a store that sends no snapshot still gets the test of its own', { tags: ['slow'] }, () => {
  const suite = suiteWith({ system: definitionWith('protocol: raft') })
  runAll(suite, (run) => ({ ...passedRun(run), situations: {} }))
  expect(statesOf(suite, 'after-overload', 'failed-compaction')).toEqual(['does not apply', 'passed'])
})

test.for([
  ['protocol: raft', 'does not apply', 0, /logEvents\.snapshot-taken/],
  [declared, 'not reached', 1, /Lower its threshold/],
] as const)('with %j and no snapshot, their tests end as %s', { tags: ['slow'] }, ([lines, state, tries, advice]) => {
  const suite = suiteWith({ system: definitionWith(lines) })
  const titles = runAll(suite, withoutSnapshots).flatMap((round) => round.flatMap(({ tests = [] }) => tests))
  expect(statesOf(suite, 'after-snapshot', 'after-overload', 'failed-compaction')).toEqual([state, state, state])
  expect(rowOf(suite, 'failed-compaction')?.why).toMatch(advice)
  expect([titles.filter(isSending).length, titles.filter((each) => each === 'failed-compaction').length]).toEqual([
    tries,
    1,
  ])
})

test('the tests of snapshots reach a store that sends one only after thousands of writes', { tags: ['slow'] }, () => {
  const suite = suiteWith({ system: definitionWith(declared) })
  const isLong = ({ steps }: PlannedScenario) => steps.some((step) => step.step === 'fill' && step.count === 2100)
  runAll(suite, (run) => {
    const hasSent = run.tests?.some(isSending) && run.plan.scenarios?.list.some(isLong)
    return { ...passedRun(run), situations: hasSent ? { 'snapshot-installed': 1 } : {} }
  })
  expect(statesOf(suite, 'after-snapshot', 'late-snapshot', 'after-overload')).toEqual(['passed', 'passed', 'passed'])
})

test.each([
  [undefined, 0],
  ['it stalled', 1],
])('if long-log misses its aim because %s, the long run needs %i runs of its own', { tags: ['slow'] }, (why, count) => {
  const suite = suiteWith({ faults: ['partition'] })
  const runs = runAll(suite, (run) => passedRun(run, (name) => (name === 'long-log' ? why : undefined))).flat()
  expect(runs.filter(({ tests }) => tests?.includes('long-run'))).toHaveLength(count)
  expect(rowOf(suite, 'long-run')).toMatchObject({ state: 'passed', operations: 2500 })
})

test('a run without a verdict does not show that a store takes no snapshots', { tags: ['slow'] }, () => {
  const suite = suiteWith({ system: join(import.meta.dirname, '../../../calibration/pipelined/kv.yaml') })
  runAll(suite, (run) => ({
    ...passedRun(run),
    situations: {},
    ...(run.tests?.some((title) => title.includes('failed-compaction')) && { outcome: 'vacuous' }),
  }))
  expect(statesOf(suite, 'failed-compaction')).toEqual(['not reached'])
})

test('a run whose fault had no effect passes no test, but shows that a store takes no snapshots', {
  tags: ['slow'],
}, () => {
  const suite = suiteWith({ system: definitionWith('protocol: raft') })
  const outcome = changedOutcome(validRun().outcome, { outcome: 'vacuous', isOfIdleFault: true })
  let compactions = 0
  for (let planned = suite.next(); planned; planned = suite.next()) {
    const run = withoutSnapshots(planned)
    const isCompaction = planned.tests?.includes('failed-compaction')
    if (isCompaction) compactions++
    if (isCompaction || planned.tests?.includes('tie')) suite.learn({ run, outcome }, 'vacuous')
    else suite.learn({ run }, 'valid')
  }
  expect([compactions, ...statesOf(suite, 'failed-compaction', 'tie')]).toEqual([1, 'does not apply', 'not reached'])
})

test('once a store has sent no snapshot, no drawn scenario waits for one', { tags: ['slow'] }, () => {
  const whyMissed = (name: string) => (['rounds', 'long-reign'].includes(name) ? 'no message' : undefined)
  const laterHolds = (fields: Partial<CampaignRun>) =>
    ['1', '2', '3']
      .flatMap((seed) => runAll(suiteWith({ seed }), (run) => ({ ...passedRun(run, whyMissed), ...fields })).slice(1))
      .flat()
      .flatMap(({ plan }) => plan.scenarios?.list.filter(({ name }) => whyMissed(name)) ?? [])
      .flatMap(({ steps }) => steps.flatMap((step) => (step.step === 'begin' ? step.target.pick : [])))
      .filter((pick) => ['snapshot', 'installed'].includes(pick))
  expect(laterHolds({})).not.toEqual([])
  expect(laterHolds({ situations: {} })).toEqual([])
})

test('a campaign does the runs of its suite before its seeds, and its summary has the tests', async () => {
  const base = freshRoot()
  onTestFinished(() => rmSync(base, { recursive: true }))
  const [dir, root] = [join(base, 'night'), join(base, 'runs')]
  mkdirSync(dir)
  const ids: string[] = []
  const doRuns = doRunsWith((run) => {
    ids.push(run.id)
    return passedRun(run)
  })
  const { signal } = new AbortController()
  const campaign = new Campaign({
    dir,
    root,
    signal,
    system: 'raft-kv',
    bug: undefined,
    modes: ['sim'],
    policy: policies.campaign,
    doRuns,
  })
  const tests = openingSuite({ open: { firstSeed: '1', common, faultSets: [['kill']] } })
  await runParts(campaign, { planned: simulatedRuns({ ...common, seed: '1' }, 2), tests })
  expect(ids.map((id) => id.replace(/ \S+$/, ''))).toEqual([
    'simulated suite run',
    'simulated suite run',
    'simulated suite run',
    'seed',
    'seed',
  ])
  expect(inState(campaign.close().summary.tests ?? [], 'passed')).toHaveLength(6)
})

test.each([
  { faultSets: [['kill'], ['pause']] },
  { workloads: ['register', 'append'] },
  { common: { bug: 'double-vote' } },
])('a campaign with %j has no suite', (open) => {
  expect(openingSuite({ open: { firstSeed: '1', common, ...open } })).toBeUndefined()
})

test('a test whose response comes after its call has timed out does not apply, unless a stalled disk helps', () => {
  const why = 'the caller closed its connection'
  const stallsOfPlays = (name: string, isRemedied: boolean) => {
    const suite = suiteWith({ scenarios: [name], nodes: 5 })
    const stalls = ({ plan }: PlannedRun) => JSON.stringify(plan.scenarios).includes('"stall"')
    const rounds = runAll(suite, (planned) => {
      const run = passedRun(planned)
      const scenarios = { [name]: { tries: 1, effects: 0, why, isTooLate: true as const } }
      return isRemedied && stalls(planned) ? run : { ...run, tally: { ...run.tally!, scenarios } }
    })
    return [rounds.flat().map(stalls), rowOf(suite, name)]
  }
  expect(stallsOfPlays('second-term', true)).toMatchObject([[false], { state: 'does not apply', why }])
  expect(stallsOfPlays('late-vote', false)).toMatchObject([[false, true], { state: 'does not apply', why }])
  expect(stallsOfPlays('late-vote', true)).toMatchObject([[false, true], { state: 'passed' }])
})
