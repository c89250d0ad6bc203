/** Starts the web interface on a free port, and sends requests that no browser would send. */
import { connect } from 'node:net'
import { join } from 'node:path'
import { type ServeOptions, type Serving, serve } from './server.ts'

export interface Site {
  readonly serving: Serving
  /** Internal errors of the server. */
  readonly problems: readonly string[]
  close(): Promise<void>
}

/** Without `campaigns`, the server has none. */
export function serving(
  root: string,
  campaigns = join(root, 'no campaigns'),
  more: Partial<ServeOptions> = {},
): Promise<Site> {
  const problems: string[] = []
  return new Promise((resolve, reject) => {
    const options = {
      root,
      campaigns,
      host: '127.0.0.1',
      port: 0,
      onProblem: (text: string) => problems.push(text),
      ...more,
    }
    serve(options, (error, found) => {
      if (found === undefined) reject(error ?? new Error('the server neither started nor failed'))
      else resolve({ serving: found, problems, close: () => new Promise<void>((done) => found.close(done)) })
    })
  })
}

export interface RawAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** Sends a request byte by byte. HTTP clients would reject or change some of these paths and headers. */
export function raw(port: number, request: string): Promise<RawAnswer> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1')
    const pieces: Buffer[] = []
    socket.on('data', (piece) => pieces.push(Buffer.from(piece)))
    socket.on('error', reject)
    socket.on('close', () => resolve(parsed(Buffer.concat(pieces).toString('utf8'))))
    socket.write(Buffer.from(request, 'latin1'))
  })
}

/** Sends a GET request for exactly this path. The answer to HTTP/1.0 is not split into chunks. */
export function rawGet(port: number, path: string, host = `127.0.0.1:${port}`): Promise<RawAnswer> {
  return raw(port, `GET ${path} HTTP/1.0\r\nHost: ${host}\r\n\r\n`)
}

function parsed(text: string): RawAnswer {
  const [head = '', ...body] = text.split('\r\n\r\n')
  const [first = '', ...lines] = head.split('\r\n')
  const headers = lines.map((line) => {
    const at = line.indexOf(':')
    return [line.slice(0, at).toLowerCase(), line.slice(at + 1).trim()]
  })
  return { status: Number(first.split(' ')[1]), headers: Object.fromEntries(headers), body: body.join('\r\n\r\n') }
}
