import { expect, test } from 'vitest'
import type { Reply } from '../../../cluster/interfaces/operation.ts'
import type { NodeId, System } from '../../../cluster/interfaces/system.ts'
import { measureFailover } from './failover.ts'

interface Store {
  /** The time after which the other of n2 and n3 replaces a paused leader. */
  readonly electionMs?: number
  /** Whether followers accept changes too. */
  readonly forwards?: boolean
  /** The time that a node needs to rejoin after a pause. */
  readonly rejoinMs?: number
}

/** The store has no `leads`, and n2 is its first leader. */
async function measured({ electionMs = 0, forwards = false, rejoinMs = 0 }: Store, limitMs = 600_000) {
  const paused: NodeId[] = []
  const awayAtPause: number[] = []
  const away = new Set<NodeId>()
  let [leader, fromMs] = ['n2', 0]
  const replyOf = (node: NodeId): Reply =>
    !away.has(node) && !away.has(leader) && performance.now() >= fromMs && (forwards || node === leader)
      ? { type: 'ok', output: {} }
      : { type: 'fail', error: 'not_leader', contact: 'not-leader' }
  const pause = (node: NodeId): void => {
    paused.push(node)
    awayAtPause.push(away.size)
    away.add(node)
    if (node === leader) [leader, fromMs] = [node === 'n2' ? 'n3' : 'n2', performance.now() + electionMs]
  }
  const system: Pick<System, 'connect' | 'controls' | 'nodes'> = {
    nodes: ['n1', 'n2', 'n3'],
    controls: { pause: { pause, resume: (node) => void setTimeout(() => away.delete(node), rejoinMs) } },
    connect: (node) => ({ call: (_request, _timeoutMs, done) => done(replyOf(node)), close: () => undefined }),
  }
  const change = { f: 'write', key: 'k', value: 1 }
  // The measurement uses no other part of a system.
  return { awayAtPause, paused, failover: await measureFailover(system as System, { change, requestMs: 10, limitMs }) }
}

test.each([
  { forwards: false, expected: ['n2', 'n3', 'n2'] },
  { forwards: true, expected: ['n1', 'n2', 'n3'] },
])(
  'without leads, the leader is found and paused (nodes forward: $forwards)',
  { tags: ['slow'] },
  async ({ expected, forwards }) => {
    const { failover, paused } = await measured({ electionMs: 50, forwards })
    expect(paused).toEqual(expected)
    expect(failover).toEqual({ ms: expect.toSatisfy((ms: number) => ms >= 50), hasOneWriter: !forwards })
  },
)

test('a system that does not fail over is tried once, and its errors are kept', { tags: ['slow'] }, async () => {
  const { failover, paused } = await measured({ electionMs: Infinity }, 500)
  expect(paused).toEqual(['n2'])
  expect(failover).toEqual({ paused: 'n2', forMs: 500, errors: { n1: 'not_leader', n3: 'not_leader' } })
})

test('a node is not paused before the previous one has rejoined', { tags: ['slow'] }, async () => {
  expect((await measured({ forwards: true, rejoinMs: 50 })).awayAtPause).toEqual([0, 0, 0])
})
