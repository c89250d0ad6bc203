/** A client for protocols of lines over TCP, such as JSON lines. */
import { connect } from 'node:net'
import { parsed } from '../../base/placeholders.ts'
import { isObject } from '../../base/schema.ts'
import { maxResponseSize } from './http.ts'

/**
 * Sends one line to `HOST:PORT`, and returns the first line of the response that is not empty. Each request has its own
 * connection, so a late or surplus line is never taken for the response to another request.
 */
export function exchangeLine(address: string, line: string, signal: AbortSignal): Promise<string> {
  signal.throwIfAborted()
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? []
  const socket = connect({ host, port: Number(port), noDelay: true }).setEncoding('utf8')
  const abort = (): void => void socket.destroy()
  signal.addEventListener('abort', abort)
  return new Promise<string>((resolve, reject) => {
    let received = ''
    socket.on('data', (chunk: string) => {
      received = (received + chunk).replace(/^\s*\n/, '')
      const end = received.indexOf('\n')
      if (end >= 0) resolve(received.slice(0, end).replace(/\r$/, ''))
      // Some servers omit the newline. Only a JSON object shows by itself that it is complete.
      else if (received.endsWith('}') && isObject(parsed(received))) resolve(received)
      else if (received.length > maxResponseSize) reject(new Error('the response is too long'))
    })
    socket.on('error', reject)
    socket.on('close', () => reject(new Error('the connection was closed before a whole line had arrived')))
    socket.write(`${line}\n`)
  }).finally(() => {
    signal.removeEventListener('abort', abort)
    socket.destroy()
  })
}
