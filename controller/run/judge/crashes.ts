/** Turns the deaths of nodes into problems, one for each name of a crash. */
import { crashName, crashText, type Death, nameByTopFrame } from '../../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { type FaultEvidence, isStillActive } from '../../../nemesis/plan/plan.ts'
import { count, moment, shortenedAtWord } from '../../../results/format/figures.ts'
import { outcomeTitles } from '../../../results/headline/headline.ts'
import { causeWithLog, occurrences, type Problem } from '../../../results/store/problems.ts'

/** In order of their first occurrence. The cause quotes the end of the log of that one. */
export function crashProblems(deaths: readonly Death[]): Problem[] {
  const crashes = deaths.filter(({ cause }) => cause !== 'runaway')
  return byName(crashes).map(({ first, name, symptoms, same }) => {
    const detail = isOnceEach(same) ? nodesOf(same) : `${nodesOf(same)} (${count(same.length)} crashes)`
    const times = isOnceEach(same) ? '' : `, ${count(same.length)} times in all`
    return {
      outcome: 'node-crash',
      type: 'crash',
      name,
      ...(symptoms.length > 0 && { symptoms }),
      title: `${outcomeTitles['node-crash']}: ${detail}${first.error === undefined ? '' : ` with ${shortenedAtWord(name, 80)}`}`,
      ...causeWithLog(`${nodesOf(same)} exited unexpectedly${times} (${crashText(first)})`, first),
      ...occurrences(same.map(({ timeUs }) => timeUs)),
    }
  })
}

/** The node that has exceeded the budget of a simulated run, which has ended the run. */
export function runawayProblems(deaths: readonly Death[], faults: readonly FaultEvidence[]): Problem[] {
  const active = faults.filter(isStillActive).map(faultText)
  const circumstances =
    active.length === 0 ? 'No fault was active' : `Active faults: ${[...new Set(active)].join('; ')}`
  return deaths
    .filter(({ cause }) => cause === 'runaway')
    .map((death) => {
      const { node, timeUs, what } = death
      const name = crashName(death)
      return {
        outcome: 'runaway',
        type: 'crash',
        name,
        title: `${outcomeTitles.runaway}: ${node} with ${shortenedAtWord(name, 80)}`,
        ...causeWithLog(`${node} ${what} ${circumstances}`, death),
        ...occurrences([timeUs]),
      }
    })
}

function faultText({ planned, resolved }: FaultEvidence): string {
  return resolved ? `${planned.fault} (${resolved.text})` : planned.fault
}

/** Counts the crashes that the definition lists in `expectedCrashes`. */
export function expectedCrashNotes(events: readonly SystemEvent[]): string[] {
  return expectedCrashes(events).map(({ first, name, same }) => {
    const crashes = same.length === 1 ? '1 expected crash' : `${count(same.length)} expected crashes`
    return `${crashes} of ${nodesOf(same)}, first at ${moment(first.timeUs)}: ${name}`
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

function nodesOf(deaths: readonly Death[]): string {
  return [...new Set(deaths.map(({ node }) => node))].sort().join(', ')
}

function isOnceEach(deaths: readonly Death[]): boolean {
  return new Set(deaths.map(({ node }) => node)).size === deaths.length
}
