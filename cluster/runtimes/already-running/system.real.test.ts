import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Reply, Request } from '../../interfaces/operation.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { freePorts } from '../../machine/network/free-ports.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { runCommand } from '../../machine/processes/run-command.ts'
import { type ClusterDefinition, clusterNodes, clusterTemplate } from './definition.ts'
import { endLeftFaults, type OpenFault, stateDirectory, writeDown } from './open-faults.ts'
import { RunningSystem } from './system.ts'

const store = join(import.meta.dirname, '../third-party/fixtures/store.ts')
const stateHome = process.env.XDG_STATE_HOME
let directory = ''

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'faultline-running-'))
  process.env.XDG_STATE_HOME = directory
})
afterEach(() => {
  if (stateHome === undefined) delete process.env.XDG_STATE_HOME
  else process.env.XDG_STATE_HOME = stateHome
  rmSync(directory, { recursive: true, force: true })
})

const openFaults = () => readdirSync(stateDirectory('faults'))

/** Writes a fault down in a process that dies. */
function leave(fault: OpenFault): void {
  const script = `import { writeDown } from '${join(import.meta.dirname, 'open-faults.ts')}'
writeDown(${JSON.stringify(fault)})
process.kill(process.pid, 'SIGKILL')`
  spawnSync(process.execPath, ['--input-type=module', '-e', script])
}

/** The commands act on a store that the test has started. While the file `busy` exists, `restart` starts nothing. */
const commands = `
kill: sh -c 'kill -9 $(cat pid)'
restart: sh -c 'rm busy || { "$0" "$1" {address} & echo $! > pid; }' '${process.execPath}' '${store}'
pause: sh -c 'echo no such container; touch paused; exit 1'
resume: rm -f paused
cut: touch cut-{id}-from-{other.id}
heal: rm cut-{id}-from-{other.id}
logs: echo since {start}
`

test('commands break and repair a cluster that runs; one that fails is no fault, and data that is there stays', {
  tags: ['slow'],
}, async () => {
  const [port = 0] = freePorts(1)
  const child = spawn(process.execPath, [store, `127.0.0.1:${port}`], { stdio: 'ignore' })
  writeFileSync(join(directory, 'pid'), String(child.pid))
  const definition = clusterTemplate(
    `nodes: { a: '127.0.0.1:${port}', b: '127.0.0.1:${port}' }${commands}
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }`,
    directory,
  )
  let openClients = 0
  const counted: Partial<ClusterDefinition> = {
    connect(node) {
      openClients++
      return definition!.connect(node)
    },
    close(client) {
      if (client !== undefined) openClients--
      return definition!.close?.(client)
    },
    applied: () => 0,
  }
  const system = new RunningSystem({
    workload,
    definition: { ...definition!, ...counted, directory },
    options: {},
    logDirectory: join(directory, 'logs'),
    clock: realClock(),
  })
  const events: SystemEvent[] = []
  system.subscribe((event) => events.push(event))
  const stop = () => new Promise<void>((resolve) => system.stop(resolve))
  const seen = (): string[] => events.map((event) => ('node' in event ? `${event.type} ${event.node}` : event.type))
  const call = (request: Request): Promise<Reply> =>
    new Promise((resolve) => system.connect('a').call(request, 1000, resolve))
  try {
    await expect
      .poll(async () => (await fetch(`http://127.0.0.1:${port}/k1`, { method: 'PUT', body: '7' })).ok)
      .toBe(true)
    // An earlier definition had a wrong command.
    leave({ what: 'the cut from a to b', end: ['false'], directory, nodes: definition!.nodes })
    writeFileSync(join(directory, 'cut-b-from-a'), '')
    await new Promise<void>((resolve, reject) => system.start((error) => (error ? reject(error) : resolve())))
    expect([openFaults(), existsSync(join(directory, 'cut-b-from-a'))]).toEqual([[], false])
    expect(await call({ f: 'read', key: 'k1' })).toEqual({ type: 'ok', output: { value: null } })
    expect(await call({ f: 'write', key: 'k1', value: 8 })).toEqual({ type: 'ok', output: {} })
    expect(await (await fetch(`http://127.0.0.1:${port}/k1`)).text()).toBe('7')

    events.length = 0
    system.controls.pause?.pause('a')
    await expect.poll(seen).toEqual(['command-failed a'])
    expect(events[0]).toMatchObject({ what: expect.stringMatching(/exited with code 1: no such container/) })
    await expect.poll(openFaults).toEqual([])
    expect(existsSync(join(directory, 'paused'))).toBe(false) // It was undone, in case that it had done something.
    system.controls.pause?.resume('a')

    const link = { from: 'a', to: 'b' }
    system.controls.links?.cut([link])
    await expect.poll(() => events.at(-1)).toMatchObject({ type: 'link-cut', link })
    expect(existsSync(join(directory, 'cut-b-from-a'))).toBe(true)
    expect(openFaults()).toHaveLength(1)
    expect(system.hasOpenFaults()).toBe(true)

    system.controls.crash?.kill('a')
    await expect.poll(() => seen().at(-1)).toBe('node-dead a')
    await expect.poll(() => call({ f: 'write', key: 'k1', value: 9 })).toMatchObject({ type: 'fail' })
    system.controls.crash?.restart('a')
    await expect.poll(() => seen().slice(-2)).toEqual(['node-started a', 'node-ready a'])

    system.controls.crash?.kill('a')
    await expect.poll(() => seen().at(-1)).toBe('node-dead a')
    writeFileSync(join(directory, 'busy'), '')
    system.controls.crash?.restart('a')
    await expect.poll(() => seen().at(-1)).toBe('node-started a')
    await stop()
    await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/k1`)).status).toBe(404) // `stop` tried again.
  } finally {
    await stop()
    spawnSync('kill', ['-9', readFileSync(join(directory, 'pid'), 'utf8').trim()])
  }
  expect(events.at(-1)).toMatchObject({ type: 'link-healed' }) // `stop` ends what is still broken.
  expect(openFaults()).toEqual([])
  await expect.poll(() => openClients).toBe(0) // An open client would keep the tester from exiting.
  expect(readFileSync(join(directory, 'logs/a.log'), 'utf8')).toMatch(/^since 20/)
})

test('the next start ends the faults of a tester that died, but not those of one that still runs', {
  tags: ['slow'],
}, async () => {
  const fault = (name: string) => ({ what: `the cut ${name}`, end: ['touch', `${name}-ended`], directory })
  leave(fault('left'))
  const forget = writeDown(fault('own'))
  const told: string[] = []
  expect(await endLeftFaults((text) => told.push(text))).toBe(0)
  expect(told).toEqual(['healed the cut left from an earlier run'])
  expect(readdirSync(directory).filter((name) => name.endsWith('-ended'))).toEqual(['left-ended'])
  expect(openFaults()).toHaveLength(1)
  forget()
})

test('a fault that cannot be ended keeps its file, and the command that deletes it is printed', {
  tags: ['slow'],
}, async () => {
  leave({ what: 'the cut', end: ['false'], directory })
  const [name] = openFaults()
  let told = ''
  expect(await endLeftFaults((text) => (told = text))).toBe(1)
  expect(openFaults()).toEqual([name])
  spawnSync('sh', ['-c', /If it is no longer active, run: (.*)/.exec(told)?.[1] ?? ''])
  expect(openFaults()).toEqual([])
})

test.each(['', '{"what":"the cut from a to b","end":["touch', 'null', '{}'])(
  'the incomplete record `%s` is removed',
  async (text) => {
    leave({ what: 'the cut', end: ['false'], directory })
    writeFileSync(join(stateDirectory('faults'), openFaults()[0] ?? ''), text)
    const told: string[] = []
    expect(await endLeftFaults((line) => told.push(line))).toBe(0)
    expect([told, openFaults()]).toEqual([[expect.stringContaining('removed the incomplete record')], []])
  },
)

test('a cut whose command failed halfway stays on record until heal has succeeded', { tags: ['slow'] }, async () => {
  const definition = clusterTemplate(
    `nodes: { a: '127.0.0.1:1', b: '127.0.0.1:1' }
cut: sh -c 'touch half-cut; exit 1'
heal: sh -c 'rm reachable && rm half-cut'
operations: { read: { request: 'GET /{key}' } }`,
    directory,
  )
  const system = new RunningSystem({
    workload,
    definition: { ...definition!, directory },
    options: {},
    logDirectory: join(directory, 'logs'),
    clock: realClock(),
  })
  const events: string[] = []
  system.subscribe(({ type }) => events.push(type))
  system.controls.links?.cut([{ from: 'a', to: 'b' }])
  await new Promise<void>((resolve) => system.commands.whenFinished(resolve))
  expect([events, openFaults().length]).toEqual([['command-failed', 'harness'], 1])
  writeFileSync(join(directory, 'reachable'), '')
  await new Promise<void>((resolve) => system.stop(resolve))
  expect([openFaults(), existsSync(join(directory, 'half-cut'))]).toEqual([[], false])
})

test('at the end of a run, own faults are repaired although one waits for another, and that for a restart', {
  tags: ['slow'],
}, async () => {
  const definition = clusterTemplate(
    `nodes: { a: '127.0.0.1:1' }
kill: touch dead
restart: sh -c 'until test -e tried; do sleep 0.05; done; rm dead'
faults:
  first: { begin: 'true', end: "sh -c 'until test -e second; do sleep 0.05; done'" }
  second: { begin: 'true', end: "sh -c 'touch tried; test ! -e dead && touch second'" }
operations: { read: { request: 'GET /{key}' } }`,
    directory,
  )!
  const system = new RunningSystem({
    workload,
    definition: { ...definition, directory },
    options: {},
    logDirectory: join(directory, 'logs'),
    clock: realClock(),
  })
  const [node] = clusterNodes(definition, {})
  for (const fault of definition.faults ?? []) {
    if (!('code' in fault)) continue
    system.access.record?.({ name: fault.name, code: { ...fault.code, file: join(directory, 'cluster.yaml') } }, node!)
  }
  system.controls.crash?.kill('a')
  await new Promise<void>((resolve) => system.commands.whenFinished(resolve))
  expect(openFaults()).toHaveLength(3)
  await new Promise<void>((resolve) => system.stop(resolve))
  expect(openFaults()).toEqual([])
})

test('a command that is aborted is killed', async () => {
  const abort = new AbortController()
  const ended = runCommand(['sleep', '1000'], directory, 1_000_000, abort.signal)
  abort.abort()
  expect((await ended).text).toBe('sleep 1000 was killed by SIGKILL')
})

test('a command that hangs is killed with all that it has started', async () => {
  const { isOk, text } = await runCommand(['sh', '-c', 'echo begun; sleep 1000 & wait'], directory, 300)
  expect(isOk).toBe(false)
  expect(text).toBe("sh -c 'echo begun; sleep 1000 & wait' did not exit within 0.3 s: begun")
})

test.for([
  ['succeeds', ['true'], true, 'true exited with code 0'],
  ['fails', ['sh', '-c', 'echo why >&2; exit 3'], false, "sh -c 'echo why >&2; exit 3' exited with code 3: why"],
  ['is killed', ['sh', '-c', 'kill $$'], false, "sh -c 'kill $$' was killed by SIGTERM"],
] as const)('a command that %s is described', async ([, command, isOk, text]) => {
  expect(await runCommand(command, directory)).toMatchObject({ isOk, text })
})

test('a command whose directory is missing fails', async () => {
  const { isOk, text } = await runCommand(['true'], join(directory, 'missing'))
  expect([isOk, text]).toEqual([false, expect.stringMatching(/^true could not be run: .*ENOENT/s)])
})
