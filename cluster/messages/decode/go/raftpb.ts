/** Decodes the Protocol Buffers of etcd-io/raft. The names and numbers are those of its `raft.proto`. */
import { etcdEntryTypes, etcdTypes } from '../../raft/libraries.ts'
import { type Budget, Undecodable } from '../reading/input.ts'
import { stringOf } from '../reading/values.ts'

/** All types of messages share these fields, so zeros are left out. So are the ids of the two members. */
export interface Message {
  type: string
  term: number
  logTerm?: number
  index?: number
  commit?: number
  entries?: Entry[]
  /** The last entry of the snapshot. */
  snapshot?: { readonly index: number; readonly term: number }
  reject?: true
  rejectHint?: number
  context?: string
}

export interface Entry {
  readonly Term: number
  readonly Index: number
  readonly Type: string
  readonly Data: string
}

export function messageOf(bytes: Buffer, budget: Budget): Message {
  const { numbers, parts } = fieldsOf(bytes, budget)
  const message: Message = { type: etcdTypes[numbers[1] ?? 0] ?? invalid(), term: numbers[4] ?? 0 }
  if (numbers[5]) message.logTerm = numbers[5]
  if (numbers[6]) message.index = numbers[6]
  if (numbers[8]) message.commit = numbers[8]
  if (parts[7]) message.entries = parts[7].map((entry) => entryOf(entry, budget))
  if (numbers[10]) message.reject = true
  if (numbers[11]) message.rejectHint = numbers[11]
  if (parts[12]?.[0]) message.context = stringOf(parts[12][0])
  if (message.type === 'MsgSnap') {
    const snapshot = fieldsOf(parts[9]?.[0] ?? invalid(), budget)
    const metadata = fieldsOf(snapshot.parts[2]?.[0] ?? invalid(), budget)
    message.snapshot = { index: metadata.numbers[2] ?? 0, term: metadata.numbers[3] ?? 0 }
  }
  return message
}

export function entryOf(bytes: Buffer, budget: Budget): Entry {
  const { numbers, parts } = fieldsOf(bytes, budget)
  const data = parts[4]?.[0]
  return {
    Term: numbers[2] ?? 0,
    Index: numbers[3] ?? 0,
    Type: etcdEntryTypes[numbers[1] ?? 0] ?? invalid(),
    Data: data ? stringOf(data) : '',
  }
}

const wireTypes = { varint: 0, delimited: 2 }

/** The integers and the delimited parts, by the number of their field. `raft.proto` has no other wire types. */
function fieldsOf(bytes: Buffer, budget: Budget) {
  const numbers: Record<number, number> = {}
  const parts: Record<number, Buffer[]> = {}
  let at = 0
  const varint = (): number => {
    for (let value = 0, weight = 1; weight < 2 ** 64; weight *= 128) {
      const byte = bytes[at++] ?? invalid()
      value += (byte & 0x7f) * weight
      if (byte < 0x80) return value
    }
    return invalid()
  }
  for (budget.spend(); at < bytes.length; budget.spend()) {
    const [tag, value] = [varint(), varint()]
    const field = Math.floor(tag / 8)
    if (tag % 8 === wireTypes.varint) numbers[field] = value
    else if (tag % 8 === wireTypes.delimited && at + value <= bytes.length) {
      parts[field] ??= []
      parts[field].push(bytes.subarray(at, at + value))
      at += value
    } else invalid()
  }
  return { numbers, parts }
}

function invalid(): never {
  throw new Undecodable('a message of etcd is not valid')
}
