import { type HttpBody, type HttpClient, HttpError, http, httpLines } from '../definitions/clients/http.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { compact } from './faults/etcd-compact.ts'
import { defrag } from './faults/etcd-defrag.ts'
import { moveLeader } from './faults/etcd-move-leader.ts'
import { changesOf, type Lease, type Transfer } from './requests.ts'

/** etcd 3 through its JSON gateway. With `reads=serializable` a node answers reads alone, so they may be stale. */
export const etcd = defineSystem({
  summary: 'etcd 3 (the package etcd-server of Debian and Ubuntu)',
  options: {
    reads: { summary: 'linearizable, or serializable for local reads on any node', default: 'linearizable' },
    // A running node keeps 5,000 entries before its snapshot, but a restarted one keeps none. So a short run transfers a
    // snapshot only if a follower misses about this many entries, and a node that has restarted meanwhile then leads.
    'snapshot-count': { summary: 'entries between snapshots (0: etcd default)', default: 0 },
    'strict-reconfig-check': { summary: 'refuse membership changes until 5 s after a fault', default: true },
    program: { summary: 'the name or absolute path of the server', default: 'etcd' },
  },
  ports: { client: 'clients', peer: 'peers' },
  parallel: true,
  start: ({ all, id, joins, listen, members = all, options, shown }) => [
    String(options.program ?? 'etcd'), // A definition that extends this one may have replaced the options.
    ...['--name', id, '--data-dir', 'data', '--pre-vote'],
    ...['--heartbeat-interval', 50, '--election-timeout', 500],
    ...(options['snapshot-count'] ? ['--snapshot-count', Number(options['snapshot-count'])] : []),
    ...(options['strict-reconfig-check'] === false ? ['--strict-reconfig-check=false'] : []),
    ...['--listen-client-urls', `http://${listen.client}`, '--advertise-client-urls', `http://${listen.client}`],
    ...['--listen-peer-urls', `http://${listen.peer}`, '--initial-advertise-peer-urls', `http://${shown.peer}`],
    ...['--initial-cluster', (joins ? members : all).map((node) => `${node.id}=http://${node.shown.peer}`).join(',')],
    ...(joins ? ['--initial-cluster-state', 'existing'] : []),
  ],
  ready: { http: 'client', path: '/health' },
  connect: ({ listen, options }) => ({
    http: http(listen.client ?? ''),
    serializable: options.reads === 'serializable',
  }),
  close: ({ http }) => http.close(),
  operations: {
    async read({ http, serializable }, key) {
      const { kvs } = await http.call('POST', '/v3/kv/range', { key: encode(key), serializable })
      return kvs?.length > 0 ? decode(kvs[0].value) : null
    },
    write: ({ http }, key, value) => http.call('POST', '/v3/kv/put', { key: encode(key), value: encode(value) }),
    async cas({ http }, key, from, to) {
      const { succeeded = false } = await http.call('POST', '/v3/kv/txn', {
        compare: [
          from === null
            ? { key: encode(key), target: 'CREATE', create_revision: 0 }
            : { key: encode(key), target: 'VALUE', value: encode(from) },
        ],
        success: [{ request_put: { key: encode(key), value: encode(to) } }],
      })
      return succeeded
    },
    // The position of an event is its revision.
    async delete({ http }, key) {
      const { deleted = 0, header } = await http.call('POST', '/v3/kv/deleterange', { key: encode(key) })
      return Number(deleted) > 0 ? Number(header?.revision) : null
    },
    put: async ({ http }, key: string, value: number) =>
      Number((await http.call('POST', '/v3/kv/put', { key: encode(key), value: encode(value) })).header.revision),
    async watch({ http }, key: string, from: number) {
      // Revisions begin at 1, and 0 would mean the present one.
      const request = { create_request: { key: encode(key), start_revision: Math.max(1, from) } }
      return batchesIn(await httpLines(http, 'POST', '/v3/watch', request))
    },
    async transfer({ http }, bank: string, transfer: Transfer) {
      const stored = await readAccounts(http, bank).catch((error: unknown) => {
        throw new SurelyFailed(String(error)) // No change was sent.
      })
      const changes = changesOf(transfer).map(([name, change]) => {
        const { balance = 0, revision = 0 } = stored.find((account) => account.name === name) ?? {}
        return { key: encode(`${bank}/${name}`), value: encode(balance + change), revision }
      })
      const { succeeded } = await http.call('POST', '/v3/kv/txn', {
        compare: changes.map(({ key, revision }) => ({ key, target: 'MOD', mod_revision: revision })),
        success: changes.map(({ key, value }) => ({ request_put: { key, value } })),
      })
      if (!succeeded) throw new SurelyFailed('conflict')
    },
    async balances({ http, serializable }, bank: string) {
      const accounts = await readAccounts(http, bank, serializable)
      return Object.fromEntries(accounts.map(({ name, balance }) => [name, balance]))
    },
    // The lock is a key that is deleted when its lease expires. Its revision is the fencing token.
    async acquire({ http }, lock: string, { owner, leaseMs }: Lease) {
      const { ID: lease } = await http.call('POST', '/v3/lease/grant', { TTL: Math.ceil(leaseMs / 1000) })
      const { header, succeeded = false } = await http.call('POST', '/v3/kv/txn', {
        compare: [{ key: encode(lock), target: 'CREATE', create_revision: 0 }],
        success: [{ request_put: { key: encode(lock), value: encode(owner), lease } }],
      })
      return succeeded && header.revision
    },
    async release({ http }, lock: string, { owner }: Pick<Lease, 'owner'>) {
      const { succeeded = false } = await http.call('POST', '/v3/kv/txn', {
        compare: [{ key: encode(lock), target: 'VALUE', value: encode(owner) }],
        success: [{ request_delete_range: { key: encode(lock) } }],
      })
      return succeeded
    },
    generate: async ({ http }, key: string) =>
      (await http.call('POST', '/v3/kv/put', { key: encode(key) })).header.revision,
  },
  protocol: 'raft',
  audit: false,
  recordMessages: 'on-demand',
  async leads({ http }) {
    const { header, leader } = await http.call('POST', '/v3/maintenance/status', {})
    if (leader !== header.member_id) return false
    // `raftTerm` of that status is the term of the last applied entry, so a new leader may report that of its predecessor.
    const { raftState, term } = (await http.call('GET', '/debug/vars'))['raft.status']
    return raftState === 'StateLeader' && { term: Number(term) }
  },
  async applied({ http }) {
    const { raftAppliedIndex } = await http.call('POST', '/v3/maintenance/status', {})
    return Number(raftAppliedIndex)
  },
  members: {
    async list({ http }) {
      // A node lists the members that it has applied, even without a quorum. A linearizable read brings it up to date.
      await http.call('POST', '/v3/kv/range', { key: encode('members') })
      const { members }: { members: { ID: string; peerURLs: string[] }[] } = await http.call(
        'POST',
        '/v3/cluster/member/list',
        {},
      )
      // A member has no name until it has started.
      return members.map(({ ID, peerURLs: [node = ''] }) => ({ id: ID, node }))
    },
    add: ({ http }, { shown }) =>
      http.call('POST', '/v3/cluster/member/add', { peerURLs: [`http://${shown.peer}`] }).catch(classifyChange),
    remove: ({ http }, ID) => http.call('POST', '/v3/cluster/member/remove', { ID }).catch(classifyChange),
  },
  // Version 3.4 logs plain text, and later versions log JSON.
  logEvents: {
    'snapshot-taken': /saved snapshot(?: at index |","snapshot-index":)(?<index>\d+)/,
    'snapshot-installed':
      /(?:raft applied incoming snapshot at index |"applied incoming Raft snapshot","snapshot-index":)(?<index>\d+)/,
  },
  faults: [compact, defrag, moveLeader],
  // A minute with failing leaders then has more than 5,000 acknowledged operations.
  defaults: { workloadOptions: { rate: 60 } },
  vary: { options: { 'snapshot-count': [0, 10] } },
  version: ({ program = 'etcd' }) => [String(program), '--version'],
  install: 'apt-get install etcd-server',
})

export const etcdSystem = {
  ...thirdPartySystem(etcd),
  payloads: { isDrawn: true },
  frequentSnapshots: {
    options: { 'snapshot-count': 10 },
    sentOnlyIf: 'it has restarted while a follower was behind',
  },
}

/**
 * etcd refuses a change that could cost the quorum, and counts a peer only after 5 s of contact. It does so before it
 * proposes the change. The other two errors come from applying a change that has no effect.
 */
function classifyChange(error: unknown): never {
  const refusals = /unhealthy cluster|not enough started members|member not found|Peer URLs already exists/
  const [refusal] = (error instanceof HttpError && refusals.exec(error.body)) || []
  throw refusal === undefined ? error : new SurelyFailed(refusal)
}

/** etcd cancels a watch whose next revision was compacted, and names the oldest one that can still be watched. */
async function* batchesIn(responses: AsyncIterable<HttpBody>): AsyncIterable<unknown> {
  for await (const { error, result } of responses) {
    if (result?.compact_revision) return yield { removedBefore: Number(result.compact_revision) }
    if (result === undefined || result.canceled) throw new Error(error?.message ?? result?.cancel_reason ?? 'canceled')
    const events: { type?: 'DELETE'; kv: Record<'mod_revision' | 'value', string> }[] = result.events ?? []
    if (events.length === 0) continue
    yield events.map(({ kv, type }) => [Number(kv.mod_revision), type === 'DELETE' ? null : decode(kv.value)])
  }
}

/** Reads all keys that begin with `BANK/`, at one revision. */
async function readAccounts(http: HttpClient, bank: string, serializable = false) {
  const range = { key: encode(`${bank}/`), range_end: encode(`${bank}0`), serializable }
  const { kvs = [] }: { kvs?: Record<'key' | 'value' | 'mod_revision', string>[] } = await http.call(
    'POST',
    '/v3/kv/range',
    range,
  )
  return kvs.map(({ key, value, mod_revision: revision }) => ({
    name: String(decode(key)).slice(bank.length + 1),
    balance: Number(decode(value)),
    revision,
  }))
}

/** Values are stored as JSON, so that a number is still a number when it is read. */
export const encode = (value: string | number): string => Buffer.from(JSON.stringify(value)).toString('base64')
const decode = (text: string): string | number => JSON.parse(Buffer.from(text, 'base64').toString())
