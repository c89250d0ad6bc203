import type { HttpClient } from '../../definitions/clients/http.ts'
import { defineFault } from '../../definitions/define-fault.ts'
import type { DefinedNode } from '../../interfaces/defined-node.ts'

/** If it hits the leader, a random node that responds takes over. If it hits a follower, that one does. */
export const moveLeader = defineFault<{ readonly http: HttpClient }>({
  name: 'move-leader',
  summary: 'transfer the leadership to another node',
  targets: ['leader'],
  async begin({ draw, node, leader = node, withClient }) {
    const statusOf = (each: DefinedNode) =>
      withClient(each, ({ http }) => http.call('POST', '/v3/maintenance/status', {}), 500)
    const candidates = node.id === leader.id ? node.others : [node]
    const statuses = await Promise.all(candidates.map((each) => statusOf(each).catch(() => undefined)))
    const responding = candidates.filter((_each, at) => statuses[at] !== undefined)
    const successor = responding[draw % responding.length] ?? candidates[0]
    if (successor === undefined) return undefined
    // Member ids are decimal strings, too large for numbers.
    const targetID: string = (await statusOf(successor)).header.member_id
    // The leader responds when it has learned that the successor leads.
    await withClient(leader, ({ http }) => http.call('POST', '/v3/maintenance/transfer-leadership', { targetID }))
    const after = await statusOf(successor)
    return after.leader === targetID && `${successor.id} took over from ${leader.id}, in term ${after.raftTerm}`
  },
})
