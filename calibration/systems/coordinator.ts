/** A cluster whose clients are always served correctly, with one bug for each rule of elections and member lists. */
import { join } from 'node:path'
import { defineSystem, type HttpClient, http } from '../../index.ts'

const program = join(import.meta.dirname, 'coordinator-node.ts')
const call = async (client: HttpClient, path: string, body = {}) => (await client.call('POST', path, body)).value

export default defineSystem({
  summary: 'nodes that share one database, and report terms and members from it',
  protocol: 'raft',
  options: {
    bug: { summary: 'same-term, falling-term, loses-member, loses-learner or revives-member', default: 'none' },
  },
  ports: { http: 'clients' },
  start: ({ all, dir, id, options, port }) => [
    ...[process.execPath, program, id, all.map((node) => node.id).join()],
    ...[port.http ?? 0, dir, String(options.bug)],
  ],
  connect: ({ address }) => http(address),
  operations: {
    read: (client, key) => call(client, '/read', { key }),
    write: (client, key, value) => call(client, '/write', { key, value }),
  },
  async leads(client) {
    const { isLeader, term } = await call(client, '/status')
    return isLeader === true && { term }
  },
  members: {
    list: (client) => call(client, '/list'),
    add: (client, { generation = 0, id }) => call(client, '/add', { id: `${id}.${generation}`, node: id }),
    remove: (client, id) => call(client, '/remove', { id }),
  },
  defaults: { workload: 'register' },
})
