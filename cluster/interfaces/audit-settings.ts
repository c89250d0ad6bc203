/** What a definition can tell the audit of messages. `docs/audit.md` explains each name. */

/** What a field of a Raft message can mean. */
export const fieldRoles = [
  ...['type', 'term', 'group', 'isPre', 'isReply'],
  ...['lastIndex', 'lastTerm', 'granted'],
  ...['prevIndex', 'prevTerm', 'entries', 'entryTerm', 'commit', 'round'],
  ...['success', 'match', 'refusedIndex', 'entryCount'],
  ...['snapshotIndex', 'snapshotTerm'],
] as const

export type FieldRole = (typeof fieldRoles)[number]

/** `heartbeat`: a separate message that does not look at the log. `other`: no message of Raft. */
export const messageKinds = [
  ...['pre-vote', 'pre-vote-reply', 'vote', 'vote-reply', 'append', 'append-reply'],
  ...['snapshot', 'snapshot-reply', 'heartbeat', 'heartbeat-reply', 'other'],
] as const

export type MessageKind = (typeof messageKinds)[number]

/** The rules that messages can prove broken. */
export const messageRules = [
  ...['two-leaders', 'two-votes', 'leader-without-majority', 'term-went-back', 'accepted-older-term'],
  ...['vote-for-stale-log', 'acknowledged-entry-forgotten', 'leader-contradicts-itself'],
  ...['accepted-without-previous-entry', 'invented-entry', 'acknowledged-too-much'],
  ...['commit-without-majority', 'commit-of-old-term', 'committed-entry-replaced'],
  'acknowledged-snapshot-refused',
] as const

export type MessageRule = (typeof messageRules)[number]

type OneOrMore<Value> = Value | readonly Value[]

/** Corrects the guess of what a store's messages mean. */
export interface RaftMapping {
  /**
   * The name of the field with each role, or the end of its path: `before.index`. A number is a position in an array,
   * from 0. `false`: no field has the role.
   */
  readonly fields?: Readonly<Partial<Record<FieldRole, OneOrMore<string | number> | false>>>
  /** The path of the request, or the value of the field `type`, that marks each kind of message. */
  readonly kinds?: Readonly<Partial<Record<MessageKind, OneOrMore<string | number>>>>
}

export interface AuditSettings extends RaftMapping {
  /** The rules that the store does not promise, such as those of majorities if it has other quorums. */
  readonly skip?: readonly MessageRule[]
  /** `false`: the nodes keep their state in memory, so they are not blamed for what a restart deletes. Default: true. */
  readonly durable?: boolean
}
