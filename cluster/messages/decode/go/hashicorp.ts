/**
 * Reads the TCP transport of hashicorp/raft (`net_transport.go` and `commands.go`). A request is the byte of its type and
 * a map in MessagePack. A response is an error string and a map. Requests may be pipelined, and responses keep their order.
 *
 * A program that shares the port with other protocols, such as Consul, begins each connection with one byte that selects Raft.
 */
import { isObject } from '../../../base/schema.ts'
import { addExchange, type Direction, type Exchange, type RpcFormat } from '../reading/frame.ts'
import { Budget, OtherProtocol, type Reading, Undecodable } from '../reading/input.ts'
import { readMessagePack } from './message-pack.ts'

export const hashicorpRaft: RpcFormat = {
  // A type, a short map, and the name of its first field.
  start: /^[^ -\xff][\x81-\x8f][\xa2-\xb2][A-Z]/,
  readRequests,
  readResponses,
}

export const hashicorpRaftOnSharedPort: RpcFormat = {
  start: /^.[^ -\xff][\x81-\x8f][\xa2-\xb2][A-Z]/s,
  *readRequests(direction) {
    yield* direction.input.discard(1)
    yield* readRequests(direction)
  },
  readResponses,
}

const lastEntry = ['Term', 'LastLogIndex', 'LastLogTerm']
/** By the byte of the type: its name, and the fields that tell it from other uses of MessagePack. */
const requestTypes = [
  ['AppendEntries', ['Term', 'PrevLogEntry', 'PrevLogTerm', 'LeaderCommitIndex', 'Entries']],
  ['RequestVote', lastEntry],
  ['InstallSnapshot', [...lastEntry, 'Size']],
  ['TimeoutNow', []],
  ['RequestPreVote', lastEntry],
] as const
const entryTypes = ['LogCommand', 'LogNoop', 'LogAddPeer', 'LogRemovePeer', 'LogBarrier', 'LogConfiguration']

function* readRequests(direction: Direction): Reading {
  const { boundary, emit, input } = direction
  for (let number = 0; ; number++) {
    const budget = new Budget(input)
    const type = yield* input.uint(1)
    const fields = yield* readMessagePack(input, budget)
    // All requests of the library have this field. Gossip and Go's net/rpc in MessagePack begin like them.
    if (!isObject(fields) || !('ProtocolVersion' in fields)) return invalid(number === 0 ? OtherProtocol : Undecodable)
    const [path, names] = requestTypes[type] ?? invalid()
    if (!names.every((name) => name in fields)) return invalid()
    // The library sorts its fields by name. A quote has room only for the first ones.
    const body = { ...Object.fromEntries(names.map((name) => [name, null])), ...fields }
    if (Array.isArray(body.Entries)) body.Entries = body.Entries.map(namedEntry)
    const exchange: Exchange = { method: '', path, headers: '', requestCount: 0 }
    addExchange(direction, number, exchange)
    emit({ library: 'hashicorp', decoded: { body }, size: budget.heldBytes, readableAt: input.offset, exchange })
    input.readerBytes = () => 0
    // The receiver enters the term of a snapshot before it reads the data that follows.
    if (path === 'InstallSnapshot') yield* input.discard(sizeOf(fields.Size))
    boundary()
  }
}

function* readResponses({ boundary, emit, exchanges, input }: Direction): Reading {
  for (let number = 0; ; number++) {
    const budget = new Budget(input)
    const error = yield* readMessagePack(input, budget)
    const fields = yield* readMessagePack(input, budget)
    const exchange = exchanges.get(number) ?? invalid()
    exchanges.delete(number)
    if (typeof error !== 'string' || (error === '' && !isObject(fields))) return invalid()
    const body = { ...(error !== '' && { Error: error }), ...(isObject(fields) && fields) }
    emit({ library: 'hashicorp', decoded: { body }, size: budget.heldBytes, readableAt: input.offset, exchange })
    boundary()
  }
}

function namedEntry(entry: unknown): unknown {
  if (!isObject(entry) || typeof entry.Type !== 'number') return invalid()
  return { Term: 0, Index: 0, ...entry, Type: entryTypes[entry.Type] ?? entry.Type }
}

function sizeOf(size: unknown): number {
  return typeof size === 'number' && Number.isInteger(size) && size >= 0 ? size : invalid()
}

function invalid(Kind = Undecodable): never {
  throw new Kind('they use MessagePack, but not as hashicorp/raft does')
}
