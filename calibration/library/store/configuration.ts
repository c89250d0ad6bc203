/**
 * The members of the cluster (Ongaro's thesis, 4.1). A node obeys the newest configuration in its log, committed or not.
 * The configuration is derived from the log and the snapshot, so a truncation brings the previous one back.
 */
import type { Configuration } from './messages.ts'
import { me, ownName, peers } from './settings.ts'
import { lastIndex, log, snapshot } from './storage.ts'

/** Holds until the first change, and has no log entry. A node that joins later has another id, so it is no founder. */
const founders: Configuration = { index: 0, voters: [ownName, ...peers.keys()].sort(), learners: [], removed: [] }

export let configuration = founders

/** Must follow each recovery, append, truncation and installation of a snapshot. */
export function reloadConfiguration(): void {
  configuration = configurationAt(lastIndex())
}

/** `index` must not be below that of the snapshot. */
export function configurationAt(index: number): Configuration {
  const entry = log.findLast((each) => each.index <= index && each.command.configuration !== undefined)
  return entry?.command.configuration ?? snapshot.configuration ?? founders
}

export const majority = (): number => Math.floor(configuration.voters.length / 2) + 1
export const isVoter = (id: string): boolean => configuration.voters.includes(id)
export const membersOf = ({ voters, learners }: Configuration): string[] => [...voters, ...learners]
export const otherMembers = (): string[] => membersOf(configuration).filter((id) => id !== me)
