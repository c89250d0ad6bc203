/** Probes of HTTP/2, for `like-node.guest.test.ts`. */
import type { ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import type { Main } from '../programs.fixture.ts'

export const http2Probes: Record<string, Main> = {
  async 'HTTP/2 sessions know their peers, and can end while they write'(require) {
    const http2 = require('node:http2')
    const { once } = require('node:events')
    const { setImmediate: turn } = require('node:timers/promises')
    const ignore = () => undefined
    const server = http2.createServer().on('stream', async (stream: ServerHttp2Stream) => {
      stream.on('error', ignore).resume()
      await turn()
      if (stream.destroyed || stream.closed) return
      stream.respond()
      stream.end(stream.session?.socket.remoteAddress)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    for (const end of ['destroy', 'close'] as const) {
      for (let round = 0; round < 6; round++) {
        const client = http2.connect(url).on('error', ignore)
        const burst = (left: number): void => {
          if (client.destroyed) return
          client.request({ ':method': 'POST' }).on('error', ignore).resume().end('ping')
          if (left === 0) client[end]()
          else setImmediate(burst, left - 1)
        }
        client.on('connect', () => burst(round))
        await new Promise((resolve) => client.on('close', resolve))
      }
    }
    const client = http2.connect(url)
    server.unref().on('session', (session) => session.unref())
    console.log(String(await client.request().toArray()), client.socket.remoteAddress)
    client.unref()
  },
}
