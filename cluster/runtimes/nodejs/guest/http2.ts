/** HTTP/2 sessions are native. They reach a simulated socket through a wrapper, which must act like a native socket. */
import type { Socket } from 'node:net'
import { binding, builtin, errno } from './internals.ts'
import { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, replace } from './replace.ts'

/** `JSStreamSocket` of Node.js. */
interface Wrapper extends Socket {
  readonly stream?: Socket
}

export function simulateHttp2(): void {
  const http2 = binding<{ Http2Session: new () => object }>('http2')
  http2.Http2Session = new Proxy(http2.Http2Session, {
    construct(Real, given) {
      if (Process.current) Process.current.needsRealLoop = true
      return Reflect.construct(Real, given)
    },
  })
  const sessions: object = http2.Http2Session.prototype
  const request: Original = replace(sessions, 'request', function (self, ...given: unknown[]) {
    // The first argument begins with all headers in one string.
    const [, path] = String(given[0]).split(':path\0')
    if (path) self.budget?.onHttp2Request(self, path.slice(0, path.indexOf('\0')))
    return request.apply(this, given)
  })
  simulateRoundTrips(sessions)
  refuseFileResponses()
  const wrappers = builtin<{ prototype: object }>('internal/js_stream_socket').prototype
  // The wrapper reads at once, and would claim to be connected.
  const read: Original = replace(wrappers, 'read', function (this: Wrapper, _self, ...given: unknown[]) {
    if (this.stream?.connecting && !this.connecting) {
      Reflect.set(this, 'connecting', true)
      this.stream.once('connect', () => Object.assign(this, { connecting: false }).emit('connect'))
    }
    return read.apply(this, given)
  })
  // A destroyed session may write after its shutdown. A native socket fails that write, but the wrapper would assert.
  let shutdown: symbol | undefined
  const write: Original = replace(wrappers, 'doWrite', function (this: Wrapper, _self, ...given: unknown[]) {
    shutdown ??= Object.getOwnPropertySymbols(this).find(({ description }) => description === 'kCurrentShutdownRequest')
    const hasEnded = this.stream?.writableEnded || (shutdown && Reflect.get(this, shutdown))
    return hasEnded ? errno('EPIPE') : write.apply(this, given)
  })
  for (const name of ['_getpeername', '_getsockname', 'ref', 'unref']) {
    const own: Original = replace(wrappers, name, function (this: Wrapper) {
      return own.call(this.stream && name in this.stream ? this.stream : this)
    })
  }
}

/** Node.js times pings and settings by the real clock, which is also the default payload of a ping. */
function simulateRoundTrips(sessions: object): void {
  const timed = (self: Process, done: Original): Original => {
    const sentUs = self.uptimeUs
    return (isAcknowledged, _realMs, ...others) => done(isAcknowledged, (self.uptimeUs - sentUs) / 1000, ...others)
  }
  const ping: Original = replace(sessions, 'ping', function (self, payload: unknown, done: Original) {
    return ping.call(this, payload ?? Buffer.from(Float64Array.of(self.uptimeUs).buffer), timed(self, done))
  })
  const settings: Original = replace(sessions, 'settings', function (self, done: Original) {
    return settings.call(this, timed(self, done))
  })
}

/** Native code would read the descriptor of a simulated file from the real system. */
function refuseFileResponses(): void {
  const { ServerHttp2Session } = builtin<{ ServerHttp2Session: { prototype: object } }>('internal/http2/core')
  let isRefused = false
  // Node.js does not export the class of a server's streams, so the first stream leads to it.
  const emit: Original = replace(ServerHttp2Session.prototype, 'emit', function (_self, ...given: unknown[]) {
    if (given[0] === 'stream' && !isRefused) {
      isRefused = true
      for (const name of ['respondWithFile', 'respondWithFD'])
        replace(Object.getPrototypeOf(given[1]), name, (self) => refuse(self, `uses ${name} of node:http2`))
    }
    return emit.apply(this, given)
  })
}
