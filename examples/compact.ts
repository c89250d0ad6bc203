/** The fault: compacts the log while clients work. */
import { defineFault, type HttpClient } from 'faultline'

export const compact = defineFault<HttpClient>({
  name: 'compact',
  async begin({ node, withClient }) {
    const lines = await withClient(node, (client) => client.call('POST', '/compact'))
    return `${node.id} compacted its log to ${lines} lines` // The evidence that the fault took effect.
  },
})
