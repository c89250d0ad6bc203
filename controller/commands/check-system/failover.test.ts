import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Reply } from '../../../cluster/system/operation.ts'
import type { NodeId, System } from '../../../cluster/system/system.ts'
import { fittingPace, measureFailover, recommend, restartMsIn } from './failover.ts'

let lines: string[]
beforeEach(() => {
  lines = []
  vi.spyOn(console, 'log').mockImplementation((line) => lines.push(line))
})
afterEach(() => void vi.restoreAllMocks())

/** Three nodes without `leads`. When the leader n2 is paused, n3 takes over after `electionMs`. */
function cluster({ electionMs, forwards }: { electionMs: number; forwards: boolean }) {
  const paused: NodeId[] = []
  let [leader, fromMs] = ['n2', 0]
  const system: Pick<System, 'connect' | 'controls' | 'nodes'> = {
    nodes: ['n1', 'n2', 'n3'],
    controls: {
      pause: {
        pause(node) {
          paused.push(node)
          if (node === leader) [leader, fromMs] = [node === 'n2' ? 'n3' : 'n2', performance.now() + electionMs]
        },
        resume: () => undefined,
      },
    },
    connect: (node) => ({
      call(_request, _timeoutMs, done) {
        const serves = performance.now() >= fromMs && (forwards || node === leader)
        const reply: Reply = serves ? { type: 'ok', output: {} } : { type: 'fail', error: 'not_leader' }
        setImmediate(done, reply)
      },
      close: () => undefined,
    }),
  }
  return { paused, options: { system: system as System, change: { f: 'write', key: 'k', value: 1 }, timeoutMs: 1000 } }
}

test.each([
  { forwards: false, expected: ['n2', 'n3', 'n2'] },
  { forwards: true, expected: ['n1', 'n2', 'n3'] },
])('without leads, the leader is found and paused (nodes forward: $forwards)', async ({ expected, forwards }) => {
  const { options, paused } = cluster({ electionMs: 50, forwards })
  const failover = await measureFailover({ ...options, limitMs: 100_000 })
  expect(paused).toEqual(expected)
  expect(failover?.ms).toBeGreaterThanOrEqual(50)
  expect(failover?.hasOneWriter).toBe(!forwards)
})

test('a system that does not fail over is tried once', async () => {
  const { options, paused } = cluster({ electionMs: Infinity, forwards: false })
  expect(await measureFailover({ ...options, limitMs: 200 })).toBeUndefined()
  expect(paused).toEqual(['n2'])
  expect(lines).toEqual([expect.stringContaining('no failover: while n2 was paused')])
})

test('if elections wait for a paused node, the failover is measured with kills', async () => {
  const { options, paused } = cluster({ electionMs: 0, forwards: false })
  const { connect, controls, nodes } = options.system
  const system: Pick<System, 'absentNodes' | 'connect' | 'controls' | 'nodes'> = {
    ...{ nodes, connect, absentNodes: () => [] },
    controls: {
      pause: { pause: () => undefined, resume: () => undefined },
      crash: { kill: (node) => controls.pause?.pause(node), restart: () => undefined },
    },
  }
  expect(await measureFailover({ ...options, system: system as System, limitMs: 300 })).toBeDefined()
  expect(paused).toEqual(['n2', 'n3', 'n2', 'n3'])
  expect(lines).toEqual([expect.stringContaining('One did once n2 was killed'), expect.stringContaining('3 tries')])
})

const slow = { ms: 7200, hasOneWriter: true }
const fitting = { faultLengthMs: 16_000, calmMs: 8000, recoveryMs: 48_000, timeLimitS: 96, prefersLeader: true }

test.each([
  ['a quick system', { ...slow, ms: 900 }, 500, {}, {}],
  ['slow elections', slow, 500, {}, fitting],
  ['slow elections with fitting settings', slow, 500, fitting, {}],
  ['a longer failover that the faults still outlast', { ...slow, ms: 12_000 }, 500, fitting, {}],
  ['a slow restart', undefined, 4200, {}, { calmMs: 5000, timeLimitS: 48 }],
  ['a slow restart with fitting settings', undefined, 4200, { calmMs: 25_000 }, {}],
])('the settings for %s', (_name, failover, restartMs, preset, expected) => {
  expect(fittingPace(failover, restartMs, preset)).toEqual(expected)
})

test('the settings are printed as a line of a definition, and become options of a run', () => {
  expect(recommend({ faultLengthMs: 16_000, timeLimitS: 96 })).toEqual({ faultLengthMs: 16_000, durationMs: 96_000 })
  expect(lines.join().split('\n').at(-1)).toBe('  defaults: { faultLengthMs: 16000, timeLimitS: 96 }')
})

test('the first start of a node is no restart', () => {
  const ready = { type: 'node-ready', node: 'n1', timeUs: 9e9 } as const
  const dead = { type: 'node-dead', node: 'n1', timeUs: 9e9 - 5000, wanted: true, how: 'SIGKILL' } as const
  expect([restartMsIn([ready]), restartMsIn([dead, ready])]).toEqual([0, 5])
})
