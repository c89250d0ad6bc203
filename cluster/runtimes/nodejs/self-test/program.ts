/** The program of the self-test. It uses the parts of Node.js that stores use, and prints all that it sees. */
import assert from 'node:assert/strict'
import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { appendFileSync, createReadStream, statSync } from 'node:fs'
import { readFile, rename, writeFile } from 'node:fs/promises'
import http from 'node:http'
import http2 from 'node:http2'
import { connect } from 'node:net'
import { uptime } from 'node:os'
import { text } from 'node:stream/consumers'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

function print(part: string, ...seen: unknown[]): void {
  console.log(`${part}: ${JSON.stringify([performance.now(), ...seen])}`)
}

/** Two runs within one second would agree on a real date, so it is compared with the simulated clock. */
function checkDate(date: unknown): void {
  assert(Math.abs(Date.parse(String(date)) - Date.now()) < 2000, 'the Date header does not have the simulated time')
}

await sleep(10)
await setImmediate()
print('clocks', Date.now(), new Date(), process.hrtime(), process.uptime(), performance.timeOrigin)
print('the machine', uptime(), performance.eventLoopUtilization())
print('random numbers', Math.random(), randomBytes(4), randomInt(1e9), randomUUID(), crypto.randomUUID())

await writeFile('new', 'a', { flush: true })
await rename('new', 'data')
appendFileSync('data', 'b', { flush: true })
print('files', await readFile('data'), await text(createReadStream('data')), statSync('data'))
print('the thread pool', await promisify(gzip)('a'), await lookup('localhost'))

/** Responds with the request, so that the output has the headers of both directions. */
async function echo(request: http.IncomingMessage | http2.Http2ServerRequest, response: { end(body: string): void }) {
  response.end(JSON.stringify([request.rawHeaders, await text(request)]))
}

const host = '127.0.0.1'
await once(http.createServer(echo).listen(8001, host), 'listening')
await once(http2.createServer(echo).listen(8002, host), 'listening')

for (const pauseMs of [0, 3000]) {
  await sleep(pauseMs)
  const socket = connect(8001, host).setNoDelay()
  socket.write('GET / HTTP/1.0\r\n\r\n')
  print('TCP', await text(socket))

  const [response] = await once(http.request({ host, port: 8001, method: 'POST' }).end('a'), 'response')
  checkDate(response.headers.date)
  print('HTTP', response.rawHeaders, await text(response))

  const fetched = await fetch(`http://${host}:8001`, { method: 'POST', body: 'a', signal: AbortSignal.timeout(1000) })
  print('fetch', [...fetched.headers], await fetched.text())
}

const session = http2.connect(`http://${host}:8002`)
const stream = session.request()
const [headers] = await once(stream, 'response')
checkDate(headers.date)
print('HTTP/2', headers, await text(stream))
print('HTTP/2', await new Promise((resolve) => session.ping((...result) => resolve(result))))
print('HTTP/2', await new Promise((resolve) => session.settings({}, (...result) => resolve(result))))
process.exit(0)
