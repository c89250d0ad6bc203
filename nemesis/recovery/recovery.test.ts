import { expect, test } from 'vitest'
import type { Clock } from '../../cluster/base/clock.ts'
import type { NodeStatus } from '../../cluster/interfaces/system.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { register } from '../../workloads/built-in/kv.ts'
import { type Answer, type Call, type Script, ScriptedSystem } from '../../workloads/fixtures/scripted-system.ts'
import type { Recovery } from '../plan/plan.ts'
import { probeKey, probesOf } from './baseline.ts'
import { checkRecovery, remainingBackoffMs } from './recovery.ts'

const nodes = ['n1', 'n2', 'n3']

/** `lateMs`: how late the timers of the tester run. */
function run(script: (nowMs: () => number) => Partial<Script>, { lateMs = 0 } = {}) {
  const scheduler = new Scheduler()
  scheduler.runUntil(7_000_000)
  const nowMs = () => scheduler.monotonicUs() / 1000 - 7000
  const system = new ScriptedSystem({ nodes, scheduler, ...script(nowMs) })
  const results: Recovery[] = []
  const clock: Clock = {
    monotonicUs: () => scheduler.monotonicUs(),
    wallUs: () => scheduler.wallUs(),
    after: (us, then) => scheduler.after(us + lateMs * 1000, then),
  }
  const cancel = checkRecovery({
    ...probesOf({ opTimeoutMs: 1000 }, register, ['write', 'read']),
    system,
    clock,
    boundMs: 5000,
    done: (recovery) => results.push(recovery),
  })
  return { system, results, cancel, at: (ms: number) => scheduler.runUntil((7000 + ms) * 1000) }
}

/** Only n3 answers, and only from this time on; the other nodes name it as the leader. */
const leaderFrom =
  (fromMs: number, nowMs: () => number) =>
  ({ node, request }: Call): Answer => {
    if (node !== 'n3') return { type: 'fail', error: 'not_leader', contact: 'not-leader', leader: 'n3' }
    if (nowMs() < fromMs) return 'silent'
    return { type: 'ok', output: request.f === 'read' ? { value: 1 } : {} }
  }

function status(node: string, commit: number, applied: number, role = 'follower'): NodeStatus {
  return { node, role, term: 3, leader: 'n3', commit, applied, counters: {} }
}

test('a system that reports no status has recovered as soon as it serves', () => {
  const { system, results, at } = run((nowMs) => ({ answer: leaderFrom(0, nowMs) }))
  at(10_000)
  expect(results).toEqual([{ servedMs: 23, behind: [], boundMs: 5000 }])
  expect(system.calls.map(({ node, request }) => `${request.f} ${request.key} ${node}`)).toEqual([
    `write ${probeKey} n1`,
    `write ${probeKey} n3`,
    `read ${probeKey} n3`,
  ])
  expect(system.connections.filter((line) => line.startsWith('open')).length).toBe(
    system.connections.filter((line) => line.startsWith('close')).length,
  )
})

test('a system with two leaders has recovered when one of them has stepped down', () => {
  const until = (ms: number) => run((nowMs) => ({ answer: leaderFrom(0, nowMs), hasOneLeader: () => nowMs() >= ms }))
  const soon = until(3000)
  soon.at(2999)
  expect(soon.results).toEqual([])
  soon.at(3100)
  expect(soon.results).toEqual([{ servedMs: 23, behind: [], boundMs: 5000 }])
  const late = until(9000)
  late.at(6000)
  expect(late.results).toMatchObject([
    { servedMs: 23, behind: ['a node does not respond, or the nodes do not agree on one leader'] },
  ])
})

test('nodes have caught up when they applied all entries that were committed when the system first served', () => {
  const { results, at } = run((nowMs) => ({
    answer: leaderFrom(0, nowMs),
    status: (node) =>
      node === 'n3'
        ? status(node, Math.floor(nowMs()), Math.floor(nowMs()), 'leader') // Keeps committing new entries.
        : status(node, 500, node === 'n1' ? 1000 : Math.max(0, Math.floor(nowMs()) - 200)),
  }))
  at(10_000)
  // Commit was 24 when it first served; n2 lags 200 ms behind.
  expect(results).toHaveLength(1)
  expect(results[0]).toMatchObject({ servedMs: 23, behind: [], boundMs: 5000 })
  expect(results[0]?.caughtUpMs).toBeGreaterThanOrEqual(224)
  expect(results[0]?.caughtUpMs).toBeLessThan(300)
})

test('nodes that do not catch up are listed with their status', () => {
  const { results, at } = run((nowMs) => ({
    answer: leaderFrom(0, nowMs),
    status: (node) =>
      node === 'n3' ? status(node, 40, 40, 'leader') : node === 'n2' ? status(node, 10, 10) : undefined,
  }))
  at(4999)
  expect(results).toEqual([])
  at(10_000)
  expect(results).toEqual([
    { servedMs: 23, behind: ['n1: no response', 'n2: applied 10 of 40'], lagging: ['n1', 'n2'], boundMs: 5000 },
  ])
})

test('the commit index of a leader that was replaced is ignored', () => {
  const { results, at } = run((nowMs) => ({
    answer: leaderFrom(0, nowMs),
    status: (node) => (node === 'n3' ? status(node, 40, 40, 'leader') : { ...status(node, 60, 40, 'leader'), term: 2 }),
  }))
  at(10_000)
  expect(results).toEqual([{ servedMs: 23, caughtUpMs: 24, behind: [], boundMs: 5000 }])
})

test('the check repeats its requests until the system serves', () => {
  const { results, at } = run((nowMs) => ({ answer: leaderFrom(1500, nowMs) }))
  at(10_000)
  expect(results[0]?.servedMs).toBeGreaterThan(1500)
  expect(results[0]?.servedMs).toBeLessThan(2300)
})

test('a system gets more time to recover if the tester itself runs late', () => {
  const [punctual, late] = [0, 50].map((lateMs) => {
    const { results, at } = run((nowMs) => ({ answer: leaderFrom(6000, nowMs) }), { lateMs })
    at(10_000)
    return results[0]
  })
  expect(punctual).toEqual({ behind: [expect.stringContaining("no node served the probe's write")], boundMs: 5000 })
  expect(late).toEqual({ servedMs: expect.any(Number), behind: [], boundMs: 5000 })
})

test('a system that answers writes but no reads has not recovered', () => {
  const { results, at } = run(() => ({
    answer: ({ request }) => (request.f === 'read' ? 'silent' : { type: 'ok', output: {} }),
  }))
  at(10_000)
  expect(results).toEqual([
    {
      behind: [expect.stringMatching(/^no node served the probe's read \(last error: "time-out" at n1, n2, n3\)$/)],
      boundMs: 5000,
    },
  ])
})

test('if two nodes name each other as the leader, the check still tries the third', () => {
  const { results, at } = run(() => ({
    answer: ({ node, request }): Answer =>
      node === 'n3'
        ? { type: 'ok', output: request.f === 'read' ? { value: 1 } : {} }
        : { type: 'fail', error: 'not_leader', contact: 'not-leader', leader: node === 'n1' ? 'n2' : 'n1' },
  }))
  at(10_000)
  expect(results[0]?.servedMs).toBeLessThan(500)
})

test('a cancelled check sends no more requests and reports no result', () => {
  const { system, results, cancel, at } = run(() => ({ answer: () => 'silent' }))
  at(1500)
  cancel()
  const asked = system.calls.length
  at(20_000)
  expect([results, system.calls.length]).toEqual([[], asked])
})

test.each([
  ['one cut', 10, [[20, 30]]],
  ['a cut whose backoff is over', 0, [[0, 10]]],
  [
    'a cut within the backoff of another',
    27,
    [
      [3, 18],
      [25, 30],
    ],
  ],
  [
    'a cut after the backoff of another',
    5,
    [
      [3, 8],
      [25, 30],
    ],
  ],
  ['a very long cut', 120, [[-600, 30]]],
])('at second 30, TCP may stay silent after %s for %d s', (_title, seconds, cuts) => {
  const events = cuts.flatMap(([fromS = 0, toS = 0], at) => {
    const link = at === 0 ? { from: 'n1', to: 'n2' } : { from: 'n2', to: 'n1' }
    return [
      { type: 'link-cut', link, timeUs: fromS * 1e6 },
      { type: 'link-healed', link, timeUs: toS * 1e6, held: 1, destroyed: 0, isByFirewall: true },
    ] as const
  })
  expect(remainingBackoffMs(events, 30e6)).toBe(seconds * 1000)
})
