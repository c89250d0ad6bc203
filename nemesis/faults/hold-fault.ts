/** The fault that holds messages of Raft. Scenarios use it to deliver a message late, and to wait for a rare one. */

import { defineFault } from '../../cluster/definitions/define-fault.ts'
import { knownPick, resolveAt } from '../../cluster/interfaces/fault.ts'
import type { Place, Target } from '../../cluster/interfaces/fault-target.ts'
import { type HeldMessage, type Hold, heldMessages, holdText } from '../../cluster/interfaces/hold.ts'

/** Only the messages that every healthy cluster sends are drawn. Scenarios bring about the others. */
const picks: Readonly<Record<HeldMessage, number>> = {
  entries: 2,
  ack: 1,
  stored: 1,
  commit: 1,
  any: 0,
  candidacy: 0,
  'pre-vote': 0,
  vote: 0,
  'next-term': 0,
  voted: 0,
  snapshot: 0,
  installed: 0,
}

const places: readonly Place[] = ['all']

/** The nodes of its target are the senders, and those of `from` the receivers. */
export const hold = defineFault({
  name: 'hold',
  tests: { hold: 'late-append' },
  summary: 'hold messages of Raft, such as a reply or a snapshot, then deliver them late',
  title: 'delayed messages',
  harm: 'separation',
  drawnWith: 'weather',
  picks,
  places,
  takesNodes: true,
  resolve(target, view) {
    const { nodes, text } = resolveAt(target, view, places)
    const links = view.links.filter(({ from, to }) => nodes.includes(from) && (target.from?.includes(to) ?? true))
    if (links.length === 0) return { nodes: [], links, text: 'no link on which to hold a message' }
    return { nodes, links, text: holdText(holdOf(target), text, target.from?.toSorted().join(', ')) }
  },
  action: (target) => ({ control: 'holds', hold: holdOf(target) }),
  effect(_resolved, events) {
    const first = events.find((event) => event.type === 'message-held')
    if (first === undefined) return undefined
    const more = (events.find((event) => event.type === 'messages-released')?.count ?? 1) - 1
    const { from, to } = first.link
    return `one ${heldMessages[first.message]} from ${from} to ${to} was held${more > 0 ? `, and ${more} more after it` : ''}`
  },
})

/** An own fault may have the same name, but has other targets. */
export function isHold({ fault, target }: { readonly fault: string; readonly target: Target }): boolean {
  return fault === hold.name && Object.hasOwn(picks, target.pick)
}

export function holdOf({ extent = 'first', pick }: Target): Hold {
  return { message: knownPick(picks, pick), extent }
}
