import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { outcomeJson } from '../../../../results/headline/outcome-file.ts'
import { createRun, readRun } from '../../../../results/store/store.ts'
import { plansOfCommand } from '../../../planning/planner/commands.fixture.ts'
import { storedPlan } from '../../../tests/fixtures/stored-plans.ts'
import { describeEnvironment } from '../../environment.ts'
import { runSimulated } from '../../simulate/simulate.ts'
import { judgeInterrupted } from '../judge-interrupted.ts'
import { checkRules } from './rules.ts'

const planFor = (options: string) => plansOfCommand(`simulate ${options}`.split(' '))[0]!
const blind = '--system raft-kv-blind --scenarios --seed 2'

test('two leaders in one term explain an illegal run of a black box', { tags: ['slow'] }, async () => {
  const { outcome } = await runSimulated(storedPlan('two-leaders', { bug: 'double-vote' }))
  expect(outcomeJson(outcome)).toMatchObject({ outcome: 'illegal', invariant: { name: 'election-safety' } })
  expect(outcomeJson(outcome).why).toMatch(/^Term \d+ had two leaders, n\d by .* and n\d by /)
  const correct = await runSimulated(storedPlan('two-leaders', { bug: '' }))
  expect([correct.outcome.outcome, outcomeJson(correct.outcome).invariant]).toEqual(['valid', undefined])
})

test('the events and the traces give two leaders the same name', { tags: ['slow'] }, async () => {
  const { events, outcome } = await runSimulated(planFor('--bug double-vote --scenarios --seed 2'))
  expect(checkRules(events, 'raft').broken.map(({ name }) => name)).toEqual([outcomeJson(outcome).invariant?.name])
})

const leaders = ['n1', 'n2'].map(
  (node, at) => ({ timeUs: 20 + at, type: 'trace', node, event: { type: 'role', role: 'leader', term: 2 } }) as const,
)

test.each([
  [{ protocol: 'raft' } as const, 'election-safety'],
  [{}, undefined],
])('an interrupted run with two leaders and %j has the violation %s', (promised, name) => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-rules-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const environment = { ...describeEnvironment('real'), ...promised }
  const stored = createRun(root, 'run', { plan: planFor(`${blind} --workload register`), environment })
  const history = stored.historyWriter({ workload: 'register', model: 'register' })
  history.add({ index: 0, timeUs: 10, process: 0, type: 'invoke', f: 'read', key: 'k' })
  history.close()
  const events = stored.eventsWriter()
  for (const event of leaders) events.add(event)
  events.close()
  expect(judgeInterrupted(stored.dir)).toBe(true)
  const { outcome } = readRun(stored.dir)
  expect([outcome?.outcome === 'invariant', outcomeJson(outcome!).invariant?.name]).toEqual([name !== undefined, name])
})
