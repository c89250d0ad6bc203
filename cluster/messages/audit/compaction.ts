/**
 * Turns the hint `refused-old-position` into `acknowledged-entry-forgotten`, once the follower shows that it had not
 * compacted the position. Compaction removes a prefix of the log for good. So a process that refuses position 81 for that
 * reason cannot check position 80 later. It may accept such a request without a check in three cases, which are exempt:
 *
 * 1. The request begins at the start of the log.
 * 2. The request has only entries that the follower has acknowledged, which may all be in its snapshot.
 * 3. The request reaches the end of the snapshot, and the refused one did not. A snapshot has only committed entries.
 */
import { endOf, none } from '../raft/positions.ts'
import type { RaftMessage } from '../raft/reader.ts'
import type { Cluster, Term } from './cluster.ts'

/** `requests`: all appends that the acknowledgement may respond to. It must not have been counted yet. */
export function checkCompaction(
  cluster: Cluster,
  term: Term,
  reply: RaftMessage,
  requests: readonly RaftMessage[],
): void {
  const node = cluster.node(reply.wire.from)
  const { acknowledgements, oldRefusal: refusal } = term.of(reply.wire.from)
  if (refusal === undefined || node.startOf(refusal.reply) !== node.startOf(reply)) return
  const { assumes, broken, knownCommit, quoted, requests: refused } = refusal
  const refusedUs = refusal.reply.wire.sentUs
  const isChecked = (request: RaftMessage): boolean =>
    (request.fields.prevIndex ?? Infinity) <= broken.index &&
    (request.deliveredUs ?? none) > refusedUs &&
    cluster.isEntry({ index: request.fields.prevIndex ?? none, term: request.fields.prevTerm ?? none }) &&
    endOf(request) > (acknowledgements.at(-1)?.index ?? none) &&
    refused.every((each) => endOf(each) >= Math.min(endOf(request), knownCommit))
  const accepted = requests.filter((request) => !refused.includes(request))
  if (accepted.length === 0 || !accepted.every(isChecked) || node.lastSnapshotUs > refusedUs) return
  const sentence = `${broken.sentence}. It had not compacted that entry, as it then accepted a request that follows entry ${accepted.at(-1)?.fields.prevIndex}`
  cluster.suspect({ ...broken, sentence }, [...quoted, reply], assumes)
}
