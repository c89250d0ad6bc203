import type { HttpClient } from '../../clients/http.ts'
import { defineFault } from '../../faults/define-fault.ts'

/** The compaction goes through the Raft log, so it hits all nodes, and needs a quorum. */
export const compact = defineFault<{ readonly http: HttpClient }>({
  name: 'compact',
  summary: 'discard all revisions before the newest one that a node has',
  targets: ['leader', 'follower'],
  begin: ({ node, withClient }) =>
    withClient(node, async ({ http }) => {
      const { revision } = (await http.call('POST', '/v3/maintenance/status', {})).header
      // With `physical`, the response waits until the node has deleted the revisions from its database.
      await http.call('POST', '/v3/kv/compaction', { revision, physical: true })
      return `${node.id} compacted up to revision ${revision}`
    }),
})
