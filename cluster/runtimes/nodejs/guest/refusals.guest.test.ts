import { existsSync } from 'node:fs'
import Module from 'node:module'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { SimulationRefused } from '../../../interfaces/runtime.ts'
import { Machines } from './machines.ts'
import { onTwo, projectWith } from './programs.fixture.ts'

test.each([
  ["require('child_process').spawn('true')", 'starts a child process'],
  ["require('child_process').execSync('true')", 'starts a child process'],
  ["new (require('worker_threads').Worker)('', { eval: true })", 'starts a thread'],
  ["require('./addon.node')", 'loads the native addon'],
  ["require('dgram').createSocket('udp4').bind(0, '127.0.0.1')", 'uses UDP'],
  ["require('tls').connect(1, '127.0.0.1')", 'uses TLS'],
  ["require('https').createServer()", 'uses TLS'],
  ["require('tls').connect({ socket: new (require('stream').PassThrough)() })", 'uses TLS'],
  ["new MessageChannel().port1.on('close', () => 0)", 'uses a MessageChannel'],
  ["require('internal/assert')(false)", 'hits an internal assertion of Node.js'],
  ["require('fs').watch('.')", 'watches a file'],
  ["require('fs').symlinkSync('a', 'b')", 'uses the file operation symlink'],
  ["require('fs').readFileSync('/dev/zero')", 'opens /dev/zero'],
  ["require('crypto').generateKeyPairSync('ed25519')", 'lets OpenSSL generate a key'],
  ["require('crypto').createECDH('prime256v1').generateKeys()", 'lets OpenSSL generate a key'],
  ["process.report.writeReport(__dirname + '/report')", 'writes a diagnostic file'],
  ["crypto.subtle.digest('SHA-1', new Uint8Array(1))", 'uses asynchronous cryptography'],
  ["new (require('node:sqlite').DatabaseSync)(':memory:')", 'uses node:sqlite'],
  ["process.kill(process.pid, 'SIGCONT')", 'sends a signal'],
])('%s is refused, also if the program catches errors', async (code, why) => {
  const files = { 'main.cjs': `process.on('uncaughtException', () => 0)\ntry { ${code} } catch {}`, 'addon.node': '' }
  await expect(onTwo(files)).rejects.toThrow(new RegExp(`^n1 ${why}.* at /.*/main.cjs:2$`))
})

test.each([
  ['thread-stream', "new (require('worker_threads').Worker)('', { eval: true })", /pino\(\)/],
  ['better-sqlite3', "require('./addon.node')", /node-sqlite3-wasm/],
  ['sqlite3', "require('./addon.node')", /node-sqlite3-wasm/],
  ['database', "new (require('node:sqlite').DatabaseSync)(':memory:')", /node-sqlite3-wasm/],
  ['level', "require('./addon.node')", /level\.cjs/],
  ['classic-level', "require('./addon.node')", /level\.cjs/],
  ['lmdb', "require('./addon.node')", /^none$/],
])('the refusal of the package %s has its remedy', async (name, code, remedy) => {
  const lib = { [`node_modules/${name}/index.js`]: code, [`node_modules/${name}/addon.node`]: '' }
  const remedyGiven = await onTwo({ 'main.cjs': `require('${name}')`, ...lib }).then(
    () => expect.fail(),
    (error: SimulationRefused) => error.refusal.remedy,
  )
  expect(remedyGiven ?? 'none').toMatch(remedy)
})

test('a refusal in a package also names the line of the program', async () => {
  const files = {
    'main.cjs': "\nrequire('lib')()",
    'node_modules/lib/index.js': "module.exports = () => require('fs').watch('.')",
  }
  await expect(onTwo(files)).rejects.toThrow(/at .*lib\/index.js:1, called from .*main.cjs:2$/)
})

test('a late patch of a shared object is refused', async () => {
  const { max } = Math
  try {
    await expect(
      onTwo({ 'main.cjs': 'setTimeout(() => { const { max } = Math; Math.max = (...all) => max(...all) }, 5)' }),
    ).rejects.toThrow('replaces Math.max')
  } finally {
    Math.max = max
  }
})

test.each([
  "fs.writeFileSync(path, '')",
  "fs.promises.writeFile(path, '').catch(() => 0)",
  'net.createServer().listen(path).unref()',
])('a callback from the real event loop cannot run %s', async (code) => {
  const path = join(projectWith({}), 'real')
  const main = `const fs = require('fs'), net = require('net'), path = ${JSON.stringify(path)}, { port1 } = new MessageChannel()
    EventTarget.prototype.addEventListener.call(port1, 'close', () => { try { ${code} } catch {} })
    port1.close()`
  await expect(onTwo({ 'main.cjs': main })).rejects.toThrow(/started in real time .*main.cjs:2$/)
  expect(existsSync(path)).toBe(false)
})

test.each([
  ['Node.js', 'server._handle.unref = undefined; server.unref()'],
  ['the simulator', 'server._handle.writev()'],
])('an error within %s is no crash of the program', async (_where, code) => {
  const start = "const server = require('net').createServer().listen(0);"
  for (const main of [
    code,
    `process.on('uncaughtException', () => process.exit(1)); ${code}`,
    `try { ${code} } catch (error) { console.log(error) }`,
  ])
    await expect(onTwo({ 'main.cjs': start + main })).rejects.toThrow(/^n1 hits an internal error .*TypeError/)
})

test.each([
  'null.field',
  "require('fs').readFileSync({})",
  "fetch('http://127.0.0.1:80')",
  "require('fs').readFile('none', (_error, text) => text.length)",
])('the mistake %s is a crash of the program', async (main) => {
  expect((await onTwo({ 'main.cjs': main }))[0]).toMatch(/TypeError.*Node\.js v/s)
})

describe('a native addon', () => {
  const load = "require('./addon.node')"
  const run = (main: string, lib: string) =>
    onTwo({ 'main.cjs': main, 'node_modules/lib/index.js': lib, 'node_modules/lib/addon.node': '' })

  test.each(["require('lib')", "import('lib')"])('is optional if its package falls back during %s', async (main) => {
    expect(await run(main, `try { ${load} } catch { console.log('fallback') }`)).toEqual(['fallback', 'fallback'])
  })

  test.each([
    "import 'lib'",
    "export * from 'lib/index.js'",
    "await import('lib')",
    "import '@scope/wrapper'",
    "import 'esm'",
    "process.getBuiltinModule('module').createRequire(import.meta.url)('lib')",
  ])('is traced to the line `%s`', async (line) => {
    const files = {
      'main.cjs': "import('./disk.mjs')",
      'disk.mjs': `// import 'lib'\n${line}`,
      'node_modules/@scope/wrapper/index.js': "import 'lib'",
      'node_modules/esm/index.js': "import Module from 'module'; Module.createRequire(import.meta.url)('lib')",
      'node_modules/lib/index.js': load,
      'node_modules/lib/addon.node': '',
    }
    await expect(onTwo(files)).rejects.toThrow(/loads the native addon .* from \/.*\/disk.mjs:2$/)
  })

  test('is refused for a caught import, also if the tester has a load hook', async () => {
    const hooks = Module.registerHooks({ load: (url, context, next) => next(url, context) })
    onTestFinished(() => hooks.deregister())
    await expect(run("import('lib').catch(() => 0)", load)).rejects.toThrow(/loads the native addon/)
  })

  test('that is optional does not hide a crash at a restart', async () => {
    const directory = projectWith({
      'main.cjs': "require('lib'); require('fs').mkdirSync('once')",
      'node_modules/lib/index.js': `try { ${load} } catch {}`,
      'node_modules/lib/addon.node': '',
    })
    const machines = new Machines()
    const started = machines.start(join(directory, 'main.cjs'))
    await machines.run()
    const exitCodes = [started.exitCode]
    const again = machines.loop.spawn({ ...started.process.options, pid: 200 })
    await machines.loop.runUntil(() => again.isDead)
    expect([...exitCodes, started.exitCode]).toEqual([0, 1])
  })

  test.each([
    ["try { require('lib') } catch {}", `try { ${load} } catch { throw new Error('no binding') }`],
    ["import('lib').catch(() => 0)", load],
    ["try { require('lib').open() } catch {}", `exports.open = () => ${load}`],
    ["require('lib')", `setTimeout(() => ${load}, 5)`],
    ["require('lib')", `try { ${load} } catch { process.exit(1) }`],
  ])('is refused for `%s` with the package `%s`', async (main, lib) => {
    await expect(run(main, lib)).rejects.toThrow(/loads the native addon .*addon.node at .*index.js:1/)
  })
})
