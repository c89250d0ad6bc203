/** Probes of sockets and HTTP, for `like-node.guest.test.ts`. */
import type { AddressInfo } from 'node:net'
import type { Main } from '../programs.fixture.ts'

export const socketProbes: Record<string, Main> = {
  async 'sockets connect, end, reset and refuse'(require) {
    const net = require('node:net')
    const { once } = require('node:events')
    const server = net.createServer({ allowHalfOpen: true }, (socket) =>
      socket.once('data', (data) => (String(data) === 'reset' ? socket.resetAndDestroy() : socket.end(`${data}!`))),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as { port: number }
    const ask = (text: string) => require('node:stream/consumers').text(net.connect(port, 'localhost').end(text))
    console.log(await ask('hello'), await ask('reset').catch(({ code }) => code))
    console.log((await once(net.createServer().listen(port, '127.0.0.1'), 'error'))[0].code)
    const silent = net.connect(port, '127.0.0.1').setTimeout(5)
    await once(silent, 'timeout')
    silent.resetAndDestroy().on('error', () => 0)
    server.on('connection', (socket) => socket.destroy())
    process.on('uncaughtException', () => 0)
    await new Promise((resolve) => server.close(resolve))
    console.log((await once(net.connect(port, '127.0.0.1'), 'error'))[0].code)
  },

  async 'http and fetch carry large bodies'(require) {
    const http = require('node:http')
    const server = http.createServer((request, response) => request.pipe(response))
    await require('node:events').once(server.listen(0), 'listening')
    const url = `http://127.0.0.1:${(server.address() as { port: number }).port}`
    const response = await fetch(url, { method: 'POST', body: 'é'.repeat(200_000) })
    console.log(response.status, (await response.text()).length)
    for (const body of ['a', 'b']) {
      const echo = await new Promise((resolve) => http.request(url, { method: 'PUT' }, resolve).end(body))
      console.log(await require('node:stream/consumers').text(echo as NodeJS.ReadableStream))
    }
    server.close()
    server.closeAllConnections()
  },

  async 'a socket that does not read fails when it writes to a closed peer'(require) {
    const net = require('node:net')
    const { once } = require('node:events')
    for (const greeting of ['', 'never read']) {
      const server = net.createServer((socket) => socket.end(greeting, () => socket.destroy())).listen(0)
      const { port } = server.address() as AddressInfo
      const socket = net.connect({ port, host: '127.0.0.1', allowHalfOpen: greeting === '' })
      await once((await once(server, 'connection'))[0], 'close')
      const timer = setInterval(() => socket.write('x'), 5)
      console.log((await once(socket, 'error'))[0].code, socket.destroyed)
      clearInterval(timer)
      server.close()
    }
  },

  async 'a server listens only on its address'(require) {
    const net = require('node:net')
    const { once } = require('node:events')
    const first = net.createServer((socket) => socket.end(`first ${socket.remoteAddress}`))
    await once(first.listen(0, '127.0.0.1'), 'listening')
    const { port } = first.address() as AddressInfo
    const ask = (host: string) =>
      net
        .connect(port, host)
        .toArray()
        .then(String, ({ code }) => code)
    console.log(await ask('127.0.0.1'), await ask('127.0.0.2'), await ask('0.0.0.0'))
    const second = net.createServer((socket) => socket.end('second'))
    console.log((await once(second.listen(port, '0.0.0.0'), 'error'))[0].code)
    await once(second.listen(port, '127.0.0.2'), 'listening')
    first.close()
    console.log(await ask('127.0.0.1'), await ask('127.0.0.2'))
    second.close()
  },

  async 'a Unix socket has a file'(require) {
    const [fs, net] = [require('node:fs'), require('node:net')]
    const ask = (path: string) =>
      net
        .connect(path)
        .toArray()
        .then(String, ({ code }) => code)
    const server = net.createServer((socket) => socket.end(`from ${socket.remoteAddress}`)).listen('socket')
    console.log(server.address(), fs.statSync('socket').isSocket(), await ask('socket'), await ask('none'))
    fs.writeFileSync('stale', '')
    console.log((await require('node:events').once(net.createServer().listen('stale'), 'error'))[0].code)
    server.close(() => console.log(fs.readdirSync('.')))
  },

  'a TLS socket without a connection can be created, as got does'(require) {
    const socket = new (require('node:tls').TLSSocket)(new (require('node:stream').PassThrough)())
    console.log(Reflect.get(socket, '_handle')._parentWrap.constructor.name)
  },
}
