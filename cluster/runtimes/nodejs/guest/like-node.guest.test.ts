/** Each program must print the same in the simulation as on the real Node.js, and exit with the same code. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Main, projectWith, simulated, sourceOf } from './programs.fixture.ts'

const programs: Record<string, Main> = {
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

  'files keep what blocking calls write'(require) {
    const fs = require('node:fs')
    console.log(fs.mkdirSync('a/b', { recursive: true }) !== undefined, fs.existsSync('a/b'), fs.existsSync('c'))
    fs.writeFileSync('a/log', 'one\n')
    fs.appendFileSync('a/log', Buffer.from('two\n'), { flush: true })
    const fd = fs.openSync('a/log', 'r+')
    fs.writeSync(fd, 'O', 0)
    fs.writevSync(fd, [Buffer.from('x'), Buffer.from('y')], 10)
    const buffer = Buffer.alloc(4)
    console.log(fs.readSync(fd, buffer, 1, 2, 4), buffer, fs.fstatSync(fd).size, fs.readFileSync('a/log'))
    fs.ftruncateSync(fd, 2)
    fs.ftruncateSync(fd, 4)
    fs.renameSync('a/log', 'a/new')
    fs.copyFileSync('a/new', 'a/b/copy')
    fs.linkSync('a/new', 'link')
    fs.writeSync(fd, 'z', 3)
    fs.closeSync(fd)
    console.log(
      fs.readFileSync('link', 'utf8'),
      fs.readFileSync('a/b/copy'),
      fs.readdirSync('a', { recursive: true }).sort(),
    )
    console.log(fs.readdirSync('a', { withFileTypes: true }).map((each) => [each.name, each.isFile()]))
    console.log(fs.statSync('none', { throwIfNoEntry: false }), fs.statSync('link', { bigint: true }).size)
    console.log(fs.realpathSync('link') === `${process.cwd()}/link`, fs.statfsSync('.').bavail > 0)
    fs.rmSync('a', { recursive: true })
    fs.writeFileSync('config.json', '{"a":1}')
    console.log(fs.readdirSync('.').sort(), require(`${process.cwd()}/config.json`))
  },

  'wrong calls on files fail with their codes'(require) {
    const fs = require('node:fs')
    fs.mkdirSync('full/inner', { recursive: true })
    fs.writeFileSync('file', '')
    const calls = [
      () => fs.readFileSync('none'),
      () => fs.readFileSync('full', 'utf8'),
      () => fs.writeFileSync('none/file', ''),
      () => fs.writeFileSync('file/file', ''),
      () => fs.openSync('file', 'wx'),
      () => fs.writeSync(fs.openSync('file', 'r'), 'a'),
      () => fs.mkdirSync('full'),
      () => fs.mkdirSync('file', { recursive: true }),
      () => fs.rmdirSync('full'),
      () => fs.renameSync('file', 'full'),
      () => fs.unlinkSync('none'),
      () => fs.readdirSync('file'),
      () => fs.closeSync(999),
    ]
    for (const call of calls) {
      try {
        console.log(call())
      } catch (error) {
        console.log((error as { code: string }).code)
      }
    }
  },

  async 'files keep what callbacks, promises and streams write'(require) {
    const fs = require('node:fs')
    const { promises } = fs
    const { promisify } = require('node:util')
    await promisify(fs.writeFile)('a', 'one', { flush: true })
    await promisify(fs.appendFile)('a', 'two')
    await promises.appendFile('a', 'three', { flush: true })
    console.log(
      await promisify(fs.readFile)('a', 'utf8'),
      await promises.readFile('none').catch(({ message }) => message),
    )
    const handle = await promises.open('a', 'a+')
    await handle.write('four\nfive')
    await handle.datasync()
    console.log((await handle.stat()).size, (await handle.read(Buffer.alloc(3), 0, 3, 3)).buffer)
    await handle.close()
    const { pipeline } = require('node:stream/promises')
    const zlib = require('node:zlib')
    await pipeline(fs.createReadStream('a'), zlib.createGzip(), fs.createWriteStream('a.gz'))
    const input = fs.createReadStream('a.gz').pipe(zlib.createGunzip())
    for await (const line of require('node:readline').createInterface({ input })) console.log(line)
    await promises.mkdir('d/e', { recursive: true })
    await promises.writeFile('d/f', '')
    await promises.rm('d/e', { recursive: true })
    for await (const entry of await promises.opendir('d')) console.log(entry.name, entry.isFile())
  },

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

  async 'hashes and derived keys have their usual values'(require) {
    const crypto = require('node:crypto')
    const key = await require('node:util').promisify(crypto.pbkdf2)('a', 'b', 2, 4, 'sha1')
    console.log(key, crypto.createHash('sha1').update('a').digest('hex'), crypto.randomUUID().length)
  },
}

test.each(Object.entries(programs))('%s', async (_name, method) => {
  const main = Object.assign(() => 0, { toString: () => String(method).replace(/^(async )?'.*?'\(/, '$1function (') })
  const script = join(projectWith({ 'main.cjs': sourceOf(main) }), 'main.cjs')
  const real = spawnSync(process.execPath, [script], { cwd: projectWith({}), encoding: 'utf8', timeout: 50_000 })
  expect(real.stderr).toBe('')
  const { output, exitCode } = await simulated(main)
  expect({ output, exitCode }).toEqual({ output: real.stdout, exitCode: real.status })
})
