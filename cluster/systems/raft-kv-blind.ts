/**
 * Our own Raft store behind an ordinary definition, to measure what faultline finds in a system that it knows nothing
 * about. The nodes have their default options and write no traces, and a bug brings no settings with it.
 */
import { fileURLToPath } from 'node:url'
import { type HttpBody, type HttpClient, HttpError, http } from '../definitions/clients/http.ts'
import { type DefinedNode, defineSystem, SurelyFailed } from '../definitions/definition.ts'
import type { SystemKind } from '../interfaces/system-kind.ts'
import { compileCache } from '../machine/processes/children.ts'
import type { NodePlace } from '../runtimes/local/host.ts'
import { attemptsPerTimeout } from '../runtimes/session-client.ts'
import { processRuntime, thirdPartySystem } from '../runtimes/third-party/system.ts'
import { hiddenByTcp } from '../runtimes/unsupported-faults.ts'
import { blackBoxRuntime } from './raft-kv.ts'
import { withRetries } from './raft-kv-retries.ts'

const entry = fileURLToPath(new URL('../raft-kv/node/standalone.ts', import.meta.url))

export const blindDefinition = defineSystem({
  summary: 'raft-kv as a black box: default options, no traces, and no settings for its bugs',
  options: { bug: { summary: 'the name of a known bug', default: '' } },
  ports: { client: 'clients', peer: 'peers' },
  parallel: true,
  start: (node) => [
    ...['env', `NODE_COMPILE_CACHE=${compileCache().NODE_COMPILE_CACHE}`],
    ...[process.execPath, entry, JSON.stringify(placeOf(node))],
  ],
  connect: ({ address }) => http(address),
  operations: {
    read: async (client, key) => (await call(client, 'GET', `/kv/${key}`))?.value,
    write: (client, key, value) => call(client, 'PUT', `/kv/${key}`, { value }),
    cas: async (client, key, from, to) => (await call(client, 'POST', `/kv/${key}/cas`, { from, to })).swapped,
    delete: (client, key) => call(client, 'DELETE', `/kv/${key}`),
    append: (client, key, value) => call(client, 'POST', `/kv/${key}/append`, { value }),
  },
  protocol: 'raft',
  async leads(client) {
    const { role, term } = await client.call('GET', '/status')
    return role === 'leader' && { term }
  },
  applied: async (client) => (await client.call('GET', '/status')).applied,
  members: {
    list: async (client) => (await call(client, 'GET', '/members')).members,
    add: (client, other) => call(client, 'POST', '/members', { id: memberIdOf(other), node: other.id }),
    remove: (client, id) => call(client, 'DELETE', `/members/${id}`),
  },
})

const processes = processRuntime(blindDefinition)

export const raftKvBlindSystem: SystemKind = {
  ...thirdPartySystem(blindDefinition),
  source: 'faultline',
  audit: false, // This system measures what clients alone can see, unless `--audit` is given.
  sessions: { attempts: attemptsPerTimeout },
  // Each link is one stream of JSON lines, in which no message can overtake another.
  hasRequestFaults: false,
  runtimes: {
    real: {
      ...processes,
      reasons: (cluster) => ({ ...processes.reasons?.(cluster), ...hiddenByTcp }),
      create: (setup) =>
        (setup.sessions ? processRuntime(withRetries(blindDefinition, setup.sessions)) : processes).create(setup),
    },
    sim: blackBoxRuntime,
  },
}

function memberIdOf({ generation = 0, id }: DefinedNode): string {
  return `${id}.${generation}`
}

function placeOf(node: DefinedNode): NodePlace {
  const { all, dir, host, id, joins, options, port } = node
  return {
    setup: {
      id,
      nodes: all.map((each) => each.id),
      addresses: {},
      options: options.bug === '' ? {} : options,
      ...(joins && { joinsAs: memberIdOf(node) }),
    },
    directory: dir,
    clientListen: { host, port: port.client ?? 0 },
    peerListen: { host, port: port.peer ?? 0 },
    peers: Object.fromEntries(all.map((node) => [node.id, { host: node.host, port: node.shownPort.peer ?? 0 }])),
    seed: id,
    incarnation: 1,
  }
}

const refusals = /not_leader|not_done|no_such_member|already_member|node_in_use|last_voter|already_removed/

async function call(client: HttpClient, method: string, path: string, body?: object): Promise<HttpBody> {
  try {
    return await client.call(method, path, body)
  } catch (error) {
    const [name] = (error instanceof HttpError && refusals.exec(error.body)) || []
    throw name === undefined ? error : new SurelyFailed(name)
  }
}
