/** @module-tag slow */
import { spawn } from 'node:child_process'
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { typedIn } from '../../commands/investigate/bisect.fixture.ts'
import { run } from '../../library/run.ts'

const store = `const fs = require('node:fs')
const folder = require('node:path').resolve(process.env.IN_NODE ? '.' : __dirname, process.env.FOLDER ?? 'data')
if (process.env.WIPES) fs.rmSync(folder, { recursive: true, force: true })
if (process.env.ROTATES) fs.renameSync(__dirname + '/kv.log', __dirname + '/kv.log.1')
if (process.env.ROTATES) fs.writeFileSync(__dirname + '/kv.log', 'started')
fs.mkdirSync(folder, { recursive: true })
const path = folder + '/journal'
const lines = () => fs.existsSync(path) ? fs.readFileSync(path, 'utf8').split('\\n').slice(0, -1) : []
require('node:http').createServer(async (request, response) => {
  const { key, value } = await require('node:stream/consumers').json(request).catch(() => ({}))
  if (request.url === '/write') fs.appendFileSync(path, JSON.stringify([key, value]) + '\\n', { flush: true })
  if (request.url === '/write' && process.env.MOVES) {
    const temporary = require('node:path').resolve(__dirname, process.env.MOVES.replace('from-', ''), 'state')
    fs.writeFileSync(temporary, '')
    fs.renameSync(temporary, 'state')
    fs.appendFileSync(temporary + '.log', 'moved')
  }
  response.end(JSON.stringify({ value: new Map(lines().map(JSON.parse)).get(key) }))
}).listen(process.argv[2])`

const mine = '["mine",1]\n'
const withNamespaces = test.skipIf(whyNoNamespaces() !== undefined)

/** Hosts have overlays of all of /tmp, so most projects lie elsewhere. */
function project(env: string, fields = '', parent = '/var/tmp', more = {}) {
  const yaml = `ports: { http: both }
start: node --env-file=.env kv.cjs {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
${fields}`
  const cwd = projectWith(
    { '.env': env, 'kv.cjs': store, 'kv.yaml': yaml, 'data/journal': mine, 'tmp/README': '', ...more },
    parent,
  )
  const path = join(cwd, 'data/journal')
  const usual = { system: join(cwd, 'kv.yaml'), root: join(cwd, 'results/runs'), seed: 'v6-plain-1', nodes: 1 }
  return {
    path,
    cwd,
    journal: () => readFileSync(path, 'utf8'),
    /** The verdict is that of the checker, because so short a run may be vacuous. */
    async run(options = {}) {
      const { dir, text } = await run({ ...usual, faults: [], durationMs: 1000, isSimulated: false, ...options })
      const { outcome, problems, setupWarnings, verdict } = JSON.parse(readFileSync(join(dir, 'outcome.json'), 'utf8'))
      return { text, problems, setupWarnings, verdict: outcome === 'vacuous' ? verdict : outcome }
    },
  }
}

/** With `hosts: false`, the nodes then run as on a machine without namespaces. */
function failMounts(): void {
  const folder = projectWith({})
  symlinkSync('/bin/false', join(folder, 'unshare'))
  vi.stubEnv('PATH', `${folder}${delimiter}${process.env.PATH}`)
  onTestFinished(() => void vi.unstubAllEnvs())
}

withNamespaces.for([
  ['/var/tmp', { faults: ['kill'], durationMs: 3000 }],
  ['/var/tmp', { faults: ['weather'], durationMs: 3000, nodes: 2 }],
  ['/tmp', {}],
] as const)('an overlay protects a named folder in %s with %j (needs namespaces)', async ([parent, options]) => {
  const { journal, run } = project('DATA_DIR=./data', '', parent)
  const { setupWarnings, verdict } = await run(options)
  expect([verdict, journal()]).toEqual(['valid', mine])
  expect(setupWarnings).toEqual([expect.stringContaining('wrote to your folder data, which DATA_DIR in .env names')])
})

withNamespaces.for([
  ['LOG_DIR=data', '', 'data'],
  ['CACHE_DIR=data', 'hosts: false', 'data'],
  ['', '', 'data'],
  ['', 'hosts: false', '.'],
] as const)('with %j and %j, a journal in %s stays as it is (needs namespaces)', async ([env, fields, folder]) => {
  const { cwd, run } = project(`${env}\nFOLDER=${folder === '.' ? '' : folder}`, fields, '/var/tmp', { journal: mine })
  const { setupWarnings, verdict } = await run()
  expect([verdict, readFileSync(join(cwd, folder, 'journal'), 'utf8')]).toEqual(['valid', mine])
  const [, copy = ''] = /Their changes went to (\S+)/.exec(setupWarnings) ?? []
  expect(readFileSync(folder === '.' ? copy : join(copy, 'journal'), 'utf8')).toContain('faultline-trial')
})

withNamespaces.for([
  ['/var/tmp', 'DATA_DIR=./data\nWIPES=1'],
  ['/var/tmp', 'IN_NODE=1\nROTATES=1'],
])('in %s with %j, a node may replace or remove a covered path (needs namespaces)', async ([parent, env = '']) => {
  const { cwd, journal, run } = project(env, '', parent, { 'kv.log': 'mine' })
  const { verdict } = await run()
  expect([verdict, journal(), readFileSync(join(cwd, 'kv.log'), 'utf8')]).toEqual(['valid', mine, 'mine'])
})

withNamespaces.for(['', 'hosts: false'])(
  'with %j, a folder elsewhere that only the code knows stays as it is (needs namespaces)',
  async (fields) => {
    const folder = projectWith({ journal: mine }, '/var/tmp')
    const more = { 'kv.cjs': store.replace("?? 'data'", `?? '${folder}'`) }
    const { setupWarnings, verdict } = await project('', fields, '/var/tmp', more).run()
    expect([verdict, readFileSync(join(folder, 'journal'), 'utf8')]).toEqual(['valid', mine])
    expect(setupWarnings).toEqual([expect.stringContaining(`wrote to your ${folder}/journal`)])
  },
)

withNamespaces.for(
  ['/var/tmp', '/tmp'].flatMap((parent) => [[parent, 'README'] as const, [parent, 'left-over'] as const]),
)('in %s, a temporary folder with a %s stays real beside protected data (needs namespaces)', async ([parent, name]) => {
  const env = 'DATA_DIR=./data\nTMP_DIR=./tmp\nMOVES=from-tmp'
  const { cwd, journal, run } = project(env, '', parent, { [`tmp/${name}`]: '' })
  const { verdict } = await run()
  expect([verdict, journal()]).toEqual(['valid', mine])
  expect(readFileSync(join(cwd, 'tmp/state.log'), 'utf8')).toContain('moved')
})

withNamespaces.for(['/var/tmp', '/tmp'])(
  'in %s, a crash on an overlay is no finding, and its advice resolves it (needs namespaces)',
  async (parent) => {
    const env = 'DATA_DIR=./data\nMOVES=from-data'
    const { problems, text, verdict } = await project(env, '', parent).run()
    expect([verdict, problems]).toEqual(['harness', []])
    const [line] = /allowOutside:\s+\[\w+\]/.exec(text) ?? []
    expect(await project(env, line?.replace(/\s+/, ' '), parent).run()).toMatchObject({ verdict: 'valid' })
  },
)

withNamespaces('the probe of payloads lets a node rename a temporary file too (needs namespaces)', async () => {
  const { cwd, run } = project('TMP_DIR=./tmp\nMOVES=from-tmp\nIN_NODE=1')
  await run({ workloadOptions: { payloads: 'letters' } })
  const { acceptedPayloads } = JSON.parse(readFileSync(join(cwd, 'results/runs/latest/plan.json'), 'utf8'))
  expect(acceptedPayloads.kinds).toEqual(['letters'])
})

withNamespaces('so does check-system, which leaves no folder behind (needs namespaces)', async () => {
  const fields = 'nodes: 1\nvary: { exclude: { kill: short, restart: short } }'
  const { cwd } = project('TMP_DIR=./tmp\nMOVES=from-tmp\nIN_NODE=1', fields, '/var/tmp', { 'tmp/left-over': '' })
  const before = readdirSync(cwd)
  const { all, exitCode } = await typedIn(
    cwd,
    `XDG_CACHE_HOME='${projectWith({})}' npx faultline check-system ./kv.yaml`,
  )
  expect([exitCode, readdirSync(cwd)], all).toEqual([0, before])
  expect(all).toMatch(/The nodes wrote to your folder tmp, which TMP_DIR in \.env names/)
})

test('a node may remove and create its cache, also the one of the run before', async () => {
  const { run } = project('CACHE_DIR=./tmp\nFOLDER=tmp\nWIPES=1')
  for (const _turn of [1, 2]) expect(await run()).toMatchObject({ verdict: 'valid', setupWarnings: undefined })
})

test.for([
  ['DATA_DIR=./data', 'your folder data, which DATA_DIR in .env names'],
  ['', 'your data'],
])('without namespaces and with %j, the nodes change a copy', async ([env = '', named]) => {
  failMounts()
  const { journal, run } = project(env, 'hosts: false')
  const { setupWarnings, verdict } = await run()
  expect([verdict, journal(), setupWarnings]).toEqual(['valid', mine, [expect.stringContaining(`wrote to ${named}.`)]])
})

test('without namespaces, the copy has a folder elsewhere that an exported variable names', async () => {
  failMounts()
  const folder = projectWith({ journal: mine }, '/var/tmp')
  vi.stubEnv('FOLDER', folder)
  const { verdict } = await project('', 'hosts: false').run()
  expect([verdict, readFileSync(join(folder, 'journal'), 'utf8')]).toEqual(['valid', mine])
})

test.for([true, false])('a link leads out of a named folder, and mounts fail: %s', async (failsMounts) => {
  if (failsMounts) failMounts()
  const [folder, journal] = [projectWith({}, '/var/tmp'), join(projectWith({ journal: mine }), 'journal')]
  symlinkSync(journal, join(folder, 'journal'))
  vi.stubEnv('FOLDER', folder)
  onTestFinished(() => void vi.unstubAllEnvs())
  const { verdict } = await project('', 'hosts: false').run()
  expect([verdict, readFileSync(journal, 'utf8')]).toEqual(['valid', mine])
})

test('without namespaces, a file beside the project stays as it is if a node replaces it', async () => {
  failMounts()
  const state = join(projectWith({ state: mine }, '/var/tmp'), 'state')
  const beside = `__dirname + '/../${basename(dirname(state))}'`
  const replaces = `fs.rmSync(${beside}, { recursive: true }); fs.mkdirSync(${beside}); fs.writeFileSync(${beside} + '/state', '')`
  const { verdict } = await project('', 'hosts: false', '/var/tmp', { 'kv.cjs': `${store}\n${replaces}` }).run()
  expect([verdict, readFileSync(state, 'utf8')]).toEqual(['valid', mine])
})

test("the copy of the nodes' changes has no secret, and is private", async () => {
  const logs = "fs.appendFileSync(__dirname + '/kv.log', process.env.API_TOKEN)"
  const more = { 'kv.cjs': `${store}\n${logs}`, 'kv.log': 'mine ' }
  const { setupWarnings } = await project('API_TOKEN=MadeUpEgret\nIN_NODE=1', 'hosts: false', '/var/tmp', more).run()
  const [, copy = ''] = /Their changes went to (\S+)/.exec(setupWarnings) ?? []
  expect([readFileSync(copy, 'utf8'), statSync(copy).mode & 0o077]).toEqual([expect.stringMatching(/^mine \*+$/), 0])
})

test('without namespaces, no node starts if a named folder is too large to copy', async () => {
  failMounts()
  const { path, run } = project('LOG_DIR=./data', 'hosts: false')
  truncateSync(path, 1 << 30)
  await expect(run()).rejects.toThrow(/data\/journal, so they were not started.*allowOutside: \[LOG_DIR]/s)
})

test('without namespaces, nodes start beside named sources and settings', async () => {
  failMounts()
  const more = { 'test/case.json': '', 'etc/peers.json': '' }
  const { run } = project('NODE_ENV=test\nCONFIG_DIR=etc\nIN_NODE=1', 'hosts: false', '/var/tmp', more)
  expect(await run()).toMatchObject({ verdict: 'valid' })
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
  const { path, run } = project('DATA_DIR=./data\nIN_NODE=1', 'hosts: false')
  const file = openSync(path, 'a')
  const writer = setInterval(() => writeSync(file, mine), 50)
  onTestFinished(() => {
    clearInterval(writer)
    closeSync(file)
  })
  const { setupWarnings, verdict } = await run()
  expect([verdict, setupWarnings]).toEqual(['valid', undefined])
})

test('the redirected output of another command is not blamed on the nodes', async () => {
  const { cwd, run } = project('IN_NODE=1', 'hosts: false', '/var/tmp', { 'other.log': 'before\n' })
  // Nodes that need the real user get neither an overlay nor a copy.
  const [folder, definition] = [projectWith({}), join(cwd, 'kv.yaml')]
  writeFileSync(join(folder, 'sudo'), '#!/bin/sh\nexec "$@"\n', { mode: 0o755 })
  vi.stubEnv('PATH', `${folder}${delimiter}${process.env.PATH}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  writeFileSync(definition, readFileSync(definition, 'utf8').replace('start: ', 'start: sudo '))
  const output = openSync(join(cwd, 'other.log'), 'a')
  const other = spawn(process.execPath, ['-e', 'setInterval(console.log, 50, 1)'], {
    stdio: ['ignore', output, 'ignore'],
  })
  onTestFinished(() => void other.kill())
  closeSync(output)
  expect(await run()).toMatchObject({ verdict: 'valid', setupWarnings: undefined })
})

test('a failure during which a node rewrites its source runs again, and becomes a finding', {
  timeout: 400_000,
}, async () => {
  failMounts()
  // The check writes fewer values. A run loses all of its later ones, so each seed shows the bug.
  const lossy = store.replace("=== '/write')", "=== '/write' && countWrite() < 25)")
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

test('the simulation changes nothing, and names the file', async () => {
  const { journal, run } = project('DATA_DIR=./data')
  const { setupWarnings } = await run({ isSimulated: true })
  expect([journal(), setupWarnings]).toEqual([mine, [expect.stringContaining('wrote to your data/journal')]])
})
