/** Probes of shutdowns, for `like-node.guest.test.ts`. Each gets SIGTERM when it has printed `ready`. */
import type { Main } from '../programs.fixture.ts'

export const signalProbes: Record<string, Main> = {
  'a signal without a listener ends the process, and calls no listener of exit'() {
    process.on('exit', () => console.log('exit')).on('SIGINT', () => console.log('other signal'))
    setInterval(() => {}, 1000)
    console.log('ready')
  },

  'a listener gets the name and the number, and chooses the exit code'() {
    process.on('SIGTERM', (...given) => {
      console.log(given)
      setTimeout(() => process.exit(7), 5)
    })
    process.on('exit', (code) => console.log('exit', code))
    setInterval(() => {}, 1000)
    console.log('ready')
  },

  'a closed server finishes its open request, drops idle connections, and lets the process exit'(require) {
    const http = require('node:http')
    const server = http.createServer((request, response) => {
      if (request.url === '/idle') return response.end()
      process.once('SIGTERM', () => {
        server.close(() => console.log('closed'))
        get('/late').on('error', (error: NodeJS.ErrnoException) => {
          console.log(error.code)
          response.setHeader('connection', 'close').end('finished')
        })
      })
      return console.log('ready')
    })
    let port = 0
    const get = (path: string, agent = new http.Agent({ keepAlive: true })) =>
      http.get({ host: '127.0.0.1', port, path, agent })
    server.listen(0, '127.0.0.1', () => {
      port = (server.address() as { port: number }).port
      get('/idle').on('response', (idle) =>
        idle.resume().on('end', () => get('/open').on('response', (open) => open.resume())),
      )
    })
    process.on('exit', (code) => console.log('exit', code))
  },

  'closing all connections resets an open request'(require) {
    const http = require('node:http')
    const server = http.createServer(() => console.log('ready'))
    process.on('SIGTERM', () => server.close().closeAllConnections())
    server.listen(0, '127.0.0.1', () =>
      http
        .get({ host: '127.0.0.1', port: (server.address() as { port: number }).port })
        .on('error', (error: NodeJS.ErrnoException) => console.log(error.code)),
    )
  },

  async 'a listener writes its files before the event loop runs empty'(require) {
    const { readFileSync, promises: files } = require('node:fs')
    const timer = setInterval(() => {}, 1000)
    const file = await files.open('state', 'w')
    process.on('SIGTERM', async () => {
      clearInterval(timer)
      await file.writeFile('saved')
      await file.sync()
      await file.close()
      process.exitCode = 143
    })
    process.on('beforeExit', () => console.log(readFileSync('state', 'utf8')))
    console.log('ready')
  },

  'a listener can raise the signal again, and the process dies of it'() {
    process.once('SIGTERM', () => {
      console.log('cleaned up')
      process.kill(process.pid, 'SIGTERM')
    })
    setInterval(() => {}, 1000)
    console.log('ready')
  },

  'a process can signal itself'() {
    const timer = setInterval(() => {}, 1000)
    process.on('SIGTERM', () => console.log(process.kill(process.pid, 2)))
    process.on('SIGINT', (name) => clearInterval(timer) ?? console.log(name))
    console.log('ready')
  },

  'an error in a listener is uncaught'() {
    process.on('uncaughtException', ({ message }) => process.exit(console.log(message) ?? 1))
    process.on('SIGTERM', () => {
      throw new Error('already closed')
    })
    setInterval(() => {}, 1000)
    console.log('ready')
  },
}
