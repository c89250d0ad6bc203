import { expect, test } from 'vitest'
import type { MemberState, MembersControl } from '../../cluster/interfaces/members.ts'
import type { System } from '../../cluster/interfaces/system.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { Membership } from './membership.ts'
import { Transfer } from './transfer.ts'

interface Store {
  /** After how long the lists show a confirmed change. */
  readonly removesInMs: number
  readonly addsInMs?: number
  /** Until then, the lists in each odd second are those of the start. */
  readonly staleUntilMs?: number
  readonly joinsByItself?: boolean
}

/** Applies the change to n3, in a store that confirms each request at once. */
function changed(change: 'remove' | 'replace', { addsInMs = 0, joinsByItself, removesInMs, staleUntilMs = 0 }: Store) {
  const clock = new Scheduler()
  const nodes = ['n1', 'n2', 'n3']
  const listed = new Set(nodes)
  const states: MemberState[] = []
  const confirm = (afterMs: number, apply: () => void, done: (reply: { type: 'ok' }) => void): void => {
    if (afterMs < Infinity) clock.after(afterMs * 1000, apply)
    clock.after(1000, () => done({ type: 'ok' }))
  }
  const control: MembersControl = {
    list(_via, done) {
      const nowMs = clock.monotonicUs() / 1000
      const shown = nowMs < staleUntilMs && nowMs % 2000 >= 1000 ? nodes : [...listed]
      clock.after(15_000, () => done(shown.map((node) => ({ id: node, node }))))
    },
    remove: (_via, { node }, done) => confirm(removesInMs, () => listed.delete(node), done),
    ...(!joinsByItself && { add: (_via, node, done) => confirm(addsInMs, () => listed.add(node), done) }),
    wipe: (_node, done) => void clock.after(1000, done),
    join: () => {},
    mark: (_node, state) => void states.push(state),
    report: () => {},
  }
  const shared = { isDead: () => false, startUnlessKilled: () => undefined }
  const membership = new Membership({ system: { nodes } as unknown as System, control, shared, clock })
  const fault = membership.begin(change, { pick: change, draw: 0, from: ['n3'] })
  clock.runUntil(20e6)
  return { states: states.join(' '), ...fault.evidence }
}

const removed = { effect: 'removed n3' }
const unshown = 'the request succeeded, but no list of members showed the change'

test.each<[string, Store, string, object]>([
  ['at once', { removesInMs: 0 }, 'leaving removed', removed],
  ['after a moment', { removesInMs: 100 }, 'leaving removed leaving removed', removed],
  ['after a long time', { removesInMs: 8000 }, 'leaving removed leaving member removed', removed],
  [
    'between stale lists',
    { removesInMs: 0, staleUntilMs: 4000 },
    'leaving removed member removed member removed',
    removed,
  ],
  [
    'late, where nodes join by themselves',
    { removesInMs: 100, joinsByItself: true },
    'leaving removed member removed',
    removed,
  ],
  ['never', { removesInMs: Infinity }, 'leaving removed leaving member', { unconfirmed: `not removed n3: ${unshown}` }],
])('a confirmed removal that the lists show %s', (_when, store, states, evidence) => {
  expect(changed('remove', store)).toEqual({ states, ...evidence })
})

test.each([
  [30, 'removed n3; added n3'],
  [Infinity, `removed n3; not added n3: ${unshown}`],
])('a confirmed addition that the lists show after %d ms', (addsInMs, effect) => {
  expect(changed('replace', { removesInMs: 100, addsInMs })).toMatchObject({ effect })
})

test.each([
  ['n1', { effect: 'n2 took over from n1' }],
  [undefined, { unconfirmed: expect.stringContaining('not known to be the leader') }],
])('a new leader proves a transfer only if the asked node was the leader, which was %s', (leader, evidence) => {
  const transfer = new Transfer({
    clock: new Scheduler(),
    control: { transfer: (_via, _to, done) => done({ type: 'ok' }) },
    nodes: () => ['n1', 'n2'],
    leader: () => leader,
  })
  expect(transfer.evidence).toEqual(evidence)
})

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
