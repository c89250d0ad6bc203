import { expect, test } from 'vitest'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import type { MembersControl } from '../../cluster/system/members.ts'
import type { System } from '../../cluster/system/system.ts'
import { Membership } from './membership.ts'

test.each(['n2', 'n3', 'n4'])('learners are promoted if every node lists them, and only %s promotes', (leader) => {
  const clock = new Scheduler()
  const nodes = ['n1', 'n2', 'n3', 'n4']
  const learners = new Set(nodes.filter((node) => node !== leader).slice(0, 2))
  const control: Partial<MembersControl> = {
    list: (_via, done) => done(nodes.map((node) => ({ id: node, node, isLearner: learners.has(node) }))),
    promote(via, { node }, done) {
      done(via.node === leader && learners.delete(node) ? { type: 'ok' } : { type: 'fail', error: 'not the leader' })
    },
  }
  const shared = { isDead: () => false, startUnlessKilled: () => undefined }
  const membership = new Membership({
    system: { nodes } as unknown as System,
    control: control as MembersControl,
    shared,
    clock,
  })
  clock.runUntil(10e6)
  membership.stop()
  expect([...learners]).toEqual([])
})
