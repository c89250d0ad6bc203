/** Starts a store as its README would, on real processes and in the simulation. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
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

const flags = '--system store.yaml --seed v4-plain-1 --faults none --time 1 --clients 4'.split(' ')

test.for(['run', 'simulate'])(
  '%s starts the script of a package with its files, and stores none of them',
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

test.for([
  ['run', 'a file that is not listed', '', /does not find .*`projectFiles: \[config\/store.json\]`/],
  ['simulate', 'a file that is not listed', '', /does not find .*`projectFiles: \[config\/store.json\]`/],
  ['run', 'too little time', 'projectFiles: [config]\nstartTimeoutMs: 20', /\(0.02 s\).*`startTimeoutMs: 40`/s],
  ['simulate', 'too little time', 'projectFiles: [config]\nstartTimeoutMs: 20', /\(0.02 s\).*`startTimeoutMs: 40`/s],
] as const)('%s names %s as the cause of a failed start', { tags: ['slow'], timeout: 120_000 }, async (given) => {
  const [command, , fields, message] = given
  const { stderr, stdout } = await launch([command, ...flags], { cwd: project(fields) })
  expect(stdout + stderr).toMatch(message)
})
