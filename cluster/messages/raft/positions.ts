/** The term and the index to which a message belongs. */
import type { RaftMessage } from './reader.ts'

/** Lies before every term and index. */
export const none = Number.NEGATIVE_INFINITY

/** A yes belongs to the term of its request. Some stores put their former term into the reply, or none. */
export function termOf({ fields, request, isYes }: RaftMessage): number | undefined {
  return isYes !== false && request !== undefined ? request.fields.term : fields.term
}

/**
 * The highest index that a request may reach. An encoding may omit an index 0. A snapshot has only committed entries, so it
 * justifies no commit beyond the numbers in it.
 */
export function endOf({ kind, fields, entryTerms }: RaftMessage): number {
  if (kind === 'snapshot') return fields.snapshotIndex ?? highestIn(fields)
  return kind === 'append' ? (fields.prevIndex ?? 0) + entryTerms.length : none
}

function highestIn({ lastIndex = 0, prevIndex = 0, otherNumber = 0, unread }: RaftMessage['fields']): number {
  const hasEntries = unread.some(({ shape, value }) => shape === 'sealed' && Array.isArray(value))
  return hasEntries ? Number.POSITIVE_INFINITY : Math.max(lastIndex, prevIndex, otherNumber)
}
