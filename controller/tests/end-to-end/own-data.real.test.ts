/** @module-tag slow */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { typedIn } from '../../commands/investigate/bisect.fixture.ts'
import { run } from '../../library/run.ts'

const store = `const fs = require('node:fs')
const folder = require('node:path').resolve(process.env.IN_NODE ? '.' : __dirname, 'data')
if (process.env.WIPES) process.env.CACHE_DIR ? fs.rmSync(folder, { recursive: true }) : fs.rmdirSync(folder)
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
function project(env: string, fields = '', parent = '/var/tmp') {
  const yaml = `ports: { http: both }
start: node --env-file=.env kv.cjs {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
${fields}`
  const cwd = projectWith({ '.env': env, 'kv.cjs': store, 'kv.yaml': yaml, 'data/journal': mine, 'tmp/x': '' }, parent)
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

withNamespaces('a node that cannot remove its folder gets advice (needs namespaces)', async () => {
  const { text } = await project('DATA_DIR=./data\nWIPES=1').run()
  expect(text).toContain("faultline's overlay protects your folder data")
})

withNamespaces.for(['/var/tmp', '/tmp'])(
  'in %s, a temporary folder stays as it is beside protected data (needs namespaces)',
  async (parent) => {
    const { cwd, journal, run } = project('DATA_DIR=./data\nTMP_DIR=./tmp\nMOVES=from-tmp', '', parent)
    const { verdict } = await run()
    expect([verdict, journal()]).toEqual(['valid', mine])
    expect(readFileSync(join(cwd, 'tmp/state.log'), 'utf8')).toContain('moved')
  },
)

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
  const { cwd } = project('TMP_DIR=./tmp\nMOVES=from-tmp\nIN_NODE=1', fields)
  const before = readdirSync(cwd)
  const { all, exitCode } = await typedIn(
    cwd,
    `XDG_CACHE_HOME='${projectWith({})}' npx faultline check-system ./kv.yaml`,
  )
  expect([exitCode, readdirSync(cwd)], all).toEqual([0, before])
})

test('a node may remove and create its cache', async () => {
  const { setupWarnings, verdict } = await project('CACHE_DIR=./data\nWIPES=1').run()
  expect([verdict, setupWarnings]).toEqual(['valid', [expect.stringMatching(/^data\/journal in your project changed/)]])
})

test('without namespaces, the first change stops the run', async () => {
  const { journal, run } = project('DATA_DIR=./data', 'hosts: false')
  await expect(run()).rejects.toThrow(/data\/journal changed.*allowOutside: \[DATA_DIR\]/s)
  expect(journal().replace(/.*faultline-trial.*\n/g, '')).toBe(mine)
})

test.for(['', 'LOG_DIR=data'])('with %j, a warning names the file, and the next run its old value', async (env) => {
  const { run } = project(env, 'hosts: false')
  const { setupWarnings, verdict } = await run()
  expect([verdict, setupWarnings]).toEqual(['valid', [expect.stringMatching(/^data\/journal in your project changed/)]])
  const { text } = await run()
  expect(text).toContain('An earlier run wrote this value')
  expect(text).not.toContain('absent:')
})

test('the nodes may change an allowed folder', async () => {
  const { journal, run } = project('DATA_DIR=./data', 'allowOutside: [DATA_DIR]')
  const { setupWarnings, verdict } = await run()
  expect([verdict, setupWarnings]).toEqual(['valid', undefined])
  expect(journal()).not.toBe(mine)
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

test('the simulation changes nothing, and names the file', async () => {
  const { journal, run } = project('DATA_DIR=./data')
  const { setupWarnings } = await run({ isSimulated: true })
  expect([journal(), setupWarnings]).toEqual([mine, [expect.stringContaining('wrote to your data/journal')]])
})
