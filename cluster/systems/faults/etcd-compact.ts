import { type HttpClient, httpLines } from '../../definitions/clients/http.ts'
import { defineFault } from '../../definitions/define-fault.ts'
import { isAttemptFailed } from '../../interfaces/fault-code.ts'

/** The search for a delete goes back this many revisions, and waits this long for a new one. */
const [recentRevisions, searchMs] = [100, 500]

/**
 * The compaction goes through the Raft log, so it hits all nodes, and needs a quorum. Seven of eight compactions end at a
 * delete if there is one, because a compaction treats deleted keys differently.
 */
export const compact = defineFault<{ readonly http: HttpClient }>({
  name: 'compact',
  summary: 'discard all revisions before a recent delete, or before the newest one that a node has',
  targets: ['leader', 'follower'],
  async begin({ draw, node, state, withClient }) {
    const newest = await withClient(node, ({ http }) => newestRevision(http))
    const from = Math.max(Number(state.get('compacted') ?? 0) + 1, newest - recentRevisions)
    const deleted =
      draw % 8 === 0
        ? undefined
        : await withClient(node, ({ http }) => revisionOfDelete(http, from), searchMs).catch((error: unknown) => {
            if (!isAttemptFailed(error)) throw error
          })
    const revision = deleted ?? newest
    state.set('compacted', revision)
    // With `physical`, the response waits until the node has deleted the revisions from its database.
    await withClient(node, ({ http }) => http.call('POST', '/v3/kv/compaction', { revision, physical: true }))
    return `${node.id} compacted up to revision ${revision}${deleted === undefined ? '' : ', which is a delete'}`
  },
})

async function newestRevision(http: HttpClient): Promise<number> {
  return Number((await http.call('POST', '/v3/maintenance/status', {})).header.revision)
}

/** Watches the deletes of all keys from a revision on, and returns the last one of the first batch. */
async function revisionOfDelete(http: HttpClient, from: number): Promise<number | undefined> {
  const allKeys = { key: 'AA==', range_end: 'AA==' }
  const request = { create_request: { ...allKeys, start_revision: from, filters: ['NOPUT'] } }
  for await (const { result } of await httpLines(http, 'POST', '/v3/watch', request)) {
    if (result?.events?.length > 0) return Number(result.events.at(-1).kv.mod_revision)
  }
  return undefined
}
