import { expect, test } from 'vitest'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { type Plan, withEnd } from '../../../nemesis/plan/plan.ts'
import { probesOf } from '../../../nemesis/recovery/baseline.ts'
import { basicFaults as faults } from '../../../nemesis/registry.ts'
import { type Answer, type Call, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { Session } from './session.ts'

const [durationMs, recoveryMs] = [5000, 2000]

/** Runs `log` on a correct system whose polls take 50 ms, and return two entries. `refuses` names the polls that fail. */
function run(refuses: (call: Call) => boolean) {
  const logs = new Map<string, number[]>()
  const answer = (call: Call): Answer => {
    const { f, key, value } = call.request
    const values = logs.get(key) ?? logs.set(key, []).get(key) ?? []
    if (f === 'send') return { type: 'ok', output: { value: values.push(Number(value)) - 1 } }
    if (refuses(call)) return { type: 'fail', error: 'refused', contact: 'responded' }
    return { type: 'ok', output: { value: [...values.entries()].slice(Number(value)).slice(0, 2) }, afterUs: 50_000 }
  }
  const settings = { seed: '1', faults: [], clients: 3, durationMs, recoveryMs, workloadOptions: { opsPerKey: 5 } }
  return judged(planOf({ ...settings, system: 'nats', workload: 'log' }), answer, ['send', 'poll'])
}

function judged(plan: Plan, answer: (call: Call) => Answer, operations: readonly string[]) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, answer })
  const workload = workloadNamed(plan.workload.name)
  let result: SessionResult | undefined
  new Session({
    plan,
    system,
    clock,
    parts: { workload, faults },
    kind: { isBlackBox: true, operations },
    onHistory: () => undefined,
    onSystem: () => undefined,
    onPhase: () => undefined,
    done: (ended) => (result = ended),
  }).start()
  while (result === undefined && clock.step());
  return { ...judge(plan, workload, result!), lastMs: result!.history.at(-1)!.timeUs / 1000 }
}

test('final polls that make progress may take longer than the recovery time', () => {
  const { lastMs, outcome } = run(() => false)
  expect([outcome, lastMs > durationMs + 1.5 * recoveryMs]).toEqual(['valid', true])
})

test.each([
  ['before any fault is exempt', 0, 'valid'],
  ['only later is stuck', 3_000_000, 'stuck'],
])('a node that refuses polls %s', (_title, fromUs, expected) => {
  expect(run(({ node, timeUs }) => node === 'n3' && timeUs >= fromUs).outcome).toBe(expected)
})

test.each([
  [30, 'valid'],
  [200, 'illegal'],
])('a node that converges after %i s is %s if the recovery is open', { tags: ['slow'] }, (seconds, expected) => {
  const items: number[] = []
  const answer = ({ node, request: { f, value }, timeUs }: Call): Answer => {
    if (f === 'add') items.push(Number(value))
    const isBehind = node === 'n3' && timeUs < seconds * 1e6
    return { type: 'ok', output: f === 'add' ? {} : { value: isBehind ? [] : [...items] } }
  }
  const settings = { seed: '1', faults: [], clients: 3, durationMs, workloadOptions: { rate: 5 } }
  const plan = withEnd(planOf({ ...settings, system: 'maelstrom', workload: 'g-set' }), { recovery: 'open' })
  expect(judged(plan, answer, ['add', 'read']).outcome).toBe(expected)
})

test.each([
  ['log', 'poll'],
  ['watch', 'watch'],
])('before a run of %s, each node gets a %s, to find those that refuse it', (name, f) => {
  expect(probesOf({ opTimeoutMs: 1000 }, workloadNamed(name), []).read).toMatchObject({ f, value: 0 })
})
