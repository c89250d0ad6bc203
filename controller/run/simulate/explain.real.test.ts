/** @module-tag slow */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { cluesIn } from '../../../results/store/failure.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { launch } from '../../tests/fixtures/launch.ts'
import { explain } from './explain.ts'
import { runSimulated } from './simulate.ts'
import { storeSimulated } from './store-simulated.ts'

afterEach(() => void vi.unstubAllEnvs())

const definition = `nodes: 1
ports: { http: clients }
start: node store.cjs {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }`

/** Notes the outcome of each run that a simulating process sends to the tester. */
const counter = `const v8 = require('node:v8')
const { deserialize } = v8
v8.deserialize = (bytes) => {
  const message = deserialize(bytes)
  if (message.run) require('node:fs').appendFileSync(__dirname + '/outcomes', message.run.outcome.outcome + '\\n')
  return message
}
if (!process.execArgv.includes('--expose-internals')) require('node:module').syncBuiltinESMExports()
else v8.deserialize = deserialize`

/** The bug begins after the trial of `test`, which takes three seconds. */
function projectWithBug(bug: string): string {
  const store = `const data = new Map()
let firstMs
require('node:http').createServer(async (request, response) => {
  const { key, value } = await require('node:stream/consumers').json(request).catch(() => ({}))
  if (/^k[0-9]/.test(key)) firstMs ??= Date.now()
  if (request.url === '/write') data.set(key, value)
  if (Date.now() > firstMs + 5000) { ${bug} }
  response.end(JSON.stringify({ value: data.get(key) }))
}).listen(Number(process.argv[2]))`
  return projectWith({ 'store.yaml': definition, 'store.cjs': store, 'counter.cjs': counter, outcomes: '' })
}

const stall = 'return response.writeHead(503).end()'
const lie = 'data.set(key, -7)'
const load = '--faults none --time 7 --clients 2 --with rate=5 --with payloads=none'
const simulate = `simulate --system store.yaml --plain ${load}`
const suite = 'test store.yaml --faults none --first-seed 1 --jobs 1'

test.for([
  ['stuck', `${simulate} --jobs 1`, stall],
  ['stuck', `${simulate} --seed 1`, stall],
  ['stuck', suite, stall],
  ['illegal', `${simulate} --jobs 1`, lie],
  ['illegal', suite, lie],
] as const)('a run that is %s is simulated twice before the screen of `%s`', async ([outcome, command, bug]) => {
  const cwd = projectWithBug(bug)
  vi.stubEnv('NODE_OPTIONS', `--require ${join(cwd, 'counter.cjs')}`)
  const { exitCode, stderr, stdout } = await launch(command.split(' '), { cwd })
  const outcomes = readFileSync(join(cwd, 'outcomes'), 'utf8').trim().split('\n')
  expect([exitCode, outcomes.slice(outcomes.indexOf(outcome))], stdout + stderr).toEqual([1, [outcome, outcome]])
  const { clues, notes } = outcomeJson(readWithoutHistory(join(cwd, 'results/runs/latest')).outcome!)
  expect(notes.join()).not.toContain('simulated only once')
  if (outcome === 'illegal') expect(clues?.trail).toBeDefined()
})

test('a failure that only a used process shows is no finding, and fails the campaign', async () => {
  const cwd = projectWithBug(
    'Array.prototype.flat.firstStore ??= data; if (Array.prototype.flat.firstStore !== data) data.set(key, -7)',
  )
  const { exitCode, stdout } = await launch(`${simulate} --jobs 1 --runs 2`.split(' '), { cwd })
  expect([exitCode, readFindings(join(cwd, 'results/runs'))], stdout).toEqual([3, []])
})

test('a failure is stored unexplained after a signal, and only `replay` explains it', async () => {
  const cwd = projectWithBug(lie)
  const system = join(cwd, 'store.yaml')
  const plan = planOf({ system, seed: 'v6-plain-1', isSimulated: true, faults: [], clients: 2, durationMs: 6000 })
  const stop = new AbortController()
  const stopped = explain(plan, await runSimulated(plan), { signal: stop.signal })
  stop.abort()
  const { dir } = storeSimulated(plan, await stopped, { root: join(cwd, 'runs') })
  const stored = () => readWithoutHistory(dir).outcome!

  expect((await launch(['report', dir], { cwd })).stdout).toContain('simulated only once')
  expect([stored().outcome, cluesIn(stored())?.trail]).toEqual(['illegal', undefined])

  expect((await launch(['replay', dir], { cwd })).stdout).toMatch(/^identical.*store.cjs:\d+/ms)
  expect(cluesIn(stored())?.trail).toBeDefined()
  expect(stored().notes.join()).not.toContain('simulated only once')
})
