import { expect, test } from 'vitest'
import { withEnd } from '../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { workloads } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { freezingIf } from '../session/end-policy.ts'
import { runSimulated } from './simulate.ts'

const buggy = planOf({ bug: 'leader-local-read', durationMs: 20_000, seed: '1', isSimulated: true })

test('a run of nodes with a bug is frozen within a second after the first violation, and is illegal', {
  tags: ['slow'],
}, async () => {
  const whole = await runSimulated(buggy)
  const { outcome, history, events, frozen } = await runSimulated(freezingIf(true, buggy))
  expect([whole.outcome.outcome, outcome.outcome]).toEqual(['illegal', 'illegal'])
  const { alarm, timeUs } = frozen!
  expect(alarm).toMatchObject({ isExact: true, key: outcomeJson(outcome).anomaly!.key })
  expect(timeUs - alarm.time).toBeLessThan(1_000_000)
  expect(history.length).toBeLessThan(whole.history.length)
  // Up to the violation the run is the same.
  const same = history.filter((event) => event.timeUs < alarm.time)
  expect(same).toEqual(whole.history.slice(0, same.length))
  // Faults are not healed, and all nodes stay frozen.
  const after = events.filter((event) => event.timeUs > timeUs).map(({ type }) => type)
  expect(after).not.toContain('node-resumed')
  expect(after).not.toContain('link-healed')
  expect(events.filter(({ type }) => type === 'node-paused').length).toBeGreaterThanOrEqual(3)
  expect(history.filter(({ type, timeUs: at }) => type === 'ok' && at > timeUs + 100_000)).toEqual([])
  expect(outcome.notes[0]).toMatch(
    /^--fail-fast: the history became illegal on key k\d+ at \d+\.\d{3} s, and all nodes were frozen at \d+\.\d{3} s$/,
  )
  expect(outcome.notes).toContainEqual(expect.stringContaining('the run was interrupted'))
})

test.each(['register', 'append'])(
  'checking the history of a correct run of %s during the run does not change it',
  { tags: ['slow'] },
  async (workload) => {
    const plan = planOf({ workload, durationMs: 8_000, seed: 'v6-7', isSimulated: true })
    const [plain, watched] = [await runSimulated(plan), await runSimulated(freezingIf(true, plan))]
    expect(watched.history).toEqual(plain.history)
    expect(watched.events).toEqual(plain.events)
    expect(watched.outcome.outcome).toBe(plain.outcome.outcome)
  },
)

test('an alarm during a run whose history is valid after all is a failure of the tester', () => {
  const plan = planOf({ seed: '1' })
  const quiet: SessionResult = {
    history: [],
    events: [],
    evidence: [],
    recovery: undefined,
    nodes: [],
    unread: [],
    crashes: [],
    harness: [],
    isInterrupted: true,
  }
  const operation = { id: 0, process: 0, input: { f: 'read' } as const, output: undefined, call: 0, return: 1 }
  const alarm = {
    key: 'k1',
    operation,
    time: 1_000_000,
    isExact: true,
    init: { value: null, version: 0 },
    operations: [],
  }
  expect(judge(plan, workloads.register, { ...quiet, frozen: { alarm, timeUs: 1_200_000 } })).toMatchObject({
    outcome: 'harness',
    cause: 'the monitor reported a violation on key k1 at 1.000 s, but the history is linearizable',
  })
})

test('a plan that ends at its violation heals the faults and does the final reads', { tags: ['slow'] }, async () => {
  const { outcome, frozen, recovery, seconds } = await runSimulated(withEnd(buggy, { atViolation: 'heal' }))
  expect([outcome.outcome, outcome.isInterrupted, frozen]).toEqual(['illegal', undefined, undefined])
  expect(recovery?.servedMs).toBeDefined()
  expect(seconds).toBeLessThan((await runSimulated(buggy)).seconds)
  expect(outcome.notes).toContainEqual(expect.stringMatching(/^the main phase ended .* had become illegal$/))
})

test('a plan that ends at a broken rule stops at the second leader of a term', async () => {
  const system = { system: 'raft-kv-blind', systemOptions: { bug: 'rpc-failure-counts-as-vote' } }
  const plan = planOf({ ...system, hasScenarios: true, seed: 'v6-2', isSimulated: true })
  const { outcome, shortened } = await runSimulated(withEnd(plan, { atBrokenRule: 'heal' }))
  expect(outcomeJson(outcome).invariant).toMatchObject({ name: 'election-safety', timeUs: shortened?.timeUs })
})
