/** @module-tag slow */
/** A run that does not repeat is blamed on the program only if Node.js passes the self-test. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { run } from '../../library/run.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { launch } from '../../tests/fixtures/launch.ts'
import { simulateToStore } from './explain.ts'
import { trialOf } from './trial.ts'

afterEach(() => void vi.unstubAllEnvs())

const short = { seed: 'v6-plain-1', clients: 2, durationMs: 2000, faults: [], isSimulated: true }
/** The second form is for the release that faultline would otherwise advise. */
const unsupported =
  /(?:faultline does not yet support Node\.js [\d.]+ \([\d.]+ works\)|the simulation fails on this Node\.js)/
const unrepeatedFailure = expect.stringMatching(/^seed v6-plain-1 was illegal: /)

/** Returns the definition of a store that runs this line for each request. */
function storeWith(line: string): string {
  const read = (name: string) => readFileSync(join(import.meta.dirname, '../../tests/fixtures/stores', name), 'utf8')
  const code = read('forgetful.mjs').replace('  response.end', `${line}\n$&`)
  return join(projectWith({ 'forgetful.mjs': code, 'kv.yaml': read('forgetful.yaml') }), 'kv.yaml')
}

/** Imitates another release of Node.js. The code runs in each simulating process, before the guest is loaded. */
function changeNode(code: string): void {
  const dir = projectWith({ 'change.cjs': `if (process.execArgv.includes('--expose-internals')) { ${code} }` })
  vi.stubEnv('NODE_OPTIONS', `--require ${join(dir, 'change.cjs')}`)
}

const onRequest = (code: string): string =>
  `require('diagnostics_channel').subscribe('http.server.request.start', ({ response, socket }) => { ${code} })`
const leak = "response.setHeader('x-clock', process.getBuiltinModule('vm').runInNewContext('Date.now()'))"
const loss = 'if (value === undefined && Math.random() < 0.3) data.delete(key)'
const newMethod = onRequest('socket._handle.newMethod()')

test('a program that reads the real clock is blamed, and its failure is kept', async () => {
  await expect(simulateToStore(planOf({ ...short, system: storeWith(`${loss}; ${leak}`) }))).rejects.toMatchObject({
    refusal: { why: expect.stringMatching(/^seed v6-plain-1 gives another run each time/), unrepeatedFailure },
  })
})

test('a Node.js that reads the real clock is blamed, and the failure is kept', async () => {
  changeNode(onRequest(leak))
  expect(await trialOf(planOf({ ...short, system: storeWith(loss) }))).toEqual({
    why: expect.stringMatching(`^${unsupported.source}.* another run each time`),
    remedy: expect.stringContaining('nvm install'),
    isOfPlatform: true,
    unrepeatedFailure,
  })
})

test.each([
  ['has lost an internal', "delete require('internal/timers').immediateQueue"],
  ['crashes each server', newMethod],
])('the library blames a Node.js that %s', async (_what, change) => {
  changeNode(change)
  await expect(run({ ...short, system: storeWith(''), root: projectWith({}) })).rejects.toThrow(
    new RegExp(`${unsupported.source}.*TypeError.*nvm install`),
  )
})

test('a replay that differs blames such a Node.js, and not an edit', async () => {
  const cwd = projectWith({})
  const { dir } = await run({ ...short, system: storeWith(''), root: join(cwd, 'runs') })
  changeNode(onRequest(`${leak}; if (performance.now() > 1500) socket.destroy()`))
  const { exitCode, stderr, stdout } = await launch(['replay', dir], { cwd })
  expect([exitCode, stderr]).toEqual([254, expect.stringMatching(unsupported)])
  expect(stdout).not.toContain('may have changed')
})

test('a failure that only a used process shows is named in the run of the new ones', async () => {
  await simulateToStore(planOf({ ...short, system: storeWith('Array.prototype.flat.isUsed = true') }))
  const system = storeWith(`if (Array.prototype.flat.isUsed) ${loss}`)
  expect(await simulateToStore(planOf({ ...short, system }))).toMatchObject({
    outcome: { outcome: 'valid' },
    unrepeatedFailure,
  })
})
