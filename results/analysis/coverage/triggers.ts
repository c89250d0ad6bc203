/** Finds the holds that a campaign waits for in vain. Its summary names them. */
import { hold } from '../../../nemesis/faults/hold-fault.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import type { Tally } from './tally.ts'

/** A hold may miss a message that the store does send, for example if no snapshot is due. So a few misses prove nothing. */
const mostIdleAttempts = 10

/** Whether the nodes have served clients, and the audit has read no message as one of Raft. TLS does that. */
export function isUnreadable({ operations, understood }: Tally): boolean {
  return understood === 0 && operations > 0
}

/** Each `hold:TARGET` that never caught a message. */
export function deadTriggers(tally: Tally): string[] {
  return Object.entries(tally.faults)
    .filter(([name, { effects, tries }]) => nameIn(name) === hold.name && effects === 0 && tries >= mostIdleAttempts)
    .map(([name]) => name)
    .sort()
}
