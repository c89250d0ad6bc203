/** @module-tag slow */
/** Each program must print the same in the simulation as on the real Node.js, and exit with the same code. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Exit } from '../../../machine/processes/children.ts'
import { deathAfter, stopOf } from '../../exits.ts'
import { lastWordsIn } from '../../last-words.ts'
import { programOf } from '../command.ts'
import { whyNodeIsUnsupported } from '../self-test/self-test.ts'
import { guestFlags } from './flags.ts'
import { Machines } from './machines.ts'
import { endingProbes } from './probes/ending.fixture.ts'
import { fileProbes } from './probes/file.fixture.ts'
import { http2Probes } from './probes/http2.fixture.ts'
import { processProbes } from './probes/process.fixture.ts'
import { signalProbes } from './probes/signal.fixture.ts'
import { socketProbes } from './probes/socket.fixture.ts'
import { type Main, projectWith, sourceOf } from './programs.fixture.ts'

const simulateScript = join(import.meta.dirname, '../self-test/simulate-program.ts')

function scriptOf(method: Main): string {
  const source = sourceOf(method).replace(/^\((async )?'.*?'\(/, '($1function (')
  return join(projectWith({ 'main.cjs': source }), 'main.cjs')
}

function onNode(...words: string[]) {
  const { stdout, stderr, status } = spawnSync(process.execPath, words, {
    cwd: projectWith({}),
    encoding: 'utf8',
    timeout: 50_000,
  })
  expect(stderr).toBe('')
  return { output: stdout, exitCode: status }
}

async function inSimulation(...words: string[]) {
  const machines = new Machines()
  const program = programOf({ words: ['node', ...words] }, '/')
  const started = machines.start(program.script, program)
  await machines.run(100)
  return { output: started.output, exitCode: started.exitCode }
}

/** HTTP/2 turns the real event loop, so the callbacks of a test runner would belong to the program. */
function inOwnSimulation(script: string) {
  return onNode(...guestFlags, '--no-warnings', simulateScript, JSON.stringify({ script }))
}

test.each(Object.entries({ ...processProbes, ...fileProbes, ...socketProbes }))('%s', async (_name, probe) => {
  const script = scriptOf(probe)
  expect(await inSimulation(script)).toEqual(onNode(script))
})

test.each(['respondWithFile(__filename)', 'respondWithFD(0)'])('%s of HTTP/2 is refused with its line', (call) => {
  const main = `const http2 = require('http2')
    const server = http2.createServer().on('stream', (stream) => stream.${call})
    server.listen(7000, () => http2.connect('http://localhost:7000').request())`
  const script = join(projectWith({ 'main.cjs': main }), 'main.cjs')
  const words = [...guestFlags, simulateScript, JSON.stringify({ script })]
  expect(spawnSync(process.execPath, words, { encoding: 'utf8' }).stderr).toMatch(
    new RegExp(`n1 uses ${call.split('(')[0]} of node:http2 at .*main.cjs:2`),
  )
})

test.each(Object.entries(signalProbes))('%s', async (_name, probe) => {
  const script = scriptOf(probe)
  const machines = new Machines()
  const started = machines.start(script)
  await machines.run(0.5)
  started.process.signal('SIGTERM')
  await machines.run(1)

  const child = spawn(process.execPath, [script], { cwd: projectWith({}), timeout: 50_000, killSignal: 'SIGKILL' })
  let output = ''
  child.stdout.on('data', (bytes) => {
    output += bytes
    if (output === 'ready\n') child.kill('SIGTERM')
  })
  const [exitCode, signal] = await once(child, 'close')
  expect(started).toEqual({ process: started.process, output, ...(signal ? { signal } : { exitCode }) })
})

/** A shutdown may end with any exit code, so the error in the log decides whether it is a crash. */
test.for(endingProbes)('the end of $probe is judged as on Node.js', { tags: ['slow'] }, async ({ name, source }) => {
  const cwd = projectWith({ [name]: source })
  const judged = (log: string, end: Pick<Exit, 'exitCode' | 'signal'>) => {
    const exit = { ...end, how: '' }
    const lines = log.trimEnd().split('\n')
    const circumstances = { stop: stopOf({}), hasBadDisk: false, isJoining: false, expectedCrashes: [] }
    const { error, wanted } = deathAfter(exit, { ...circumstances, lastWords: () => lastWordsIn(lines, exit) })
    return { ...end, error, wanted }
  }
  const machines = new Machines()
  const started = machines.start(join(cwd, name))
  await machines.run(100)
  const { exitCode, output, signal } = started

  const line = 'ulimit -c 0; exec "$0" "$1"'
  const real = spawnSync('sh', ['-c', line, process.execPath, name], { cwd, encoding: 'utf8', timeout: 50_000 })
  expect(output.replace(/^\w*Error: .*^Node\.js v.*/ms, '')).toBe(real.stdout)
  expect(judged(output, signal ? { signal } : { exitCode: exitCode ?? -1 })).toEqual(
    judged(real.stdout + real.stderr, real.signal ? { signal: real.signal } : { exitCode: real.status ?? -2 }),
  )
})

test.each([
  ['main.mjs', "import './broken.mjs'"],
  ['main.mjs', "await import('./broken.mjs')"],
  ['main.mjs', "import './broken.cjs'"],
  ['main.cjs', "require('./broken.mjs')"],
  ['main.cjs', "require('./broken.cjs')"],
  ['main.mjs', "import './broken.mts'"],
  ['main.mjs', "import './broken-import.mjs'"],
])('the log of %s with %s names the place of the syntax error once', async (name, source) => {
  const broken = '\nfoo(;\n'
  const files = { 'broken.mjs': broken, 'broken.cjs': broken, 'broken.mts': broken }
  const cwd = projectWith({ ...files, 'broken-import.mjs': "\nimport { absent } from 'node:fs'", [name]: source })
  const { exitCode, output } = await inSimulation(join(cwd, name))
  expect([exitCode, output.match(/broken[\w.-]+:2\b/g)?.length]).toEqual([1, 1])
})

test.each(Object.entries(http2Probes))('%s', { tags: ['slow'] }, (_name, probe) => {
  const script = scriptOf(probe)
  expect(inOwnSimulation(script)).toEqual(onNode(script))
})

test('this Node.js passes the self-test', async () => {
  expect(await whyNodeIsUnsupported()).toBeUndefined()
})

test('the environment wins over --env-file, and a later file over an earlier one', async () => {
  const main = 'const { FIRST, BOTH, PATH } = process.env; console.log(FIRST, BOTH, PATH)'
  const at = projectWith({ a: 'FIRST=a\nBOTH=a\nPATH=a', b: 'BOTH="b b"', 'main.cjs': main })
  const words = ['--env-file', `${at}/a`, `--env-file-if-exists=${at}/b`, `${at}/main.cjs`]
  expect(await inSimulation(...words)).toEqual(onNode(...words))
  expect((await inSimulation('--env-file=missing', `${at}/main.cjs`)).exitCode).toBe(9)
})

// Not compared, because the real Node.js would ask the name server of this machine.
test('gRPC reaches a server at localhost', { tags: ['slow'] }, () => {
  const main = `const grpc = require(${JSON.stringify(createRequire(import.meta.url).resolve('@grpc/grpc-js'))})
    const server = new grpc.Server()
    server.register('/echo', ({ request }, done) => done(null, request), Buffer.from, String, 'unary')
    server.bindAsync('localhost:0', grpc.ServerCredentials.createInsecure(), (_error, port) =>
      new grpc.Client('localhost:' + port, grpc.credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 })
        .makeUnaryRequest('/echo', Buffer.from, String, 'hello', (error, reply) => process.exit(console.log(error ?? reply))))`
  expect(inOwnSimulation(join(projectWith({ 'main.cjs': main }), 'main.cjs'))).toEqual({
    output: 'hello\n',
    exitCode: 0,
  })
})
