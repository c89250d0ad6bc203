import { expect, test } from 'vitest'
import { outcomeJson } from '../headline/outcome-file.ts'
import { failedWith, illegalRun } from '../store/examples.fixture.ts'
import { anomalyFailure, type Failure, occurrences } from '../store/failure.ts'
import type { Fact, LastReport } from '../store/origin.ts'
import type { StallKind } from '../store/outcome.ts'
import { findingTitle } from './advice.ts'
import { failuresOf } from './failures.ts'
import type { CampaignRun, Finding } from './finding.ts'
import { findingsOf } from './findings.ts'
import { isExplained, knownIssue, type ListedIssues } from './known-issues.ts'
import { findingCalled } from './resolve.ts'
import { reproduces, shows, soughtOf } from './wanted.ts'

const example = illegalRun().outcome!
const { anomaly } = example.failures[0]!

function stuck(name: string, ...facts: readonly Fact[]): Failure {
  const origin = { kind: 'unknown', facts } as const
  return { type: 'recovery', outcome: 'stuck', ...occurrences(name, []), words: { cause: name }, origin }
}

function noProgress(stall?: StallKind): Failure {
  return { ...anomalyFailure({ ...anomaly!, class: 'no progress' }), ...(stall && { stall }) }
}

const leader: LastReport = { node: 'n1', status: { role: 'leader', term: 2, applied: 9 } }
const leaderless = stuck('no service', { type: 'last-reports', nodes: [], leaderlessUs: 1 })
const behind = stuck('nodes still behind')

type Problems = Failure | readonly Failure[]

function runOf(given: Problems, at = 0): CampaignRun {
  const judged = failedWith(example, ...[given].flat())
  const { outcome, cause } = outcomeJson(judged)
  const failures = failuresOf('x', judged)
  const { signature } = failures[0]!
  return {
    id: `seed ${at}`,
    mode: 'sim',
    group: 'register',
    workload: 'register',
    seconds: 1,
    outcome,
    cause,
    signature,
    failures,
  }
}

const failureOf = (problem: Failure) => runOf(problem).failures![0]!

function campaign(name: string, problems: readonly Problems[], known: readonly Finding[] = [], issues?: ListedIssues) {
  return findingsOf({ name, modes: ['sim'], system: 'x', runs: problems.map(runOf), finished: 50, issues }, known)
}

const hitsOf = (findings: readonly Finding[]) =>
  Object.fromEntries(findings.map(({ signature, sightings }) => [signature, sightings.at(-1)?.hits]))

test.each<[string, Failure]>([
  ['x/stuck/no-leader', leaderless],
  ['x/stuck/several-leaders', stuck('no service', { type: 'claims', nodes: ['n1', 'n2'] })],
  ['x/stuck/leader-does-not-serve', stuck('no service', { type: 'last-reports', nodes: [leader] })],
  [
    'x/stuck/no-service',
    stuck('no service', { type: 'last-reports', nodes: [{ ...leader, stopped: { state: 'down', sinceUs: 1 } }] }),
  ],
  ['x/stuck/nodes-still-behind', behind],
  ['x/stuck/unreadable-keys', stuck('unreadable keys')],
  ['x/stuck/hung-node', stuck('hung node')],
  ['x/stuck/node-did-not-come-back', stuck('node did not come back')],
  ['x/illegal/no-progress-of-reads', noProgress('of-reads')],
  // Older releases stored less.
  ['x/stuck', stuck('stuck')],
  ['x/illegal/no-progress', noProgress()],
])('a stall is named %s', (signature, problem) => {
  expect(failureOf(problem).signature).toBe(signature)
  expect(findingTitle(failureOf(problem))).toMatch(/^No (recovery|progress)/)
})

const stalls = [behind, behind, behind, leaderless, noProgress('under-leader'), noProgress('without-leader')]

test('each kind of stall is a finding, however rare it is', () => {
  expect(hitsOf(campaign('a', stalls))).toEqual({
    'x/stuck/nodes-still-behind': 3,
    'x/stuck/no-leader': 1,
    'x/illegal/no-progress-under-leader': 1,
    'x/illegal/no-progress-without-leader': 1,
  })
})

test('a stall that always ends in one kind of failed recovery takes the runs that show only that', () => {
  const stall = noProgress('under-leader')
  const runs = [[stall, behind], ...Array<Failure>(5).fill(behind)]
  expect(Object.values(hitsOf(campaign('a', runs)))).toEqual([6])
  expect(Object.values(hitsOf(campaign('a', [...runs, stall]))).sort()).toEqual([2, 5])
})

test('a stored finding with a general name keeps all its kinds, and its issue', () => {
  const stored = campaign('a', [stuck('stuck'), noProgress()]).map((each) => ({
    ...each,
    issue: knownIssue('1', each.sightings),
  }))
  const findings = campaign('b', stalls, stored)
  expect(hitsOf(findings)).toEqual({ 'x/stuck': 4, 'x/illegal/no-progress': 2 })
  expect(stalls.map(runOf).filter((run) => !isExplained(run, findings))).toEqual([])
  expect(findingCalled(findings, 'x/stuck/no-leader')?.signature).toBe('x/stuck')
})

test('a general name that is back keeps its name', () => {
  const gone = campaign('a', [stuck('stuck')]).map((each) => ({
    ...each,
    sightings: [...each.sightings, { ...each.sightings[0]!, campaign: 'b', status: 'gone', hits: 0 } as const],
  }))
  expect(campaign('c', [behind], gone)).toMatchObject([
    { signature: 'x/stuck', sightings: [{}, {}, { status: 'back' }] },
  ])
})

test.each([
  ['x/stuck', [true, true, false]],
  ['x/illegal/no-leader', [false, true, false]],
  ['x/illegal/no-progress', [false, false, true]],
])('a line of known issues with the key %s exempts its kinds only', (key, expected) => {
  const problems = [behind, leaderless, noProgress('of-reads')]
  const findings = campaign('a', problems, [], new Map([[key, '1']]))
  expect(problems.map((problem) => isExplained(runOf(problem), findings))).toEqual(expected)
})

test('a command accepts the general name if only one kind was found', () => {
  expect(findingCalled(campaign('a', [behind]), 'x/stuck')?.signature).toBe('x/stuck/nodes-still-behind')
  expect(findingCalled(campaign('a', stalls), 'x/stuck')).toBeUndefined()
})

test('another kind of stall shows the bug unless it is a finding too, but never becomes its reproducer', () => {
  const alone = soughtOf(failureOf(behind), campaign('a', [behind]))
  expect([shows(failureOf(leaderless), alone.finding), reproduces(failureOf(leaderless), alone)]).toEqual([true, false])
  expect(shows(failureOf(leaderless), soughtOf(failureOf(behind), campaign('a', stalls)).finding)).toBe(false)
})
