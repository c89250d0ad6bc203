/** Attaches a debugger to `replay --inspect`, for each kind of failure. */

import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readRun } from '../../../results/store/store.ts'
import { run } from '../../library/run.ts'
import { attachDebugger, debuggerAddress } from '../../tests/fixtures/debugger.ts'
import { launch } from '../../tests/fixtures/launch.ts'

const project = join(import.meta.dirname, '../../..')
const root = mkdtempSync(join(tmpdir(), 'faultline-inspect-'))
symlinkSync(join(project, 'node_modules'), join(root, 'node_modules'))
afterAll(() => rmSync(root, { recursive: true, force: true }))
afterEach(() => void vi.unstubAllEnvs())

/** Simulates a changed copy of a store, and returns the directory of its run. */
async function runOf(
  change: (code: string) => string,
  { store = 'controller/tests/fixtures/stores/primary', launcher = 'node', file = 'store.mjs' } = {},
): Promise<string> {
  const directory = mkdtempSync(join(root, 'store-'))
  const system = join(directory, 'store.yaml')
  const source = (extension: string): string => readFileSync(join(project, store + extension), 'utf8')
  writeFileSync(system, source('.yaml').replace(/start: node \S+/, `start: ${launcher} ${file}`))
  writeFileSync(join(directory, file), change(source('.mjs')))
  const settings = { seed: 'v6-plain-1', nodes: 3, clients: 3, durationMs: 2000, workloadOptions: { rate: 10 } }
  return (await run({ ...settings, system, root, faults: [], isSimulated: true })).dir
}

async function inspect(dir: string, ...flags: string[]) {
  const replay = launch(['replay', dir, '--root', root, '--inspect', '0', ...flags], { cwd: root })
  onTestFinished(() => void replay.kill())
  const client = await attachDebugger(await debuggerAddress(replay.stderr))
  const frame = await client.paused()
  expect(frame.url).toMatch(/\/store\.m?[jt]s$/)
  const finish = async (): Promise<string> => {
    await client.detach()
    return (await replay).stdout
  }
  return { client, frame, finish }
}

test('a debugger stops in the callback that crashes, and the replay stays exact', async () => {
  const dir = await runOf((code) => `setTimeout(function doomed() { if (leads) null.x }, 2000)\n${code}`)
  const { frame, finish } = await inspect(dir)
  expect([frame.functionName, await frame.evaluate('process.argv[3]')]).toEqual(['doomed', '0'])
  expect(await frame.evaluate('performance.now()')).toBe(await frame.evaluate('performance.now()'))
  expect(await finish()).toMatch(/stops in n1 at .* right before it crashes.*identical/s)
})

test.each([
  ['node', 'store.mts'],
  ['tsx', 'store.ts'],
])('a debugger stops in the request that gets the wrong response, with %s %s', async (launcher, file) => {
  const wrong = (code: string): string =>
    `let reads: number = 0\n${code.replace('value: data.get', 'value: ++reads === 6 ? 987654 : data.get')}`
  const { frame, finish } = await inspect(await runOf(wrong, { launcher, file }))
  expect(await frame.variables()).toContain('request')
  expect(await frame.evaluate('[leads, request.method, reads]')).toEqual([true, 'GET', 5])
  expect(await finish()).toContain('identical')
})

test('a debugger stops in the callback that sends the message which breaks a rule', { tags: ['long'] }, async () => {
  const usurper = `setTimeout(function usurp() {
    const append = { term, prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0 }
    if (role === 'follower') call(peers[0], '/append', append)
  }, 1800)`
  const dir = await runOf((code) => code + usurper, { store: 'docs/example/raft' })
  const { frame, finish } = await inspect(dir)
  expect([frame.functionName, await frame.evaluate('role')]).toEqual(['usurp', 'follower'])
  expect(await finish()).toMatch(
    new RegExp(`stops in ${outcomeJson(readRun(dir).outcome!).invariant?.node} .*identical`, 's'),
  )
})

test("a debugger stops earlier if the crashing callback has none of the user's code", { tags: ['long'] }, async () => {
  const dir = await runOf((code) => `setTimeout(() => leads && setTimeout(JSON.parse, 5, '{'), 2000)\n${code}`)
  const { frame, finish } = await inspect(dir)
  expect(await frame.evaluate('leads')).toBe(true)
  expect(await finish()).toMatch(/stops earlier, in n1.*identical/s)
})

test('--at and --node choose the stop, and the work at a breakpoint is no endless loop', {
  tags: ['long'],
}, async () => {
  const dir = await runOf((code) => `${code}setInterval(() => {}, 100)`)
  vi.stubEnv('FAULTLINE_LOOP_LIMIT', '2')
  const { client, frame, finish } = await inspect(dir, '--at', '1', '--node', 'n2')
  expect(await frame.evaluate('process.argv[3]')).toBe('1')
  const line = readFileSync(fileURLToPath(frame.url), 'utf8').split('\n').indexOf('  writes++') + 1
  await client.setBreakpoint(frame.url, line)
  await client.resume()
  const next = await client.paused()
  expect(next.line).toBe(line)
  // A new context has the real clock. The watchdog interrupts between the evaluations.
  const work = `process.getBuiltinModule('vm').runInNewContext('for (const end = Date.now() + 30; Date.now() < end; );')`
  for (let round = 0; round < 130; round++) await next.evaluate(work)
  expect(await finish()).toContain('identical')
})

test('a moment after the end of the run and a port in use are usage errors', async () => {
  const dir = await runOf((code) => code)
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  for (const [flags, expected] of [
    ['--inspect 0 --at 1000', 'The run ends at'],
    [`--inspect ${port}`, 'a free port'],
  ] as const) {
    const { exitCode, stderr } = await launch(['replay', dir, ...flags.split(' ')], { cwd: root })
    expect([exitCode, stderr]).toEqual([254, expect.stringContaining(expected)])
  }
})
