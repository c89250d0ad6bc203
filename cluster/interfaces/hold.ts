/** Which messages of Raft the fault `hold` keeps from their receivers. `cluster/messages/delivery/message-holds.ts` does that. */

/** The messages that can be held, each with its name in reports. */
export const heldMessages = {
  any: 'message',
  candidacy: 'request for a vote or pre-vote',
  'pre-vote': 'request for a pre-vote',
  vote: 'request for a vote',
  'next-term': 'request for a vote in a later term',
  voted: 'granted vote',
  entries: 'append with entries',
  commit: 'message that advances the commit index',
  ack: 'acknowledgement',
  stored: 'acknowledgement of entries',
  snapshot: 'last chunk of a snapshot',
  installed: 'acknowledgement of a snapshot',
} as const

export type HeldMessage = keyof typeof heldMessages

/**
 * `each`: every such message. `first`: only the first on each link. `onward`: the first, and from then on everything on
 * all links of the hold, in both directions. That keeps the sender in its state, however late the next fault begins.
 */
export const holdExtents = ['each', 'first', 'onward'] as const

export type HoldExtent = (typeof holdExtents)[number]

export interface Hold {
  readonly message: HeldMessage
  readonly extent: HoldExtent
}

/** For example `each granted vote from n1 to n2`. */
export function holdText({ extent, message }: Hold, from: string, to?: string): string {
  const which = `${heldMessages[message]} from ${from}${to === undefined ? '' : ` to ${to}`}`
  if (extent !== 'onward') return `${extent === 'each' ? 'each' : 'the next'} ${which}`
  const all = `messages between ${from} and ${to ?? 'the other nodes'}`
  return message === 'any' ? `all ${all}` : `the next ${which}, and then all ${all}`
}
