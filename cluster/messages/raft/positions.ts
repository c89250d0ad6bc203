/** The term and the index to which a message belongs. */
import { unreadParts } from './kinds.ts'
import type { RaftMessage } from './reader.ts'

/** Lies before every term and index. */
export const none = Number.NEGATIVE_INFINITY

/** A yes belongs to the term of its request. Some stores put their former term into the reply, or none. */
export function termOf({ fields, request, isYes }: RaftMessage): number | undefined {
  return isYes !== false && request !== undefined ? request.fields.term : fields.term
}

/** Some stores send their snapshot within an append. Its last index alone may only tell how far the leader has compacted. */
export function hasSnapshot({ fields, kind }: RaftMessage): boolean {
  return kind === 'snapshot' || (kind === 'append' && Boolean(fields.snapshotIndex) && unreadParts(fields).length > 0)
}

/**
 * The highest index that a request may reach. An encoding may omit an index 0. A snapshot has only committed entries, so it
 * justifies no commit beyond the numbers in it.
 */
export function endOf(message: RaftMessage): number {
  const { kind, fields, entryTerms } = message
  if (kind === 'snapshot') return fields.snapshotIndex ?? highestIn(fields)
  if (kind !== 'append') return none
  const end = (fields.prevIndex ?? 0) + entryTerms.length
  return hasSnapshot(message) ? Math.max(end, fields.snapshotIndex ?? end) : end
}

function highestIn({ lastIndex = 0, prevIndex = 0, otherNumber = 0, unread }: RaftMessage['fields']): number {
  const hasEntries = unread.some(({ shape, value }) => shape === 'sealed' && Array.isArray(value))
  return hasEntries ? Number.POSITIVE_INFINITY : Math.max(lastIndex, prevIndex, otherNumber)
}
