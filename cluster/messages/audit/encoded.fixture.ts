/** Sends a script as the bytes of a format, so that the audit gets its messages from the decoders. */

import type { TappedConnection, WireMessage } from '../../interfaces/wire.ts'
import {
  bytes,
  chunk,
  etcdRequest,
  gob,
  hashicorpRequest,
  hashicorpResponse,
  proto,
  sized,
  streamResponse,
} from '../../messages/decode/go/encode.fixture.ts'
import { decodingTap } from '../../messages/decode/tap.ts'
import { Script } from './script.fixture.ts'

type Position = `${'lastLog' | 'prevLog' | 'lastIncluded'}${'Index' | 'Term'}`
type Body = Partial<Record<Position | 'term' | 'commit' | 'match' | 'LastLog', number>> &
  Partial<Record<'pre' | 'granted' | 'success', boolean>> & { entries?: { term: number }[] }

/** A reply also gets the body of its request. */
export const encodings = {
  etcd(body: Body, request?: Body): Buffer {
    const { entries, lastIncludedIndex, lastIncludedTerm, pre, prevLogIndex = 0 } = request ?? body
    const type = entries || lastIncludedIndex ? 3 : pre ? 17 : 5
    const end = body.match ?? lastIncludedIndex ?? prevLogIndex + (body.success ? (entries?.length ?? 0) : 0)
    const fields = request
      ? { 1: type + 1, 6: end, 10: Number(!(body.granted ?? body.success)) }
      : {
          1: lastIncludedIndex ? 7 : type,
          5: body.lastLogTerm ?? body.prevLogTerm,
          6: body.lastLogIndex ?? prevLogIndex,
          7: entries?.map(({ term }) => proto({ 2: term })),
          8: body.commit,
          9: proto({ 2: proto({ 2: lastIncludedIndex, 3: lastIncludedTerm }) }),
        }
    return bytes(streamResponse, chunk(sized(proto({ 4: body.term, ...fields }))))
  },
  hashicorp(body: Body, request?: Body): Buffer {
    const { entries, LastLog = 0, lastIncludedIndex, term: Term } = body
    if (request) return hashicorpResponse({ Term, LastLog, Granted: body.granted, Success: body.success })
    return hashicorpRequest(entries ? 0 : lastIncludedIndex ? 2 : body.pre ? 4 : 1, {
      Term,
      PrevLogEntry: body.prevLogIndex,
      PrevLogTerm: body.prevLogTerm,
      Entries: entries?.map(({ term }) => ({ Term: term, Type: 0 })),
      LeaderCommitIndex: body.commit,
      LastLogIndex: body.lastLogIndex ?? lastIncludedIndex,
      LastLogTerm: body.lastLogTerm ?? body.lastIncludedTerm,
      Size: 0,
    })
  },
  gob(body: Body): Buffer {
    const method = body.entries ? 'AppendEntries' : body.lastIncludedIndex ? 'InstallSnapshot' : 'RequestVote'
    return gob({ ServiceMethod: `RaftState.${method}`, Seq: 0 }, body)
  },
  'nested JSON': (body: Body, request?: Body): Buffer =>
    bytes(JSON.stringify({ [request ? 'in_reply_to' : 'msg_id']: 1, payload: JSON.stringify(body) })),
}

export type Encoding = keyof typeof encodings

/** Each call has its own connection. In etcd each message has one, which its receiver opens. */
export class EncodedScript extends Script {
  readonly #encoding: Encoding
  readonly #tap = decodingTap(this.audit)
  readonly #sent = new Map<WireMessage | undefined, { connection: TappedConnection; length: number }>()

  constructor(encoding: Encoding) {
    super()
    this.#encoding = encoding
  }

  override send(from: string, to: string, body: Body, { port = 1, request }: Partial<WireMessage> = {}): WireMessage {
    const message = { id: 0, from, to, sentUs: ++this.nowUs, openedUs: this.nowUs, body }
    const isStream = this.#encoding === 'etcd'
    const connection = isStream
      ? this.#tap.open(to, from, this.nowUs, port)
      : (this.#sent.get(request)?.connection ?? this.#tap.open(from, to, this.nowUs, port))
    if (isStream) connection.sent(to, bytes(etcdRequest('GET /raft/stream/message/1')), this.nowUs)
    const encoded = encodings[this.#encoding](body, request?.body as Body | undefined)
    connection.sent(from, encoded, this.nowUs)
    this.#sent.set(message, { connection, length: encoded.length })
    return message
  }

  override deliver(message: WireMessage): WireMessage {
    const sent = this.#sent.get(message)
    sent?.connection.delivered(message.from, sent.length, ++this.nowUs)
    return message
  }
}
