/**
 * Finds how many entries of a request a follower has stored. It may store only the first ones, and report that in a
 * field of any name. Each number in a reply therefore has three possible meanings: the last index, the next index, or
 * the number of stored entries. A meaning is trusted after it has matched a whole request, until it gives an impossible
 * count. The smallest trusted count is used, because a count that is too low accuses no node.
 */
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { wholeNumber } from '../../messages/raft/roles.ts'

type Fit = 'exact' | 'impossible' | undefined

const maxFields = 64

export class Prefixes {
  /** By field: as the last index, as the next index, and as the number of stored entries. */
  readonly #fits = new Map<string, Fit[]>()

  /** The number of the request's entries that an accepting reply surely covers. */
  stored({ entryTerms: { length }, fields: { prevIndex = 0 } }: RaftMessage, { fields }: RaftMessage): number {
    let least = length
    const known = fields.match ?? fields.lastIndex
    for (const { path, value } of known === undefined ? fields.unread : [{ path: '', value: known }]) {
      const number = wholeNumber(value)
      if (number === undefined) continue
      const fits = this.#fits.get(path) ?? []
      if (this.#fits.size < maxFields) this.#fits.set(path, fits)
      // An index may lie beyond the request, if it is the end of the log.
      const counts = [number - prevIndex, number - prevIndex - 1, number > length ? -1 : number]
      for (const [way, count] of counts.entries()) {
        // Some stores accept a heartbeat without a look at the log, and then send a 0.
        if (count < 0 && (length > 0 || number > 0)) fits[way] = 'impossible'
        if (count === length && length > 0) fits[way] ??= 'exact'
        if (fits[way] === 'exact') least = Math.min(least, Math.max(count, 0))
      }
    }
    return least
  }
}
