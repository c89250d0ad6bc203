/** Decides the kind of one message from its label and its fields. If they disagree, the message is not understood. */
import type { MessageKind } from '../../interfaces/audit-settings.ts'
import type { Fields } from './fields.ts'
import type { Label, Topic } from './labels.ts'

/** Without a label, the fields must be those of exactly one topic. Some stores send all fields in each message. */
export function topicOf({ topic, isGiven, isPre }: Label, fields: Fields): Topic | undefined {
  const { commit, entries, granted, lastIndex, lastTerm, prevIndex, snapshotIndex, success, term } = fields
  // A snapshot may take the place of the entries of an append, or come beside them.
  const isSnapshot = Boolean(snapshotIndex) && !hasFlag(fields) && hasData(fields)
  if (topic === 'append' && isSnapshot && prevIndex === undefined && !entries?.length) return 'snapshot'
  if (isGiven || topic === 'other') return topic === 'other' ? undefined : topic
  if (term === undefined && !hasFlag(fields)) return undefined
  if (topic === 'heartbeat' && (prevIndex !== undefined || entries?.length) && !hasFlag(fields)) return 'append'
  if (topic !== undefined) return topic
  const isAppend = prevIndex !== undefined || (entries !== undefined && commit !== undefined)
  const isVote =
    isPre || granted !== undefined || (lastIndex !== undefined && lastTerm !== undefined && !hasFlag(fields))
  if (isSnapshot && prevIndex !== undefined && entries !== undefined && !isVote) return 'append'
  if (Number(isAppend) + Number(isVote) + Number(snapshotIndex !== undefined) > 1) return undefined
  if (isAppend || (success !== undefined && fields.match !== undefined)) return 'append'
  // A bare `{ term, success }` may respond to any request. `BareReplies` finds out to which.
  return isVote ? 'vote' : snapshotIndex === undefined ? undefined : 'snapshot'
}

/** `undefined` if the message may be a request or a reply. */
export function isReplyBy({ isGiven, isReply }: Label, fields: Fields, topic: Topic): boolean | undefined {
  if (isReply || fields.isReply) return true
  if (isGiven) return false
  const { granted, success, prevIndex, lastTerm, entries } = fields
  if (granted || success) return true
  if (!hasFlag(fields)) {
    if (fields.match !== undefined && entries === undefined) return true
    // With omitted zeros, a refusal is only a term.
    const isRequest =
      topic === 'vote' ? lastTerm !== undefined : topic !== 'append' || (entries ?? prevIndex) !== undefined
    return isRequest || isReply === false ? false : undefined
  }
  const hasAllFields = prevIndex !== undefined && lastTerm !== undefined
  return hasAllFields ? (fields.isReply ?? isReply) : true
}

/** Only a leader sends an append, so one that shows nothing of the log is not taken for it. */
export function requestKind(topic: Topic, { entries, prevTerm }: Fields): MessageKind {
  return topic === 'append' && entries === undefined && prevTerm === undefined ? 'heartbeat' : topic
}

export function hasFlag({ granted, success }: Fields): boolean {
  return granted !== undefined || success !== undefined
}

/** Whether the message has content that its kind would ignore, or that no message of this kind can have. */
export function contradicts(kind: MessageKind, label: Label, fields: Fields): boolean {
  const { entries, granted, messageCount, snapshotIndex = 0 } = fields
  if (messageCount > 1 || (granted && !kind.endsWith('vote-reply'))) return true
  if (kind === 'append') return false
  // A snapshot may be the response to a follower's request, or have the label of an append.
  if (kind === 'snapshot-reply' && !hasFlag(fields) && hasData(fields)) return true
  if (kind === 'heartbeat' && label.topic !== 'heartbeat' && (snapshotIndex > 0 || hasData(fields))) return true
  return Boolean(entries?.length)
}

const ofClients = /^([^.]*\.)?(keys?|value|command|cmd|client_?id)$/i
const ofTransfers = /transfer|state|join/i

/** Whether a message of no known kind may still carry a vote, an acknowledgement, entries or a snapshot. */
export function mayMatter(
  { isGiven, name = '', topic }: Label,
  fields: Fields,
  { isTermUnset, request }: { readonly isTermUnset: boolean; readonly request?: Fields },
): boolean {
  const { entries, granted, match, messageCount, prevIndex, snapshotIndex, term } = fields
  if (isGiven) return topic !== 'other'
  if (isTermUnset && messageCount <= 1) return false
  if (topic === 'snapshot' || topic === 'vote' || entries?.length || granted || match || prevIndex || snapshotIndex)
    return true
  // The response to a client's request may name a term, but is no vote or acknowledgement.
  if (term !== undefined && topic !== 'other' && request === undefined) return true
  if (isOfClient(fields) || (request && isOfClient(request))) return false
  return (topic !== 'other' || ofTransfers.test(name)) && hasData(fields)
}

function isOfClient({ unread }: Fields): boolean {
  return unread.some(({ path }) => ofClients.test(path))
}

const ofBookkeeping =
  /^(?!.*(snap|state|log|entr)[^.]*$).*(conf|member|peer|voter|learner|nodes|server|addr|sender|leader|trac|header|error|hint)/i

/** The paths of the unread parts that have room for a snapshot, for entries or for messages. */
export function unreadParts({ unread }: Fields): string[] {
  const parts: string[] = []
  for (const { path, shape } of unread) if (shape !== 'scalar' && !ofBookkeeping.test(path)) parts.push(path)
  return parts
}

function hasData(fields: Fields): boolean {
  return unreadParts(fields).length > 0
}
