/** The faults that an operator causes: they change who is a member, who leads, and which member still has its data. */

import { defineFault } from '../../cluster/definitions/define-fault.ts'
import { knownPick, leaderOf, type MemberChange, resolveNodes, shuffled } from '../../cluster/interfaces/fault.ts'

const changes: Readonly<Record<MemberChange, number>> = {
  remove: 25,
  'remove-leader': 20,
  add: 30,
  replace: 15,
  'remove-several': 10,
  even: 0,
  grow: 0,
  'add-learner': 0,
}

export const membership = defineFault({
  name: 'membership',
  tests: { membership: 'turnover' },
  summary: 'remove members, wipe them, and add them again as new members',
  noun: 'a membership change',
  title: 'membership changes',
  picks: changes,
  rarePicks: ['remove-several'],
  // With fewer nodes, a removal would leave a single voter.
  minNodes: 3,
  resolve(target, view) {
    const [named] = target.nodes ?? []
    const { node, text } = named === undefined ? leaderOf(target, view) : { node: named, text: named }
    return { nodes: [node], links: [], text: `${target.pick}, sent to ${text}` }
  },
  action: ({ pick }) => ({ control: 'members', change: knownPick(changes, pick) }),
  // Only a list of members proves a change: see `Change.evidence`.
  effect: () => undefined,
})

export const moveLeader = defineFault({
  name: 'move-leader',
  tests: { 'move-leader': 'transfer' },
  summary: 'ask the leader to transfer its leadership to another member',
  title: 'leadership transfers',
  picks: { leader: 1 },
  minNodes: 2,
  takesNodes: true,
  resolve(target, view) {
    const leader = leaderOf(target, view)
    const others = view.nodes.filter((node) => node !== leader.node)
    // As for etcd: a named follower takes over, and a named leader hands over to any other member.
    const to = others.find((node) => target.nodes?.includes(node)) ?? shuffled(target, others)[0]
    if (to === undefined) return { nodes: [], links: [], text: 'no other member can take over' }
    return { nodes: [leader.node, to], links: [], text: `from ${leader.text} to ${to}` }
  },
  action: () => ({ control: 'leadership' }),
  // Only a new leader proves it: see `Transfer.evidence`.
  effect: () => undefined,
})

/** A wipe takes place in the next liveness check: see `liveness/wipe.ts`. `idle` hits a follower while no client sends. */
export const wipe = defineFault({
  name: 'wipe',
  tests: { wipe: 'lost-disk' },
  summary: 'delete all data of a member, and restart it under its old name',
  title: 'lost disks',
  picks: { follower: 2, leader: 1, idle: 2 },
  minNodes: 3,
  resolve: (target, view) => resolveNodes({ ...target, pick: target.pick === 'leader' ? 'leader' : 'follower' }, view),
  action: () => ({ control: 'wipe' }),
  effect: ({ nodes: [node] }, events) =>
    events.some((event) => event.type === 'node-wiped' && event.node === node)
      ? `${node} lost all its data`
      : undefined,
})
