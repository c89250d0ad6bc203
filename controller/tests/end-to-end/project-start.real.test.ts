/** Starts a store as its README would, on real processes and in the simulation. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { run } from '../../library/run.ts'
import { launch } from '../fixtures/launch.ts'

/** Its nodes do not replicate, so its run fails and is stored. */
const store = `const fs = require('node:fs')
process.loadEnvFile()
const { name } = JSON.parse(fs.readFileSync('config/store.json', 'utf8'))
console.log(process.env.MODE, process.env.API_TOKEN, name, globalThis.registered, fs.existsSync('data.json'))
fs.writeFileSync('config/own', '', { flag: 'wx' })
const data = new Map()
require('node:http').createServer(async (request, response) => {
  const { key, value } = await require('node:stream/consumers').json(request).catch(() => ({}))
  if (request.url === '/write') data.set(key, value)
  response.end(JSON.stringify({ value: data.get(key) }))
}).listen(process.argv[2])
`

const definition = `nodes: 2
ports: { http: clients }
start: npm start -- {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
`

function project(fields: string, code = store): string {
  const scripts = {
    start: 'echo built >>builds && cp -r src/. dist && npm run serve --',
    serve: 'MODE=test node -r paths/register dist/store',
  }
  return projectWith({
    'package.json': JSON.stringify({ scripts }),
    '.env': 'API_TOKEN=made-up-value-of-the-test\n',
    'config/store.json': '{ "name": "one" }',
    'data.json': '{}',
    'node_modules/paths/register.js': 'globalThis.registered = true',
    'src/store.js': code,
    'store.yaml': definition + fields,
  })
}

const flags = '--system store.yaml --seed v6-plain-1 --faults none --time 1 --clients 4'.split(' ')

const withNpm = test.skipIf(!isInstalled('npm'))

withNpm.for(['run', 'simulate'])(
  '%s starts the script of a package with its files, and stores none of them (needs npm)',
  { tags: ['slow'], timeout: 120_000 },
  async (command) => {
    const cwd = project('projectFiles: [config]\n')
    const { stderr, stdout } = await launch([command, ...flags], { cwd })
    expect(readFileSync(join(cwd, 'builds'), 'utf8')).toBe('built\n')
    const run = join(cwd, 'results/runs/latest')
    for (const node of ['n1', 'n2']) {
      const log = readFileSync(join(run, `logs/${node}.log`), 'utf8')
      expect(log, stdout + stderr).toMatch(/test (\*+|\{API_TOKEN in .env\}) one true false/)
    }
    expect(readdirSync(run, { recursive: true }).join(' ')).not.toMatch(/\.env|store\.json/)
    expect(existsSync(join(cwd, 'config/own'))).toBe(false)
  },
)

withNpm.for([
  ['run', 'a file that is not listed', '', /does not find .*`projectFiles: \[config\/store.json\]`/],
  ['simulate', 'a file that is not listed', '', /does not find .*`projectFiles: \[config\/store.json\]`/],
  ['run', 'too little time', 'projectFiles: [config]\nstartTimeoutMs: 20', /\(0.02 s\).*`startTimeoutMs: 40`/s],
  ['simulate', 'too little time', 'projectFiles: [config]\nstartTimeoutMs: 20', /\(0.02 s\).*`startTimeoutMs: 40`/s],
] as const)(
  '%s names %s as the cause of a failed start (needs npm)',
  { tags: ['long'], timeout: 120_000 },
  async (given) => {
    const [command, , fields, message] = given
    const { stderr, stdout } = await launch([command, ...flags], { cwd: project(fields) })
    expect(stdout + stderr).toMatch(message)
  },
)

/** One node, which forgets its data in a kill if it lacks the line that appends to its log. */
const durable = `const fs = require('node:fs')
const log = (process.env.DATA_DIR ?? '.') + '/log'
const data = new Map(fs.existsSync(log) ? fs.readFileSync(log, 'utf8').split('\\n').slice(0, -1).map(JSON.parse) : [])
require('node:http').createServer(async (request, response) => {
  const { key, value } = await require('node:stream/consumers').json(request).catch(() => ({}))
  if (request.url === '/write') fs.appendFileSync(log, JSON.stringify([key, value]) + '\\n', { flush: true })
  if (request.url === '/write') data.set(key, value)
  response.end(JSON.stringify({ value: data.get(key) }))
}).listen(process.argv[2])
`

function singleNode(scripts: object, files: Record<string, string> = {}): string {
  const yaml = definition.replace('nodes: 2', 'nodes: 1').replace('npm start', 'env DATA_DIR={dir} npm start')
  return projectWith({ 'package.json': JSON.stringify({ scripts }), 'src.js': durable, 'store.yaml': yaml, ...files })
}

function runIn(cwd: string, isSimulated: boolean) {
  const place = { system: join(cwd, 'store.yaml'), root: join(cwd, 'runs') }
  return run({ ...place, isSimulated, seed: 'v6-plain-1', faults: ['kill'], durationMs: 3000, clients: 2 })
}

withNpm('each call of the library tests a new build (needs npm)', { tags: ['long'] }, async () => {
  const cwd = singleNode({ prestart: 'cp src.js built.js', start: 'node built.js' })
  expect((await runIn(cwd, true)).outcome).toBe('valid')
  writeFileSync(join(cwd, 'src.js'), durable.replace(/.*appendFileSync.*/, ''))
  expect((await runIn(cwd, true)).outcome).toBe('illegal')
})

withNpm.for([
  ['ulimit -n 500; node src.js', true, /ulimit/],
  ['node src.js 2>&1', false, /share the project's directory/],
] as const)('each run of the script %j stores its warning (needs npm)', { tags: ['long'] }, async (given) => {
  const [start, isSimulated, warning] = given
  const cwd = singleNode({ start })
  for (const _call of [1, 2]) {
    const { dir, outcome, setupWarnings } = await runIn(cwd, isSimulated)
    expect([outcome, setupWarnings]).toEqual(['valid', [expect.stringMatching(warning)]])
    expect(readFileSync(join(dir, 'summary.md'), 'utf8').replaceAll('\\', '')).toMatch(warning)
  }
})

test("a store whose .env names the user's data passes if `start` gives that variable {dir}", {
  tags: ['slow'],
}, async () => {
  const overriding = `Object.assign(process.env, require('node:util').parseEnv(require('node:fs').readFileSync('.env', 'utf8')))\n`
  const yaml = `${definition.replace('nodes: 2', 'nodes: 1').replace('npm start --', 'node src.js')}hosts: false\n`
  const cwd = projectWith({ 'src.js': overriding + durable, 'store.yaml': yaml, 'mine/log': '' })
  writeFileSync(join(cwd, '.env'), `DATA_DIR=${cwd}/mine\n`)
  const refused = await launch(['run', ...flags], { cwd })
  expect([refused.exitCode, refused.stdout]).toEqual([3, expect.stringContaining(`${cwd}/mine/log`)])
  writeFileSync(join(cwd, 'store.yaml'), yaml.replace('start: ', 'start: env DATA_DIR={dir} '))
  expect((await launch(['run', ...flags], { cwd })).stdout).toContain('PASSED')
  expect(readFileSync(join(cwd, 'mine/log'), 'utf8')).toBe('')
})
