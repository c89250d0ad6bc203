/** Crashes and raw responses of a store that a definition in YAML starts. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { readSmallFiles } from '../../../results/store/load.ts'
import { latest } from '../../../results/store/run.ts'

/** Runs `onWrite` before each write. `isFirst` is false after a restart. */
const storeWith = (onWrite: string): string => `
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
const isFirst = !existsSync('log')
const data = new Map(isFirst ? [] : readFileSync('log', 'utf8').trim().split('\\n').map((line) => JSON.parse(line)))
let writes = 0
createServer(async function serve(request, response) {
  if (request.method === 'GET') return response.end(JSON.stringify({ value: data.get(request.url) ?? null }))
  const body = await json(request).catch(() => null)
  if (!body) return response.destroy()
  writes++
  ${onWrite}
  appendFileSync('log', JSON.stringify([request.url, body.value]) + '\\n')
  data.set(request.url, body.value)
  response.end('{"success":true}')
}).listen(Number(process.argv[2]), process.argv[3])
`

const definition = `
ports: { http: clients }
start: node store.mjs {port.http} {host}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
`

async function run(store: string, moreFields = '', flags: readonly string[] = []) {
  const cwd = mkdtempSync(join(tmpdir(), 'crashes-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'store.mjs'), store)
  writeFileSync(join(cwd, 'store.yaml'), definition + moreFields)
  const words = 'run --system ./store.yaml --nodes 1 --faults none --time 4 --seed 1 --root runs'.split(' ')
  const { stdout } = await execa(process.execPath, [join(import.meta.dirname, '../../launch.js'), ...words, ...flags], {
    cwd,
    reject: false,
  })
  const dir = join(cwd, 'runs', latest)
  const files = readdirSync(dir).filter((name) => /\.(jsonl?|html|txt)$/.test(name))
  const stored = files.map((name) => readFileSync(join(dir, name), 'utf8')).join('\n')
  return { outcome: readSmallFiles(dir).outcome, stdout, stored }
}

test('a crash before the clients begin is a failure of the system, with its error and its log', {
  tags: ['long'],
}, async () => {
  const { outcome, stdout } = await run(storeWith("throw new Error('no entry ' + process.pid)"))
  expect(outcome?.outcome).toBe('node-crash')
  expect(outcome?.failures).toMatchObject([{ type: 'crash', name: 'Error: no entry N in Server.serve' }])
  expect(stdout).toMatch(/The log of n1 ends with:\n.*at Server\.serve/s)
})

test('a program that cannot start is an error of the setup', { tags: ['long'] }, async () => {
  const { outcome } = await run("import 'no-such-package'")
  expect([outcome?.outcome, outcome?.setupError?.kind]).toEqual(['harness', 'start'])
})

const crashesOnce = storeWith("if (isFirst && writes === 20) throw new Error('the log is full')")

test.each([
  ['the log is full', 'valid', []],
  ['another error', 'node-crash', ['--recovery', '1000']],
])('with the expected crash `%s`, the run is %s', { tags: ['long'] }, async (expected, name, flags) => {
  const { outcome, stdout, stored } = await run(crashesOnce, `expectedCrashes: [${expected}]`, flags)
  expect(outcome?.outcome).toBe(name)
  expect(/note: 1 expected crash of n1, first at .*: Error: the log is full in/.test(stdout)).toBe(name === 'valid')
  expect(stored).not.toContain('status 200')
})

test('the example of an anomaly shows its raw responses, without secrets', { tags: ['slow'] }, async () => {
  const success = `'{"success":true,"sessionToken":"' + 'hid' + 'den-9f"}'`
  const store = storeWith(`if (writes <= 20) data.set(request.url, body.value); return response.end(${success})`)
  const { outcome, stdout, stored } = await run(store)
  expect(outcome?.outcome).toBe('illegal')
  expect(stdout).toContain('← status 200 {"success":true,"sessionToken":"PASSWORD"}')
  expect(stored).toContain('<summary>Raw responses')
  expect(stored).not.toContain('hidden-9f')
})

test('a refusal that the definition takes for a success is shown without secrets', { tags: ['slow'] }, async () => {
  const refusal = `'{"success":false,"sessionToken":"' + 'hid' + 'den-9f"}'`
  const { outcome, stdout, stored } = await run(storeWith(`if (writes > 20) return response.end(${refusal})`))
  expect(outcome?.outcome).toBe('harness')
  expect(stdout).toContain('{"success":false,"sessionToken":"PASSWORD"}')
  expect(stdout + stored).not.toContain('hidden-9f')
})
