/** Finds the deaths of nodes that the system is to blame for. */
import type { MemberState } from './members.ts'
import type { NodeId, SystemEvent } from './system.ts'

export type Death = Extract<SystemEvent, { type: 'node-dead' }>

/**
 * The deaths that the tester did not cause. With `mayExitIfRemoved`, a node may exit after its removal, as those of etcd
 * do. The proof of that removal may come after the exit.
 */
export function crashesIn(events: readonly SystemEvent[], { mayExitIfRemoved = true } = {}): Death[] {
  const states = new Map<NodeId, MemberState>()
  let crashes: { readonly death: Death; readonly wasLeaving: boolean }[] = []
  for (const event of events) {
    if (event.type === 'member' && mayExitIfRemoved) {
      states.set(event.node, event.state)
      if (event.state === 'removed')
        crashes = crashes.filter(({ death, wasLeaving }) => death.node !== event.node || !wasLeaving)
    }
    if (event.type === 'node-dead' && !event.wanted && states.get(event.node) !== 'removed')
      crashes.push({ death: event, wasLeaving: states.get(event.node) === 'leaving' })
  }
  return crashes.map(({ death }) => death)
}
