/**
 * A client for the wire protocol of dqlite and cowsql. A message is a header of one word and a body of whole words, where
 * a word has 8 bytes in little-endian order. The client never repeats a request, and never follows the leader.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { withContact } from '../definitions/clients/client-errors.ts'
import type { Contact } from '../interfaces/operation.ts'

export const roles = { voter: 0, standby: 1, spare: 2 } as const

/** The status codes of SQLite and dqlite that the definition acts on. */
export const statuses = { busy: 5, notLeader: 10250 } as const

export interface Server {
  readonly id: number
  readonly address: string
  readonly role: number
}

/** An error that the server has sent. The connection is still usable. */
export class Failure extends Error {
  readonly status: number
  readonly contact: Contact = 'responded'

  constructor(status: number, message: string) {
    super(`${message} (status ${status})`)
    this.status = status
  }
}

const wordBytes = 8
const protocolVersion = 1
/** The type of each request, and that of its response. */
const messageTypes = {
  leader: [0, 1],
  open: [3, 4],
  exec: [8, 6],
  query: [9, 7],
  add: [12, 8],
  assign: [13, 8],
  remove: [14, 8],
  cluster: [16, 3],
  transfer: [17, 8],
} as const
const failureType = 0
const textColumn = 3
/** The last word of a batch of rows, as a signed number: all bytes are 0xff after the last batch, and 0xee before. */
const rowsEnd = { done: -1n, more: BigInt.asIntN(64, 0xeeee_eeee_eeee_eeeen) }

type RequestName = keyof typeof messageTypes

export async function connectTo(address: string): Promise<DqliteClient> {
  const { hostname, port } = new URL(`tcp://${address}`)
  const socket = connect({ host: hostname, port: Number(port), noDelay: true })
  await once(socket, 'connect')
  return new DqliteClient(socket)
}

/** One connection, for one request at a time. */
export class DqliteClient {
  readonly #socket: Duplex
  readonly #chunks: AsyncIterator<Buffer>
  #received = Buffer.alloc(0)
  #database: number | undefined

  constructor(socket: Duplex) {
    this.#socket = socket
    this.#chunks = socket[Symbol.asyncIterator]()
    socket.on('error', () => undefined) // The next request reports the error.
    socket.write(encode(protocolVersion))
  }

  close(): void {
    this.#socket.destroy()
  }

  /** The address of the leader that this node knows, or an empty string. */
  async leader(): Promise<string> {
    const body = await this.#call('leader', 0)
    body.word()
    return body.text()
  }

  /** The newest configuration of this node, which may not be committed. */
  async servers(): Promise<Server[]> {
    const body = await this.#call('cluster', 1) // Format 1 includes the roles.
    const next = (): Server => ({ id: Number(body.word()), address: body.text(), role: Number(body.word()) })
    return Array.from({ length: Number(body.word()) }, next)
  }

  /** Adds a spare, which neither votes nor receives entries. */
  async add(id: number, address: string): Promise<void> {
    await this.#call('add', id, address)
  }

  async assign(id: number, role: number): Promise<void> {
    await this.#call('assign', id, role)
  }

  async remove(id: number): Promise<void> {
    await this.#call('remove', id)
  }

  async transfer(id: number): Promise<void> {
    await this.#call('transfer', id)
  }

  async exec(sql: string): Promise<void> {
    await this.#call('exec', await this.#open(), sql)
  }

  /** Returns the values of a query for one column of text. */
  async query(sql: string): Promise<string[]> {
    const values: string[] = []
    for (let body = await this.#call('query', await this.#open(), sql); ; body = await this.#response('query')) {
      if (body.word() !== 1n) throw new Error(`expected one column from: ${sql}`)
      body.text() // The name of the column.
      let word = body.word()
      // Each row begins with the types of its columns.
      for (; word === BigInt(textColumn); word = body.word()) values.push(body.text())
      if (word === rowsEnd.done) return values
      if (word !== rowsEnd.more) throw new Error(`expected only text from: ${sql}`)
    }
  }

  async #open(): Promise<number> {
    this.#database ??= Number(BigInt.asUintN(32, (await this.#call('open', 'test', 0, 'volatile')).word()))
    return this.#database
  }

  #call(name: RequestName, ...fields: readonly (number | string)[]): Promise<Body> {
    const message = Buffer.concat([Buffer.alloc(wordBytes), ...fields.map(encode)])
    message.writeUInt32LE(message.length / wordBytes - 1)
    message.writeUInt8(messageTypes[name][0], 4)
    this.#socket.write(message)
    return this.#response(name)
  }

  async #response(name: RequestName): Promise<Body> {
    const header = await this.#take(wordBytes)
    const body = new Body(await this.#take(header.readUInt32LE() * wordBytes))
    const type = header.readUInt8(4)
    if (type === failureType) throw new Failure(Number(body.word()), body.text())
    if (type !== messageTypes[name][1]) throw new Error(`the response to ${name} has the unexpected type ${type}`)
    return body
  }

  async #take(bytes: number): Promise<Buffer> {
    while (this.#received.length < bytes) {
      const { done, value } = await this.#chunks.next()
      if (done) throw withContact(new Error('connection closed'), 'no-response')
      this.#received = Buffer.concat([this.#received, value])
    }
    const taken = this.#received.subarray(0, bytes)
    this.#received = this.#received.subarray(bytes)
    return taken
  }
}

/** Reads the fields of a message in order. Throws an error at its end. */
class Body {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  word(): bigint {
    const word = this.#bytes.readBigInt64LE(this.#at)
    this.#at += wordBytes
    return word
  }

  text(): string {
    const [start, end] = [this.#at, this.#bytes.indexOf(0, this.#at)]
    if (end < 0) throw new Error('a string in the response has no end')
    this.#at = start + paddedBytes(end - start)
    return this.#bytes.toString('utf8', start, end)
  }
}

function encode(field: number | string): Buffer {
  const bytes = Buffer.alloc(typeof field === 'number' ? wordBytes : paddedBytes(Buffer.byteLength(field)))
  if (typeof field === 'number') bytes.writeBigUInt64LE(BigInt(field))
  else bytes.write(field)
  return bytes
}

/** A string ends with a zero byte, and fills whole words. */
function paddedBytes(length: number): number {
  return Math.ceil((length + 1) / wordBytes) * wordBytes
}
