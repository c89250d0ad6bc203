/**
 * Configurations: the members of a cluster, and the changes between them. A change adds, promotes or removes one member,
 * so any two majorities of consecutive configurations share a voter. Thesis section 4.1.
 */
import type { Configuration, Entry, Member, MemberId } from './message.ts'

/** A new member starts as a learner. Thesis section 4.2.1. */
export type Change =
  | { readonly type: 'add'; readonly member: Omit<Member, 'isLearner'> }
  | { readonly type: 'promote' | 'remove'; readonly id: MemberId }

export type InvalidChange = 'already_member' | 'already_removed' | 'node_in_use' | 'no_such_member' | 'last_voter'

/** The configuration before the first change. It is in no log and in no snapshot. */
export function foundingConfiguration(voters: readonly MemberId[]): Configuration {
  return { index: 0, members: voters.map((id) => ({ id, node: id, isLearner: false })), removed: [] }
}

export function memberOf({ members }: Configuration, id: MemberId): Member | undefined {
  return members.find((member) => member.id === id)
}

export function isVoter(configuration: Configuration, id: MemberId): boolean {
  return memberOf(configuration, id)?.isLearner === false
}

export function votersOf({ members }: Configuration): readonly MemberId[] {
  return members.filter((member) => !member.isLearner).map((member) => member.id)
}

/** Why a change cannot be made to this configuration; `undefined` if it can. */
export function whyInvalid(configuration: Configuration, change: Change): InvalidChange | undefined {
  const id = change.type === 'add' ? change.member.id : change.id
  if (configuration.removed.includes(id)) return 'already_removed'
  const isMember = memberOf(configuration, id) !== undefined
  if (change.type === 'add') {
    if (isMember) return 'already_member'
    const { node, peer } = change.member
    const isUsed = (other: Member) => other.node === node || (peer !== undefined && other.peer === peer)
    return configuration.members.some(isUsed) ? 'node_in_use' : undefined
  }
  if (!isMember) return 'no_such_member'
  return change.type === 'remove' && votersOf(configuration).every((voter) => voter === id) ? 'last_voter' : undefined
}

/** The payload of the entry that makes a valid change: the whole new configuration. */
export function encodeChange({ members, removed }: Configuration, change: Change): string {
  switch (change.type) {
    case 'add':
      return JSON.stringify({ members: [...members, { ...change.member, isLearner: true }], removed })
    case 'promote': {
      const promoted = members.map((member) => (member.id === change.id ? { ...member, isLearner: false } : member))
      return JSON.stringify({ members: promoted, removed })
    }
    case 'remove':
      return JSON.stringify({ members: members.filter(({ id }) => id !== change.id), removed: [...removed, change.id] })
    default:
      return change satisfies never
  }
}

/** The configurations among these entries. */
export function configurationsIn(entries: readonly Entry[]): readonly Configuration[] {
  return entries.filter((entry) => entry.kind === 'configuration').map(decodeConfiguration)
}

export function decodeConfiguration({ index, payload }: Entry): Configuration {
  return { index, ...JSON.parse(payload) } // Only `encodeChange` writes these payloads, and the log has checksums.
}
