/** @module-tag slow */
import { expect, test } from 'vitest'
import type { Failpoint } from '../../../cluster/interfaces/failpoints.ts'
import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { failpointCounts, inState, whyTooFewResults } from '../../../results/analysis/coverage/suite-rows.ts'
import { withoutKind } from '../../planning/inputs/fewer-faults.ts'
import { definitionWith } from '../../planning/suite/suite.fixture.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'
import { passedRun } from './suite-runs.fixture.ts'
import { SuiteRuns } from './suite-runs.ts'

function sighting(failpoint: Partial<Failpoint>, more: Partial<Sighting> = {}): Sighting {
  return {
    failpoint: { call: 'sync', file: 'wal', functions: ['save'], role: 'leader', ...failpoint },
    lines: '1,2',
    isBlocking: true,
    isOfDirectory: false,
    scenarioId: 's1',
    nth: 1,
    calls: 1,
    afterMs: 60,
    afterWrites: 0,
    ...more,
  }
}

/** The first run meets the sightings. `strike` says what happens at each later strike, by its name. */
function played(sightings: Sighting[], strike: (name: string) => 'exits' | 'survives' | 'misses', lines = '') {
  const suite = new SuiteRuns({
    system: definitionWith(lines),
    seed: 'v6-1',
    isSimulated: true,
    scenarios: ['failpoints'],
  })
  const runs: PlannedRun[] = []
  for (let run = suite.next(); run; run = suite.next()) {
    const hits = (run.tests ?? []).flatMap((name, at) =>
      strike(name) === 'misses' ? [] : [[`s${at + 1}`, { hasExited: strike(name) === 'exits' }]],
    )
    const met = runs.push(run) === 1 ? sightings : []
    suite.learn({ run: passedRun(run), plan: run.plan, sightings: met, strikes: Object.fromEntries(hits) }, 'valid')
  }
  const rows = suite.rows()
  return { runs, rows, strikes: runs.slice(1).flatMap(({ tests = [] }) => tests) }
}

test('each way follows the first error, and a node that survives that error gets it twice', () => {
  const error = 'sync of `wal` in `save` fails at a leader'
  const others = ['power cut before sync of `wal` in `save` at a leader', 'sync of `wal` in `save` stalls at a leader']
  expect(played([sighting({})], () => 'exits').strikes).toEqual([error, ...others])
  expect(played([sighting({})], () => 'survives').strikes).toEqual([error, error, ...others])
})

test('a line at which the node exits gets the further ways for only one of its callers', () => {
  const both = [sighting({ functions: ['save', 'vote'] }), sighting({ functions: ['save', 'append'] })]
  expect([played(both, () => 'exits').strikes.length, played(both, () => 'survives').strikes.length]).toEqual([4, 8])
})

test('a file that no node reads, syncs or renames has no failpoints', () => {
  const { rows } = played([sighting({}), sighting({ call: 'write', file: 'debug.txt' })], () => 'exits')
  expect(failpointCounts(rows)).toMatchObject({ met: 1, struck: 1 })
})

test('a call on many files is one failpoint', () => {
  const ofKeys = ['Ab', 'Cd', 'Ef', 'Gh'].map((file) => sighting({ file }))
  expect(played(ofKeys, () => 'exits').strikes[0]).toBe('sync of a file in `save` fails at a leader')
  expect(failpointCounts(played(ofKeys, () => 'exits').rows).met).toBe(1)
})

test('a known issue costs no other strike its tries', () => {
  const suite = new SuiteRuns({ system: definitionWith(), seed: 'v6-1', isSimulated: true, scenarios: ['failpoints'] })
  const sightings = ['a', 'b', 'c', 'known', 'e'].map((name) => sighting({ functions: [name] }, { lines: name }))
  for (let run = suite.next(); run; run = suite.next()) {
    const at = run.tests?.findIndex((name) => name.includes('`known`')) ?? -1
    const played = (run.tests ?? []).slice(0, at < 0 ? undefined : at + 1)
    const strikes = Object.fromEntries(played.map((_name, each) => [`s${each + 1}`, { hasExited: true }]))
    const failure = at >= 0 && { outcome: 'node-crash', failures: [{ test: { scenarioId: `s${at + 1}` } }] }
    suite.learn({ run: { ...passedRun(run), ...(failure as object) }, plan: run.plan, sightings, strikes }, 'valid')
  }
  expect(failpointCounts(suite.rows())).toEqual({ met: 5, struck: 5, strikes: 15, missed: [] })
})

test('a plan is refused if its fault cannot strike its failpoint, or has none', () => {
  const plan = JSON.stringify(played([sighting({})], () => 'exits').runs[1]?.plan)
  const problemWith = (from: string | RegExp, to: string) => planProblem(JSON.parse(plan.replace(from, to)))
  expect(problemWith('"pick":"sync"', '"pick":"full"')).toContain(
    "at a call 'sync'; expected one of disk:error, disk:sync",
  )
  expect(problemWith(/,"failpoint":\{.*?\}/, '')).toContain(
    "no earlier step has begun a fault with a failpoint as 'strike1'",
  )
})

test('a strike that misses twice is listed, and leaves the suite decided', () => {
  const { rows, strikes } = played([sighting({})], () => 'misses')
  expect(strikes).toHaveLength(2)
  expect(failpointCounts(rows)).toMatchObject({ met: 1, struck: 0, missed: [{ why: 'no node got there again' }] })
  expect(whyTooFewResults(rows)).toBeUndefined()
})

test('the writes on the way to failpoints have a budget', () => {
  const late = Array.from({ length: 5 }, (_none, at) => sighting({ functions: [`f${at}`] }, { afterWrites: 10_000 }))
  const { rows, strikes } = played(late, () => 'exits')
  expect(strikes).toHaveLength(3)
  expect(inState(rows, 'not reached')[0]?.why).toContain('too many writes')
})

test('a kill takes the place of a power cut that the definition excludes', () => {
  const { strikes } = played([sighting({})], () => 'exits', 'vary: { exclude: { power: no claim } }')
  expect(strikes).toEqual(expect.arrayContaining(['kill before sync of `wal` in `save` at a leader']))
})

test('the plans are valid, also without their strikes', () => {
  const plans = played([sighting({}), sighting({ call: 'write' })], () => 'survives').runs.map(({ plan }) => plan)
  const all = plans.flatMap((plan) => [plan, withoutKind(plan, 'disk'), withoutKind(plan, 'disk-step')])
  expect(all.flatMap((plan) => planProblem(plan) ?? [])).toEqual([])
})

test('a suite with failpoints leaves out the scenarios that they replace, unless the user names one', () => {
  const stateOf = (options: object) =>
    new SuiteRuns({ system: definitionWith(), seed: 'v6-1', isSimulated: true, ...options })
      .rows()
      .find(({ name }) => name === 'short-write')?.state
  const named = { scenarios: ['failpoints', 'short-write'] }
  expect([{}, named].map(stateOf)).toEqual(['does not apply', 'not run'])
})
