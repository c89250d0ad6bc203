import { expect, test } from 'vitest'
import { TestCluster } from '../sim/fixtures/cluster.ts'
import { raftKv } from './raft-kv.ts'
import { singleCopy } from './single-copy.ts'

const reports = (cluster: TestCluster, node: string) =>
  cluster.events.flatMap((event) =>
    event.type === 'trace' && event.node === node && event.event.type === 'progress'
      ? [{ timeUs: event.timeUs, ...event.event }]
      : [],
  )

test.each([
  ['a replicated store', raftKv],
  ['a single copy', singleCopy],
])('every node of %s reports its progress at most ten times a second, and not while it is idle', (_, program) => {
  const cluster = new TestCluster(7, { program }).run(2_000)
  for (const node of cluster.system.nodes) {
    const all = reports(cluster, node)
    expect(all.length).toBeGreaterThan(5)
    for (const [at, { timeUs, commit, applied }] of all.entries()) {
      const before = all[at - 1]
      expect(commit).toBeGreaterThanOrEqual(applied)
      expect(applied).toBeGreaterThanOrEqual(before?.applied ?? 1)
      expect(timeUs - (before?.timeUs ?? Number.NEGATIVE_INFINITY)).toBeGreaterThanOrEqual(100_000)
    }
  }
  cluster.verify()
  const before = cluster.events.length
  cluster.run(2_000)
  expect(cluster.events.slice(before)).toEqual([])
})

test("a node's last report agrees with its status", () => {
  const cluster = new TestCluster(3).run(1_500)
  cluster.verify()
  cluster.run(500)
  for (const node of cluster.system.nodes) {
    let current: unknown
    cluster.system.status(node, 1_000, (status) => {
      current = { commit: status?.commit, applied: status?.applied }
    })
    cluster.run(1_000)
    const { commit, applied } = reports(cluster, node).at(-1)!
    expect({ commit, applied }).toEqual(current)
  }
})
