/** Simulates the store of this folder blind. The seeds fix each outcome. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runsFor } from '../../controller/planning/suite/runs.ts'
import { suiteOf } from '../../controller/planning/suite/suite.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { withEnd } from '../../nemesis/plan/plan.ts'
import { stableLeader } from '../../results/analysis/coverage/suite-rows.ts'
import { explanationOf } from '../../results/headline/headline.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'

const restartOfAll = '--nodes 3 --clients 3 --faults kill:all --scenario none --fault-length 1 --calm 20 --time 5'
const longKill = '--plain --nodes 3 --clients 3 --with rate=5 --faults kill:leader --scenario none --fault-length 20'
const exile = '--nodes 5 --scenario exile --faults partition --clients 5 --time 20'

/** The options, the only problem of the run, and its tag. */
const cases = [
  ['kv.yaml --set traits=elect --nodes 3 --seed v6-1', 'no progress', 'slow'],
  [`bare.yaml --set traits=resets ${restartOfAll} --seed v6-1`, 'hung node', 'slow'],
  [`kv.yaml --set traits=priority ${exile} --seed v6-4`, undefined, 'slow'],
  ['kv.yaml --set traits=spares+no-failover --nodes 3 --seed v6-3', 'no progress', 'long'],
  ['kv.yaml --set traits=commit --seed v6-2', 'no progress', 'long'],
  ['kv.yaml --set traits=no-failover --seed v6-3', 'no progress', 'long'],
  ['bare.yaml --set traits=no-failover+forward --seed v6-4', 'no progress', 'long'],
  [`kv.yaml --set traits=commit ${longKill} --seed v6-1`, 'no progress', 'long'],
  [`kv.yaml --set traits=no-failover ${longKill} --seed v6-1`, 'no progress', 'long'],
  [`kv.yaml --set traits=refuses+forward ${restartOfAll} --seed v6-1`, 'hung node', 'long'],
  ['kv.yaml --set traits=priority+backoff --seed v6-1', undefined, 'long'],
  ['kv.yaml --set traits=witness+reconnect+lazy-commit --seed v6-2', undefined, 'long'],
  ['bare.yaml --set traits=forward+witness --seed v6-3', undefined, 'long'],
  ['kv.yaml --set electionMs=30000 --seed v6-4', undefined, 'long'],
] as const

for (const [options, problem, tag] of cases) {
  test(`${options} ${problem ? `fails with ${problem}` : 'passes'}`, { tags: [tag] }, async () => {
    const outcome = await outcomeOf(options)
    const names = outcome.failures.map(({ name }) => name)
    expect(problem ? names : outcome.outcome, explanationOf(outcome)).toEqual(problem ? [problem] : 'valid')
  })
}

test.each(['--audit', '--no-audit'])(
  'nodes that never joined are no majority, with %s',
  { tags: ['slow'] },
  async (flag) => {
    const [plan] = plansOf(`kv.yaml --set traits=spares --nodes 5 --faults none --time 2 --seed v6-plain-1 ${flag}`)
    const examination = [{ task: 'followers-away', fault: 'kill', draw: 0, nodes: ['n2', 'n3'] }] as const
    const { outcome } = await runSimulated(withEnd({ ...plan!, examination }, { hasBriefWaits: true }))
    expect(outcome.failures).toEqual([])
    expect(outcome.examinations?.[0]?.absences[0]?.excuse?.text).toContain('n4, n5 never exchanged a message of Raft')
  },
)

test.each([
  ['no-heartbeats', /^No fault had begun. The cluster was idle .* `promises: { stableLeader: false }`/],
  ['starves', /^No fault had begun. The cluster was serving requests/],
  ['rotates', /^No fault had begun. The cluster was idle/],
  ['hands-over', undefined],
  ['priority+backoff+reconnect', undefined],
])('the test stable-leader judges a store with the traits %s', { tags: ['slow'] }, async (traits, failure) => {
  const outcome = await outcomeOfTest(stableLeader.name, { traits })
  expect(outcome.examinations?.[0]?.busy).toBeDefined()
  if (failure === undefined) return expect(outcome.outcome, explanationOf(outcome)).toBe('valid')
  expect(outcomeJson(outcome).problems).toMatchObject([{ cause: expect.stringMatching(failure), test: stableLeader }])
})

// The calls of this store time out after 500 ms. Its elections begin after half of `electionMs` at the earliest.
test.each([
  ['late-vote', 300, true],
  ['late-vote', 1000, false],
  ['second-term', 300, true],
  ['second-term', 1000, false],
])('%s with electionMs=%i gets its late response: %s', { tags: ['slow'] }, async (name, electionMs, isShown) => {
  const { audited } = await outcomeOfTest(name, { electionMs })
  expect(audited?.plays).toEqual({ s1: isShown })
  const timedOut = { s1: { timeoutMs: expect.closeTo(500, -1), neededMs: expect.any(Number), isHopeless: true } }
  expect(audited?.timedOut).toEqual(isShown ? undefined : timedOut)
})

async function outcomeOfTest(name: string, systemOptions: Record<string, unknown>) {
  const suite = suiteOf({
    system: join(import.meta.dirname, 'kv.yaml'),
    systemOptions,
    seed: 'v6-1',
    isSimulated: true,
  })
  const tests = suite.tests.filter((each) => each.name === name)
  return (await runSimulated(runsFor(suite, tests, 'v6-1')[0]!.plan)).outcome
}

function plansOf(options: string) {
  const [system = '', ...words] = options.split(' ')
  return plansOfCommand(['simulate', '--system', join(import.meta.dirname, system), ...words])
}

async function outcomeOf(options: string) {
  const [plan] = plansOf(options)
  return (await runSimulated(plan!)).outcome
}
