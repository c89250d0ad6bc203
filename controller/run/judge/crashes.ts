import { crashName, type Death, nameByTopFrame } from '../../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { type FaultEvidence, isStillActive } from '../../../nemesis/plan/plan.ts'
import { count, moment } from '../../../results/format/figures.ts'
import { type Failure, occurrences } from '../../../results/store/failure.ts'

/** In order of their first occurrence. */
export function crashFailures(deaths: readonly Death[]): Failure[] {
  const crashes = deaths.filter(({ cause }) => cause !== 'runaway')
  return byName(crashes).map(({ first, name, symptoms, same }) => ({
    type: 'crash',
    outcome: 'node-crash',
    ...occurrences(
      name,
      same.map(({ timeUs }) => timeUs),
    ),
    ...(symptoms.length > 0 && { symptoms }),
    death: first,
    nodes: nodesOf(same),
  }))
}

/** The node that has exceeded the budget of a simulated run, which has ended the run. */
export function runawayFailures(deaths: readonly Death[], faults: readonly FaultEvidence[]): Failure[] {
  const activeFaults = faults
    .filter(isStillActive)
    .map(({ planned, resolved }) => ({ fault: planned.fault, ...(resolved && { target: resolved.text }) }))
  return deaths
    .filter(({ cause }) => cause === 'runaway')
    .map((death) => ({
      type: 'crash',
      outcome: 'runaway',
      ...occurrences(crashName(death), [death.timeUs]),
      death,
      nodes: [death.node],
      activeFaults,
    }))
}

/** Counts the crashes that the definition lists in `expectedCrashes`. */
export function expectedCrashNotes(events: readonly SystemEvent[]): string[] {
  return expectedCrashes(events).map(({ first, name, same }) => {
    const crashes = same.length === 1 ? '1 expected crash' : `${count(same.length)} expected crashes`
    return `${crashes} of ${nodesOf(same).join(', ')}, first at ${moment(first.timeUs)}: ${name}`
  })
}

export function expectedCrashes(events: readonly SystemEvent[]): ReturnType<typeof byName> {
  return byName(events.flatMap((event) => (event.type === 'node-dead' && event.isExpected ? event : [])))
}

function byName(deaths: readonly Death[]): { name: string; symptoms: string[]; first: Death; same: Death[] }[] {
  return [...Map.groupBy(deaths, crashName)].flatMap(([name, same]) => {
    const symptoms = [...new Set(same.map(nameByTopFrame))].filter((each) => each !== name)
    return same[0] ? { name, symptoms, first: same[0], same } : []
  })
}

function nodesOf(deaths: readonly Death[]): string[] {
  return [...new Set(deaths.map(({ node }) => node))].sort()
}
