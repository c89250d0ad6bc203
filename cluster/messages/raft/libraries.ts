/** What the messages of etcd-io/raft and hashicorp/raft mean. Their sources say so, and nothing is guessed. */
import { isObject } from '../../base/schema.ts'
import type { FieldRole, MessageKind } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { type Fields, noFields } from './fields.ts'
import { valueAs, wholeNumber } from './roles.ts'

/** The kind of a message, and the path of the field with each role. `!` negates a flag. */
export type Form = readonly [kind: MessageKind, paths: Readonly<Partial<Record<FieldRole, string>>>]

type Body = Readonly<Record<string, unknown>>

/** By their numbers in `raft.proto`. The other types never leave a node. */
export const etcdTypes: Readonly<Record<number, string>> = {
  2: 'MsgProp',
  3: 'MsgApp',
  4: 'MsgAppResp',
  5: 'MsgVote',
  6: 'MsgVoteResp',
  7: 'MsgSnap',
  8: 'MsgHeartbeat',
  9: 'MsgHeartbeatResp',
  13: 'MsgTransferLeader',
  14: 'MsgTimeoutNow',
  15: 'MsgReadIndex',
  16: 'MsgReadIndexResp',
  17: 'MsgPreVote',
  18: 'MsgPreVoteResp',
}
export const etcdEntryTypes = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2']

const term = 'term'
const etcd = {
  MsgPreVote: ['pre-vote', { term, lastIndex: 'index', lastTerm: 'logTerm' }],
  MsgPreVoteResp: ['pre-vote-reply', { term, granted: '!reject' }],
  MsgVote: ['vote', { term, lastIndex: 'index', lastTerm: 'logTerm' }],
  MsgVoteResp: ['vote-reply', { term, granted: '!reject' }],
  MsgApp: ['append', { term, prevIndex: 'index', prevTerm: 'logTerm', entries: 'entries', commit: 'commit' }],
  MsgSnap: ['snapshot', { term, snapshotIndex: 'snapshot.index', snapshotTerm: 'snapshot.term' }],
  MsgHeartbeat: ['heartbeat', { term, commit: 'commit' }],
  MsgHeartbeatResp: ['heartbeat-reply', { term, success: '!reject' }],
  accepted: ['append-reply', { term, success: '!reject', match: 'index' }],
  refused: ['append-reply', { term, success: '!reject', refusedIndex: 'index' }],
  installed: ['snapshot-reply', { term, success: '!reject', match: 'index' }],
  other: ['other', { term }],
} satisfies Record<string, Form>

const previous = { term: 'Term', prevIndex: 'PrevLogEntry', prevTerm: 'PrevLogTerm', entries: 'Entries' }
const hashicorp = {
  RequestPreVote: ['pre-vote', { term: 'Term', lastIndex: 'LastLogIndex', lastTerm: 'LastLogTerm' }],
  RequestPreVoteResponse: ['pre-vote-reply', { term: 'Term', granted: 'Granted' }],
  RequestVote: ['vote', { term: 'Term', lastIndex: 'LastLogIndex', lastTerm: 'LastLogTerm' }],
  RequestVoteResponse: ['vote-reply', { term: 'Term', granted: 'Granted' }],
  AppendEntries: ['append', { ...previous, commit: 'LeaderCommitIndex' }],
  AppendEntriesResponse: ['append-reply', { term: 'Term', success: 'Success' }],
  InstallSnapshot: ['snapshot', { term: 'Term', snapshotIndex: 'LastLogIndex', snapshotTerm: 'LastLogTerm' }],
  InstallSnapshotResponse: ['snapshot-reply', { term: 'Term', success: 'Success' }],
  // A heartbeat has zeros for its position and its commit index.
  heartbeat: ['append', previous],
  // `LastLog` is the end of the log before the request, so it is out of date in a reply that accepts.
  refused: ['append-reply', { term: 'Term', success: 'Success', lastIndex: 'LastLog' }],
  other: ['other', { term: 'Term' }],
} satisfies Record<string, Form>

export class LibraryReader {
  readonly #etcd = new EtcdForms()
  /** By kind: the paths of the fields that were read. */
  readonly paths = new Map<MessageKind, Form[1]>()

  read(wire: WireMessage): { kind: MessageKind; fields: Fields; entryTerms: (number | undefined)[] } {
    const body = isObject(wire.body) ? wire.body : {}
    const [kind, paths] = wire.library === 'etcd' ? this.#etcd.of(wire, body) : formInHashicorp(wire, body)
    if (kind !== 'other') Object.assign(this.paths.getOrInsert(kind, {}), paths)
    const fields = noFields()
    const slots: Record<FieldRole, unknown> = fields
    for (const [role, path] of Object.entries(paths) as [FieldRole, string][])
      slots[role] = valueAs(role, valueAt(body, path) ?? (role === 'entries' ? [] : 0))
    return { kind, fields, entryTerms: fields.entries?.map((entry) => wholeNumber(valueAt(entry, 'Term'))) ?? [] }
  }
}

export class EtcdForms {
  /** By leader and follower: the last snapshot of etcd, until its reply. */
  readonly #snapshots = new Map<string, Body>()

  of({ from, to }: WireMessage, body: Body): Form {
    if (body.type === 'MsgSnap') this.#snapshots.set(`${from} ${to}`, body)
    if (body.type !== 'MsgAppResp') return formNamed(etcd, String(body.type))
    if (body.reject) return etcd.refused
    // A reply without an index only tells a deposed leader of the new term.
    if (!body.index) return etcd.other
    const snapshot = this.#snapshots.get(`${to} ${from}`)
    if (body.term !== snapshot?.term || body.index !== valueAt(snapshot, 'snapshot.index')) return etcd.accepted
    this.#snapshots.delete(`${to} ${from}`)
    return etcd.installed
  }
}

function formInHashicorp({ path = '', request }: WireMessage, body: Body): Form {
  if (body.Error !== undefined) return hashicorp.other
  if (request?.path === 'AppendEntries' && !body.Success) return hashicorp.refused
  if (path === 'AppendEntries' && body.PrevLogEntry === 0 && body.LeaderCommitIndex === 0) return hashicorp.heartbeat
  return formNamed(hashicorp, request ? `${request.path}Response` : path)
}

function formNamed(forms: Readonly<Record<string, Form> & { other: Form }>, name: string): Form {
  return forms[name] ?? forms.other
}

function valueAt(body: unknown, path: string): unknown {
  if (path.startsWith('!')) return !valueAt(body, path.slice(1))
  return path.split('.').reduce((value, name) => (isObject(value) ? value[name] : undefined), body)
}
