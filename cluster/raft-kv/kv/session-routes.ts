/**
 * The paths of sessions: `POST /sessions` opens one, and `/sessions/ID/SERIAL/kv/…` is a write in it. The numbers are part
 * of the path, so that a node without sessions refuses the write. It would ignore a header or a query.
 */
import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { route } from './routes.ts'
import type { SessionCommand } from './sessions.ts'
import { encodeCommand } from './store.ts'

/** The number of entries after which an idle session expires, unless its client chooses another. */
const defaultTtl = 100_000

/** Returns the command to propose, or a refusal. Returns `undefined` for a path outside of `/sessions`. */
export function routeSession({ method, path, body }: ApiRequest): SessionCommand | ApiAnswer | undefined {
  if (!/^\/sessions($|[/?])/.test(path)) return undefined
  if (/^\/sessions($|\?)/.test(path)) {
    return method === 'POST' ? open(body ?? {}) : refuse(405, 'method', `${method} is not allowed here; use POST`)
  }
  const [, session = '', serial = '', rest] = /^\/sessions\/([^/]*)\/([^/]*)(\/kv\/.*)$/s.exec(path) ?? []
  if (rest === undefined) {
    return refuse(404, 'path', `no such path: ${path}; there are /sessions and /sessions/ID/SERIAL/kv/KEY`)
  }
  for (const [field, text] of Object.entries({ session, serial })) {
    if (!/^[1-9]\d{0,14}$/.test(text)) return refuse(400, field, `expected a whole number from 1, got '${text}'`)
  }
  const target = route({ method, path: rest, body })
  if (target.to === 'refused') return target.answer
  if (target.to !== 'kv' || target.request.f === 'read') {
    return refuse(405, 'method', `a read needs no session; use GET ${rest}`)
  }
  return { f: 'write', session: Number(session), serial: Number(serial), command: encodeCommand(target.request) }
}

function open(body: unknown): SessionCommand | ApiAnswer {
  const isObject = typeof body === 'object' && body !== null && !Array.isArray(body)
  const { ttl = defaultTtl, ...others }: { readonly ttl?: unknown } = isObject ? body : { ttl: null }
  if (typeof ttl === 'number' && Number.isSafeInteger(ttl) && ttl >= 1 && Object.keys(others).length === 0) {
    return { f: 'open', ttl }
  }
  const given = JSON.stringify(body).slice(0, 80)
  return refuse(400, 'ttl', `expected no body, or {"ttl": a number of log entries from 1}, got ${given}`)
}

function refuse(status: number, field: string, message: string): ApiAnswer {
  return { status, body: { error: 'bad_request', field, message } }
}
