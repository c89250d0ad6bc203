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
  const crashes = new Set<Death>()
  /** The exits of nodes whose removal was requested, and is neither proven nor refused yet. */
  const doubtful = new Set<Death>()
  for (const event of events) {
    if (event.type === 'member' && mayExitIfRemoved) {
      states.set(event.node, event.state)
      for (const death of doubtful) {
        if (death.node !== event.node || event.state === 'leaving') continue
        doubtful.delete(death)
        if (event.state === 'removed') crashes.delete(death)
      }
    }
    if (event.type !== 'node-dead' || event.wanted) continue
    const state = isProgramError(event) ? undefined : states.get(event.node)
    if (state !== 'removed') crashes.add(event)
    if (state === 'leaving') doubtful.add(event)
  }
  return [...crashes]
}

/** Notes for the outcome of a run. The tester cannot tell whether a joining node gave up on purpose, or failed. */
export function joinNotes(events: readonly SystemEvent[]): string[] {
  const exits = events.flatMap((event) => (event.type === 'node-dead' && event.wasJoining ? event : []))
  const notes = exits.map(
    ({ how, node }) => `${node}: ${how}. This does not count as a crash. See its log for the reason`,
  )
  return [...new Set(notes)]
}

/** Whether a process died by a signal that reports an error in its program. No program ends this way on purpose. */
export function isProgramError({ signal = '' }: Pick<Death, 'signal'>): boolean {
  return ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'].includes(signal)
}

/** The exits of removed nodes with an error. They are no crashes, but may be panics. */
export function failedExitsIn(events: readonly SystemEvent[]): Death[] {
  const crashes = crashesIn(events)
  const deaths = crashesIn(events, { mayExitIfRemoved: false })
  return deaths.filter((death) => !crashes.includes(death) && death.exitCode !== 0)
}
