/**
 * A command waits only as long as it must, and says what it waits for.
 *
 * @module-tag slow
 */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { eventually, killAll, launch, processesOf } from '../fixtures/launch.ts'

const root = join(import.meta.dirname, '../../..')

function project(files: Readonly<Record<string, string>> = {}): string {
  const cwd = mkdtempSync(join(tmpdir(), 'waiting-'))
  onTestFinished(() => {
    killAll(cwd)
    rmSync(cwd, { recursive: true, force: true })
  })
  for (const name of ['one-log.mjs', 'one-log.yaml'])
    cpSync(join(import.meta.dirname, '../fixtures/stores', name), join(cwd, name))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  return cwd
}

/** Under load, each node claims to lead the first term. The shell rules out a simulation. */
const rivals = {
  'rival.mjs': `
    import { createServer } from 'node:http'
    import { json } from 'node:stream/consumers'
    const [port, leads] = process.argv.slice(2)
    let echoes = 0
    createServer(async (request, response) => {
      const { value } = await json(request).catch(() => ({}))
      if (value !== undefined) echoes++
      response.end(JSON.stringify({ value, leads: leads === 'always' || (leads === 'true' && echoes > 100), term: 1 }))
    }).listen(Number(port))`,
  'start.sh': 'test "$2" = n1 && leads=always || leads=$3; exec node "$4" "$1" "$leads"',
  'rivals.yaml': `
    nodes: 3
    ports: { http: both }
    options: { allLead: true }
    start: sh start.sh {port.http} {id} {options.allLead} rival.mjs
    operations:
      echo: { request: POST /, body: { value: '{value}' }, value: value }
    leads: { request: POST /, body: {}, value: leads, term: term }
    protocol: raft
    promises: { progress: false }`,
}

test.each(['run --system', 'campaign --seeds 1 --system'])(
  '`%s` ends a run of an hour at its broken rule',
  async (command) => {
    const words = `${command} ./rivals.yaml --faults none --time 3600`.split(' ')
    const { exitCode, stdout } = await launch(words, { cwd: project(rivals) })
    expect([exitCode, stdout]).toEqual([1, expect.stringContaining('election-safety')])
  },
)

test('a run without a broken rule has its whole time', async () => {
  const words = 'run --system ./rivals.yaml --faults none --time 5 --set allLead=false'.split(' ')
  const { exitCode, stdout } = await launch(words, { cwd: project(rivals) })
  expect([exitCode, stdout.includes('the main phase ended')]).toEqual([0, false])
})

test.each(['run --seed plain-1', 'campaign --seeds 2 --jobs 2 --workloads log'])(
  '`%s` says what a stall waits for',
  async (command) => {
    const cwd = project()
    const words = `${command} --system ./one-log.yaml --faults kill:all --time 6 --set bug=read-only --recovery 3600s`
    const started = launch(words.split(' '), { cwd })
    let printed = ''
    started.stdout.on('data', (text) => (printed += text))
    await eventually(
      'the line',
      () => /waiting for a write to succeed after the faults: \d+ s of 3600 s/.test(printed),
      100_000,
    )
    expect(printed).toMatch(command.startsWith('run') ? /^ +waiting/m : /^0 runs, 0 failed, after [1-9]\d* s; /m)
    started.kill('SIGINT')
    await started
  },
)

const client = `
  import { createInterface } from 'node:readline'
  setInterval(() => undefined, 1000)
  for await (const line of createInterface(process.stdin))
    console.log(JSON.stringify({ type: 'ok', value: JSON.parse(line).value }))`

const withClient = {
  'client.mjs': client,
  'client.yaml': `
    nodes: 1
    ports: { http: clients }
    start: node one-log.mjs {port.http} . none
    client: node client.mjs
    operations: [echo]`,
}

test('a command exits although its definition has left a timer running', async () => {
  const definition = `
    setInterval(() => undefined, 1000)
    export default {
      ports: { http: 'clients' },
      start: (node) => ['node', new URL('one-log.mjs', import.meta.url).pathname, node.port.http, '.', 'none'],
      connect: () => ({}),
      operations: { echo: (_client, text) => text },
    }`
  const words = 'run --system ./system.mjs --nodes 1 --faults none --time 2'.split(' ')
  expect(await launch(words, { cwd: project({ 'system.mjs': definition }) })).toMatchObject({ exitCode: 0 })
})

test('after a run, no client program keeps its caller running, or outlives it', async () => {
  const program = `
    import { run } from '${join(root, 'index.ts')}'
    import { processesOf } from '${join(root, 'controller/tests/fixtures/launch.ts')}'
    await run({ system: './client.yaml', faults: [], durationMs: 2000, clients: 2 })
    process.once('beforeExit', () => console.log('clients still run:', processesOf(process.env.FAULTLINE_TEST).length > 1))`
  const cwd = project({ ...withClient, 'program.mjs': program })
  const { stdout } = await execa(process.execPath, ['program.mjs'], { cwd, env: { FAULTLINE_TEST: cwd } })
  expect(stdout).toBe('clients still run: true')
  await eventually('all processes have exited', () => processesOf(cwd).length === 0)
})
