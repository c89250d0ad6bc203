/** Probes of the event loop and the process, for `like-node.guest.test.ts`. */
import type { Main } from '../programs.fixture.ts'

export const processProbes: Record<string, Main> = {
  'ticks, promise jobs, immediates and timers run in their order'(require) {
    require('node:fs').stat('.', () => {
      setTimeout(() => console.log('timer'))
      setImmediate(() => console.log('immediate'))
      clearImmediate(setImmediate(() => console.log('cleared')))
      queueMicrotask(() => console.log('job'))
      process.nextTick(() => console.log('tick'))
    })
  },

  async 'timers can be repeated, refreshed, cleared and aborted'(require) {
    let count = 0
    await new Promise<void>((resolve) => {
      const interval = setInterval(() => ++count === 3 && resolve(clearInterval(interval)), 2)
    })
    const timer: NodeJS.Timeout = setTimeout(() => ++count < 6 && timer.refresh(), 2)
    clearTimeout(Number(setTimeout(() => console.log('cleared'), 1)))
    setTimeout(() => console.log('keeps no process alive'), 60_000).unref()
    const signal = AbortSignal.timeout(5)
    await require('node:timers/promises')
      .setTimeout(60_000, 0, { signal })
      .catch(({ name }) => console.log(name))
    process.on('exit', (code) => console.log(count, code))
  },

  'a context follows timers, files and sockets'(require) {
    const storage = new (require('node:async_hooks').AsyncLocalStorage)()
    const net = require('node:net')
    const server = net.createServer((socket) => socket.end('a')).listen(0)
    const connect = () => net.connect((server.address() as { port: number }).port)
    storage.run(7, () =>
      setTimeout(() =>
        require('node:fs').stat('.', () =>
          connect().on('data', () => server.close(() => 0) && console.log(storage.getStore())),
        ),
      ),
    )
  },

  'listeners get uncaught errors and rejections'() {
    process.on('uncaughtException', ({ message }, origin) => console.log(message, origin))
    const fail = (message: string) => (): never => {
      throw new Error(message)
    }
    process.nextTick(fail('tick'))
    setTimeout(fail('timer'), 1)
    setTimeout(() => queueMicrotask(fail('job')), 20)
    setTimeout(() => Promise.reject(new Error('rejected')), 40)
    process.exitCode = 3
  },

  'an exit ends the program at once'() {
    setTimeout(() => console.log('late'), 1)
    try {
      process.exit(4)
    } catch {
      console.log('caught')
    }
  },

  async 'hashes and derived keys have their usual values'(require) {
    const crypto = require('node:crypto')
    const key = await require('node:util').promisify(crypto.pbkdf2)('a', 'b', 2, 4, 'sha1')
    console.log(key, crypto.createHash('sha1').update('a').digest('hex'), crypto.randomUUID().length)
    require('node:assert').throws(() => crypto.randomInt(5, 5), { code: 'ERR_OUT_OF_RANGE' })
  },

  async 'a monitor and a capture callback see uncaught errors'(require) {
    const { setTimeout: sleep } = require('node:timers/promises')
    process.on('uncaughtExceptionMonitor', ({ name }) => console.log('monitor', name))
    process.on('uncaughtException', () => console.log('listener'))
    setTimeout(() => JSON.parse('null').field)
    await sleep(1)
    process.setUncaughtExceptionCaptureCallback(() => console.log('capture'))
    setTimeout(() => new URL(''))
  },

  async 'an added capture callback handles an error if it returns true, and the latest comes first'(require) {
    const { setTimeout: sleep } = require('node:timers/promises')
    const add = Reflect.get(process, 'addUncaughtExceptionCaptureCallback')
    process.on('uncaughtException', ({ name }) => console.log('listener', name))
    add?.(() => {
      console.log('first')
      return false
    })
    add?.((error) => error instanceof SyntaxError)
    for (const fail of [() => JSON.parse(''), () => new URL('')]) {
      setTimeout(fail)
      await sleep(1)
    }
    process.setUncaughtExceptionCaptureCallback(() => console.log('capture'))
    setTimeout(() => process.setUncaughtExceptionCaptureCallback(() => undefined))
  },

  'a socket keeps its type of service'(require) {
    const net = require('node:net')
    const server = net.createServer((socket) => socket.end()).listen(0)
    const socket = net.connect({ port: (server.address() as { port: number }).port }, () => {
      Reflect.get(socket, 'setTypeOfService')?.call(socket, 16)
      console.log(Reflect.get(socket, 'getTypeOfService')?.call(socket))
      server.close()
    })
    socket.resume()
  },

  'listeners can read and change the exit code'() {
    process.exitCode = 2
    process.once('beforeExit', (code) => setImmediate(() => console.log(code, process.exitCode)))
    process.on('exit', (code) => {
      console.log(code, process.exitCode)
      process.exitCode = 261
    })
  },

  'precise times differ, and new properties come and go'() {
    console.log(new Set([1, 2, 3].map(() => process.hrtime.bigint())).size, structuredClone(process.env).PATH)
    for (const owner of [globalThis, process]) {
      let count = 0
      Object.defineProperties(owner, { counted: { get: () => ++count, configurable: true } })
      Object.assign(owner, { assigned: 1 })
      console.log(Reflect.get(owner, 'counted'), Reflect.get(owner, 'counted'), Object.keys(owner).includes('assigned'))
      console.log(Reflect.deleteProperty(owner, 'assigned'), 'assigned' in owner)
    }
  },
}
