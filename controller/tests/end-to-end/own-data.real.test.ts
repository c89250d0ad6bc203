/** @module-tag slow */
import { once } from 'node:events'
import { appendFileSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { delimiter, join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { whyNoPower } from '../../../cluster/machine/disk/power/power-cuts.ts'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { typedIn } from '../../commands/investigate/bisect.fixture.ts'
import { run } from '../../library/run.ts'

const store = `const fs = require('node:fs')
const folder = require('node:path').resolve(process.env.IN_NODE ? '.' : __dirname, process.env.FOLDER ?? 'data')
fs.mkdirSync(folder, { recursive: true })
const path = folder + '/journal'
const lines = () => fs.existsSync(path) ? fs.readFileSync(path, 'utf8').split('\\n').slice(0, -1) : []
require('node:http').createServer(async (request, response) => {
  const { key, value } = await require('node:stream/consumers').json(request).catch(() => ({}))
  if (request.url === '/write' && !fs.existsSync(__dirname + '/data/maintenance')) fs.appendFileSync(path, JSON.stringify([key, value]) + '\\n', { flush: true })
  if (request.url === '/write' && process.env.MOVES) {
    const temporary = require('node:path').resolve(__dirname, process.env.MOVES, 'faultline-state-' + process.pid)
    fs.writeFileSync(temporary, '')
    fs.renameSync(temporary, 'state')
  }
  response.end(JSON.stringify({ value: new Map(lines().map(JSON.parse)).get(key) }))
}).listen(process.argv[2])`

const mine = '["mine",1]\n'
const withPython = test.skipIf(!isInstalled('python3'))
const withNamespaces = test.skipIf(whyNoNamespaces() !== undefined)

function project(env: string, fields = '', parent = '/var/tmp', more = {}) {
  const yaml = `ports: { http: both }
start: node --env-file=.env kv.cjs {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
${fields}`
  const cwd = projectWith({ '.env': env, 'kv.cjs': store, 'kv.yaml': yaml, 'data/journal': mine, ...more }, parent)
  const path = join(cwd, 'data/journal')
  const usual = { system: join(cwd, 'kv.yaml'), root: join(cwd, 'results/runs'), seed: 'v6-plain-1', nodes: 1 }
  return {
    cwd,
    add: (line = '') => appendFileSync(join(cwd, 'kv.yaml'), `\n${line}\n`),
    journal: () => readFileSync(path, 'utf8'),
    /** The verdict is that of the checker, because so short a run may be vacuous. */
    async run(options = {}) {
      const { dir, text } = await run({ ...usual, faults: [], durationMs: 1000, isSimulated: false, ...options })
      const { outcome, problems, setupError, setupWarnings, verdict } = JSON.parse(
        readFileSync(join(dir, 'outcome.json'), 'utf8'),
      )
      return { text, problems, setupError, setupWarnings, verdict: outcome === 'vacuous' ? verdict : outcome }
    },
  }
}

const lineIn = (text: string): string | undefined => /allowOutside: .*/.exec(text)?.[0]

describe.for([
  ['on hosts', '', '/var/tmp', {}],
  ['on hosts', '', '/tmp', {}],
  ['without namespaces', 'hosts: false', '/tmp', {}],
  ['in simulation', '', '/tmp', { isSimulated: true }],
] as const)('%s, with %j and a project in %s', ([, fields, parent, options]) => {
  test("a store that writes the user's journal is no finding, and passes with the printed line", async () => {
    const { cwd, journal, run } = project('', fields, parent)
    const { problems, setupError, verdict } = await run(options)
    expect([verdict, problems, setupError.kind, journal()]).toEqual(['harness', [], 'write', mine])
    expect(setupError.message).toContain(`  ${cwd}/data/journal\n`)
    const allowed = project('', `${fields}\n${lineIn(setupError.message)}`, parent)
    expect(await allowed.run(options)).toMatchObject({ verdict: 'valid', setupWarnings: undefined })
  })

  test('a store that ignores a refused write beside its project does not pass', async () => {
    const folder = projectWith({ journal: mine }, '/var/tmp')
    const ignores = `setTimeout(() => fs.appendFile('${folder}/journal', 'more', () => 0), 300)`
    const { run } = project('IN_NODE=1', fields, parent, { 'kv.cjs': `${store}\n${ignores}` })
    const { setupError, verdict } = await run(options)
    expect([verdict, readFileSync(join(folder, 'journal'), 'utf8')]).toEqual(['harness', mine])
    expect(lineIn(setupError.message)).toBe(`allowOutside: ['${folder}']`)
  })
})

test.for([false, true])('a node cannot change a file of `projectFiles`; simulated: %s', async (isSimulated) => {
  const { cwd, journal, run } = project('IN_NODE=1', 'projectFiles: [data]')
  const { setupError } = await run({ isSimulated })
  expect([journal(), setupError.message]).toEqual([mine, expect.stringContaining(`  ${cwd}/data/journal\n`)])
})

test('a database of SQLite gets neither a change nor a log', async () => {
  const opens = "new (require('node:sqlite').DatabaseSync)(__dirname + '/data/kv.db').exec('PRAGMA journal_mode=WAL')"
  const { cwd, run } = project('IN_NODE=1', '', '/tmp', { 'kv.cjs': `${opens}\n${store}`, 'data/kv.db': '' })
  const { setupError } = await run()
  expect([setupError.kind, readdirSync(join(cwd, 'data'))]).toEqual(['write', ['journal', 'kv.db']])
  expect(readFileSync(join(cwd, 'data/kv.db'), 'utf8')).toBe('')
})

test.for(['/var/tmp', '/tmp'])('in %s, a node sees the file that a fault creates', async (parent) => {
  const commands =
    'begin: touch data/maintenance, end: rm -f data/maintenance, evidence: { command: ls data/maintenance }'
  const { run } = project('IN_NODE=1', `faults: { maintenance: { ${commands} } }`, parent)
  expect(await run({ faults: ['maintenance'], durationMs: 5000 })).toMatchObject({ verdict: 'illegal' })
})

test('a node sees the file that a fault creates in /tmp, outside the project', async () => {
  const file = join(projectWith({}, '/tmp'), 'maintenance')
  const commands = `begin: touch ${file}, end: rm -f ${file}, evidence: { command: ls ${file} }`
  const more = { 'kv.cjs': store.replace("__dirname + '/data/maintenance'", `'${file}'`) }
  const { run } = project('IN_NODE=1', `faults: { maintenance: { ${commands} } }`, '/var/tmp', more)
  expect(await run({ faults: ['maintenance'], durationMs: 5000 })).toMatchObject({ verdict: 'illegal' })
})

test.for(['/var/tmp', '/tmp'])('in %s, a node reaches a Unix socket of the user', async (parent) => {
  const connects = "require('node:net').connect(__dirname + '/data/socket').resume()"
  const { cwd, run } = project('IN_NODE=1', '', parent, { 'kv.cjs': `${store}\n${connects}` })
  const server = createServer((socket) => socket.end()).listen(join(cwd, 'data/socket'))
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  expect(await run()).toMatchObject({ verdict: 'valid' })
})

test.skipIf(whyNoPower() !== undefined)(
  'a refusal is also seen under the tracer of power cuts (needs strace)',
  async () => {
    const { journal, run } = project('')
    expect([(await run({ faults: ['power'], durationMs: 4000 })).setupError.kind, journal()]).toEqual(['write', mine])
  },
)

withNamespaces("a crash on a rename out of a host's /tmp is no finding (needs namespaces)", async () => {
  const { problems, setupError } = await project('IN_NODE=1\nMOVES=/tmp', '', '/tmp').run()
  expect([problems, setupError.kind]).toEqual([[], 'overlay'])
})

test('a node may remove and create its directory, and write to /dev/stdout', async () => {
  const renews =
    'fs.rmSync(process.argv[3], { recursive: true }); fs.mkdirSync(process.argv[3]); process.chdir(process.argv[3])'
  const code = store.replace('\n', `\n${renews}; fs.appendFileSync('/dev/stdout', 'renewed')\n`)
  const { cwd, run } = project('IN_NODE=1', '', '/var/tmp', { 'kv.cjs': code })
  const yaml = join(cwd, 'kv.yaml')
  writeFileSync(yaml, readFileSync(yaml, 'utf8').replace('{port.http}', '{port.http} {dir}'))
  expect(await run()).toMatchObject({ verdict: 'valid' })
})

/** A project whose node runs this code of Python, and then the store. */
function afterPython(code: string, parent?: string) {
  const starts = "os.execvp('node', ['node', sys.path[0] + '/kv.cjs', sys.argv[1]])"
  const made = project('', '', parent, { 'kv.py': `import os, sys\n${code}\n${starts}`, 'helper.py': '' })
  const yaml = join(made.cwd, 'kv.yaml')
  writeFileSync(yaml, readFileSync(yaml, 'utf8').replace('node --env-file=.env kv.cjs', 'env IN_NODE=1 python3 kv.py'))
  return made
}

withPython('Python needs no line for its compiled modules (needs python3)', async () => {
  vi.stubEnv('PYTHONDONTWRITEBYTECODE', undefined)
  onTestFinished(() => void vi.unstubAllEnvs())
  const { cwd, run } = afterPython('import helper')
  expect(await run()).toMatchObject({ verdict: 'valid' })
  expect(readdirSync(cwd)).not.toContain('__pycache__')
})

withPython('a crash on an interrupted rename is no finding, and has a line (needs python3)', async () => {
  const code = `import signal
signal.signal(signal.SIGALRM, lambda *_: None)
os.mkdir('a')
signal.setitimer(signal.ITIMER_REAL, 0.0001, 0.0001)
for _ in range(20000): os.rename('a', 'a')
signal.setitimer(signal.ITIMER_REAL, 0)`
  const { problems, setupError, verdict } = await afterPython(code).run()
  expect([verdict, problems, setupError.kind]).toEqual(['harness', [], 'signal'])
  const { add, run } = afterPython(code)
  add(lineIn(setupError.message))
  expect(await run()).toMatchObject({ verdict: 'valid' })
})

withPython('a node cannot change a project in /tmp through io_uring (needs python3)', async () => {
  const writer = join(import.meta.dirname, '../../../cluster/machine/confinement/fixtures/ring-writer.py')
  const { cwd, run } = afterPython(`os.system(f'python3 ${writer} {sys.path[0]}/data')`, '/tmp')
  const { setupError } = await run()
  expect([setupError.kind, lineIn(setupError.message)]).toEqual(['write', "allowOutside: ['/']"])
  expect(readdirSync(join(cwd, 'data'))).toEqual(['journal'])
})

test('check-system prints the line, and leaves no folder behind', async () => {
  const { cwd } = project('', 'nodes: 1')
  const before = readdirSync(cwd)
  const { all, exitCode } = await typedIn(cwd, 'npx faultline check-system ./kv.yaml')
  expect([exitCode, lineIn(all), readdirSync(cwd)], all).toEqual([3, "allowOutside: ['.']", before])
})

/** Runs the project's store from the command line, as on a kernel without Landlock. */
async function withoutLandlock(cwd: string, env = {}) {
  const root = join(import.meta.dirname, '../../..')
  const wrapper = join(root, 'cluster/machine/confinement/fixtures/without-landlock.ts')
  const flags = '--system kv.yaml --seed v6-plain-1 --nodes 1 --faults none --time 2'.split(' ')
  const command = [wrapper, process.execPath, join(root, 'controller/launch.js'), 'run', ...flags]
  return execa(process.execPath, command, { cwd, env, all: true, reject: false })
}

withNamespaces('without Landlock, read-only mounts keep the journal (needs namespaces)', async () => {
  const { add, cwd, journal } = project('')
  const { all, exitCode } = await withoutLandlock(cwd)
  expect([exitCode, journal()], all).toEqual([3, mine])
  add(lineIn(all))
  expect((await withoutLandlock(cwd)).all).toContain('PASSED')
})

test('with neither, no node starts without the printed line', async () => {
  const { add, cwd } = project('IN_NODE=1')
  const folder = projectWith({})
  symlinkSync('/bin/false', join(folder, 'unshare'))
  const env = { PATH: `${folder}${delimiter}${process.env.PATH}` }
  const { all, exitCode } = await withoutLandlock(cwd, env)
  expect([exitCode, lineIn(all)], all).toEqual([254, "allowOutside: ['/']"])
  add(lineIn(all))
  expect((await withoutLandlock(cwd, env)).all).toContain('PASSED')
})

test('the nodes may change an allowed folder, and the next run names its old value', async () => {
  const { journal, run } = project('DATA_DIR=./data', 'allowOutside: [DATA_DIR]')
  const { setupWarnings, verdict } = await run()
  expect([verdict, setupWarnings]).toEqual(['valid', undefined])
  expect(journal()).not.toBe(mine)
  const { text } = await run()
  expect(text).toContain('An earlier run wrote this value')
  expect(text).not.toContain('absent:')
})

test("harmless nodes run beside the user's own server", async () => {
  const { cwd, run } = project('DATA_DIR=./data\nIN_NODE=1', 'hosts: false')
  const writer = setInterval(appendFileSync, 50, join(cwd, 'data/journal'), mine)
  onTestFinished(() => clearInterval(writer))
  const { setupWarnings, verdict } = await run()
  expect([verdict, setupWarnings]).toEqual(['valid', undefined])
})

test('a failure during which a node rewrites its source runs again, and becomes a finding', {
  timeout: 400_000,
}, async () => {
  // The check writes fewer values. A run loses all of its later ones, so each seed shows the bug.
  const lossy = store.replace("=== '/write' &&", "=== '/write' && countWrite() < 25 &&")
  // A rewrite at the start would race with the kill that ends the trial of the clock, and could be known as output too early.
  const counting = `let writes = 0
function countWrite() {
  if (++writes === 1) fs.writeFileSync(__dirname + '/started.js', '//' + Date.now())
  return writes
}`
  const more = { 'kv.cjs': `${lossy}\n${counting}`, 'started.js': '' }
  const fields = 'hosts: false\nnodes: 1\nvary: { faults: [] }\nallowOutside: [started.js]'
  const { cwd } = project('', fields, '/var/tmp', {
    ...more,
    'run.sh': 'IN_NODE=1 exec node "$(dirname "$0")/kv.cjs" "$1"',
  })
  const yaml = join(cwd, 'kv.yaml')
  // A script for a shell cannot be simulated.
  writeFileSync(yaml, readFileSync(yaml, 'utf8').replace('node --env-file=.env kv.cjs', 'sh run.sh'))
  const { all, exitCode } = await typedIn(cwd, 'npx faultline test ./kv.yaml --jobs 1')
  expect([exitCode, all.includes('runs again, because the store changed')], all).toEqual([1, true])
})
