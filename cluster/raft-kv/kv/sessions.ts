/**
 * Client sessions, with which a retried write is applied once (Raft thesis section 6.3). They are part of the replicated
 * state machine. Their only measure of time is the index of the log, so all nodes expire a session at the same entry.
 */
import { crc32 } from 'node:zlib'
import type { ApiAnswer } from '../../interfaces/program/program-api.ts'

/** `command` is the payload that the write would have without a session. */
export type SessionCommand =
  | { readonly f: 'open'; readonly ttl: number }
  | { readonly f: 'write'; readonly session: number; readonly serial: number; readonly command: string }

export interface ClientSession {
  /** The session expires when more than this many entries follow its last use. */
  readonly ttl: number
  /** The index of the entry that used it last. */
  readonly usedAt: number
  /** Its last write: serial number, CRC-32 of the command, and response. */
  readonly last?: { readonly serial: number; readonly checksum: number; readonly result: ApiAnswer['body'] }
}

export interface SessionContext {
  /** The index of the entry that holds the command. */
  readonly index: number
  /** Applies a write to the values. */
  execute(command: string): ApiAnswer['body']
  /** The session to use instead of one that is unknown or has expired. */
  replaceSession(): ClientSession | undefined
}

/** A further session replaces the least recently used one. A constant, because all nodes must agree on it. */
export const maxSessions = 4096

/** Not JSON, so that a node without sessions stops at such an entry. Otherwise it would apply a retry twice. */
const prefix = 'session '

export function isSessionPayload(payload: string): boolean {
  return payload.startsWith(prefix)
}

/** `session open TTL`, or `session ID SERIAL COMMAND`. */
export function encodeSessionCommand(command: SessionCommand): string {
  if (command.f === 'open') return `${prefix}open ${command.ttl}`
  return `${prefix}${command.session} ${command.serial} ${command.command}`
}

export function decodeSessionCommand(payload: string): SessionCommand {
  const [, session = '', number = ''] = payload.split(' ', 3)
  if (session === 'open') return { f: 'open', ttl: Number(number) }
  const command = payload.slice(`${prefix}${session} ${number} `.length)
  return { f: 'write', session: Number(session), serial: Number(number), command }
}

/** In a snapshot, a chunk of sessions is an object, and a chunk of values is an array. */
export function isSessionChunk(chunk: string): boolean {
  return chunk.startsWith('{"sessions":')
}

export class Sessions {
  /** By id, which is the index of the entry that opened the session. The least recently used one comes first. */
  #sessions = new Map<number, ClientSession>()

  /** Applies a committed command, and returns the response to its client. */
  apply(command: SessionCommand, { index, execute, replaceSession }: SessionContext): ApiAnswer {
    if (command.f === 'open') return this.#open(index, command.ttl)
    const { session: id, serial } = command
    const found = this.#sessions.get(id)
    const session = found && !hasExpired(found, index) ? found : replaceSession()
    if (!session) return refusal(410, 'unknown_session', `session ${id} has expired or never existed; open a new one`)
    const checksum = crc32(command.command)
    const last = session.last?.serial === serial ? session.last : undefined
    if (session.last && serial < session.last.serial) {
      return refusal(412, 'stale_serial', `session ${id} has already used the later serial ${session.last.serial}`)
    }
    if (last && last.checksum !== checksum) {
      return refusal(422, 'serial_reused', `session ${id} has used the serial ${serial} for another write`)
    }
    const result = last?.result ?? execute(command.command)
    this.#sessions.delete(id)
    this.#sessions.set(id, { ttl: session.ttl, usedAt: index, last: { serial, checksum, result } })
    return { status: 200, body: result }
  }

  #open(index: number, ttl: number): ApiAnswer {
    for (const [id, session] of this.#sessions) if (hasExpired(session, index)) this.#sessions.delete(id)
    const [oldest] = this.#sessions.keys()
    if (oldest !== undefined && this.#sessions.size >= maxSessions) this.#sessions.delete(oldest)
    this.#sessions.set(index, { ttl, usedAt: index })
    return { status: 200, body: { session: index, ttl } }
  }

  /** Encodes the sessions in chunks of at least `length` characters, except the last. Without sessions there is no chunk. */
  snapshot(length: number): string[] {
    const chunks: string[][] = []
    let characters = length
    for (const session of this.#sessions) {
      if (characters >= length) {
        chunks.push([])
        characters = 0
      }
      const row = JSON.stringify(session)
      characters += row.length
      chunks.at(-1)?.push(row)
    }
    return chunks.map((rows) => `{"sessions":[${rows}]}`)
  }

  load(chunk: string): void {
    const { sessions }: { sessions: [number, ClientSession][] } = JSON.parse(chunk) // Written by `snapshot`.
    for (const [id, session] of sessions) this.#sessions.set(id, session)
  }
}

function hasExpired({ ttl, usedAt }: ClientSession, index: number): boolean {
  return index - usedAt > ttl
}

function refusal(status: number, error: string, reason: string): ApiAnswer {
  const message = `${reason}. This request did not take effect, but an earlier attempt may have`
  return { status, body: { error, message } }
}
