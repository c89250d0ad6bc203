import type { HttpClient } from '../../definitions/clients/http.ts'
import { defineFault } from '../../definitions/define-fault.ts'

/** The node copies its database into a new file, and neither reads nor applies entries meanwhile. */
export const defrag = defineFault<{ readonly http: HttpClient }>({
  name: 'defrag',
  summary: 'rewrite the database file of a node',
  targets: ['leader', 'follower'],
  begin: ({ node, withClient }) =>
    withClient(node, async ({ http }) => {
      const size = async (): Promise<string> => (await http.call('POST', '/v3/maintenance/status', {})).dbSize
      const before = await size()
      await http.call('POST', '/v3/maintenance/defragment', {})
      return `${node.id} rewrote its database, from ${before} to ${await size()} bytes`
    }),
})
